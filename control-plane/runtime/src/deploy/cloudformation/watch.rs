//! Follows a stack operation, reports its progress and explains a failure.

use super::restriction;
use crate::code::Code;
use crate::deploy::poll::Poll;
use crate::support::progress::{self, Mode};
use anyhow::Result;
use control_plane_aws::{Aws, Stack, StackEvent, StackResource};
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) struct Watch<'a> {
    aws: &'a Aws,
    stack_id: String,
    last_event: Option<String>,
}

/// A stack and the events of the watched operation.
#[derive(Default)]
pub(super) struct Outcome {
    stack: Stack,
    events: Vec<StackEvent>,
}

impl<'a> Watch<'a> {
    pub(super) fn new(aws: &'a Aws, stack_id: String) -> Self {
        Self { aws, stack_id, last_event: None }
    }

    /// Ignores all events so far. Call it before starting an operation.
    pub(super) async fn skip_history(&mut self) -> Result<()> {
        self.new_events().await.map(drop)
    }

    pub(super) async fn follow(mut self, timeout: Duration) -> Result<Outcome> {
        let mut poll = Poll::new(Code::StackInProgress, timeout);
        let mut outcome = Outcome::default();
        while let Some(stack) = self.aws.stack(&self.stack_id).await? {
            outcome.stack = stack;
            for event in self.new_events().await? {
                if is_printed(&event, progress::mode()) {
                    progress::line(&line(&event));
                }
                outcome.events.push(event);
            }
            if outcome.is_final() {
                break;
            }
            let status = format!("waiting for stack {}, which is {}", outcome.stack.name, outcome.stack.status);
            // Plain lines have already named these resources.
            let pending = if progress::mode() == Mode::Live { outcome.pending() } else { Vec::new() };
            poll.wait_for_each(&status, &pending).await?;
        }
        Ok(outcome)
    }

    async fn new_events(&mut self) -> Result<Vec<StackEvent>> {
        let events = self.aws.stack_events(&self.stack_id, self.last_event.as_deref()).await?;
        if let Some(last) = events.last() {
            self.last_event = Some(last.id.clone());
        }
        Ok(events)
    }
}

impl Outcome {
    /// Right after a request the status can still be the previous operation's, so a new event must confirm it.
    fn is_final(&self) -> bool {
        let latest = self.events.iter().rfind(|event| event.is_of_stack());
        match self.stack.status.as_str() {
            "DELETE_COMPLETE" => true,
            status if status.ends_with("_IN_PROGRESS") => false,
            _ => latest.is_some_and(|event| event.resource.status == self.stack.status),
        }
    }

    /// Describes the resources that CloudFormation is working on.
    fn pending(&self) -> Vec<String> {
        let resources = self.events.iter().filter(|event| !event.is_of_stack()).map(|event| &event.resource);
        let latest: BTreeMap<_, _> = resources.map(|resource| (&resource.logical_id, resource)).collect();
        latest.into_values().filter(|resource| resource.status.ends_with("_IN_PROGRESS")).map(describe).collect()
    }

    /// Fails with the resources at fault unless the stack ended in the expected status.
    pub(super) fn require(&self, expected: &str) -> Result<()> {
        let Stack { name, status, reason, .. } = &self.stack;
        if status == expected {
            return Ok(());
        }
        let causes: Vec<String> = self.events.iter().filter(|event| is_cause(event)).map(line).collect();
        let causes = if causes.is_empty() { format!("  {reason}") } else { causes.join("\n") };
        let (code, retry) = match status.as_str() {
            "DELETE_FAILED" => (Code::StackDeleteFailed, "the command again to retry the deletion"),
            "UPDATE_ROLLBACK_COMPLETE" => (Code::StackRolledBack, "`control-plane up` again; the stack is unchanged"),
            "UPDATE_ROLLBACK_FAILED" => (Code::StackRolledBack, "`control-plane up` again to resume the rollback"),
            _ => (Code::StackRolledBack, "`control-plane up` again to recreate the stack"),
        };

        let remedy = self.events.iter().filter(|event| is_cause(event)).find_map(restriction::remedy);
        let remedy = remedy.unwrap_or("fix the cause");
        let error = code.error(format!("stack {name} is {status}:\n{causes}"));
        Err(error.hint(format!("{remedy}, then run {retry}")).into())
    }
}

/// Whether an event is a resource's own failure. The first failure cancels all other resources in progress.
fn is_cause(event: &StackEvent) -> bool {
    !event.is_of_stack() && event.resource.status.ends_with("_FAILED") && !event.reason.ends_with(" cancelled")
}

/// Whether an event gets a permanent line. With live lines, only failures and the stack's result do.
fn is_printed(event: &StackEvent, mode: Mode) -> bool {
    if mode == Mode::Live {
        return is_cause(event) || (event.is_of_stack() && !event.resource.status.ends_with("_IN_PROGRESS"));
    }
    // Each creation reports IN_PROGRESS a second time, with this reason.
    event.reason != "Resource creation Initiated"
}

fn describe(StackResource { logical_id, kind, status, .. }: &StackResource) -> String {
    format!("{status:<18} {logical_id} ({kind})")
}

fn line(event: &StackEvent) -> String {
    let separator = if event.reason.is_empty() { "" } else { ": " };
    format!("  {}{separator}{}", describe(&event.resource), event.reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    const STACK: &str = "AWS::CloudFormation::Stack";

    fn outcome(status: &str, events: &[[&str; 3]]) -> Outcome {
        let events = events.iter().map(|event| {
            let [kind, status, reason] = event.map(String::from);
            let resource = StackResource { logical_id: kind[..1].into(), kind, status, ..StackResource::default() };
            StackEvent { resource, reason, ..StackEvent::default() }
        });
        Outcome {
            stack: Stack { name: "s".into(), status: status.into(), ..Stack::default() },
            events: events.collect(),
        }
    }

    #[test]
    fn the_status_of_the_previous_operation_does_not_end_the_wait() {
        let (started, completed) = ([STACK, "UPDATE_IN_PROGRESS", ""], [STACK, "UPDATE_COMPLETE", ""]);
        assert!(!outcome("UPDATE_COMPLETE", &[]).is_final());
        assert!(!outcome("UPDATE_COMPLETE", &[started, ["Role", "UPDATE_COMPLETE", ""]]).is_final());
        assert!(outcome("UPDATE_COMPLETE", &[started, completed]).is_final());
    }

    #[test]
    fn a_terminal_shows_resources_in_progress_and_keeps_only_failures_and_the_result() {
        let events = [
            [STACK, "CREATE_IN_PROGRESS", ""],
            ["Role", "CREATE_IN_PROGRESS", ""],
            ["Queue", "CREATE_IN_PROGRESS", ""],
            ["Queue", "CREATE_IN_PROGRESS", "Resource creation Initiated"],
            ["Role", "CREATE_FAILED", "quota"],
            ["Queue", "CREATE_FAILED", "Resource creation cancelled"],
            [STACK, "ROLLBACK_COMPLETE", ""],
        ];
        assert_eq!(outcome("", &events[..5]).pending(), ["CREATE_IN_PROGRESS Q (Queue)"]);
        let all = outcome("", &events).events;
        let printed = |mode| (0..all.len()).filter(|index| is_printed(&all[*index], mode)).collect::<Vec<_>>();
        assert_eq!(printed(Mode::Live), [4, 6]);
        assert_eq!(printed(Mode::Plain), [0, 1, 2, 4, 5, 6]);
    }

    #[test]
    fn a_rollback_reports_the_cause_without_the_cancelled_resources() {
        let events = [["Role", "CREATE_FAILED", "quota"], ["Queue", "CREATE_FAILED", "Resource creation cancelled"]];
        let error = outcome("ROLLBACK_COMPLETE", &events).require("CREATE_COMPLETE").unwrap_err();
        assert_eq!(error.to_string(), "stack s is ROLLBACK_COMPLETE:\n  CREATE_FAILED      R (Role): quota");
    }
}
