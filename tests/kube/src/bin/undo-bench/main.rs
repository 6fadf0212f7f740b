//! Compares `control-plane undo` with `e2d keys get` and `kubectl create`, and `history --summary` with `e2d keys log`,
//! in a local control plane with 100,000 objects. Run it with `cargo xtask bench undo`.
//!
//! It fails if an object does not come back, but never because of a time or a size. When run directly, it measures
//! `E2D_TEST_BIN`, which must be an absolute path, and the `control-plane` beside it. If `E2D_TEST_PREVIOUS` is the
//! absolute path of an earlier release's `control-plane`, it measures that one too.

mod churn;
mod cluster;
mod memory;
mod objects;
#[path = "../../../../bench/src/usage.rs"]
#[expect(dead_code, reason = "shared with the other benchmarks")]
mod usage;

use anyhow::{Context, Result, ensure};
use cluster::{Cluster, Sample, TIMEOUT};
use e2d_testkit::wait_for;
use e2d_tests_kube::print_measurement;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Default number of runs for a single object. The first argument overrides it.
const RUNS: usize = 5;
const BACKGROUND_OBJECTS: usize = 100_000;
const WINDOW_OBJECTS: usize = 5_000;
/// Separates the start of the window from the changes on either side.
const WINDOW_MARGIN: Duration = Duration::from_secs(1);

/// A `control-plane` binary.
struct Version {
    label: &'static str,
    path: String,
}

fn main() -> Result<()> {
    let runs = std::env::args().nth(1).map_or(Ok(RUNS), |text| text.parse()).context("usage: undo-bench [RUNS]")?;
    ensure!(runs > 0, "RUNS must be at least 1");

    let started = Instant::now();
    let cluster = Cluster::start()?;
    populate(&cluster, runs)?;
    print_measurement("setup", &format_args!("{:.0?}", started.elapsed()));

    let mut versions = vec![Version { label: "current", path: "control-plane".into() }];
    versions.extend(std::env::var("E2D_TEST_PREVIOUS").map(|path| Version { label: "previous", path }));
    undo_single_objects(&cluster, runs, &versions)?;
    undo_window(&cluster, &versions)?;
    summarize_a_day(&cluster, runs, &versions)?;

    cluster.stop()?;
    print_measurement("whole benchmark", &format_args!("{:.0?}", started.elapsed()));
    Ok(())
}

fn populate(cluster: &Cluster, runs: usize) -> Result<()> {
    cluster.write("single.json", (0..runs).map(objects::config_map))?;
    cluster.shell("kubectl create namespace single; kubectl create -n single -f single.json")?;

    cluster.transact((0..BACKGROUND_OBJECTS).map(objects::put_widget), 3)?;
    let stored = cluster.etcdctl(&format!("get --prefix {} --limit=1", objects::WIDGETS))?;
    ensure!(stored["count"] == BACKGROUND_OBJECTS, "etcd has {} of {BACKGROUND_OBJECTS} objects", stored["count"]);

    cluster.shell("control-plane local snapshot")?;
    Ok(())
}

fn undo_single_objects(cluster: &Cluster, runs: usize, versions: &[Version]) -> Result<()> {
    let before = cluster.config_maps("single")?;
    ensure!(before.len() == runs, "kubectl created {} of {runs} objects", before.len());

    let mut gets = Vec::new();
    let mut undos = BTreeMap::<String, Vec<Sample>>::new();
    for number in 0..runs {
        let name = objects::name(number);
        let key = format!("/registry/configmaps/single/{name}");
        let undo = format!("undo --local --yes -n single configmap/{name}");

        for Version { label, path } in versions {
            let revision = cluster.delete(&key)?;
            let get = cluster.measure("e2d", &format!("keys get {key} --revision {revision}"))?;
            ensure!(get.output.contains(&name), "`e2d keys get` did not print {name}");
            gets.push(get);

            let bare = cluster.measure(path, &undo)?;
            undos.entry(format!("one object, {label} undo")).or_default().push(bare);
            cluster.verify("single", &before)?;

            let revision = cluster.delete(&key)?;
            let with_revision = cluster.measure(path, &format!("{undo} --revision {revision}"))?;
            undos.entry(format!("one object, {label} undo --revision")).or_default().push(with_revision);
            cluster.verify("single", &before)?;
        }
    }

    report("one object, e2d keys get", &gets);
    for (name, samples) in &undos {
        report_against(name, samples, &gets);
    }
    Ok(())
}

fn undo_window(cluster: &Cluster, versions: &[Version]) -> Result<()> {
    cluster.write("window.json", (0..WINDOW_OBJECTS).map(objects::config_map))?;
    cluster.shell("kubectl create namespace window")?;
    let create = [cluster.measure("kubectl", "create -n window -f window.json")?];
    report(&format!("{WINDOW_OBJECTS} objects, kubectl create"), &create);

    let before = cluster.config_maps("window")?;
    ensure!(before.len() == WINDOW_OBJECTS, "kubectl created {} of {WINDOW_OBJECTS} objects", before.len());

    for Version { label, path } in versions {
        // Otherwise each version would read the deltas of those before it.
        cluster.shell("control-plane local snapshot")?;
        let since = start_window(cluster)?;

        // One request deletes them all, each in its own revision. On a slow disk, it times out and has to be repeated.
        let delete = format!("kubectl delete --raw '{}' >/dev/null", objects::config_maps_url("window"));
        wait_for(TIMEOUT, "the objects to be deleted", || cluster.shell(&delete))?;
        ensure!(cluster.config_maps("window")?.is_empty(), "some objects were not deleted");
        cluster.wait_for_backups()?;

        let undo = [cluster.measure(path, &format!("undo --local --yes -n window --since {since:.0}"))?];
        cluster.verify("window", &before)?;
        report_against(&format!("{WINDOW_OBJECTS} objects, {label} undo --since"), &undo, &create);
    }
    Ok(())
}

fn summarize_a_day(cluster: &Cluster, runs: usize, versions: &[Version]) -> Result<()> {
    cluster.shell("control-plane local snapshot")?;
    let since = start_window(cluster)?;

    cluster.transact(churn::operations(), 1)?;
    cluster.delete(&format!("/registry/configmaps/single/{}", objects::name(0)))?;

    let mut logs = Vec::new();
    let mut summaries = BTreeMap::<&str, Vec<Sample>>::new();
    for _ in 0..runs {
        logs.push(cluster.measure("e2d", &format!("keys log /registry/ --prefix --since {since:.0} >/dev/null"))?);

        for Version { label, path } in versions {
            let summary = cluster.measure(path, &format!("history --local --summary --since {since:.0}"))?;
            let has_only_the_mistake =
                summary.output.matches("undo:").count() == 1 && summary.output.contains("single");
            ensure!(has_only_the_mistake, "{}", summary.output);
            summaries.entry(label).or_default().push(summary);
        }
    }

    report("a day, e2d keys log", &logs);
    for (label, samples) in &summaries {
        report_against(&format!("a day, {label} history --summary"), samples, &logs);
    }
    Ok(())
}

/// Returns a time that separates the changes so far from all later ones.
fn start_window(cluster: &Cluster) -> Result<Timestamp> {
    cluster.wait_for_backups()?;

    let since = Timestamp::now() + WINDOW_MARGIN;
    std::thread::sleep(2 * WINDOW_MARGIN);
    Ok(since)
}

fn report(name: &str, samples: &[Sample]) {
    let [min, median, max] = min_median_max(samples);
    let runs = samples.len();
    let peak = samples.iter().map(|sample| sample.memory.own).fold(0.0, f64::max);

    print_measurement(
        name,
        &format_args!("median {median:.2} s of {runs} ({min:.2} to {max:.2}), peak RSS {peak:.0} MB"),
    );
}

fn report_against(name: &str, samples: &[Sample], baseline: &[Sample]) {
    report(name, samples);

    let child = samples.iter().map(|sample| sample.memory.largest_child).fold(0.0, f64::max);
    let total = samples.iter().map(|sample| sample.memory.total).fold(0.0, f64::max);
    print_measurement(name, &format_args!("peak RSS {total:.0} MB with its e2d children, the largest {child:.0} MB"));

    let [_, median, _] = min_median_max(samples);
    let [_, baseline_median, _] = min_median_max(baseline);
    let ratio = median / baseline_median;
    let waits = samples.iter().filter(|sample| sample.log.contains("GarbageCollectorPending")).count();
    print_measurement(name, &format_args!("{ratio:.2} times the baseline; {waits} waited for the garbage collector"));
}

fn min_median_max(samples: &[Sample]) -> [f64; 3] {
    let mut seconds: Vec<f64> = samples.iter().map(|sample| sample.seconds).collect();
    seconds.sort_by(f64::total_cmp);

    [0, seconds.len() / 2, seconds.len() - 1].map(|index| seconds[index])
}
