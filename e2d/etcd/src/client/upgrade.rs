//! The etcd calls that prepare a version change.

use super::{CallError, Client};
use etcd_client::{DowngradeInfo, DowngradeOptions};
use tokio::task::JoinSet;

/// How many no-op requests `advance_log` sends at once. etcd commits them with one fsync.
const CONCURRENCY: u64 = 50;

impl Client {
    /// Enables downgrade mode, in which the leader lowers the cluster version to `3.minor`. Idempotent.
    pub async fn enable_downgrade(&self, minor: u16) -> Result<(), CallError> {
        self.set_downgrade(true, DowngradeOptions::Enable(format!("3.{minor}"))).await
    }

    /// Disables downgrade mode. Idempotent.
    pub async fn end_downgrade(&self) -> Result<(), CallError> {
        self.set_downgrade(false, DowngradeOptions::Cancel).await
    }

    async fn set_downgrade(&self, enabled: bool, options: DowngradeOptions) -> Result<(), CallError> {
        let request = || async { self.raw.maintenance_client().downgrade(options.clone()).await };
        let result = self.send(self.write_call("downgrade"), request).await;
        if result.is_err() && self.is_downgrading().await? == enabled { Ok(()) } else { result.map(drop) }
    }

    /// Returns whether downgrade mode is enabled. Always false before etcd 3.6.
    pub async fn is_downgrading(&self) -> Result<bool, CallError> {
        let request = || async { self.raw.maintenance_client().status().await };
        let status = self.send(self.read_call("status"), request).await?;
        Ok(status.downgrade_info().is_some_and(DowngradeInfo::enabled))
    }

    /// Commits at least `entries` raft entries by listing the alarms, which leaves the keyspace untouched (S8).
    pub async fn advance_log(&self, entries: u64) -> Result<(), CallError> {
        for _ in 0..entries.div_ceil(CONCURRENCY) {
            let clients = (0..CONCURRENCY).map(|_| self.clone());
            let calls: JoinSet<_> = clients.map(|client| async move { client.alarms().await }).collect();
            calls.join_all().await.into_iter().try_for_each(|result| result.map(drop))?;
        }
        Ok(())
    }
}
