//! The EC2 API fails for one zone, whose instances keep running.

use crate::text;
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_cloud::{Cluster, FLAGS, GROUP, Instance, TIMEOUT, e2d_image, idle_image};
use serde_json::Value;
use std::time::Duration;

const ZONES: [&str; 3] = ["us-east-1a", "us-east-1b", "us-east-1c"];

fn impair(cluster: &Cluster, zone: &str) {
    cluster.cloud.configure(|conditions| conditions.impaired_zone = Some(zone.into()));
}

/// Runs `e2d doctor`, which must pass, and returns its checks that have warnings.
fn doctor_warnings(cluster: &Cluster, instance: &Instance, flags: &[&str]) -> Result<String> {
    let output = cluster.e2d(instance, &[&["doctor", "--output=json"], flags].concat())?;
    ensure!(output.status.success(), "{}", text(&output));
    let report: Value = serde_json::from_slice(&output.stdout)?;
    let checks = report["checks"].as_array().into_iter().flatten();
    Ok(checks.filter(|check| check["status"] == "warn").map(Value::to_string).collect())
}

#[test]
fn emulator_answers_only_requests_that_name_instances_in_other_zones() -> Result<()> {
    let cluster = Cluster::with_image("zone-emulator", idle_image())?;
    let instances = cluster.cloud.set_capacity(GROUP, 2)?;
    let (affected, other) = (instances[0].id.as_str(), instances[1].id.as_str());
    impair(&cluster, &instances[0].zone);
    let succeeds = |params: &[(&str, &str)]| cluster.cloud.call("ec2:DescribeInstances", params).is_ok();
    assert!(succeeds(&[("InstanceId.1", other)]));
    assert!(!succeeds(&[]));
    assert!(!succeeds(&[("Filter.1.Name", "instance-id"), ("Filter.1.Value.1", other)]));
    assert!(!succeeds(&[("InstanceId.1", other), ("InstanceId.2", affected)]));
    cluster.finish()
}

/// The leader is in the impaired zone, so EC2 does not describe its own instance either.
#[test]
fn terminated_member_in_another_zone_is_replaced() -> Result<()> {
    let mut cluster = Cluster::new("zone-replace")?;
    let voters = cluster.bootstrap()?;
    impair(&cluster, &voters[0].zone);
    cluster.cloud.kill(&voters[1..2])?;
    cluster.check_nothing_lost()?;
    cluster.check_epoch(1)?;
    for instance in [&voters[0], &voters[2]] {
        let warnings = doctor_warnings(&cluster, instance, &FLAGS)?;
        ensure!(warnings.contains(&format!("cannot describe {}", voters[0].id)), "{warnings}");
    }
    cluster.finish()
}

#[test]
fn tag_discovery_bootstraps_during_a_zone_outage() -> Result<()> {
    let flags = [&FLAGS[..3], &["--peer-discovery=ec2-tags:role=etcd,env=prod"]].concat();
    let mut cluster = Cluster::with_image("zone-tags", e2d_image(&flags))?;
    cluster.cloud.create_group("tagged", &ZONES, &[("role", "etcd"), ("env", "prod")])?;
    impair(&cluster, ZONES[0]);
    cluster.start_writer(20)?;
    cluster.cloud.set_capacity("tagged", 3)?;
    let voters = cluster.wait_settled()?;

    // An IAM role from an earlier release lacks this action. Running nodes then use the instances that they already
    // know.
    cluster.cloud.configure(|conditions| {
        (conditions.impaired_zone, conditions.denied_action) = (None, Some("ec2:DescribeTags".into()));
    });
    ensure!(doctor_warnings(&cluster, &voters[0], &flags)?.contains("ec2:DescribeTags"));
    impair(&cluster, &voters[2].zone);
    cluster.cloud.kill(&voters[..1])?;
    cluster.check_nothing_lost()?;
    cluster.check_epoch(1)?;
    cluster.allow("DiscoveryFailed", "the replacement knows no instances and may not list tags").finish()
}

/// The new instances launch two days later, so they would accept an old instance's absence from EC2 as proof at once.
#[test]
fn failed_lookup_is_not_proof_of_termination() -> Result<()> {
    let mut cluster = Cluster::new("zone-no-proof")?;
    let old = cluster.bootstrap()?;
    cluster.cloud.stop(&old)?;
    impair(&cluster, &old[0].zone);
    // EC2 responds to these ids with NotFound.
    cluster.cloud.set_listed(&old[1..2], false)?;
    cluster.cloud.configure(|conditions| conditions.launch_time_offset = Duration::from_hours(48));
    let mut new = cluster.cloud.set_capacity(GROUP, 6)?;
    new.retain(|instance| instance.zone != old[0].zone);
    for instance in &new {
        cluster.wait_status(instance, &[&old[0].id, "unknown state", "Unavailable"])?;
        cluster.wait_status(instance, &[&old[1].id, "unknown state", "InvalidInstanceID.NotFound"])?;
        cluster.wait_status(instance, &[&old[2].id, "InstanceStopped"])?;
    }
    cluster.cloud.terminate(&old[2..])?;
    wait_for(TIMEOUT, "proof for the terminated instance only", || {
        let status = cluster.status(&new[0])?["waiting"].to_string();
        ensure!(!status.contains(&format!("instance {} is", old[2].id)), "{status}");
        Ok(())
    })?;
    cluster.wait_status(&new[0], &[&old[0].id, "Unavailable"])?;
    cluster.check_epoch(1)?;
    cluster.finish()
}
