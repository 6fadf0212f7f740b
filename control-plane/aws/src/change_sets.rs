//! CloudFormation change sets.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use crate::stacks::text;
use aws_sdk_cloudformation::types::{
    self, Capability, ChangeSetType, EventFilter, HookFailureMode, Replacement, RequiresRecreation,
};
use std::collections::{BTreeMap, BTreeSet};

/// Where CloudFormation gets a template.
#[derive(Clone, Copy, Debug)]
pub enum TemplateSource<'a> {
    /// The text itself, up to [`Self::MAX_BODY_BYTES`].
    Body(&'a str),
    /// An S3 object in the client's region.
    Object {
        bucket: &'a str,
        /// The object key, which must not need URL encoding.
        key: &'a str,
    },
}

impl TemplateSource<'_> {
    /// CloudFormation's limit for a template in the request.
    pub const MAX_BODY_BYTES: usize = 51_200;
}

/// The state of a change set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangeSet {
    /// CloudFormation is still computing it.
    Pending,
    /// It can be executed. The list is empty if only outputs change.
    Ready(Vec<ResourceChange>),
    /// The stack already matches the template.
    Unchanged,
    /// CloudFormation rejected the template for this reason.
    Failed(String),
}

/// The effect of a change set on a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeAction {
    Create,
    /// The resource is modified in place.
    Update,
    /// The resource is, or may be, deleted and created again.
    Replace,
    /// The resource is removed from the stack.
    Delete,
}

/// One entry of a change set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceChange {
    pub action: ChangeAction,
    /// The resource's name in the template.
    pub logical_id: String,
    /// The resource type.
    pub kind: String,
    /// The properties that change.
    pub properties: BTreeSet<String>,
}

impl Aws {
    /// Starts computing a change set. With `is_new`, this also creates the stack in `REVIEW_IN_PROGRESS`.
    pub async fn create_change_set(
        &self,
        stack: &str,
        name: &str,
        is_new: bool,
        template: TemplateSource<'_>,
    ) -> Result<(), AwsError> {
        self.create_tagged_change_set(stack, name, is_new, template, None).await
    }

    /// Like [`Self::create_change_set`]. `tags` replace all tags of the stack, and `None` keeps them.
    pub async fn create_tagged_change_set(
        &self,
        stack: &str,
        name: &str,
        is_new: bool,
        template: TemplateSource<'_>,
        tags: Option<&BTreeMap<String, String>>,
    ) -> Result<(), AwsError> {
        let request = (self.cloudformation().create_change_set())
            .set_tags(tags.map(tag_list))
            .stack_name(stack)
            .change_set_name(name)
            .client_token(name)
            .change_set_type(if is_new { ChangeSetType::Create } else { ChangeSetType::Update })
            .capabilities(Capability::CapabilityIam);
        let request = match template {
            TemplateSource::Body(body) => request.template_body(body),
            TemplateSource::Object { bucket, key } => {
                let region = self.region().unwrap_or_default();
                let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
                request.template_url(format!("https://s3.{region}.{domain}/{bucket}/{key}"))
            }
        };
        request.send().await.action("cloudformation:CreateChangeSet").map(drop)
    }

    /// Describes a change set.
    pub async fn change_set(&self, stack: &str, name: &str) -> Result<ChangeSet, AwsError> {
        let request = self.cloudformation().describe_change_set().stack_name(stack).change_set_name(name);
        let (mut changes, mut token) = (Vec::new(), None);
        loop {
            let page = request.clone().set_next_token(token).send().await.action("cloudformation:DescribeChangeSet")?;
            match text(page.status()).as_str() {
                "CREATE_PENDING" | "CREATE_IN_PROGRESS" => return Ok(ChangeSet::Pending),
                "CREATE_COMPLETE" => {}
                _ => return Ok(classify_failure(text(page.status_reason))),
            }
            changes.extend(page.changes().iter().filter_map(types::Change::resource_change).map(resource_change));
            token = page.next_token;
            if token.is_none() {
                return Ok(ChangeSet::Ready(changes));
            }
        }
    }

    /// Lists the errors of a failed change set, one line each. Early validation reports them nowhere else.
    pub async fn change_set_errors(&self, stack: &str, name: &str) -> Result<Vec<String>, AwsError> {
        let request = self.cloudformation().describe_events().stack_name(stack).change_set_name(name);
        let pages = request.filters(EventFilter::builder().failed_events(true).build()).into_paginator();
        let events = pages.items().send().try_collect().await.action("cloudformation:DescribeEvents")?;
        Ok(events.iter().filter_map(error_line).collect())
    }

    /// Starts applying a change set. CloudFormation then deletes the stack's other change sets.
    pub async fn execute_change_set(&self, stack: &str, name: &str) -> Result<(), AwsError> {
        let request = self.cloudformation().execute_change_set().stack_name(stack).change_set_name(name);
        request.client_request_token(name).send().await.action("cloudformation:ExecuteChangeSet").map(drop)
    }

    /// Deletes a change set if it exists.
    pub async fn delete_change_set(&self, stack: &str, name: &str) -> Result<(), AwsError> {
        let request = self.cloudformation().delete_change_set().stack_name(stack).change_set_name(name);
        optional(request.send().await.action("cloudformation:DeleteChangeSet"), "ChangeSetNotFound").map(drop)
    }
}

fn tag_list(tags: &BTreeMap<String, String>) -> Vec<types::Tag> {
    tags.iter().map(|(key, value)| types::Tag::builder().key(key).value(value).build()).collect()
}

/// An empty change set is reported as a failure, which only its text identifies.
fn classify_failure(reason: String) -> ChangeSet {
    let is_empty = reason.contains("didn't contain changes") || reason.contains("No updates are to be performed");
    if is_empty { ChangeSet::Unchanged } else { ChangeSet::Failed(reason) }
}

fn error_line(event: &types::OperationEvent) -> Option<String> {
    if event.validation_failure_mode().or(event.hook_failure_mode()) == Some(&HookFailureMode::Warn) {
        return None;
    }
    let reason = event.validation_status_reason().or(event.hook_status_reason()).or(event.resource_status_reason())?;
    let path = event.validation_path().map_or_default(|path| format!(" at {path}"));
    Some(format!("{} ({}){path}: {reason}", event.logical_resource_id()?, text(event.resource_type())))
}

fn resource_change(change: &types::ResourceChange) -> ResourceChange {
    let targets = || change.details().iter().filter_map(types::ResourceChangeDetail::target);
    // `Conditional` has two meanings: an immutable property gets a value that is not known yet, or the property is only
    // sometimes immutable. The latter is reported for every new launch template version of a group, which is harmless.
    let is_replaced = change.replacement() == Some(&Replacement::True)
        || targets().any(|target| target.requires_recreation() == Some(&RequiresRecreation::Always));
    let action = match change.action() {
        Some(types::ChangeAction::Add) => ChangeAction::Create,
        Some(types::ChangeAction::Remove) => ChangeAction::Delete,
        _ if is_replaced => ChangeAction::Replace,
        _ => ChangeAction::Update,
    };
    ResourceChange {
        action,
        logical_id: text(change.logical_resource_id()),
        kind: text(change.resource_type()),
        properties: targets().map(|one| one.name().map_or_else(|| text(one.attribute()), Into::into)).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_conditional_replacement_counts_only_for_an_immutable_property() {
        for (recreation, expected) in [
            (RequiresRecreation::Conditionally, ChangeAction::Update),
            (RequiresRecreation::Always, ChangeAction::Replace),
        ] {
            let target = types::ResourceTargetDefinition::builder().requires_recreation(recreation).build();
            let change = types::ResourceChange::builder()
                .action(types::ChangeAction::Modify)
                .replacement(Replacement::Conditional)
                .details(types::ResourceChangeDetail::builder().target(target).build());
            assert_eq!(resource_change(&change.build()).action, expected);
        }
    }
}
