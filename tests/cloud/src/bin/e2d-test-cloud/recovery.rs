//! Benchmark of recovery times. The baseline is plain etcd bootstrapping from a static member list.

use anyhow::{Context as _, Result};
use e2d_testkit::{EtcdVersion, Parts};
use e2d_tests_cloud::{Cloud, Cluster, GROUP, Host, Instance, InstanceState};
use std::num::NonZeroUsize;
use std::process::Command;
use std::time::{Duration, Instant};

const SCENARIOS: [&str; 8] = [
    "plain etcd, 0 to 3 (baseline) | third start to first write",
    "0 to 3 | third start to first write",
    "3 to 0 to 3 | third start to first write",
    "3 to 0 to 3, old instances forgotten | third start to first write",
    "leader terminated with hook | API call to three serving voters",
    "leader killed | API call to three serving voters",
    "two terminated with hook | API call to three serving voters",
    "two killed | API call to three serving voters",
];

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Number of runs of each scenario
    #[arg(long, default_value = "5")]
    runs: NonZeroUsize,
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let runs = (0..options.runs.get()).map(|_| measure()).collect::<Result<Vec<_>>>()?;
    println!("| scenario | measured | median | min | max |\n|---|---|---|---|---|");
    for (index, scenario) in SCENARIOS.iter().enumerate() {
        let mut seconds: Vec<f64> = runs.iter().map(|run| run[index].as_secs_f64()).collect();
        seconds.sort_by(f64::total_cmp);
        let (median, min, max) = (seconds[runs.len() / 2], seconds[0], seconds[runs.len() - 1]);
        println!("| {scenario} | {median:.1} s | {min:.1} s | {max:.1} s |");
    }
    Ok(())
}

/// Returns one duration for each of [`SCENARIOS`].
fn measure() -> Result<Vec<Duration>> {
    let mut plain = Cluster::with_image("bench-plain", Box::new(plain_etcd))?;
    plain.start_writer(20)?;
    let mut times = vec![scale_out(&plain)?];
    plain.close()?;

    let mut cluster = Cluster::new("bench-recovery")?;
    cluster.start_writer(20)?;
    let cloud = &cluster.cloud;
    times.push(scale_out(&cluster)?);
    for forgotten in [false, true] {
        let old = settle(&cluster)?;
        cloud.set_capacity(GROUP, 0)?;
        cloud.wait_state(&old, InstanceState::Terminated)?;
        if forgotten {
            cloud.set_listed(&old, false)?;
            cloud.configure(|conditions| conditions.launch_time_offset = Duration::from_hours(2));
        }
        times.push(scale_out(&cluster)?);
    }
    for count in [1, 2] {
        for terminate in [Cloud::replace, Cloud::kill] {
            let voters = settle(&cluster)?;
            let start = Instant::now();
            terminate(cloud, &voters[..count])?;
            cluster.wait_voters()?;
            times.push(start.elapsed());
            cloud.wait_state(&voters[..count], InstanceState::Terminated)?;
        }
    }
    cluster.close()?;
    Ok(times)
}

fn settle(cluster: &Cluster) -> Result<Vec<Instance>> {
    cluster.check_nothing_lost()?;
    // etcd refuses membership changes until all members have been connected for 5 s.
    std::thread::sleep(Duration::from_secs(6));
    cluster.wait_settled()
}

fn scale_out(cluster: &Cluster) -> Result<Duration> {
    let instances = cluster.cloud.set_capacity(GROUP, 3)?;
    cluster.cloud.wait_until(&instances, "boot", |instance| instance.booted.is_some())?;
    let third = cluster.cloud.running()?.iter().filter_map(|instance| instance.booted).max().context("no instances")?;
    Ok(cluster.wait_write(third)?.duration_since(third))
}

fn plain_etcd(host: &Host) -> Result<Command> {
    let member = |index| Cloud::address(index).map(|address| format!("{address}=http://{address}:2380"));
    let members = (0..3).map(member).collect::<Result<Vec<_>>>()?;
    let address = host.namespace.address();
    let mut command = host.command(Parts::locate()?.etcd(EtcdVersion::for_long_scenarios()?)?.join("etcd"));
    command.args(["--name", &address.to_string(), "--initial-cluster", &members.join(",")]);
    for (flag, port) in
        [("listen-peer", 2380), ("initial-advertise-peer", 2380), ("listen-client", 2379), ("advertise-client", 2379)]
    {
        command.arg(format!("--{flag}-urls=http://{address}:{port}"));
    }
    Ok(command)
}
