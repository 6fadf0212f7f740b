//! Reads the decision log for the admin API.

use crate::node::journal::{Entry, Journal};
use crate::proto::conventions::DecisionsQuery;
use crate::proto::{Decision, DecisionsReply, DecisionsRequest};
use prost::Message as _;
use std::io;

/// The size limit of the entries in a reply, with a margin below the relay's limit.
const MAX_BYTES: usize = 768 * 1024;

pub(super) async fn read(journal: Journal, request: DecisionsRequest) -> io::Result<DecisionsReply> {
    let read = move || journal.read(&DecisionsQuery::decode(&request));
    tokio::task::spawn_blocking(read).await?.map(reply)
}

/// Builds a reply from the newest entries that fit into `MAX_BYTES`.
fn reply(entries: Vec<Entry>) -> DecisionsReply {
    let (count, mut bytes) = (entries.len(), 0);
    let fits = |decision: &Decision| {
        bytes += decision.encoded_len();
        bytes <= MAX_BYTES
    };
    let mut decisions: Vec<Decision> = entries.into_iter().rev().map(Decision::from).take_while(fits).collect();
    decisions.reverse();
    DecisionsReply { truncated: decisions.len() < count, decisions }
}

impl From<Entry> for Decision {
    fn from(Entry { at, decision, act, outcome, reasons }: Entry) -> Self {
        Self { at: at.to_string(), decision, act, outcome, reasons }
    }
}

impl From<Decision> for Entry {
    fn from(Decision { at, decision, act, outcome, reasons }: Decision) -> Self {
        Self { at: at.parse().unwrap_or_default(), decision, act, outcome, reasons }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_oversized_reply_keeps_the_newest_entries() {
        let entry = |name: &str| {
            Entry::from(Decision { decision: name.into(), act: "x".repeat(MAX_BYTES / 3), ..Decision::default() })
        };
        let cut = reply(["a", "b", "c"].map(entry).into());
        assert_eq!(cut.decisions.iter().map(|entry| &entry.decision).collect::<Vec<_>>(), ["b", "c"]);
        assert!(cut.truncated && !reply(vec![entry("a")]).truncated);
    }
}
