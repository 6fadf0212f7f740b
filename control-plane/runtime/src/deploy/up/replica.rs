//! The resources of `backup_replica`: a bucket, a KMS key and a copy of the secrets in a second region.

use super::desired::Request;
use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackClient, StackState};
use crate::deploy::deployed::Target;
use crate::deploy::replica::{self, DESCRIPTION, Description};
use crate::support::pool_key;
use anyhow::{Context as _, Result};
use control_plane_aws::AwsError;
use control_plane_stack::{Config, Features, Issuer};
use e2d_terminal::exit::Exit;
use serde_json::Value;

/// How the replica differs from the cluster file.
#[derive(Clone, Debug, Default)]
pub(super) enum Observed {
    #[default]
    Off,
    /// The cluster file no longer has `backup_replica`, but secrets are still copied.
    Removed,
    /// An outage of the replica's region must not block changes to the cluster.
    Unreachable(String),
    On {
        outdated_stacks: Vec<Layer>,
        /// Whether it has the current secrets and description.
        is_current: bool,
    },
}

pub(super) async fn observe(request: &Request, features: &Features) -> Result<Observed> {
    let target = &request.target;
    let recorded = Description::read(&target.aws, &target.names.secrets_path(), DESCRIPTION).await?;
    let Some(replica) = &request.replica else { return Ok(recorded.map_or(Observed::Off, |_| Observed::Removed)) };
    let exists = recorded.as_ref().is_some_and(|recorded| recorded.replica_bucket == replica.bucket());
    let is_outage = |error: &anyhow::Error| error.downcast_ref::<AwsError>().is_some_and(AwsError::is_transient);
    match Box::pin(compare(request, replica, features, recorded)).await {
        Err(error) if exists && is_outage(&error) => Ok(Observed::Unreachable(format!("{error:#}"))),
        observed => observed,
    }
}

async fn compare(
    request: &Request,
    replica: &Target,
    features: &Features,
    recorded: Option<Description>,
) -> Result<Observed> {
    let target = &request.target;
    check_owner(target, replica).await?;
    let mut outdated_stacks = Vec::new();
    for layer in [Layer::Backups, Layer::Key] {
        let stack = StackClient::new(replica, layer, request.options.timeout).wait_until_settled().await?;
        let parse = |template: String| serde_json::from_str::<Value>(&template).ok();
        let is_current = StackState::of(stack.as_ref()) == StackState::Ready
            && parse(replica.aws.stack_template(&layer.stack(&replica.names)).await?)
                == parse(template(request, replica, layer));
        outdated_stacks.extend((!is_current).then_some(layer));
    }
    let is_current = recorded == Some(describe(request, replica, features))
        && Description::read(&replica.aws, &replica.names.secrets_path(), DESCRIPTION).await? == recorded
        && replica::first_difference(&target.secret_store(), &replica.secret_store()).await?.is_none();
    Ok(Observed::On { outdated_stacks, is_current })
}

/// Refuses the replica of an earlier cluster with the same name. New secrets would make its backups unreadable.
async fn check_owner(target: &Target, replica: &Target) -> Result<()> {
    let Some(copied) = replica::lineage(replica, "replica").await? else { return Ok(()) };
    if replica::lineage(target, "lineage").await? == Some(copied) {
        return Ok(());
    }
    let [from, to] = [target, replica].map(|one| one.names.backup_url(&one.account));
    let error =
        Code::ReplicaUnusable.error(format!("the replica {to} has backups of lineage {copied}, which {from} lacks"));
    let hint = "restore them with `control-plane up --restore-from` and a cluster file without this `backup_replica`, \
        or delete them with `control-plane down --replica-only`";
    Err(error.hint(hint).exit(Exit::BadConfiguration).into())
}

fn template(request: &Request, replica: &Target, layer: Layer) -> String {
    let config = Config { names: replica.names.clone(), ..request.config.clone() };
    if layer == Layer::Backups {
        replica.file.backups_template(&config, &replica.account)
    } else {
        replica.cluster.key_template(&config, &replica.account)
    }
    .to_json()
}

fn describe(request: &Request, replica: &Target, features: &Features) -> Description {
    let Request { target, config, .. } = request;
    let mut others = request.inherited_issuers().to_vec();
    others.extend(features.issuer.as_ref().map(Issuer::url));
    Description {
        environment: target.names.environment.clone(),
        cluster: target.name.clone(),
        region: target.names.region.clone(),
        replica_region: replica.names.region.clone(),
        replica_bucket: replica.bucket(),
        kubernetes_version: config.kubernetes_version.clone(),
        service_cidr: config.service_cidr.to_string(),
        dns_address: config.dns_address.to_string(),
        cluster_domain: config.cluster_domain.clone(),
        issuers: target.file.token_issuers(&target.cluster, &others),
    }
}

/// Deploys one of the replica's stacks, and returns the replica.
pub(super) async fn deploy(request: &Request, layer: Layer) -> Result<&Target> {
    let replica = request.replica.as_ref().context("no replica")?;
    StackClient::new(replica, layer, request.options.timeout).deploy(&template(request, replica, layer)).await?;
    Ok(replica)
}

pub(super) async fn update(request: &Request, features: &Features) -> Result<()> {
    let (target, replica) = (&request.target, request.replica.as_ref().context("no replica")?);
    pool_key::copy_with_secrets(&target.secret_store(), &replica.secret_store(), true).await?;
    let description = describe(request, replica, features);
    description.write(replica, DESCRIPTION).await?;
    description.write(target, DESCRIPTION).await
}

pub(super) async fn detach(target: &Target) -> Result<()> {
    Ok(target.aws.delete_parameter(&format!("{}/{DESCRIPTION}", target.names.secrets_path())).await?)
}
