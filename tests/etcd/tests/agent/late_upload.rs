//! A former writer's delta that reaches the store after its successor has proved continuity.

mod slow {
    use crate::oracle::State;
    use anyhow::{Result, ensure};
    use e2d_testkit::LogGate;
    use e2d_tests_etcd::{Setup, files};

    /// The delta has writes that a restore of etcd discarded, and the new history has passed its last revision.
    #[test]
    fn late_delta_of_a_discarded_history_starts_an_epoch() -> Result<()> {
        let mut cluster = Setup::new("agent_late", 1).plain()?;
        cluster.put("key", "common")?;
        let snapshot = cluster.save_snapshot("common.db")?;
        cluster.start_agent(1, &["--drill-interval=0", "--delta-interval=1h"])?;
        cluster.wait_healthy(1)?;

        // The stop puts these into one delta, which a restore prefers to the successor's shorter ones. A write that
        // the agent's watch had not received by then follows in another.
        for value in 1..=5 {
            cluster.put("discarded", &value.to_string())?;
        }
        cluster.stop_agent(1)?;
        cluster.check_backup_of("discarded", "5")?;

        // Moving the deltas away and back stands for a writer that froze during its upload.
        let deltas = files(&cluster.base.dir().join("store/segments"))?;
        ensure!(!deltas.is_empty(), "no delta");
        let in_flight: Vec<_> = (0..deltas.len()).map(|n| cluster.base.dir().join(format!("in-flight-{n}"))).collect();
        deltas.iter().zip(&in_flight).try_for_each(|(delta, in_flight)| fs_err::rename(delta, in_flight))?;

        cluster.restore_members(&snapshot, None)?;
        cluster.start_agent(2, &["--drill-interval=0"])?;
        cluster.wait_healthy(2)?;

        // Otherwise the first write would cause a snapshot, from which a restore skips the late delta.
        cluster.via_agent(2, &["snapshot", "save"])?;
        for value in ["1", "2", "3", "4", "5", "6"] {
            cluster.put("key", value)?;
            cluster.wait_for_backup_of("key", value)?;
        }
        ensure!(cluster.wait_healthy(2)?["lineage"]["epoch"] == 1, "the successor did not continue the epoch");
        deltas.iter().zip(&in_flight).try_for_each(|(delta, in_flight)| fs_err::rename(in_flight, delta))?;
        cluster.check_backup_of("key", "6")?;

        // Older releases ignore branches, so they need another epoch.
        cluster.wait_for_status(2, "a new epoch", |status| status["lineage"]["epoch"] == 2)?;
        cluster.wait_healthy(2)?;
        let expected = State::of_etcd(&cluster, &cluster.endpoint(1), None)?;
        State::of_restore(&cluster)?.assert_equals(&expected, "the restored etcd")?;

        cluster.finish(&LogGate::new().allow("ContinuityLost", "the late delta is of another history"))
    }
}
