//! Upgrades of etcd and of e2d, under a writer.

mod slow {
    use anyhow::{Context as _, Result, ensure};
    use camino::Utf8PathBuf;
    use e2d_testkit::EtcdVersion::{self, V3_4, V3_5, V3_6, V3_7};
    use e2d_testkit::{LogGate, Parts, blocks, wait_for};
    use e2d_tests_etcd::{Cluster, PATIENCE, Setup, mode};
    use serde_json::Value;
    use std::collections::BTreeSet;

    const RUNBOOK: &str = include_str!("../../../../docs/runbooks/upgrade.md");

    /// S4 S6 S15: every supported step, each with a power loss or a disk loss midway.
    #[test]
    fn three_members_move_through_every_version() -> Result<()> {
        let (mut cluster, members) = start("upgrade_all", 3, V3_4, &[V3_5, V3_6, V3_7])?;
        fs_err::remove_file(directory(&cluster, 3).join("3.5"))?;
        refuses(&cluster, "3.6", "UpgradeUnsupported")?;
        wait_for(PATIENCE, "the removal to be noticed", || fails(&cluster, &["upgrade", "3.5"], "EtcdVersionMissing"))?;
        unpack(&cluster, 3, V3_5)?;

        let upgraded = begin(&cluster, V3_5)?;
        compact_at_a_tombstone(&cluster)?;
        cluster.unplug(upgraded)?;
        cluster.start(upgraded)?;
        finish(&mut cluster, V3_5)?;
        refuses(&cluster, "3.4", "UpgradeUnsupported")?;
        for (version, kills_leader) in [(V3_6, false), (V3_7, true), (V3_6, false)] {
            let restarted = begin(&cluster, version)?;
            let victim = if kills_leader { cluster.leader()? } else { restarted % 3 + 1 };
            cluster.unplug(victim)?;
            cluster.start(victim)?;
            finish(&mut cluster, version)?;
        }
        ensure!(cluster.voters()? == members, "a member was replaced");

        let downgraded = begin(&cluster, V3_5)?;
        cluster.is_whole("during the downgrade")?;
        replace(&mut cluster, downgraded % 3 + 1)?;
        finish(&mut cluster, V3_5)?;
        replace(&mut cluster, 1)?;
        runs(&mut cluster, V3_5)?;
        wait_for(PATIENCE, "a stable cluster", || cluster.verb(1, &["upgrade", "3.6"]))?;
        cluster.types(2, blocks(RUNBOOK)[0], &[("VERSION", "3.6")])?;
        runs(&mut cluster, V3_6)?;
        cluster.agrees()?;
        cluster.passed(&gate())
    }

    /// S6: a binary that crashes halts the upgrade and costs no data. The version survives a restore.
    #[test]
    fn a_crashing_binary_is_rolled_back() -> Result<()> {
        let (mut cluster, members) = start("upgrade_crash", 1, V3_7, &[V3_6])?;
        let broken = directory(&cluster, 1).join("broken");
        fs_err::create_dir(&broken)?;
        let script = "#!/bin/sh\n[ \"$1\" = --version ] && exec echo etcd Version: 3.7.99\n\
            echo 'panic: failed to open database' >&2\nexit 2\n";
        fs_err::write(broken.join("etcd"), script)?;
        mode(&broken.join("etcd"), 0o755)?;
        std::os::unix::fs::symlink(Parts::locate()?.etcd(V3_7)?.join("etcdutl"), broken.join("etcdutl"))?;
        wait_for(PATIENCE, "the preview", || cluster.verb(1, &["upgrade", "3.7.99"]))?;
        fails(&cluster, &["upgrade", "3.7.99", "--yes", "--timeout", "90s"], "UpgradeHalted")?;
        cluster.tells("so the data is kept")?;
        let fix = wait_for(PATIENCE, "the fix", || {
            let fixes = cluster.status(1)?["fixes"].take();
            let fix = fixes.as_array().into_iter().flatten().find(|fix| fix["reason"] == "UpgradeHalted");
            anyhow::Ok(fix.and_then(|fix| fix["command"].as_str()).with_context(|| fixes.to_string())?.to_owned())
        })?;
        let (command, _) = fix.split_once(" --data-dir").context("the fix names no data directory")?;
        ensure!(blocks(RUNBOOK)[1].starts_with(command), "the runbook differs from `{fix}`");
        cluster.types(1, &fix, &[])?;
        ensure!(cluster.is_whole("after the abort")? == members, "the member was replaced");

        fails(&cluster, &["upgrade", "3.6", "--yes", "--timeout", "1s"], "RequestTimedOut")?;
        fails(&cluster, &["resize", "3"], "UpgradeInProgress")?;
        finish(&mut cluster, V3_6)?;
        cluster.agrees()?;
        cluster.stop_all(std::time::Duration::ZERO)?;
        cluster.wipe(1)?;
        cluster.start(1)?;
        runs(&mut cluster, V3_6)?;
        cluster.passed(&gate().allow("EtcdCrashLoop", "the broken binary crashes"))
    }

    /// The released e2d is replaced one node at a time, and then etcd through new images.
    #[test]
    fn previous_e2d_release_and_old_etcd_images_are_replaced() -> Result<()> {
        let mut cluster = Setup::new("upgrade_images", 3).version(V3_5).silence("2m").build()?;
        for n in cluster.all() {
            cluster.e2d_from(n, Some(Parts::locate()?.released_e2d()?));
        }
        cluster.start_all()?;
        cluster.is_whole("on the released e2d")?;
        cluster.start_writing();
        // A released leader admits a current node, and the reverse.
        let first = cluster.leader()? % 3 + 1;
        cluster.e2d_from(first, None);
        replace(&mut cluster, first)?;
        let refusal = cluster.verb(first, &["upgrade", "3.5", "--yes"]).err().context("accepted with older nodes")?;
        ensure!(refusal.to_string().contains("runs an older e2d"), "{refusal}");
        let (second, third) = (first % 3 + 1, (first + 1) % 3 + 1);
        upgrade_e2d(&mut cluster, second)?;
        replace(&mut cluster, third)?;
        upgrade_e2d(&mut cluster, third)?;
        cluster.archived()?;
        wait_for(PATIENCE, "the version to be set", || cluster.verb(1, &["upgrade", "3.5", "--yes"]))?;

        cluster.unplug(3)?;
        wait_for(PATIENCE, "the loss to be noticed", || fails(&cluster, &["upgrade", "3.5"], "UpgradeBlocked"))?;
        cluster.wipe(3)?;
        cluster.install(3, V3_7)?;
        cluster.start(3)?;
        cluster.waits_with(3, "EtcdVersionIncompatible", "cannot skip")?;
        for n in [3, 2, 1] {
            cluster.install(n, V3_6)?;
            replace(&mut cluster, n)?;
        }
        runs(&mut cluster, V3_6)?;
        // The raft log still has the entries of 3.5.
        cluster.install(1, V3_7)?;
        replace(&mut cluster, 1)?;
        cluster.lost_nothing("with a 3.7 member")?;
        cluster.agrees()?;
        let gate = gate()
            .allow("an act failed", "this is the released e2d's wording of `action failed`")
            .allow("EtcdConfigDrift", "the released e2d sets no watch progress interval");
        cluster.passed(&gate)
    }

    fn gate() -> LogGate {
        LogGate::new()
            .allow("action failed", "nodes are killed in the middle of actions")
            .allow("LeadershipTransferFailed", "all nodes stop together at the end")
    }

    fn directory(cluster: &Cluster, n: u8) -> Utf8PathBuf {
        cluster.folder().join(format!("versions{n}"))
    }

    fn unpack(cluster: &Cluster, n: u8, version: EtcdVersion) -> Result<()> {
        fs_err::create_dir_all(directory(cluster, n))?;
        let link = directory(cluster, n).join(version.to_string());
        Ok(std::os::unix::fs::symlink(Parts::locate()?.etcd(version)?, link)?)
    }

    /// Starts a cluster that compares hashes every 10 s and takes no periodic snapshots.
    fn start(name: &str, size: u8, default: EtcdVersion, others: &[EtcdVersion]) -> Result<(Cluster, BTreeSet<u64>)> {
        let mut cluster = Setup::new(name, size).version(default).silence("2m").archives_every("1h").build()?;
        for n in cluster.all() {
            others.iter().try_for_each(|version| unpack(&cluster, n, *version))?;
            let versions = directory(&cluster, n);
            cluster.flags(n, &["--etcd-versions-dir", versions.as_str(), "--health-check-interval", "1s"]);
        }
        cluster.start_all()?;
        let members = cluster.is_whole("after bootstrap")?;
        cluster.start_writing();
        wait_for(PATIENCE, "a stable cluster", || cluster.verb(1, &["upgrade", &default.to_string()]))?;
        Ok((cluster, members))
    }

    fn fails(cluster: &Cluster, command: &[&str], code: &str) -> Result<()> {
        let error = cluster.verb(1, command).err().with_context(|| format!("{command:?} succeeded"))?;
        ensure!(error.to_string().contains(code), "{command:?}: {error}");
        Ok(())
    }

    fn refuses(cluster: &Cluster, version: &str, code: &str) -> Result<()> {
        let before = cluster.lineage()?["etcd"].take();
        fails(cluster, &["upgrade", version, "--yes", "--no-wait"], code)?;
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
    fn begin(cluster: &Cluster, version: EtcdVersion) -> Result<u8> {
        cluster.verb(1, &["upgrade", &version.to_string(), "--yes", "--no-wait"])?;
        wait_for(PATIENCE * 2, "the first restart", || nodes_on(cluster, version)?.pop().context("none yet"))
    }

    /// Waits for the rollout without repeating the request, which would resume a halted one.
    fn finish(cluster: &mut Cluster, version: EtcdVersion) -> Result<()> {
        wait_for(PATIENCE * 2, "the rollout", || {
            let reply: Value = serde_json::from_str(&cluster.verb(1, &["upgrade", "-o", "json"])?)?;
            let is_current = reply["version"].as_str().is_some_and(|of| of.starts_with(&version.to_string()));
            ensure!(is_current && reply["in_progress"] == false && reply["snapshot"] != "", "{reply}");
            Ok(())
        })?;
        runs(cluster, version)
    }

    fn runs(cluster: &mut Cluster, version: EtcdVersion) -> Result<()> {
        cluster.is_whole(&format!("on etcd {version}"))?;
        let nodes = nodes_on(cluster, version)?;
        ensure!(nodes.len() == cluster.all().count(), "only {nodes:?} run etcd {version}");
        wait_for(PATIENCE, "the stored version", || {
            let stored = cluster.lineage()?["etcd"].take();
            ensure!(format!("3.{}", stored["version"]["minor"]) == version.to_string(), "{stored}");
            Ok(())
        })?;
        cluster.lost_nothing(&format!("on etcd {version}"))
    }

    /// Makes the databases differ: 3.4.23 drops a tombstone at the compaction revision, and later releases keep it.
    fn compact_at_a_tombstone(cluster: &Cluster) -> Result<()> {
        cluster.etcdctl(&["put", "deleted", "x"])?;
        let deleted: Value = serde_json::from_str(&cluster.etcdctl(&["del", "deleted", "-w", "json"])?)?;
        cluster.etcdctl(&["compact", &deleted["header"]["revision"].to_string()]).map(drop)
    }

    /// Replaces a node by one with an empty disk.
    fn replace(cluster: &mut Cluster, n: u8) -> Result<()> {
        cluster.unplug(n)?;
        cluster.wipe(n)?;
        cluster.start(n)?;
        cluster.is_whole(&format!("after replacing n{n}")).map(drop)
    }

    fn upgrade_e2d(cluster: &mut Cluster, n: u8) -> Result<()> {
        let etcd = cluster.etcd_pid(n)?;
        cluster.e2d(n)?.kill()?;
        cluster.e2d_from(n, None);
        cluster.start(n)?;
        wait_for(PATIENCE, "the new e2d", || {
            ensure!(cluster.status(n)?["serves"] == true, "n{n} is not serving");
            Ok(())
        })?;
        ensure!(cluster.etcd_pid(n)? == etcd, "etcd was restarted");
        cluster.lost_nothing("after upgrading e2d")
    }
}
