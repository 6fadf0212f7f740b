//! CloudFormation stacks, their resources and their events.

use crate::client::Aws;
use crate::error::{Action as _, AwsError};
use std::collections::BTreeMap;

/// A CloudFormation stack.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stack {
    /// The ARN, which still identifies the stack after its deletion.
    pub id: String,
    pub name: String,
    /// The status, such as `CREATE_COMPLETE`.
    pub status: String,
    /// The reason for the status; often empty.
    pub reason: String,
    /// Output values by key.
    pub outputs: BTreeMap<String, String>,
    /// Whether termination protection is enabled.
    pub is_protected: bool,
}

/// A resource of a stack.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackResource {
    /// The resource's name in the template.
    pub logical_id: String,
    /// The resource's ID in its service; empty until it is created.
    pub physical_id: String,
    /// The type, such as `AWS::EC2::NetworkInterface`.
    pub kind: String,
    /// The status, such as `DELETE_FAILED`.
    pub status: String,
}

/// A status change of a stack or of one of its resources.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackEvent {
    pub id: String,
    /// The resource, with its new status.
    pub resource: StackResource,
    /// The reason for the status; often empty.
    pub reason: String,
}

impl StackEvent {
    /// Returns whether the event is about the stack itself.
    #[must_use]
    pub fn is_of_stack(&self) -> bool {
        self.resource.kind == "AWS::CloudFormation::Stack"
    }

    fn starts_operation(&self) -> bool {
        let status = self.resource.status.as_str();
        self.is_of_stack() && matches!(status, "CREATE_IN_PROGRESS" | "UPDATE_IN_PROGRESS" | "DELETE_IN_PROGRESS")
    }
}

/// Returns an optional SDK string or enum as text.
pub(crate) fn text(value: Option<impl AsRef<str>>) -> String {
    value.map_or_default(|value| value.as_ref().to_owned())
}

impl Aws {
    /// Describes a stack by name or ID. Only the ID finds a deleted stack.
    pub async fn stack(&self, name: &str) -> Result<Option<Stack>, AwsError> {
        let request = self.cloudformation().describe_stacks().stack_name(name);
        let response = match request.send().await.action("cloudformation:DescribeStacks") {
            // CloudFormation has no error code for this.
            Err(error) if error.is("ValidationError") && error.message.contains("does not exist") => return Ok(None),
            other => other?,
        };
        Ok(response.stacks().first().map(|stack| Stack {
            id: text(stack.stack_id()),
            name: text(stack.stack_name()),
            status: text(stack.stack_status()),
            reason: text(stack.stack_status_reason()),
            outputs: stack.outputs().iter().map(|one| (text(one.output_key()), text(one.output_value()))).collect(),
            is_protected: stack.enable_termination_protection() == Some(true),
        }))
    }

    /// Returns the tags of a stack that exists.
    pub async fn stack_tags(&self, name: &str) -> Result<BTreeMap<String, String>, AwsError> {
        let request = self.cloudformation().describe_stacks().stack_name(name);
        let response = request.send().await.action("cloudformation:DescribeStacks")?;

        let tags = response.stacks().iter().flat_map(aws_sdk_cloudformation::types::Stack::tags);
        Ok(tags.map(|tag| (text(tag.key()), text(tag.value()))).collect())
    }

    /// Returns a stack's template as it was submitted.
    pub async fn stack_template(&self, name: &str) -> Result<String, AwsError> {
        let request = self.cloudformation().get_template().stack_name(name);
        Ok(text(request.send().await.action("cloudformation:GetTemplate")?.template_body))
    }

    /// Lists a stack's resources.
    pub async fn stack_resources(&self, name: &str) -> Result<Vec<StackResource>, AwsError> {
        let pages = self.cloudformation().list_stack_resources().stack_name(name).into_paginator();
        let found = pages.items().send().try_collect().await.action("cloudformation:ListStackResources")?;
        let resources = found.into_iter().map(|resource| StackResource {
            logical_id: text(resource.logical_resource_id),
            physical_id: text(resource.physical_resource_id),
            kind: text(resource.resource_type),
            status: text(resource.resource_status),
        });
        Ok(resources.collect())
    }

    /// Lists the events of a stack's latest operation that follow the event `after`, oldest first.
    pub async fn stack_events(&self, name: &str, after: Option<&str>) -> Result<Vec<StackEvent>, AwsError> {
        let pages = self.cloudformation().describe_stack_events().stack_name(name).into_paginator();
        let mut newest_first = pages.items().send();
        let mut events = Vec::new();
        while !events.last().is_some_and(StackEvent::starts_operation)
            && let Some(event) = newest_first.try_next().await.action("cloudformation:DescribeStackEvents")?
            && event.event_id() != after
        {
            let resource = StackResource {
                logical_id: text(event.logical_resource_id),
                physical_id: text(event.physical_resource_id),
                kind: text(event.resource_type),
                status: text(event.resource_status),
            };
            events.push(StackEvent { id: text(event.event_id), resource, reason: text(event.resource_status_reason) });
        }
        events.reverse();
        Ok(events)
    }

    /// Starts deleting a stack.
    pub async fn delete_stack(&self, name: &str) -> Result<(), AwsError> {
        let request = self.cloudformation().delete_stack().stack_name(name);
        request.send().await.action("cloudformation:DeleteStack").map(drop)
    }

    /// Resumes the rollback of a stack in `UPDATE_ROLLBACK_FAILED`.
    pub async fn continue_rollback(&self, name: &str) -> Result<(), AwsError> {
        let request = self.cloudformation().continue_update_rollback().stack_name(name);
        request.send().await.action("cloudformation:ContinueUpdateRollback").map(drop)
    }
}
