//! `control-plane etcd-metrics`: the command behind `kube-etcd-metrics.service`.

use anyhow::Context as _;
use clap::Args;
use control_plane_runtime::daemons::etcd_metrics;
use control_plane_runtime::daemons::watchdog::observe::E2D;
use control_plane_runtime::node::systemd;
use e2d_terminal::exit::Failure;
use std::net::SocketAddr;
use tokio::net::TcpListener;

#[derive(Debug, Args)]
pub struct EtcdMetricsArgs {
    /// Address to serve the metrics on
    #[arg(long, value_name = "IP:PORT")]
    listen: SocketAddr,
}

impl EtcdMetricsArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let runtime = super::runtime()?;
        let bound = runtime.block_on(TcpListener::bind(self.listen));
        let listener = bound.with_context(|| format!("cannot listen on {}", self.listen)).map_err(super::failed)?;

        systemd::notify_ready();
        runtime.block_on(etcd_metrics::serve(listener, E2D.into()));
        Ok(())
    }
}
