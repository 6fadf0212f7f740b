//! The field `backup_lock`: S3 Object Lock for the backups and their replica.

use super::{Cluster, ClusterFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A longer lock in compliance mode is more likely a typo than a policy, and nobody could correct it.
const MAX_DAYS: u32 = 3650;

/// S3 Object Lock for the buckets of the backups and the replica. It cannot be turned off again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupLock {
    /// Who can delete a locked version.
    #[serde(default)]
    pub mode: LockMode,
    /// For how many days after it is written an object cannot be permanently deleted. With 0, new objects are not locked.
    pub days: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum LockMode {
    /// Only an identity with `s3:BypassGovernanceRetention`.
    #[default]
    Governance,
    /// Nobody, not even the account's root user.
    Compliance,
}

impl BackupLock {
    pub(super) fn aws_mode(self) -> &'static str {
        match self.mode {
            LockMode::Governance => "GOVERNANCE",
            LockMode::Compliance => "COMPLIANCE",
        }
    }

    /// Says what cannot be undone once this lock is deployed.
    pub(crate) fn warning(self, bucket: &str) -> String {
        let permanent = format!("`backup_lock` turns on Object Lock in {bucket}, which can never be turned off");
        let who = match self.mode {
            LockMode::Governance => "only an identity with s3:BypassGovernanceRetention",
            LockMode::Compliance => "nobody, not even the account's root user,",
        };

        match self.days {
            0 => permanent,
            days => format!(
                "{permanent}; for {days} days after an object is written, {who} can delete it or the bucket, and its \
                 storage is billed"
            ),
        }
    }
}

pub(super) fn problem(file: &ClusterFile, cluster: &Cluster) -> Option<String> {
    let lock = cluster.backup_lock?;
    if lock.days > MAX_DAYS {
        return Some(format!("`backup_lock.days` must be at most {MAX_DAYS}"));
    }

    let differs = file.clusters.iter().any(|other| other.backup_lock != Some(lock));
    differs.then(|| "all clusters of the file share one bucket, so they must have the same `backup_lock`".to_owned())
}
