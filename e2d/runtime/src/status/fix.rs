//! Turns the remedies of the current conditions into complete commands. Pure.

use super::members::State;
use super::{full_disk, health};
use crate::code::Code as Run;
use crate::code::remedy::{self, Remedy, Row};
use crate::proto::conventions::DaemonStatus as _;
use crate::proto::{Fix, Recovery, StatusReply};
use e2d_core::base::code::Code as Core;
use jiff::Timestamp;
use std::collections::BTreeSet;

/// The `e2d env` command, as it appears in a fix that runs `etcdctl`.
pub const ENV: &str = "e2d env";

/// Lists a fix for each condition that does not clear automatically, the most severe first.
pub fn list(reply: &StatusReply, now: Timestamp) -> Vec<Fix> {
    let problems = health::problems(reply, now).into_iter().map(|problem| problem.reason);
    let reasons = problems.chain(reply.waiting.iter().map(|wait| wait.reason.clone()));
    let mut seen = BTreeSet::new();
    reasons.filter_map(|reason| fix(reason, reply)).filter(|fix| seen.insert(fix.message.clone())).collect()
}

fn fix(reason: String, reply: &StatusReply) -> Option<Fix> {
    // On a full disk, `e2d recover` would need space too, and would discard intact data.
    if reason == Run::EtcdCrashLoop.to_string() && full_disk::is_cause(reply) {
        return Some(Fix { reason, message: full_disk::FIX.to_owned(), command: String::new() });
    }
    if reason == super::code::Code::DaemonDown.to_string() && reply.daemon().is_agent() {
        return Some(Fix { reason, message: "start `e2d agent` on this node".to_owned(), command: String::new() });
    }

    let row = remedy::of(&reason)?;
    // The condition under which to run the command, and the command; `None` if no command would help.
    let command = match row.remedy {
        Remedy::Automatic | Remedy::NotInStatus => return None,
        Remedy::Manual => listed_command(row),
        Remedy::Recover => reply.recovery.as_ref().map(|recovery| recover(recovery, reply)),
        Remedy::RemoveMember => remove_member(reply),
    };
    Some(match command.filter(|_| !reply.down) {
        Some((when, command)) => Fix { reason, message: when.to_owned(), command },
        None => Fix { reason, message: row.step(), command: String::new() },
    })
}

fn listed_command(row: &Row) -> Option<(&str, String)> {
    row.command.as_ref().map(|command| (command.when.as_str(), command.run.clone()))
}

fn remove_member(reply: &StatusReply) -> Option<(&'static str, String)> {
    let member = reply.members.iter().find(|member| State::of(member, reply) == State::Unreachable)?;
    if member.id == reply.leader {
        return listed_command(remedy::of(&Core::LeaderUnsupervised.to_string())?);
    }
    Some(("if the member is permanently lost", format!("e2d members remove {} --yes", member.id)))
}

fn recover(Recovery { lost, revision }: &Recovery, reply: &StatusReply) -> (&'static str, String) {
    let has_replica = reply.store.as_ref().is_some_and(|store| store.replica.is_some());
    let when = match (lost.is_empty(), revision) {
        (false, _) => "only if the --lost members are permanently lost; writes that only they have are discarded",
        (true, Some(_)) if has_replica => "only if the replica has no more, to accept the loss of all later writes",
        (true, Some(_)) => "to accept the loss of all later writes",
        (true, None) => "to rebuild the cluster from the latest usable disk or backup; any later writes are lost",
    };
    let verb = revision.map_or("recover".to_owned(), |revision| format!("restore --revision {revision} --cluster"));
    let words: Vec<&str> = ["e2d", verb.as_str()]
        .into_iter()
        .chain(lost.iter().flat_map(|member| ["--lost", member.as_str()]))
        .chain(["--yes"])
        .collect();
    (when, words.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::convert::condition;
    use crate::status::health::tests::leader;

    #[test]
    fn recovery_is_suggested_only_if_it_would_help() {
        assert_eq!(list(&leader(), Timestamp::UNIX_EPOCH), []);
        let commands = |recovery| {
            let reply = StatusReply { serves: false, waiting: vec![condition("QuorumLost", "")], recovery, ..leader() };
            list(&reply, Timestamp::UNIX_EPOCH).into_iter().map(|fix| fix.command).collect::<Vec<_>>()
        };
        assert_eq!(commands(None), [""]);
        let pending_restore = Recovery { lost: vec!["a1".into()], revision: Some(7) };
        assert_eq!(commands(Some(pending_restore)), ["e2d restore --revision 7 --cluster --lost a1 --yes"]);
    }
}
