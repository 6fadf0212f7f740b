//! Replaces a cluster's CAs and shared keys while it runs, and revokes its admin certificates.
//!
//! Machines read the secrets when they boot. A rotation therefore changes the secret store and then replaces the
//! machines, once for each [`Phase`], and machines of neighboring phases accept each other. `plan` lists the steps, and
//! `credential` derives the changes of the store; both are pure. Every step can be repeated, and the operation record
//! has the last completed one.

mod apply;
mod credential;
mod dependents;
mod objects;
mod plan;
mod record;
mod report;
mod revoke;
mod staged;
#[cfg(test)]
mod tests;
mod verify;

pub use credential::Credential;
pub(crate) use objects::remove_remnants;
pub use plan::{Command, Phase};
pub use record::Rotation;
pub use report::{RotationStatus, preview, summary};
pub use revoke::{check_revocable, revoke_admins};
pub use verify::admin_ca_problems;

use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::Clients;
use crate::deploy::operation::{Lock, Record};
use crate::node::controller::{SharedSecrets, add_pool_key};
use crate::support::progress::{self, Progress};
use crate::support::{kube_client, pool_key};
use anyhow::{Error, Result};
use apply::{Executor, Outcome};
use camino::Utf8PathBuf;
use control_plane_aws::AwsError;
use e2d_terminal::exit::Exit;
use jiff::Timestamp;
use plan::Request;
use std::collections::BTreeSet;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// The operator's choices for the steps.
#[derive(Default)]
pub struct Options {
    /// The limit for each wait.
    pub timeout: Duration,
    pub soak: Duration,
    pub disable_eviction: bool,
    /// Whether to continue although something still depends on an old credential.
    pub force: bool,
    pub admin_kubeconfig: Utf8PathBuf,
    pub iam_kubeconfig: Utf8PathBuf,
}

/// What `rotate start` was asked for.
pub struct Selection {
    /// Empty for all credentials, or for those of the rotation in progress.
    pub only: BTreeSet<Credential>,
    /// Whether to give up the rotation in progress, and begin another.
    pub restart: bool,
}

/// Returns the rotation that `rotate start` would continue or begin. Changes nothing.
pub async fn to_start(target: &Target, record: &Record, selection: &Selection) -> Result<Rotation> {
    let clients = Clients::new(&Deployed::load(target).await?).await?;
    let world = Box::pin(clients.observe()).await?;
    let secrets = read_secrets(target).await?;

    Ok(plan::start(&Request { world: &world, record, secrets: &secrets }, selection)?)
}

/// Returns the rotation that `rotate finish` would complete, or `None` if there is nothing to do. Changes nothing.
pub async fn to_finish(target: &Target, record: &Record) -> Result<Option<Rotation>> {
    let groups = Deployed::load(target).await?.groups().await?;
    Ok(plan::finish(record, &groups, &read_secrets(target).await?)?)
}

/// Fails if the next step of `rotation` would refuse to run because of what depends on the old credentials.
pub async fn check_dependents(target: &Target, rotation: &Rotation) -> Result<()> {
    let Some(step) = rotation.remaining().next().filter(|step| step.action == plan::Action::CheckDependents) else {
        return Ok(());
    };

    let clients = Clients::new(&Deployed::load(target).await?).await?;
    let found = Box::pin(dependents::find(&clients, rotation, step.phase)).await?;
    Ok(dependents::refuse(&found, step.phase)?)
}

/// Generates and stores the new credentials of `rotation` and records it, unless it has begun.
pub async fn begin(target: &Target, lock: &Lock, mut rotation: Rotation) -> Result<()> {
    if lock.record().rotation.as_ref() == Some(&rotation) {
        return Ok(());
    }
    progress::line("==> generate the new credentials");

    // Without a stored pool key, the controllers would derive another one from the new gossip key.
    pool_key::create(&target.secret_store()).await?;

    let secrets = read_secrets(target).await?;
    for credential in rotation.credentials.clone() {
        lock.renew().await?;
        let digest = Box::pin(staged::create(target, credential, &secrets)).await?;
        rotation.staged.insert(credential, digest);
    }
    lock.update(|record| record.rotation = Some(rotation)).await
}

/// Performs the recorded rotation's remaining steps, up to the end of the phase `last`.
pub async fn advance(target: &Target, lock: &Lock, last: Phase, options: &Options) -> Result<()> {
    let deployed = Deployed::load(target).await?;
    let steps: Vec<_> = lock.record().rotation.iter().flat_map(Rotation::remaining).collect();

    for step in steps.into_iter().filter(|step| step.phase <= last) {
        let Some(mut rotation) = lock.record().rotation else { break };
        if let Some(description) = report::describe(step, &rotation) {
            progress::line(&format!("==> {}: {description}", step.phase));
        }

        let executor = Executor { deployed: &deployed, lock, rotation: &rotation, options };
        let stale = retry(options.timeout, rotation.next_command_line(), async || executor.apply(step).await).await?;

        rotation.complete(step, stale, Timestamp::now());
        let unfinished = rotation.remaining().next().is_some().then_some(rotation);
        lock.update(|record| record.rotation = unfinished).await?;
    }
    Ok(())
}

/// Repeats `attempt` while it waits or fails for a passing reason. `command` is what the operator runs after a timeout.
async fn retry<T>(timeout: Duration, command: &str, attempt: impl AsyncFn() -> Result<Outcome<T>>) -> Result<T> {
    let mut progress = Progress::start();
    loop {
        let cause = match Box::pin(attempt()).await {
            Ok(Outcome::Done(value)) => return Ok(value),
            Ok(Outcome::Waiting(cause)) => cause,
            Err(error) if is_transient(&error) => {
                error.downcast_ref().map_or_else(|| format!("{error:#}"), kube_client::describe)
            }
            Err(error) => return Err(error),
        };

        if progress.elapsed() >= timeout {
            let error = Code::RotationPending.error(format!("timed out after {}s: {cause}", timeout.as_secs()));
            let hint = format!("check `control-plane status`, then run `{command}` again");
            return Err(error.hint(hint).exit(Exit::TryAgain).into());
        }
        progress.report(Code::RotationPending, &cause);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn is_transient(error: &Error) -> bool {
    if let Some(error) = error.downcast_ref::<kube::Error>() {
        return objects::is_transient(error);
    }
    let aws_error = error.chain().find_map(|cause| cause.downcast_ref::<AwsError>());
    aws_error.map_or_else(|| Code::of(error) == Code::ApiUnreachable, AwsError::is_transient)
}

/// Reads the secrets as a controller does, with the pool key.
async fn read_secrets(target: &Target) -> Result<SharedSecrets> {
    let mut secrets = target.secrets().await?;
    add_pool_key(&mut secrets, &target.secret_store(), None).await?;
    Ok(secrets)
}
