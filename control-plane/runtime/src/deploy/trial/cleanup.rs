//! Deletes the cluster that a trial has created, and no other.

use super::child::{self, OnSignal};
use super::plan::Step;
use super::report::Verdict;
use super::{Trial, check_account};
use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackState};
use crate::deploy::deployed::Target;
use crate::deploy::disks::cluster_disks;
use crate::deploy::poll::Poll;
use anyhow::Result;
use e2d_terminal::output::note;
use std::time::Duration;

/// A deletion can fail on a resource that AWS is still releasing.
const ATTEMPTS: usize = 3;
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

impl Trial<'_> {
    /// Passes only once the account shows nothing of the cluster.
    pub(super) async fn clean_up(&mut self, output: &mut Vec<String>) -> Result<Verdict> {
        let mut attempt = 1;
        loop {
            if let Some(stack) = Box::pin(self.wait_for_foreign_stack()).await? {
                output.push(format!("another command has created stack {stack}, so nothing was deleted"));
                return Ok(Verdict::Refused);
            }

            match Box::pin(self.delete_everything(output)).await {
                Err(error) if attempt < ATTEMPTS => note(&format!("{error:#}; trying again")),
                result => return result.map(|()| Verdict::Passed),
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
            attempt += 1;
        }
    }

    /// The outage or the expired credentials that have failed a step would otherwise fail the cleanup too.
    async fn wait_for_foreign_stack(&self) -> Result<Option<String>> {
        let mut poll = Poll::new(Code::TeardownPending, self.options.timeout).at_least(RETRY_INTERVAL);
        loop {
            match Box::pin(self.foreign_stack()).await {
                Ok(stack) => return Ok(stack),
                Err(error) => poll.wait(&format!("waiting for access to the account: {error:#}")).await?,
            }
        }
    }

    /// Returns a stack of the cluster that this trial has not deployed.
    ///
    /// The bucket's stack does not count, because a concurrent `up` can update it without the cluster's lock.
    async fn foreign_stack(&self) -> Result<Option<String>> {
        let Target { aws, names, .. } = self.target;
        Box::pin(check_account(self.target)).await?;

        for layer in [Layer::Key, Layer::Controllers, Layer::Issuer] {
            let stack = aws.stack(&layer.stack(names)).await?;
            let has_template = StackState::of(stack.as_ref()) != StackState::Draft;
            let Some(stack) = stack.filter(|_| has_template) else { continue };

            // Unlike a stack's own tags, its template does not depend on the permission to tag stacks.
            if !aws.stack_template(&stack.id).await?.contains(&self.id) {
                return Ok(Some(stack.name));
            }
        }
        Ok(None)
    }

    async fn delete_everything(&mut self, output: &mut Vec<String>) -> Result<()> {
        let down = child::run(&self.arguments(Step::Down), &mut self.signals, OnSignal::Continue, output).await?;

        // `down` keeps volumes, and a killed `verify` leaves one.
        if down == Verdict::Passed {
            for disk in cluster_disks(self.target).await? {
                self.target.aws.delete_volume(&disk.id).await?;
            }
        }

        let left = Box::pin(existing(self.target)).await?;
        if left.is_empty() {
            return Ok(());
        }
        Err(Code::TeardownPending.error(format!("the account still has {}", left.join(", "))).into())
    }
}

/// Lists what the account has of the cluster, which is everything that the cleanup deletes.
pub(super) async fn existing(target: &Target) -> Result<Vec<String>> {
    let Target { aws, names, account, .. } = target;
    let mut found = Vec::new();

    for layer in Layer::ALL.into_iter().chain([Layer::Issuer]) {
        found.extend(aws.stack(&layer.stack(names)).await?.map(|stack| format!("stack {}", stack.name)));
    }
    if aws.bucket_exists(&target.bucket(), account).await? {
        found.push(format!("bucket {}", target.bucket()));
    }
    if !aws.parameters(&names.secrets_path()).await?.is_empty() {
        found.push(format!("parameters in {}", names.secrets_path()));
    }

    // `pause` would stop these too.
    found.extend(aws.groups_tagged(&names.agent_tags()).await?.iter().map(|group| format!("group {}", group.name)));
    found.extend(cluster_disks(target).await?.iter().map(|disk| format!("volume {}", disk.id)));
    Ok(found)
}
