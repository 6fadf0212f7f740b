//! Tries a deployed cluster's features with real workloads, in a temporary namespace.
//!
//! `sandbox` is that namespace, and `pods` runs servers and probes in it, on the Nodes that `nodes` chooses. The checks are
//! in `network`, `ingress`, `service`, `identity`, `data`, and a module for each further add-on, which judges the
//! `responses` that a Pod got. `runs` tells killed runs from running ones, and `cleanup` removes what they made.

pub(super) mod api;
mod autoscaler;
mod cleanup;
mod dashboard;
mod data;
mod datadog;
mod identity;
mod ingress;
mod kube2iam;
mod network;
mod nodes;
mod pods;
mod responses;
mod runs;
mod sandbox;
mod service;

use crate::code::Code;
use crate::deploy::deployed::Deployed;
use crate::deploy::doctor::Check;
use crate::deploy::service_balancers;
use anyhow::Result;
use api::Kube;
use clap::ValueEnum;
use e2d_terminal::output::note;
use futures_util::FutureExt as _;
use futures_util::stream::{FuturesOrdered, StreamExt as _};
use sandbox::Sandbox;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a check may overrun the timeout, so that its last attempt can report a cause.
const GRACE_PERIOD: Duration = Duration::from_secs(35);

#[derive(Clone)]
pub struct Options {
    /// If empty, all features are tried.
    pub only: Vec<Feature>,
    /// If empty, the Nodes are chosen automatically.
    pub nodes: Vec<String>,
    pub image: String,
    pub egress_url: String,
    pub timeout: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Feature {
    PodTraffic,
    Dns,
    Egress,
    Ingress,
    Volume,
    WebIdentity,
    NetworkPolicy,
    Undo,
    LoadBalancerService,
    Kube2iam,
    Autoscaler,
    Dashboard,
    Datadog,
}

impl Feature {
    /// AWS takes minutes to create a load balancer, and to delete one.
    fn timeout_factor(self) -> u32 {
        if self == Self::LoadBalancerService { 5 } else { 1 }
    }
}

/// Runs the checks and then the cleanup, and reports each. A first signal ends the checks, and a second the cleanup.
pub async fn run(deployed: &Deployed, options: &Options, report: &mut dyn FnMut(Check)) -> Result<()> {
    let admin = Box::pin(deployed.admin()).await?;
    let kube = Kube::connect(&admin).await?;
    let nodes = nodes::choose(&kube.list("/api/v1/nodes").await?, &options.nodes)?;

    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut next_signal = async || {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };

    let namespace = runs::start(&kube).await?;
    note(&format!("running the checks in namespace {namespace}"));
    let sandbox = Sandbox::new(deployed, options, &kube, &namespace, nodes);
    let work = async {
        let ((), swept) = tokio::join!(run_checks(&sandbox, report), runs::delete_abandoned(&kube, &namespace));
        swept
    };
    let (swept, mut is_interrupted) = tokio::select! {
        swept = Box::pin(work) => (swept, false),
        never = Box::pin(runs::send_heartbeats(&admin, kube.clone(), &namespace)) => match never {},
        () = next_signal() => (Ok(()), true),
    };

    note(&format!("removing namespace {namespace}"));
    let may_have_balancer = service_balancers::is_deployed(&deployed.outputs);
    let factor = if may_have_balancer { Feature::LoadBalancerService.timeout_factor() } else { 1 };
    let mut removal = Box::pin(cleanup::run(&deployed.target, &admin, &namespace, options.timeout * factor));
    let removed = loop {
        if is_interrupted {
            note("finishing the cleanup; press Ctrl-C again to leave it to the next run");
        }
        tokio::select! {
            removed = &mut removal => break removed,
            () = next_signal() => {}
        }
        if is_interrupted {
            return Err(interrupted(&format!("namespace {namespace} or its disk may remain")));
        }
        is_interrupted = true;
    };

    if is_interrupted {
        removed?;
        return Err(interrupted("everything that it made was removed"));
    }
    report(Check::new("cleanup", removed.and(swept)));
    Ok(())
}

/// The checks run concurrently, and are reported in a fixed order.
async fn run_checks(sandbox: &Sandbox<'_>, report: &mut dyn FnMut(Check)) {
    let only = &sandbox.options.only;
    let selected = Feature::value_variants().iter().filter(|feature| only.is_empty() || only.contains(feature));

    let mut checks: FuturesOrdered<_> = selected.map(|&feature| run_check(sandbox, feature)).collect();
    while let Some(check) = checks.next().await {
        report(check);
    }
}

async fn run_check(sandbox: &Sandbox<'_>, feature: Feature) -> Check {
    let options = Options { timeout: sandbox.options.timeout * feature.timeout_factor(), ..sandbox.options.clone() };
    let sandbox = &sandbox.with_options(&options);

    let (name, check) = match feature {
        Feature::PodTraffic => ("pod-traffic", network::pod_traffic(sandbox).boxed_local()),
        Feature::Dns => ("dns", network::dns(sandbox).boxed_local()),
        Feature::Egress => ("egress", network::egress(sandbox).boxed_local()),
        Feature::Ingress => ("ingress", ingress::check(sandbox).boxed_local()),
        Feature::Volume => ("volume", data::volume(sandbox).boxed_local()),
        Feature::WebIdentity => ("web-identity", identity::check(sandbox).boxed_local()),
        Feature::NetworkPolicy => ("network-policy", network::policy(sandbox).boxed_local()),
        Feature::Undo => ("undo", data::undo(sandbox).boxed_local()),
        Feature::LoadBalancerService => ("load-balancer-service", service::check(sandbox).boxed_local()),
        Feature::Kube2iam => ("kube2iam", kube2iam::check(sandbox).boxed_local()),
        Feature::Autoscaler => ("autoscaler", autoscaler::check(sandbox).boxed_local()),
        Feature::Dashboard => ("dashboard", dashboard::check(sandbox).boxed_local()),
        Feature::Datadog => ("datadog", datadog::check(sandbox).boxed_local()),
    };

    let limit = sandbox.options.timeout + GRACE_PERIOD;
    let result = tokio::time::timeout(limit, check).await.unwrap_or_else(|_| {
        Err(failure(format!("no result after {}s", limit.as_secs()), "run `control-plane doctor`, or raise --timeout"))
    });
    Check::new(name, result)
}

fn failure(message: impl Into<String>, hint: &str) -> anyhow::Error {
    Code::ClusterCheckFailed.error(message).hint(hint).into()
}

fn interrupted(state: &str) -> anyhow::Error {
    let error = Code::OperationInterrupted.error(format!("verify was interrupted; {state}"));
    error.hint("run `control-plane verify` again").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asserts that a check passes, or with `expected` that it fails and reports that value.
    #[track_caller]
    pub(super) fn assert_verdict(verdict: Result<()>, expected: Option<&str>) {
        let check = serde_json::json!(Check::new("check", verdict));

        assert_eq!(check["outcome"], if expected.is_some() { "fail" } else { "pass" }, "{expected:?}: {check}");
        assert!(api::text(&check["message"]).contains(expected.unwrap_or_default()), "{expected:?}: {check}");
    }
}
