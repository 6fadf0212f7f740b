//! `control-plane host-dns`.

use clap::Args;
use control_plane_runtime::node::{host_dns, systemd};
use e2d_terminal::exit::Failure;
use std::net::SocketAddr;

/// Arguments of `host-dns`.
#[derive(Debug, Args)]
pub struct HostDnsArgs {
    /// Address of the cluster's DNS Service
    #[arg(long, value_name = "IP:PORT")]
    server: SocketAddr,
    /// Domains that systemd-resolved sends to the relay
    #[arg(long, value_name = "DOMAIN,...", value_delimiter = ',', required = true)]
    domains: Vec<String>,
    /// Configure systemd-resolved and exit, instead of running the relay; requires root
    #[arg(long)]
    configure: bool,
    /// With --configure, relink /etc/resolv.conf from systemd-resolved's upstream list to its stub
    #[arg(long)]
    link_stub: bool,
}

impl HostDnsArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let runtime = super::runtime()?;
        if self.configure {
            return runtime.block_on(host_dns::configure(&self.domains, self.link_stub)).map_err(super::failed);
        }
        runtime.block_on(async {
            let listener = super::dns::listen(host_dns::RELAY).await?;
            systemd::notify_ready();
            match listener.relay(self.server).await {}
        })
    }
}
