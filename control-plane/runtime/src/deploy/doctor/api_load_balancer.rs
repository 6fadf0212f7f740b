//! The check of the API's load balancer.

use super::check::{Skipped, Warning, require};
use crate::code::Code;
use crate::deploy::api_address;
use crate::deploy::maintenance::api_targets::ApiTargets;
use crate::deploy::maintenance::{Clients, World};
use anyhow::{Result, bail};

/// Checks that every controller is a healthy target, that kubeconfigs use the load balancer, and that it answers.
pub(super) async fn check(Clients { deployed, admin, .. }: &Clients, world: &World) -> Result<()> {
    let is_wanted = deployed.target.cluster.api_load_balancer.is_some();
    require(
        is_wanted == deployed.features.api_load_balancer.is_some(),
        "`api_load_balancer` differs between the cluster file and AWS".into(),
        "review `control-plane plan`, then run `control-plane up`",
    )?;

    let targets = ApiTargets::of(world)?.ok_or(Skipped("the API has no load balancer"))?;
    world.controllers.iter().try_for_each(|controller| targets.check(controller))?;

    let Some(balancer) = api_address::active_load_balancer(deployed).await? else {
        bail!(Warning {
            message: "the kubeconfigs do not use the API load balancer yet",
            hint: "run `control-plane roll`, then `control-plane up`",
        });
    };

    admin.probe_url(&balancer.url).await.map_err(|reason| {
        let error = Code::ClusterCheckFailed.error(format!("{} does not answer this machine: {reason}", balancer.url));
        error.hint("add this machine's address to `api_access_cidrs`, and run `control-plane up`").into()
    })
}
