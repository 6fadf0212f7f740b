//! T24: an agent that is too far behind takes a snapshot, and does not make etcd read the backlog.

mod slow {
    use crate::oracle::{State, request};
    use anyhow::{Context as _, Result, ensure};
    use e2d_testkit::{LogGate, Network};
    use e2d_tests_etcd::{PlainCluster, Setup};
    use std::io::{Read as _, Write as _};
    use std::net::TcpStream;

    const LIMIT: &str = "--delta-backlog-limit=4MiB";
    const VALUE_BYTES: usize = 64 << 10;
    /// Together, these values are twice the limit.
    const VALUES: u64 = 128;

    /// Returns the revision of the write in the middle.
    fn write(cluster: &PlainCluster, prefix: &str, value_bytes: usize) -> Result<i64> {
        let before = cluster.revision()?;
        for n in 0..VALUES {
            request(cluster, &cluster.endpoint(1), async |mut client| {
                client.put(format!("{prefix}/{n}"), vec![b'x'; value_bytes], None).await?;
                Ok(())
            })?;
        }
        Ok(i64::midpoint(before, cluster.revision()?))
    }

    /// Returns how many events etcd has sent to all watches.
    fn events_sent(cluster: &PlainCluster) -> Result<u64> {
        let endpoint = cluster.endpoint(1);
        let metrics = cluster.base.network().node(Network::HUB).inside(|| -> Result<String> {
            let mut connection = TcpStream::connect(endpoint.trim_start_matches("http://"))?;
            connection.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
            let mut response = String::new();
            connection.read_to_string(&mut response)?;
            Ok(response)
        })??;

        let count = metrics.lines().find_map(|line| line.strip_prefix("etcd_debugging_mvcc_events_total "));
        Ok(count.context("etcd does not count its events")?.parse()?)
    }

    fn back_up_a_write(cluster: &PlainCluster, value: &str) -> Result<()> {
        cluster.put("probe", value)?;
        cluster.wait_for_backup_of("probe", value)
    }

    fn assert_equal_in_first_epoch(cluster: &PlainCluster) -> Result<()> {
        let status = cluster.wait_healthy(1)?;
        ensure!(status["lineage"]["epoch"] == 1, "the epoch ended:\n{}", cluster.agent_log(1)?);

        let etcd = State::of_etcd(cluster, &cluster.endpoint(1), None)?;
        State::of_backup(cluster, &[])?.assert_equals(&etcd, "the latest backup")
    }

    fn assert_restorable(cluster: &PlainCluster, revision: i64) -> Result<()> {
        let etcd = State::of_etcd(cluster, &cluster.endpoint(1), Some(revision))?;
        State::of_backup(cluster, &["--revision", &revision.to_string()])?.assert_equals(&etcd, "a past revision")
    }

    fn with_stopped_agent(name: &str) -> Result<PlainCluster> {
        let mut cluster = Setup::new(name, 1).plain()?;
        cluster.start_agent(1, &["--drill-interval=0"])?;
        back_up_a_write(&cluster, "first")?;
        cluster.stop_agent(1)?;
        Ok(cluster)
    }

    #[test]
    fn an_import_while_no_agent_ran_is_backed_up_without_a_watch_of_it() -> Result<()> {
        let mut cluster = with_stopped_agent("agent_import")?;
        write(&cluster, "import", VALUE_BYTES)?;
        let events_before = events_sent(&cluster)?;

        cluster.start_agent(1, &[LIMIT, "--drill-interval=0"])?;
        back_up_a_write(&cluster, "second")?;
        back_up_a_write(&cluster, "third")?;

        let events = events_sent(&cluster)? - events_before;
        ensure!(events < VALUES / 2, "etcd sent {events} events");
        ensure!(cluster.agent_log(1)?.contains("could stall etcd"), "the gap was not explained");
        assert_equal_in_first_epoch(&cluster)?;
        cluster.finish(&LogGate::new().allow("DeltaChainBroken", "the import exceeds the limit"))
    }

    /// A new writer would otherwise continue the last delta, which is from before the import.
    #[test]
    fn a_skipped_import_stays_skipped_after_a_restart() -> Result<()> {
        let gate = LogGate::new().allow("DeltaChainBroken", "the import exceeds the limit");
        let mut cluster = with_stopped_agent("agent_skipped")?;
        write(&cluster, "import", VALUE_BYTES)?;
        let imported = cluster.revision()?;
        cluster.start_agent(1, &[LIMIT, "--drill-interval=0"])?;
        cluster
            .wait_for_status(1, "a snapshot of the import", |status| status["store"]["newest_revision"] == imported)?;
        cluster.stop_agent(1)?;
        let events_before = events_sent(&cluster)?;

        cluster.start_agent(1, &[LIMIT, "--drill-interval=0"])?;
        back_up_a_write(&cluster, "second")?;

        let events = events_sent(&cluster)? - events_before;
        ensure!(events < VALUES / 2, "etcd sent {events} events");
        assert_equal_in_first_epoch(&cluster)?;
        cluster.finish(&gate)
    }

    #[test]
    fn without_a_limit_every_revision_of_an_import_is_restorable() -> Result<()> {
        let mut cluster = with_stopped_agent("agent_no_limit")?;
        let middle = write(&cluster, "import", VALUE_BYTES)?;

        cluster.start_agent(1, &["--delta-backlog-limit=0", "--drill-interval=0"])?;
        back_up_a_write(&cluster, "second")?;

        assert_restorable(&cluster, middle)?;
        cluster.finish(&LogGate::new())
    }

    #[test]
    fn growth_that_the_deltas_already_have_is_no_backlog() -> Result<()> {
        let mut cluster = with_stopped_agent("agent_grown")?;
        cluster.start_agent(1, &["--drill-interval=0"])?;
        cluster.wait_healthy(1)?;
        write(&cluster, "backed-up", VALUE_BYTES)?;
        back_up_a_write(&cluster, "second")?;
        cluster.kill_agent(1);
        let middle = write(&cluster, "small", 10)?;

        cluster.start_agent(1, &[LIMIT, "--drill-interval=0"])?;
        back_up_a_write(&cluster, "third")?;

        assert_restorable(&cluster, middle)?;
        assert_equal_in_first_epoch(&cluster)?;
        cluster.finish(&LogGate::new())
    }
}
