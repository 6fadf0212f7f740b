//! Instances terminated with a hook, a spot notice, SIGTERM, or no warning.

use crate::{scale_to_zero, wait_terminated_by_hook};
use anyhow::{Result, ensure};
use e2d_testkit::wait_for_text;
use e2d_tests_cloud::{Cluster, FLAGS, GROUP, Instance, TIMEOUT, e2d_image};
use std::time::{Duration, Instant};

#[test]
fn resumes_after_ec2_has_forgotten_the_old_instances() -> Result<()> {
    let mut cluster = Cluster::new("forgotten")?;
    let old = cluster.bootstrap()?;
    scale_to_zero(&cluster)?;
    cluster.cloud.set_listed(&old, false)?;
    cluster.cloud.configure(|conditions| conditions.launch_time_offset = Duration::from_hours(48));
    cluster.cloud.set_capacity(GROUP, 3)?;
    cluster.check_nothing_lost()?;
    cluster.finish()
}

#[test]
fn scale_to_zero_without_hooks_loses_nothing() -> Result<()> {
    let mut cluster = Cluster::with_image("no-hooks", e2d_image(&FLAGS))?;
    cluster.bootstrap()?;
    scale_to_zero(&cluster)?;
    cluster.cloud.set_capacity(GROUP, 3)?;
    cluster.check_nothing_lost()?;
    cluster.finish()
}

#[test]
fn sigkill_right_after_the_hook_loses_nothing() -> Result<()> {
    let mut cluster = Cluster::new("hook-sigkill")?;
    cluster.cloud.configure(|conditions| conditions.skip_os_shutdown = true);
    cluster.bootstrap()?;
    for count in [1, 2] {
        let voters = cluster.wait_settled()?;
        cluster.cloud.replace(&voters[..count])?;
        wait_terminated_by_hook(&cluster, &voters[..count])?;
        cluster.check_nothing_lost()?;
        cluster.check_epoch(1)?;
    }
    cluster.finish()
}

#[test]
fn sigterm_that_bypasses_the_hook_loses_nothing() -> Result<()> {
    let mut cluster = Cluster::new("sigterm")?;
    cluster.bootstrap()?;
    for count in [1, 2] {
        cluster.check_epoch(1)?;
        cluster.cloud.terminate(&cluster.wait_settled()?[..count])?;
        cluster.check_nothing_lost()?;
    }
    cluster.allow_recovery().finish()
}

#[test]
fn spot_interruption_loses_nothing() -> Result<()> {
    let mut cluster = Cluster::new("spot")?;
    cluster.bootstrap()?;
    for count in [1, 3] {
        cluster.check_epoch(1)?;
        let voters = cluster.wait_settled()?;
        cluster.cloud.interrupt(&voters[..count])?;
        voters[..count].iter().try_for_each(|voter| wait_drained(&cluster, voter))?;
        cluster.cloud.kill(&voters[..count])?;
        cluster.check_nothing_lost()?;
    }
    cluster.finish()
}

fn wait_drained(cluster: &Cluster, instance: &Instance) -> Result<()> {
    wait_for_text(TIMEOUT, "drained; waiting for the instance to shut down", || cluster.log(instance))?;
    ensure!(!cluster.serves(instance), "{} still serves", instance.id);
    Ok(())
}

#[test]
fn killed_leader_is_replaced() -> Result<()> {
    let mut cluster = Cluster::new("killed-leader")?;
    let voters = cluster.bootstrap()?;
    cluster.cloud.kill(&voters[..1])?;
    cluster.check_nothing_lost()?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

mod alone {
    use super::*;

    #[test]
    fn two_killed_without_warning_lose_at_most_two_seconds_of_writes() -> Result<()> {
        let mut cluster = Cluster::new("two-killed")?;
        let voters = cluster.bootstrap()?;
        // There must be more than two seconds of writes to lose.
        cluster.wait_write(Instant::now() + Duration::from_secs(4))?;
        cluster.cloud.kill(&voters[..2])?;
        let killed = Instant::now();
        cluster.wait_settled()?;
        let lost = cluster.lost()?;
        let recent =
            lost.iter().all(|&acknowledged| acknowledged <= killed && killed - acknowledged <= Duration::from_secs(2));
        ensure!(recent, "killed at {killed:?}, lost writes acknowledged at {lost:?}");
        cluster.check_epoch(2)?;
        cluster.allow_recovery().finish()
    }
}
