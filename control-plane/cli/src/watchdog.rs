//! `control-plane watchdog`: the commands behind `kube-watchdog.service` and the API server's `ExecStartPre`.

use camino::Utf8Path;
use clap::Subcommand;
use control_plane_runtime::daemons::watchdog;
use e2d_terminal::exit::Failure;
use std::net::SocketAddr;

const CA: &str = "/etc/kubernetes/pki/ca.crt";

/// Subcommands of `watchdog`.
#[derive(Debug, Subcommand)]
pub enum Watchdog {
    /// Watch this controller's etcd and API server until stopped
    Run {
        /// Address of this controller's API server
        #[arg(long, value_name = "IP:PORT")]
        api_server: SocketAddr,
        /// Address of another controller's API server; repeatable
        #[arg(long, value_name = "IP:PORT")]
        peer: Vec<SocketAddr>,
    },
    /// Wait until this controller's etcd serves clients
    WaitForEtcd,
}

impl Watchdog {
    pub(super) fn run(self) -> Result<(), Failure> {
        let runtime = super::runtime()?;
        let ca = Utf8Path::new(CA);
        match self {
            Self::Run { api_server, peer } => runtime.block_on(watchdog::run(api_server, &peer, ca)),
            Self::WaitForEtcd => runtime.block_on(watchdog::wait_for_etcd(ca)),
        }
        Ok(())
    }
}
