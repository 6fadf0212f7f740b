//! Puts at a fixed rate. A put that waits does not delay the next, and its latency counts from when it was due.

use crate::member;
use crate::record::Series;
use anyhow::Result;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

const INTERVAL: Duration = Duration::from_millis(5);
const VALUE_BYTES: usize = 200;

pub(super) struct Puts {
    /// In milliseconds, including the puts that failed.
    pub(super) latencies: Series,
    pub(super) failed: usize,
}

pub(super) async fn with_puts<T>(address: &str, work: impl Future<Output = Result<T>>) -> Result<(T, Puts)> {
    let client = member::client(address).await?;
    let put = move |due: Instant| {
        let client = client.clone();
        async move { (member::put(&client, "bench/load".into(), vec![b'x'; VALUE_BYTES]).await, due.elapsed()) }
    };
    // The first put also connects.
    put(Instant::now()).await.0?;

    let mut running = JoinSet::new();
    let mut schedule = tokio::time::interval(INTERVAL);
    let mut work = std::pin::pin!(work);
    let result = loop {
        tokio::select! {
            result = &mut work => break result?,
            due = schedule.tick() => drop(running.spawn(put(due))),
        }
    };

    let mut puts = Puts { latencies: Series::new("", "ms"), failed: 0 };
    for (written, latency) in running.join_all().await {
        puts.latencies.add(latency.as_secs_f64() * 1000.0, "");
        puts.failed += usize::from(written.is_err());
    }
    Ok((result, puts))
}
