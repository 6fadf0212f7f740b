//! `control-plane init`: writes a starter cluster file.

use super::config::cluster_file_failure;
use super::template::failure;
use crate::cluster;
use crate::code::Code;
use camino::Utf8PathBuf;
use clap::Args;
use e2d_support::durable;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use ipnet::IpNet;
use serde_json::json;
use std::io::ErrorKind;

/// Arguments of `init`.
#[derive(Debug, Args)]
#[command(after_help = "Does not contact AWS, and never overwrites a file.\n\n\
    Example:\n  control-plane init --cluster prod --region eu-west-1 --subnet-ids subnet-0a,subnet-0b,subnet-0c")]
pub struct InitArgs {
    /// Path of the cluster file to write
    #[arg(long, value_name = "FILE", default_value = "clusters.yaml")]
    file: Utf8PathBuf,
    /// Name of the cluster and its environment
    #[arg(long, value_name = "NAME", default_value = "dev", alias = "name")]
    cluster: String,
    /// AWS region
    #[arg(long, env = "AWS_REGION", hide_env_values = true, default_value = "us-east-1")]
    region: String,
    /// Private subnets for the controllers, in three availability zones
    #[arg(long, value_name = "ID,...", value_delimiter = ',')]
    subnet_ids: Vec<String>,
    /// CIDR for Service cluster IPs, outside the VPC
    #[arg(long, value_name = "CIDR", default_value = "10.96.0.0/16")]
    service_cidr: IpNet,
}

impl InitArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let (path, text) = (&self.file, self.starter());
        let (file, _) = cluster::from_text(&text, path).map_err(cluster_file_failure)?;
        file.clusters.iter().try_for_each(|cluster| file.stack(cluster).map(drop)).map_err(failure)?;
        durable::create(path, text.as_bytes(), 0o644, None).map_err(|error| {
            let (code, message) = match error.kind() {
                ErrorKind::AlreadyExists => (Code::ClusterFileExists, format!("{path} already exists")),
                _ => (Code::SystemError, format!("cannot write {path}: {error}")),
            };
            Failure::failed_with_hint(code.error(message), "pass another path with --file").reason(code)
        })?;
        let edit = if self.subnet_ids.is_empty() { "set `subnet_ids` in it, then " } else { "" };
        let plan = format!("control-plane plan --file {path}");
        output::note(&format!(
            "Wrote {path}. To preview it without AWS, run `{plan} --offline`. Next: {edit}run `{plan}`"
        ));
        Ok(())
    }

    /// Returns the text of the starter cluster file. Values are written as JSON, which is valid YAML whatever they
    /// contain.
    fn starter(&self) -> String {
        format!(
            include_str!("init.yaml.in"),
            name = json!(self.cluster),
            region = json!(self.region),
            subnet_ids = json!(self.subnet_ids),
            service_cidr = self.service_cidr,
            version = addons::KUBERNETES_VERSION,
        )
    }
}
