//! Checks of this machine: binaries, certificates, disk, and the ports of its peers.

use super::Checks;
use crate::code::Code;
use crate::config::address::SeedHost;
use crate::config::{Network, RunConfig, etcd_path};
use crate::node::key_files::{Certificates, keyring};
use crate::proto::StatusReply;
use crate::status::certificates;
use crate::supervisor::ports::{self, MissingAddress};
use camino::Utf8Path;
use e2d_etcd::programs::Installed;
use e2d_support::error::chain;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::net::{TcpStream, ToSocketAddrs, lookup_host};
use tokio::time::timeout;

/// etcd's FAQ recommends a WAL fsync p99 below this.
const FSYNC_P99: Duration = Duration::from_millis(10);
const FSYNC_SAMPLES: usize = 200;
const TIMEOUT: Duration = Duration::from_secs(3);

pub(super) async fn etcd(checks: &mut Checks, config: &RunConfig) {
    let path = etcd_path::search_path();
    let installed = Installed::find(config.site.etcd_bin_dir.as_deref(), &path).await;
    let found =
        installed.as_ref().map(Installed::last_checked).map(|etcd| format!("{} at {}", etcd.version, etcd.path));
    checks.result("etcd", found, "install etcd 3.4 to 3.7 in PATH, or set --etcd-bin-dir");
    if let Ok(installed) = installed {
        let found = installed.restore().await.map(|_| "can restore snapshots");
        checks.result("etcdutl", found, "install etcdutl 3.5.10 or newer in the same directory as etcd");
    }
}

/// Loads the keys. Returns the certificates if they load, to be checked further once the peers are known.
pub(super) fn keys(checks: &mut Checks, config: &RunConfig) -> Option<Certificates> {
    let network = &config.network;
    let Some(keys) = network.security().keys() else {
        if !network.host().is_loopback() {
            checks.warn("certificates", "TLS is off (--insecure)", "run `e2d pki init` and `e2d pki gencerts`");
        }
        gossip_key(checks, network);
        return None;
    };
    let is_new = !config.site.data_dir.join("member").exists();
    let loaded = Certificates::load(keys, network, is_new);
    if let Err(error) = &loaded {
        let fix = error.date_hint(keys);
        let other = "check the certificates with `e2d pki verify`, and reissue them with `e2d pki gencerts`";
        checks.fail("certificates", chain(error), fix.as_deref().unwrap_or(other));
    }
    gossip_key(checks, network);
    loaded.ok()
}

fn gossip_key(checks: &mut Checks, network: &Network) {
    if network.gossip_keys().is_none() {
        return;
    }

    match keyring(network) {
        Ok(_) => checks.ok("gossip key", "loaded"),
        Err(error) => checks.fail("gossip key", chain(&*error), "check --ca-key or --gossip-key-file"),
    }
}

/// Fails if etcd could not listen on its addresses.
pub(super) fn own_address(checks: &mut Checks, network: &Network) {
    if let Some(MissingAddress { ip, fix }) = ports::missing_address(network) {
        checks.fail("address", format!("this machine does not have the address {ip}"), &fix);
    }
}

/// Checks that `--advertise-host` leads to this node. In a Pod, that shows only its hosts file.
pub(super) async fn own_name(checks: &mut Checks, network: &Network) {
    const NAME: &str = "advertised name";
    const FIX: &str = "point the name at this node's address alone, or correct --advertise-host or --host";
    let Some(name) = network.name() else { return };

    let own = network.gossip().ip();
    let addresses = crate::node::dns::resolve(name, own).await;
    let listed = addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");

    if addresses.iter().eq([&own]) {
        checks.ok(NAME, format!("{name} resolves to {own} on this node"));
    } else if addresses.is_empty() {
        checks.fail(NAME, format!("{name} does not resolve"), FIX);
    } else {
        checks.fail(NAME, format!("{name} resolves to {listed}, but this node is at {own}"), FIX);
    }
}

/// Checks that the members accept each other's certificates, and that this node's do not expire soon.
///
/// Records one result, for the first kind of problem found. `status` is the local daemon's, if it is running.
pub(super) fn certificates(
    checks: &mut Checks,
    config: &RunConfig,
    loaded: &Certificates,
    mut peers: Vec<SocketAddr>,
    status: Option<&StatusReply>,
) {
    const NAME: &str = "certificates";
    const REISSUE: &str = "reissue that peer certificate from the cluster's CA with `e2d pki gencerts --hosts`, \
        listing every address that its node listens on or connects from; if that node has another CA file, also copy \
        the cluster's there";

    // etcd rejects a peer that connects from an address that is not a SAN of its certificate.
    let gossip_peers = status.iter().flat_map(|reply| &reply.peers);
    peers.extend(gossip_peers.filter_map(|peer| peer.address.parse::<SocketAddr>().ok()));
    let missing_sans = loaded.missing_source_addresses(config, peers);

    let degraded = status.iter().flat_map(|reply| &reply.degraded);
    let rejected = degraded.filter(|condition| condition.reason == Code::PeerCertificateRejected.to_string());
    let errors: BTreeSet<&str> =
        rejected.map(|condition| &condition.message).chain(&missing_sans).map(String::as_str).collect();
    if !errors.is_empty() {
        // Behind NAT, peers see another source address. So missing SANs alone are only a warning if etcd serves.
        let only_lacks_addresses = errors.len() == missing_sans.len();
        let serves_anyway = only_lacks_addresses && status.is_some_and(|reply| reply.serves);
        let detail = Vec::from_iter(errors).join("; ");
        return if serves_anyway { checks.warn(NAME, detail, REISSUE) } else { checks.fail(NAME, detail, REISSUE) };
    }

    let expiries = loaded.expiries();
    if let Some(problem) = certificates::problems(&expiries, Timestamp::now()).first() {
        return checks.warn(NAME, &problem.message, &problem.next);
    }

    let expiry = expiries.into_iter().min_by_key(|certificate| certificate.not_after_seconds);
    checks.ok(NAME, format!("valid until {}", expiry.map_or_default(|first| first.not_after)));
}

pub(super) fn fsync(checks: &mut Checks, data_dir: &Utf8Path) {
    let directory = data_dir.ancestors().find(|path| path.exists()).unwrap_or(Utf8Path::new("."));
    match fsync_p99(directory) {
        Err(error) => {
            let fix = match error.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                    "free space on the data disk, or enlarge it"
                }
                _ => "set --data-dir to a directory that the daemon's user can write",
            };
            checks.fail("fsync", format!("cannot write in {directory}: {error}"), fix);
        }
        Ok(p99) if p99 > FSYNC_P99 => {
            let detail = format!("p99 is {p99:.1?} in {directory}; etcd recommends less than {FSYNC_P99:?}");
            checks.warn("fsync", detail, "move --data-dir to a faster or dedicated disk");
        }
        Ok(p99) => checks.ok("fsync", format!("p99 is {p99:.1?} in {directory}")),
    }
}

fn fsync_p99(directory: &Utf8Path) -> io::Result<Duration> {
    let mut file = tempfile::tempfile_in(directory)?;
    let (started, mut samples) = (Instant::now(), Vec::new());
    while samples.len() < FSYNC_SAMPLES && started.elapsed() < TIMEOUT {
        file.write_all(&[1; 2048])?;
        let before = Instant::now();
        file.sync_data()?;
        samples.push(before.elapsed());
    }
    samples.sort_unstable();
    Ok(samples.get(samples.len() * 99 / 100).copied().unwrap_or_default())
}

/// Checks that the gossip, etcd peer and client ports of every other node are reachable over TCP. Returns the gossip
/// addresses of all these nodes, reachable or not: the `discovered` ones and those of `--bootstrap-addrs`.
///
/// No answer suggests a firewall, and fails the check. A refused connection is only a warning, because the host is
/// reachable.
pub(super) async fn peers(checks: &mut Checks, config: &RunConfig, discovered: Vec<SocketAddr>) -> Vec<SocketAddr> {
    let network = &config.network;
    let mut peers = BTreeSet::from_iter(discovered);
    for seed in config.cluster.seeds() {
        match &seed.host {
            SeedHost::Ip(ip) => peers.extend([SocketAddr::new(*ip, seed.port)]),
            SeedHost::Name(name) => match timeout(TIMEOUT, lookup_host((name.as_str(), seed.port))).await {
                Ok(Ok(found)) => peers.extend(found),
                _ => {
                    checks.fail(
                        &format!("peer {name}"),
                        "the name does not resolve",
                        "check DNS and --bootstrap-addrs",
                    );
                }
            },
        }
    }
    peers.remove(&network.gossip());

    // Peers are assumed to use the same etcd ports as this node. All probes run concurrently.
    let ports = |peer: SocketAddr| [peer.port(), network.peer().port(), network.client().port()];
    let spawn_probes =
        |peer: SocketAddr| ports(peer).map(|port| (port, tokio::spawn(is_listening(SocketAddr::new(peer.ip(), port)))));
    let probes_by_peer: Vec<_> = peers.iter().map(|peer| (*peer, spawn_probes(*peer))).collect();

    for (peer, probes) in probes_by_peer {
        let mut blocked = Vec::new();
        let mut refused = Vec::new();
        for (port, probe) in probes {
            // `None` means that the host did not answer.
            match probe.await {
                Ok(Some(true)) => {}
                Ok(Some(false)) => refused.push(port),
                _ => blocked.push(port),
            }
        }

        let name = format!("peer {}", peer.ip());
        let all = ports(peer);
        if !blocked.is_empty() {
            let fix = format!(
                "allow TCP {all:?} and UDP {} between the nodes in the security group or firewall",
                peer.port()
            );
            checks.fail(&name, format!("TCP {blocked:?} unreachable"), &fix);
        } else if refused.is_empty() {
            checks.ok(&name, format!("TCP {all:?} open"));
        } else {
            let fix = if refused.contains(&peer.port()) {
                "start e2d on that node; if it runs, check that its --host is this address, and that --bootstrap-addrs has \
                 the port of its --gossip-addr"
            } else {
                "run `e2d status` on that node; spares do not run etcd"
            };
            checks.warn(&name, format!("TCP {refused:?} refused"), fix);
        }
    }

    peers.into_iter().collect()
}

/// Returns whether a TCP port accepts connections, or `None` if the host does not answer.
pub(super) async fn is_listening(address: impl ToSocketAddrs) -> Option<bool> {
    match timeout(TIMEOUT, TcpStream::connect(address)).await.ok()? {
        Ok(_) => Some(true),
        Err(error) => (error.kind() == io::ErrorKind::ConnectionRefused).then_some(false),
    }
}
