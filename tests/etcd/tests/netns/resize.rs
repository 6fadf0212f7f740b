//! `e2d resize` and `e2d drain` under a writer. Every node keeps `--required-cluster-size 1` throughout.

use crate::log_gate;
use anyhow::{Context as _, Result, bail, ensure};
use e2d_testkit::{blocks, wait_for, wait_until};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
use serde_json::Value;

const RUNBOOK: &str = include_str!("../../../../docs/runbooks/resize.md");

/// Starts a single member on the first machine, and a writer.
fn start_single_member(name: &str, machines: u8) -> Result<Cluster> {
    let mut cluster =
        Setup::new(name, machines).size_flag(1).snapshot_interval("1h").health_check_timeout("1m").build()?;
    cluster.start(1)?;
    cluster.start_writing()?;
    cluster.wait_serving("with a single member")?;
    cluster.wait_for_delta()?;
    Ok(cluster)
}

/// Waits until a dry run succeeds on machine `n`, and returns its plan.
fn plan(cluster: &Cluster, n: u8, command: &[&str]) -> Result<Value> {
    let json =
        wait_for(WAIT_TIMEOUT, "a dry run to pass", || cluster.run_e2d(n, &[command, &["-o", "json"]].concat()))?;
    Ok(serde_json::from_str(&json)?)
}

fn assert_refused(cluster: &Cluster, n: u8, command: &[&str], cause: &str) -> Result<()> {
    let error = cluster.run_e2d(n, &[command, &["--yes"]].concat()).err().context("the request was accepted")?;
    ensure!(error.to_string().contains(cause), "{error}");
    let status = cluster.status(n)?;
    ensure!(status["resize"] == "", "{status}");
    Ok(())
}

/// Waits for exactly `count` serving voters, and checks that no acknowledged write is lost.
fn wait_for_voters(cluster: &mut Cluster, count: usize) -> Result<()> {
    wait_for(WAIT_TIMEOUT, &format!("{count} serving voters"), || -> Result<()> {
        let serving = cluster.all().filter_map(|n| cluster.status(n).ok());
        let serving = serving.filter(e2d_testkit::is_serving).count();
        ensure!(serving == count && cluster.voters()?.len() == count, "{serving} nodes serve");
        Ok(())
    })?;
    cluster.wait_serving("at the new size")?;
    cluster.assert_no_loss(&format!("with {count} voters"))
}

/// Draining a single member moves it to a spare, and the drained node does not rejoin.
#[test]
fn drain_replaces_the_only_member() -> Result<()> {
    let mut cluster = start_single_member("drain_single", 2)?;
    assert_refused(&cluster, 1, &["resize", "2"], "even number")?;
    assert_refused(&cluster, 1, &["drain"], "ResizeNeedsSpares")?;
    cluster.start(2)?;
    plan(&cluster, 1, &["drain"])?;
    assert_refused(&cluster, 1, &["resize", "3"], "1 of 2")?;
    cluster.run_runbook(1, blocks(RUNBOOK)[2], &[])?;
    wait_for_voters(&mut cluster, 1)?;
    cluster.wait_for_reason(1, "NodeDrained")?;
    ensure!(cluster.leader()? == 2);
    cluster.finish(&log_gate())
}

mod slow {
    use super::*;

    fn find(cluster: &Cluster, role: &str) -> Result<u8> {
        wait_for(WAIT_TIMEOUT, &format!("a {role}"), || {
            let found = cluster.all().find(|n| cluster.status(*n).is_ok_and(|status| status["role"] == role));
            found.ok_or_else(|| anyhow::anyhow!("no node has that role"))
        })
    }

    fn resize(cluster: &mut Cluster, n: u8, block: &str, size: usize) -> Result<()> {
        let text = size.to_string();
        plan(cluster, n, &["resize", &text])?;
        let output = cluster.run_runbook(n, block, &[("SIZE", &text)])?;
        ensure!(["dry run", "voters: ", "the cluster size is"].iter().all(|part| output.contains(part)), "{output}");
        wait_for_voters(cluster, size)
    }

    #[test]
    fn nodes_on_the_previous_release_block_a_resize() -> Result<()> {
        let mut cluster = start_single_member("resize_released", 3)?;
        cluster.set_e2d_binary(3, Some(e2d_testkit::Parts::locate()?.released_e2d()?));
        (2..=3).try_for_each(|n| cluster.start(n))?;
        wait_for(WAIT_TIMEOUT, "the resize to be refused", || {
            assert_refused(&cluster, 1, &["resize", "3"], "upgrade e2d on that node")
        })?;
        wait_for_voters(&mut cluster, 1)?;
        cluster.ensure_off(3)?;
        cluster.set_e2d_binary(3, None);
        cluster.start(3)?;
        plan(&cluster, 1, &["resize", "3"])?;
        cluster.finish(&log_gate())
    }

    /// S3 S10: the cluster grows from 1 to 3 to 5 and shrinks back, with a drain, a restart, a replacement and a
    /// restore onto empty disks in between.
    #[test]
    fn size_survives_restart_replacement_and_restore() -> Result<()> {
        let [grow, shrink, drain, undo, ..] = blocks(RUNBOOK)[..] else { bail!("the runbook has changed") };
        let mut cluster = start_single_member("resized", 5)?;
        (2..=5).try_for_each(|n| cluster.start(n))?;
        resize(&mut cluster, 2, grow, 3)?;
        resize(&mut cluster, 3, grow, 5)?;

        let leader = cluster.leader()?;
        cluster.run_runbook(leader, drain, &[])?;
        cluster.all().try_for_each(|n| cluster.ensure_off(n))?;
        cluster.start_all()?;
        wait_for_voters(&mut cluster, 4)?;
        cluster.wait_for_reason(leader, "NodeDrained")?;
        ensure!(
            cluster.status(leader)?.to_string().contains(undo.trim()),
            "the status lacks the command that undoes the drain"
        );
        cluster.run_runbook(leader, undo, &[])?;
        wait_for_voters(&mut cluster, 5)?;
        resize(&mut cluster, 4, shrink, 3)?;

        let (leader, lost) = (cluster.leader()?, find(&cluster, "follower")?);
        cluster.power_off(lost)?;
        assert_refused(&cluster, leader, &["resize", "1"], "ResizeBlocked")?;
        cluster.wipe(lost)?;
        cluster.start(lost)?;
        wait_for_voters(&mut cluster, 3)?;

        cluster.stop_all(std::time::Duration::ZERO)?;
        cluster.all().try_for_each(|n| cluster.wipe(n))?;
        cluster.start_all()?;
        wait_for_voters(&mut cluster, 3)?;
        resize(&mut cluster, 5, shrink, 1)?;
        cluster.finish(&log_gate())
    }

    /// S3 S4: every resize and drain finishes although a machine loses power while the number of voters is even.
    #[test]
    fn resize_and_drain_finish_after_a_node_is_killed() -> Result<()> {
        let mut cluster = start_single_member("resize_killed", 5)?;
        (2..=5).try_for_each(|n| cluster.start(n))?;
        let steps: [(&[&str], &str, usize); 5] = [
            (&["resize", "3"], "follower", 3),
            (&["resize", "5"], "leader", 5),
            (&["resize", "3"], "leader", 3),
            (&["drain"], "leader", 3),
            (&["resize", "1"], "leader", 1),
        ];
        for (command, victim, voters) in steps {
            let leader = cluster.leader()?;
            wait_until(WAIT_TIMEOUT, "enough spares", || Ok(plan(&cluster, leader, command)?["voters"] == voters))?;
            cluster.run_e2d(leader, &[command, &["--yes", "--no-wait"]].concat())?;
            cluster.wait_status(leader, "an even number of voters", |status| {
                let members = status["members"].as_array().into_iter().flatten();
                members.filter(|member| member["learner"] == false).count().is_multiple_of(2)
            })?;
            let killed = if victim == "leader" { leader } else { find(&cluster, victim)? };
            cluster.ensure_off(killed)?;
            cluster.start(killed)?;
            wait_for(WAIT_TIMEOUT, "the request to finish without being repeated", || -> Result<()> {
                let status = cluster.status(leader)?;
                ensure!(status["resize"] == "" && cluster.lineage()?["layout"]["pending"].is_null(), "{status}");
                Ok(())
            })?;
            wait_for_voters(&mut cluster, voters)?;
        }
        cluster.finish(&log_gate())
    }
}
