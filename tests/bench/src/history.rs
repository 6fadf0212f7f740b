//! T14: reading past keys from a backup store with S3's latency.

use crate::data::{self, Data};
use crate::deltas::Generator;
use crate::listings;
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::wait::{run_command, settle};
use anyhow::{Result, ensure};
use camino::Utf8Path;
use e2d_backup::delta;
use e2d_backup::store::{DirectoryStore, RootPolicy};
use e2d_testkit::{Proxy, ProxyAction, S3Server};
use rustix::fs::{XattrFlags, setxattr};
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

const RUNS: usize = 3;
const MEGABYTES: u64 = 1000;
const LATENCY: Duration = Duration::from_millis(30);
const HOUR: u64 = 3600;
const WRITES_PER_SECOND: u64 = 5;
/// The number of keys that the generated writes change in turn.
const CHANGED_KEYS: u64 = 1000;
const PREFIX: &str = "/changed/";
const KEY: &str = "/changed/0";

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what =
        "Key history: one node's backups are on versitygw, behind a proxy that delays each request by 30 ms. \
        After its snapshot, e2d's delta writer stores generated deltas of five 5 kB writes each: 3,600 for an hour and \
        86,400 for a day. `get`, `list` and their baseline read the end of the hour. The baseline runs \
        `restore --into`, starts etcd and queries it. The day has no snapshots, so its deltas are listed sequentially. \
        versitygw reads the whole directory for each page of a listing, which takes far longer than 30 ms. So the proxy \
        caches the day's listings during a first run, which has its own row. \
        A restore is timed to the first write on one node. Memory is the peak RSS."
            .into();
    record.goal =
        "log ≤ 10 s; get and list ≤ 0.8 × baseline; an hour of deltas adds ≤ 2 s to a restore; ≤ 128 MB".into();
    record.data_set = format!("{MEGABYTES} MB of {}; small keys are added for ten times the keys", data::DESCRIPTION);
    record.checked = "`get` returns the written value; `list`, `log` and each restore have the written counts".into();
    let runs = run.runs.unwrap_or(RUNS);
    let mut source = single_node(run, Store::Bucket)?;
    source.start_all()?;
    source.wait_healthy(&[1]).await?;
    let data = Data::write(&source.machines.address(1), MEGABYTES).await?;
    source.run_e2d(1, &["snapshot", "save"]).await?;
    let client = member::client(&source.machines.address(1)).await?;
    source.wait_backed_up(member::put(&client, "last".into(), Vec::new()).await?).await?;
    source.stop_all()?;
    let proxy = add_latency(&mut source)?;

    let none = restores(run, &source, "restore behind no deltas (baseline)", 0).await?;
    let directory = source.store_dir();
    let store = Arc::new(DirectoryStore::new(&directory, RootPolicy::MustExist));
    let mut generator = Generator::open(store.clone(), store, source.machines.dir()).await?;
    generator.append(writes(0..HOUR)).await?;
    add_etags(&directory.join(delta::PREFIX))?;
    let hour = restores(run, &source, "restore behind an hour of deltas", CHANGED_KEYS).await?;
    let extra = hour.median().zip(none.median()).map(|(hour, none)| hour - none);

    let mut commands = Commands { run, cluster: source, memory: Series::new("peak memory of each command", "MB") };
    let [mut baseline, mut get, mut list, mut large, mut uncached, mut log] = [
        "restore --into, etcd and a query (baseline)",
        "keys get --at",
        "keys list --at",
        "list, log, diff and usage of ten times the keys",
        "keys log of one key over a day, with versitygw's listing time",
        "keys log of one key over a day",
    ]
    .map(|name| Series::new(name, "s"));
    let at = format!("--at={}", jiff::Timestamp::now());
    for _ in 0..runs {
        baseline.add(commands.baseline(&at).await?, "");
        let value = commands.keys(&["get", KEY, &at], &mut get).await?;
        ensure!(value == data::value(HOUR * WRITES_PER_SECOND - CHANGED_KEYS), "`keys get` returned another value");
        check_count(&commands.keys(&["list", &at], &mut list).await?, "/registry/", data.objects)?;
    }

    let (before, added) = (generator.revision.to_string(), data.objects * 9);
    let small_keys = |first| (first..first + 1000).map(|n| (format!("/registry/small/{n}"), "v".into())).collect();
    generator.append((0..added).step_by(1000).map(small_keys)).await?;
    for arguments in
        [&["list"][..], &["log", "/", "--prefix", "--revision", &before], &["diff", "--from", &before, "--revision"]]
    {
        check_count(&commands.keys(arguments, &mut large).await?, "/registry/small/", added)?;
    }
    commands.keys(&["usage"], &mut large).await?;

    let since = format!("--revision={}", generator.revision);
    generator.append(writes(HOUR..25 * HOUR)).await?;
    add_etags(&directory.join(delta::PREFIX))?;
    listings::cache(&proxy, LATENCY);
    for turn in 0..=runs {
        check_count(
            &commands.keys(&["log", KEY, &since], if turn == 0 { &mut uncached } else { &mut log }).await?,
            KEY,
            24 * HOUR * WRITES_PER_SECOND / CHANGED_KEYS,
        )?;
    }
    record.verdicts = vec![
        Verdict::at_most("keys log over a day: ≤ 10 s", log.median(), 10.0, "s"),
        Verdict::at_most("keys get: ≤ 0.8 × baseline", get.ratio_to(&baseline), 0.8, "×"),
        Verdict::at_most("keys list: ≤ 0.8 × baseline", list.ratio_to(&baseline), 0.8, "×"),
        Verdict::at_most("an hour of deltas adds ≤ 2 s to a restore", extra, 2.0, "s"),
        Verdict::at_most("each command: ≤ 128 MB", commands.memory.worst(), 128.0, "MB"),
    ];
    record.series = vec![log, uncached, baseline, get, list, large, none, hour, commands.memory];
    commands.cluster.mark_passed()
}

fn single_node(run: &Run, store: Store) -> Result<Supervised<'_>> {
    Supervised::with_size(1, &run.network, &run.binaries, store, &["--drill-interval=0"])
}

fn add_latency(cluster: &mut Supervised<'_>) -> Result<Proxy> {
    cluster.proxy_s3().inspect(|proxy| proxy.set_handler(|_| ProxyAction::Delay(LATENCY)))
}

/// versitygw serves an object's `ETag` from an extended attribute.
fn add_etags(path: &Utf8Path) -> Result<()> {
    if path.is_dir() {
        return path.read_dir_utf8()?.try_for_each(|entry| add_etags(entry?.path()));
    }
    Ok(setxattr(path.as_std_path(), "user.etag", b"\"generated\"", XattrFlags::empty())?)
}

/// Returns the puts of each second.
fn writes(seconds: Range<u64>) -> impl Iterator<Item = Vec<(String, String)>> {
    let put = |n| (format!("{PREFIX}{}", n % CHANGED_KEYS), data::value(n));
    seconds.map(move |second| (second * WRITES_PER_SECOND..(second + 1) * WRITES_PER_SECOND).map(put).collect())
}

fn check_count(output: &str, text: &str, expected: u64) -> Result<()> {
    let found = output.matches(text).count() as u64;
    ensure!(found == expected, "the output has {text} {found} times, expected {expected}");
    Ok(())
}

async fn restores(run: &Run, source: &Supervised<'_>, name: &str, changed_keys: u64) -> Result<Series> {
    let mut series = Series::new(name, "s");
    for _ in 0..run.runs.unwrap_or(RUNS) {
        let mut cluster = single_node(run, Store::SecondBucket)?;
        let (_proxy, addresses) = (add_latency(&mut cluster)?, cluster.machines.addresses(&[1]));
        cluster.copy_store(source).await?;
        settle().await?;
        let start = Instant::now();
        cluster.start_all()?;
        series.add(seconds_between(start, member::first_write(&addresses).await?), "");
        run.log(&format!("{name}: {:.2} s", series.latest()));
        ensure!(data::count(&member::client(&addresses[0]).await?, PREFIX).await? == changed_keys, "keys are missing");
        cluster.mark_passed()?;
    }
    Ok(series)
}

/// Runs commands against the store of a stopped cluster.
struct Commands<'a> {
    run: &'a Run,
    cluster: Supervised<'a>,
    memory: Series,
}

impl Commands<'_> {
    /// Runs `e2d keys`, records its time and memory, and returns its output.
    async fn keys(&mut self, arguments: &[&str], times: &mut Series) -> Result<String> {
        settle().await?;
        let (start, dir) = (Instant::now(), self.cluster.machines.dir());
        self.e2d(&[&["keys"], arguments].concat()).await?;
        times.add(start.elapsed().as_secs_f64(), arguments[0]);
        let kibibytes: f64 = fs_err::read_to_string(dir.join("memory"))?.trim().parse()?;
        self.memory.add(kibibytes * 1024.0 / 1e6, arguments[0]);
        self.run.log(&format!("keys {}: {:.2} s, {:.0} MB", arguments[0], times.latest(), self.memory.latest()));
        Ok(fs_err::read_to_string(dir.join("output"))?)
    }

    async fn baseline(&mut self, at: &str) -> Result<f64> {
        settle().await?;
        let (start, binaries, dir) = (Instant::now(), &self.run.binaries.etcd, self.cluster.machines.data_dir(2));
        self.e2d(&["restore", at, "--yes", "--into", dir.as_str(), "--etcd-bin-dir", binaries.as_str()]).await?;
        let machines = &mut self.cluster.machines;
        let (mut etcd, address) = (machines.command(2, &binaries.join("etcd")), machines.address(2));
        etcd.args(["listen", "advertise"].map(|flag| format!("--{flag}-client-urls=http://{address}:2379")));
        machines.run(2, etcd.arg(format!("--data-dir={dir}")))?;
        ensure!(data::count(&member::client(&address).await?, PREFIX).await? == CHANGED_KEYS, "keys are missing");
        let seconds = start.elapsed().as_secs_f64();
        machines.power_off(2)?;
        machines.wipe(2).map(|()| seconds)
    }

    async fn e2d(&self, arguments: &[&str]) -> Result<()> {
        let mut command = self.cluster.machines.command(1, "sh".into());
        command.args(["-c", r#"exec time -f %M -o memory "$0" "$@" > output"#, self.run.binaries.e2d.as_str()]);
        command.args(arguments).arg(format!("--snapshot-url=s3://{}/", S3Server::BUCKET));
        command.current_dir(self.cluster.machines.dir());
        run_command(command).await
    }
}
