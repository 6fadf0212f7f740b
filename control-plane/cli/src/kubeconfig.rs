//! `control-plane kubeconfig`: writes a kubeconfig, or merges a cluster into an existing one.

use super::cluster_file::{read_cluster_file, select_cluster};
use super::failed;
use super::secret_store::SecretStoreLocation;
use anyhow::anyhow;
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use control_plane_runtime::cluster::{Cluster, ClusterFile};
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::api_address;
use control_plane_runtime::deploy::deployed::{Admin, Deployed, Target};
use control_plane_runtime::deploy::kubeconfig::{self, CA_BUNDLE, Endpoint, SERVER_NAME};
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::controller::{SharedSecrets, secret};
use control_plane_undo::shell_command;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;
use std::net::Ipv4Addr;

/// Arguments of `kubeconfig`.
#[derive(Debug, Args)]
#[command(after_help = "The client certificate grants cluster-admin access, so the file is written with mode 0600. \
    It lasts for the cluster's `admin_certificate_hours`, or else one year. Rerunning the command keeps the certificate \
    until the last quarter of its lifetime, then reissues it with a new key.\n\n\
    With --aws the file contains no credentials and can be shared. Each user needs aws-iam-authenticator and an IAM \
    identity that is mapped in the cluster.\n\n\
    Examples:\n  control-plane kubeconfig --kubeconfig admin.yaml\n  \
    control-plane kubeconfig --secrets ./secrets --kubeconfig admin.yaml\n  \
    control-plane kubeconfig --secrets ./secrets --aws --role arn:aws:iam::123456789012:role/admins \\\n    \
    --kubeconfig shared.yaml")]
pub struct KubeconfigArgs {
    /// Secret store: a directory (such as /etc/kubernetes on a controller), `ssm:/PATH`, or `ssm:` for that of the deployed cluster
    #[arg(long, value_name = "STORE", default_value = "ssm:")]
    pub secrets: SecretStoreLocation,
    /// File to write; entries for other clusters are kept
    #[arg(long = "kubeconfig", alias = "output", value_name = "FILE", default_value = "kubeconfig")]
    pub output: Utf8PathBuf,
    /// API server URL [default: the API load balancer, the cluster's DNS name, or a controller's address if only that works here]
    #[arg(long, value_name = "URL")]
    pub server: Option<String>,
    /// Path to the cluster file
    #[arg(file_flag(), default_value = "clusters.yaml")]
    pub file: Utf8PathBuf,
    /// Cluster name; required if the file defines several
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// Authenticate with AWS IAM instead of a client certificate
    #[arg(long)]
    pub aws: bool,
    /// IAM role to assume
    #[arg(long, value_name = "ARN", requires = "aws")]
    pub role: Option<String>,
    /// AWS profile to use
    #[arg(long, value_name = "NAME", requires = "aws")]
    pub profile: Option<String>,
}

impl KubeconfigArgs {
    /// Writes a kubeconfig for the cluster and prints its path.
    ///
    /// By default it has an admin certificate, and is merged into an existing file. With `--aws` it authenticates
    /// through IAM and is meant to be shared, so an existing file, which may hold private keys, is refused.
    pub(super) fn execute(self) -> Result<(), Failure> {
        let file = read_cluster_file(&self.file)?;
        let (name, cluster) = select_cluster(&self.file, &file, self.cluster.as_deref())?;
        if self.aws && !cluster.enable_iam_authenticator {
            let error = anyhow!("IAM authentication is disabled for cluster {name}");
            let hint = "set `enable_iam_authenticator: true` and rerun `control-plane boot` on each controller";
            let failure = Failure::boxed(Exit::Failed, error.into(), Some(hint.into()));
            return Err(failure.reason(Code::IamAuthenticatorDisabled));
        }

        let default_server =
            || file.endpoint(cluster).map(|endpoint| format!("https://{endpoint}:{}", cluster.api_port));
        let server = self.server.clone().or_else(default_server).ok_or_else(|| {
            let error = anyhow!("cluster {name} has no public DNS name");
            Failure::boxed(Exit::Usage, error.into(), Some("pass --server https://ADDRESS:PORT".into()))
                .reason(Code::ApiEndpointUnknown)
        })?;
        // Older releases left the Elastic IP out of the API server's certificate, so verify a name that it always has.
        let tls_server_name = is_public_address(&server).then_some(SERVER_NAME);
        let mut endpoint = Endpoint { file: &file, cluster, name: &name, server, tls_server_name };

        let runtime = super::runtime()?;
        // Besides reading the secrets, this may point `endpoint` at a server that is reachable from here.
        let secrets = runtime.block_on(Box::pin(self.look_up(&mut endpoint)));
        // Dropping the runtime would wait for a stuck DNS lookup.
        runtime.shutdown_background();
        let secrets = secrets?;

        let text = if self.aws {
            require_new(&self.output).map_err(failed)?;
            endpoint.iam(&secret(&secrets, CA_BUNDLE), self.role.as_deref(), self.profile.as_deref())
        } else {
            endpoint.admin(&secrets, Some(&self.output))
        };
        text.and_then(|text| kubeconfig::write(&self.output, text)).map_err(failed)?;

        let path = &self.output;
        let get_nodes =
            shell_command(&["kubectl", "--kubeconfig", path.as_str(), "--context", &name, "get", "nodes"], &[]);
        output::note(&format!("wrote the file {path}; standard output has only its path. Next: {get_nodes}"));
        output::print(&format!("{path}\n"))
    }

    /// Reads the secrets. For a cluster that `up` deployed, also finds a server that works from this machine.
    async fn look_up(&self, endpoint: &mut Endpoint<'_>) -> Result<SharedSecrets, Failure> {
        let (file, cluster) = (endpoint.file, endpoint.cluster);
        let SecretStoreLocation::Parameters(path) = &self.secrets else { return self.secrets.read().await };
        let (deployed, secrets) = if path.is_empty() {
            let deployed = load(file, cluster).await.map_err(failed)?;
            let secrets = deployed.target.secrets().await.map_err(failed)?;
            (Some(deployed), secrets)
        } else {
            let secrets = self.secrets.read().await?;
            // The stack is optional: `up` may not have deployed the controllers, or the caller may lack access to it.
            let has_outside_clients = self.server.is_none() && !cluster.api_access_cidrs.is_empty();
            (if has_outside_clients { load(file, cluster).await.ok() } else { None }, secrets)
        };
        if let Some(deployed) = &deployed
            && self.server.is_none()
        {
            let admin = Admin::new(&deployed.outputs, &secrets).await.map_err(failed)?;
            let reached = admin.ready_socket().await;
            Box::pin(api_address::choose(endpoint, deployed, &admin, reached)).await.map_err(failed)?;
        }
        Ok(secrets)
    }
}

async fn load(file: &ClusterFile, cluster: &Cluster) -> anyhow::Result<Deployed> {
    let target = Box::pin(Target::connect(file.clone(), cluster.clone())).await?;
    Box::pin(Deployed::load(&target)).await
}

/// Returns whether a URL has an address that may be an Elastic IP, which an older controller's certificate lacks.
fn is_public_address(url: &str) -> bool {
    let address = url.parse::<http::Uri>().ok().and_then(|url| url.host()?.parse::<Ipv4Addr>().ok());
    address.is_some_and(|address| !address.is_private() && !address.is_loopback())
}

fn require_new(path: &Utf8Path) -> anyhow::Result<()> {
    if kubeconfig::read(path)?.is_none() {
        return Ok(());
    }
    let message =
        format!("{path} already exists and may contain private keys; --aws writes a separate, shareable file");
    Err(Coded::new(Code::KubeconfigExists, message)
        .hint("choose another file with --kubeconfig, or delete this one")
        .into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_public_address_needs_a_server_name() {
        let urls = ["https://203.0.113.7:443", "https://10.0.0.1", "https://127.0.0.1:6443", "https://example.com"];
        assert_eq!(urls.map(is_public_address), [true, false, false, false]);
    }
}
