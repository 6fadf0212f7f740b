//! Benchmark of S3 request cost. The clusters run side by side and share one measurement window.

use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_tests_cloud::{Cloud, Cluster, FLAGS, GROUP, Image, e2d_command, e2d_image};
use std::time::Duration;

const MONTH: Duration = Duration::from_hours(30 * 24);

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Seconds before counting starts; e2d slows its polling for six minutes after a change
    #[arg(long, default_value_t = 360)]
    warm_up: u64,
    /// Seconds during which requests are counted
    #[arg(long, default_value_t = 600, value_parser = clap::value_parser!(u64).range(1..))]
    window: u64,
    /// Also measure a busy cluster at each of these delta intervals
    #[arg(long, value_delimiter = ',')]
    delta_interval: Vec<String>,
    /// Also measure this e2d binary, with static peer addresses
    #[arg(long)]
    baseline: Option<Utf8PathBuf>,
}

#[derive(Clone, Copy, Debug)]
enum Load {
    /// Five writes a second.
    Busy,
    Idle,
    /// Three new instances wait for three stopped ones.
    Waiting,
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let mut clusters = Vec::new();
    for load in [Load::Busy, Load::Idle, Load::Waiting] {
        clusters.push((format!("{load:?}"), start(load, e2d_image(&FLAGS))?));
        if let Some(binary) = &options.baseline {
            clusters.push((format!("{load:?}, baseline"), start(load, baseline(binary)?)?));
        }
    }
    for interval in &options.delta_interval {
        let flag = format!("--delta-interval={interval}");
        clusters.push((format!("Busy, `{flag}`"), start(Load::Busy, e2d_image(&[&FLAGS[..], &[&flag]].concat()))?));
    }
    let sample_after = |seconds| -> Vec<_> {
        std::thread::sleep(Duration::from_secs(seconds));
        clusters.iter().map(|(_, cluster)| (cluster.acknowledged(), cluster.cloud.take_requests())).collect()
    };
    let samples = sample_after(options.warm_up).into_iter().zip(sample_after(options.window));
    let window = options.window as f64;
    println!("| cluster | writes/s | S3 cost per 30 days | requests in {window} s |\n|---|---|---|---|");
    for ((name, _), ((before, _), (after, requests))) in clusters.iter().zip(samples) {
        let dollars: f64 = requests.counts.iter().map(|(operation, &count)| price(operation) * count as f64).sum();
        let counts: Vec<String> =
            requests.counts.iter().map(|(operation, count)| format!("{operation} {count}")).collect();
        let (rate, monthly) = ((after - before) as f64 / window, dollars * MONTH.as_secs_f64() / window);
        println!("| {name} | {rate:.1} | ${monthly:.2} | {} |", counts.join(", "));
    }
    clusters.into_iter().try_for_each(|(_, cluster)| cluster.close())
}

fn start(load: Load, image: Image) -> Result<Cluster> {
    let mut cluster = Cluster::with_image("bench-cost", image)?;
    let voters = cluster.bootstrap()?;
    cluster.stop_writer();
    match load {
        Load::Busy => cluster.start_writer(5)?,
        Load::Idle => {}
        Load::Waiting => {
            cluster.cloud.stop(&voters)?;
            cluster.cloud.set_capacity(GROUP, 6)?;
        }
    }
    Ok(cluster)
}

fn baseline(binary: &Utf8Path) -> Result<Image> {
    let binary = binary.to_owned();
    let peers = (0..6).map(|index| Ok(Cloud::address(index)?.to_string())).collect::<Result<Vec<_>>>()?;
    Ok(Box::new(move |host| {
        let address = host.namespace.address().to_string();
        let peers = if peers[..3].contains(&address) { &peers[..3] } else { &peers[3..] };
        let mut command = e2d_command(host, &binary)?;
        command.arg("run").args(&FLAGS[..3]).args(["--host", &address, "--bootstrap-addrs", &peers.join(",")]);
        Ok(command)
    }))
}

/// Dollars per request, for S3 Standard in us-east-1. `DeleteObjects` is priced as a POST, to be safe.
fn price(operation: &str) -> f64 {
    match operation.strip_prefix("s3:") {
        None | Some("DeleteObject" | "AbortMultipartUpload") => 0.0,
        Some(name) if name.starts_with("Get") || name.starts_with("Head") => 0.0004 / 1000.0,
        Some(_) => 0.005 / 1000.0,
    }
}
