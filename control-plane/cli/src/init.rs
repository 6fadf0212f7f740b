//! `control-plane init`: writes a starter cluster file.

use super::cluster_file::cluster_file_failure;
use super::preview::render_addons;
use super::template::failure;
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_runtime::cluster::{self, versions};
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Coded;
use control_plane_runtime::support::progress;
use e2d_support::durable;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use ipnet::{IpNet, Ipv4Net};
use serde_json::json;
use std::io::ErrorKind;
use std::net::Ipv4Addr;

/// The smallest type whose ENIs have addresses for all add-on Pods. Larger ones strain a new account's vCPU quota.
const INSTANCE_TYPE: &str = "t3.large";

const DEFAULT_VPC: &str = "\
# The default VPC has only public subnets, so every machine gets a public address.
# For private ones, replace `vpc_id` with `subnet_ids`.
vpc_id: default";
const SUBNETS: &str =
    "# Private subnets with outbound internet access, one availability zone per controller.\nsubnet_ids:";
const ONE_ZONE: &str = "
    # An EBS volume stays in its zone, so a replacement worker must too. For redundancy, add a group for each zone.
    zones: [a]";
const WEB_IDENTITY: &str = "
  # Pods assume IAM roles with their service account tokens (IRSA), which makes kube2iam unnecessary.
  # Name the role in the service account's annotation `eks.amazonaws.com/role-arn`.
  workload_identity: true";

/// Arguments of `init`.
#[derive(Debug, Args)]
#[command(after_help = "Does not contact AWS, and never overwrites a file.\n\n\
    Examples:\n  control-plane init --region eu-west-1 --allow 203.0.113.7 --file dev.yaml\n  \
    control-plane init --cluster prod --region eu-west-1 --subnet-ids subnet-0a,subnet-0b,subnet-0c")]
pub struct InitArgs {
    /// Path of the cluster file to write
    #[arg(file_flag(), default_value = "clusters.yaml")]
    file: Utf8PathBuf,
    /// Name of the cluster and its environment
    #[arg(long, value_name = "NAME", default_value = "dev", alias = "name")]
    cluster: String,
    /// AWS region; AWS_DEFAULT_REGION changes the default
    #[expect(clippy::doc_markdown, reason = "backticks would appear in the help")]
    #[arg(long, env = "AWS_REGION", hide_env_values = true, default_value_t = default_region())]
    region: String,
    /// Address or network that may reach the API and the load balancer, such as this machine's public address; repeatable
    #[arg(long, value_name = "CIDR", value_delimiter = ',', value_parser = network)]
    allow: Vec<Ipv4Net>,
    /// Private subnets in three availability zones [default with --allow: those of the default VPC]
    #[arg(long, value_name = "ID,...", value_delimiter = ',')]
    subnet_ids: Vec<String>,
    /// CIDR for Service cluster IPs, outside the VPC
    #[arg(long, value_name = "CIDR", default_value = "10.96.0.0/16")]
    service_cidr: IpNet,
}

const EXISTS_HINT: &str = "to change that cluster, edit the file, where --allow is `api_access_cidrs`, and run \
    `control-plane plan`; for another cluster, pass another path with --file";

/// The AWS CLI reads this variable too, after `AWS_REGION`.
fn default_region() -> String {
    let variable = std::env::var("AWS_DEFAULT_REGION").ok().filter(|region| !region.is_empty());
    variable.unwrap_or_else(|| "us-east-1".into())
}

impl InitArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let (path, text) = (&self.file, self.starter());
        let (file, warnings) =
            cluster::from_text(&text, "the cluster file for these flags".into()).map_err(cluster_file_failure)?;
        file.clusters.iter().try_for_each(|cluster| file.stack(cluster).map(drop)).map_err(failure)?;
        durable::create(path, text.as_bytes(), 0o644, None).map_err(|error| {
            let (code, message, hint) = match error.kind() {
                ErrorKind::AlreadyExists => (Code::ClusterFileExists, format!("{path} already exists"), EXISTS_HINT),
                _ => (Code::SystemError, format!("cannot write {path}: {error}"), "pass another path with --file"),
            };
            Failure::failed_with_hint(Coded::new(code, message), hint).reason(code)
        })?;
        let edit =
            if self.subnet_ids.is_empty() && self.allow.is_empty() { "set `subnet_ids` in it, then " } else { "" };
        let plan = format!("control-plane plan --file {path}");
        output::note(&format!(
            "Wrote {path} for {region}, which --region changes. To preview it without AWS, run `{plan} \
             --offline`. Next: {edit}run `{plan}`",
            region = self.region
        ));
        if let Some(remark) = self.access_remark() {
            progress::line(remark);
        }
        super::cluster_file::warn(path, &warnings);

        // In an unknown region, the file needs a field that has no flag.
        for error in file.clusters.iter().filter_map(|cluster| render_addons(&file, cluster).err()) {
            progress::line(&format!("warning: {path} needs an edit: {error}"));
        }
        Ok(())
    }

    fn uses_default_vpc(&self) -> bool {
        self.subnet_ids.is_empty() && !self.allow.is_empty()
    }

    /// Explains what `--allow`, or its absence, means if that may be a surprise.
    fn access_remark(&self) -> Option<&'static str> {
        let remark = if self.allow.is_empty() {
            "note: Without --allow, the file has no workers, load balancer or web identity, and only the VPC can reach \
             the API. For a complete cluster, delete the file and add `--allow CIDR` with the address that you connect \
             from"
        } else if self.allow.iter().any(|cidr| cidr.addr().is_unspecified() && cidr.prefix_len() > 0) {
            "warning: --allow 0.0.0.0 matches no machine. Put your public address into `api_access_cidrs`, or 0.0.0.0/0 \
             for every address"
        } else if self.allow.iter().any(|cidr| cidr.prefix_len() == 0) {
            "warning: --allow 0.0.0.0/0 opens the API to every address. For a public site, narrow `api_access_cidrs` \
             and set `load_balancer.access_cidrs` instead"
        } else if self.uses_default_vpc() && self.allow.iter().all(|cidr| cidr.addr().is_private()) {
            "warning: --allow has only private addresses, but the default VPC is reached over the internet. Add the \
             address that `curl https://checkip.amazonaws.com` prints to `api_access_cidrs`"
        } else {
            return None;
        };
        Some(remark)
    }

    /// Returns the text of the starter cluster file. Values are written as JSON, which is valid YAML whatever they
    /// contain.
    ///
    /// Without `--allow`, the file describes only controllers, and the other sections are commented out.
    fn starter(&self) -> String {
        let (network, load_balancer) = if self.uses_default_vpc() {
            (DEFAULT_VPC.into(), "{}")
        } else {
            (format!("{SUBNETS} {}", json!(self.subnet_ids)), "{scheme: internal}")
        };

        // A file for controllers alone renders offline with `template --facts`, because it has no issuer.
        let is_complete = !self.allow.is_empty();
        // The issuer is served by CloudFront, which the other partitions lack.
        let has_issuer = is_complete && control_plane_stack::partition(&self.region) == "aws";

        format!(
            include_str!("init.yaml.in"),
            name = json!(self.cluster),
            region = json!(self.region),
            network = network,
            service_cidr = self.service_cidr,
            version = versions::LATEST,
            controller_type = if is_complete { INSTANCE_TYPE } else { "t3.xlarge" },
            worker_type = INSTANCE_TYPE,
            allow = json!(self.allow),
            off = if is_complete { "" } else { "# " },
            zones = if self.uses_default_vpc() { ONE_ZONE } else { "" },
            load_balancer = load_balancer,
            web_identity = if has_issuer { WEB_IDENTITY } else { "" },
            kube2iam = if has_issuer { "\n      kube2iam: false" } else { "" },
        )
    }
}

/// Parses an `--allow` value. An address without a prefix length becomes a /32.
fn network(text: &str) -> Result<Ipv4Net, String> {
    let cidr = text.parse::<Ipv4Addr>().map(Ipv4Net::from).or_else(|_| text.parse::<Ipv4Net>());
    match cidr {
        Ok(cidr) if cidr == cidr.trunc() => Ok(cidr),
        Ok(cidr) => Err(format!("host bits are set; use {} for one address, or {}", cidr.addr(), cidr.trunc())),
        Err(_) => Err("expected an IPv4 address or CIDR, such as 203.0.113.7 or 203.0.113.0/24; \
                       `curl -4 https://checkip.amazonaws.com` prints this machine's"
            .into()),
    }
}
