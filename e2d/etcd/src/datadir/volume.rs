//! Recognizes a volume that root has shared with this process's group, as the kubelet does for a Pod's `fsGroup`.
//!
//! e2d can neither own such a directory nor change its mode, so only `member/` and `e2d/` in it are private (S19).

use camino::Utf8Path;
use rustix::process::{getegid, geteuid, getgroups};
use std::os::unix::fs::MetadataExt as _;

pub(super) fn is_shared_with_own_group(dir: &Utf8Path) -> bool {
    if geteuid().is_root() {
        return false;
    }
    let Ok(metadata) = std::fs::metadata(dir) else { return false };

    let mut own_groups = getgroups().unwrap_or_default();
    own_groups.push(getegid());
    let has_own_group = own_groups.iter().any(|group| group.as_raw() == metadata.gid());

    let group_has_full_access = metadata.mode() & 0o070 == 0o070;
    metadata.is_dir() && metadata.uid() == 0 && has_own_group && group_has_full_access
}
