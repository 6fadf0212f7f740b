//! Checks the README's figures against the recorded results. `UPDATE_GOLDEN=1` rewrites them.

use crate::record::{Record, Series, format_number};
use e2d_testkit::repository_path;

const HEADER: &str = "| measurement | e2d | baseline | e2d version |\n|---|---|---|---|\n";

/// The recorded results of one benchmark.
struct Results(Record);

impl Results {
    fn of(number: &str) -> Self {
        Self(Record::read(&repository_path(&format!("docs/reference/benchmarks/{number}.json"))).unwrap())
    }

    fn figure(&self, name: &str, statistic: fn(&Series) -> Option<f64>) -> String {
        let series = self.0.series.iter().find(|series| series.name == name).expect(name);
        format!("{} {}", format_number(statistic(series).unwrap()), series.unit)
    }

    fn median(&self, name: &str) -> String {
        self.figure(name, Series::median)
    }

    fn row(&self, measurement: &str, e2d: &str, baseline: &str) -> String {
        let version = self.0.host.e2d.split(' ').nth(1).unwrap();
        format!("| {measurement} | {e2d} | {baseline} | {version} |\n")
    }

    fn compare(&self, measurement: &str, e2d: &str, baseline: &str) -> String {
        self.row(measurement, &self.median(e2d), &self.median(baseline))
    }
}

fn lost_writes() -> String {
    let rpo = Results::of("T4");
    let p99 = &rpo.0.verdicts.iter().find(|verdict| verdict.goal.contains("p99")).unwrap().measured;

    rpo.row("writes lost when all disks fail at once, p99", p99, "everything since your last snapshot")
}

fn restores() -> String {
    let restore = Results::of("T6");

    let large =
        restore.compare("restoring 1 GB", "e2d, 1000 MB: first write", "by hand, 1000 MB (baseline): first write");
    let many_keys = restore.compare(
        "restoring a million keys",
        "e2d, the same data in a snapshot: first write",
        "by hand, that snapshot (baseline): first write",
    );
    large + &many_keys
}

fn replacement() -> String {
    let replace = Results::of("T2");
    let (e2d, baseline) = ("e2d, same address, 100 MB", "plain etcd by hand, 100 MB (baseline)");

    let median = replace.compare("replacing a member at the same address, 100 MB", e2d, baseline);
    let p95 = replace.row("the same, p95", &replace.figure(e2d, Series::p95), &replace.figure(baseline, Series::p95));
    median + &p95
}

fn write_latency() -> String {
    let snapshot = Results::of("T5");
    let by_hand = snapshot.median("by hand, 1000 MB (baseline): put p99");
    let undisturbed = snapshot.median("no backup, 1000 MB: put p99");

    let baseline = format!("{by_hand}; {undisturbed} without a snapshot");
    snapshot.row("write latency during a 1 GB snapshot, p99", &snapshot.median("e2d, 1000 MB: put p99"), &baseline)
}

fn idle_cpu() -> String {
    let idle = Results::of("T9");
    let own = idle.median("e2d, share of a core");
    let etcd = idle.median("etcd under e2d, share of a core");

    let total = format!("{own}, plus {etcd} for etcd");
    idle.row("idle CPU per node, share of a core", &total, &idle.median("plain etcd, share of a core"))
}

fn remote_store() -> String {
    let remote = Results::of("T19");
    let restore_by_hand = "restore by hand (baseline), 2000 MB";

    let snapshot = remote.compare(
        "a snapshot of 2 GB to the remote store, which only e2d verifies",
        "verified snapshot, 2000 MB",
        "snapshot by hand (baseline), 2000 MB",
    );
    let restore = remote.compare("restoring it", "restore, 2000 MB", restore_by_hand);
    let one_key = remote.compare("reading one key from it, against a restore", "one key, 2000 MB", restore_by_hand);
    snapshot + &restore + &one_key
}

#[test]
fn the_readme_has_the_recorded_figures() {
    let path = repository_path("README.md");
    let readme = fs_err::read_to_string(&path).unwrap();
    let (before, table) = readme.split_once(HEADER).expect("the README has no table of figures");
    let (shown, after) = table.split_at(table.find("\n\n").unwrap() + 1);

    let recorded = [lost_writes(), restores(), replacement(), write_latency(), idle_cpu(), remote_store()].concat();

    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs_err::write(&path, [before, HEADER, &recorded, after].concat()).unwrap();
    } else {
        assert_eq!(shown, recorded, "run this test with UPDATE_GOLDEN=1");
    }
}
