//! Which changes to etcd continue an epoch, and which start a new one.

use e2d_testkit::LogGate;

pub(crate) fn outages() -> LogGate {
    LogGate::new().allow("SourceUnreachable", "etcd was stopped").allow("SourceNoLeader", "etcd held an election")
}

mod slow {
    use super::outages;
    use crate::oracle::{State, request};
    use anyhow::{Result, ensure};
    use e2d_testkit::{EtcdVersion, Parts, wait_for_text};
    use e2d_tests_etcd::{PlainCluster, Setup, WAIT_TIMEOUT};

    /// Writes a key, and checks that the backups then equal etcd and are in this epoch.
    fn assert_backed_up(cluster: &PlainCluster, epoch: u64) -> Result<()> {
        let value = format!("{epoch}-{}", cluster.revision()?);
        cluster.put("probe", &value)?;
        cluster.wait_for_backup_of("probe", &value)?;

        let status = cluster.wait_healthy(1)?;
        ensure!(status["lineage"]["epoch"] == epoch, "expected epoch {epoch}:\n{}", cluster.agent_log(1)?);
        let etcd = State::of_etcd(cluster, status["client_url"].as_str().unwrap_or_default(), None)?;
        ensure!(State::of_backup(cluster, &[])? == etcd, "the backups differ from etcd");
        Ok(())
    }

    fn compact(cluster: &PlainCluster) -> Result<()> {
        cluster.etcdctl(&["compact", "--physical", &cluster.revision()?.to_string()]).map(drop)
    }

    /// Writes enough for the comparison to need two pages.
    fn fill(cluster: &PlainCluster) -> Result<()> {
        request(cluster, &cluster.endpoint(1), async |mut client| {
            for key in ["m1", "m2", "m3"] {
                client.put(key, vec![b'x'; 530_000], None).await?;
            }
            Ok(())
        })
    }

    #[test]
    fn restarts_and_compactions_keep_the_epoch_on_every_version() -> Result<()> {
        for version in EtcdVersion::covered()? {
            let mut cluster = Setup::new("agent_restarts", 1).version(version).plain()?;
            cluster.start_agent(1, &[])?;
            cluster.wait_healthy(1)?;

            // etcd has never had a key.
            cluster.start_members(&[])?;
            fill(&cluster)?;
            assert_backed_up(&cluster, 1)?;

            // No event is left to compare: the last one is a deletion, and is compacted.
            cluster.etcdctl(&["del", "probe"])?;
            cluster.stop_agent(1)?;
            compact(&cluster)?;
            cluster.start_agent(1, &[])?;
            cluster.wait_healthy(1)?;
            assert_backed_up(&cluster, 1)?;

            compact(&cluster)?;
            cluster.start_members(&[])?;
            assert_backed_up(&cluster, 1)?;
            cluster.finish(&outages())?;
        }
        Ok(())
    }

    /// Both snapshots have one revision and one Raft index, and only the later one has a checksum.
    #[test]
    fn an_idle_etcd_is_proved_after_an_upgrade_from_the_last_release() -> Result<()> {
        let mut cluster = Setup::new("agent_upgrade", 1).plain()?;
        cluster.put("key", "value")?;
        cluster.base.set_e2d_binary(1, Some(Parts::locate()?.last_release()?.join("e2d")));
        cluster.start_agent(1, &["--drill-interval=0"])?;
        cluster.wait_healthy(1)?;
        cluster.stop_agent(1)?;

        cluster.base.set_e2d_binary(1, None);
        cluster.start_agent(1, &["--drill-interval=0"])?;

        let status = cluster.wait_healthy(1)?;
        assert_eq!(status["lineage"]["epoch"], 1);
        assert_eq!(status["proof"]["revision"], cluster.revision()?);
        cluster.finish(&outages())
    }

    #[test]
    fn restored_etcd_with_the_same_last_event_starts_an_epoch() -> Result<()> {
        let mut cluster = Setup::new("agent_lookalike", 1).plain()?;
        fill(&cluster)?;
        cluster.put("~1", "1")?;
        cluster.start_agent(1, &[])?;

        // One value differs; only the backups have the first key; only etcd has the last key.
        let cases = [
            (["put m2a old", "put t 1", "del t"], ["put m2a new", "put t 1", "del t"]),
            (["put ! 1", "put t 1", "del t"], ["put t 1", "put t 1", "del t"]),
            (["put t 1", "put t 1", "del t"], ["put ~2 1", "put t 1", "del t"]),
        ];
        for (epoch, (before, after)) in (2_u64..).zip(cases) {
            let write = |cluster: &PlainCluster, commands: [&str; 3]| {
                for command in commands {
                    cluster.etcdctl(&command.split(' ').collect::<Vec<_>>())?;
                }
                cluster.put("last", &epoch.to_string())
            };

            let snapshot = cluster.save_snapshot(&format!("{epoch}.db"))?;
            let revision = write(&cluster, before)?;
            cluster.wait_for_backup_of("last", &epoch.to_string())?;

            cluster.agent(1)?.freeze()?;
            cluster.restore_members(&snapshot, None)?;
            assert_eq!(write(&cluster, after)?, revision);
            compact(&cluster)?;
            cluster.put("beyond", "the old revision")?;
            cluster.agent(1)?.thaw()?;

            assert_backed_up(&cluster, epoch)?;
            assert!(cluster.agent_log(1)?.contains(&format!("keys at revision {revision} differ")));
        }
        cluster.finish(&outages().allow("ContinuityLost", "etcd was restored"))
    }

    #[test]
    fn each_discontinuity_is_reported_with_its_cause() -> Result<()> {
        let mut cluster = Setup::new("agent_causes", 1).plain()?;
        let snapshot = cluster.save_snapshot("empty.db")?;
        cluster.start_agent(1, &[])?;
        assert_backed_up(&cluster, 1)?;

        cluster.restore_members(&snapshot, None)?;
        wait_for_text(WAIT_TIMEOUT, "etcd is behind the backups", || cluster.agent_log(1))?;
        assert_backed_up(&cluster, 2)?;

        let snapshot = cluster.save_snapshot("current.db")?;
        cluster.restore_members(&snapshot, Some(1000))?;
        wait_for_text(WAIT_TIMEOUT, "compacted revision 2,", || cluster.agent_log(1))?;
        assert_backed_up(&cluster, 3)?;

        cluster.stop_agent(1)?;
        let last = cluster.put("missed", "1")? - 1;
        compact(&cluster)?;
        cluster.start_agent(1, &[])?;
        wait_for_text(WAIT_TIMEOUT, &format!("compacted revision {last},"), || cluster.agent_log(1))?;
        cluster.wait_healthy(1)?;
        assert_backed_up(&cluster, 4)?;

        cluster.stop_agent(1)?;
        for stream in fs_err::read_dir(cluster.base.dir().join(format!("store/segments/{:020}", 4)))? {
            for delta in fs_err::read_dir(stream?.path())? {
                fs_err::write(delta?.path(), "damaged")?;
            }
        }
        cluster.start_agent(1, &[])?;
        wait_for_text(WAIT_TIMEOUT, "cannot be compared", || cluster.agent_log(1))?;
        assert_backed_up(&cluster, 5)?;

        cluster.finish(&outages().allow("ContinuityLost", "each step breaks it").allow("DeltaSkipped", "it is damaged"))
    }

    #[test]
    fn member_without_a_leader_is_reported_or_left() -> Result<()> {
        let mut cluster = Setup::new("agent_cut_off", 3).plain()?;
        cluster.start_agent(1, &[])?;
        assert_backed_up(&cluster, 1)?;

        cluster.base.network().isolate(1)?;
        cluster.wait_for_status(1, "the lost leader", |status| status["health"]["reason"] == "SourceNoLeader")?;
        cluster.base.network().heal_all()?;
        cluster.wait_for_etcd()?;
        cluster.stop_agent(1)?;
        cluster.start_agent(1, &[])?;
        assert_eq!(cluster.wait_healthy(1)?["client_url"], cluster.endpoint(1));

        // The agent can still reach the other members.
        cluster.base.network().cut_port(1, 2, 2380)?;
        cluster.base.network().cut_port(1, 3, 2380)?;
        cluster.wait_for_status(1, "a failover", |status| status["client_url"] == cluster.endpoint(2))?;
        cluster.kill_member(1);
        assert_backed_up(&cluster, 1)?;
        cluster.finish(&outages())
    }

    /// `--force-new-cluster` gives a member a quorum of its own, under the same cluster ID.
    #[test]
    fn member_with_its_own_history_is_outvoted() -> Result<()> {
        let mut cluster = Setup::new("agent_split", 3).plain()?;
        cluster.base.network().cut_port(1, 2, 2380)?;
        cluster.base.network().cut_port(1, 3, 2380)?;
        cluster.start_member(1, &["--force-new-cluster"])?;
        cluster.wait_for_etcd()?;
        cluster.start_agent(1, &[])?;
        assert_eq!(cluster.wait_healthy(1)?["client_url"], cluster.endpoint(1));

        cluster.etcdctl_on(2, &["put", "key", "majority"])?;
        cluster.wait_for_backup_of("key", "majority")?;

        cluster.stop_agent(1)?;
        cluster.start_agent(1, &["--endpoints", "10.77.0.1,10.77.0.2"])?;
        cluster.wait_for_status(1, "a tie", |status| status["health"]["reason"] == "SourceMembersDisagree")?;
        cluster.finish(&outages().allow("SourceMembersDisagree", "the cluster is split"))
    }

    #[test]
    fn members_restored_one_at_a_time_start_an_epoch() -> Result<()> {
        let mut cluster = Setup::new("agent_rolling", 3).plain()?;
        cluster.put("key", "restored")?;
        let snapshot = cluster.save_snapshot("old.db")?;
        cluster.put("key", "abandoned")?;
        cluster.start_agent(1, &[])?;
        assert_backed_up(&cluster, 1)?;

        // The agent's member keeps running. The cuts keep etcd from panicking on the other history's raft messages.
        cluster.base.network().cut_port(1, 2, 2380)?;
        cluster.base.network().cut_port(1, 3, 2380)?;
        cluster.kill_member(3);
        for n in [2, 3] {
            cluster.restore_member(n, &snapshot, None)?;
            cluster.start_member(n, &[])?;
        }
        cluster.wait_for_backup_of("key", "restored")?;

        cluster.restore_member(1, &snapshot, None)?;
        cluster.base.network().heal_all()?;
        cluster.start_member(1, &[])?;
        cluster.wait_for_etcd()?;
        assert_backed_up(&cluster, 2)?;
        cluster.finish(&outages().allow("ContinuityLost", "etcd was restored"))
    }
}
