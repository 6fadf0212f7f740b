//! Creates, updates and deletes CloudFormation stacks, with progress per resource.

mod change_set;
mod restriction;
mod review;
mod state;
mod tags;
mod watch;

pub(crate) use review::{check, describe, initial_changes};
pub use state::Layer;
pub(crate) use state::StackState;
pub(crate) use tags::TAG_KEYS;

use crate::deploy::deployed::Target;
use anyhow::Result;
use change_set::Proposal;
use control_plane_aws::{AwsError, ResourceChange, Stack, StackResource};
use std::time::Duration;
use watch::Watch;

pub(crate) const GROUP: &str = "AWS::AutoScaling::AutoScalingGroup";
pub(crate) const INTERFACE: &str = "AWS::EC2::NetworkInterface";
pub(crate) const SECURITY_GROUP: &str = "AWS::EC2::SecurityGroup";

/// Operations on one stack. Each returns when CloudFormation has finished.
pub struct StackClient<'a> {
    target: &'a Target,
    name: String,
    timeout: Duration,
}

impl<'a> StackClient<'a> {
    pub fn new(target: &'a Target, layer: Layer, timeout: Duration) -> Self {
        Self { target, name: layer.stack(&target.names), timeout }
    }

    /// Returns what an update would change, using a temporary change set.
    pub(crate) async fn preview(&self, template: &str) -> Result<Vec<ResourceChange>> {
        let proposal = Proposal::new(self.target, &self.name);
        let changes = proposal.compute(template, false).await;
        let discarded = proposal.discard().await;
        let changes = changes?.unwrap_or_default();
        discarded.map(|()| changes)
    }

    pub(crate) async fn create(&self, template: &str) -> Result<()> {
        let proposal = Proposal::new(self.target, &self.name);
        proposal.compute(template, true).await?;
        self.run(|| proposal.execute(), "CREATE_COMPLETE").await
    }

    /// Updates the stack, unless that would destroy a resource that the cluster depends on.
    pub(crate) async fn update(&self, template: &str) -> Result<()> {
        let proposal = Proposal::new(self.target, &self.name);
        let changes = proposal.compute(template, false).await;
        match changes.and_then(|changes| changes.as_deref().map(check).transpose()) {
            Ok(Some(())) => self.run(|| proposal.execute(), "UPDATE_COMPLETE").await,
            unchanged_or_refused => unchanged_or_refused.and(proposal.discard().await),
        }
    }

    /// Creates or updates the stack, from whichever state an earlier run left it in.
    pub(crate) async fn deploy(&self, template: &str) -> Result<()> {
        let state = StackState::of(self.wait_until_settled().await?.as_ref());
        match state {
            StackState::Broken => self.delete().await?,
            StackState::RollbackFailed => self.continue_rollback().await?,
            _ => {}
        }
        if state.is_deployed() { Box::pin(self.update(template)).await } else { Box::pin(self.create(template)).await }
    }

    pub(crate) async fn delete(&self) -> Result<()> {
        self.run(|| self.target.aws.delete_stack(&self.name), "DELETE_COMPLETE").await
    }

    pub(crate) async fn continue_rollback(&self) -> Result<()> {
        self.run(|| self.target.aws.continue_rollback(&self.name), "UPDATE_ROLLBACK_COMPLETE").await
    }

    /// Describes the stack, after following any operation that an earlier run started.
    pub async fn wait_until_settled(&self) -> Result<Option<Stack>> {
        loop {
            match self.target.aws.stack(&self.name).await? {
                Some(stack) if state::is_busy(&stack) => {
                    Watch::new(&self.target.aws, stack.id).follow(self.timeout).await?;
                }
                settled => return Ok(settled),
            }
        }
    }

    async fn run(&self, start: impl AsyncFnOnce() -> Result<(), AwsError>, expected: &str) -> Result<()> {
        let id = self.target.aws.stack(&self.name).await?.map_or_else(|| self.name.clone(), |stack| stack.id);
        let mut watch = Watch::new(&self.target.aws, id);
        watch.skip_history().await?;
        start().await?;
        watch.follow(self.timeout).await?.require(expected)
    }
}

/// Returns the IDs of the existing resources of one type. Unlike outputs, these are also known for a failed stack.
pub(crate) fn physical_ids(resources: &[StackResource], kind: &str) -> Vec<String> {
    (resources.iter())
        .filter(|one| one.kind == kind && !one.physical_id.is_empty() && one.status != "DELETE_COMPLETE")
        .map(|one| one.physical_id.clone())
        .collect()
}
