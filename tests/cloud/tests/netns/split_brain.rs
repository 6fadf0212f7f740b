//! New instances must not restore while the old members may still exist.

use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_cloud::{Cluster, Conditions, GROUP, Instance, TIMEOUT};
use std::time::{Duration, Instant};

/// Long enough for several EC2 polls and a restore.
const OBSERVATION: Duration = Duration::from_secs(15);

/// Launches three more instances, and checks that they do not restore and that their status names `reason`.
fn launch_waiting(cluster: &Cluster, old: &[Instance], reason: &str) -> Result<Vec<Instance>> {
    let new = cluster.cloud.set_capacity(GROUP, 6)?;
    for instance in &new {
        cluster.wait_status(instance, &[&old[0].id, reason])?;
    }
    let restored =
        wait_for(OBSERVATION, "a second cluster", || new.iter().find(|new| cluster.serves(new)).ok_or("none"));
    ensure!(restored.is_err(), "a second cluster serves");
    cluster.check_epoch(1)?;
    Ok(new)
}

#[test]
fn stopped_instances_block_a_restore_until_terminated() -> Result<()> {
    let mut cluster = Cluster::new("stopped")?;
    let old = cluster.bootstrap()?;
    cluster.cloud.stop(&old)?;
    cluster.cloud.configure(|conditions| conditions.launch_time_offset = Duration::from_hours(48));
    launch_waiting(&cluster, &old, "InstanceStopped")?;
    cluster.cloud.terminate(&old)?;
    cluster.check_nothing_lost()?;
    cluster.finish()
}

/// The old cluster keeps serving, but the new instances can neither reach it nor see it in EC2.
fn check_hidden_cluster(
    name: &str,
    reason: &str,
    hide: impl FnOnce(&Cluster, &[Instance]) -> Result<()>,
) -> Result<()> {
    let mut cluster = Cluster::new(name)?;
    let old = cluster.bootstrap()?;
    cluster.cloud.partition_from_next(&old, 3)?;
    hide(&cluster, &old)?;
    launch_waiting(&cluster, &old, reason)?;
    cluster.check_nothing_lost()?;
    cluster.allow("DiscoveryFailed", "the old instances can be unlisted").finish()
}

fn check_other_account_or_region(reason: &str, moved: Conditions) -> Result<()> {
    check_hidden_cluster("elsewhere", reason, |cluster, _| {
        cluster
            .cloud
            .configure(|conditions| *conditions = Conditions { launch_time_offset: Duration::from_hours(48), ..moved });
        Ok(())
    })
}

#[test]
fn member_unlisted_in_another_account_is_not_presumed_gone() -> Result<()> {
    check_other_account_or_region("account", Conditions { account: Some("210987654321"), ..Conditions::default() })
}

#[test]
fn member_unlisted_in_another_region_is_not_presumed_gone() -> Result<()> {
    check_other_account_or_region("region", Conditions { region: Some("eu-west-1"), ..Conditions::default() })
}

#[test]
fn recently_launched_unlisted_member_is_not_presumed_gone() -> Result<()> {
    check_hidden_cluster("unlisted", "is not listed", |cluster, old| cluster.cloud.set_listed(old, false))
}

#[test]
fn replacement_that_is_not_listed_yet_starts_no_second_cluster() -> Result<()> {
    let mut cluster = Cluster::new("listed-late")?;
    let old = cluster.bootstrap()?;
    cluster.cloud.configure(|conditions| conditions.launch_unlisted = true);
    cluster.cloud.kill(&old[..1])?;
    let new = cluster.cloud.instances()?.split_off(3);
    wait_for(TIMEOUT, "the replacement to start", || cluster.status(&new[0]))?;
    cluster.wait_write(Instant::now() + OBSERVATION)?;
    cluster.cloud.set_listed(&new, true)?;
    cluster.wait_settled()?;
    cluster.check_nothing_lost()?;
    cluster.check_epoch(1)?;
    cluster.allow("DiscoveryFailed", "the replacement is unlisted").finish()
}
