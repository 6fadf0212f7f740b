//! Checks that a configuration works on this machine, with a fix for each failure.

pub mod agent;
mod cluster;
#[cfg(feature = "ec2")]
mod ec2;
mod host;
mod restorable;
mod secondary;
mod space;
mod store;
mod survival;

use crate::admin::AdminCallError;
use crate::config::RunConfig;
use crate::proto::StatusReply;
use crate::status::pod;
use crate::store::agent_store::{self, AGENT_STORE, AGENT_STORE_HINT};
use e2d_support::error::chain;
use serde::Serialize;
use std::error::Error;

/// The outcome of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    Ok,
    /// e2d can run, but something is at risk.
    Warn,
    Fail,
}

/// One check and its result.
#[derive(Clone, Debug, Serialize)]
pub struct Check {
    pub name: String,
    pub status: Status,
    pub detail: String,
    pub fix: Option<String>,
}

#[derive(Default)]
struct Checks(Vec<Check>);

impl Checks {
    fn ok(&mut self, name: &str, detail: impl Into<String>) {
        self.0.push(Check { name: name.to_owned(), status: Status::Ok, detail: detail.into(), fix: None });
    }

    fn warn(&mut self, name: &str, detail: impl Into<String>, fix: &str) {
        self.0.push(Check {
            name: name.to_owned(),
            status: Status::Warn,
            detail: detail.into(),
            fix: Some(fix.to_owned()),
        });
    }

    fn fail(&mut self, name: &str, detail: impl Into<String>, fix: &str) {
        self.0.push(Check {
            name: name.to_owned(),
            status: Status::Fail,
            detail: detail.into(),
            fix: Some(fix.to_owned()),
        });
    }

    fn result(&mut self, name: &str, result: Result<impl Into<String>, impl Error>, fix: &str) {
        match result {
            Ok(detail) => self.ok(name, detail),
            Err(error) => self.fail(name, chain(&error), fix),
        }
    }
}

/// Returns the fix for a missing IAM permission.
fn grant(action: &str) -> String {
    format!("allow {action} for this node's role; `e2d generate iam-policy` prints the whole policy")
}

/// Runs the checks that apply to `config`. `status` is the local daemon's reply.
pub async fn run(config: &RunConfig, status: &Result<StatusReply, AdminCallError>) -> Vec<Check> {
    let mut checks = Checks::default();
    host::etcd(&mut checks, config).await;
    let certificates = host::keys(&mut checks, config);
    host::fsync(&mut checks, &config.site.data_dir);
    space::of_node(&mut checks, config, status.as_ref().ok());
    Box::pin(store::run(&mut checks, &config.site, config.snapshots.lifecycle)).await;
    if agent_store::is_store_of(&config.site).await {
        checks.fail("store owner", AGENT_STORE, AGENT_STORE_HINT);
    }
    Box::pin(secondary::run(&mut checks, config)).await;
    Box::pin(restorable::run(&mut checks, &config.site, config.cluster.replica.as_ref(), status.as_ref().ok())).await;
    Box::pin(survival::run(&mut checks, &config.site, config.cluster.replica.as_ref())).await;
    #[cfg(feature = "ec2")]
    let discovered = Box::pin(ec2::run(&mut checks, config)).await;
    #[cfg(not(feature = "ec2"))]
    let discovered = Vec::new();
    host::own_address(&mut checks, &config.network);
    host::own_name(&mut checks, &config.network).await;
    let peers = host::peers(&mut checks, config, discovered).await;
    if let Some(certificates) = certificates {
        host::certificates(&mut checks, config, &certificates, peers, status.as_ref().ok());
    }
    cluster::run(&mut checks, config, status).await;

    for check in checks.0.iter_mut().filter(|check| check.status != Status::Ok) {
        pod::extend_hint(&check.detail, &mut check.fix);
    }
    checks.0
}
