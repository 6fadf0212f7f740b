//! Instance refresh. There is no warm-up: a batch starts as soon as the previous batch's replacements are `InService`,
//! even if the instances they replace are still in their termination hook.

use crate::autoscaling::{GROUP_NAME, set_capacity, terminate};
use crate::query::{ApiError, Query};
use crate::state::State;
use crate::{Element, Instance, InstanceState, Lifecycle};
use anyhow::{Result, ensure};

pub(crate) struct Refresh {
    id: String,
    group: String,
    old: Vec<String>,
    launch_first: bool,
    batch: usize,
    done: bool,
}

impl Refresh {
    /// Advances the refresh, and returns the Auto Scaling calls to make now.
    pub(crate) fn step(&mut self, instances: &[Instance]) -> Vec<Query> {
        let active = || instances.iter().filter(|instance| instance.group == self.group && instance.is_active());
        if self.done || active().any(|instance| instance.lifecycle == Lifecycle::PendingWait) {
            return Vec::new();
        }
        let is_old = |instance: &&Instance| self.old.contains(&instance.id);
        self.done = instances.iter().filter(is_old).all(|instance| instance.state == InstanceState::Terminated);
        let batch: Vec<&Instance> = active().filter(is_old).take(self.batch).collect();
        if self.launch_first && !batch.is_empty() && active().count() <= self.old.len() {
            return vec![set_capacity(&self.group, self.old.len() + batch.len())];
        }
        batch.iter().map(|instance| terminate(&instance.id, self.launch_first)).collect()
    }
}

pub(crate) fn start(state: &mut State, query: &Query) -> Result<Element> {
    let group = query.get(GROUP_NAME);
    ensure!(
        state.refreshes.iter().all(|refresh| refresh.done || refresh.group != group),
        ApiError::new("autoscaling", 400, "InstanceRefreshInProgress", "An Instance Refresh is already in progress")
    );
    let min: usize = query.get("Preferences.MinHealthyPercentage").parse().unwrap_or(90);
    let max: usize = query.get("Preferences.MaxHealthyPercentage").parse().unwrap_or(100);
    ensure!(min <= 100 && (100..=min + 100).contains(&max), ApiError::validation("Healthy percentage out of range"));
    let old = state.instances.iter().filter(|instance| instance.group == group && instance.is_active());
    let old: Vec<String> = old.map(|instance| instance.id.clone()).collect();
    let batch = (old.len() * (max - min) / 100).max(1);
    let id = format!("refresh-{}", state.refreshes.len() + 1);
    let response = query.response(&[("InstanceRefreshId", &id)]);
    state.refreshes.push(Refresh { id, group: group.into(), old, launch_first: min == 100, batch, done: false });
    Ok(response)
}

pub(crate) fn describe(state: &State, query: &Query) -> Element {
    let refreshes = state.refreshes.iter().rev().filter(|refresh| refresh.group == query.get(GROUP_NAME));
    let members = refreshes.map(|refresh| {
        let status = if refresh.done { "Successful" } else { "InProgress" };
        Element::new("member", &[("InstanceRefreshId", &refresh.id), (GROUP_NAME, &refresh.group), ("Status", status)])
    });
    let mut response = query.response(&[]);
    response.entry("DescribeInstanceRefreshesResult/InstanceRefreshes").children = members.collect();
    response
}
