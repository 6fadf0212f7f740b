//! Computes etcd's member and cluster IDs before etcd starts.
//!
//! An initial member's ID derives from its peer URLs and the cluster token, and the cluster ID from those member IDs
//! (etcd: `server/etcdserver/api/membership/member.go` and `cluster.go`, unchanged from 3.4 to 3.7). The token includes
//! lineage, epoch and nonce, so an address never has the same ID in two epochs. IDs of members added later include a
//! timestamp and are always read from etcd.

use crate::base::id::{ClusterId, Epoch, LineageId, MemberId, Nonce};
use aws_lc_rs::digest;

/// Returns the `--initial-cluster-token`: `e2d-<lineage>-<epoch>-<claim nonce>`.
#[must_use]
pub fn token(lineage: LineageId, epoch: Epoch, claim: Nonce) -> String {
    format!("e2d-{lineage}-{epoch}-{claim}")
}

/// Returns the ID that etcd gives an initial member with these peer URLs and this cluster token.
#[must_use]
pub fn initial_member_id(peer_urls: &[&str], token: &str) -> MemberId {
    let mut sorted = peer_urls.to_vec();
    sorted.sort_unstable();
    let mut text = sorted.concat();
    text.push_str(token);
    MemberId(sha1_prefix(text.as_bytes()))
}

/// Returns the ID that etcd gives a cluster with exactly these initial members.
#[must_use]
pub fn cluster_id(initial_members: &[MemberId]) -> ClusterId {
    let mut sorted = initial_members.to_vec();
    sorted.sort_unstable();
    let bytes: Vec<u8> = sorted.iter().flat_map(|id| id.0.to_be_bytes()).collect();
    ClusterId(sha1_prefix(&bytes))
}

fn sha1_prefix(bytes: &[u8]) -> u64 {
    let sha1 = digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, bytes);
    sha1.as_ref().iter().take(8).fold(0, |id, &byte| id << 8 | u64::from(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected IDs come from etcd 3.4.23, started with these URLs and this token.
    #[test]
    fn ids_match_those_of_a_real_etcd() {
        let members =
            ["http://127.0.0.1:12380", "http://127.0.0.1:22380"].map(|url| initial_member_id(&[url], "e2d-test"));
        assert_eq!(members.map(|id| id.to_string()), ["b333ca5f43429a53", "e4b1ce7197716739"]);
        assert_eq!(cluster_id(&members).to_string(), "ddb592553e69d412");
    }
}
