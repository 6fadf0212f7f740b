//! What a standby needs from the store to take over.

use super::NO_DRILLS;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{LogGate, Network, Pace, ProxyAction, WriteHistory, Writer, wait_until};
use e2d_tests_etcd::{PlainCluster, Setup, Store, WAIT_TIMEOUT};
use etcd_client::Client;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Several of the strides in which a standby reads etcd's changes ahead.
const REVISIONS: i64 = 4000;

#[test]
fn a_standby_of_a_busy_etcd_takes_over_without_downloading_a_snapshot() -> Result<()> {
    let mut cluster = Setup::new("agent_busy_failover", 1).store(Store::Bucket).plain()?;
    cluster.put("before", "1")?;
    for agent in [1, 2] {
        cluster.start_agent(agent, &[NO_DRILLS])?;
        cluster.wait_healthy(agent)?;
    }

    let downloads = count_snapshot_downloads(&mut cluster)?;
    let load = start_load(&cluster)?;
    wait_until(WAIT_TIMEOUT, "the writes", || Ok(load.history().latest_revision() > REVISIONS))?;
    load.finish()?;

    // The lease's next renewal has the checksum of all those writes.
    cluster.base.sleep(Duration::from_secs(15));
    cluster.kill_agent(1);
    cluster.put("between", "1")?;
    let status = cluster.wait_for_status(2, "the failover", |status| {
        status["role"] == "writer" && status["store"]["lag_revisions"] == 0
    })?;

    ensure!(status["lineage"]["epoch"] == 1, "the failover started an epoch: {status}");
    assert_eq!(downloads.load(Ordering::Relaxed), 0, "the standby compared all keys again");
    cluster.wait_for_backup_of("between", "1")?;
    cluster.finish(&LogGate::new())
}

fn count_snapshot_downloads(cluster: &mut PlainCluster) -> Result<Arc<AtomicU64>> {
    let downloads = Arc::new(AtomicU64::new(0));
    let counter = downloads.clone();
    cluster.base.s3_proxy()?.set_handler(move |request| {
        if request.method() == "GET" && request.uri().path().contains(".db.zst") {
            counter.fetch_add(1, Ordering::Relaxed);
        }
        ProxyAction::Pass
    });
    Ok(downloads)
}

fn start_load(cluster: &PlainCluster) -> Result<Writer> {
    let endpoint = cluster.endpoint(1);
    let connect = async move || {
        let client = Client::connect([endpoint], None).await?;
        Ok(async move |number: u64| -> Result<i64> {
            let response = client.clone().put(format!("load/{}", number % 100), number.to_string(), None).await?;
            Ok(response.header().context("no response header")?.revision())
        })
    };

    let pace = Pace::Concurrent { interval: Duration::from_millis(2), timeout: WAIT_TIMEOUT };
    Writer::start(Some(cluster.base.network().node(Network::HUB)), &WriteHistory::default(), pace, connect)
}
