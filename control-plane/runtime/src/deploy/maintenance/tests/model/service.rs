//! A Service's load balancer and its controller. It panics if a roll would break connections.

use super::Model;
use crate::deploy::service_balancers::ServiceTargets;
use std::collections::BTreeMap;

/// Ticks that a target stays `initial` or `draining`.
const TRANSITION_TICKS: i64 = 8;

#[derive(Clone, Default)]
pub(crate) struct Service {
    pub(crate) is_controller_down: bool,
    /// The state of each target, and when it began.
    targets: BTreeMap<String, (&'static str, i64)>,
}

impl Model {
    pub(crate) fn with_service(mut self) -> Self {
        self.service = Some(Service::default());
        self.settle();
        self
    }

    pub(super) fn exclude(&mut self, names: &[String]) {
        let targets = &self.service.as_ref().unwrap().targets;
        let healthy: Vec<_> = targets.keys().filter(|id| targets[*id].0 == "healthy").collect();
        assert!(healthy.is_empty() || healthy.iter().any(|id| !names.contains(id)), "no healthy target is left");

        self.nodes.iter_mut().for_each(|node| node.is_excluded |= names.contains(&node.name));
    }

    pub(super) fn assert_deregistered(&self, id: &str) {
        assert_eq!(self.service.as_ref().and_then(|service| service.targets.get(id)), None, "{id} is a target");
    }

    pub(super) fn publish_service_targets(&mut self) {
        let Some(Service { is_controller_down, targets }) = &mut self.service else { return };

        for node in self.nodes.iter().filter(|node| node.zone.is_some()) {
            let is_wanted = node.is_ready && !node.is_excluded;
            let (state, since) = targets.get(&node.name).copied().unwrap_or(("absent", 0));
            let is_due = self.now >= since + TRANSITION_TICKS;

            let next = match state {
                "initial" if is_due => "healthy",
                "draining" if is_due => "absent",
                _ if *is_controller_down => continue,
                "absent" if is_wanted => "initial",
                "initial" | "healthy" if !is_wanted => "draining",
                _ => continue,
            };
            targets.insert(node.name.clone(), (next, self.now));
        }
        targets.retain(|_, (state, _)| *state != "absent");

        let states = targets.iter().map(|(id, (state, _))| (id.clone(), (*state).into())).collect();
        self.world.service_targets =
            Ok(vec![ServiceTargets { service: "shop/web".into(), states, has_node_selector: false }]);
    }
}
