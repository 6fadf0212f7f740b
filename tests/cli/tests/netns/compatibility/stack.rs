//! The cluster files and facts of each release still work, and updating its stacks replaces nothing that holds state.

use super::fixture;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, capture};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::Command;

/// Resource types that must survive an update, with the properties whose change replaces them or alters their identity.
const IDENTITIES: [(&str, &[&str]); 18] = [
    ("AWS::AutoScaling::AutoScalingGroup", &["AutoScalingGroupName", "InstanceId", "AvailabilityZones"]),
    ("AWS::CloudFront::Distribution", &[]),
    ("AWS::EC2::EIP", &["Domain", "Address", "IpamPoolId", "NetworkBorderGroup", "TransferAddress"]),
    ("AWS::EC2::EIPAssociation", &["AllocationId", "NetworkInterfaceId", "PrivateIpAddress", "InstanceId"]),
    ("AWS::EC2::LaunchTemplate", &["LaunchTemplateName"]),
    ("AWS::EC2::NetworkInterface", &["SubnetId", "PrivateIpAddress", "PrivateIpAddresses", "InterfaceType"]),
    ("AWS::EC2::SecurityGroup", &["GroupName", "GroupDescription", "VpcId"]),
    ("AWS::ElasticLoadBalancingV2::LoadBalancer", &["Name", "Scheme", "Type"]),
    ("AWS::ElasticLoadBalancingV2::TargetGroup", &["Name", "Port", "Protocol", "TargetType", "VpcId", "IpAddressType"]),
    ("AWS::IAM::InstanceProfile", &["InstanceProfileName", "Path"]),
    ("AWS::IAM::OIDCProvider", &["Url"]),
    ("AWS::IAM::Role", &["RoleName", "Path"]),
    ("AWS::KMS::Alias", &["AliasName", "TargetKeyId"]),
    ("AWS::KMS::Key", &["KeySpec", "KeyUsage", "MultiRegion", "Origin"]),
    ("AWS::Route53::HostedZone", &["Name"]),
    ("AWS::Route53::RecordSet", &["HostedZoneId", "HostedZoneName", "Name", "Type", "SetIdentifier"]),
    ("AWS::S3::Bucket", &["BucketName"]),
    ("AWS::SQS::Queue", &["QueueName", "FifoQueue"]),
];

/// Each released template: its release, its file, and the arguments that print its successor.
const TEMPLATES: [(&str, &str, &str); 13] = [
    ("6294357", "template.json", "template --cluster tools --facts facts.json"),
    ("8f091764", "template.json", "template --placeholders"),
    ("8f091764", "template-backups.json", "template --placeholders --stack backups"),
    ("8f091764", "template-issuer.json", "template --placeholders --stack issuer"),
    ("8f091764", "template-key.json", "template --placeholders --stack key"),
    ("ef5e2d80", "template.json", "template --placeholders"),
    ("ef5e2d80", "template-backups.json", "template --placeholders --stack backups"),
    ("ef5e2d80", "template-issuer.json", "template --placeholders --stack issuer"),
    ("ef5e2d80", "template-key.json", "template --placeholders --stack key"),
    ("4c4a6602", "template.json", "template --placeholders"),
    ("4c4a6602", "template-backups.json", "template --placeholders --stack backups"),
    ("4c4a6602", "template-issuer.json", "template --placeholders --stack issuer"),
    ("4c4a6602", "template-key.json", "template --placeholders --stack key"),
];

/// Runs `control-plane` in the fixture's directory, and requires success without warnings.
fn control_plane(release: &str, arguments: &str) -> Result<String> {
    let mut command = Command::new(Parts::e2d()?.with_file_name("control-plane"));
    command.env_clear().current_dir(fixture(release));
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
    ensure!(control_plane("6294357", "config check --strict")? == "acme-aws-us-east-1-shop-prod, tools: valid\n");
    let manifests = control_plane("6294357", "addons render --cluster tools --facts facts.json")?;
    ensure!(manifests.contains("subnet-0a1b2c3d4e5f60001") && manifests.contains("k8s-node-tools-bootstrap"));

    for release in ["8f091764", "ef5e2d80", "4c4a6602"] {
        ensure!(control_plane(release, "config check --strict")? == "tools: valid\n");
    }
    Ok(())
}

#[test]
fn updating_a_released_stack_replaces_no_interface_group_role_or_record() -> Result<()> {
    let mut covered = BTreeSet::new();
    for (release, file, arguments) in TEMPLATES {
        let old: Value = serde_json::from_slice(&fs_err::read(fixture(release).join(file))?)?;
        let new: Value = serde_json::from_str(&control_plane(release, arguments)?)?;

        let replaced = replacements(&old, &new);
        ensure!(replaced.is_empty(), "updating {file} of {release} would replace or remove {replaced:?}");
        for name in old["Outputs"].as_object().context("the released template has no outputs")?.keys() {
            ensure!(new["Outputs"].get(name).is_some(), "output {name} in {file} of {release} is gone");
        }

        covered.extend(ensure_changes_are_noticed(&old, &new)?);
    }

    ensure!(covered.len() == IDENTITIES.len(), "the released templates have only {covered:?}");
    Ok(())
}

/// Checks that the comparison notices a change to each protected type in `old`, and returns those types.
fn ensure_changes_are_noticed(old: &Value, new: &Value) -> Result<Vec<&'static str>> {
    let resources = old["Resources"].as_object().context("the released template has no resources")?;
    let mut kinds = Vec::new();
    for (kind, identity) in IDENTITIES {
        let Some((id, _)) = resources.iter().find(|(_, resource)| resource["Type"] == kind) else { continue };
        kinds.push(kind);

        let mut changed = new.clone();
        if let Some(property) = identity.first() {
            changed["Resources"][id]["Properties"][property] = json!("other");
            ensure!(replacements(old, &changed) == [format!("{id}.{property}")]);
        }

        changed["Resources"][id].take();
        ensure!(replacements(old, &changed) == [id.as_str()]);
    }
    Ok(kinds)
}
