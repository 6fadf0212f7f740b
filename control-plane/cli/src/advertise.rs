//! `control-plane advertise`: publishes this machine's services in the cluster's DNS.

mod config;

use super::pool;
use camino::Utf8PathBuf;
use clap::Args;
use config::{Config, KeySource};
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::systemd;
use control_plane_services::{Pool, PoolKey, Seed, Service, Services, advertise};
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output::{self, Table};
use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

const LOG_TARGET: &str = "control_plane::cli::advertise";

const ADDRESS_CHECK_INTERVAL: Duration = Duration::from_secs(2);
const KEY_FILE_INTERVAL: Duration = Duration::from_secs(5);
/// Shorter than a roll of the controllers, which separates the steps of a rotation. Each read is a billed KMS request.
const KEY_STORE_INTERVAL: Duration = Duration::from_mins(2);
const EXAMPLE: &str = "\
Each service resolves as NAME.service.CLUSTER_DOMAIN while its check passes. To run this command under systemd, enable \
control-plane-advertise.service.

Example:
  control-plane advertise --config advertise.yaml --check

Example file:
  seeds: [k8s.example.com]
  key_file: /etc/control-plane/pool.key
  services:
    - {name: redis, port: 6379}
    - {name: web, port: 8080, check: {http: /healthz}}
    - {name: db, port: 5432, check: {command: [pg_isready], interval: 5s}}";

/// Arguments of `advertise`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLE)]
pub struct AdvertiseArgs {
    /// Path to the configuration file
    #[arg(long, value_name = "FILE", default_value = "/etc/control-plane/advertise.yaml")]
    config: Utf8PathBuf,
    /// Validate the file, read the key, list the services and exit
    #[arg(long)]
    check: bool,
}

impl AdvertiseArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let config = Config::read(&self.config)?;
        let runtime = super::runtime()?;
        let key = runtime.block_on(read_key(&config.key))?;
        let result = if self.check { list(&config.services) } else { runtime.block_on(serve(config, &key)) };
        // A DNS lookup cannot be cancelled, and must not delay the exit.
        runtime.shutdown_background();
        result
    }
}

async fn read_key(source: &KeySource) -> Result<PoolKey, Failure> {
    match source {
        KeySource::File(path) => pool::read_key(path),
        KeySource::Store(store) => store.pool_key().await,
    }
}

/// Takes each new pool key of a rotation, so that the services stay advertised. Never returns.
async fn follow_key(pool: &Pool, source: &KeySource) {
    let interval = match source {
        KeySource::File(_) => KEY_FILE_INTERVAL,
        KeySource::Store(_) => KEY_STORE_INTERVAL,
    };

    let mut was_readable = true;
    loop {
        tokio::time::sleep(interval).await;
        let key = Box::pin(read_key(source)).await;
        match &key {
            Ok(key) => pool.set_key(key).await,
            Err(_) if was_readable => tracing::warn!(
                target: LOG_TARGET,
                reason = %Code::InvalidPoolKey,
                "cannot read the pool key; keeping the previous one. Next: `control-plane advertise --check`"
            ),
            Err(_) => {}
        }
        was_readable = key.is_ok();
    }
}

fn list(services: &Services) -> Result<(), Failure> {
    let mut table = Table::new(&["SERVICE", "PORT", "CHECK"]);
    for Service { name, port, check } in services.as_slice() {
        table.row([name.to_string(), port.to_string(), check.to_string()]);
    }
    output::print(&table.text())
}

/// Joins the gossip pool and advertises this machine's services until SIGTERM or SIGINT, then withdraws them.
///
/// Fails if the machine loses the advertised address, so that systemd restarts the advertiser.
async fn serve(config: Config, key: &PoolKey) -> Result<(), Failure> {
    let ip = match config.address {
        Some(ip) => ip,
        None => detect_address(&config.seeds).await?,
    };

    let mut terminate = signal(SignalKind::terminate()).map_err(Failure::failed)?;
    let mut interrupt = signal(SignalKind::interrupt()).map_err(Failure::failed)?;
    let stop = async {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    };

    let pool = pool::join(SocketAddr::new(ip, config.gossip_port), key, config.seeds).await?;
    tracing::info!(target: LOG_TARGET, "advertising services at {ip}");
    systemd::notify_ready();

    tokio::select! {
        () = advertise(&pool, &config.services, report, stop) => {
            tracing::info!(target: LOG_TARGET, "withdrew all services");
        }
        () = follow_key(&pool, &config.key) => {}
        () = address_lost(ip) => {
            let error = Coded::new(Code::PoolListenFailed, format!("this machine no longer has address {ip}"));
            return Err(super::failed(error.hint("restart the advertiser; its unit does").exit(Exit::TryAgain).into()));
        }
    }
    Ok(())
}

/// Completes once the machine has lost `ip`, as after a new DHCP lease. Gossip cannot move to another address.
async fn address_lost(ip: IpAddr) {
    while !UdpSocket::bind((ip, 0)).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable) {
        tokio::time::sleep(ADDRESS_CHECK_INTERVAL).await;
    }
}

async fn detect_address(seeds: &[Seed]) -> Result<IpAddr, Failure> {
    let mut causes = Vec::new();
    for seed in seeds {
        match seed.source_address().await {
            Ok(ip) => return Ok(ip),
            Err(error) => causes.push(format!("{seed}: {error}")),
        }
    }
    let error = Coded::new(Code::PoolUnreachable, format!("cannot find a route to any seed ({})", causes.join("; ")));
    Err(super::failed(error.hint("check `seeds` and this machine's DNS resolver").exit(Exit::TryAgain).into()))
}

fn report(Service { name, port, .. }: &Service, result: Result<(), String>) {
    let reason = Code::ServiceCheckFailed;
    if let Err(cause) = result {
        tracing::warn!(target: LOG_TARGET, %reason, "{reason}: service {name} (port {port}) is unhealthy: {cause}");
    } else {
        tracing::info!(target: LOG_TARGET, "service {name} (port {port}) is healthy");
    }
}
