//! Read-only checks of a deployed cluster. `docs/kubernetes/verify-your-account.md` maps them to what emulators cannot confirm.

mod account;
mod api_load_balancer;
mod check;
mod network_policy;
mod pod_identity;
mod running;
mod service_balancers;
mod services;
mod workers;

pub(crate) use check::Skipped;
pub use check::{Check, Outcome};

use crate::deploy::deployed::Deployed;
use crate::deploy::maintenance::{Clients, World, health, skew};
use crate::deploy::service_balancers::is_deployed;
use crate::deploy::status::unfinished;
use anyhow::Result;

/// Runs every check, and reports each as it completes.
pub async fn run(deployed: &Deployed, report: &mut impl FnMut(Check)) {
    let target = &deployed.target;
    let mut check = |name, result| report(Check::new(name, result));
    check("stack", account::stack(deployed));
    check("bucket", Box::pin(account::bucket(target)).await);
    check("key", Box::pin(account::key(target)).await);
    check("pod-security", account::pod_security(target));
    let observed = async {
        let clients = Clients::new(deployed).await?;
        anyhow::Ok((clients.observe().await?, target.operations().read().await?.record, clients))
    };
    let (world, record, clients) = match Box::pin(observed).await {
        Ok(observed) => observed,
        Err(error) => return check("cluster", Err(error)),
    };
    check("operations", unfinished(&world, &record).map_err(Into::into));
    check("configuration", account::configuration(deployed, &world));
    check("groups", Box::pin(account::groups(target, &world)).await);
    check("node-groups", Box::pin(workers::node_groups(target, &world, &record)).await);
    if world.is_scaled_to_zero() {
        return check("cluster", Err(Skipped("the controllers are scaled to zero").into()));
    }
    Box::pin(check_running(&clients, &world, &mut check)).await;
}

async fn check_running(clients: &Clients, world: &World, check: &mut impl FnMut(&'static str, Result<()>)) {
    let deployed = &clients.deployed;
    check("instances", Box::pin(account::instances(&deployed.target, world)).await);
    check("controllers", world.controllers.iter().try_for_each(|one| Ok(health::controller(world, one)?)));
    let members = world.controllers.iter().try_for_each(|one| health::e2d(one, false));
    check("etcd", health::quorum(world).and(members).map_err(Into::into));
    check("backups", health::backups(world).map_err(Into::into));
    check("dns", running::dns(&deployed.outputs).await);
    check("api-address", Box::pin(api_load_balancer::check(clients, world)).await);
    check("routes", Box::pin(running::routes(deployed, world)).await);
    match clients.admin.client().await {
        Ok(client) => {
            check("versions", skew::check(world, &world.target_version).map_err(Into::into));
            check("workers", workers::nodes(world));
            check("load-balancer", workers::targets(world));
            if is_deployed(&deployed.outputs) {
                check("services", Box::pin(service_balancers::serving(deployed, &client)).await);
                check("service-orphans", Box::pin(service_balancers::orphans(deployed, &client)).await);
            } else {
                check("services", services::check(&client).await);
            }
            check("kubelets", running::kubelets(&client, world).await);
            check("network-policy", network_policy::check(&client).await);
            check("addons", running::addons(&client).await);
            check("pod-identity", Box::pin(pod_identity::check(&client)).await);
        }
        Err(error) => check("api", Err(error)),
    }
}
