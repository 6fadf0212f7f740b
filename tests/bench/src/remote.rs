//! T19: a snapshot, a restore and one key, with a backup store that is as far away as S3.

mod distance;

use crate::data::{self, Data};
use crate::machines::Binaries;
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::Run;
use crate::supervised::{Store, Supervised};
use crate::usage;
use crate::wait::{run_command, settle, until};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{Network, Parts, S3Server};
use std::time::Instant;

/// In MB.
const SIZES: [u64; 2] = [500, 2000];
const DEFAULT_RUNS: usize = 3;
const GOAL_SNAPSHOT: f64 = 1.25;
const GOAL_READ: f64 = 0.8;
const GOAL_PREVIOUS: f64 = 1.05;
const GOAL_MEMORY_MB: f64 = 128.0;
/// What an agent may use once a transfer has ended.
const GOAL_IDLE_MB: f64 = 64.0;

// Shell commands. `$PYTHON` has boto3, whose transfers use ten connections.
const SAVE_BY_HAND: &str = r#"etcdctl snapshot save hand.db && zstd -1 -f --rm hand.db &&
    "$PYTHON" -c 'import boto3; boto3.client("s3").upload_file("hand.db.zst", "store", "hand")'"#;
const RESTORE_BY_HAND: &str = r#""$PYTHON" -c 'import boto3; boto3.client("s3").download_file("store", "hand", "got.zst")' &&
    zstd -df --rm got.zst && etcdutl snapshot restore got --data-dir copy"#;
const MEASURED_E2D: &str = r#"exec time -f %M -o memory "$E2D""#;

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "Remote store: an agent backs up one etcd to versitygw, through a relay that delays each response by {} ms and \
        carries {} MB/s on each connection. `e2d snapshot save` is timed until the snapshot is read back and verified, \
        and `e2d restore --into` until the data directory is complete. The baseline runs etcdctl, zstd -1, etcdutl and \
        boto3's parallel transfers, and verifies nothing. Memory is the peak RSS of the agent or the command.",
        distance::LATENCY.as_millis(),
        distance::BYTES_PER_SECOND / 1e6
    );
    record.goal = format!(
        "verified snapshot ≤ {GOAL_SNAPSHOT} × by hand; restore and one key ≤ {GOAL_READ} × a restore by hand; \
        memory ≤ {GOAL_MEMORY_MB} MB, and returned"
    );
    record.data_set = format!("{} MB and {} MB of {}", SIZES[0], SIZES[1], data::DESCRIPTION);
    record.checked = "the key has its value, and etcd serves every object from the last restore".into();
    if run.previous.is_some() {
        record.what += " This build and the previous release take turns on the same etcd and backup store.";
        record.command += " --previous PATH";
    }

    for megabytes in SIZES {
        Box::pin(measure_size(run, record, megabytes)).await?;
    }
    Ok(())
}

async fn measure_size(run: &Run, record: &mut Record, megabytes: u64) -> Result<()> {
    let (mut machine, data) = Machine::start(run, megabytes).await?;
    let [mut save_by_hand, mut restore_by_hand] =
        ["snapshot", "restore"].map(|step| Series::new(&format!("{step} by hand (baseline), {megabytes} MB"), "s"));

    let mut own = Build::new(&run.binaries, "", megabytes);
    let mut previous = run.previous.as_ref().map(|binaries| Build::new(binaries, "previous release: ", megabytes));

    for turn in 0..run.runs.unwrap_or(DEFAULT_RUNS) {
        machine.time(SAVE_BY_HAND, &mut save_by_hand).await?;
        machine.time(RESTORE_BY_HAND, &mut restore_by_hand).await?;
        machine.shell("rm -r got copy").await?;

        // Neither build always goes first.
        let mut builds = [Some(&mut own), previous.as_mut()];
        builds.rotate_left(turn % 2);
        for build in builds.into_iter().flatten() {
            Box::pin(build.run_once(&mut machine)).await?;
        }
    }
    machine.check_restored(data).await?;

    let ratio = |what: &str, measured: Option<f64>, goal: f64| {
        Verdict::at_most(&format!("{megabytes} MB, {what}: ≤ {goal} × by hand"), measured, goal, "×")
    };
    let memory = |what: &str, measured: Option<f64>, goal: f64| {
        Verdict::at_most(&format!("{megabytes} MB, {what}: ≤ {goal} MB"), measured, goal, "MB")
    };
    record.verdicts.extend([
        ratio("verified snapshot", own.save.ratio_to(&save_by_hand), GOAL_SNAPSHOT),
        ratio("restore", own.restore.ratio_to(&restore_by_hand), GOAL_READ),
        ratio("one key, against the restore", own.get.ratio_to(&restore_by_hand), GOAL_READ),
        memory("peak memory", own.peak.worst(), GOAL_MEMORY_MB),
        memory("memory afterwards", own.afterwards.worst(), GOAL_IDLE_MB),
    ]);
    record.verdicts.extend(previous.iter().flat_map(|previous| own.compare_with(previous)));

    record.series.extend([save_by_hand, own.save, restore_by_hand, own.restore, own.get, own.peak, own.afterwards]);
    record.series.extend(previous.into_iter().flat_map(|previous| [previous.save, previous.restore, previous.get]));
    machine.cluster.mark_passed()
}

/// One build of e2d, and its samples.
struct Build<'a> {
    binaries: &'a Binaries,
    save: Series,
    restore: Series,
    get: Series,
    peak: Series,
    afterwards: Series,
}

impl<'a> Build<'a> {
    fn new(binaries: &'a Binaries, prefix: &str, megabytes: u64) -> Self {
        let series = |name: &str, unit| Series::new(&format!("{prefix}{name}, {megabytes} MB"), unit);
        Self {
            binaries,
            save: series("verified snapshot", "s"),
            restore: series("restore", "s"),
            get: series("one key", "s"),
            peak: series("peak memory", "MB"),
            afterwards: series("the agent's memory afterwards", "MB"),
        }
    }

    async fn run_once(&mut self, machine: &mut Machine<'a>) -> Result<()> {
        machine.switch_to(self.binaries).await?;
        let agent = machine.cluster.machines.process(1).context("the agent is not running")?.pid();

        // Each snapshot is of a new revision.
        machine.shell("etcdctl put turn next").await?;
        usage::reset_peak(agent)?;
        machine.time(r#""$E2D" snapshot save --data-dir n1"#, &mut self.save).await?;
        self.peak.add(usage::peak_mb(agent)?, "snapshot");

        machine.time(&format!("{MEASURED_E2D} keys get {} > value", data::key(7)), &mut self.get).await?;
        self.peak.add(machine.command_memory_mb()?, "one key");
        ensure!(machine.read("value")? == data::value(7), "`keys get` returned another value");

        machine.shell("rm -rf restored").await?;
        machine.time(&format!("{MEASURED_E2D} restore --into restored --yes"), &mut self.restore).await?;
        self.peak.add(machine.command_memory_mb()?, "restore");

        self.afterwards.add(usage::resident_mb(agent)?, "");
        Ok(())
    }

    fn compare_with(&self, previous: &Self) -> [Verdict; 3] {
        let pairs = [(&self.save, &previous.save), (&self.restore, &previous.restore), (&self.get, &previous.get)];
        pairs.map(|(own, previous)| {
            let goal = format!("{}: ≤ {GOAL_PREVIOUS} × the previous release", own.name);
            Verdict::at_most(&goal, own.ratio_to(previous), GOAL_PREVIOUS, "×")
        })
    }
}

/// One machine with etcd and its agent.
struct Machine<'a> {
    run: &'a Run,
    cluster: Supervised<'a>,
}

impl<'a> Machine<'a> {
    async fn start(run: &'a Run, megabytes: u64) -> Result<(Self, Data)> {
        let mut cluster =
            Supervised::with_size(1, &run.network, &run.binaries, Store::Bucket, &["--drill-interval=0"])?;
        let relay = distance::relay(cluster.s3_address()?, run.network.node(Network::HUB))?;
        cluster.redirect_s3(&format!("http://{relay}"))?;

        cluster.start_plain_etcd()?;
        cluster.wait_healthy(&[1]).await?;
        let address = cluster.machines.address(1);
        let data = Data::write(&address, megabytes).await?;

        cluster.start_all()?;
        until("the first snapshot", async || cluster.run_e2d(1, &["status", "--check"]).await).await?;
        Ok((Self { run, cluster }, data))
    }

    /// Restarts the agent with another build, which also runs all later commands.
    async fn switch_to(&mut self, binaries: &'a Binaries) -> Result<()> {
        if self.cluster.binaries.e2d == binaries.e2d {
            return Ok(());
        }
        self.cluster.stop_all()?;

        self.cluster.binaries = binaries;
        self.cluster.start_all()?;
        until("the restarted agent", async || self.cluster.run_e2d(1, &["status", "--check"]).await).await?;

        // A restarted agent may take a snapshot of its own, for which the timed one would have to wait.
        self.cluster.run_e2d(1, &["snapshot", "save"]).await
    }

    async fn shell(&self, script: &str) -> Result<()> {
        let (machines, binaries) = (&self.cluster.machines, self.cluster.binaries);

        let mut shell = machines.command(1, "sh".into());
        shell.args(["-c", script]).current_dir(machines.dir()).envs([
            ("PATH", format!("{}:{}", binaries.etcd, std::env::var("PATH")?)),
            ("E2D", binaries.e2d.to_string()),
            ("PYTHON", Parts::locate()?.binary("moto_server")?.with_file_name("python").into()),
            ("E2D_SNAPSHOT_URL", format!("s3://{}/", S3Server::BUCKET)),
            ("ETCDCTL_ENDPOINTS", format!("http://{}:2379", machines.address(1))),
            ("AWS_DEFAULT_REGION", "us-east-1".into()),
            ("AWS_EC2_METADATA_DISABLED", "true".into()),
        ]);
        run_command(shell).await
    }

    async fn time(&self, script: &str, times: &mut Series) -> Result<()> {
        settle().await?;

        let start = Instant::now();
        self.shell(script).await?;
        times.add(start.elapsed().as_secs_f64(), "");

        self.run.log(&format!("{}: {:.1} s", times.name, times.latest()));
        Ok(())
    }

    fn read(&self, file: &str) -> Result<String> {
        Ok(fs_err::read_to_string(self.cluster.machines.dir().join(file))?)
    }

    fn command_memory_mb(&self) -> Result<f64> {
        let kibibytes: f64 = self.read("memory")?.trim().parse()?;
        Ok(kibibytes * 1024.0 / 1e6)
    }

    async fn check_restored(&mut self, data: Data) -> Result<()> {
        let machines = &mut self.cluster.machines;
        let (mut etcd, address) = (machines.command(2, &self.run.binaries.etcd.join("etcd")), machines.address(2));
        etcd.args(["listen", "advertise"].map(|flag| format!("--{flag}-client-urls=http://{address}:2379")));
        etcd.arg(format!("--data-dir={}", machines.dir().join("restored")));
        machines.run(2, etcd.arg("--quota-backend-bytes=8589934592"))?;

        member::first_write(std::slice::from_ref(&address)).await?;
        data.check(&address).await
    }
}
