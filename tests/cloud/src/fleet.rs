//! Auto Scaling groups of hundreds of instances that have no machine.
//!
//! moto is too slow for that many. It keeps such a group empty, and the emulator keeps its size and its instances.

use crate::autoscaling::{self, GROUP_NAME};
use crate::instance::Action;
use crate::launch::Launch;
use crate::moto::Moto;
use crate::query::{ApiError, Query};
use crate::resource::{items, scalar};
use crate::state::State;
use crate::{Cloud, Element, Instance, Lifecycle, lock};
use anyhow::{Context as _, Result, ensure};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Mutex;
use std::time::Duration;

const SIZES: [&str; 3] = ["MinSize", "MaxSize", "DesiredCapacity"];
/// No packet is routed to these addresses.
const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 79, 0, 1);
/// Stands for the termination handler, which completes the hook.
const HOOK_DELAY: Duration = Duration::from_secs(1);
const MAX_PROTECTED_PER_REQUEST: usize = 50;

#[derive(Clone, Default)]
pub(crate) struct Fleet {
    min: usize,
    max: usize,
    desired: usize,
    protected: BTreeSet<String>,
    zones: Vec<String>,
    termination_hooks: Vec<Action>,
}

impl Cloud {
    /// Makes a stack's empty group launch instances without machines from now on.
    pub fn simulate_group(&self, name: &str) -> Result<()> {
        let moto = &mut *lock(&self.api.moto);
        ensure!(autoscaling::capacity(moto, name)? == 0, "{name} already has instances");
        let zones = autoscaling::zones(moto, name)?;
        let termination_hooks = autoscaling::actions(moto, name, autoscaling::TERMINATING)?;

        let mut state = lock(&self.api.state);
        let max = scalar(&state.groups.get(name).context("no stack has this group")?["MaxSize"]).parse()?;
        state.fleets.insert(name.into(), Fleet { max, zones, termination_hooks, ..Fleet::default() });
        Ok(())
    }
}

/// Applies a request that scales a simulated group. Returns `None` for any other request.
pub(crate) fn call(moto: &mut Moto, shared: &Mutex<State>, query: &Query) -> Result<Option<Element>> {
    let mut state = lock(shared);
    let id = query.get("InstanceId");
    let instance = state.instances.iter().find(|instance| instance.id == id && instance.is_active());
    let name = instance.map_or(query.get(GROUP_NAME), |instance| &instance.group).to_owned();
    let Some(mut fleet) = state.fleets.get(&name).cloned() else { return Ok(None) };

    match query.get("Action") {
        "SetDesiredCapacity" | "UpdateAutoScalingGroup" => fleet.resize(query)?,
        "SetInstanceProtection" => fleet.set_protection(query)?,
        "TerminateInstanceInAutoScalingGroup" => {
            let decrement = usize::from(query.get("ShouldDecrementDesiredCapacity") == "true");
            fleet.set_desired(fleet.desired.saturating_sub(decrement))?;
            fleet.terminate(state.instance(id)?);
        }
        _ => return Ok(None),
    }
    fleet.scale(&name, &mut state)?;
    state.fleets.insert(name, fleet);
    drop(state);

    if query.params.contains_key("LaunchTemplate.Version") {
        let mut without_sizes = query.clone();
        without_sizes.params.retain(|name, _| !SIZES.contains(&name.as_str()));
        moto.call(&without_sizes)?;
    }
    Ok(Some(query.response(&[])))
}

impl Fleet {
    fn resize(&mut self, query: &Query) -> Result<()> {
        let [min, max, desired] = SIZES.map(|name| query.get(name).parse().ok());
        self.min = min.unwrap_or(self.min);
        self.max = max.unwrap_or(self.max);
        self.set_desired(desired.unwrap_or_else(|| self.desired.min(self.max).max(self.min)))
    }

    fn set_desired(&mut self, desired: usize) -> Result<()> {
        let message = format!("Desired capacity:{desired} must be between {} and {}", self.min, self.max);
        ensure!((self.min..=self.max).contains(&desired), ApiError::validation(&message));
        self.desired = desired;
        Ok(())
    }

    fn set_protection(&mut self, query: &Query) -> Result<()> {
        let ids = query.list("InstanceIds.member");
        ensure!(ids.len() <= MAX_PROTECTED_PER_REQUEST, ApiError::validation("Too many instance IDs"));

        if query.get("ProtectedFromScaleIn") == "true" {
            self.protected.extend(ids.into_iter().map(String::from));
        } else {
            self.protected.retain(|id| !ids.contains(&id.as_str()));
        }
        Ok(())
    }

    /// Launches instances, or terminates the oldest unprotected ones, until the group has its desired capacity.
    fn scale(&self, name: &str, state: &mut State) -> Result<()> {
        let active: Vec<_> = state.instances.iter_mut().filter(|one| one.group == name && one.is_active()).collect();
        let count = active.len();

        let unprotected = active.into_iter().filter(|instance| !self.protected.contains(&instance.id));
        for instance in unprotected.take(count.saturating_sub(self.desired)) {
            self.terminate(instance);
        }

        for _ in count..self.desired {
            let serial = state.instances.len();
            let address = Ipv4Addr::from(FIRST_ADDRESS.to_bits() + u32::try_from(serial)?);
            let launch = Launch::for_group(name, state).context("the group has no launch template")?;
            state.instances.push(Instance {
                zone: self.zones[serial % self.zones.len()].clone(),
                kind: launch.instance_type().unwrap_or_default().into(),
                launch: Some(launch.into()),
                is_simulated: true,
                ..Instance::new(&format!("i-f{serial:016x}"), name, address, &state.conditions)
            });
        }
        Ok(())
    }

    fn terminate(&self, instance: &mut Instance) {
        let hooks = self.termination_hooks.iter().map(|hook| Action { timeout: HOOK_DELAY, ..hook.clone() });
        instance.actions = hooks.collect();
        instance.lifecycle = Lifecycle::Terminating;
    }

    /// Corrects moto's description of the group.
    pub(crate) fn describe(&self, group: &mut Element) {
        for (name, size) in SIZES.into_iter().zip([self.min, self.max, self.desired]) {
            group.set(name, &size.to_string());
        }
        for member in &mut group.entry("Instances").children {
            let is_protected = self.protected.contains(member.text("InstanceId"));
            member.set("ProtectedFromScaleIn", &is_protected.to_string());
        }
    }
}

/// Returns a reservation with the simulated instances that match a `DescribeInstances` request, in any state.
pub(crate) fn reservation(state: &State, query: &Query) -> Element {
    let filters: Vec<(&str, Vec<&str>)> = (1..=query.params.len())
        .map(|n| (query.get(&format!("Filter.{n}.Name")), query.list(&format!("Filter.{n}.Value"))))
        .chain([("instance-id", query.list("InstanceId"))])
        .filter(|(_, values)| !values.is_empty())
        .collect();

    let mut reservation = Element::new("item", &[("reservationId", "r-fleet")]);
    for instance in state.instances.iter().filter(|instance| instance.is_simulated) {
        if filters.iter().all(|(name, values)| matches_filter(instance, name, values)) {
            let item = Element::new("item", &[("instanceId", &instance.id), ("instanceType", &instance.kind)]);
            reservation.entry("instancesSet").children.push(item);
        }
    }
    reservation
}

fn matches_filter(instance: &Instance, name: &str, values: &[&str]) -> bool {
    match name {
        "instance-state-name" => true,
        "instance-id" => values.contains(&instance.id.as_str()),
        _ => {
            let mut tags = instance.launch.iter().flat_map(|launch| items(&launch.group["Tags"]));
            tags.any(|tag| {
                name.strip_prefix("tag:") == tag["Key"].as_str() && values.contains(&&*scalar(&tag["Value"]))
            })
        }
    }
}
