//! Holds a controller's root volume against etcd's quota. Pure.

use super::Cluster;
use super::components::flags;

const GIB: u64 = 1 << 30;
/// e2d's default.
const DEFAULT_QUOTA_BYTES: u64 = 8 * GIB;
/// An allowance for the operating system, the binaries, container images, logs and etcd's WAL.
const OTHER_BYTES: u64 = 7 * GIB;
/// What a drill leaves free for etcd.
const RESERVE_BYTES: u64 = GIB;

impl Cluster {
    /// Describes a root volume that has no space for a restore drill once the database has reached its quota.
    pub fn small_volume(&self) -> Option<String> {
        let quota_bytes = self.etcd_quota_bytes()?;
        let drill_bytes = quota_bytes.saturating_add(quota_bytes / 4);
        let needed_bytes = quota_bytes.saturating_add(drill_bytes).saturating_add(RESERVE_BYTES + OTHER_BYTES);
        let needed_gib = needed_bytes.div_ceil(GIB);

        let size_gib = self.rootfs_size_gb;
        (u64::from(size_gib) < needed_gib).then(|| {
            format!(
                "`rootfs_size_gb` is {size_gib}, but a database at etcd's quota and its restore drill need {needed_gib}; \
                 raise it, or lower `components.e2d.etcd-quota-bytes`"
            )
        })
    }

    /// Returns `None` for a value that e2d would refuse.
    fn etcd_quota_bytes(&self) -> Option<u64> {
        match flags::entries(&self.components.e2d).find(|(name, _)| *name == "etcd-quota-bytes") {
            Some((_, items)) => parse_bytes(&items.concat()),
            None => Some(DEFAULT_QUOTA_BYTES),
        }
    }
}

fn parse_bytes(text: &str) -> Option<u64> {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);

    let factor: u64 = match unit.trim().to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "kb" => 1000,
        "mb" => 1000_u64.pow(2),
        "gb" => 1000_u64.pow(3),
        "tb" => 1000_u64.pow(4),
        "kib" => 1 << 10,
        "mib" => 1 << 20,
        "gib" => GIB,
        "tib" => 1 << 40,
        _ => return None,
    };
    number.parse::<u64>().ok()?.checked_mul(factor)
}
