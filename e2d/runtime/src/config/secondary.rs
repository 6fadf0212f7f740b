//! The settings of the stores other than the primary: the replica, and the source of `--restore-from`.

use super::BackupKeys;
use super::store::Location;
use e2d_aws::{AwsOptions, Sse};
use e2d_core::base::id::Revision;
use e2d_core::protocol::retention::Rules;
use jiff::Timestamp;
use std::num::NonZeroU64;
use std::time::Duration;

/// A backup store with its credentials and master keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoreAccess {
    pub url: Location,
    pub(crate) keys: BackupKeys,
    pub(crate) aws: AwsOptions,
    /// The AWS profile that replaces the environment's credentials and endpoints.
    pub(crate) profile: Option<String>,
    pub(crate) sse: Option<Sse>,
    /// In bytes per second.
    pub(crate) upload_limit: Option<NonZeroU64>,
    /// Whether its small requests have priority over all transfers.
    pub(crate) is_primary: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replica {
    pub access: StoreAccess,
    pub keep: Rules,
    pub(crate) interval: Duration,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RestoreFrom {
    pub(crate) access: StoreAccess,
    /// The past time at which the store is read.
    pub(crate) as_of: Option<Timestamp>,
    pub(crate) point: RestorePoint,
    pub(crate) allows_auth_rollback: bool,
}

impl RestoreFrom {
    /// Returns whether the source is the past of the node's own backup store, whose keys then open it.
    pub(crate) fn is_own_store(&self, site: &super::SiteConfig) -> bool {
        self.access.url == site.store && self.access.profile.is_none()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RestorePoint {
    Latest,
    At(Timestamp),
    Revision(Revision),
}
