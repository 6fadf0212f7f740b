//! Writes the lineage object to the backup store.

use super::Executor;
use crate::supervisor::event::Outcome;
use crate::supervisor::owner::owner_mac;
use e2d_backup::lineage;
use e2d_backup::store::{Condition, Store, StoreError};
use e2d_core::observe::Version;
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use std::time::Duration;

const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

impl Executor {
    pub(super) async fn write_lineage(&self, replaces: Option<&Version>, content: &Lineage) -> Outcome {
        let Some(store) = &self.context.store else { return Outcome::Failed("no backup store is configured".into()) };
        let condition = match replaces {
            None => Condition::Absent,
            Some(version) => Condition::Matches(e2d_backup::store::Version(version.0.clone())),
        };
        let object = content.encode(&owner_mac(&self.context.keyring(), content));
        write_object(&**store, &object, condition).await
    }
}

/// Writes the lineage object conditionally, with a timeout.
async fn write_object(store: &dyn Store, object: &[u8], condition: Condition) -> Outcome {
    match tokio::time::timeout(WRITE_TIMEOUT, lineage::write(store, object, condition)).await {
        Ok(Ok(_)) => Outcome::Done,
        Ok(Err(error @ StoreError::Conflict { .. })) => Outcome::Conflict(chain(&error)),
        Ok(Err(error)) => Outcome::Failed(chain(&error)),
        // The write may still land. The next poll shows that, and this node writes nothing before that poll.
        Err(_) => Outcome::Failed(format!("writing to the backup store timed out after {} s", WRITE_TIMEOUT.as_secs())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_backup::store::{Fault, MemoryStore};

    /// S17
    #[tokio::test(start_paused = true)]
    async fn hung_write_times_out_and_retry_succeeds() {
        let store = MemoryStore::new();
        store.fail(Fault::Silent, 1);
        let mut outcomes = Vec::new();
        for _ in 0..2 {
            outcomes.push(write_object(&store, b"an object", Condition::Absent).await);
        }
        assert!(matches!(&outcomes[0], Outcome::Failed(why) if why.contains("timed out after 30 s")), "{outcomes:?}");
        assert!(matches!(outcomes[1], Outcome::Done), "{outcomes:?}");
    }

    /// Losing a conditional write is not a failure.
    #[tokio::test]
    async fn second_conditional_write_is_a_conflict() {
        let store = MemoryStore::new();
        for is_first in [true, false] {
            let outcome = write_object(&store, b"an object", Condition::Absent).await;
            assert!(
                matches!((is_first, &outcome), (true, Outcome::Done) | (false, Outcome::Conflict(_))),
                "{outcome:?}"
            );
        }
    }
}
