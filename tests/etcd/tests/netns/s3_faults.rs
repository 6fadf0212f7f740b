//! Backups over an unreliable connection to S3, and from deposed leaders.

use crate::log_gate;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{ProxyAction, ProxyBarrier, wait_for, wait_until};
use e2d_tests_etcd::{Cluster, Setup, Store, WAIT_TIMEOUT};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How long each kind of fault lasts, which is enough for several snapshots and deltas.
const FAULT_DURATION: Duration = Duration::from_secs(3);
/// How many initial reads show an empty bucket. That covers at least a second of polling by all machines.
const STALE_READS: usize = 60;

/// Injects these faults into two of three S3 requests, chosen pseudo-randomly so that they do not align with the
/// clients' request pattern.
fn inject_faults(cluster: &mut Cluster, faults: &[ProxyAction]) -> Result<()> {
    let (requests, faults) = (AtomicUsize::new(0), faults.to_vec());
    cluster.s3_proxy()?.set_handler(move |request| {
        let requests = requests.fetch_add(1, Ordering::Relaxed);
        let draw = requests.wrapping_mul(0x9e37_79b9) >> 8;
        match &faults[requests % faults.len()] {
            _ if draw.is_multiple_of(3) => ProxyAction::Pass,
            // Only reads are sent to the stale copy, because no store accepts a write and then loses it.
            ProxyAction::ForwardTo(_) if request.method() != "GET" => ProxyAction::Pass,
            fault => fault.clone(),
        }
    });
    Ok(())
}

/// Drops the reply to the first write of the lineage object, and serves the first reads from an empty bucket.
fn serve_stale_empty_bucket(cluster: &mut Cluster, empty: SocketAddr) -> Result<()> {
    let (writes, reads) = (AtomicUsize::new(0), AtomicUsize::new(0));
    cluster.s3_proxy()?.set_handler(move |request| match request.method().as_str() {
        "PUT" if request.uri().path().ends_with("/lineage") && writes.fetch_add(1, Ordering::Relaxed) == 0 => {
            ProxyAction::DropResponse
        }
        "GET" if reads.fetch_add(1, Ordering::Relaxed) < STALE_READS => ProxyAction::ForwardTo(empty),
        _ => ProxyAction::Pass,
    });
    Ok(())
}

/// Waits until the deltas have every write acknowledged so far.
fn wait_for_deltas(cluster: &Cluster, what: &str) -> Result<()> {
    let newest = cluster.latest_revision();
    wait_for(WAIT_TIMEOUT, &format!("a delta with revision {newest} {what}"), || -> Result<()> {
        let latest = cluster.latest_delta_revision()?;
        ensure!(latest >= newest, "the deltas end at revision {latest}");
        Ok(())
    })
}

/// Freezes the leader while one of its deltas is in flight to S3. A new leader backs up the same changes and continues.
/// The old leader then thaws, still believing that it leads, and its delta arrives.
fn write_deltas_from_two_leaders(cluster: &mut Cluster) -> Result<()> {
    let leader = cluster.leader()?;
    let (barrier, sent) = (Arc::new(ProxyBarrier::default()), Arc::new(OnceLock::new()));
    let (handler_barrier, path) = (barrier.clone(), sent.clone());
    cluster.s3_proxy()?.set_handler(move |request| {
        let is_delta = request.method() == "PUT" && request.uri().path().contains("/segments/");
        if is_delta && path.set(request.uri().path().to_owned()).is_ok() {
            return ProxyAction::BlockRequest(handler_barrier.clone());
        }
        ProxyAction::Pass
    });
    wait_until(WAIT_TIMEOUT, "a delta upload to reach the proxy", || Ok(barrier.is_reached()))?;
    cluster.freeze(leader)?;
    cluster.wait_serving("while the leader is frozen")?;
    wait_for_deltas(cluster, "from the new leader")?;
    let sent = sent.get().context("no delta was uploaded")?;
    let object = cluster.dir().join(sent.trim_start_matches('/'));
    ensure!(!object.exists(), "the blocked delta is already in the store");
    cluster.thaw(leader)?;
    barrier.release();
    wait_until(WAIT_TIMEOUT, &format!("the old leader's delta {object} to arrive"), || Ok(object.exists()))?;
    cluster.wait_healthy("after the frozen machine resumed").map(drop)
}

mod alone {
    use super::*;

    /// S1 S2 S3 S15 S17 T4: three machines whose clocks differ by two days back up to an S3 endpoint that is slow, drops
    /// connections before, during and after requests, returns spurious errors, truncates replies, or serves stale data. No
    /// second cluster is bootstrapped, etcd keeps serving, and deltas resume after each fault. When all machines are then
    /// lost, only the last two seconds of writes may be missing.
    #[test]
    fn unreliable_s3_connection_loses_no_backed_up_writes() -> Result<()> {
        let mut cluster =
            Setup::new("unreliable_s3", 3).store(Store::Bucket).health_check_timeout("30s").spares(2).build()?;
        let empty = cluster.serve_bucket_copy(4)?;
        serve_stale_empty_bucket(&mut cluster, empty.address())?;
        cluster.enable_fake_clocks()?;
        cluster.set_clock(1, 86_400)?;
        cluster.set_clock(2, -86_400)?;
        cluster.start_all()?;
        let initial = cluster.wait_healthy("after bootstrap")?;
        cluster.assert_single_cluster()?;
        cluster.start_writing()?;
        wait_for_deltas(&cluster, "after bootstrap")?;

        let stale = cluster.serve_bucket_copy(5)?;
        for fault in [
            ProxyAction::Delay(Duration::from_secs(1)),
            ProxyAction::DropRequest,
            ProxyAction::TruncateRequest,
            ProxyAction::DropResponse,
            ProxyAction::Reject(500),
            ProxyAction::Reject(503),
            ProxyAction::Reject(403),
            ProxyAction::Reject(412),
            ProxyAction::TruncateResponse(7),
            ProxyAction::ForwardTo(stale.address()),
        ] {
            inject_faults(&mut cluster, std::slice::from_ref(&fault))?;
            cluster.sleep(FAULT_DURATION);
            cluster.wait_serving(&format!("with {fault:?}"))?;
            cluster.s3_proxy()?.set_handler(|_| ProxyAction::Pass);
            wait_for_deltas(&cluster, &format!("after {fault:?}"))?;
        }
        write_deltas_from_two_leaders(&mut cluster)?;
        ensure!(
            cluster.voters()? == initial && cluster.lineage()?["epoch"] == 1,
            "the S3 faults changed the members or the epoch"
        );

        let before = cluster.latest_revision();
        cluster.sleep(Duration::from_secs(2));
        cluster.destroy_all()?;
        serve_stale_empty_bucket(&mut cluster, empty.address())?;
        cluster.start_all()?;
        cluster.wait_all_replaced(&initial, "after all machines were lost")?;
        cluster.assert_no_loss_up_to(before, "that were acknowledged two seconds before the power loss")?;
        ensure!(cluster.header()?.1 > before, "the revision did not increase across the restore (S9)");
        cluster.finish(&log_gate().allow("SnapshotUnreadable", "some nodes poll the store while it serves stale data"))
    }
}
