//! Operator commands on running clusters: `hold`, `release`, `step-down`, `defrag`, `members remove` and `env`.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, is_waiting, wait_for};
use serde_json::Value;

fn member_id<'a>(status: &'a Value, address: &str) -> Result<&'a str> {
    let members = status["members"].as_array().context("no members")?;
    let here = |member: &&Value| member["peer_url"].as_str().is_some_and(|url| url.contains(address));
    members.iter().find(here).and_then(|member| member["id"].as_str()).context("no such member")
}

/// S4, S21: an operator may remove a member if neither gossip nor etcd sees it alive, and the cluster keeps quorum. The
/// default is a dry run, and the decision log records the request.
#[test]
fn operator_can_remove_only_a_dead_member() -> Result<()> {
    let mut cluster = Cluster::bootstrap("remove", EtcdVersion::V3_4, 3)?;
    let leader = cluster.leader()?;
    let (dead, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let status = cluster.status(leader)?;
    let id = |n: usize| member_id(&status, &cluster.address(n).to_string()).map(str::to_owned);
    let (dead_id, live_id) = (id(dead)?, id(other)?);
    cluster.assert_fails(leader, 1, &["members", "remove", &live_id, "--yes"], &["MemberAlive: "])?;
    cluster.assert_fails(leader, 1, &["members", "remove", "77", "--yes"], &["error: MemberNotFound: "])?;
    let refused = cluster.run_err(other, 1, &["members", "remove", &dead_id, "--yes"])?;
    let name = format!("member {dead_id}");
    ensure!(refused.contains("error: MemberAlive: ") && refused.contains(&name), "{refused}");
    cluster.kill(dead)?;
    let shown = wait_for(WAIT_TIMEOUT, "the removal to be possible", || {
        cluster.run_ok(leader, &["members", "remove", &dead_id])
    })?;
    ensure!(shown.contains("nothing was changed") && shown.contains("requested by local operator"), "{shown}");
    ensure!(cluster.status(leader)?["members"].as_array().map(Vec::len) == Some(3), "the dry run removed the member");
    // Retry: each request needs fresh evidence, and on a busy machine an observation can be stale.
    let done =
        wait_for(WAIT_TIMEOUT, "the removal", || cluster.run_ok(leader, &["members", "remove", &dead_id, "--yes"]))?;
    ensure!(done.contains(&format!("removed member {dead_id}")), "{done}");
    cluster.wait_status(leader, "two members", |status| status["members"].as_array().map(Vec::len) == Some(2))?;
    cluster.wait_health(leader, "degraded: MembersMissing")?;
    let why = cluster.why(leader, &[&dead_id])?;
    ensure!(why.contains("requested by local operator") && why.contains("(uid "), "{why}");
    let why = cluster.why(leader, &[&live_id])?;
    ensure!(why.contains("refused: member") && why.contains("MemberAlive: "), "{why}");
    // With two members left, neither can be removed, because the survivor could not commit the change.
    cluster.kill(other)?;
    let refused = cluster.run_err(leader, 1, &["members", "remove", &live_id, "--yes"])?;
    ensure!(cluster.status(leader)?["members"].as_array().map(Vec::len) == Some(2), "{refused}");
    cluster.finish(&base_log_gate())
}

#[test]
fn members_are_selected_by_name_and_dry_runs_change_nothing() -> Result<()> {
    let mut cluster = Cluster::bootstrap("names", EtcdVersion::V3_6, 3)?;
    let leader = cluster.leader()?;
    let follower = (leader + 1) % 3;
    let status = cluster.status(follower)?;
    let name = status["name"].as_str().context("no name")?;
    let id = member_id(&status, &cluster.address(follower).to_string())?;

    let defragmented = wait_for(WAIT_TIMEOUT, "the defragmentation", || cluster.run_ok(leader, &["defrag", name]))?;
    ensure!(defragmented.lines().count() == 1 && defragmented.contains(id), "{defragmented}");
    cluster.assert_prints(leader, &["why", name, "-o", "json"], &["defragment", id])?;
    cluster.assert_prints(leader, &["why", name], &["defragment member"])?;
    cluster.assert_fails(leader, 2, &["why", "nobody"], &["no member is named"])?;
    cluster.assert_fails(leader, 1, &["members", "remove", name, "-y"], &["MemberAlive: ", id, "`e2d drain`"])?;
    cluster.assert_fails(leader, 1, &["resume"], &["EpochLive: ", "`e2d release` ends a hold"])?;
    cluster.assert_fails(leader, 2, &["defrag", "nobody"], &["no member is named"])?;
    cluster.assert_prints(leader, &["pause", "--dry-run"], &["etcd would stop", "nothing was changed"])?;
    cluster.etcdctl(leader, &["put", "still", "serving"])?;

    let last = (leader + 2) % 3;
    let last_status = cluster.status(last)?;
    let last_name = last_status["name"].as_str().context("no name")?;
    cluster.kill(follower)?;
    cluster.kill(last)?;
    let recover = ["recover", "--lost", name, "--lost", last_name, "--dry-run"];
    let preview = wait_for(WAIT_TIMEOUT, "the recovery to be possible", || cluster.run_ok(leader, &recover))?;
    ensure!(preview.contains("nothing was changed"), "{preview}");
    ensure!(cluster.status(leader)?["lineage"]["state"] == "live");
    cluster.finish(&base_log_gate())
}

/// T8: `e2d step-down` transfers leadership, and does nothing on a follower.
#[test]
fn step_down_transfers_leadership() -> Result<()> {
    let cluster = Cluster::bootstrap("step-down", EtcdVersion::V3_6, 3)?;
    let leader = cluster.leader()?;
    // Retry: a leader that has just started has counted no Raft messages from its peers, and refuses for now.
    let output =
        wait_for(WAIT_TIMEOUT, "the leadership transfer to succeed", || cluster.run_ok(leader, &["step-down"]))?;
    ensure!(output.contains("leadership transferred to"), "{output}");
    cluster.wait_status(leader, "the leader to become a follower", |status| status["role"] == "follower")?;
    let next = cluster.leader()?;
    ensure!(next != leader);
    cluster.assert_prints(leader, &["step-down"], &["nothing to do"])?;
    ensure!(cluster.leader()? == next);
    ensure!(cluster.why(leader, &[])?.contains("transfer leadership"));
    cluster.finish(&base_log_gate())
}

/// `e2d env` lists the endpoints of all three members on any node, even if a member or the local daemon is down.
#[test]
fn env_lists_every_member() -> Result<()> {
    let mut cluster = Cluster::bootstrap("env", EtcdVersion::V3_6, 3)?;
    let assert_lists_all = |cluster: &Cluster, n: usize| -> Result<()> {
        let variables = cluster.run_ok(n, &["env"])?;
        let all = (0..3).all(|other| variables.contains(&format!("http://{}:2379", cluster.address(other))));
        ensure!(all && variables.contains("ETCDCTL_ENDPOINTS="), "n{n}: {variables}");
        Ok(())
    };
    (0..3).try_for_each(|n| assert_lists_all(&cluster, n))?;
    for n in 0..3 {
        cluster.wait_health(n, "healthy")?;
    }
    let dead = (cluster.leader()? + 1) % 3;
    cluster.kill(dead)?;
    // The leader and the follower both name the failed member.
    for n in (0..3).filter(|n| *n != dead) {
        let shown = cluster.wait_health(n, "degraded: MemberUnreachable")?;
        ensure!(shown.contains(&format!("(http://{}:2380) is unreachable", cluster.address(dead))), "{shown}");
    }
    cluster.wait_health(dead, "unavailable: DaemonDown")?;
    (0..3).try_for_each(|n| assert_lists_all(&cluster, n))?;
    // A node that restarts alone gets no member list from etcd. It shows the list saved on its disk, and labels it as
    // such.
    (0..3).try_for_each(|n| cluster.kill(n))?;
    cluster.start(0)?;
    cluster.wait_status(0, "the node to wait for the others", |status| is_waiting(status, "QuorumPending"))?;
    assert_lists_all(&cluster, 0)?;
    let members = cluster.run_ok(0, &["members"])?;
    let all = (0..3).all(|n| members.contains(&format!("http://{}:2380", cluster.address(n))));
    ensure!(all && members.contains("last known list, from the data directory"), "{members}");
    cluster.finish(&base_log_gate())
}

/// A single node refuses to remove itself, and has no member to transfer leadership to.
#[test]
fn single_node_refuses_removal_and_step_down() -> Result<()> {
    for version in [EtcdVersion::V3_4, EtcdVersion::V3_6] {
        let cluster = Cluster::bootstrap("alone", version, 1)?;
        cluster.leader()?;
        let status = cluster.status(0)?;
        let own = member_id(&status, &cluster.address(0).to_string())?;
        cluster.assert_fails(0, 1, &["members", "remove", own, "--yes"], &["MemberAlive: "])?;
        cluster.assert_fails(0, 1, &["step-down"], &["error: NoTransferTarget: "])?;
        cluster.assert_fails(0, 2, &["hold", "--reason", "x", "--for", "5s"], &["1m"])?;
        cluster.finish(&base_log_gate())?;
    }
    Ok(())
}

#[test]
fn release_on_a_paused_cluster_points_to_resume() -> Result<()> {
    let cluster = Cluster::bootstrap("release-paused", EtcdVersion::V3_6, 1)?;
    let (_, while_serving) = cluster.outputs(0, &["release"])?;
    ensure!(!while_serving.contains("e2d resume"), "{while_serving}");

    cluster.run_ok(0, &["pause", "--yes"])?;
    let (_, while_paused) = cluster.outputs(0, &["release"])?;
    ensure!(while_paused.contains("`e2d resume`"), "{while_paused}");
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    /// S6, S21: a hold reaches every node and survives a restart of all of them. It blocks the removal of a dead member,
    /// but not etcd restarts or backups. After the release, the member is removed.
    #[test]
    fn hold_suspends_automatic_actions_and_survives_restarts() -> Result<()> {
        let mut cluster = Cluster::new("hold", EtcdVersion::V3_6, 3)?;
        let flags = ["--health-check-timeout", "2s", "--snapshot-interval", "1s"];
        cluster.serve_with(&flags)?;
        cluster.assert_prints(
            1,
            &["hold", "--reason", "network maintenance", "--for", "2h"],
            &["network maintenance"],
        )?;
        ensure!(cluster.run_ok(1, &["plan"])?.contains("nothing to do"), "a healthy cluster has planned actions");
        let held = |status: &Value| status["hold"]["reason"] == "network maintenance";
        for n in 0..3 {
            cluster.wait_status(n, "the hold to arrive", held)?;
        }
        let shown = cluster.wait_health(0, "degraded: HoldActive")?;
        ensure!(shown.contains("remaining: network maintenance"), "{shown}");
        ensure!(shown.lines().last().is_some_and(|next| next.starts_with("Next: e2d release --data-dir=/")), "{shown}");
        // The hold survives a restart, even when no peer is up to gossip it.
        ensure!(cluster.stop(0)?.success());
        ensure!(cluster.stop(1)?.success());
        ensure!(cluster.stop(2)?.success());
        cluster.start_with(2, &flags)?;
        cluster.wait_status(2, "the hold to be loaded from disk", held)?;
        cluster.start_with(0, &flags)?;
        cluster.start_with(1, &flags)?;
        (0..3).try_for_each(|n| cluster.wait_serving(n))?;
        // A dead etcd is still restarted.
        let pid = cluster.etcd_pid(0).context("etcd is not running")?;
        cluster.kill_etcd(0);
        cluster.wait_status(0, "etcd to run again", |status| {
            status["serves"] == true && cluster.etcd_pid(0) != Some(pid)
        })?;
        // The removal of a dead voter is planned, but waits for the release.
        let leader = cluster.leader()?;
        let dead = (leader + 1) % 3;
        cluster.kill(dead)?;
        let waits = |status: &Value| is_waiting(status, "HoldActive");
        let leader = cluster.leader()?;
        let status = cluster.wait_status(leader, "the removal to wait for the operator", waits)?;
        ensure!(status["members"].as_array().map(Vec::len) == Some(3), "{status:#}");
        ensure!(cluster.run_ok(leader, &["plan"])?.contains("HoldActive: "), "the plan does not mention the hold");
        // Backups continue.
        let taken = cluster.status(leader)?["store"]["verified"].as_i64();
        cluster.etcdctl(leader, &["put", "while", "held"])?;
        cluster.wait_status(leader, "a backup", |status| status["store"]["verified"].as_i64() > taken)?;
        let other = (0..3).find(|n| *n != leader && *n != dead).context("no other live node")?;
        let released = cluster.run_fix(other, "e2d release")?;
        ensure!(released.contains("released"), "{released}");
        cluster.wait_status(leader, "the removal", |status| status["members"].as_array().map(Vec::len) == Some(2))?;
        ensure!(cluster.status(leader)?["hold"].is_null());
        ensure!(cluster.run_ok(leader, &["release"])?.contains("no hold is active"));
        let why = cluster.why(other, &[])?;
        ensure!(why.contains("network maintenance") && why.contains("release the hold"), "{why}");
        cluster.finish(&base_log_gate())
    }

    /// S4 S21: `e2d defrag` defragments every member, the leader last and after a leadership transfer. Any node accepts the
    /// request, but it is refused while a member is down.
    #[test]
    fn defrag_covers_every_member_and_needs_all_members_up() -> Result<()> {
        let mut cluster = Cluster::bootstrap("defrag", EtcdVersion::V3_6, 3)?;
        let leader = cluster.leader()?;
        let (output, progress) = cluster.outputs((leader + 1) % 3, &["defrag"])?;
        ensure!((1..=3).all(|n| progress.contains(&format!("({n} of 3)"))), "{progress}");
        ensure!(output.lines().count() == 3 && output.matches("database size").count() == 3, "{output}");
        cluster.wait_status(leader, "the leader to become a follower", |status| status["role"] == "follower")?;
        let why = cluster.why(leader, &[])?;
        ensure!(why.matches("defragment member").count() == 3, "{why}");
        let leader = cluster.leader()?;
        let status = cluster.status(leader)?;
        let live_id = member_id(&status, &cluster.address((leader + 1) % 3).to_string())?;
        cluster.kill((leader + 2) % 3)?;
        cluster.assert_fails(leader, 1, &["defrag", live_id], &["error: DefragBlocked: ", "is unreachable"])?;
        cluster.finish(&base_log_gate())
    }
}
