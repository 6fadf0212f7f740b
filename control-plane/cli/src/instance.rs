//! The commands behind `kube-drain.service` and `kube-route-failover.service`.

use super::failed;
use anyhow::Context;
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_aws::Aws;
use control_plane_runtime::code::Code;
use control_plane_runtime::daemons::routes::{self, Failover};
use control_plane_runtime::daemons::termination;
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::controller::RouteTarget;
use control_plane_runtime::node::systemd;
use e2d_terminal::exit::Failure;
use ipnet::Ipv4Net;
use std::net::IpAddr;

/// Arguments of `route-failover`.
#[derive(Debug, Args)]
pub struct RouteFailoverArgs {
    /// Kubeconfig for the local API server
    #[arg(long, value_name = "FILE")]
    kubeconfig: Utf8PathBuf,
    /// AWS region
    #[arg(long)]
    region: String,
    /// This controller's address
    #[arg(long)]
    address: IpAddr,
    /// Destination of the routes
    #[arg(long, value_name = "CIDR")]
    service_cidr: Ipv4Net,
    /// A controller and the route tables of its zone; repeat for each controller
    #[arg(long = "route-target", value_name = "ADDRESS,ENI[,TABLE...]", required = true)]
    targets: Vec<RouteTarget>,
}

impl RouteFailoverArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let Self { kubeconfig, region, address, service_cidr, mut targets } = self;
        targets.sort();
        let failover = async {
            let own = routes::index_of(&targets, address);
            let own =
                own.context(Coded::new(Code::InvalidControllerConfig, format!("no --route-target for {address}")))?;
            systemd::notify_ready();
            let aws = Aws::connect(Some(&region)).await;
            Box::pin(Failover { aws, cidr: service_cidr.to_string(), targets, own }.run(&kubeconfig)).await;
            anyhow::Ok(())
        };
        super::runtime()?.block_on(failover).map_err(failed)
    }
}

pub(super) fn drain_on_termination() -> Result<(), Failure> {
    super::runtime()?.block_on(termination::run()).map_err(failed)
}
