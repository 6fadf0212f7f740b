//! Performs the actions of `down`.

use super::observe::unmanaged_interfaces;
use super::plan::{Action, Observed, is_pod_interface};
use super::report::describe;
use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackClient};
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::{Clients, Task};
use crate::deploy::operation::{self, Lock, Phase, Record};
use crate::deploy::poll::Poll;
use crate::support::progress;
use anyhow::{Context as _, Result};
use std::time::Duration;

pub(super) struct Teardown<'a> {
    pub(super) target: &'a Target,
    pub(super) observed: &'a Observed,
    pub(super) timeout: Duration,
    /// `None` if the bucket that holds the lock is missing or about to be deleted.
    pub(super) lock: Option<&'a Lock>,
}

impl Teardown<'_> {
    pub(super) async fn apply_all(&self, actions: &[Action]) -> Result<()> {
        for &action in actions {
            if let Some(lock) = self.lock {
                lock.renew().await?;
            }
            progress::line(&format!("==> {}", describe(self.target, action)));
            Box::pin(self.apply(action)).await?;
        }
        Ok(())
    }

    async fn apply(&self, action: Action) -> Result<()> {
        let Target { aws, names, .. } = self.target;
        match action {
            Action::FinalSnapshot => Box::pin(self.final_snapshot()).await.context(
                Code::FinalSnapshotFailed.error("cannot take the final snapshot; nothing was deleted").hint(
                    "check `control-plane status`, or pass --skip-final-snapshot to rely on the existing backups",
                ),
            ),
            Action::MarkStopping => self.lock()?.update(mark_stopping).await,
            Action::StopControllers => self.stop_controllers().await,
            Action::RemoveRoutes => Deployed::load(self.target).await?.remove_routes().await,
            Action::DeletePodInterfaces => self.delete_pod_interfaces().await,
            Action::DeleteStack(layer) => self.delete_stack(layer).await,
            Action::ResetRecord => self.lock()?.update(Record::reset).await,
            Action::UnpublishOutputs => self.delete_parameters(&self.observed.published).await,
            Action::DeleteArtifacts => self.delete_prefix(&names.artifact_prefix()).await,
            Action::DeleteBackups => self.delete_prefix(&names.backup_prefix()).await,
            Action::DeleteSecrets => self.delete_parameters(aws.parameters(&names.secrets_path()).await?.keys()).await,
            Action::DeleteKey => {
                let arn = self.observed.output(Layer::Key, "KeyArn").context("the key stack has no KeyArn output")?;
                Ok(aws.delete_key(arn, &names.key_alias()).await?)
            }
            Action::ReleaseBucket => self.release_bucket().await,
        }
    }

    fn lock(&self) -> Result<&Lock> {
        self.lock.with_context(|| format!("bucket {} does not exist", self.observed.bucket))
    }

    async fn final_snapshot(&self) -> Result<()> {
        let (lock, clients) = (self.lock()?, Clients::new(&Deployed::load(self.target).await?).await?);
        match Task::FinalSnapshot.preflight(&clients.observe().await?, &lock.record())? {
            // Do not wait out the timeout for a dead cluster.
            Some(problem) if problem.code != Code::EtcdPausing => Err(problem.into()),
            _ => Task::FinalSnapshot.run(&clients, lock, self.timeout).await,
        }
    }

    /// Scales to zero before the stack is deleted, so that the lifecycle hooks run and no controller adds a route again.
    async fn stop_controllers(&self) -> Result<()> {
        let (aws, groups) = (&self.target.aws, &self.observed.groups);
        for group in groups {
            let protected: Vec<_> =
                group.instances.iter().filter(|one| one.protected).map(|one| one.id.clone()).collect();
            if !protected.is_empty() {
                aws.unprotect(&group.name, &protected).await?;
            }
            aws.set_capacity(&group.name, 0).await?;
        }
        let names: Vec<String> = groups.iter().map(|group| group.name.clone()).collect();
        let mut poll = Poll::new(Code::TeardownPending, self.timeout);
        loop {
            let instances = aws.groups(&names).await?.into_iter().flat_map(|group| group.instances);
            let remaining: Vec<String> = instances.map(|one| format!("{} ({})", one.id, one.lifecycle)).collect();
            if remaining.is_empty() {
                return Ok(());
            }
            poll.wait(&format!("waiting for instances to terminate: {}", remaining.join(", "))).await?;
        }
    }

    async fn delete_pod_interfaces(&self) -> Result<()> {
        let aws = &self.target.aws;
        let resources = aws.stack_resources(&self.target.names.stack()).await?;
        let mut poll = Poll::new(Code::TeardownPending, self.timeout);
        loop {
            let mut attached = Vec::new();
            for interface in unmanaged_interfaces(aws, &resources).await?.into_iter().filter(is_pod_interface) {
                if interface.is_available {
                    aws.delete_interface(&interface.id).await?;
                    progress::line(&format!("  deleted {}", interface.id));
                } else {
                    attached.push(interface.id);
                }
            }
            if attached.is_empty() {
                return Ok(());
            }
            poll.wait(&format!("waiting for network interfaces to detach: {}", attached.join(", "))).await?;
        }
    }

    async fn delete_stack(&self, layer: Layer) -> Result<()> {
        StackClient::new(self.target, layer, self.timeout).delete().await
    }

    async fn delete_parameters(&self, names: impl IntoIterator<Item = &String>) -> Result<()> {
        for name in names {
            self.target.aws.delete_parameter(name).await?;
        }
        Ok(())
    }

    async fn delete_prefix(&self, prefix: &str) -> Result<()> {
        let mut total = 0;
        while let count @ 1.. = self.target.aws.delete_versions(&self.observed.bucket, prefix).await? {
            total += count;
            progress::line(&format!("  object versions deleted from {prefix}: {total}"));
        }
        Ok(())
    }

    /// Every cluster has an operation record in the bucket, so S3 refuses to delete a bucket that is still in use.
    async fn release_bucket(&self) -> Result<()> {
        self.delete_prefix(&operation::prefix(&self.target.name)).await?;
        if self.target.aws.delete_bucket_if_empty(&self.observed.bucket).await? {
            self.delete_stack(Layer::Backups).await?;
        }
        Ok(())
    }
}

/// Records the same state as `pause`, so that `resume` can undo an interrupted run and `up` does not scale the groups.
pub(super) fn mark_stopping(record: &mut Record) {
    record.pause.get_or_insert_default().phase = Phase::Stopping;
    (record.started, record.roll) = (true, None);
}
