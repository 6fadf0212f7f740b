//! The controllers as targets of the API's load balancer, and the checks of their health.

use super::health;
use super::world::{Controller, Problem, World};
use crate::code::Code;
use crate::support::progress;
use control_plane_aws::{Aws, AwsError, ErrorKind};
use control_plane_stack::ApiLoadBalancerOutputs;
use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;

#[derive(Clone, Debug, Default)]
pub(crate) struct ApiTargets {
    pub(super) target_group_arn: String,
    pub(super) states: BTreeMap<IpAddr, TargetState>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TargetState {
    Unregistered,
    Initial,
    Healthy,
    Unhealthy,
    Draining,
}

impl TargetState {
    fn parse(state: &str) -> Self {
        match state {
            // AWS may list a target as unused once it has been drained.
            "unused" => Self::Unregistered,
            "initial" => Self::Initial,
            "healthy" => Self::Healthy,
            "draining" => Self::Draining,
            _ => Self::Unhealthy,
        }
    }

    pub(crate) fn is_registered(self) -> bool {
        !matches!(self, Self::Unregistered | Self::Draining)
    }
}

impl fmt::Display for TargetState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unregistered => "not registered",
            Self::Initial => "being registered",
            Self::Healthy => "healthy",
            Self::Unhealthy => "unhealthy",
            Self::Draining => "draining",
        })
    }
}

impl ApiTargets {
    pub(crate) async fn read(aws: &Aws, balancer: &ApiLoadBalancerOutputs) -> Result<Self, AwsError> {
        let listed = Box::pin(aws.target_health(&balancer.target_group_arn)).await?;
        let states = listed.iter().filter_map(|(id, state)| Some((id.parse().ok()?, TargetState::parse(state))));
        Ok(Self { target_group_arn: balancer.target_group_arn.clone(), states: states.collect() })
    }

    /// Returns the observed targets, or `None` if the API has no load balancer.
    pub(crate) fn of(world: &World) -> Result<Option<&Self>, Problem> {
        world.api_targets.as_ref().map(Result::as_ref).transpose().map_err(|error| {
            let message = format!("cannot read the health of the API load balancer's targets: {error}");
            Problem::new(Code::AwsRequestFailed, message, "fix the reported cause, then run the command again")
        })
    }

    pub(crate) fn state(&self, address: IpAddr) -> TargetState {
        self.states.get(&address).copied().unwrap_or(TargetState::Unregistered)
    }

    pub(crate) fn healthy_count(&self) -> usize {
        self.states.values().filter(|state| **state == TargetState::Healthy).count()
    }

    /// Checks that the load balancer sends new connections to a controller.
    pub(crate) fn check(&self, controller: &Controller) -> Result<(), Problem> {
        let state = self.state(controller.address);
        if state == TargetState::Healthy {
            return Ok(());
        }

        let message = format!("the API load balancer's target {controller} is {state}");
        let hint = if state.is_registered() {
            self.hint()
        } else {
            "unless a roll is replacing this controller, register it with `control-plane up`".into()
        };
        Err(Problem::new(Code::ApiTargetUnhealthy, message, hint))
    }

    pub(crate) fn hint(&self) -> String {
        format!("see `aws elbv2 describe-target-health --target-group-arn {}`", self.target_group_arn)
    }
}

/// Lists the healthy controllers that the load balancer does not use. The others are reported as controllers.
pub(crate) fn problems(world: &World) -> Vec<Problem> {
    let healthy = world.controllers.iter().filter(|controller| health::controller(world, controller).is_ok());
    match ApiTargets::of(world) {
        Ok(Some(targets)) => healthy.filter_map(|controller| targets.check(controller).err()).collect(),
        Ok(None) => Vec::new(),
        Err(problem) => vec![problem],
    }
}

/// Returns whether a target was registered or deregistered. A denial is a warning, because the operator's policy may
/// be older than the load balancer.
pub(crate) fn was_allowed(result: Result<(), AwsError>) -> Result<bool, AwsError> {
    match result {
        Ok(()) => Ok(true),
        Err(error) if error.kind == ErrorKind::Denied => {
            progress::line(&format!(
                "warning: requests through the API load balancer may fail: {error}; allow the action, then run \
                 `control-plane up`"
            ));
            Ok(false)
        }
        Err(error) => Err(error),
    }
}
