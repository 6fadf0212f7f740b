//! `up --restore-from`: builds a new cluster from the replica of another one, without contacting that one's region.
//!
//! The new cluster has its own IAM roles and signs tokens as its own issuer, so no role of the source trusts it.

use super::desired::Request;
use crate::cluster::versions::minor;
use crate::code::Code;
use crate::deploy::deployed::{Admin, Target};
use crate::deploy::emptied::AS_OF_SETTING;
use crate::deploy::replica::{self, DESCRIPTION, Description, ORIGIN};
use crate::error::Coded;
use crate::support::{pods, pool_key, progress};
use anyhow::{Context as _, Result};
use control_plane_stack::{Config, Names};
use e2d_terminal::exit::Exit;
use k8s_openapi::api::core::v1::Node;
use kube::api::{Api, DeleteParams, ListParams, ResourceExt as _};

/// The cluster that this one is restored from.
pub(super) struct Origin {
    pub(super) source: Description,
    /// Whether an earlier run has recorded it, so that `--restore-from` is no longer needed.
    pub(super) is_recorded: bool,
}

fn refusal(message: String, hint: impl Into<String>) -> Coded {
    Code::RestoreSourceRefused.error(message).hint(hint.into()).exit(Exit::BadConfiguration)
}

/// Finds the cluster that this one is restored from, or returns `None` if there is none.
///
/// `restore_from` names the backup replica that `--restore-from` selects. A source that an earlier run recorded in
/// Parameter Store applies without the flag, and cannot be changed.
pub(super) async fn find(target: &Target, restore_from: Option<&Names>) -> Result<Option<Origin>> {
    if let Some(source) = Description::read(&target.aws, &target.names.secrets_path(), ORIGIN).await? {
        let url = source.replica_names().backup_url(&target.account);
        let is_other_source = restore_from.is_some_and(|names| names.backup_url(&target.account) != url);
        if is_other_source {
            let message = format!("{} was already restored from {url}", target.describe());
            let hint = "use another `sysenv`, or delete it with `control-plane down --delete-backups`";
            return Err(refusal(message, hint).into());
        }
        return Ok(Some(Origin { source, is_recorded: true }));
    }

    let Some(names) = restore_from else {
        let cluster = &target.cluster;
        // e2d's other `restore-*` settings select a point in a source, so they need one.
        let has_restore_source = cluster.has_e2d_setting("restore-from") || cluster.has_e2d_setting(AS_OF_SETTING);
        if cluster.has_e2d_setting("restore-") && !has_restore_source {
            let message = "`components.e2d` has a restore point".into();
            return Err(refusal(message, "pass --restore-from, or remove it").into());
        }
        return Ok(None);
    };

    // This is the first run with the flag. The replica must have both a description of its cluster and backups.
    let replica = target.at(names.clone()).await;
    let source = Description::read(&replica.aws, &names.secrets_path(), DESCRIPTION).await?;
    let has_backups = if target.cluster.has_e2d_setting(AS_OF_SETTING) {
        source.is_some()
            && replica.aws.has_version(&replica.bucket(), &format!("{}replica", names.backup_prefix())).await?
    } else {
        replica::lineage(&replica, "replica").await?.is_some()
    };
    let source = match source {
        Some(source) if has_backups => source,
        _ => {
            let message = format!("account {} has no replica at {}", target.account, names.backup_url(&target.account));
            let hint = "pass the unchanged cluster file of the lost cluster, and check AWS_PROFILE";
            return Err(refusal(message, hint).into());
        }
    };

    // Refuse to restore over existing data, or in the region where the source is still deployed.
    check_account(target, &replica, &source).await?;
    Ok(Some(Origin { source, is_recorded: false }))
}

/// Refuses to restore over existing data, or next to the running source.
async fn check_account(target: &Target, replica: &Target, source: &Description) -> Result<()> {
    let Target { aws, names, account, .. } = target;
    let has_backups = aws.bucket_exists(&target.bucket(), account).await?
        && aws.has_objects(&target.bucket(), &names.backup_prefix()).await?;
    let has_secrets = replica::first_difference(&target.secret_store(), &replica.secret_store()).await?.is_some();
    if has_backups || has_secrets || aws.stack(&names.stack()).await?.is_some() {
        let message = format!("{} already has a stack, backups or secrets", target.describe());
        return Err(refusal(message, "set another `region` and `sysenv` in the new cluster file").into());
    }
    // The restored objects name volumes and instances, which are out of reach only in another region.
    if names.region == source.region && aws.stack(&source.source_names().stack()).await?.is_some() {
        let message = format!("the source cluster {} is still deployed in {}", source.cluster, source.region);
        return Err(refusal(message, format!("set `region: {}` in the new cluster file", source.replica_region)).into());
    }
    Ok(())
}

/// Checks the `config` of a cluster that is being restored from the backups of `source`.
///
/// In another region, the source may still exist, so the two must not share an environment or sign tokens as the same
/// issuer. In any region, the settings that the restored data depends on must match. `signer` is the configured issuer
/// that would sign tokens, if any.
pub(super) fn check_settings(source: &Description, config: &Config, signer: Option<&String>) -> Result<(), Coded> {
    let Description { environment, kubernetes_version: version, .. } = source;
    let is_other_region = config.names.region != source.region;

    if is_other_region && config.names.environment == *environment {
        let message = format!("the source is also in environment {environment}, so DNS names and tags would collide");
        return Err(refusal(message, "set another `sysenv` in the new cluster file"));
    }
    if let Some(issuer) = signer
        && is_other_region
        && source.issuers.contains(issuer)
    {
        let message = format!("the new cluster would sign tokens as {issuer}, which the source's IAM roles trust");
        return Err(refusal(message, "remove it from `service_account_issuers`; its tokens are still accepted"));
    }

    // Each setting's name, its value in the source, and whether the new cluster matches it.
    let must_match = [
        // The restored add-on inventory has the cluster's name.
        ("name", &source.cluster, config.names.cluster == source.cluster),
        ("service_cidr", &source.service_cidr, config.service_cidr.to_string() == source.service_cidr),
        (
            "DNS address (coredns_clusterip_index)",
            &source.dns_address,
            config.dns_address.to_string() == source.dns_address,
        ),
        ("kubernetes_version", version, minor(&config.kubernetes_version) == minor(version)),
    ];

    if let Some((name, value, _)) = must_match.into_iter().find(|(.., fits)| !fits) {
        return Err(refusal(format!("the source's {name} is {value}"), "use the same value in the new cluster file"));
    }
    Ok(())
}

/// Says what the restore leaves behind.
pub(super) fn warnings(source: &Description, config: &Config) -> Vec<String> {
    let Description { region, cluster_domain, .. } = source;
    let mut warnings = vec![
        "the source is not stopped or fenced, and its DNS records are not moved".to_owned(),
        "restored workloads keep the credentials in their Secrets, and can assume your IAM roles under /services/ that \
        trust the whole account"
            .to_owned(),
    ];
    warnings.extend((config.names.region != *region).then(|| {
        format!("EBS volumes stay behind in {region}: Pods that mount one stay Pending until you replace their claims")
    }));
    let environment = &config.names.environment;
    warnings.extend((config.names.region == *region && *environment != source.environment).then(|| {
        format!("the source's EBS volumes cannot be attached until you change their sysenv tag to {environment}")
    }));
    warnings.extend((region == "us-east-1").then(|| {
        "changes to IAM, Route 53 and CloudFront go through us-east-1, and can fail while it is down".to_owned()
    }));
    warnings.extend(
        (config.cluster_domain != *cluster_domain)
            .then(|| format!("the DNS domain changes; to keep it, set `cluster_domain: {cluster_domain}`")),
    );
    warnings
}

/// Records the origin first, so that a rerun without `--restore-from` cannot create an empty cluster.
pub(super) async fn import_secrets(request: &Request) -> Result<()> {
    let (target, Origin { source, .. }) = (&request.target, request.origin.as_ref().context("no source")?);
    source.write(target, ORIGIN).await?;
    let replica = target.at(source.replica_names()).await;
    Ok(pool_key::copy_with_secrets(&replica.secret_store(), &target.secret_store(), false).await.map(drop)?)
}

/// Deletes the restored Nodes of another region, and returns their number. The node controller deletes only those
/// whose instances it can look up.
pub async fn delete_source_nodes(request: &Request, admin: &Admin) -> Result<usize> {
    let region = request.origin.as_ref().map(|origin| &origin.source.region);
    let Some(region) = region.filter(|region| **region != request.target.names.region) else { return Ok(0) };
    let failed = || Code::ApiRequestFailed.error(format!("cannot delete the Nodes of {region}"));

    let client = admin.client().await?;
    let api = Api::<Node>::all(client.clone());
    let selector = ListParams::default().labels(&format!("topology.kubernetes.io/region={region}"));
    let nodes = api.list_metadata(&selector).await.with_context(failed)?.items;

    for node in &nodes {
        progress::line(&format!("==> delete Node {} of the source cluster", node.name_any()));
        api.delete(&node.name_any(), &DeleteParams::default()).await.with_context(failed)?;
        pods::delete_orphans(&client, &node.name_any()).await.with_context(failed)?;
    }
    Ok(nodes.len())
}
