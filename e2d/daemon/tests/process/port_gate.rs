//! A restored etcd opens to clients without a restart, and serves none before its epoch is live (S1).

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Proxy, ProxyAction, repository_path, wait_for};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

/// Starts a restore, and stops it just before the epoch goes live.
fn restore_until_gated(test: &str, version: EtcdVersion) -> Result<(Cluster, Proxy)> {
    let mut cluster = Cluster::new(test, version, 1)?;
    let proxy = cluster.use_s3_store()?;
    let snapshot = repository_path("e2d/backup/tests/data/old-etcdctl/snap.db");
    cluster.sh(0, &format!("e2d snapshot import {snapshot}"))?;
    proxy.set_handler(|request| {
        let goes_live = request.uri().path().ends_with("/lineage") && request.headers().contains_key("if-match");
        if goes_live { ProxyAction::Reject(503) } else { ProxyAction::Pass }
    });
    cluster.start(0)?;
    wait_for(WAIT_TIMEOUT, "the attempt to go live", || -> Result<()> {
        ensure!(cluster.log(0)?.contains("LineageWriteFailed"));
        Ok(())
    })?;
    let status = cluster.status(0)?;
    ensure!(status["etcd"] == "gated" && status["serves"] == true, "{status}");
    Ok((cluster, proxy))
}

/// Returns how many of 20 concurrent connections etcd answers within `timeout`.
pub(crate) fn answered(cluster: &Cluster, timeout: Duration) -> usize {
    let address = (cluster.address(0), 2379);
    let request = move || -> std::io::Result<()> {
        let mut stream = TcpStream::connect(address)?;
        stream.set_read_timeout(Some(timeout))?;
        stream.write_all(b"GET /version HTTP/1.1\r\nHost: etcd\r\n\r\n")?;
        stream.read_exact(&mut [0; 4])
    };
    let clients: Vec<_> = (0..20).map(|_| std::thread::spawn(request)).collect();
    clients.into_iter().filter_map(|client| client.join().ok()?.ok()).count()
}

#[test]
fn a_restored_etcd_opens_in_the_same_process() -> Result<()> {
    for version in [EtcdVersion::V3_5, EtcdVersion::V3_6, EtcdVersion::V3_7] {
        let (mut cluster, proxy) = restore_until_gated("gate-opens", version)?;
        let pid = cluster.etcd_pid(0);
        assert_eq!(answered(&cluster, WAIT_TIMEOUT), 0);
        proxy.set_handler(|_| ProxyAction::Pass);
        cluster.wait_serving(0)?;
        assert_eq!((answered(&cluster, WAIT_TIMEOUT), cluster.etcd_pid(0)), (20, pid));
        assert_eq!(cluster.status(0)?["database"]["quota_bytes"], 8_u64 << 30);

        // The log gate rejects a warning about configuration drift.
        cluster.kill_daemon(0)?;
        cluster.start_all()?;
        assert_eq!(cluster.etcd_pid(0), pid);
        cluster.finish(&base_log_gate())?;
    }
    Ok(())
}

#[test]
fn the_client_port_stays_shut_when_e2d_is_killed() -> Result<()> {
    let (mut cluster, proxy) = restore_until_gated("gate-killed", EtcdVersion::V3_6)?;
    let pid = cluster.etcd_pid(0);
    cluster.kill_daemon(0)?;
    assert_eq!(answered(&cluster, Duration::from_secs(2)), 0);
    cluster.start(0)?;
    cluster.wait_status(0, "the adoption", |status| status["etcd"] == "gated" && status["serves"] == true)?;
    assert_eq!((answered(&cluster, Duration::from_secs(1)), cluster.etcd_pid(0)), (0, pid));

    proxy.set_handler(|_| ProxyAction::Pass);
    cluster.wait_serving(0)?;
    assert_eq!(answered(&cluster, WAIT_TIMEOUT), 20);
    assert_ne!(cluster.etcd_pid(0), pid, "an adopted etcd opens by a restart");
    cluster.finish(&base_log_gate())
}
