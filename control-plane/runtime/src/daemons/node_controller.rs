//! The node controller: approves kubelet CSRs and deletes the Nodes of terminated EC2 instances.
//!
//! It runs on every controller, and the holder of a Lease acts. `csr` and `node` reduce API objects to plain data,
//! `approval` and `cleanup` decide without IO, and `approver` and `sweeper` poll and apply. `removal` frees the
//! Pods and volumes of the Nodes that `cleanup` selects, and `pod_identity` repairs workloads that restarted before the
//! Pod identity webhook. `services` assists the AWS Load Balancer Controller, with the annotations that
//! `service_defaults` chooses. `labeler` alone runs on every replica.

mod approval;
mod approver;
mod cleanup;
mod csr;
mod labeler;
mod node;
mod pod_identity;
mod removal;
mod service_defaults;
mod services;
mod sweeper;

pub use approval::Reserved;

use crate::code::Code;
use crate::daemons::election::Election;
use crate::support::kube_client;
use anyhow::{Context, Result};
use camino::Utf8PathBuf;
use control_plane_aws::Aws;
use kube::Client;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

const LOG_TARGET: &str = "control_plane::daemons::node_controller";

const LEASE: &str = "node-controller";
const LEASE_DURATION: Duration = Duration::from_secs(15);
/// How often the client certificate is reloaded.
const RELOAD_INTERVAL: Duration = Duration::from_hours(1);
/// Shorter, because an expired certificate may be what keeps a replica from leading.
const STANDBY_RELOAD_INTERVAL: Duration = Duration::from_mins(5);

/// The configuration of one replica.
pub struct NodeController {
    pub kubeconfig: Utf8PathBuf,
    /// This controller's Node name, used as the Lease holder.
    pub node: String,
    pub reserved: Reserved,
    /// The EC2 client and this controller's instance ID, on AWS.
    pub ec2: Option<(e2d_ec2::Client, String)>,
    pub aws: Option<Aws>,
}

impl NodeController {
    /// Runs until SIGTERM. API and EC2 errors are logged and retried.
    pub async fn run(&self) -> Result<()> {
        let mut terminate = signal(SignalKind::terminate())?;
        tracing::info!(target: LOG_TARGET, "waiting for Lease kube-system/{LEASE}");
        loop {
            let client = kube_client::connect(&self.kubeconfig).await;
            let client = client.context(Code::InvalidKubeconfig.error("cannot configure the Kubernetes API client"))?;
            crate::node::systemd::notify_ready();
            let mut election = Election::new(client.clone(), LEASE, &self.node, LEASE_DURATION);
            let term = Box::pin(tokio::time::timeout(RELOAD_INTERVAL, self.lead(&client, &mut election)));
            tokio::select! {
                _ = term => {}
                () = Box::pin(labeler::run(&client, &self.node, &self.kubeconfig)) => {}
                _ = terminate.recv() => {
                    election.release().await;
                    return Ok(());
                }
            }
        }
    }

    /// Waits for the Lease, then works until it is lost.
    async fn lead(&self, client: &Client, election: &mut Election) {
        if tokio::time::timeout(STANDBY_RELOAD_INTERVAL, election.acquire()).await.is_err() {
            return;
        }
        tracing::info!(target: LOG_TARGET, "acquired Lease kube-system/{LEASE}");
        let sweep = async {
            match &self.ec2 {
                Some((ec2, own_instance)) => Box::pin(sweeper::run(client, ec2, own_instance)).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            // A process that was frozen must notice the lost Lease before it works again.
            biased;
            () = election.hold() => {}
            () = approver::run(client, &self.reserved, self.ec2.as_ref().map(|(ec2, _)| ec2)) => {}
            () = sweep => {}
            () = pod_identity::run(client) => {}
            () = Box::pin(services::run(client, self.aws.as_ref())) => {}
        }
        tracing::warn!(target: LOG_TARGET, reason = %Code::LeaderElectionFailed, "lost Lease kube-system/{LEASE}");
    }
}
