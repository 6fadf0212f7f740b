//! Upgrades of etcd and of e2d, under a writer.

mod slow {
    use anyhow::{Context as _, Result, ensure};
    use camino::Utf8PathBuf;
    use e2d_testkit::EtcdVersion::{self, V3_4, V3_5, V3_6, V3_7};
    use e2d_testkit::{LogGate, Parts, blocks, wait_for, write_executable};
    use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
    use serde_json::Value;
    use std::collections::BTreeSet;

    const RUNBOOK: &str = include_str!("../../../../docs/runbooks/upgrade.md");

    /// S4 S6 S15: every supported etcd upgrade and downgrade step, each with a power loss or a disk loss midway.
    #[test]
    fn three_members_move_through_every_etcd_version() -> Result<()> {
        let (mut cluster, members) = start("upgrade_all", 3, V3_4, &[V3_5, V3_6, V3_7])?;
        fs_err::remove_file(directory(&cluster, 3).join("3.5"))?;
        assert_upgrade_refused(&cluster, "3.6", "UpgradeUnsupported")?;
        wait_for(WAIT_TIMEOUT, "the removal to be noticed", || {
            assert_fails(&cluster, &["upgrade", "3.5"], "EtcdVersionMissing")
        })?;
        unpack(&cluster, 3, V3_5)?;

        let upgraded = begin_upgrade(&cluster, V3_5)?;
        compact_at_a_tombstone(&cluster)?;
        cluster.ensure_off(upgraded)?;
        cluster.start(upgraded)?;
        finish_upgrade(&mut cluster, V3_5)?;
        assert_upgrade_refused(&cluster, "3.4", "UpgradeUnsupported")?;
        for (version, kills_leader) in [(V3_6, false), (V3_7, true), (V3_6, false)] {
            let restarted = begin_upgrade(&cluster, version)?;
            let victim = if kills_leader { cluster.leader()? } else { restarted % 3 + 1 };
            cluster.ensure_off(victim)?;
            cluster.start(victim)?;
            finish_upgrade(&mut cluster, version)?;
        }
        ensure!(cluster.voters()? == members, "a member was replaced");

        let downgraded = begin_upgrade(&cluster, V3_5)?;
        cluster.wait_healthy("during the downgrade")?;
        replace(&mut cluster, downgraded % 3 + 1)?;
        finish_upgrade(&mut cluster, V3_5)?;
        replace(&mut cluster, 1)?;
        assert_runs_version(&mut cluster, V3_5)?;
        wait_for(WAIT_TIMEOUT, "a stable cluster", || cluster.run_e2d(1, &["upgrade", "3.6"]))?;
        cluster.run_runbook(2, blocks(RUNBOOK)[0], &[("VERSION", "3.6")])?;
        assert_runs_version(&mut cluster, V3_6)?;
        cluster.wait_hashes_match()?;
        cluster.finish(&gate())
    }

    /// S6: an etcd binary that crashes halts the upgrade, and no data is lost. The cluster's etcd version survives a
    /// restore.
    #[test]
    fn upgrade_to_a_crashing_etcd_binary_is_rolled_back() -> Result<()> {
        let (mut cluster, members) = start("upgrade_crash", 1, V3_7, &[V3_6])?;
        let broken = directory(&cluster, 1).join("broken");
        fs_err::create_dir(&broken)?;
        let script = "#!/bin/sh\n[ \"$1\" = --version ] && exec echo etcd Version: 3.7.99\n\
            echo 'panic: failed to open database' >&2\nexit 2\n";
        write_executable(broken.join("etcd"), script)?;
        std::os::unix::fs::symlink(Parts::locate()?.etcd(V3_7)?.join("etcdutl"), broken.join("etcdutl"))?;
        wait_for(WAIT_TIMEOUT, "the upgrade's dry run to pass", || cluster.run_e2d(1, &["upgrade", "3.7.99"]))?;
        assert_fails(&cluster, &["upgrade", "3.7.99", "--yes", "--timeout", "90s"], "UpgradeHalted")?;
        cluster.wait_status_contains("so the data is kept")?;
        let fix = wait_for(WAIT_TIMEOUT, "the status to suggest a fix", || {
            let fixes = cluster.status(1)?["fixes"].take();
            let fix = fixes.as_array().into_iter().flatten().find(|fix| fix["reason"] == "UpgradeHalted");
            anyhow::Ok(fix.and_then(|fix| fix["command"].as_str()).with_context(|| fixes.to_string())?.to_owned())
        })?;
        let (command, _) = fix.split_once(" --data-dir").context("the fix names no data directory")?;
        ensure!(blocks(RUNBOOK)[1].starts_with(command), "the runbook differs from `{fix}`");
        cluster.run_runbook(1, &fix, &[])?;
        cluster.wait_same_members(&members, "after the abort")?;

        assert_fails(&cluster, &["upgrade", "3.6", "--yes", "--timeout", "1s"], "RequestTimedOut")?;
        assert_fails(&cluster, &["resize", "3"], "UpgradeInProgress")?;
        finish_upgrade(&mut cluster, V3_6)?;
        cluster.wait_hashes_match()?;
        cluster.stop_all(std::time::Duration::ZERO)?;
        cluster.wipe(1)?;
        cluster.start(1)?;
        assert_runs_version(&mut cluster, V3_6)?;
        cluster.finish(&gate().allow("EtcdCrashLoop", "the broken binary crashes"))
    }

    /// The nodes move from the previous e2d release to this one, one at a time. Then etcd is upgraded by replacing each
    /// machine with one that has a newer etcd installed.
    #[test]
    fn previous_e2d_release_and_old_etcd_images_are_replaced() -> Result<()> {
        let mut cluster = Setup::new("upgrade_images", 3).version(V3_5).health_check_timeout("2m").build()?;
        for n in cluster.all() {
            cluster.set_e2d_binary(n, Some(Parts::locate()?.released_e2d()?));
        }
        cluster.start_all()?;
        cluster.wait_healthy("on the released e2d")?;
        cluster.start_writing()?;
        // A leader on the previous release admits a node on this one, and the reverse.
        let first = cluster.leader()? % 3 + 1;
        cluster.set_e2d_binary(first, None);
        replace(&mut cluster, first)?;
        let refusal =
            cluster.run_e2d(first, &["upgrade", "3.5", "--yes"]).err().context("accepted with older nodes")?;
        ensure!(refusal.to_string().contains("runs an older e2d"), "{refusal}");
        let (second, third) = (first % 3 + 1, (first + 1) % 3 + 1);
        upgrade_e2d(&mut cluster, second)?;
        replace(&mut cluster, third)?;
        upgrade_e2d(&mut cluster, third)?;
        cluster.wait_for_snapshot()?;
        wait_for(WAIT_TIMEOUT, "the version to be set", || cluster.run_e2d(1, &["upgrade", "3.5", "--yes"]))?;

        cluster.ensure_off(3)?;
        wait_for(WAIT_TIMEOUT, "the loss to be noticed", || {
            assert_fails(&cluster, &["upgrade", "3.5"], "UpgradeBlocked")
        })?;
        cluster.wipe(3)?;
        cluster.install_etcd(3, V3_7)?;
        cluster.start(3)?;
        cluster.wait_for_reason_with(3, "EtcdVersionIncompatible", "cannot skip")?;
        for n in [3, 2, 1] {
            cluster.install_etcd(n, V3_6)?;
            replace(&mut cluster, n)?;
        }
        assert_runs_version(&mut cluster, V3_6)?;
        // The raft log still has entries written by etcd 3.5.
        cluster.install_etcd(1, V3_7)?;
        replace_after_a_raft_snapshot(&mut cluster, 1)?;
        cluster.assert_no_loss("with a 3.7 member")?;
        cluster.wait_hashes_match()?;
        let gate = gate()
            .allow("an act failed", "this is the released e2d's wording of `action failed`")
            .allow("EtcdConfigDrift", "the released e2d sets no watch progress interval");
        cluster.finish(&gate)
    }

    fn gate() -> LogGate {
        LogGate::new()
            .allow("action failed", "nodes are killed in the middle of actions")
            .allow("LeadershipTransferFailed", "all nodes stop together at the end")
    }

    fn directory(cluster: &Cluster, n: u8) -> Utf8PathBuf {
        cluster.dir().join(format!("versions{n}"))
    }

    fn unpack(cluster: &Cluster, n: u8, version: EtcdVersion) -> Result<()> {
        fs_err::create_dir_all(directory(cluster, n))?;
        let link = directory(cluster, n).join(version.to_string());
        Ok(std::os::unix::fs::symlink(Parts::locate()?.etcd(version)?, link)?)
    }

    /// Starts a cluster that compares hashes every 10 s and takes no periodic snapshots.
    fn start(name: &str, size: u8, default: EtcdVersion, others: &[EtcdVersion]) -> Result<(Cluster, BTreeSet<u64>)> {
        let mut cluster =
            Setup::new(name, size).version(default).health_check_timeout("2m").snapshot_interval("1h").build()?;
        for n in cluster.all() {
            others.iter().try_for_each(|version| unpack(&cluster, n, *version))?;
            let versions = directory(&cluster, n);
            cluster.set_flags(n, &["--etcd-versions-dir", versions.as_str(), "--health-check-interval", "1s"]);
        }
        cluster.start_all()?;
        let members = cluster.wait_healthy("after bootstrap")?;
        cluster.start_writing()?;
        wait_for(WAIT_TIMEOUT, "a stable cluster", || cluster.run_e2d(1, &["upgrade", &default.to_string()]))?;
        Ok((cluster, members))
    }

    fn assert_fails(cluster: &Cluster, command: &[&str], code: &str) -> Result<()> {
        let error = cluster.run_e2d(1, command).err().with_context(|| format!("{command:?} succeeded"))?;
        ensure!(error.to_string().contains(code), "{command:?}: {error}");
        Ok(())
    }

    fn assert_upgrade_refused(cluster: &Cluster, version: &str, code: &str) -> Result<()> {
        let before = cluster.lineage()?["etcd"].take();
        assert_fails(cluster, &["upgrade", version, "--yes", "--no-wait"], code)?;
        ensure!(cluster.lineage()?["etcd"] == before, "a refused request changed the lineage object");
        Ok(())
    }

    /// Returns the nodes that run `version`, according to etcd.
    fn nodes_on(cluster: &Cluster, version: EtcdVersion) -> Result<Vec<u8>> {
        let status: Value = serde_json::from_str(&cluster.etcdctl(&["endpoint", "status", "-w", "json"])?)?;
        let running = |n: u8| status[usize::from(n) - 1]["Status"]["version"].as_str().unwrap_or_default();
        Ok(cluster.all().filter(|n| running(*n).starts_with(&version.to_string())).collect())
    }

    /// Starts a rollout, and returns the first node that runs `version`.
    fn begin_upgrade(cluster: &Cluster, version: EtcdVersion) -> Result<u8> {
        cluster.run_e2d(1, &["upgrade", &version.to_string(), "--yes", "--no-wait"])?;
        wait_for(WAIT_TIMEOUT * 2, "the first restart", || {
            nodes_on(cluster, version)?.pop().context("no node runs the new version yet")
        })
    }

    /// Waits for the rollout without repeating the request, which would resume a halted one.
    fn finish_upgrade(cluster: &mut Cluster, version: EtcdVersion) -> Result<()> {
        wait_for(WAIT_TIMEOUT * 2, "the rollout", || {
            let reply: Value = serde_json::from_str(&cluster.run_e2d(1, &["upgrade", "-o", "json"])?)?;
            let is_current = reply["version"].as_str().is_some_and(|of| of.starts_with(&version.to_string()));
            ensure!(is_current && reply["in_progress"] == false && reply["snapshot"] != "", "{reply}");
            Ok(())
        })?;
        assert_runs_version(cluster, version)
    }

    fn assert_runs_version(cluster: &mut Cluster, version: EtcdVersion) -> Result<()> {
        cluster.wait_healthy(&format!("on etcd {version}"))?;
        let nodes = nodes_on(cluster, version)?;
        ensure!(nodes.len() == cluster.all().count(), "only {nodes:?} run etcd {version}");
        wait_for(WAIT_TIMEOUT, "the stored version", || {
            let stored = cluster.lineage()?["etcd"].take();
            ensure!(format!("3.{}", stored["version"]["minor"]) == version.to_string(), "{stored}");
            Ok(())
        })?;
        cluster.assert_no_loss(&format!("on etcd {version}"))
    }

    /// Makes the members' databases differ: etcd 3.4.23 drops a tombstone at the compaction revision, and later
    /// releases keep it.
    fn compact_at_a_tombstone(cluster: &Cluster) -> Result<()> {
        cluster.etcdctl(&["put", "deleted", "x"])?;
        let deleted: Value = serde_json::from_str(&cluster.etcdctl(&["del", "deleted", "-w", "json"])?)?;
        cluster.etcdctl(&["compact", &deleted["header"]["revision"].to_string()]).map(drop)
    }

    /// Replaces a node by one with an empty disk.
    fn replace(cluster: &mut Cluster, n: u8) -> Result<()> {
        cluster.ensure_off(n)?;
        cluster.wipe(n)?;
        cluster.start(n)?;
        cluster.wait_healthy(&format!("after replacing n{n}")).map(drop)
    }

    /// Replaces a node by one that may only join after a raft snapshot. The leader forces it with up to four batches of
    /// no-op entries. They are CPU-bound, so the timeout applies to each batch.
    fn replace_after_a_raft_snapshot(cluster: &mut Cluster, n: u8) -> Result<()> {
        let batches = |cluster: &Cluster| -> Result<usize> {
            cluster.all().map(|n| Ok(cluster.log(n)?.matches("no-op entries").count())).sum()
        };
        let (before, old) = (batches(cluster)?, cluster.voters()?);
        cluster.ensure_off(n)?;
        cluster.wipe(n)?;
        cluster.start(n)?;
        for batch in 1..=4 {
            wait_for(WAIT_TIMEOUT, "the next batch of no-op entries", || {
                ensure!(batches(cluster)? >= before + batch || !cluster.voters()?.is_subset(&old), "no progress");
                Ok(())
            })?;
        }
        cluster.wait_healthy(&format!("after replacing n{n}")).map(drop)
    }

    fn upgrade_e2d(cluster: &mut Cluster, n: u8) -> Result<()> {
        let etcd = cluster.etcd_pid(n)?;
        cluster.e2d(n)?.kill()?;
        cluster.set_e2d_binary(n, None);
        cluster.start(n)?;
        cluster.wait_status(n, "the new e2d to serve", |status| status["serves"] == true)?;
        ensure!(cluster.etcd_pid(n)? == etcd, "etcd was restarted");
        cluster.assert_no_loss("after upgrading e2d")
    }
}
