//! A copy of the cluster, or a corrupt member, does not become the backup.

mod slow {
    use crate::continuity::outages;
    use crate::oracle::request;
    use anyhow::{Context as _, Result, ensure};
    use e2d_testkit::{Network, Process, wait_for};
    use e2d_tests_etcd::{PlainCluster, Setup, WAIT_TIMEOUT};
    use std::os::unix::fs::FileExt as _;
    use std::time::Duration;

    const COPY: &str = "http://127.0.0.1:2379";
    const NO_DRILLS: &str = "--drill-interval=0";

    /// Starts etcd on the network hub, with a copy of member 1's disk.
    fn start_copy(cluster: &mut PlainCluster) -> Result<Process> {
        let dir = cluster.base.dir().join("copy");
        cluster.member(1)?.freeze()?;
        let mut copy = std::process::Command::new("cp");
        e2d_testkit::run_command(copy.args(["-a", cluster.base.data_dir(1).as_str(), dir.as_str()]))?;
        cluster.member(1)?.thaw()?;

        let mut etcd = cluster.base.network().node(Network::HUB).command(cluster.etcd_dir().join("etcd"));
        Process::spawn("copy", etcd.args(["--data-dir", dir.as_str()]), &dir.with_extension("log"))
    }

    /// S30
    #[test]
    fn a_copy_takes_the_store_only_with_consent() -> Result<()> {
        let mut cluster = Setup::new("agent_copy", 1).plain()?;
        cluster.start_agent(1, &[NO_DRILLS])?;
        cluster.wait_healthy(1)?;
        let _copy = start_copy(&mut cluster)?;
        wait_for(WAIT_TIMEOUT, "the copy to accept a write", || {
            request(&cluster, COPY, async |mut client| Ok(client.put("site", "copy", None).await?))
        })?;
        cluster.put("site", "original")?;

        cluster.start_agent(2, &[NO_DRILLS, "--endpoints", COPY])?;
        cluster.wait_for_status(2, "the refusal", |status| status["health"]["reason"] == "StoreOfOtherHistory")?;

        // The lease is free, and the copy's agent has restarted.
        cluster.stop_agent(1)?;
        cluster.start_agent(2, &[NO_DRILLS, "--endpoints", COPY])?;
        cluster.base.sleep(Duration::from_secs(5));
        let status = cluster.status(2)?;
        ensure!(status["role"] == "standby", "{status}");
        cluster.check_backup_of("site", "original")?;

        let hint = status["health"]["message"].as_str().unwrap_or_default();
        let epoch = hint.split_once("--replace-epoch ").context("no hint")?.1.trim_end_matches('`');
        cluster.start_agent(2, &[NO_DRILLS, "--endpoints", COPY, "--replace-epoch", epoch])?;
        cluster.wait_for_backup_of("site", "copy")?;
        ensure!(cluster.wait_healthy(2)?["lineage"]["epoch"] == 2);

        let gate = outages().allow("StoreOfOtherHistory", "a copy runs").allow("ContinuityLost", "the copy takes over");
        cluster.finish(&gate)
    }

    /// Changes a value in a running member's database.
    fn corrupt(cluster: &PlainCluster, member: u8) -> Result<()> {
        let path = cluster.base.data_dir(member).join("member/snap/db");
        wait_for(WAIT_TIMEOUT, "the member to serve the corrupt value", || {
            let bytes = fs_err::read(&path)?;
            let file = std::fs::File::options().write(true).open(&path)?;
            for (offset, _) in (0..).zip(bytes.windows(12)).filter(|(_, window)| *window == b"balance-1000") {
                file.write_all_at(b"balance-9000", offset)?;
            }

            // A write makes etcd drop its buffer of recent values.
            cluster.put("other", "")?;
            ensure!(cluster.etcdctl_on(member, &["get", "account"])?.contains("balance-9000"));
            Ok(())
        })
    }

    /// S32
    #[test]
    fn a_member_that_is_corrupt_from_the_start_is_not_what_a_restore_gets() -> Result<()> {
        let mut cluster = Setup::new("agent_outvoted", 3).plain()?;
        cluster.put("account", "balance-1000")?;
        corrupt(&cluster, 1)?;

        cluster.start_agent(1, &[NO_DRILLS])?;
        cluster.wait_for_backup_of("account", "balance-1000")?;

        let status = cluster.wait_healthy(1)?;
        ensure!(status["client_url"] != cluster.endpoint(1), "{status}");
        ensure!(status["advice"].to_string().contains("has corrupt data"), "{status}");

        let cause = "member 1 is corrupt";
        cluster.finish(&outages().allow("SourceMemberDiffers", cause).allow("ContinuityLost", cause))
    }

    /// S28
    #[test]
    fn an_agent_leaves_a_corrupt_member_and_keeps_its_epoch() -> Result<()> {
        let mut cluster = Setup::new("agent_corrupt", 3).plain()?;
        cluster.put("account", "balance-1000")?;
        cluster.start_agent(1, &[NO_DRILLS])?;
        let status = cluster.wait_healthy(1)?;
        ensure!(status["client_url"] == cluster.endpoint(1), "{status}");
        cluster.stop_agent(1)?;

        corrupt(&cluster, 1)?;
        cluster.start_agent(1, &["--drill-interval=3s"])?;
        let revision = cluster.put("later", "1")?;
        let status =
            cluster.wait_for_status(1, "a drill", |status| status["store"]["drill"]["revision"] == revision)?;

        ensure!(status["store"]["drill"]["fault"] == "", "the corrupt member failed a sound backup: {status}");
        ensure!(status["lineage"]["epoch"] == 1, "{status}");
        ensure!(status["client_url"] != cluster.endpoint(1), "{status}");
        ensure!(status["advice"].to_string().contains("has corrupt data"), "{status}");
        cluster.check_backup_of("account", "balance-1000")?;
        cluster.finish(&outages().allow("SourceMemberDiffers", "member 1 is corrupt"))
    }
}
