//! The CloudFormation API, for stacks that are deployed through change sets.
//!
//! moto's own implementation drops properties, recreates groups on update, and has no events or rollback. This one
//! creates each resource through moto's service APIs.

mod bucket;
mod change_set;
mod group;
pub(crate) mod load_balancer;
mod provider;
mod stack;
mod template;

use crate::api::Api;
use crate::query::{ApiError, Query};
use crate::state::arn;
use crate::{Element, lock};
use anyhow::{Context as _, Result, bail, ensure};
use change_set::ChangeSet;
use stack::Stack;

/// Smaller than on AWS, so that clients have to follow `NextToken`.
const PAGE_SIZE: usize = 25;

/// Lock this before `Api`'s own locks.
#[derive(Default)]
pub(crate) struct CloudFormation {
    stacks: Vec<Stack>,
    change_sets: Vec<ChangeSet>,
    serial: usize,
}

impl CloudFormation {
    /// Advances every operation in progress.
    pub(crate) fn tick(&mut self, api: &Api) {
        self.stacks.iter_mut().for_each(|stack| stack.step(api));
    }

    pub(crate) fn call(&mut self, api: &Api, region: &str, query: &Query) -> Result<Element> {
        let count = self.stacks.len();
        let result = self.dispatch(api, query);
        self.stacks[count..].iter_mut().for_each(|new| new.region = region.into());
        let invalid = |error: anyhow::Error| ApiError::validation(&format!("{error:#}"));
        let mut response = query.response(&[]);
        response.children[0].children = result.map_err(|error| error.downcast().unwrap_or_else(invalid))?.children;
        Ok(response)
    }

    fn dispatch(&mut self, api: &Api, query: &Query) -> Result<Element> {
        let name = query.get("StackName");
        let page = |list, mut members| {
            let token = query.page(&mut members, Some(PAGE_SIZE));
            let mut result = Element::member(&[("NextToken", &token.unwrap_or_default())]);
            result.entry(list).children = members;
            result
        };
        Ok(match query.get("Action") {
            "CreateChangeSet" => self.create_change_set(api, query)?,
            "DescribeChangeSet" => self.change_sets[self.change_set(query)?].describe(),
            "DescribeEvents" => page("OperationEvents", self.change_sets[self.change_set(query)?].errors.clone()),
            "ExecuteChangeSet" => self.execute(query)?,
            "DeleteChangeSet" => {
                if let Ok(index) = self.change_set(query) {
                    self.change_sets.remove(index);
                }
                Element::default()
            }
            "ListChangeSets" => {
                let id = &self.stack(name)?.id;
                page(
                    "Summaries",
                    self.change_sets.iter().filter(|set| set.stack_id == *id).map(ChangeSet::describe).collect(),
                )
            }
            "DescribeStacks" if name.is_empty() => {
                let live = self.stacks.iter().filter(|stack| stack.status != "DELETE_COMPLETE");
                page("Stacks", live.map(Stack::describe).collect())
            }
            "DescribeStacks" => page("Stacks", vec![self.stack(name)?.describe()]),
            "DescribeStackEvents" => page("StackEvents", self.stack(name)?.events.iter().rev().cloned().collect()),
            "ListStackResources" => {
                let Stack { resources, events, .. } = self.stack(name)?;
                let latest = |id: &str| events.iter().rfind(|event| event.text("LogicalResourceId") == id).cloned();
                page(
                    "StackResourceSummaries",
                    resources.iter().filter_map(|resource| latest(&resource.logical_id)).collect(),
                )
            }
            "GetTemplate" => Element::member(&[("TemplateBody", &self.stack(name)?.revision.body)]),
            "DeleteStack" => self.delete(name)?,
            action => bail!("the test cloud does not support {action}"),
        })
    }

    /// A deleted stack is found only by its id.
    fn position(&self, name: &str) -> Result<usize> {
        let matches = |stack: &Stack| stack.id == name || (stack.name == name && stack.status != "DELETE_COMPLETE");
        self.stacks.iter().position(matches).with_context(|| format!("Stack with id {name} does not exist"))
    }

    fn stack(&self, name: &str) -> Result<&Stack> {
        Ok(&self.stacks[self.position(name)?])
    }

    fn change_set(&self, query: &Query) -> Result<usize, ApiError> {
        let name = query.get("ChangeSetName");
        let stack_id = self.stack(query.get("StackName")).map_or("", |stack| &stack.id);
        let found =
            self.change_sets.iter().position(|set| set.id == name || (set.name == name && set.stack_id == stack_id));
        let message = format!("ChangeSet [{name}] does not exist");
        found.ok_or_else(|| ApiError::new("cloudformation", 404, "ChangeSetNotFound", &message))
    }

    fn create_change_set(&mut self, api: &Api, query: &Query) -> Result<Element> {
        let (stack_name, name) = (query.get("StackName"), query.get("ChangeSetName"));
        let mut revision = change_set::revision(api, query)?;

        // An empty list removes the stack's tags, and an absent one keeps them.
        if query.params.keys().any(|name| name.starts_with("Tags")) {
            let action = "cloudformation:TagResource";
            let is_denied = lock(&api.state).conditions.operator.denied_action.as_deref() == Some(action);
            ensure!(!is_denied, ApiError::new("cloudformation", 403, "AccessDenied", &format!("{action} is denied")));
        } else if let Ok(stack) = self.stack(stack_name) {
            revision.tags.clone_from(&stack.revision.tags);
        }

        let exists = format!("ChangeSet {name} already exists");
        ensure!(
            self.change_set(query).is_err(),
            ApiError::new("cloudformation", 400, "AlreadyExistsException", &exists)
        );
        self.serial += 1;
        match (query.get("ChangeSetType") == "CREATE", self.stack(stack_name).ok().map(|stack| stack.status)) {
            (true, None) => self.stacks.push(Stack::new(stack_name, self.serial)),
            (true, Some("REVIEW_IN_PROGRESS"))
            | (false, Some("CREATE_COMPLETE" | "UPDATE_COMPLETE" | "UPDATE_ROLLBACK_COMPLETE")) => {}
            (true, Some(_)) => {
                bail!("Stack [{stack_name}] already exists and cannot be created again with the changeSet [{name}].")
            }
            (false, None | Some("REVIEW_IN_PROGRESS")) => bail!("Stack [{stack_name}] does not exist"),
            (false, Some(status)) => bail!("Stack:{stack_name} is in {status} state and can not be updated."),
        }
        let id = arn("cloudformation", &format!("changeSet/{name}/{}", self.serial));
        let mut set = ChangeSet::new(id, name, self.stack(stack_name)?, revision)?;
        if let Some(logical_id) = &lock(&api.state).conditions.invalid_resource {
            set.invalidate(logical_id);
        }
        let result = Element::member(&[("Id", &set.id), ("StackId", &set.stack_id)]);
        self.change_sets.push(set);
        Ok(result)
    }

    fn execute(&mut self, query: &Query) -> Result<Element> {
        let set = &self.change_sets[self.change_set(query)?];
        let message = format!("ChangeSet [{}] cannot be executed in its current status of [FAILED]", set.id);
        let failed = || ApiError::new("cloudformation", 400, "InvalidChangeSetStatus", &message);
        let (revision, index) = (set.revision.clone().ok_or_else(failed)?, self.position(&set.stack_id)?);
        let stack = &mut self.stacks[index];
        stack.begin(
            if stack.status == "REVIEW_IN_PROGRESS" { "CREATE_IN_PROGRESS" } else { "UPDATE_IN_PROGRESS" },
            revision,
        );
        self.change_sets.retain(|set| set.stack_id != stack.id);
        Ok(Element::default())
    }

    fn delete(&mut self, name: &str) -> Result<Element> {
        if let Ok(index) = self.position(name) {
            let stack = &mut self.stacks[index];
            let is_updating = stack.status.starts_with("UPDATE") && stack.status.ends_with("IN_PROGRESS");
            ensure!(!is_updating, "Stack [{name}] cannot be deleted while in status {}", stack.status);
            stack.enter("DELETE_IN_PROGRESS", "User Initiated");
            self.change_sets.retain(|set| set.stack_id != stack.id);
        }
        Ok(Element::default())
    }
}
