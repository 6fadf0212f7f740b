//! Losses that take long to repair.

mod random_damage;

use super::{allowing, restored_value};
use crate::fixture::Cluster;
use crate::replicas::{put, set_key};
use anyhow::Result;
use e2d_testkit::EtcdVersion;

#[test]
fn deltas_get_a_new_data_key_when_theirs_is_lost() -> Result<()> {
    let mut cluster = Cluster::new("lost-key", EtcdVersion::V3_6, 1)?;
    set_key(&mut cluster, "E2D_SNAPSHOT_KEY_FILE", "primary")?;
    cluster.serve_with(&["--delta-interval=100ms"])?;
    cluster.wait_first_snapshot(0)?;
    cluster.wait_backed_up(0, put(&cluster, "k", "2")?)?;

    cluster.sh(0, "rm store/keys/*/*/*")?;
    cluster.wait_status(0, "the repair", |status| status["store"]["newest_revision"] == 2)?;
    for value in ["3", "4"] {
        cluster.wait_backed_up(0, put(&cluster, "k", value)?)?;
    }

    assert_eq!(restored_value(&mut cluster)?, "4");
    cluster.finish(&allowing(&["BackupsIncomplete", "DeltaChainBroken"]))
}
