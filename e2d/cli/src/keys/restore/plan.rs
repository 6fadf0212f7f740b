//! Decides what a restore does with one key. Does no I/O.

use clap::Args;
use e2d_backup::database::Change;

#[derive(Clone, Copy, Debug, Default, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct Policy {
    /// Also revert the keys that have changed
    #[arg(long)]
    pub(super) overwrite: bool,
    /// Also delete the keys that did not exist at that time
    #[arg(long)]
    pub(super) prune: bool,
    /// Do not restore deleted keys
    #[arg(long)]
    pub(super) no_create: bool,
    /// Restore a key whose lease has expired, without a lease; the key then never expires
    #[arg(long)]
    pub(super) drop_expired_leases: bool,
    /// Restore a deleted key that is named after its lease, as locks are; it can block the lock's other clients
    #[arg(long)]
    pub(super) include_locks: bool,
}

/// How a key differs from its past state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Difference {
    Deleted,
    Changed,
    Added,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub(super) enum Action {
    Create = 0,
    Overwrite = 1,
    Delete = 2,
    KeepChanged = 3,
    KeepAdded = 4,
    LeaseExpired = 5,
    Conflict = 6,
    LockReleased = 7,
}

impl Action {
    pub(super) fn is_write(self) -> bool {
        matches!(self, Self::Create | Self::Overwrite | Self::Delete)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Overwrite => "overwrite",
            Self::Delete => "delete",
            Self::KeepChanged => "keep-changed",
            Self::KeepAdded => "keep-added",
            Self::LeaseExpired => "lease-expired",
            Self::Conflict => "conflict",
            Self::LockReleased => "lock-released",
        }
    }
}

/// The plan for one key. Plans are kept in a temporary file, without the values.
#[derive(PartialEq, Eq, PartialOrd, Ord, prost::Message)]
pub(super) struct Step {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) key: Vec<u8>,
    #[prost(enumeration = "Action", tag = "2")]
    pub(super) action: i32,
    /// The past put; `None` if the key did not exist.
    #[prost(message, optional, tag = "3")]
    pub(super) past: Option<Change>,
    /// The key's `mod_revision` in the preview, or 0 if it did not exist.
    #[prost(int64, tag = "4")]
    pub(super) expected_revision: i64,
    #[prost(bool, tag = "5")]
    pub(super) is_lease_expired: bool,
}

impl Policy {
    pub(super) fn action(self, difference: Difference, is_lease_expired: bool, is_lock: bool) -> Option<Action> {
        Some(match difference {
            Difference::Deleted if self.no_create => return None,
            Difference::Added if self.prune => Action::Delete,
            Difference::Added => Action::KeepAdded,
            Difference::Changed if !self.overwrite => Action::KeepChanged,
            // Such a key is usually a lock or a registration, which must not outlive its owner.
            _ if is_lease_expired && !self.drop_expired_leases => Action::LeaseExpired,
            Difference::Changed => Action::Overwrite,
            // The former holder would not release it again.
            Difference::Deleted if is_lock && !self.include_locks => Action::LockReleased,
            Difference::Deleted => Action::Create,
        })
    }

    /// Returns the policy that reverses the actions for which `is_planned` holds.
    pub(super) fn undoing(is_planned: impl Fn(Action) -> bool) -> Self {
        let (overwrite, prune) = (is_planned(Action::Overwrite), is_planned(Action::Create));
        Self { overwrite, prune, no_create: !is_planned(Action::Delete), ..Self::default() }
    }

    pub(super) fn flags(self) -> [(bool, &'static str); 5] {
        [
            (self.overwrite, "--overwrite"),
            (self.prune, "--prune"),
            (self.no_create, "--no-create"),
            (self.drop_expired_leases, "--drop-expired-leases"),
            (self.include_locks, "--include-locks"),
        ]
    }
}

/// Returns whether the last segment of a key is the ID of its lease, as in etcd's locks and elections.
///
/// etcd writes the ID in hexadecimal. A client that builds the key itself may pad the ID, or write it in decimal.
pub(super) fn is_named_after_lease(key: &[u8], lease: i64) -> bool {
    let segment = key.rsplit(|byte| *byte == b'/').next().unwrap_or(key);
    let Ok(segment) = str::from_utf8(segment) else { return false };

    let spells_lease = |radix| i64::from_str_radix(segment, radix) == Ok(lease);
    lease != 0 && (spells_lease(16) || spells_lease(10))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_last_segment_that_spells_the_lease_makes_a_lock() {
        for key in [&b"/lock/1f4"[..], b"/lock/00000000000001f4", b"/lock/500", b"\xff/1f4"] {
            assert!(is_named_after_lease(key, 500), "{key:?}");
        }
        for key in [&b"/lock/a1f4"[..], b"/1f4/data", b"/lock/", b"/lock/\xff"] {
            assert!(!is_named_after_lease(key, 500), "{key:?}");
        }
        assert!(is_named_after_lease(b"/lock/-1f4", -500));
        assert!(!is_named_after_lease(b"/shards/0", 0));
    }
}
