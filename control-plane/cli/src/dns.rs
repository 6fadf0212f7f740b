//! `control-plane dns`.

use super::{failed, pool};
use anyhow::Context;
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_dns::{Domain, Listener, Services, Zones};
use control_plane_runtime::code::Code;
use control_plane_runtime::daemons::node_watch;
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::systemd;
use control_plane_runtime::support::kube_client;
use control_plane_services::{Pool, Seed};
use e2d_terminal::exit::Failure;
use futures_util::future::OptionFuture;
use std::net::SocketAddr;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch::Sender;

const LOG_TARGET: &str = "control_plane::cli::dns";

/// Arguments of `dns`.
#[derive(Debug, Args)]
#[command(after_help = "`control-plane boot` runs this command as kube-controller-dns.service.")]
pub struct DnsArgs {
    /// Address to answer queries on, over UDP and TCP
    #[arg(long, value_name = "IP:PORT")]
    listen: SocketAddr,
    /// Cluster domains whose `node` and `service` zones to serve; PTR records use the first
    #[arg(long, value_name = "DOMAIN,...", value_delimiter = ',', required = true)]
    domain: Vec<Domain>,
    /// Path to a kubeconfig that may list and watch Nodes; enables Node records
    #[arg(long, value_name = "FILE", required_unless_present = "gossip_address")]
    kubeconfig: Option<Utf8PathBuf>,
    /// Address to gossip with advertisers on; enables service records
    #[arg(long, value_name = "IP:PORT", requires = "key_file")]
    gossip_address: Option<SocketAddr>,
    /// Path to the key of the service gossip pool
    #[arg(long, value_name = "FILE", requires = "gossip_address")]
    key_file: Option<Utf8PathBuf>,
    /// Gossip addresses of the other controllers
    #[arg(long, value_name = "HOST[:PORT],...", value_delimiter = ',', requires = "gossip_address")]
    seeds: Vec<Seed>,
}

impl DnsArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        // Queries and gossip get a thread each. The calling thread parses Nodes, so a list delays neither.
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
        runtime.map_err(Failure::failed)?.block_on(self.serve())
    }

    /// Serves DNS until SIGTERM, or until the server or the watch of services fails.
    ///
    /// Node records come from the Kubernetes API, given a kubeconfig. Service records come from the gossip pool, given
    /// its address and key. Both update `zones`, from which the server answers.
    async fn serve(self) -> Result<(), Failure> {
        let mut terminate = signal(SignalKind::terminate()).map_err(Failure::failed)?;
        // Only to fail early on a bad kubeconfig. The Node watch creates its own client.
        if let Some(path) = &self.kubeconfig {
            let context = Coded::new(Code::InvalidKubeconfig, "cannot configure the Kubernetes API client");
            kube_client::connect(path).await.context(context).map_err(failed)?;
        }

        let zones = Sender::new(Zones::new(&self.domain));
        let listener = listen(self.listen).await?;
        let server = tokio::spawn(listener.serve(zones.subscribe()));
        let pool = match self.gossip_address.zip(self.key_file) {
            Some((address, path)) => Some(pool::join(address, &pool::read_key(&path)?, self.seeds).await?),
            None => None,
        };

        // Readiness cannot wait for Nodes: boot creates the RBAC objects after it has started this unit.
        systemd::notify_ready();

        let nodes = self.kubeconfig.as_ref().map(|path| Box::pin(node_watch::run(path, &zones)));
        let services = pool.as_ref().map(|pool| follow_services(pool, &zones));
        // A source that is not configured yields `None`, which disables its branch.
        tokio::select! {
            Some(never) = OptionFuture::from(nodes) => match never {},
            Some(error) = OptionFuture::from(services) => return Err(failed(error)),
            Err(error) = server => return Err(Failure::failed(error)),
            _ = terminate.recv() => {}
        }

        if let Some(pool) = &pool {
            pool.leave().await;
        }
        Ok(())
    }
}

async fn follow_services(pool: &Pool, zones: &Sender<Zones>) -> anyhow::Error {
    let mut catalogs = pool.catalog();
    loop {
        let catalog = catalogs.borrow_and_update().clone();
        let services = Services::new(catalog.services(), catalog.is_synced());
        zones.send_modify(|zones| zones.services = services);
        if catalogs.changed().await.is_err() {
            return anyhow::anyhow!("service gossip stopped unexpectedly");
        }
    }
}

pub(super) async fn listen(address: SocketAddr) -> Result<Listener, Failure> {
    let hint = format!("check that the address is local and the port is free: `ss -tulpn sport = {}`", address.port());
    let context = Coded::new(Code::DnsListenFailed, format!("cannot listen on {address}")).hint(hint);
    let listener = Listener::bind(address).await.context(context).map_err(failed)?;
    tracing::info!(target: LOG_TARGET, %address, "serving DNS");
    Ok(listener)
}
