//! Refuses settings that an existing cluster or its backups cannot move to.

use super::desired::Request;
use crate::cluster::versions::minor;
use crate::code::Code;
use crate::deploy::deployed::Deployed;
use crate::deploy::{maintenance, outputs};
use anyhow::Result;
use control_plane_aws::Group;
use control_plane_stack::{Config, Outputs};
use e2d_terminal::exit::Exit;

/// Refuses changes that would cut clients off from the running controllers before a roll could replace them.
pub(super) fn check_immutable(config: &Config, current: &Outputs) -> Result<()> {
    let settings = [
        ("service_cidr", current.service_cidr.clone(), config.service_cidr.to_string()),
        ("api_port", current.api_port.to_string(), config.api_port.to_string()),
        ("the API endpoint", current.endpoint.clone(), config.endpoint.clone()),
    ];
    let Some((name, old, new)) = settings.into_iter().find(|(_, old, new)| old != new) else { return Ok(()) };
    let error = Code::ChangeRefused.error(format!("cannot change {name} of a deployed cluster from {old} to {new}"));
    Err(error.hint("revert the change in the cluster file").exit(Exit::BadConfiguration).into())
}

/// Checks version skew before the launch templates change, because a group can launch from them at any time.
pub(super) async fn check_version(request: &Request, deployed: Option<&Deployed>, has_backups: bool) -> Result<()> {
    let new = &request.config.kubernetes_version;
    let old = match deployed {
        Some(deployed) => Some(deployed.outputs.kubernetes_version.clone()),
        None => outputs::last_version(&request.target).await?,
    };
    let Some(old) = old.filter(|old| !old.split('.').take(2).eq(new.split('.').take(2))) else { return Ok(()) };
    if let Some(deployed) = deployed
        && deployed.admin().await?.client().await.is_ok()
    {
        return maintenance::check_skew(deployed, new).await;
    }
    if !has_backups {
        return Ok(());
    }
    let message = format!("cannot go from Kubernetes {old} to {new}: no API server is reachable to check version skew");
    let hint = format!("start the cluster with `kubernetes_version: {old}` first, or pass --skip-version-check");
    Err(Code::VersionSkew.error(message).hint(hint).into())
}

/// Refuses a new node group while controllers that wait for a roll run an older minor version than its kubelets would.
pub(super) async fn check_new_node_groups(request: &Request, deployed: &Deployed, controllers: &[Group]) -> Result<()> {
    let mut groups = request.target.cluster.node_groups.iter();
    let new = groups.find(|group| !deployed.features.node_groups.contains_key(&group.name));
    let Some(group) = new.filter(|_| controllers.iter().any(Group::is_outdated)) else { return Ok(()) };
    let (admin, desired) = (deployed.admin().await?, &request.config.kubernetes_version);
    for controller in &deployed.outputs.controllers {
        let Ok(running) = admin.client_at(controller.address)?.apiserver_version().await else { continue };
        if running.minor.trim_end_matches('+').parse().ok() < minor(desired) {
            let message = format!("cannot add node_groups[{}] until all controllers run {desired}", group.name);
            let error = Code::VersionSkew.error(message).exit(Exit::BadConfiguration);
            return Err(error.hint("run `control-plane roll` first").into());
        }
    }
    Ok(())
}
