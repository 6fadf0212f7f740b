//! Stores an epoch's [`LivenessRecord`]. `e2d_core::liveness` describes the protocol.

use crate::delta::Stream;
use crate::store::{Condition, Disposition, Key, Store, StoreError};
use e2d_core::protocol::liveness::LivenessRecord;

/// The key prefix of all liveness records.
pub const PREFIX: &str = "liveness/";

const MAX_BYTES: usize = 256 * 1024;
/// Retries of a write that raced with another node's. All members write at once when a cluster shuts down.
const RETRIES: usize = 8;

fn key(stream: Stream) -> Key {
    Key::trusted(format!("{PREFIX}{}-{}.json", stream.epoch, stream.cluster))
}

/// Reads the record, writes the result of `change` if there is one, and returns what the store then holds.
///
/// A missing or malformed record counts as empty, which can only prolong a challenge.
pub async fn update(
    store: &dyn Store,
    stream: Stream,
    change: impl Fn(&LivenessRecord) -> Option<LivenessRecord>,
) -> Result<LivenessRecord, StoreError> {
    let (key, mut retries) = (key(stream), 0);
    loop {
        let stored = store.get(&key, MAX_BYTES).await?;
        let record = stored.as_ref().and_then(|object| serde_json::from_slice(&object.bytes).ok()).unwrap_or_default();
        let Some(next) = change(&record) else { return Ok(record) };
        let condition = stored.map_or(Condition::Absent, |object| Condition::Matches(object.version));
        match store.put(&key, &serde_json::to_vec_pretty(&next).unwrap_or_default(), condition).await {
            Err(error) if error.disposition() == Disposition::LookAgain && retries < RETRIES => retries += 1,
            written => return written.map(|_| next),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{Fault, MemoryStore};
    use e2d_core::base::id::{ClusterId, Epoch, NodeId};

    const STREAM: Stream = Stream { epoch: Epoch(2), cluster: ClusterId(0xc) };

    fn shut_down(record: &LivenessRecord) -> Option<LivenessRecord> {
        let mut next = record.clone();
        next.shutdowns.insert(NodeId(7)).then_some(next)
    }

    #[tokio::test]
    async fn malformed_liveness_record_is_replaced_despite_a_lost_reply() {
        let store = MemoryStore::new();
        store.insert(key(STREAM), "{");
        store.fail(Fault::LostReply { written: true }, 1);
        update(&store, STREAM, shut_down).await.unwrap();
        assert_eq!(update(&store, STREAM, |_| None).await.unwrap().shutdowns, [NodeId(7)].into());
    }

    #[tokio::test]
    async fn liveness_record_format_is_stable() {
        let store = MemoryStore::new();
        let text = r#"{"challenges": [{"by": "0000000000000001", "suspects": ["0000000000000002"],
            "answered": ["0000000000000002"]}], "shutdowns": ["0000000000000003"], "later": 1}"#;
        store.insert(Key::trusted("liveness/2-000000000000000c.json"), text);
        let record = update(&store, STREAM, |_| None).await.unwrap();
        assert_eq!(record.challenge_by(NodeId(1)).unwrap().answered, [NodeId(2)].into());
        assert_eq!(record.shutdowns, [NodeId(3)].into());
    }
}
