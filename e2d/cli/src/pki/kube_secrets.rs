//! `e2d pki kube-secrets`: keeps a cluster's keys in Kubernetes Secrets.
//!
//! The Helm chart runs this in a Job. Keys that a template generated would change whenever a tool renders it.

mod api;
mod plan;

use super::{Hosts, hosts};
use crate::code::{Code, RunCode, failure};
use crate::exit::Failure;
use crate::output::{self, Table};
use crate::rpc;
use api::{ApiError, SecretsApi};
use clap::{ArgGroup, Args};
use jiff::Timestamp;
use plan::{PlanError, Wanted};
use std::collections::BTreeMap;

#[derive(Debug, Clone, Args)]
#[command(group = ArgGroup::new("wanted").required(true).multiple(true))]
#[command(
    after_help = "Runs in a Pod, whose service account must be able to get, create and update the Secrets in its namespace. \
    Safe to repeat: the gossip key and the CA are never replaced, and valid certificates are kept.\n\n\
    Example:\n  e2d pki kube-secrets etcd --gossip-key --hosts etcd,etcd-0.etcd.shop.svc.cluster.local"
)]
pub struct KubeSecretsArgs {
    /// Start of the Secrets' names
    #[arg(value_name = "PREFIX", value_parser = prefix)]
    prefix: String,
    /// Create PREFIX-gossip, with a gossip key
    #[arg(long, group = "wanted")]
    gossip_key: bool,
    /// Create PREFIX-ca, PREFIX-tls for members with these SANs, and PREFIX-client
    #[arg(long, value_name = "HOST,...", value_parser = hosts, group = "wanted")]
    hosts: Option<Hosts>,
}

fn prefix(text: &str) -> Result<String, &'static str> {
    let is_allowed = |character: char| matches!(character, 'a'..='z' | '0'..='9' | '-' | '.');
    let is_name = text.starts_with(|first: char| first.is_ascii_alphanumeric()) && text.chars().all(is_allowed);

    if is_name { Ok(text.to_owned()) } else { Err("expected lowercase letters, digits, `-` and `.`") }
}

impl KubeSecretsArgs {
    pub(super) fn execute(&self) -> Result<(), Failure> {
        let hosts = self.hosts.as_ref().map(|Hosts(hosts)| hosts);
        let wanted = Wanted { prefix: &self.prefix, gossip_key: self.gossip_key, hosts };

        let table = rpc::block_on(reconcile(&wanted))?;
        output::print(&table.wrapped())
    }
}

async fn reconcile(wanted: &Wanted<'_>) -> Result<Table, Failure> {
    let api = SecretsApi::in_pod().map_err(api_failure)?;

    let mut existing = BTreeMap::new();
    for name in wanted.names() {
        if let Some(secret) = api.get(&name).await.map_err(api_failure)? {
            existing.insert(name, secret);
        }
    }

    let contents = existing.iter().map(|(name, secret)| (name.clone(), secret.entries.clone())).collect();
    let mut writes = plan::plan(wanted, &contents, Timestamp::now()).map_err(plan_failure)?;

    // The CA comes before its certificates, so a concurrent run fails before it stores any from another CA.
    let mut table = Table::new(&["SECRET", "RESULT"]);
    for name in wanted.names() {
        let result = match (writes.remove(&name), existing.remove(&name)) {
            (None, _) => Ok("kept"),
            (Some(entries), None) => api.create(&name, &entries).await.map(|()| "created"),
            (Some(entries), Some(secret)) => api.update(&name, secret, &entries).await.map(|()| "renewed"),
        };
        table.row([name, result.map_err(api_failure)?.to_owned()]);
    }
    Ok(table)
}

fn api_failure(error: ApiError) -> Failure {
    let hint = "run this in a Pod whose service account may get, create and update these Secrets; it is safe to repeat";
    Failure::failed_with_hint(error, hint).reason(Code::KubernetesRequestFailed)
}

fn plan_failure(error: PlanError) -> Failure {
    let (hint, code) = match error {
        PlanError::Issue(_) => return failure(Code::CertificateIssueFailed)(error),
        PlanError::GossipKeyLost { .. } => (
            "restore the Secret from your copy, or from /etc/e2d/gossip/gossip.key in a Pod that has not restarted; \
             for a new cluster with an empty store, delete its other Secrets too",
            RunCode::GossipKeyInvalid.to_string(),
        ),
        PlanError::CaLost { .. } | PlanError::CaUnusable { .. } => (
            "restore the CA's Secret; for a new CA, delete it and both certificates' Secrets, let this command run \
             again, and only then restart all members and clients",
            Code::CaUnusable.to_string(),
        ),
    };
    Failure::failed_with_hint(error, hint).reason(code)
}
