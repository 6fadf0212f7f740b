//! Marks the rows that every healthy cluster logs. Failures and operator requests are never routine. Pure.

use super::rows::{Row, State};
use crate::code::remedy;
use crate::node::journal::Topic;
use e2d_core::base::code::Code;

/// Any wait that is shorter than this is routine, such as one for an election.
const BRIEF_SECONDS: u64 = 2;
/// The same limit for harmless waits, and for those around a start of etcd.
const SETTLING_SECONDS: u64 = 15;
/// How close to a start of etcd such a wait begins.
const START_SECONDS: u64 = 4;

/// Marks the routine rows of one node.
pub(super) fn mark(rows: &mut [Row]) {
    relabel_stale_store_reads(rows);

    let starts = rows.iter().filter(|row| row.state == State::Done && row.topic == Some(Topic::EtcdStart));
    let starts: Vec<_> = starts.map(Row::time).collect();
    for row in rows {
        let is_starting = starts.iter().any(|start| start.as_second().abs_diff(row.since.as_second()) <= START_SECONDS);
        row.is_routine = match row.state {
            State::Done => is_routine_action(row),
            State::Cleared | State::Ended => is_routine_wait(row, is_starting),
            State::Ongoing => is_unmeasured(row) && is_shorter(row, SETTLING_SECONDS),
            State::Refused | State::Failed | State::Noted | State::Waited => false,
        };
    }
}

fn is_routine_action(row: &Row) -> bool {
    match row.entry.decision.as_str() {
        "operator" => false,
        // Copies etcd's member list to the backup store.
        "record" => true,
        _ => row.topic == Some(Topic::RoutineAction),
    }
}

fn is_routine_wait(row: &Row, is_starting: bool) -> bool {
    let is_harmless = row.entry.reasons.first().is_some_and(|code| remedy::is_harmless(code));
    if row.seconds().is_none() {
        return is_harmless || is_unmeasured(row);
    }

    let is_expected = is_harmless || is_starting || is_unmeasured(row);
    is_shorter(row, if is_expected { SETTLING_SECONDS } else { BRIEF_SECONDS })
}

fn is_unmeasured(row: &Row) -> bool {
    row.topic == Some(Topic::UnmeasuredPeer)
}

/// At bootstrap, gossip announces the lineage before a node has polled the store again. The planner waits with
/// `StoreNotShared`, but the stores differ only if that wait lasts, or the node refuses to run.
fn relabel_stale_store_reads(rows: &mut [Row]) {
    let has_refused = rows.iter().any(|row| row.state == State::Failed && has_code(row, Code::StoreNotShared));
    if has_refused {
        return;
    }

    for row in rows {
        let lacks_lineage = row.topic == Some(Topic::UnreadLineage);
        // An older daemon logs no durations.
        let ended_untimed = row.state == State::Ended && row.seconds().is_none();
        if lacks_lineage && (is_shorter(row, SETTLING_SECONDS) || ended_untimed) {
            row.entry.reasons = vec![Code::StoreStale.to_string()];
            "a peer reports a lineage that this node has not read from the backup store yet"
                .clone_into(&mut row.entry.act);
        }
    }
}

fn is_shorter(row: &Row, limit_seconds: u64) -> bool {
    row.seconds().is_some_and(|seconds| seconds < limit_seconds)
}

fn has_code(row: &Row, code: Code) -> bool {
    row.entry.reasons.contains(&code.to_string())
}
