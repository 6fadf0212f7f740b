//! Checks a join against the API server: the credential beforehand, and the Node afterwards.

use super::worker::{Credential, Worker};
use crate::code::Code;
use crate::support::kube_client;
use crate::support::progress::Progress;
use anyhow::{Context, Result, anyhow};
use camino::Utf8Path;
use k8s_openapi::api::core::v1::Node;
use kube::config::Kubeconfig;
use kube::{Api, Client};
use std::time::Duration;

const CLIENT_CERTIFICATE: &str = "/var/lib/kubelet/pki/kubelet-client-current.pem";
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Waits until the API server proves its identity and accepts the join credential.
pub(super) async fn credential(worker: &Worker, timeout: Duration) -> Result<()> {
    let hint = match worker.credential {
        // The token is no longer needed, and may have expired.
        Credential::Token(_) if Utf8Path::new(CLIENT_CERTIFICATE).exists() => return Ok(()),
        Credential::Token(_) => "check --server and the CA, or replace the token with `control-plane token create`",
        Credential::Role(_) => "check --server, the CA, the role's trust policy and the aws-auth ConfigMap",
    };
    // Anonymous clients may only read the health endpoints.
    let check = async || Ok(join_client(worker).await?.apiserver_version().await.map(drop)?);
    poll(Code::JoinNotAuthenticated, &format!("authentication at {}", worker.server), hint, timeout, check).await
}

/// Waits until the Node can be read with the kubelet's own credential.
pub(super) async fn registration(worker: &Worker, timeout: Duration) -> Result<()> {
    let node = &worker.machine.node;
    let check = async || {
        let client = match worker.issued_kubeconfig() {
            Some(path) if Utf8Path::new(CLIENT_CERTIFICATE).exists() => kube_client::connect(&path).await?,
            Some(_) => return Err(anyhow!("the kubelet's client CSR is not approved yet")),
            None => join_client(worker).await?,
        };
        Api::<Node>::all(client).get_opt(node).await?.map(drop).context("the kubelet has not registered it")
    };
    let hint = "see `journalctl --unit kubelet` here, and `journalctl --unit kube-node-controller` on the controllers";
    poll(Code::NodeNotRegistered, &format!("Node {node}"), hint, timeout, check).await
}

async fn join_client(worker: &Worker) -> Result<Client> {
    kube_client::from_kubeconfig(Kubeconfig::from_yaml(&worker.kubeconfig()), None).await
}

async fn poll(
    code: Code,
    subject: &str,
    hint: &str,
    timeout: Duration,
    check: impl AsyncFn() -> Result<()>,
) -> Result<()> {
    let mut progress = Progress::start();
    while let Err(error) = check().await {
        if progress.elapsed() >= timeout {
            let message = format!("timed out after {timeout:?} waiting for {subject}");
            return Err(error.context(code.error(message).hint(hint)));
        }
        progress.report(code, &format!("waiting for {subject}: {}", error.root_cause()));
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
