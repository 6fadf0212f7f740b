//! The monthly price of three nodes' S3 requests on a busy cluster.

use super::{Daemon, Scale, backup_writer, catch_up, compare};
use crate::member;
use crate::record::{Record, Verdict};
use crate::replica::{HOURS_PER_MONTH, READ_PRICE, WRITE_PRICE};
use crate::run::Run;
use crate::wait::sleep;
use anyhow::Result;
use e2d_testkit::{Proxy, ProxyAction};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

const WRITE_INTERVAL: Duration = Duration::from_millis(50);
/// How long the requests that follow a snapshot are counted, such as those of pruning.
const SNAPSHOT_WINDOW: Duration = Duration::from_secs(15);

pub(super) async fn measure(run: &Run, record: &mut Record, scale: &Scale) -> Result<()> {
    let count_requests = async |daemon: Daemon| {
        let mut cluster = daemon.prepare(run, 3).await?;
        let proxy = cluster.proxy_s3()?;
        let take_dollars = meter(&proxy);
        cluster.start_all()?;
        catch_up(&cluster).await?;

        let address = cluster.machines.address(1);
        let writer = member::start_writer(&address, WRITE_INTERVAL, member::numbered("bench/put/".into())).await?;
        sleep(scale.cost_warm_up).await?;
        take_dollars();
        sleep(scale.cost_window).await?;
        let per_hour = take_dollars() * 3600.0 / scale.cost_window.as_secs_f64();
        writer.finish()?;
        catch_up(&cluster).await?;

        take_dollars();
        cluster.run_e2d(backup_writer(&cluster).await?, &["snapshot", "save"]).await?;
        sleep(SNAPSHOT_WINDOW).await?;
        let per_snapshot = take_dollars();

        cluster.mark_passed()?;
        Ok((per_hour + per_snapshot) * HOURS_PER_MONTH)
    };

    let agent = compare(run, record, ("S3 requests", "$ a month"), 1, count_requests).await?;
    record.verdicts.push(Verdict::at_most("S3 requests ≤ $16 a month", agent.worst(), 16.0, "$"));
    Ok(())
}

/// Returns a function that gives the price of the requests since its last call, in dollars.
pub(crate) fn meter(proxy: &Proxy) -> impl Fn() -> f64 + use<> {
    let spent = Arc::new(AtomicU64::new(0));
    let counter = spent.clone();
    proxy.set_handler(move |request| {
        let is_listing = request.uri().query().is_some_and(|query| query.contains("list-type"));
        let is_read = request.method().is_safe() && !is_listing;
        counter.fetch_add(if is_read { READ_PRICE } else { WRITE_PRICE }, Relaxed);
        ProxyAction::Pass
    });

    move || spent.swap(0, Relaxed) as f64 / 1e7
}
