//! What members with a DNS name need: lookups, and a recent enough etcd.

use e2d_etcd::version::{EtcdVersion, Minor};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the addresses in the family of `own`, because a dual-stack Pod listens in only one.
pub(crate) async fn resolve(name: &str, own: IpAddr) -> BTreeSet<IpAddr> {
    match tokio::time::timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host((name, 0))).await {
        Ok(Ok(found)) => return found.map(|found| found.ip()).filter(|ip| ip.is_ipv4() == own.is_ipv4()).collect(),
        Ok(Err(error)) => tracing::debug!(%error, name, "failed to resolve a member's name"),
        Err(_) => tracing::debug!(name, "timed out resolving a member's name"),
    }
    BTreeSet::new()
}

/// Returns the release that this etcd must be upgraded to. Older ones accept Raft messages for another member, which a
/// stale name can deliver (etcd#17813).
pub(crate) fn required_upgrade(version: EtcdVersion) -> Option<EtcdVersion> {
    let fixed = [EtcdVersion::new(Minor::V3_4, 32), EtcdVersion::new(Minor::V3_5, 14)];
    fixed.into_iter().find(|fixed| version.minor == fixed.minor && version < *fixed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_releases_before_the_fix_need_an_upgrade() {
        let fixed = EtcdVersion::new(Minor::V3_5, 14);

        assert_eq!(required_upgrade(EtcdVersion::new(Minor::V3_5, 13)), Some(fixed));
        assert_eq!(required_upgrade(fixed), None);
        assert_eq!(required_upgrade(EtcdVersion::new(Minor::V3_6, 0)), None);
    }
}
