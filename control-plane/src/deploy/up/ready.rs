//! Waits for the API servers, and explains why one is not ready.

use crate::code::Code;
use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::poll::Poll;
use anyhow::Result;
use control_plane_aws::{Aws, Group};
use control_plane_stack::Controller;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

/// Why a controller is not ready.
struct Diagnosis {
    status: String,
    hint: String,
    /// Whether a roll will replace the instance anyway.
    is_outdated: bool,
}

/// Waits for all controllers that run the current launch template, and for at least one. Returns a ready one's address.
pub(crate) async fn wait_for_api(deployed: &Deployed, admin: &Admin, timeout: Duration) -> Result<IpAddr> {
    let mut poll = Poll::new(Code::ApiUnreachable, timeout).at_least(Duration::from_secs(1));
    let controllers = &deployed.outputs.controllers;
    loop {
        let groups = deployed.groups().await?;
        let (mut ready, mut waiting) = (None, Vec::new());
        for controller in controllers {
            let group = groups.iter().find(|group| group.name == controller.group);
            match diagnose(&deployed.target.aws, admin, controller, group).await? {
                Some(diagnosis) => waiting.push(diagnosis),
                None => ready = ready.or(Some(controller.address)),
            }
        }
        if let Some(address) = ready.filter(|_| waiting.iter().all(|one| one.is_outdated)) {
            return Ok(address);
        }
        let details: Vec<&str> = waiting.iter().map(|one| one.status.as_str()).collect();
        let status =
            format!("waiting for {} of {} API servers: {}", waiting.len(), controllers.len(), details.join("; "));
        let hint = waiting.into_iter().min_by_key(|one| one.is_outdated).map(|one| one.hint).unwrap_or_default();
        poll.wait(&status).await.map_err(|error| error.hint(hint))?;
    }
}

/// Returns whether the reachable API servers run different minor versions, as they do halfway through an upgrade.
pub(crate) async fn has_mixed_versions(deployed: &Deployed, admin: &Admin) -> Result<bool> {
    let mut minors = BTreeSet::new();
    for controller in &deployed.outputs.controllers {
        minors.extend(admin.client_at(controller.address)?.apiserver_version().await.map(|version| version.minor));
    }
    Ok(minors.len() > 1)
}

async fn diagnose(
    aws: &Aws,
    admin: &Admin,
    controller: &Controller,
    group: Option<&Group>,
) -> Result<Option<Diagnosis>> {
    let Some(instance) = group.and_then(Group::active).map(|instance| &instance.id) else {
        let name = &controller.group;
        let cause = aws.launch_failure(name).await?.map(|cause| format!(" ({cause})")).unwrap_or_default();
        let hint = format!("see `aws autoscaling describe-scaling-activities --auto-scaling-group-name {name}`");
        let status = format!("no instance in {}{cause}", controller.zone);
        return Ok(Some(Diagnosis { status, hint, is_outdated: false }));
    };
    let Err(reason) = admin.probe(controller.address).await else { return Ok(None) };
    let is_outdated = group.is_some_and(Group::is_outdated);
    Ok(Some(Diagnosis {
        hint: hint(instance, &reason, is_outdated),
        status: format!("{instance} at {reason}"),
        is_outdated,
    }))
}

fn hint(instance: &str, reason: &str, is_outdated: bool) -> String {
    let has_responded = ["refused", "readiness check", "HTTP", "certificate"].iter().any(|word| reason.contains(word));
    let cause = match (has_responded, is_outdated) {
        (false, _) => "check that this machine has a route to the controllers and is in `api_access_cidrs`",
        (true, false) => "the instance is reachable, so check its outbound access and `control-plane status`",
        (true, true) => {
            "the instances predate the current launch template; if the cluster has never been ready, run \
             `control-plane down --skip-final-snapshot` and then `up`"
        }
    };
    format!("{cause}. The boot log is in `aws ec2 get-console-output --latest --output text --instance-id {instance}`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hint_distinguishes_a_network_problem_from_a_failed_boot() {
        assert!(hint("i-1", "10.0.0.1: timed out", true).contains("api_access_cidrs"));
        assert!(hint("i-1", "10.0.0.1: Connection refused (os error 111)", false).contains("outbound access"));
        assert!(hint("i-1", "10.0.0.1: readiness check etcd failed", true).contains("predate"));
    }
}
