//! The checks for `e2d agent`, which needs no etcd binary, data disk, peers or cluster keys.

use super::{Check, Checks, cluster, restorable, secondary, space, store, survival};
use crate::admin::AdminCallError;
use crate::agent::source;
use crate::agent::writer;
use crate::config::AgentConfig;
use crate::proto::StatusReply;
use e2d_backup::replica::KeyedStore;
use e2d_support::error::chain;

const NAME: &str = "agent";

/// `names_etcd` says whether the settings select an etcd. The default one need not be the agent's.
pub async fn run(config: &AgentConfig, names_etcd: bool, status: &Result<StatusReply, AdminCallError>) -> Vec<Check> {
    let mut checks = Checks::default();
    let site = &config.site;
    Box::pin(store::run(&mut checks, site, config.snapshots.lifecycle)).await;

    // The checks above report why the store cannot be opened.
    if let Ok(primary) = crate::store::open_secondary(&site.store_access()) {
        if names_etcd {
            Box::pin(etcd(&mut checks, config, &primary)).await;
        }
        if let Some(replica) = &config.replica {
            Box::pin(secondary::check_replica(&mut checks, site, primary, replica, config.snapshots.lifecycle)).await;
        }
    }
    Box::pin(restorable::run(&mut checks, site, config.replica.as_ref(), status.as_ref().ok())).await;
    Box::pin(survival::run(&mut checks, site, config.replica.as_ref())).await;
    space::scratch_dir(&mut checks, site);

    match status {
        Ok(reply) => {
            space::of_agent(&mut checks, config, reply);
            cluster::running(&mut checks, NAME, reply);
            // Not warnings: the cause of an epoch, for example, is shown for as long as that lasts.
            if !reply.advice.is_empty() {
                checks.ok("agent notes", reply.advice.join("; "));
            }
        }
        Err(error @ AdminCallError::Down { .. }) => {
            checks.warn(NAME, chain(error), "start `e2d agent`, or run this command with its user and --data-dir");
        }
        Err(error) => checks.fail(NAME, chain(error), "check the agent's log"),
    }
    checks.0
}

/// Connects as the agent would, and checks that the store is this cluster's.
async fn etcd(checks: &mut Checks, config: &AgentConfig, primary: &KeyedStore) {
    let connection = match source::connect(&config.source, None).await {
        Ok(connection) => connection,
        Err(error) => return checks.fail("etcd", chain(&error), &error.hint()),
    };
    let cluster = connection.cluster();
    checks.ok("etcd", format!("cluster {cluster} at {}", connection.endpoint()));

    match writer::open(&primary.store, &primary.keys, cluster, config.accepted_cluster).await {
        Ok(_) => checks.ok("store owner", "the agents of this cluster can use the store"),
        Err(error) => checks.fail("store owner", chain(&error), &error.hint()),
    }
}
