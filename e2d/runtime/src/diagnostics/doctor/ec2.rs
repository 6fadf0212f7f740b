//! Checks of IMDS, peer discovery, lifecycle hooks and their IAM permissions.

use super::{Checks, grant};
use crate::config::RunConfig;
use crate::config::discovery::{Discovery, Hooks};
use crate::node::ec2::Session;
use e2d_ec2::{Client, Error, GroupMembership, Identity, Transition};
use std::net::SocketAddr;

/// The name of a hook that does not exist. AWS evaluates IAM before the name, so a call with it only tests the
/// permission.
const NO_HOOK: &str = "doctor-permission-probe";

/// Adds the EC2 checks of `e2d doctor`: instance metadata, IAM permissions, lifecycle hooks and peer discovery. Each
/// permission is tested by making the call.
///
/// Returns the gossip addresses of the discovered instances; none if discovery is not configured or fails.
pub(super) async fn run(checks: &mut Checks, config: &RunConfig) -> Vec<SocketAddr> {
    let Some(method) = config.cluster.discovery() else { return vec![] };
    let session = Session::new(&config.site.aws);

    let identity = session.identity().await;
    let detail = identity.as_ref().map(|Identity { instance_id, account_id, availability_zone, .. }| {
        format!("{instance_id} in {availability_zone}, account {account_id}")
    });
    checks.result(
        "instance metadata",
        detail,
        "run on EC2 with the metadata endpoint enabled; in a container, set the hop limit to 2",
    );
    let Ok(identity) = identity else { return vec![] };
    let Ok(client) = session.client().await else { return vec![] };

    let this_instance = std::slice::from_ref(&identity.instance_id);
    let mut can_discover = true;
    // If this instance's zone is impaired, describing it fails whatever the permissions. Discovery of the other
    // instances then decides the permission check.
    let described = client.lookup(this_instance).await;
    let may_be_zone_outage = described.as_ref().is_err_and(Error::may_be_zonal);
    if !may_be_zone_outage {
        can_discover = record_permission(checks, "ec2:DescribeInstances", described.clone()).is_some();
    }

    if let Discovery::Tags(tags) = method {
        match client.tagged_ids(tags).await {
            Ok(_) => checks.ok("ec2:DescribeTags", "allowed"),
            Err(error) => {
                let detail = format!("{error}, so new instances cannot be discovered during a zone outage");
                checks.warn("ec2:DescribeTags", detail, &fix(&error));
            }
        }
    } else {
        // Any group name tests the permission, so the instance ID serves as one.
        can_discover &=
            record_permission(checks, "autoscaling:DescribeAutoScalingGroups", client.groups(this_instance).await)
                .is_some();
    }

    let has_hooks = config.health.hooks != Hooks::None;
    if has_hooks || *method == Discovery::OwnGroup {
        let member = record_permission(checks, "autoscaling:DescribeAutoScalingInstances", session.membership().await);
        if has_hooks && let Some(member) = member.flatten() {
            Box::pin(hooks(checks, client, &member, &config.health.hooks)).await;
        }
    }

    let addresses = if can_discover { Box::pin(discovery(checks, &session, method, config)).await } else { vec![] };
    if may_be_zone_outage {
        let result = if addresses.is_empty() { described.map(drop) } else { Ok(()) };
        record_permission(checks, "ec2:DescribeInstances", result);
    }
    addresses
}

/// Records the result of an AWS call as the check of its IAM `action`. Returns the call's value if it succeeded.
fn record_permission<T>(checks: &mut Checks, action: &str, result: Result<T, Error>) -> Option<T> {
    checks.result(action, result.as_ref().map(|_| "allowed"), &result.as_ref().err().map_or_default(fix));
    result.ok()
}

fn fix(error: &Error) -> String {
    match error {
        Error::Denied(action) => grant(action),
        _ => {
            "check the instance profile and the route to the API (NAT gateway, VPC endpoint or HTTPS_PROXY)".to_owned()
        }
    }
}

/// Runs peer discovery once, and records as a check whether it finds enough instances for the cluster. Returns the
/// gossip addresses of those that it found, even if the check does not pass.
async fn discovery(checks: &mut Checks, session: &Session, method: &Discovery, config: &RunConfig) -> Vec<SocketAddr> {
    let discovered = match session.discover(method).await {
        Ok(discovered) => discovered,
        Err(error) => {
            checks.fail("discovery", error.to_string(), &fix(&error));
            return vec![];
        }
    };

    let count = discovered.instances.len();
    let size = config.cluster.size().voters();
    let detail = format!("{count} running instances for a cluster of {size}");
    if !discovered.problems.is_empty() {
        checks.fail(
            "discovery",
            discovered.problems.join("; "),
            "check --peer-discovery, and the account of the credentials",
        );
    } else if let Some(error) = discovered.unresolved.values().next() {
        let ids: Vec<&str> = discovered.unresolved.keys().map(String::as_str).collect();
        let detail = format!("{detail}; EC2 cannot describe {}: {error}", ids.join(", "));
        checks.warn("discovery", detail, "check the AWS Health Dashboard for an outage of their zone");
    } else if count < size {
        checks.warn("discovery", detail, "raise the desired capacity, or check --peer-discovery");
    } else {
        checks.ok("discovery", detail);
    }

    discovered.addresses(config.network.gossip()).collect()
}

/// Checks that this instance may complete lifecycle hooks, and that its Auto Scaling group has the `selected` ones.
///
/// A missing hook that `--lifecycle-hooks` names is a failure. Having no launch or no termination hook is a warning.
async fn hooks(checks: &mut Checks, client: &Client, member: &GroupMembership, selected: &Hooks) {
    // These calls name a hook that does not exist, so they change nothing. AWS evaluates IAM first, so a validation
    // error proves that the call is allowed.
    let probe = |result: Result<bool, Error>| match result {
        Err(error) if error.has_code("ValidationError") => Ok(false),
        other => other,
    };
    record_permission(checks, "autoscaling:CompleteLifecycleAction", probe(client.complete(member, NO_HOOK).await));
    record_permission(
        checks,
        "autoscaling:RecordLifecycleActionHeartbeat",
        probe(client.heartbeat(member, NO_HOOK).await),
    );

    let described = client.hooks(&member.group).await;
    let Some(hooks) = record_permission(checks, "autoscaling:DescribeLifecycleHooks", described) else {
        return;
    };
    if let Hooks::Named(names) = selected {
        for name in names.iter().filter(|name| !hooks.iter().any(|hook| hook.name == **name)) {
            checks.fail(
                "lifecycle hooks",
                format!("group {} has no hook {name:?}", member.group),
                "correct --lifecycle-hooks",
            );
        }
    }

    for (name, transition, risk) in [
        ("launch hook", Transition::Launch, "an instance refresh can lose quorum"),
        ("termination hook", Transition::Termination, "the last delta depends on a clean shutdown"),
    ] {
        let hook = hooks.iter().find(|hook| hook.transition == transition && selected.includes(&hook.name));
        if let Some(hook) = hook {
            checks.ok(name, &hook.name);
        } else {
            let fix = "add a hook whose name contains `e2d-launch` or `e2d-terminate`, or list an existing hook in \
                --lifecycle-hooks";
            checks.warn(name, format!("group {} has no {name} for e2d, so {risk}", member.group), fix);
        }
    }
}
