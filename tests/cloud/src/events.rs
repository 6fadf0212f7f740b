//! Delivers lifecycle actions to SQS through moto's `EventBridge`, which matches them against the stacks' rules.
//!
//! Only the termination handler reads the queues, so they exist only in an enforced VPC.

use crate::api::Api;
use crate::autoscaling::TERMINATING;
use crate::state::State;
use crate::{Lifecycle, lock};
use anyhow::Result;
use serde_json::{Value, json};
use std::time::Duration;

/// moto serves one request at a time, so a long poll becomes a short one after this delay.
const POLL_DELAY: Duration = Duration::from_secs(1);

pub(crate) fn create_queue(api: &Api, name: &str) -> Result<()> {
    call(api, "sqs:CreateQueue", &json!({"QueueName": name}))
}

pub(crate) fn create_rule(api: &Api, name: &str, properties: &Value) -> Result<()> {
    call(api, "events:PutRule", &json!({"Name": name, "EventPattern": properties["EventPattern"].to_string()}))?;
    call(api, "events:PutTargets", &json!({"Rule": name, "Targets": properties["Targets"]}))
}

fn call(api: &Api, operation: &str, body: &Value) -> Result<()> {
    let is_enforced = lock(&api.state).is_vpc_enforced;
    if is_enforced { lock(&api.moto).call_json(operation, body).map(drop) } else { Ok(()) }
}

/// Handles an SQS request.
pub(crate) async fn call_queue(api: &Api, operation: &str, mut body: Value) -> Result<Value> {
    if let Some(wait) = body.get_mut("WaitTimeSeconds") {
        *wait = 0.into();
        tokio::time::sleep(POLL_DELAY).await;
    }
    let response = tokio::task::block_in_place(|| lock(&api.moto).call_json(operation, &body))?;
    Ok(if response.is_null() { json!({}) } else { response })
}

/// Returns a `PutEvents` request for each termination lifecycle action that has started since the last call.
pub(crate) fn take_new(State { instances, is_vpc_enforced, .. }: &mut State) -> Vec<Value> {
    let mut requests = Vec::new();
    for instance in instances.iter_mut().filter(|one| *is_vpc_enforced && one.lifecycle == Lifecycle::TerminatingWait) {
        for action in instance.actions.iter_mut().filter(|action| !action.is_published) {
            action.is_published = true;
            let detail = json!({
                "LifecycleActionToken": "87654321-4321-4321-4321-210987654321",
                "AutoScalingGroupName": instance.group,
                "LifecycleHookName": action.hook,
                "EC2InstanceId": instance.id,
                "LifecycleTransition": TERMINATING,
            });
            requests.push(json!({"Entries": [{
                "Source": "aws.autoscaling",
                "DetailType": "EC2 Instance-terminate Lifecycle Action",
                "Detail": detail.to_string(),
            }]}));
        }
    }
    requests
}
