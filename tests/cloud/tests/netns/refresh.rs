//! Instance refresh. An unchanged epoch shows that the cluster never had to recover from quorum loss.

use crate::{text, wait_terminated_by_hook};
use anyhow::{Result, ensure};
use e2d_tests_cloud::{Cluster, FLAGS, GROUP, HookResult, LAUNCH_HOOK, TERMINATION_HOOK};

fn run_refresh(name: &str, min_healthy: u8, max_healthy: u8) -> Result<Cluster> {
    let mut cluster = Cluster::new(name)?;
    cluster.cloud.configure(|conditions| conditions.skip_os_shutdown = true);
    let old = cluster.bootstrap()?;
    cluster.cloud.refresh(GROUP, min_healthy, max_healthy)?;
    wait_terminated_by_hook(&cluster, &old)?;
    cluster.check_nothing_lost()?;
    Ok(cluster)
}

#[test]
fn terminate_first_refresh_keeps_quorum() -> Result<()> {
    let cluster = run_refresh("terminate-first", 66, 100)?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

#[test]
fn launch_first_refresh_keeps_quorum() -> Result<()> {
    let cluster = run_refresh("launch-first", 100, 110)?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

#[test]
fn refresh_that_launches_all_at_once_keeps_quorum() -> Result<()> {
    let cluster = run_refresh("launch-all", 100, 200)?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

/// No spare exists when the members are told to leave, so the cluster may have to be restored.
#[test]
fn refresh_that_terminates_all_at_once_loses_no_writes() -> Result<()> {
    run_refresh("terminate-all", 0, 100)?.allow_recovery().finish()
}

#[test]
fn root_volume_replacement_completes_both_hooks() -> Result<()> {
    let mut cluster = Cluster::new("root-volume")?;
    cluster.cloud.configure(|conditions| conditions.skip_os_shutdown = true);
    let leader = cluster.bootstrap()?.swap_remove(0);
    cluster.cloud.replace_root_volume(&leader)?;
    cluster.wait_voters()?;
    cluster.cloud.finish_root_volume_replacement(&leader)?;
    cluster.wait_settled()?;
    let completed = [LAUNCH_HOOK, TERMINATION_HOOK, LAUNCH_HOOK].map(|hook| (hook.to_owned(), HookResult::Continue));
    assert_eq!(cluster.cloud.instance(&leader.id)?.hook_results, completed);
    cluster.check_nothing_lost()?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

#[test]
fn rejected_hook_request_is_reported_and_retried() -> Result<()> {
    const MESSAGE: &str = "AutoScalingGroup name not found";
    let mut cluster = Cluster::new("hook-rejected")?;
    cluster.cloud.configure(|conditions| conditions.hook_rejection = Some(MESSAGE));
    let instances = cluster.cloud.set_capacity(GROUP, 3)?;
    cluster.wait_status(&instances[0], &["LifecycleHookFailed", MESSAGE])?;
    // `doctor` probes permissions with deliberately invalid requests, so the rejection counts as allowed.
    cluster.wait_voters()?;
    let report = text(&cluster.e2d(&instances[0], &[&["doctor"], &FLAGS[..]].concat())?);
    let is_allowed = |line: &str| line.contains("autoscaling:CompleteLifecycleAction") && line.contains("allowed");
    ensure!(report.lines().any(is_allowed), "{report}");
    cluster.cloud.configure(|conditions| conditions.hook_rejection = None);
    cluster.bootstrap()?;
    cluster.allow("LifecycleHookFailed", "Auto Scaling rejects the requests").finish()
}
