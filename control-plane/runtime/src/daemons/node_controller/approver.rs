//! Polls for pending kubelet CSRs and applies the verdicts of [`approval`].

use super::approval::{self, Refusal, Reserved, World};
use super::node::{self, Node};
use crate::code::Code;
use crate::support::progress::Progress;
use anyhow::{Context, Result};
use e2d_ec2::Instance;
use k8s_openapi::api::certificates::v1::{CertificateSigningRequest as Csr, CertificateSigningRequestCondition};
use kube::api::{ListParams, PostParams};
use kube::{Api, Client, ResourceExt};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

const LOG_TARGET: &str = "control_plane::daemons::node_controller::approver";

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(30);

/// A CSR that was left pending. Reviews back off, because each lists Nodes and calls EC2.
struct Deferred {
    reason: String,
    since: Instant,
    retry_at: Instant,
}

struct Approver<'a> {
    client: &'a Client,
    reserved: &'a Reserved,
    ec2: Option<&'a e2d_ec2::Client>,
    /// By CSR name.
    deferred: BTreeMap<String, Deferred>,
}

/// Runs until cancelled.
pub(super) async fn run(client: &Client, reserved: &Reserved, ec2: Option<&e2d_ec2::Client>) {
    let mut approver = Approver { client, reserved, ec2, deferred: BTreeMap::new() };
    let mut progress = Progress::start();
    loop {
        if let Err(error) = approver.reconcile().await {
            progress.warn(Code::of(&error), &format!("{error:#}"));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

impl Approver<'_> {
    /// Reviews the pending kubelet CSRs against the Nodes and their EC2 instances, and approves or denies each.
    ///
    /// A CSR that cannot be decided yet, or whose update fails, stays pending and is retried with backoff. Only a
    /// failure to list CSRs or Nodes is an error.
    async fn reconcile(&mut self) -> Result<()> {
        let api = Api::<Csr>::all(self.client.clone());
        let listed = api.list(&ListParams::default()).await;
        let mut csrs = listed.context(Code::ApiRequestFailed.error("cannot list CSRs"))?.items;
        csrs.retain(|csr| is_pending(csr) && approval::is_in_scope(&csr.spec));

        // Forget the backoff of CSRs that have been decided or deleted.
        let pending_names: BTreeSet<String> = csrs.iter().map(ResourceExt::name_any).collect();
        self.deferred.retain(|name, _| pending_names.contains(name));

        let is_due =
            |csr: &Csr| self.deferred.get(&csr.name_any()).is_none_or(|entry| entry.retry_at <= Instant::now());
        csrs.retain(is_due);
        if csrs.is_empty() {
            return Ok(());
        }

        let nodes = node::list(self.client).await?;
        let instances = self.instances(&csrs, &nodes).await;
        let world = World { reserved: self.reserved, nodes: &nodes, instances: instances.as_deref() };

        for csr in csrs {
            let name = csr.name_any();
            let outcome = match approval::review(&csr.spec, &world) {
                Ok(()) => decide(&api, csr, None).await,
                Err(Refusal::Deny(denial)) => decide(&api, csr, Some(denial)).await,
                Err(Refusal::Wait(reason)) => Err(reason),
            };
            if let Err(reason) = outcome {
                self.defer(&name, reason);
            }
        }

        Ok(())
    }

    /// Looks up the requesters' instances. A failed lookup finds none, which approves no serving CSR.
    async fn instances(&self, csrs: &[Csr], nodes: &[Node]) -> Option<Vec<Instance>> {
        let names: BTreeSet<&str> = csrs.iter().filter_map(|csr| approval::requesting_node(&csr.spec)).collect();
        let requesters = nodes.iter().filter(|node| names.contains(node.name.as_str()));
        let ids: Vec<String> = requesters.filter_map(|node| node.instance.clone()).collect();
        let found = self.ec2?.lookup(&ids).await.map(|lookup| lookup.found);
        let code = Code::NodeInstanceLookupFailed;
        let found = found.inspect_err(|error| tracing::warn!(target: LOG_TARGET, reason = %code, "{code}: {error}"));
        Some(found.unwrap_or_default())
    }

    fn defer(&mut self, name: &str, reason: String) {
        let (now, previous) = (Instant::now(), self.deferred.get(name));
        if previous.is_none_or(|previous| previous.reason != reason) {
            let code = Code::KubeletCsrPending;
            tracing::warn!(target: LOG_TARGET, reason = %code, "{code}: CSR {name:?}: {reason}");
        }
        let since = previous.map_or(now, |previous| previous.since);
        let retry_at = now + ((now - since) / 4).min(MAX_RETRY_DELAY);
        self.deferred.insert(name.into(), Deferred { reason, since, retry_at });
    }
}

fn is_pending(csr: &Csr) -> bool {
    let mut conditions = csr.status.iter().flat_map(|status| status.conditions.iter().flatten());
    !conditions.any(|condition| ["Approved", "Denied", "Failed"].contains(&condition.type_.as_str()))
}

/// Approves or denies a CSR. The update carries its UID and version, so it cannot apply to a replaced request.
async fn decide(api: &Api<Csr>, mut csr: Csr, denial: Option<String>) -> Result<(), String> {
    let name = csr.name_any();
    let subject = format!("CSR {name:?} of {}", csr.spec.username.as_deref().unwrap_or_default());
    let verdict = if denial.is_some() { "Denied" } else { "Approved" };
    csr.status.get_or_insert_default().conditions.get_or_insert_default().push(CertificateSigningRequestCondition {
        type_: verdict.into(),
        status: "True".into(),
        reason: Some(format!("NodeController{verdict}")),
        message: denial.clone(),
        ..CertificateSigningRequestCondition::default()
    });
    let updated = api.replace_subresource("approval", &name, &PostParams::default(), &csr).await;
    updated.map_err(|error| format!("cannot update the approval: {error}"))?;
    if let Some(denial) = denial {
        tracing::warn!(target: LOG_TARGET, reason = %Code::KubeletCsrDenied, "denied {subject}: {denial}");
    } else {
        tracing::info!(target: LOG_TARGET, "approved {subject}");
    }
    Ok(())
}
