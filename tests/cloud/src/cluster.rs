//! A three-node e2d cluster in the test cloud, and the checks that tests and benchmarks share.

use crate::api::Api;
use crate::{Cloud, Host, Image, Instance, Lifecycle, TIMEOUT, lock};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{EtcdVersion, LogGate, Pace, Parts, Scratch, WriteHistory, Writer, lost_writes, wait_for, write_key};
use etcd_client::{Client, GetOptions, KeyValue};
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::process::{Command, Output};
use std::time::{Duration, Instant};

/// Name of the Auto Scaling group.
pub const GROUP: &str = "etcd";
/// Flags of `e2d run`; everything else is at its default. Discovery is last, so that it can be replaced.
pub const FLAGS: [&str; 4] = [
    "--insecure",
    "--required-cluster-size=3",
    "--snapshot-url=s3://store/etcd/",
    "--peer-discovery=aws-autoscaling-group",
];

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const WRITE_TIMEOUT: Duration = Duration::from_secs(2);
const KEY_PREFIX: &str = "writer/";

/// A command that runs an e2d binary on an instance, with etcd in `PATH` and the instance id as the host name.
pub fn e2d_command(host: &Host, binary: &Utf8Path) -> Result<Command> {
    let etcd = Parts::locate()?.etcd(EtcdVersion::for_long_scenarios()?)?;
    let mut command = host.command("unshare");
    command.args(["--uts", "sh", "-c", r#"hostname "$0" && exec "$@""#, &host.id]).arg(binary.canonicalize()?);
    command.env("PATH", format!("{etcd}:{}", std::env::var("PATH")?)).env("E2D_DATA_DIR", host.disk.join("data"));
    Ok(command)
}

/// An image that runs `e2d run` with these flags.
pub fn e2d_image(flags: &[&str]) -> Image {
    let flags: Vec<String> = flags.iter().map(|&flag| flag.into()).collect();
    Box::new(move |host| {
        let mut command = e2d_command(host, &Parts::e2d()?)?;
        command.arg("run").args(&flags);
        Ok(command)
    })
}

/// An image that runs nothing.
pub fn idle_image() -> Image {
    Box::new(|host| {
        let mut command = host.command("sleep");
        command.arg("infinity");
        Ok(command)
    })
}

/// The warnings that the loss of any instance can cause.
fn common_warnings() -> LogGate {
    LogGate::new()
        .allow("action failed", "an action is retried if the member that it involves has just died")
        .allow("LeadershipTransferFailed", "the other members can stop at the same time")
        .allow("this node cannot restore backups", "etcd 3.4 has no etcdutl")
}

async fn connect(address: Ipv4Addr) -> Result<Client> {
    Ok(Client::connect([format!("http://{address}:2379")], None).await?)
}

/// Sends a write, whose value equals its key, to the powered-on instance whose turn it is. Returns the revision.
async fn write(api: &Api, number: u64) -> Result<i64> {
    let powered: Vec<Ipv4Addr> =
        lock(&api.state).instances.iter().filter(|i| i.booted.is_some()).map(|i| i.address).collect();
    ensure!(!powered.is_empty(), "no instance is powered on");
    let key = write_key(KEY_PREFIX, number);
    let response =
        connect(powered[number as usize % powered.len()]).await?.put(key.as_str(), key.as_str(), None).await?;
    Ok(response.header().context("no response header")?.revision())
}

/// The group [`GROUP`] in three zones. Logs are kept unless [`Cluster::finish`] succeeds.
pub struct Cluster {
    writer: Option<Writer>,
    history: WriteHistory,
    pub cloud: Cloud,
    gate: LogGate,
    scratch: Scratch,
}

impl Cluster {
    /// Creates an empty Auto Scaling group, with no lifecycle hooks and no writer.
    pub fn with_image(name: &str, image: Image) -> Result<Self> {
        let scratch = Scratch::new(name)?;
        let cloud = Cloud::start(&scratch, image)?;
        cloud.create_group(GROUP, &["us-east-1a", "us-east-1b", "us-east-1c"], &[])?;
        Ok(Self { writer: None, history: WriteHistory::default(), cloud, gate: common_warnings(), scratch })
    }

    /// Creates an empty Auto Scaling group with launch and termination hooks, whose instances run e2d with [`FLAGS`].
    pub fn new(name: &str) -> Result<Self> {
        let cluster = Self::with_image(name, e2d_image(&FLAGS))?;
        cluster.cloud.add_hooks(GROUP, Duration::from_mins(10))?;
        Ok(cluster)
    }

    /// Starts the writer, scales to three, and waits for a backup. Returns the voters, leader first.
    pub fn bootstrap(&mut self) -> Result<Vec<Instance>> {
        self.start_writer(20)?;
        self.cloud.set_capacity(GROUP, 3)?;
        self.wait_settled()
    }

    /// Starts the writer, or changes its rate.
    pub fn start_writer(&mut self, per_second: u32) -> Result<()> {
        let api = self.cloud.api.clone();
        let pace = Pace::Concurrent { interval: Duration::from_secs(1) / per_second, timeout: WRITE_TIMEOUT };
        let setup = async move || Ok(async move |number: u64| write(&api, number).await);
        self.writer = Some(Writer::start(Some(self.cloud.client()), &self.history, pace, setup)?);
        Ok(())
    }

    /// Stops the writer. Its acknowledgements are kept.
    pub fn stop_writer(&mut self) {
        self.writer = None;
    }

    /// Directory of logs and disks.
    #[must_use]
    pub fn directory(&self) -> &Utf8Path {
        self.scratch.path()
    }

    /// Directory that holds the cluster's S3 objects.
    #[must_use]
    pub fn store(&self) -> Utf8PathBuf {
        self.directory().join("s3/store/etcd")
    }

    /// Reads the lineage object.
    pub fn lineage(&self) -> Result<Value> {
        Ok(serde_json::from_slice(&fs_err::read(self.store().join("lineage"))?)?)
    }

    /// Fails unless the lineage is in this epoch.
    pub fn check_epoch(&self, epoch: u64) -> Result<()> {
        let lineage = self.lineage()?;
        ensure!(lineage["epoch"] == epoch, "expected epoch {epoch}: {lineage}");
        Ok(())
    }

    /// Output of an instance's main process, over all boots.
    pub fn log(&self, instance: &Instance) -> Result<String> {
        Ok(fs_err::read_to_string(self.directory().join(format!("{}.log", instance.id)))?)
    }

    /// Runs an e2d command on an instance.
    pub fn e2d(&self, instance: &Instance, args: &[&str]) -> Result<Output> {
        Ok(e2d_command(&*self.cloud.host(&instance.id)?, &Parts::e2d()?)?.args(args).output()?)
    }

    /// `e2d status` of an instance, as JSON.
    pub fn status(&self, instance: &Instance) -> Result<Value> {
        let output = self.e2d(instance, &["status", "--output=json"])?;
        serde_json::from_slice(&output.stdout).with_context(|| String::from_utf8_lossy(&output.stderr).into_owned())
    }

    /// Waits until one wait or degraded condition in `e2d status` contains all of `substrings`.
    pub fn wait_status(&self, instance: &Instance, substrings: &[&str]) -> Result<()> {
        wait_for(TIMEOUT, &format!("{substrings:?} in the status of {}", instance.id), || {
            let status = self.status(instance)?;
            let conditions = ["waiting", "degraded"].into_iter().filter_map(|list| status[list].as_array()).flatten();
            let found = conditions
                .map(Value::to_string)
                .any(|text| substrings.iter().all(|substring| text.contains(substring)));
            ensure!(found, "{status:#}");
            Ok(())
        })
    }

    /// Sends a request to one instance's etcd.
    pub fn etcd<T: Send>(
        &self,
        instance: &Instance,
        request: impl AsyncFnOnce(&mut Client) -> Result<T, etcd_client::Error> + Send,
    ) -> Result<T> {
        let response = self.cloud.client().inside(|| -> Result<T> {
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                let mut client = connect(instance.address).await?;
                Ok(tokio::time::timeout(REQUEST_TIMEOUT, request(&mut client)).await??)
            })
        });
        response?.with_context(|| format!("etcd on {}", instance.id))
    }

    /// Whether an instance answers a linearizable read.
    #[must_use]
    pub fn serves(&self, instance: &Instance) -> bool {
        self.etcd(instance, async |client| client.get("probe", None).await).is_ok()
    }

    /// Returns the voters, leader first. Fails unless exactly three running instances serve, and they are the only
    /// members of one cluster.
    pub fn voters(&self) -> Result<Vec<Instance>> {
        let mut voters = self.cloud.running()?;
        voters.retain(|instance| instance.booted.is_some() && self.serves(instance));
        let ids: Vec<&String> = voters.iter().map(|voter| &voter.id).collect();
        ensure!(voters.len() == 3, "serving instances: {ids:?}");
        let expected: BTreeSet<String> = voters.iter().map(|voter| format!("http://{}:2380", voter.address)).collect();
        let mut leader = None;
        for (index, voter) in voters.iter().enumerate() {
            let (list, status) =
                self.etcd(voter, async |client| Ok((client.member_list().await?, client.status().await?)))?;
            let urls: BTreeSet<String> = list.members().iter().flat_map(|member| member.peer_urls().to_vec()).collect();
            ensure!(urls == expected && !status.is_learner(), "{} has members {urls:?}", voter.id);
            if status.header().is_some_and(|header| header.member_id() == status.leader()) {
                leader = Some(index);
            }
        }
        voters.swap(0, leader.context("no leader")?);
        Ok(voters)
    }

    /// Waits for [`Cluster::voters`].
    pub fn wait_voters(&self) -> Result<Vec<Instance>> {
        wait_for(TIMEOUT, "three serving voters", || self.voters())
    }

    /// Waits for three voters, completed launch hooks, a new write, and a backup that contains it.
    pub fn wait_settled(&self) -> Result<Vec<Instance>> {
        let voters = self.wait_voters()?;
        self.cloud
            .wait_until(&self.cloud.running()?, "InService", |instance| instance.lifecycle == Lifecycle::InService)?;
        self.wait_write(Instant::now())?;
        let revision =
            self.etcd(&voters[0], async |client| client.status().await)?.header().context("no header")?.revision();
        wait_for(TIMEOUT, &format!("a backup of revision {revision}"), || {
            let voters = self.voters()?;
            let store = self.status(&voters[0])?["store"].take();
            ensure!(store["reaches_revision"].as_i64() >= Some(revision), "{store}");
            Ok(voters)
        })
    }

    /// Waits for a write sent after `since`, and returns when the first one was acknowledged.
    pub fn wait_write(&self, since: Instant) -> Result<Instant> {
        Ok(wait_for(TIMEOUT, "an acknowledged write", || self.history.first_ack_since(since))?.at)
    }

    /// Number of acknowledged writes.
    #[must_use]
    pub fn acknowledged(&self) -> usize {
        self.history.acks().len()
    }

    /// Returns the acknowledgement times of the writes that are missing or wrong on any voter. Fails if the revision
    /// ever decreased.
    pub fn lost(&self) -> Result<Vec<Instant>> {
        let acks = self.history.acks();
        ensure!(!acks.is_empty(), "no write was acknowledged");
        let responses = wait_for(TIMEOUT, "three serving voters", || {
            let read = async |client: &mut Client| client.get(KEY_PREFIX, Some(GetOptions::new().with_prefix())).await;
            self.voters()?.iter().map(|voter| self.etcd(voter, read)).collect::<Result<Vec<_>>>()
        })?;
        self.history.check_revisions()?;
        let intact = responses.iter().map(|response| response.kvs().iter().filter(|kv| kv.key() == kv.value()));
        let intact: Vec<BTreeSet<&[u8]>> = intact.map(|kvs| kvs.map(KeyValue::key).collect()).collect();
        let on_every_voter = intact[0].iter().filter(|key| intact.iter().all(|keys| keys.contains(*key)));
        Ok(lost_writes(&acks, KEY_PREFIX, on_every_voter).iter().map(|ack| ack.at).collect())
    }

    /// Waits for three voters and a new write, and fails if any acknowledged write is lost.
    pub fn check_nothing_lost(&self) -> Result<()> {
        self.wait_voters()?;
        self.wait_write(Instant::now())?;
        let lost = self.lost()?.len();
        ensure!(lost == 0, "lost {lost} of {} acknowledged writes", self.acknowledged());
        Ok(())
    }

    /// Lets the logs contain a warning or error with this reason code or message.
    #[must_use]
    pub fn allow(mut self, reason: &str, because: &str) -> Self {
        self.gate = self.gate.allow(reason, because);
        self
    }

    /// Allows the warning that a surviving member logs when it joins a new epoch, as after a recovery from quorum loss.
    #[must_use]
    pub fn allow_recovery(self) -> Self {
        self.allow("quarantined etcd data", "a survivor quarantines its data when it joins the new epoch")
    }

    /// Ends a benchmark or an interactive session. Like [`Cluster::finish`], but warnings in the logs are allowed.
    pub fn close(mut self) -> Result<()> {
        self.stop_writer();
        let instances = self.cloud.instances()?;
        drop(self.cloud);
        for instance in instances {
            let path = self.scratch.path().join(format!("{}.log", instance.id));
            // An instance that never booted has no log.
            for finding in self.gate.scan(&path, &fs_err::read_to_string(&path).unwrap_or_default()) {
                if finding.level == "WARN" {
                    self.gate = self.gate.allow(&finding.message, "this is not a test");
                }
            }
        }
        self.scratch.passed(&self.gate)
    }

    /// Ends a test: stops everything and deletes the directory. Fails on a panic, or a warning or error that is not allowed.
    pub fn finish(mut self) -> Result<()> {
        self.stop_writer();
        self.cloud.instances()?;
        drop(self.cloud);
        self.scratch.passed(&self.gate)
    }
}
