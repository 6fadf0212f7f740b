//! Restores an agent's store with a day of deltas, before and after all its objects are deleted.

use super::{Bucket, LATENCY};
use crate::data::Data;
use crate::deltas::Generator;
use crate::record::{Record, Series, Verdict};
use crate::run::Run;
use crate::supervised::Supervised;
use crate::wait::{run_command, settle, until};
use crate::{listings, member};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d_aws::{AwsOptions, S3Store};
use e2d_backup::store::{DirectoryStore, Key, LIST_LIMIT, Prefix, RootPolicy, Store};
use e2d_testkit::{ProxyAction, S3Server};
use std::collections::HashMap;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

pub(super) const MEGABYTES: u64 = 100;
const RUNS: usize = 3;
const GOAL_RATIO: f64 = 1.5;
const GOAL_MEMORY_MB: f64 = 128.0;

const DAY_SECONDS: u64 = 86_400;
const TRIAL_SECONDS: u64 = 3600;
const LEASE_RENEWAL_SECONDS: u64 = 12;
const PREFIX: &str = "agent";
/// Each generated delta sets this key to its own number.
const COUNTER: &str = "/counter";

pub(super) async fn measure(run: &Run, bucket: &Bucket, record: &mut Record, is_trial: bool) -> Result<()> {
    bucket.proxy.set_handler(|_| ProxyAction::Pass);
    let (cluster, data) = back_up(run, bucket).await?;

    let store = direct_store(bucket)?;
    let seconds = if is_trial { TRIAL_SECONDS } else { DAY_SECONDS };
    add_history(bucket, &store, cluster.machines.dir(), seconds).await?;
    run.log("the deltas and the lease versions are written");

    let mut restores = Restores { run, bucket, cluster, data, last_count: seconds };
    let plain = restores.measure("plain restore (baseline)", &[]).await?;

    let as_of = format!("--as-of={}", jiff::Timestamp::now());
    // The server dates versions in whole seconds.
    tokio::time::sleep(Duration::from_secs(1)).await;
    delete_everything(&*store).await?;
    let past = restores.measure("restore as of a time", &[&as_of]).await?;

    let ratio = past.times.ratio_to(&plain.times);
    record.verdicts.extend([
        Verdict::at_most(&format!("restore as of a time: ≤ {GOAL_RATIO} × a plain one"), ratio, GOAL_RATIO, "×"),
        Verdict::at_most(&format!("its memory: ≤ {GOAL_MEMORY_MB} MB"), past.memory.worst(), GOAL_MEMORY_MB, "MB"),
    ]);
    for Figures { uncached, times, memory } in [plain, past] {
        record.series.extend([times, uncached, memory]);
    }
    restores.cluster.mark_passed()
}

/// Leaves a snapshot and one delta in the store, and stops the agent.
async fn back_up<'a>(run: &'a Run, bucket: &Bucket) -> Result<(Supervised<'a>, Data)> {
    let mut cluster = bucket.machine(run, &run.binaries, PREFIX)?;
    cluster.start_plain_etcd()?;
    cluster.wait_healthy(&[1]).await?;
    let address = cluster.machines.address(1);
    let data = Data::write(&address, MEGABYTES).await?;

    cluster.start_all()?;
    until("the first snapshot", async || cluster.run_e2d(1, &["status", "--check"]).await).await?;
    cluster.wait_backed_up(member::put(&member::client(&address).await?, "last".into(), Vec::new()).await?).await?;

    cluster.stop_all()?;
    Ok((cluster, data))
}

/// Opens the agent's store without the proxy.
fn direct_store(bucket: &Bucket) -> Result<Arc<dyn Store>> {
    let variables: HashMap<_, _> = bucket.server.environment().into_iter().collect();
    let key = (variables["AWS_ACCESS_KEY_ID"].clone(), variables["AWS_SECRET_ACCESS_KEY"].as_str().into());
    let options = AwsOptions { endpoint: Some(variables["AWS_ENDPOINT_URL"].clone()), key: Some(key), session: None };

    Ok(Arc::new(S3Store::new(e2d_aws::Bucket::new(&format!("{}/{PREFIX}/", S3Server::BUCKET))?, options)))
}

/// Adds the deltas and the lease versions of so many seconds.
async fn add_history(bucket: &Bucket, store: &Arc<dyn Store>, scratch: &Utf8Path, seconds: u64) -> Result<()> {
    let directory = scratch.join("generated");
    fs_err::create_dir(&directory)?;
    let generated = Arc::new(DirectoryStore::new(&directory, RootPolicy::MustExist));

    let mut generator = Generator::open(store.clone(), generated.clone(), scratch).await?;
    generator.append((1..=seconds).map(|second| vec![(COUNTER.to_owned(), second.to_string())])).await?;
    let mut uploads = all_keys(&*generated).await?;

    let lease = Key::new("writer")?;
    let content = store.get(&lease, 1 << 20).await?.context("the store has no lease")?.bytes;
    fs_err::write(directory.join(lease.as_str()), content)?;
    uploads.extend((0..seconds / LEASE_RENEWAL_SECONDS).map(|_| lease.clone()));

    upload(bucket, &directory, &uploads).await
}

/// Uses curl, because the AWS client is compiled without optimization, and would take a quarter of an hour.
async fn upload(bucket: &Bucket, directory: &Utf8Path, keys: &[Key]) -> Result<()> {
    let variables: HashMap<_, _> = bucket.server.environment().into_iter().collect();
    let user = format!("{}:{}", variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"]);
    let url = format!("{}/{}/{PREFIX}", variables["AWS_ENDPOINT_URL"], S3Server::BUCKET);

    for batch in keys.chunks(LIST_LIMIT) {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--show-error", "--fail", "--fail-early", "--noproxy", "*"]);
        curl.args(["--parallel", "--parallel-max", "4", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", &user]);
        curl.args(["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]).current_dir(directory);
        for key in batch {
            curl.args(["--upload-file", key.as_str(), &format!("{url}/{key}")]);
        }
        run_command(curl).await?;
    }
    Ok(())
}

async fn all_keys(store: &dyn Store) -> Result<Vec<Key>> {
    let mut keys: Vec<Key> = Vec::new();
    loop {
        let page = store.list(&Prefix::default(), keys.last(), LIST_LIMIT).await?;
        keys.extend(page.entries.into_iter().map(|entry| entry.key));
        if !page.more {
            return Ok(keys);
        }
    }
}

async fn delete_everything(store: &dyn Store) -> Result<()> {
    for batch in all_keys(store).await?.chunks(LIST_LIMIT) {
        ensure!(store.delete_batch(batch).await?, "the server did not delete every object");
    }
    Ok(())
}

struct Figures {
    uncached: Series,
    times: Series,
    memory: Series,
}

struct Restores<'a> {
    run: &'a Run,
    bucket: &'a Bucket,
    cluster: Supervised<'a>,
    data: Data,
    last_count: u64,
}

impl Restores<'_> {
    async fn measure(&mut self, name: &str, flags: &[&str]) -> Result<Figures> {
        let mut uncached = Series::new(&format!("{name}, with MinIO's listing time"), "s");
        let (mut times, mut memory) = (Series::new(name, "s"), Series::new(&format!("{name}: peak memory"), "MB"));
        listings::cache(&self.bucket.proxy, LATENCY);

        for turn in 0..=self.run.runs.unwrap_or(RUNS) {
            let (seconds, megabytes) = self.restore(flags).await?;
            self.run.log(&format!("{name}: {seconds:.1} s, {megabytes:.0} MB"));

            if turn == 0 { &mut uncached } else { &mut times }.add(seconds, "");
            memory.add(megabytes, "");
        }

        self.check().await?;
        Ok(Figures { uncached, times, memory })
    }

    /// Restores into the data directory of machine 2. Returns the seconds and the peak RSS in MB.
    async fn restore(&mut self, flags: &[&str]) -> Result<(f64, f64)> {
        let (machines, binaries) = (&self.cluster.machines, &self.run.binaries);
        let (directory, memory_file) = (machines.data_dir(2), machines.dir().join("memory"));
        if directory.exists() {
            fs_err::remove_dir_all(&directory)?;
        }

        let mut command = machines.command(1, "time".into());
        command.args(["-f", "%M", "-o", memory_file.as_str(), binaries.e2d.as_str(), "restore", "--yes"]);
        command.args(["--into", directory.as_str(), "--etcd-bin-dir", binaries.etcd.as_str()]).args(flags);

        settle().await?;
        let start = Instant::now();
        run_command(command).await?;
        let seconds = start.elapsed().as_secs_f64();

        let kibibytes: f64 = fs_err::read_to_string(memory_file)?.trim().parse()?;
        Ok((seconds, kibibytes * 1024.0 / 1e6))
    }

    async fn check(&mut self) -> Result<()> {
        let machines = &mut self.cluster.machines;
        let (mut etcd, address) = (machines.command(2, &self.run.binaries.etcd.join("etcd")), machines.address(2));
        etcd.args(["listen", "advertise"].map(|flag| format!("--{flag}-client-urls=http://{address}:2379")));
        machines.run(2, etcd.arg(format!("--data-dir={}", machines.data_dir(2))))?;

        member::first_write(std::slice::from_ref(&address)).await?;
        self.data.check(&address).await?;
        let answer = member::client(&address).await?.raw().get(COUNTER, None).await?;
        let count = answer.kvs().first().context("the counter is missing")?.value_str()?;
        ensure!(count == self.last_count.to_string(), "the restore ends at write {count} of {}", self.last_count);

        machines.power_off(2).map(drop)
    }
}
