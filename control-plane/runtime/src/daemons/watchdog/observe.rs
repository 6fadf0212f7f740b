//! Reads the unauthenticated health and metrics endpoints of API servers and e2d.

use super::plan::{ApiServer, Epoch, Observed};
use crate::node::probe::{self, NoResponse};
use camino::Utf8Path;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::TcpStream;

pub const E2D: &str = "http://127.0.0.1:7982";
const ETCD: &str = "127.0.0.1:2379";
/// `etcd-readiness` repeats the `etcd` check, and each takes 2 s to fail.
const READYZ: &str = "/readyz?exclude=etcd-readiness";
const READYZ_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn controller(api_server: SocketAddr, peers: &[SocketAddr], ca: &Utf8Path) -> Observed {
    let (api_server, epoch) = tokio::join!(local_api_server(api_server, peers, ca), epoch(ca));
    Observed { api_server, epoch }
}

/// Probes the API server's own etcd check. e2d's readiness check would also fail while e2d restarts and etcd keeps
/// serving.
async fn local_api_server(address: SocketAddr, peers: &[SocketAddr], ca: &Utf8Path) -> ApiServer {
    match probe::get(&format!("https://{address}"), READYZ, ca, READYZ_TIMEOUT).await {
        Ok((_, checks)) if checks.lines().any(|line| line.starts_with("[-]etcd ")) => {
            ApiServer::WithoutEtcd { ready_peer: ready_peer(peers, ca).await }
        }
        Ok(_) => ApiServer::Responding,
        Err(NoResponse::Failed) => ApiServer::Down,
        Err(NoResponse::TimedOut) => ApiServer::Unknown,
    }
}

async fn ready_peer(peers: &[SocketAddr], ca: &Utf8Path) -> Option<SocketAddr> {
    for peer in peers {
        if probe::is_healthy(&format!("https://{peer}"), READYZ, ca).await {
            return Some(*peer);
        }
    }
    None
}

/// Returns the epoch that the local etcd serves to clients, if any.
pub(crate) async fn epoch(ca: &Utf8Path) -> Option<Epoch> {
    let (_, metrics) = probe::get(E2D, "/metrics", ca, probe::TIMEOUT).await.ok()?;
    parse_epoch(&metrics)
}

fn parse_epoch(metrics: &str) -> Option<Epoch> {
    let after = |prefix: &str| metrics.lines().find_map(|line| line.strip_prefix(prefix));
    let number = |prefix: &str| after(prefix)?.parse::<f64>().ok();
    let (lineage, _) = after("e2d_lineage_info{lineage=\"")?.split_once('"')?;
    let epoch = number("e2d_epoch ")?;
    (number("e2d_ready ")? > 0.0).then(|| Epoch(format!("epoch {epoch} of lineage {lineage}")))
}

pub(super) async fn is_etcd_serving(ca: &Utf8Path) -> bool {
    match probe::get(E2D, "/readyz", ca, probe::TIMEOUT).await {
        Ok((status, _)) => status.is_success(),
        // etcd outlives a crashed e2d.
        Err(_) => matches!(tokio::time::timeout(probe::TIMEOUT, TcpStream::connect(ETCD)).await, Ok(Ok(_))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_epoch_counts_only_once_it_serves_clients() {
        let metrics = "# TYPE e2d_epoch gauge\ne2d_ready 1.0\ne2d_lineage_info{lineage=\"ab\"} 1.0\ne2d_epoch 20.0\n";
        assert_eq!(parse_epoch(metrics), Some(Epoch("epoch 20 of lineage ab".into())));
        assert_eq!(parse_epoch(&metrics.replace("ready 1", "ready 0")), None);
        assert_eq!(parse_epoch("e2d_ready 1.0\n"), None);
    }
}
