//! Checks the account's quotas of vCPUs and Elastic IPs. Pure.

use super::Finding;
use super::world::{Fleet, Usage, World};
use crate::code::Code;
use control_plane_aws::Quota;

pub(super) fn check(world: &World) -> Vec<Finding> {
    let findings = world.usage.iter().filter_map(|(&quota, usage)| match usage {
        Ok(usage) if quota == Quota::ELASTIC_IPS => elastic_ips(world, *usage),
        Ok(usage) => vcpus(world, quota, *usage),
        Err(cause) => {
            let message = format!("cannot check the quota of {} ({}): {cause}", quota.unit, quota.code);
            Some(Finding::warning(Code::AwsRequestFailed, message, "check it in the Service Quotas console"))
        }
    });
    findings.collect()
}

fn elastic_ips(world: &World, usage: Usage) -> Option<Finding> {
    let (quota, added) = (Quota::ELASTIC_IPS, world.added_elastic_ips());
    shortage(world, quota, usage, added, "controller_count", "release unused addresses, use private `subnet_ids`")
}

/// Checks one EC2 vCPU quota. The finding is fatal if the instances that this run of `up` launches exceed it, and a
/// warning if the cluster would exceed it at its maximum size during a roll. Returns `None` if both fit.
fn vcpus(world: &World, quota: Quota, usage: Usage) -> Option<Finding> {
    // A fleet is the controllers or one node group. One that falls under another quota counts as 0.
    let instance_vcpus = |fleet: &Fleet| match world.size(fleet) {
        Some(size) if fleet.quota() == Some(quota) => size.vcpus,
        _ => 0,
    };

    let growing = world.fleets().filter(|fleet| fleet.added * instance_vcpus(fleet) > 0);
    let fields: Vec<&str> = growing.map(|fleet| fleet.size_field.as_str()).collect();
    let added = world.fleets().map(|fleet| fleet.added * instance_vcpus(fleet)).sum();
    if let Some(finding) = shortage(world, quota, usage, added, &fields.join(", "), "use fewer or smaller instances") {
        return Some(finding);
    }

    // This run fits into the quota, but the cluster may outgrow it.
    let at_max_size: u32 = world.fleets().map(|fleet| fleet.max * instance_vcpus(fleet)).sum();
    // `roll` launches a worker before it drains another. A controller is terminated first.
    let roll_surge =
        world.node_groups.iter().filter(|group| group.max > 0).map(instance_vcpus).max().unwrap_or_default();
    let needed = usage.others + at_max_size + roll_surge;
    if needed <= usage.limit {
        return None;
    }

    let exceeds_without_roll = usage.others + at_max_size > usage.limit;
    let subject = match (roll_surge, exceeds_without_roll) {
        // No worker counts against this quota.
        (0, _) => "instance_type: the controllers need",
        (_, true) => "node_groups: at `max_size` and during a roll, the cluster needs",
        (_, false) => "node_groups: with a roll's extra worker at `max_size`, the cluster needs",
    };
    let Usage { limit, others, .. } = usage;
    let message = format!(
        "{subject} {} {}, but the quota is {limit}, and other instances use {others}",
        at_max_size + roll_surge,
        quota.unit
    );
    Some(Finding::warning(Code::QuotaExceeded, message, increase(world, quota, needed)))
}

/// Refuses a run of `up` that adds more than the quota has left.
fn shortage(world: &World, quota: Quota, usage: Usage, added: u32, fields: &str, alternative: &str) -> Option<Finding> {
    let (limit, used) = (usage.limit, usage.own + usage.others);
    (added > 0 && used + added > limit).then(|| {
        let message = format!(
            "{fields}: the cluster needs {added} more {}, but the quota is {limit}, with {used} in use",
            quota.unit
        );
        let hint = format!("{alternative}, or {}", increase(world, quota, used + added));
        Finding::warning(Code::QuotaExceeded, message, hint).fatal_if(true)
    })
}

fn increase(world: &World, quota: Quota, value: u32) -> String {
    format!(
        "run `aws service-quotas request-service-quota-increase --region {} --service-code ec2 \
         --quota-code {} --desired-value {value}`",
        world.region, quota.code
    )
}
