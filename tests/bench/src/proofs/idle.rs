//! The S3 requests and the CPU time of an idle cluster. Both builds run at once, each in its own network.

use super::{Builds, compare, series_pair};
use crate::agent::cost::meter;
use crate::machines::{MACHINES, MEMBERS};
use crate::record::Record;
use crate::replica::HOURS_PER_MONTH;
use crate::supervised::{Store, Supervised};
use crate::usage;
use crate::wait::sleep;
use anyhow::{Context, Result};
use e2d_testkit::{Network, Proxy};
use std::time::Duration;

const WINDOW: Duration = Duration::from_mins(5);

pub(super) type IdleCluster<'a> = (Supervised<'a>, Proxy);

pub(super) fn networks() -> Result<[Network; 2]> {
    Ok([Network::new(MACHINES)?, Network::new(MACHINES)?])
}

pub(super) async fn start<'a>(networks: &'a [Network; 2], builds: Builds<'a>) -> Result<Vec<IdleCluster<'a>>> {
    let mut clusters = Vec::new();
    for (network, binaries) in networks.iter().zip(builds) {
        let mut cluster = Supervised::new(network, binaries, Store::Bucket, &[])?;
        cluster.machines.environment.push(("AWS_EC2_METADATA_DISABLED", "true".into()));
        let proxy = cluster.proxy_s3()?;

        cluster.start_all()?;
        cluster.wait_backed_up(1).await?;
        clusters.push((cluster, proxy));
    }
    Ok(clusters)
}

pub(super) async fn measure(mut clusters: Vec<IdleCluster<'_>>, record: &mut Record) -> Result<()> {
    let meters: Vec<_> = clusters.iter().map(|(_, proxy)| meter(proxy)).collect();
    let before: Vec<f64> = clusters.iter_mut().map(|(cluster, _)| cpu_seconds(cluster)).collect::<Result<_>>()?;
    sleep(WINDOW).await?;

    let mut cost = series_pair("idle S3 requests", "$ a month");
    let mut cpu = series_pair("idle CPU of three nodes", "% of a core");
    let seconds = WINDOW.as_secs_f64();
    for (build, (cluster, _)) in clusters.iter_mut().enumerate() {
        cost[build].add(meters[build]() * 3600.0 / seconds * HOURS_PER_MONTH, "");
        cpu[build].add((cpu_seconds(cluster)? - before[build]) / seconds * 100.0, "");
    }

    compare(record, "idle S3 requests", cost);
    compare(record, "idle CPU", cpu);
    clusters.iter_mut().try_for_each(|(cluster, _)| cluster.mark_passed())
}

fn cpu_seconds(cluster: &mut Supervised<'_>) -> Result<f64> {
    let of_node = |n| Ok(usage::cpu_seconds(cluster.machines.process(n).context("no process")?.pid())?);
    MEMBERS.into_iter().map(of_node).sum()
}
