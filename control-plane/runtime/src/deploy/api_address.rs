//! Chooses the address of the API in kubeconfigs.
//!
//! A cluster's load balancer is *active* once `up` has found its name in the certificates of all controllers. That is
//! recorded in Parameter Store, so that the choice stays the same while a controller is down. It cannot become false,
//! because the launch templates have the name for as long as the load balancer exists.

use crate::deploy::deployed::{Admin, Deployed, Target};
use crate::deploy::kubeconfig::Endpoint;
use anyhow::Result;
use control_plane_stack::ApiLoadBalancerOutputs;
use e2d_terminal::output;
use std::net::SocketAddr;

/// Among the outputs, so that `down` deletes it.
fn parameter(target: &Target) -> String {
    format!("{}/outputs/verified_api_name", target.names.secrets_path())
}

/// Returns the API's load balancer, if there is one and it is active.
pub async fn active_load_balancer(deployed: &Deployed) -> Result<Option<&ApiLoadBalancerOutputs>> {
    let Some(balancer) = &deployed.features.api_load_balancer else { return Ok(None) };

    let verified_name = deployed.target.aws.parameter(&parameter(&deployed.target)).await?;
    let is_active = verified_name.as_ref() == Some(&balancer.dns_name);
    Ok(is_active.then_some(balancer))
}

pub(crate) async fn activate(target: &Target, balancer: &ApiLoadBalancerOutputs) -> Result<()> {
    Ok(target.aws.set_parameter(&parameter(target), &balancer.dns_name).await?)
}

/// Points `endpoint` at the active load balancer, or else at the controllers. `reached` is where an API server has
/// responded.
pub async fn choose(
    endpoint: &mut Endpoint<'_>,
    deployed: &Deployed,
    admin: &Admin,
    reached: Option<SocketAddr>,
) -> Result<()> {
    if let Some(ApiLoadBalancerOutputs { url, .. }) = active_load_balancer(deployed).await? {
        // The controllers also admit the VPC and its peers, which the load balancer does not.
        let failure = if reached.is_some() { Box::pin(admin.probe_url(url)).await.err() } else { None };
        let Some(reason) = failure else {
            endpoint.server.clone_from(url);
            return Ok(());
        };

        output::note(&format!(
            "the API load balancer {url} does not answer this machine ({reason}), so kubectl will bypass it; check \
             that `api_access_cidrs` has this machine's address, and run the command again"
        ));
    }

    endpoint.choose_server(&deployed.outputs, reached).await;
    Ok(())
}
