//! The cluster file and facts of release 6294357 still work, and updating its stack replaces nothing that holds state.

use super::FIXTURES;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, capture};
use serde_json::{Value, json};
use std::process::Command;

/// Resource types that must survive an update, with the properties whose change replaces them or alters their identity.
const IDENTITIES: [(&str, &[&str]); 9] = [
    ("AWS::AutoScaling::AutoScalingGroup", &["AutoScalingGroupName", "InstanceId", "AvailabilityZones"]),
    ("AWS::EC2::LaunchTemplate", &["LaunchTemplateName"]),
    ("AWS::EC2::NetworkInterface", &["SubnetId", "PrivateIpAddress", "PrivateIpAddresses", "InterfaceType"]),
    ("AWS::EC2::SecurityGroup", &["GroupName", "GroupDescription", "VpcId"]),
    ("AWS::IAM::InstanceProfile", &["InstanceProfileName", "Path"]),
    ("AWS::IAM::Role", &["RoleName", "Path"]),
    ("AWS::Route53::HostedZone", &["Name"]),
    ("AWS::Route53::RecordSet", &["HostedZoneId", "HostedZoneName", "Name", "Type", "SetIdentifier"]),
    ("AWS::SQS::Queue", &["QueueName", "FifoQueue"]),
];

/// Runs `control-plane` in the fixture's directory, and requires success without warnings.
fn control_plane(arguments: &str) -> Result<String> {
    let mut command = Command::new(Parts::e2d()?.with_file_name("control-plane"));
    command.env_clear().current_dir(format!("{FIXTURES}/release-6294357"));
    let [stdout, stderr] = capture(command.args(arguments.split(' ')))?;
    ensure!(!stderr.contains("SuspiciousValue"), "{arguments}: {stderr}");
    Ok(stdout)
}

/// Lists the protected resources and properties that an update from `old` to `new` would remove or replace.
fn replacements(old: &Value, new: &Value) -> Vec<String> {
    let mut found = Vec::new();
    for (id, before) in old["Resources"].as_object().into_iter().flatten() {
        let Some((_, identity)) = IDENTITIES.iter().find(|(kind, _)| before["Type"] == *kind) else { continue };
        let after = &new["Resources"][id];
        if after["Type"] == before["Type"] {
            let changed = identity.iter().filter(|name| before["Properties"][name] != after["Properties"][name]);
            found.extend(changed.map(|name| format!("{id}.{name}")));
        } else {
            found.push(id.clone());
        }
    }
    found
}

#[test]
fn a_released_cluster_file_and_facts_are_accepted() -> Result<()> {
    ensure!(control_plane("config check --strict")? == "acme-aws-us-east-1-shop-prod, tools: valid\n");
    let manifests = control_plane("addons render --cluster tools --facts facts.json")?;
    ensure!(manifests.contains("subnet-0a1b2c3d4e5f60001") && manifests.contains("k8s-node-tools-bootstrap"));
    Ok(())
}

#[test]
fn updating_a_released_stack_replaces_no_interface_group_role_or_record() -> Result<()> {
    let old: Value = serde_json::from_slice(&fs_err::read(format!("{FIXTURES}/release-6294357/template.json"))?)?;
    let new: Value = serde_json::from_str(&control_plane("template --cluster tools --facts facts.json")?)?;
    let replaced = replacements(&old, &new);
    ensure!(replaced.is_empty(), "the update would replace or remove {replaced:?}");
    for name in old["Outputs"].as_object().context("the released template has no outputs")?.keys() {
        ensure!(new["Outputs"].get(name).is_some(), "output {name} is gone");
    }

    // The comparison notices a change to each protected type.
    for (kind, identity) in IDENTITIES {
        let resources = old["Resources"].as_object().context("the released template has no resources")?;
        let (id, _) = resources.iter().find(|(_, resource)| resource["Type"] == kind).context(kind)?;
        let mut changed = new.clone();
        changed["Resources"][id]["Properties"][identity[0]] = json!("other");
        ensure!(replacements(&old, &changed) == [format!("{id}.{}", identity[0])]);
        changed["Resources"][id].take();
        ensure!(replacements(&old, &changed) == [id.as_str()]);
    }
    Ok(())
}
