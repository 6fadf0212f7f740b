//! Performs the actions of `up`.

use super::desired::{Desired, Request, object_key};
use super::min_sizes::{self, MinSizes};
use super::observe::Survey;
use super::plan::Action;
use super::platforms::Artifact;
use super::preview::describe;
use super::{issuer, origin, parameter_tags, replica};
use crate::code::Code;
use crate::deploy::cloudformation::Layer;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::operation::{Lock, Record};
use crate::deploy::poll::Poll;
use crate::deploy::{outputs, releases};
use crate::error::Reported;
use crate::support::{admin_ca, pool_key, progress};
use anyhow::{Context as _, Result};
use camino::Utf8PathBuf;
use control_plane_stack::restore_node_group_limits;
use e2d_pki::cluster::secrets::{self, ClusterIdentity};
use jiff::Timestamp;
use std::time::Duration;

/// How long an eventually consistent API may take to show a change.
const PROPAGATION_TIMEOUT: Duration = Duration::from_mins(5);

/// Announces and performs one action of `up`. `lock` is the operation lock. It is stored in the backup bucket, so it is
/// `None` while that bucket is being created.
pub(super) async fn apply(request: &Request, survey: &Survey, lock: Option<&Lock>, action: &Action) -> Result<()> {
    let desired = &survey.desired;
    let target = &request.target;
    let lock = || lock.context("the operation lock is not held");
    progress::line(&format!("==> {}", describe(request, action)));

    match *action {
        Action::DeleteFailedStack(layer) => request.stack(layer).delete().await,
        Action::ContinueRollback(layer) => request.stack(layer).continue_rollback().await,
        Action::CreateStack(layer) => {
            Box::pin(request.stack(layer).create(survey.template_to_deploy(layer))).await?;
            Box::pin(wait_until_visible(target, layer)).await
        }
        Action::UpdateStack(layer) => {
            // An update during a pause left the node groups' limits at 0. Restore them in a separate update, or a
            // rollback of the main one would terminate all workers.
            if layer == Layer::Controllers && !desired.features.is_paused {
                Box::pin(restore_limits(request)).await?;
            }
            Box::pin(request.stack(layer).update(survey.template_to_deploy(layer))).await
        }

        Action::ReencryptSecrets => Ok(target.secret_store().reencrypt().await.map(drop)?),
        Action::CreateSecrets(_) => create_secrets(target).await,
        Action::CreatePoolKey => Ok(pool_key::create(&target.secret_store()).await.map(drop)?),
        Action::ImportSecrets => Box::pin(origin::import_secrets(request)).await,

        Action::DeployReplica(layer) => {
            let replica = Box::pin(replica::deploy(request, layer)).await?;
            Box::pin(wait_until_visible(replica, layer)).await
        }
        Action::UpdateReplica => Box::pin(replica::update(request, &desired.features)).await,
        Action::DetachReplica => replica::detach(target).await,

        Action::DeployIssuer => {
            Box::pin(issuer::deploy(request)).await?;
            Box::pin(wait_until_visible(target, Layer::Issuer)).await
        }
        Action::PublishIssuerKeys => {
            let host = &desired.features.issuer.as_ref().context("no issuer")?.host;
            Box::pin(issuer::publish(target, host)).await
        }

        Action::RecordRelease => {
            let version = &request.config.kubernetes_version;
            for release in &desired.releases {
                releases::record(target, version, release).await?;
            }
            Ok(())
        }
        Action::UploadPackage => Box::pin(upload_packages(request)).await,
        Action::UploadSettings => Box::pin(upload_settings(target, desired)).await,

        Action::ResetRecord => lock()?.update(Record::reset).await,
        Action::PublishOutputs => publish_outputs(target).await,
        Action::TagParameters(owner) => Box::pin(parameter_tags::apply(owner.target(request))).await,
        Action::RemoveRoutes => Deployed::load(target).await?.remove_routes().await,
        Action::SetMinSizes(ref sizes) => Box::pin(set_min_sizes(target, sizes)).await,
        Action::StartControllers => start_controllers(target, lock()?).await,
        Action::MarkStarted => lock()?.update(|record| record.started = true).await,
    }
}

/// Waits until S3, KMS or Auto Scaling lists the resources of a new stack that the next actions use.
async fn wait_until_visible(target: &Target, layer: Layer) -> Result<()> {
    let Target { aws, names, account, .. } = target;
    let mut poll = Poll::new(Code::StackInProgress, PROPAGATION_TIMEOUT);
    loop {
        let is_visible = match layer {
            Layer::Backups => aws.bucket_exists(&target.bucket(), account).await?,
            Layer::Issuer => aws.bucket_exists(&names.issuer_bucket(account), account).await?,
            Layer::Key => aws.kms_key_state(&names.key_alias()).await?.is_some(),
            Layer::Controllers => {
                let deployed = Deployed::load(target).await?;
                deployed.groups().await?.len() == deployed.outputs.controllers.len()
            }
        };
        if is_visible {
            return Ok(());
        }
        poll.wait(&format!("waiting for AWS to list the resources of stack {}", layer.stack(names))).await?;
    }
}

/// Replaces the limits of 0 that an update during a pause deployed. This is an update of its own, because the rollback of
/// a larger one would restore those limits and so terminate all workers.
async fn restore_limits(request: &Request) -> Result<()> {
    let Target { aws, names, .. } = &request.target;
    let deployed = min_sizes::as_rendered(aws.stack_template(&names.stack()).await?);
    let Some(template) = restore_node_group_limits(&deployed) else { return Ok(()) };
    request.stack(Layer::Controllers).update(&template).await
}

async fn set_min_sizes(target: &Target, sizes: &MinSizes) -> Result<()> {
    for (group, size) in sizes {
        target.aws.set_min_size(group, *size).await?;
    }
    Ok(())
}

async fn create_secrets(target: &Target) -> Result<()> {
    let key_type = target.cluster.key_type.into();
    let owner = ClusterIdentity { cluster: &target.name, environment: &target.names.environment, key_type };

    // The admin CA comes first, because this action is repeated only while one of the other secrets is missing.
    admin_ca::create(&target.secret_store(), owner, Timestamp::now()).await?;
    secrets::create_missing(&target.secret_store(), owner, Timestamp::now()).await?;
    Ok(())
}

async fn upload_packages(Request { target, artifacts, .. }: &Request) -> Result<()> {
    for Artifact { package, key, .. } in artifacts {
        let file = tempfile::NamedTempFile::new()?;
        let path = Utf8PathBuf::try_from(file.path().to_owned())?;
        let package = package.clone();

        // This thread has to keep renewing the lock.
        tokio::task::spawn_blocking(move || package.write(&path)).await?.map_err(Reported)?;
        target.aws.upload_file(&target.bucket(), key, file.path()).await?;
    }
    Ok(())
}

async fn upload_settings(target: &Target, desired: &Desired) -> Result<()> {
    for (url, script) in &desired.settings {
        target.aws.upload_text(&target.bucket(), object_key(url), script).await?;
    }
    Ok(())
}

async fn publish_outputs(target: &Target) -> Result<()> {
    let current = Deployed::load(target).await?.outputs;
    for (name, value) in outputs::unpublished(target, &current).await? {
        target.aws.set_parameter(&name, &value).await?;
    }
    Ok(())
}

async fn start_controllers(target: &Target, lock: &Lock) -> Result<()> {
    let deployed = Deployed::load(target).await?;
    let mut poll = Poll::new(Code::StackInProgress, PROPAGATION_TIMEOUT);
    let mut started: Vec<String> = Vec::new();
    // A stale listing can omit a new group, or show the capacity 0, which the rest of `up` would take for a pause.
    loop {
        let groups = deployed.groups().await?;
        let stopped: Vec<_> = groups.iter().filter(|group| group.size.desired == 0).collect();
        if stopped.is_empty() && groups.len() == deployed.outputs.controllers.len() {
            return Ok(());
        }
        let new: Vec<_> = stopped.into_iter().filter(|group| !started.contains(&group.name)).collect();
        if new.is_empty() {
            poll.wait("waiting for Auto Scaling to list all controller groups with their new capacity").await?;
            continue;
        }
        lock.renew().await?;
        for group in new {
            target.aws.set_capacity(&group.name, 1).await?;
            started.push(group.name.clone());
        }
    }
}
