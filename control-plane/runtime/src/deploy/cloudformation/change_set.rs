//! The life cycle of one change set.

use super::tags::{Deployed, Tags};
use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::deploy::poll::Poll;
use anyhow::Result;
use control_plane_aws::{AwsError, ChangeSet, ErrorKind, ResourceChange, TemplateSource};
use jiff::Timestamp;
use std::time::{Duration, Instant};

const LOG_TARGET: &str = "control_plane::deploy::cloudformation::change_set";

const TIMEOUT: Duration = Duration::from_mins(10);
/// How long a new change set may be reported as not found. If it is still missing, the execution of another change set
/// has deleted it.
const PROPAGATION_TIMEOUT: Duration = Duration::from_secs(30);

/// A change set with a unique name, so that concurrent and interrupted runs do not collide.
pub(super) struct Proposal<'a> {
    target: &'a Target,
    stack: &'a str,
    name: String,
}

impl<'a> Proposal<'a> {
    pub(super) fn new(target: &'a Target, stack: &'a str) -> Self {
        Self { target, stack, name: format!("control-plane-{}", Timestamp::now().as_nanosecond()) }
    }

    /// Creates the change set and returns its changes, or `None` if the stack already matches the template.
    pub(super) async fn compute(&self, template: &str, is_new: bool) -> Result<Option<Vec<ResourceChange>>> {
        let deployed = if is_new {
            Deployed::default()
        } else {
            Box::pin(Deployed::observe(&self.target.aws, self.stack)).await?
        };
        let tags = deployed.plan(&serde_json::from_str(template)?);

        if template.len() <= TemplateSource::MAX_BODY_BYTES {
            return self.submit(TemplateSource::Body(template), is_new, tags.as_ref()).await;
        }
        let bucket = &self.target.bucket();
        let key = &format!("{}{}.json", self.target.names.artifact_prefix(), self.name);
        self.target.aws.upload_text(bucket, key, template).await?;
        let changes = self.submit(TemplateSource::Object { bucket, key }, is_new, tags.as_ref()).await;
        // CloudFormation keeps its own copy.
        if self.target.cluster.backup_lock.is_some() {
            self.target.aws.delete_objects(bucket, key).await?;
        } else {
            self.target.aws.delete_versions(bucket, key).await?;
        }
        changes
    }

    /// Creates the change set and waits until CloudFormation has computed it, without executing it. Returns its
    /// changes, or `None` if the stack already matches the template.
    async fn submit(
        &self,
        template: TemplateSource<'_>,
        is_new_stack: bool,
        tags: Option<&Tags>,
    ) -> Result<Option<Vec<ResourceChange>>> {
        let Self { target, stack, name } = self;
        Box::pin(self.create(template, is_new_stack, tags)).await?;

        let mut poll = Poll::new(Code::StackInProgress, TIMEOUT);
        let created_at = Instant::now();
        loop {
            let state = match target.aws.change_set(stack, name).await {
                // A new change set may not be visible yet.
                Err(error) if error.is("ChangeSetNotFound") && created_at.elapsed() < PROPAGATION_TIMEOUT => {
                    ChangeSet::Pending
                }
                state => state?,
            };

            match state {
                ChangeSet::Pending => poll.wait(&format!("waiting for the change set of stack {stack}")).await?,
                ChangeSet::Ready(changes) => return Ok(Some(changes)),
                ChangeSet::Unchanged => return Ok(None),
                ChangeSet::Failed(reason) => {
                    let causes = Box::pin(self.causes(&reason)).await;
                    let message = format!("the change set of stack {stack} failed: {reason}{causes}");
                    let error = Code::ChangeSetFailed.error(message);
                    return Err(error.hint("fix the cause and run the command again; no resource was changed").into());
                }
            }
        }
    }

    /// Leaves out the tags if only they are denied, because the operator policy of 0.3.0 does not cover them.
    async fn create(&self, template: TemplateSource<'_>, is_new_stack: bool, tags: Option<&Tags>) -> Result<()> {
        let Self { target, stack, name } = self;

        match target.aws.create_tagged_change_set(stack, name, is_new_stack, template, tags).await {
            Err(error) if error.kind == ErrorKind::Denied && tags.is_some() => {
                target.aws.create_change_set(stack, name, is_new_stack, template).await?;

                let hint = "allow cloudformation:TagResource and UntagResource; the stack's next update sets its tags";
                tracing::warn!(
                    target: LOG_TARGET,
                    reason = %Code::AwsAccessDenied,
                    %error,
                    hint,
                    "cannot tag stack {stack}"
                );
                Ok(())
            }
            result => Ok(result?),
        }
    }

    /// Returns the lines that name the resources at fault. The events can lag behind the status that refers to them.
    async fn causes(&self, reason: &str) -> String {
        let is_expected = reason.contains("EarlyValidation") || reason.contains("DescribeEvents");
        for delay in [0, 1, 2, 4] {
            tokio::time::sleep(Duration::from_secs(delay)).await;
            match self.target.aws.change_set_errors(self.stack, &self.name).await {
                Ok(lines) if !lines.is_empty() => return format!("\n  {}", lines.join("\n  ")),
                Ok(_) if is_expected => {}
                Err(error) if is_expected => return format!("\n  cannot list the resources at fault: {error}"),
                _ => break,
            }
        }
        String::new()
    }

    pub(super) async fn execute(&self) -> Result<(), AwsError> {
        self.target.aws.execute_change_set(self.stack, &self.name).await
    }

    pub(super) async fn discard(&self) -> Result<()> {
        Ok(self.target.aws.delete_change_set(self.stack, &self.name).await?)
    }
}
