//! `control-plane node-controller`.

use camino::Utf8PathBuf;
use clap::Args;
use control_plane_aws::Aws;
use control_plane_runtime::daemons::node_controller::{NodeController, Reserved};
use e2d_terminal::exit::Failure;
use ipnet::IpNet;
use std::net::IpAddr;

/// Arguments of `node-controller`.
#[derive(Debug, Args)]
#[command(after_help = "`control-plane boot` runs this command as kube-node-controller.service.")]
pub struct NodeControllerArgs {
    /// Path to the node controller's kubeconfig
    #[arg(long, value_name = "FILE")]
    kubeconfig: Utf8PathBuf,
    /// Name of this controller's Node, used for leader election
    #[arg(long, value_name = "NAME")]
    node: String,
    /// IP addresses of all controllers, for which no worker gets a certificate
    #[arg(long, value_name = "ADDRESS,...", value_delimiter = ',', required = true)]
    controllers: Vec<IpAddr>,
    /// Service IP range, for which no kubelet gets a certificate
    #[arg(long, value_name = "CIDR")]
    service_cidr: IpNet,
    /// Additional DNS domains of the API server and Services, in which no kubelet gets a certificate
    #[arg(long, value_name = "DOMAIN,...", value_delimiter = ',')]
    reserved_domains: Vec<String>,
    /// This controller's EC2 instance; enables instance checks and Node deletion
    #[arg(long, value_name = "ID", requires = "region")]
    instance_id: Option<String>,
    /// AWS region of the cluster
    #[arg(long, value_name = "REGION", requires = "instance_id")]
    region: Option<String>,
}

impl NodeControllerArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let Self { kubeconfig, node, controllers, service_cidr, reserved_domains: domains, instance_id, region } = self;
        let runtime = super::runtime()?;
        let aws = region.map(|region| runtime.block_on(Aws::connect(Some(&region))));
        let ec2 = aws
            .as_ref()
            .map(|aws| e2d_ec2::Client::with_services(|service| aws.service_config(service), aws.max_attempts()));
        let ec2 = ec2.zip(instance_id);
        let reserved = Reserved { controllers, service_cidr, domains };
        runtime.block_on(NodeController { kubeconfig, node, reserved, ec2, aws }.run()).map_err(super::failed)
    }
}
