//! Writes the kubeconfigs of a deployed cluster.

use crate::deploy::api_address;
use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::kubeconfig::{self, CA_BUNDLE};
use crate::node::controller::SharedSecrets;
use crate::support::progress;
use anyhow::Result;
use camino::Utf8Path;
use std::net::SocketAddr;

/// Writes the admin and IAM kubeconfigs. `reached` is where an API server has responded.
pub async fn write_kubeconfigs(
    deployed: &Deployed,
    admin: &Admin,
    secrets: &SharedSecrets,
    reached: Option<SocketAddr>,
    admin_path: &Utf8Path,
    iam_path: &Utf8Path,
) -> Result<()> {
    let Deployed { target, outputs, .. } = deployed;
    let mut endpoint = deployed.endpoint();
    Box::pin(api_address::choose(&mut endpoint, deployed, admin, reached)).await?;

    if target.cluster.enable_iam_authenticator {
        kubeconfig::write(iam_path, endpoint.iam(&secrets.get(CA_BUNDLE), Some(&outputs.admin_role_arn), None)?)?;
        progress::line(&format!("IAM kubeconfig: {iam_path}"));
    }
    kubeconfig::write(admin_path, endpoint.admin(secrets, Some(admin_path))?)?;
    progress::line(&format!("Admin kubeconfig: {admin_path}"));
    Ok(())
}
