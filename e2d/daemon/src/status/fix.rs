//! Turns the remedies of the current conditions into complete commands. Pure.

use super::members::State;
use super::remedy::{self, Operation, Remedy};
use super::{full_disk, health};
use crate::code::Code as Run;
use crate::proto::{Fix, Recovery, StatusReply};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// The `e2d env` command, as it appears in a fix that runs `etcdctl`.
pub(crate) const ENV: &str = "e2d env";

/// Lists a fix for each condition that does not clear automatically, the most severe first.
pub(crate) fn list(reply: &StatusReply, now: Timestamp) -> Vec<Fix> {
    let problems = health::problems(reply, now).into_iter().map(|problem| problem.reason);
    let reasons = problems.chain(reply.waiting.iter().map(|wait| wait.reason.clone()));
    let mut seen = BTreeSet::new();
    reasons.filter_map(|reason| fix(reason, reply)).filter(|fix| seen.insert(fix.message.clone())).collect()
}

fn fix(reason: String, reply: &StatusReply) -> Option<Fix> {
    let (message, command) = match remedy::of(&reason)? {
        // On a full disk, `e2d recover` would need space too, and would discard intact data.
        _ if reason == Run::EtcdCrashLoop.to_string() && full_disk::is_cause(reply) => (full_disk::FIX, String::new()),
        Remedy::Automatic | Remedy::NotInStatus => return None,
        Remedy::External(message) => (message, String::new()),
        Remedy::Command(operation, alternative) => {
            command(operation, reply).filter(|_| !reply.down).unwrap_or((alternative, String::new()))
        }
    };
    Some(Fix { reason, message: message.to_owned(), command })
}

/// Returns the condition under which to run the command, and the command. Returns `None` if it would not help.
fn command(operation: Operation, reply: &StatusReply) -> Option<(&'static str, String)> {
    Some(match operation {
        Operation::Recover => recover(reply.recovery.as_ref()?),
        Operation::RetryRestore => (
            "if the missing nodes are lost, on every node that still reports this; the restore lacks any later writes",
            "e2d recover --quarantine --yes --no-wait".into(),
        ),
        Operation::Quarantine => (
            "only to give up those writes and follow the newer epoch, on every node that reports this",
            "e2d recover --quarantine --yes --no-wait".into(),
        ),
        Operation::TakeOver => ("if e2d cannot be started on the leader's node", "e2d take-over".into()),
        Operation::Remove => {
            let member = reply.members.iter().find(|member| State::of(member, reply) == State::Unreachable)?;
            if member.id == reply.leader {
                return command(Operation::TakeOver, reply);
            }
            ("if the member is permanently lost", format!("e2d members remove {} --yes", member.id))
        }
        Operation::Undrain => ("to let this node join again", "e2d drain --undo --yes".into()),
        Operation::Abort => ("to roll back instead of fixing the new etcd", "e2d upgrade --abort --yes".into()),
        Operation::Disarm => (
            "only if `etcdctl endpoint hashkv --cluster` matches among members on the same release",
            format!("eval \"$({ENV})\" && etcdctl alarm disarm"),
        ),
        Operation::Resume => ("to restart the cluster", "e2d resume".into()),
        Operation::Release => ("to re-enable automatic actions", "e2d release".into()),
        Operation::Import => ("if the cluster that wrote the backups no longer exists", "e2d snapshot import".into()),
    })
}

fn recover(Recovery { lost, revision }: &Recovery) -> (&'static str, String) {
    let when = match (lost.is_empty(), revision) {
        (false, _) => "only if the --lost members are permanently lost; writes that only they have are discarded",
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
