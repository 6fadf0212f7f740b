//! Confirms a backup lag of zero with etcd. The published revision can be one poll old, and scripts destroy a cluster
//! once its status says that every write is backed up.

use crate::status::metrics::{self, PublishedState};
use e2d_core::base::id::Revision;
use jiff::Timestamp;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

/// How long a status call waits for etcd.
const TIMEOUT: Duration = Duration::from_millis(500);

type Read = dyn Fn() -> Pin<Box<dyn Future<Output = Option<Revision>> + Send>> + Send + Sync;

/// Reads the local etcd's current revision. The default probe reads nothing.
#[derive(Clone, Default)]
pub struct RevisionProbe(Option<Arc<Read>>);

impl RevisionProbe {
    pub(crate) fn new<F>(read: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Option<Revision>> + Send + 'static,
    {
        Self(Some(Arc::new(move || Box::pin(read()))))
    }

    /// Builds the status reply. The lag is omitted if it appears to be zero and etcd does not respond.
    pub(super) async fn status(&self, published: &PublishedState) -> crate::proto::StatusReply {
        let is_complete = metrics::lag(published, Timestamp::now()).is_some_and(|lag| lag.revisions == 0);
        let Some(read) = self.0.as_ref().filter(|_| is_complete) else { return published.to_reply() };
        if let Ok(Some(revision)) = tokio::time::timeout(TIMEOUT, read()).await {
            let mut current = published.clone();
            current.status.revision = current.status.revision.max(revision.0);
            return current.to_reply();
        }
        let mut reply = published.to_reply();
        if let Some(store) = &mut reply.store {
            (store.lag_revisions, store.lag_seconds) = (None, None);
        }
        reply
    }
}

impl fmt::Debug for RevisionProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RevisionProbe").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::{Lineage, StatusReply, Store};

    /// S21: the status reports a backup lag of zero only if etcd confirms it.
    #[tokio::test]
    async fn a_write_since_the_last_poll_counts_as_lag() {
        let status = StatusReply {
            role: "leader".into(),
            revision: 7,
            lineage: Some(Lineage { epoch: 1, ..Lineage::default() }),
            store: Some(Store { verified: 1, newest_epoch: 1, newest_revision: 7, ..Store::default() }),
            ..StatusReply::default()
        };
        let published = PublishedState { status, ..PublishedState::default() };
        for (current, lag) in [(Some(7), Some(0)), (Some(9), Some(2)), (None, None)] {
            let probe = RevisionProbe::new(move || async move { current.map(Revision) });
            assert_eq!(probe.status(&published).await.store.unwrap().lag_revisions, lag);
        }
    }
}
