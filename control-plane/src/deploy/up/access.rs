//! Writes the kubeconfigs of a deployed cluster.

use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::kubeconfig::{self, CA_BUNDLE};
use crate::node::controller::SharedSecrets;
use crate::support::progress;
use anyhow::Result;
use camino::Utf8Path;
use e2d_terminal::output;
use std::net::SocketAddr;
use std::time::Duration;

const DNS_TIMEOUT: Duration = Duration::from_secs(5);

/// Writes the admin and IAM kubeconfigs. They use the address `reached` if the cluster's DNS name does not resolve to
/// it.
pub(crate) async fn write_kubeconfigs(
    deployed: &Deployed,
    secrets: &SharedSecrets,
    reached: Option<SocketAddr>,
    admin_path: &Utf8Path,
    iam_path: &Utf8Path,
) -> Result<()> {
    let Deployed { target, outputs, .. } = deployed;
    let mut endpoint = deployed.endpoint();
    if let Some(address) = reached
        && !resolves_to(&outputs.endpoint, address).await
    {
        let name = &outputs.endpoint;
        output::note(&format!("{name} does not resolve to a reachable controller here; the kubeconfigs use {address}"));
        (endpoint.server, endpoint.tls_server_name) = (format!("https://{address}"), Some(Admin::SERVER_NAME));
    }
    if target.cluster.enable_iam_authenticator {
        kubeconfig::write(iam_path, endpoint.iam(&secrets.get(CA_BUNDLE), Some(&outputs.admin_role_arn), None)?)?;
        progress::line(&format!("IAM kubeconfig: {iam_path}"));
    }
    kubeconfig::write(admin_path, endpoint.admin(secrets, Some(admin_path))?)?;
    progress::line(&format!("Admin kubeconfig: {admin_path}"));
    Ok(())
}

async fn resolves_to(name: &str, address: SocketAddr) -> bool {
    let lookup = tokio::time::timeout(DNS_TIMEOUT, tokio::net::lookup_host((name, address.port()))).await;
    lookup.is_ok_and(|found| found.is_ok_and(|mut found| found.any(|one| one == address)))
}
