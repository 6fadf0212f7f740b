//! Peer discovery, member placement and API faults.

use crate::{scale_to_zero, text};
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_cloud::{Cluster, FLAGS, GROUP, TIMEOUT, e2d_image, idle_image};
use std::collections::BTreeSet;

#[test]
fn members_spread_over_zones_and_spares_take_over() -> Result<()> {
    let flags = [&FLAGS[..3], &["--peer-discovery=aws-autoscaling-group:a,b,c"]].concat();
    let mut cluster = Cluster::with_image("zones", e2d_image(&flags))?;
    cluster.start_writer(20)?;
    // EC2 lists all six at once. Only 4 of the 20 possible member sets cover three zones.
    cluster.cloud.configure(|conditions| conditions.launch_unlisted = true);
    let groups = [("a", 4), ("b", 1), ("c", 1)];
    for (group, _) in groups {
        cluster.cloud.create_group(group, &[&format!("us-east-1{group}")], &[])?;
    }
    for (group, capacity) in groups {
        cluster.cloud.set_capacity(group, capacity)?;
    }
    cluster.cloud.set_listed(&cluster.cloud.instances()?, true)?;
    let mut voters = cluster.wait_settled()?;
    let zones: BTreeSet<&String> = voters.iter().map(|voter| &voter.zone).collect();
    ensure!(zones.len() == 3, "members are in {zones:?}");

    voters.retain(|voter| voter.group == "a");
    let params = [("InstanceId", &*voters[0].id), ("ShouldDecrementDesiredCapacity", "true")];
    cluster.cloud.call("autoscaling:TerminateInstanceInAutoScalingGroup", &params)?;
    cluster.check_nothing_lost()?;
    ensure!(cluster.cloud.instances()?.len() == 6, "a replacement was launched");
    cluster.check_epoch(1)?;
    cluster.allow("DiscoveryFailed", "the instances start unlisted").finish()
}

#[test]
fn resumes_under_throttling_and_paging() -> Result<()> {
    let mut cluster = Cluster::new("throttled")?;
    cluster.cloud.configure(|conditions| (conditions.throttle_every, conditions.page_size) = (Some(3), Some(1)));
    cluster.bootstrap()?;
    scale_to_zero(&cluster)?;
    cluster.cloud.set_capacity(GROUP, 3)?;
    cluster.check_nothing_lost()?;
    let requests = cluster.cloud.take_requests();
    ensure!(requests.throttled > 0 && requests.paged > 0, "{requests:?}");
    cluster.allow("DiscoveryFailed", "throttling").allow("LifecycleHookFailed", "throttling").finish()
}

#[test]
fn starts_from_disk_while_ec2_imds_and_s3_are_down() -> Result<()> {
    let mut cluster = Cluster::new("outage")?;
    let voters = cluster.bootstrap()?;
    cluster.cloud.configure(|conditions| {
        conditions.outages = vec!["ec2", "autoscaling", "imds", "s3"];
        conditions.skip_os_shutdown = true;
    });
    cluster.cloud.stop(&voters)?;
    cluster.cloud.restart(&voters)?;
    cluster.check_nothing_lost()?;

    // Backups and replacement must work again without a restart.
    cluster.cloud.configure(|conditions| conditions.outages.clear());
    cluster.cloud.kill(&cluster.wait_settled()?[..1])?;
    cluster.check_nothing_lost()?;
    cluster.check_epoch(1)?;
    let reasons = ["DiscoveryFailed", "LifecycleHookFailed", "LifecycleRulesUnreadable", "DeltaUploadFailed"];
    reasons.iter().fold(cluster, |cluster, reason| cluster.allow(reason, "AWS is down")).finish()
}

#[test]
fn invalid_peer_discovery_is_reported_and_changes_nothing() -> Result<()> {
    let cluster = Cluster::with_image("bad-discovery", idle_image())?;
    let instance = &cluster.cloud.set_capacity(GROUP, 1)?[0];
    for value in ["aws-autoscaling-grup", "ec2-tags:", "ec2-tags:=value"] {
        let output = cluster.e2d(instance, &[&["run", "--peer-discovery", value], &FLAGS[..3]].concat())?;
        let message = text(&output);
        ensure!(output.status.code() == Some(78) && message.contains(value), "{}: {message}", output.status);
    }
    ensure!(fs_err::read_dir(&cluster.cloud.host(&instance.id)?.disk)?.next().is_none(), "the disk was written");
    ensure!(cluster.cloud.take_requests().counts.is_empty(), "AWS was called");
    cluster.finish()
}

#[test]
fn new_instance_finds_the_cluster_through_s3_while_ec2_is_down() -> Result<()> {
    let mut cluster = Cluster::new("ec2-down")?;
    let voters = cluster.bootstrap()?;
    cluster.cloud.configure(|conditions| conditions.outages = vec!["ec2", "autoscaling"]);
    let spare = cluster.cloud.set_capacity(GROUP, 4)?;
    wait_for(TIMEOUT, "the new instance to find every member", || {
        let peers = cluster.status(&spare[0])?["peers"].to_string();
        ensure!(voters.iter().all(|voter| peers.contains(&voter.id)), "{peers}");
        Ok(())
    })?;
    cluster.check_nothing_lost()?;
    cluster.allow("DiscoveryFailed", "EC2 is down").allow("LifecycleHookFailed", "Auto Scaling is down").finish()
}
