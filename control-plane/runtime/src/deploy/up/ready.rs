//! Waits for the API servers and the workers, and explains why one is not ready.

mod workers;

pub use workers::wait_for_workers;

use crate::code::Code;
use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::maintenance::health;
use crate::deploy::poll::Poll;
use anyhow::Result;
use control_plane_aws::{Aws, Group};
use control_plane_stack::Controller;
use e2d_terminal::exit::Exit;
use futures_util::future::try_join_all;
use ipnet::IpNet;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// An instance accepts or refuses connections within this many seconds of its launch, unless it is bare metal.
const NETWORK_UP_SECONDS: i64 = 300;
/// How long all controllers must have been unreachable before `up` blames this machine's network access.
const MIN_UNREACHABLE_TIME: Duration = Duration::from_secs(30);

/// The state of a controller whose API server is not ready.
#[derive(Debug, PartialEq, Eq)]
enum State {
    /// The group has no instance. Holds the error of the last launch.
    Missing(Option<String>),
    Unreachable,
    Booting,
    /// Something responds, but not with success.
    Unready,
}

/// Why a controller is not ready.
struct Diagnosis<'a> {
    controller: &'a Controller,
    state: State,
    instance: String,
    /// The error of the probe.
    reason: String,
    /// Whether a roll will replace the instance anyway.
    is_outdated: bool,
}

/// Waits until at least one API server is ready, as are those of all controllers on the current launch template. A roll
/// replaces the others anyway. Returns the private address of a ready controller.
///
/// Fails before `timeout` if no controller has ever answered although all have had time to start, which suggests that
/// this machine has no network access to them.
pub async fn wait_for_api(deployed: &Deployed, admin: &Admin, timeout: Duration) -> Result<IpAddr> {
    let mut poll = Poll::new(Code::ControllerBooting, timeout).at_least(Duration::from_secs(1));
    let controllers = &deployed.outputs.controllers;
    let api_access_cidrs = &deployed.target.cluster.api_access_cidrs;
    // Stays `None` after the first contact with any controller, even a refused connection.
    let mut unreachable_since = Some(Instant::now());

    loop {
        let groups = deployed.groups().await?;
        let diagnoses = controllers.iter().map(|controller| {
            let group = groups.iter().find(|group| group.name == controller.group);
            diagnose(&deployed.target.aws, admin, controller, group)
        });
        let diagnoses = try_join_all(diagnoses).await?;

        // A ready controller has no diagnosis.
        let ready = diagnoses.iter().position(Option::is_none).map(|index| controllers[index].address);
        let waiting: Vec<Diagnosis<'_>> = diagnoses.into_iter().flatten().collect();
        let only_outdated_remain = waiting.iter().all(|one| one.is_outdated);
        if let Some(address) = ready
            && only_outdated_remain
        {
            return Ok(address);
        }

        let has_contact =
            ready.is_some() || waiting.iter().any(|one| matches!(one.state, State::Booting | State::Unready));
        if has_contact {
            unreachable_since = None;
        }

        // Prefer the hint of an up-to-date controller.
        let hint = waiting.iter().min_by_key(|one| one.is_outdated).map_or_default(|one| one.hint(api_access_cidrs));
        let unreachable_error = |message: String| Code::ApiUnreachable.error(message).hint(&hint).exit(Exit::TryAgain);
        let stays_unreachable = unreachable_since.is_some_and(|since| since.elapsed() >= MIN_UNREACHABLE_TIME);
        if stays_unreachable && all_had_time_to_start(deployed, &waiting).await {
            let reasons: Vec<&str> = waiting.iter().map(|one| one.reason.as_str()).collect();
            return Err(
                unreachable_error(format!("this machine cannot reach any controller: {}", reasons.join("; "))).into()
            );
        }

        let status = format!("waiting for {} of {} API servers", waiting.len(), controllers.len());
        let details: Vec<String> = waiting.iter().map(Diagnosis::status).collect();
        poll.wait_for_each(&status, &details).await.map_err(|error| unreachable_error(error.to_string()))?;
    }
}

/// Returns whether the reachable API servers run different minor versions, as they do halfway through an upgrade.
pub async fn has_mixed_versions(deployed: &Deployed, admin: &Admin) -> Result<bool> {
    let mut minors = BTreeSet::new();
    for controller in &deployed.outputs.controllers {
        minors.extend(admin.client_at(controller.address)?.apiserver_version().await.map(|version| version.minor));
    }
    Ok(minors.len() > 1)
}

/// Returns whether every controller has an instance that is old enough to have its network up.
async fn all_had_time_to_start(deployed: &Deployed, waiting: &[Diagnosis<'_>]) -> bool {
    if waiting.iter().any(|one| one.state != State::Unreachable) {
        return false;
    }
    let ids: Vec<String> = waiting.iter().map(|one| one.instance.clone()).collect();
    // Without launch times, the wait continues until its timeout.
    let launches = deployed.target.aws.launches(&ids).await.unwrap_or_default();
    let latest = Timestamp::now().as_second() - NETWORK_UP_SECONDS;
    launches.iter().filter(|one| one.time <= latest && !one.instance_type.contains("metal")).count() == ids.len()
}

async fn diagnose<'a>(
    aws: &Aws,
    admin: &Admin,
    controller: &'a Controller,
    group: Option<&Group>,
) -> Result<Option<Diagnosis<'a>>> {
    let (state, instance, reason) = match group.and_then(Group::active) {
        None => (State::Missing(aws.launch_failure(&controller.group).await?), String::new(), String::new()),
        Some(instance) => match admin.check(controller.address).await {
            Ok(()) => return Ok(None),
            Err(failure) if failure.is_unreachable() => (State::Unreachable, instance.id.clone(), failure.reason),
            Err(failure) if failure.is_refused() => (State::Booting, instance.id.clone(), failure.reason),
            Err(failure) => (State::Unready, instance.id.clone(), failure.reason),
        },
    };
    Ok(Some(Diagnosis { controller, state, instance, reason, is_outdated: group.is_some_and(Group::is_outdated) }))
}

impl Diagnosis<'_> {
    fn status(&self) -> String {
        let Self { controller: Controller { zone, .. }, instance, reason, .. } = self;
        match &self.state {
            State::Missing(None) => format!("no instance in {zone} yet"),
            State::Missing(Some(cause)) => format!("no instance in {zone} ({cause})"),
            State::Unreachable => format!("{instance} in {zone} does not answer yet"),
            State::Booting => format!("{instance} in {zone} is booting"),
            State::Unready => format!("{instance} in {zone} is not ready ({reason})"),
        }
    }

    /// Returns advice for the operator, in case this controller never becomes ready.
    fn hint(&self, api_access_cidrs: &[IpNet]) -> String {
        let Self { controller, instance, reason, .. } = self;

        let advice = match (&self.state, controller.public_address) {
            // Without an instance there is no probe or boot log, so point to the group's scaling activities.
            (State::Missing(_), _) => return health::activities(&controller.group),
            (State::Unreachable, None) => {
                "the controllers have only private addresses, so run `control-plane` inside the VPC, or through a \
                 VPN whose range is in `api_access_cidrs`"
            }
            (State::Unreachable, Some(_)) if api_access_cidrs.is_empty() => {
                "`api_access_cidrs` is empty, so only the VPC can connect; add the address that \
                 `curl https://checkip.amazonaws.com` prints, and run `up` again"
            }
            (State::Unreachable, Some(_)) => {
                "check that `api_access_cidrs` has the address that `curl https://checkip.amazonaws.com` prints, and \
                 run `up` again"
            }
            _ if self.is_outdated => {
                "the instances predate the current launch template; if the cluster has never been ready, run \
                 `control-plane down --skip-final-snapshot` and then `up`"
            }
            _ => "the instance is reachable, so check its outbound access and `control-plane status`",
        };

        format!(
            "{advice}. The last probe reported {reason}. The boot log is in \
             `aws ec2 get-console-output --latest --output text --instance-id {instance}`"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::deploy::kubeconfig::tests::controller;

    /// Returns the status and the hint.
    fn describe(state: State, is_public: bool, is_outdated: bool, access: &[IpNet]) -> (String, String) {
        let controller = &controller(is_public);
        let diagnosis = Diagnosis { controller, state, instance: "i-1".into(), reason: "os error".into(), is_outdated };
        (diagnosis.status(), diagnosis.hint(access))
    }

    #[test]
    fn a_refused_connection_is_a_boot_and_only_the_hint_has_the_error() {
        let (status, hint) = describe(State::Booting, false, false, &[]);
        assert_eq!(status, "i-1 in a is booting");
        assert!(hint.contains("outbound access") && hint.contains("os error"), "{hint}");
        assert!(describe(State::Unready, false, true, &[]).1.contains("predate"));
    }

    #[test]
    fn the_hint_for_an_unreachable_controller_depends_on_how_it_can_be_reached() {
        let some = &["203.0.113.7/32".parse().unwrap()][..];
        for (is_public, access, expected) in [(false, some, "VPN"), (true, &[], "is empty"), (true, some, "check that")]
        {
            let (_, hint) = describe(State::Unreachable, is_public, true, access);
            assert!(hint.contains("api_access_cidrs") && hint.contains(expected), "{hint}");
        }
    }
}
