//! `control-plane join`: resolves the inputs, converges the machine and prints the changes.

mod values;

use super::boot::{self, DEFAULT_MACHINE_FILE};
use super::cluster_file::{read_cluster_file, select_cluster};
use super::secret_store::SecretStoreLocation;
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use control_plane_runtime::cluster::ClusterFile;
use control_plane_runtime::cluster::machine::Machine;
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::controller::kubelet::Taint;
use control_plane_runtime::node::datadog::{self, Spec};
use control_plane_runtime::node::join::{self, Credential, Join, Worker};
use control_plane_runtime::node::token::Token;
use e2d_pki::Certificate;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::time::Duration;
use zeroize::Zeroizing;

const TOKEN_VARIABLE: &str = "CONTROL_PLANE_JOIN_TOKEN";

/// Arguments of `join`.
#[derive(Debug, Args)]
#[command(after_help = "Without --role-arn or --token-file, the token is read from CONTROL_PLANE_JOIN_TOKEN. Join is \
    idempotent: rerun it after an interruption or a configuration change.\n\n\
    Examples:\n  control-plane join --server https://10.0.0.1 --ca-file ca.crt --token-file token\n  \
    control-plane join --secrets ssm:/PATH --role-arn arn:aws:iam::123456789012:role/bootstrap")]
pub struct JoinArgs {
    /// Path to the cluster file
    #[arg(file_flag(), default_value = "/etc/kubernetes/clusters.yaml")]
    file: Utf8PathBuf,
    /// Cluster name; required if the file defines several
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// File with this machine's node name, address, zone and region [default: /etc/kubernetes/machine.yaml if it
    /// exists, otherwise EC2 instance metadata]
    #[arg(long, value_name = "FILE")]
    machine: Option<Utf8PathBuf>,
    /// API server URL [default: the cluster's DNS endpoint]
    #[arg(long, value_name = "URL", value_parser = values::server)]
    server: Option<String>,
    /// Kubernetes CA certificate, the only CA trusted for the API server
    #[arg(long, value_name = "FILE", default_value = "/etc/kubernetes/pki/ca.crt")]
    ca_file: Utf8PathBuf,
    /// Secret store to read the CA certificate from: a directory or `ssm:/PATH`
    #[arg(long, value_name = "STORE", conflicts_with = "ca_file")]
    secrets: Option<SecretStoreLocation>,
    /// Authenticate with the bootstrap token in this file
    #[arg(long, value_name = "FILE")]
    token_file: Option<Utf8PathBuf>,
    /// Authenticate by assuming the cluster's node bootstrap IAM role
    #[arg(long, value_name = "ARN", conflicts_with = "token_file", value_parser = values::role_arn)]
    role_arn: Option<String>,
    /// Node group in the Node name k8s-agents-GROUP-INSTANCE, used when there is no machine file
    #[arg(long, value_name = "GROUP", default_value = "default", conflicts_with = "machine")]
    node_group: String,
    /// Label to register the Node with; repeatable
    #[arg(long, value_name = "KEY=VALUE", value_parser = control_plane_runtime::cluster::parse_label)]
    label: Vec<(String, String)>,
    /// Taint to register the Node with; repeatable
    #[arg(long, value_name = "KEY[=VALUE]:EFFECT", value_parser = values::taint)]
    taint: Vec<Taint>,
    /// Maximum number of Pods [default: the VPC CNI's limit for the instance type, or 110 with a machine file]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
    max_pods: Option<u16>,
    /// Time to wait for authentication, and then for the Node to register
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = super::target::timeout)]
    timeout: Duration,
    /// Root directory to write under; unless it is /, join only writes files
    #[arg(long, value_name = "DIR", default_value = "/")]
    root: Utf8PathBuf,
    /// Print the changes without applying them
    #[arg(dry_run_flag(), alias = "plan")]
    dry_run: bool,
}

impl JoinArgs {
    /// Runs `control-plane join`: validates the settings, configures this machine as a worker, and prints the changes.
    ///
    /// If joining fails partway, prints the changes made so far before it returns the error.
    pub(super) fn run(self) -> Result<(), Failure> {
        let runtime = super::runtime()?;
        let file = read_cluster_file(&self.file)?;
        let worker = runtime.block_on(self.worker(&file))?;

        let problems = worker.problems();
        if !problems.is_empty() {
            let hint = "check the flags, the machine file and the cluster file; nothing was changed";
            return Err(invalid(Code::InvalidWorkerConfig, problems.join("; "), hint));
        }

        let join = Join { worker: &worker, root: &self.root, is_dry_run: self.dry_run, timeout: self.timeout };
        let mut changes = Vec::new();
        let outcome = runtime.block_on(join.run(&mut changes));

        let mut lines: Vec<String> = changes.iter().map(ToString::to_string).collect();
        if outcome.is_ok() {
            let datadog_agent = Spec::worker(&file, &worker);
            lines.extend(runtime.block_on(datadog::setup(datadog_agent.as_ref(), &self.root, self.dry_run)));
            if self.root == "/" {
                runtime.block_on(control_plane_runtime::node::host_dns::warn_if_bypassed());
            }
        }

        let heading = if self.dry_run { "WOULD CHANGE" } else { "CHANGED" };
        if !lines.is_empty() {
            output::print(&format!("{heading}\n{}\n", lines.join("\n")))?;
        } else if outcome.is_ok() {
            output::print(&format!("{heading}\nnothing\n"))?;
        }
        outcome.map_err(super::failed)
    }

    async fn worker(&self, file: &ClusterFile) -> Result<Worker, Failure> {
        let (cluster_name, cluster) = select_cluster(&self.file, file, self.cluster.as_deref())?;
        let endpoint = || Some(format!("https://{}:{}", file.endpoint(cluster)?, cluster.api_port));
        let server = self.server.clone().or_else(endpoint).ok_or_else(|| {
            invalid(Code::ApiEndpointUnknown, format!("cluster {cluster_name} has no DNS endpoint"), "pass --server")
        })?;

        let credential = self.credential()?;
        let ca = self.ca().await?;
        let (machine, max_pods) = self.machine(file).await?;
        Ok(Worker {
            credential,
            ca,
            machine,
            max_pods,
            cluster: cluster.clone(),
            tag_namespace: file.tag_namespace.clone(),
            taints: self.taint.clone(),
            cluster_name,
            server,
        })
    }

    /// Returns the machine and its Pod limit.
    async fn machine(&self, file: &ClusterFile) -> Result<(Machine, Option<u16>), Failure> {
        let mut max_pods = self.max_pods;
        let mut machine = boot::machine(self.machine.as_deref(), file).await?;
        let has_file = self.machine.is_some() || Utf8Path::new(DEFAULT_MACHINE_FILE).exists();
        if let Some(instance) = machine.instance.as_ref().filter(|_| !has_file) {
            machine.node = format!("k8s-agents-{}-{}", self.node_group, instance.id);
            if max_pods.is_none() {
                max_pods = Some(join::max_pods(&machine.region, &instance.kind).await.map_err(super::failed)?);
            }
        }
        machine.labels.extend(self.label.iter().cloned());
        Ok((machine, max_pods))
    }

    fn credential(&self) -> Result<Credential, Failure> {
        let text = match (&self.role_arn, &self.token_file) {
            (Some(arn), _) => return Ok(Credential::Role(arn.clone())),
            // The path is not printed, in case it is the token itself.
            (_, Some(path)) => {
                e2d_support::input::read_to_string(path).map_err(|error| format!("cannot read --token-file: {error}"))
            }
            _ => std::env::var(TOKEN_VARIABLE).map_err(|_| "no join credential was given".into()),
        };
        let malformed = || "the bootstrap token does not match [a-z0-9]{6}.[a-z0-9]{16}".into();
        let token = text.map(Zeroizing::new).and_then(|text| Token::parse(&text).ok_or_else(malformed));
        let hint = format!(
            "pass --role-arn, or the output of `control-plane token create` in --token-file or {TOKEN_VARIABLE}"
        );
        token.map(Credential::Token).map_err(|message| invalid(Code::InvalidWorkerConfig, message, &hint))
    }

    async fn ca(&self) -> Result<String, Failure> {
        let hint = "pass --secrets, or --ca-file with a copy of a controller's /etc/kubernetes/pki/ca.crt";
        let unusable = |message| invalid(Code::InvalidClusterCa, message, hint);
        let pem = match &self.secrets {
            Some(store) => store.ca_certificate().await?,
            None => e2d_support::input::read_to_string(&self.ca_file)
                .map_err(|error| unusable(format!("cannot read {}: {error}", self.ca_file)))?,
        };
        let count = CertificateDer::pem_slice_iter(pem.as_bytes()).flatten().flat_map(Certificate::parse).count();
        // The installed copy is world-readable, so it must not include a key.
        if count == 0 || count != pem.matches("-----BEGIN").count() {
            return Err(unusable("the CA bundle must contain PEM certificates and nothing else".into()));
        }
        Ok(pem)
    }
}

fn invalid(code: Code, message: String, hint: &str) -> Failure {
    Failure::with_hint(Exit::BadConfiguration, Coded::new(code, message), hint).reason(code)
}
