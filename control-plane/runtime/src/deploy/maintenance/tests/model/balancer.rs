//! The API's load balancer in the model. Registration outlasts a boot, and a target gets connections while it drains.

use super::{BOOT_TICKS, Model};
use crate::deploy::maintenance::api_targets::{ApiTargets, TargetState};
use std::collections::BTreeMap;
use std::net::IpAddr;

const REGISTRATION_TICKS: i64 = 3 * BOOT_TICKS;
const DEREGISTRATION_TICKS: i64 = 3;

#[derive(Clone, Default)]
pub(in crate::deploy::maintenance::tests) struct Balancer {
    /// The last change of each target, which is `Initial` or `Draining`, and the tick at which it is complete.
    changes: BTreeMap<IpAddr, (TargetState, i64)>,
}

impl Model {
    pub(in crate::deploy::maintenance::tests) fn with_balancer(size: u8) -> Self {
        let mut model = Self { balancer: Some(Balancer::default()), ..Self::new(size) };
        model.tick();
        model
    }

    pub(super) fn register(&mut self, address: IpAddr) {
        let change = (TargetState::Initial, self.now + REGISTRATION_TICKS);
        self.balancer.as_mut().unwrap().changes.insert(address, change);
    }

    pub(in crate::deploy::maintenance::tests) fn deregister(&mut self, address: IpAddr) {
        let change = (TargetState::Draining, self.now + DEREGISTRATION_TICKS);
        self.balancer.as_mut().unwrap().changes.insert(address, change);
    }

    pub(super) fn assert_no_connections(&self, instance: &str) {
        let Some(Ok(targets)) = &self.world.api_targets else { return };

        let controller = self.world.controllers.iter().find(|one| one.instance() == Some(instance)).unwrap();
        let state = targets.state(controller.address);
        assert!(!matches!(state, TargetState::Healthy | TargetState::Draining), "{controller} is {state}");
    }

    pub(super) fn publish_api_targets(&mut self) {
        let Some(balancer) = &self.balancer else { return };

        let mut targets = ApiTargets::default();
        for controller in &self.world.controllers {
            let state = match balancer.changes.get(&controller.address) {
                Some((state, end)) if self.now < *end => *state,
                Some((TargetState::Draining, _)) => continue,
                _ if controller.api.is_ok() => TargetState::Healthy,
                _ => TargetState::Unhealthy,
            };
            targets.states.insert(controller.address, state);
        }
        self.world.api_targets = Some(Ok(targets));
    }
}
