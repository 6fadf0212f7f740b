//! Checks that need only the AWS APIs.

use super::check::{Warning, require};
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::{Controller, World, health};
use anyhow::{Result, ensure};
use control_plane_stack::TERMINATION_HOOK;
use e2d_pki::cluster::secrets;
use serde_json::Value;

const DEPLOY: &str = "review `control-plane plan`, then run `control-plane up` and `control-plane roll`";
pub(super) const REVERT: &str =
    "`control-plane up` does not undo changes made outside CloudFormation; revert this one by hand";

pub(super) fn stack(Deployed { stack, .. }: &Deployed) -> Result<()> {
    let is_complete = matches!(stack.status.as_str(), "CREATE_COMPLETE" | "UPDATE_COMPLETE");
    require(is_complete, format!("stack {} is {}", stack.name, stack.status), "run `control-plane up`")
}

pub(super) async fn bucket(target: &Target) -> Result<()> {
    let (aws, bucket) = (&target.aws, target.bucket());
    require(aws.is_versioned(&bucket).await?, format!("versioning is off for bucket {bucket}"), REVERT)?;
    require(aws.blocks_public_access(&bucket).await?, format!("bucket {bucket} does not block public access"), REVERT)?;
    let policy: Value = serde_json::from_str(aws.bucket_policy(&bucket).await?.as_deref().unwrap_or("{}"))?;
    let requires_tls = policy["Statement"].as_array().into_iter().flatten().any(|statement| {
        statement["Effect"] == "Deny" && statement["Condition"]["Bool"]["aws:SecureTransport"] == "false"
    });
    require(requires_tls, format!("the policy of bucket {bucket} does not require TLS"), REVERT)
}

pub(super) async fn key(target: &Target) -> Result<()> {
    let alias = target.names.key_alias();
    let state = target.aws.kms_key_state(&alias).await?.unwrap_or_else(|| "missing".into());
    let hint = "the secrets and backups are unreadable without it; see `aws kms cancel-key-deletion` and `enable-key`";
    require(state == "Enabled", format!("KMS key {alias} is {state}"), hint)?;
    let keys = target.secret_store().keys().await?;
    secrets::names().filter(|(_, is_private)| *is_private).try_for_each(|(name, _)| {
        let name = format!("{}/{name}", target.names.secrets_path());
        let message = format!("parameter {name} is missing or not encrypted with {alias}");
        require(keys.get(&name) == Some(&alias), message, "run `control-plane up`")
    })
}

pub(super) fn pod_security(target: &Target) -> Result<()> {
    let warning = Warning {
        message: "`pod_security` is not set, so any user who can create a Pod can read the CA keys on a controller",
        hint: "list the violations with `kubectl label --dry-run=server --overwrite namespace --all \
               pod-security.kubernetes.io/enforce=baseline`, set `pod_security: baseline`, then run `control-plane up` \
               and `control-plane roll`",
    };
    ensure!(target.cluster.pod_security.is_some(), warning);
    Ok(())
}

/// Compares the main settings of the cluster file with what runs. `plan` compares all of them with the stack.
pub(super) fn configuration(Deployed { target, outputs, .. }: &Deployed, world: &World) -> Result<()> {
    let config = target.file.stack(&target.cluster)?;
    let compare = |field: &str, wanted: &str, actual: &str| {
        require(wanted == actual, format!("{field} is {wanted} in the cluster file, but {actual} in AWS"), DEPLOY)
    };
    compare("the endpoint", &config.endpoint, &outputs.endpoint)?;
    compare("`api_port`", &config.api_port.to_string(), &outputs.api_port.to_string())?;
    compare("`service_cidr`", &config.service_cidr.to_string(), &outputs.service_cidr)?;
    compare("`controller_count`", &config.controller_count.to_string(), &outputs.controllers.len().to_string())?;
    // Without the field, a cluster keeps its deployed version.
    if target.cluster.kubernetes_version.is_some() {
        compare("`kubernetes_version`", &config.kubernetes_version, &outputs.kubernetes_version)?;
    }
    for controller in &world.controllers {
        let message = format!("{controller} was launched from an earlier launch template version");
        require(!controller.group.is_outdated(), message, "run `control-plane roll`")?;
        if let Some(launch) = &controller.launch {
            compare("`instance_type`", &target.cluster.instance_type, &launch.instance_type)?;
        }
    }
    Ok(())
}

pub(super) async fn groups(target: &Target, world: &World) -> Result<()> {
    for group in world.groups() {
        let (name, size) = (&group.name, group.size);
        health::scaling(&group)?;
        require(
            (size.min, size.max) == (0, 1),
            format!("group {name} has size {size}; expected min 0, max 1"),
            REVERT,
        )?;
        require(
            group.suspended.is_empty(),
            format!("group {name} has suspended {}", group.suspended.join(", ")),
            REVERT,
        )?;
        let has_hook = target.aws.lifecycle_hooks(name).await?.iter().any(|hook| hook == TERMINATION_HOOK);
        require(has_hook, format!("group {name} lacks the lifecycle hook {TERMINATION_HOOK}"), REVERT)?;
    }
    Ok(())
}

pub(super) async fn instances(target: &Target, world: &World) -> Result<()> {
    let replace = "replace the instances with `control-plane roll --force`";
    let described = || world.controllers.iter().filter(|controller| controller.lookup_failure.is_none());
    for controller in described() {
        let Controller { interface, launch, .. } = controller;
        let is_attached = interface.instance.is_some() && interface.instance.as_deref() == controller.instance();
        require(
            is_attached,
            format!("{} is not attached to {controller}", interface.id),
            "see `control-plane status`",
        )?;
        let requires_tokens = launch.as_ref().is_some_and(|launch| launch.requires_imds_v2);
        require(requires_tokens, format!("{controller} does not require IMDSv2"), replace)?;
    }
    let instances: Vec<String> = described().filter_map(Controller::instance).map(str::to_owned).collect();
    let volumes = target.aws.unencrypted_volumes(&instances).await?;
    require(volumes.is_empty(), format!("unencrypted controller volumes: {}", volumes.join(", ")), replace)?;
    Ok(world.controllers.iter().try_for_each(health::ec2)?)
}
