//! Performs the actions of `down`.

use super::observe::unmanaged_interfaces;
use super::plan::{Action, Observed, is_pod_interface};
use super::report::describe;
use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackClient, physical_ids};
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::{Clients, Task};
use crate::deploy::operation::{self, Lock, Phase, Record};
use crate::deploy::poll::Poll;
use crate::deploy::service_balancers;
use crate::support::progress;
use anyhow::{Context as _, Result};
use control_plane_aws::{Group, Size};
use control_plane_stack::WORKER_TERMINATION_HOOK;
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

    /// Performs one action of `down`. Those that write the operation record fail without the operation lock.
    async fn apply(&self, action: Action) -> Result<()> {
        let Target { aws, names, .. } = self.target;

        match action {
            Action::FinalSnapshot => {
                let message = "cannot take the final snapshot; nothing was deleted";
                let hint =
                    "check `control-plane status`, or pass --skip-final-snapshot to rely on the existing backups";
                Box::pin(self.final_snapshot()).await.context(Code::FinalSnapshotFailed.error(message).hint(hint))
            }
            Action::MarkStopping => {
                self.lock()?.update(|record| mark_stopping(record, &self.observed.node_groups)).await
            }
            Action::StopWorkers => self.stop_workers().await,
            Action::StopControllers => self.stop_controllers().await,
            Action::RemoveRoutes => Deployed::load(self.target).await?.remove_routes().await,
            Action::DeletePodInterfaces => self.delete_pod_interfaces().await,
            Action::DeleteServiceBalancers | Action::DeleteServiceSecurityGroups => {
                self.delete_service_resources(action).await
            }
            Action::DeleteStack(layer) => self.delete_stack(layer).await,
            Action::ResetRecord => self.lock()?.update(Record::reset).await,
            Action::UnpublishOutputs => self.delete_parameters(&self.observed.published).await,
            Action::DeleteArtifacts if self.observed.lock_days().is_some() => {
                Ok(self.target.aws.delete_objects(&self.observed.bucket, &names.artifact_prefix()).await?)
            }
            Action::DeleteArtifacts => self.delete_prefix(&names.artifact_prefix()).await,
            Action::EmptyIssuerBucket => self.empty_issuer_bucket().await,
            Action::DeleteReleases => self.delete_parameters(&self.observed.releases).await,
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

    /// Sets the maximum to zero as well, which the cluster autoscaler cannot raise. Nothing is drained, because the
    /// final snapshot has stopped etcd and no Pod has anywhere to go.
    async fn stop_workers(&self) -> Result<()> {
        for group in &self.observed.node_groups {
            self.unprotect(group).await?;
            self.target.aws.resize(&group.name, Size::ZERO).await?;
        }
        self.wait_until_empty(&self.observed.node_groups, Some(WORKER_TERMINATION_HOOK)).await
    }

    /// Scales to zero before the stack is deleted, so that the lifecycle hooks run and no controller adds a route again.
    async fn stop_controllers(&self) -> Result<()> {
        for group in &self.observed.groups {
            self.unprotect(group).await?;
            self.target.aws.set_capacity(&group.name, 0).await?;
        }
        self.wait_until_empty(&self.observed.groups, None).await
    }

    async fn unprotect(&self, group: &Group) -> Result<()> {
        let protected = group.instances.iter().filter(|one| one.protected && !one.is_terminating());
        Ok(self.target.aws.unprotect(&group.name, &protected.map(|one| one.id.clone()).collect::<Vec<_>>()).await?)
    }

    /// Waits for all instances to terminate, and completes `skipped_hook` for those that reach it.
    async fn wait_until_empty(&self, groups: &[Group], skipped_hook: Option<&str>) -> Result<()> {
        let aws = &self.target.aws;
        let names: Vec<String> = groups.iter().map(|group| group.name.clone()).collect();
        let mut poll = Poll::new(Code::TeardownPending, self.timeout);
        loop {
            let groups = aws.groups(&names).await?;
            if let Some(hook) = skipped_hook {
                for group in &groups {
                    for instance in group.instances.iter().filter(|one| one.awaits_termination_hook()) {
                        aws.complete_lifecycle_hook(&group.name, hook, &instance.id).await?;
                    }
                }
            }
            let instances = groups.iter().flat_map(|group| &group.instances);
            let remaining: Vec<String> = instances.map(|one| format!("{} ({})", one.id, one.lifecycle)).collect();
            if remaining.is_empty() {
                return Ok(());
            }
            poll.wait_for_each("waiting for instances to terminate", &remaining).await?;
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

    /// A load balancer releases its target groups and security groups some time after its deletion.
    async fn delete_service_resources(&self, action: Action) -> Result<()> {
        let mut poll = Poll::new(Code::TeardownPending, self.timeout);
        loop {
            let mut in_use = Vec::new();
            for resource in action.select(&service_balancers::resources(self.target).await?) {
                match Box::pin(self.target.aws.delete_service_resource(&resource)).await {
                    Ok(()) => progress::line(&format!("  deleted {resource}")),
                    Err(error) if error.is("ResourceInUse") || error.is("DependencyViolation") => {
                        in_use.push(format!("{resource} ({})", error.message));
                    }
                    Err(error) => return Err(error.into()),
                }
            }

            if in_use.is_empty() {
                return Ok(());
            }
            poll.wait_for_each("waiting for resources that are still in use", &in_use).await?;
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

    /// CloudFormation deletes only an empty bucket.
    async fn empty_issuer_bucket(&self) -> Result<()> {
        let Target { aws, names, account, .. } = self.target;
        for bucket in physical_ids(&aws.stack_resources(&Layer::Issuer.stack(names)).await?, "AWS::S3::Bucket") {
            if aws.bucket_exists(&bucket, account).await? {
                while aws.delete_versions(&bucket, "").await? > 0 {}
            }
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
pub(super) fn mark_stopping(record: &mut Record, node_groups: &[Group]) {
    let pause = record.pause.get_or_insert_default();
    pause.phase = Phase::Stopping;
    for group in node_groups {
        pause.node_groups.insert(group.name.clone());
        // An earlier run, or a pause, has recorded the size from before it changed the group.
        if group.size != Size::ZERO {
            pause.agents.entry(group.name.clone()).or_insert(group.size);
        }
    }
    (record.started, record.roll) = (true, None);
}
