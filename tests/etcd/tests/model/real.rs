//! Runs the model test's members as real etcd servers, each in its own network namespace.

use super::{Change, EtcdCluster};
use anyhow::{Context as _, Result, bail, ensure};
use camino::Utf8PathBuf;
use e2d_sim::raft::Refusal;
use e2d_testkit::{EtcdVersion, LogGate, Network, Parts, Process, Scratch, wait_for, wait_until};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// How long the cluster gets to settle after a change. An election takes one to two seconds.
const SETTLE_TIME: Duration = Duration::from_secs(4);
/// How long a write is retried before it counts as failed.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long to wait for an expected reply from etcd.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) struct Real {
    // Fields are dropped in this order.
    running: BTreeMap<u8, Process>,
    scratch: Scratch,
    network: Network,
    bin_dir: Utf8PathBuf,
    joined: Option<String>,
    all_running: bool,
}

impl Real {
    pub(super) fn new(version: EtcdVersion) -> Result<Self> {
        Ok(Self {
            running: BTreeMap::new(),
            scratch: Scratch::new("model")?,
            network: Network::new(5)?,
            bin_dir: Parts::locate()?.etcd(version)?,
            joined: None,
            all_running: false,
        })
    }

    pub(super) fn finish(self) -> Result<()> {
        let Self { running, scratch, .. } = self;
        drop(running);
        scratch.passed(&LogGate::new())
    }

    fn url(&self, n: u8, port: u16) -> String {
        format!("http://{}:{port}", self.network.node(n).address())
    }

    /// Runs `etcdctl` against one member. The inner result is its stdout on success, or its stderr on failure.
    fn etcdctl(&self, n: u8, args: &[&str]) -> Result<std::result::Result<String, String>> {
        let mut command = self.network.node(Network::HUB).command(self.bin_dir.join("etcdctl"));
        command.env("ETCDCTL_API", "3").args(["--endpoints", &self.url(n, 2379), "--command-timeout", "3s"]).args(args);
        let output = command.output()?;
        let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
        Ok(if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) })
    }

    fn change(&mut self, by: u8, args: &[&str]) -> Result<Change> {
        let Err(stderr) = self.etcdctl(by, args)? else { return Ok(Change::Done) };
        let known = [
            ("unhealthy cluster", Refusal::Unhealthy),
            ("Peer URLs already exists", Refusal::UrlTaken),
            ("too many learner members", Refusal::TooManyLearners),
            ("can only promote a learner member", Refusal::NotReady),
        ];
        match known.iter().find(|(text, _)| stderr.contains(text)) {
            Some((_, refusal)) => Ok(Change::Refused(*refusal)),
            None if ["deadline exceeded", "no leader", "timed out"].iter().any(|text| stderr.contains(text)) => {
                Ok(Change::NoAnswer)
            }
            None => bail!("{args:?}: {}", stderr.trim()),
        }
    }

    fn list(&self, by: u8) -> Result<Vec<Value>> {
        let read = || self.etcdctl(by, &["member", "list", "-w", "json"])?.map_err(anyhow::Error::msg);
        let list = wait_for(ANSWER_TIMEOUT, "a list of the members", read)?;
        let list: Value = serde_json::from_str(&list)?;
        list["members"].as_array().cloned().context("no members")
    }

    fn member(&self, by: u8, n: u8) -> Result<String> {
        let url = self.url(n, 2380);
        let listed = self.list(by)?.into_iter().find(|member| member["peerURLs"][0] == url.as_str());
        let id =
            listed.and_then(|member| member["ID"].as_u64()).with_context(|| format!("member {n} is not listed"))?;
        Ok(format!("{id:x}"))
    }
}

impl EtcdCluster for Real {
    fn start(&mut self, n: u8) -> Result<()> {
        let initial_members: Vec<String> = (1..=3).map(|n| format!("m{n}={}", self.url(n, 2380))).collect();
        let (state, members) = match (&self.joined, n) {
            (Some(members), 4..) => ("existing", members.clone()),
            _ => ("new", initial_members.join(",")),
        };
        let mut etcd = self.network.node(n).command(self.bin_dir.join("etcd"));
        etcd.args(["--name", &format!("m{n}"), "--data-dir", self.scratch.path().join(format!("m{n}")).as_str()])
            .args(["--listen-peer-urls", &self.url(n, 2380), "--initial-advertise-peer-urls", &self.url(n, 2380)])
            .args(["--listen-client-urls", &self.url(n, 2379), "--advertise-client-urls", &self.url(n, 2379)])
            .args(["--initial-cluster", &members, "--initial-cluster-state", state, "--logger", "zap"]);
        // The log is not checked for errors, because the script causes them deliberately.
        let log = self.scratch.path().join(format!("m{n}.txt"));
        self.running.insert(n, Process::spawn(&format!("m{n}"), &mut etcd, &log)?);
        self.all_running = (1..=3).all(|n| self.running.contains_key(&n));
        if self.all_running || self.joined.is_some() {
            std::thread::sleep(SETTLE_TIME);
        }
        Ok(())
    }

    fn kill(&mut self, n: u8) -> Result<()> {
        drop(self.running.remove(&n).context("the member is not running")?);
        self.all_running = false;
        std::thread::sleep(SETTLE_TIME);
        Ok(())
    }

    fn cut_one_way(&mut self, from: u8, to: u8) -> Result<()> {
        self.network.cut_one_way(from, to)?;
        std::thread::sleep(SETTLE_TIME);
        Ok(())
    }

    fn isolate(&mut self, n: u8) -> Result<()> {
        self.network.isolate(n)?;
        std::thread::sleep(SETTLE_TIME);
        Ok(())
    }

    fn heal(&mut self) -> Result<()> {
        self.network.heal_all()?;
        std::thread::sleep(SETTLE_TIME);
        Ok(())
    }

    fn put(&mut self, n: u8, write: u64) -> Result<bool> {
        let end = Instant::now() + WRITE_TIMEOUT;
        loop {
            let written = self.etcdctl(n, &["put", &format!("write{write}"), "x"])?.is_ok();
            if written || Instant::now() >= end {
                return Ok(written);
            }
        }
    }

    fn has_write(&mut self, n: u8, write: u64) -> Result<bool> {
        let read = || self.etcdctl(n, &["get", &format!("write{write}")])?.map_err(anyhow::Error::msg);
        Ok(!wait_for(ANSWER_TIMEOUT, "a read", read)?.trim().is_empty())
    }

    fn add_learner(&mut self, by: u8, n: u8) -> Result<Change> {
        let (name, url) = (format!("m{n}"), self.url(n, 2380));
        let add = ["member", "add", &name, "--learner", "--peer-urls", &url];
        let mut done = self.change(by, &add)?;
        // On a busy host, running members take longer to count as connected.
        let end = Instant::now() + ANSWER_TIMEOUT;
        while self.all_running && done == Change::Refused(Refusal::Unhealthy) && Instant::now() < end {
            std::thread::sleep(Duration::from_secs(1));
            done = self.change(by, &add)?;
        }
        if done == Change::Done {
            let (voters, learners) = self.members(by)?;
            let named = |n: &u8| format!("m{n}={}", self.url(*n, 2380));
            self.joined = Some(voters.iter().chain(&learners).map(named).collect::<Vec<_>>().join(","));
        }
        Ok(done)
    }

    fn promote(&mut self, by: u8, n: u8) -> Result<Change> {
        let id = self.member(by, n)?;
        let is_running_learner = self.running.contains_key(&n) && self.members(by)?.1.contains(&n);
        // A running learner eventually catches up, which can take a while on a busy host.
        let end = Instant::now() + ANSWER_TIMEOUT;
        loop {
            let done = self.change(by, &["member", "promote", &id])?;
            if done != Change::Refused(Refusal::NotReady) || !is_running_learner || Instant::now() >= end {
                return Ok(done);
            }
            std::thread::sleep(SETTLE_TIME / 4);
        }
    }

    fn remove(&mut self, by: u8, n: u8) -> Result<Change> {
        let id = self.member(by, n)?;
        let done = self.change(by, &["member", "remove", &id]);
        std::thread::sleep(SETTLE_TIME);
        done
    }

    fn members(&mut self, by: u8) -> Result<(Vec<u8>, Vec<u8>)> {
        let (mut voters, mut learners) = (Vec::new(), Vec::new());
        for member in self.list(by)? {
            let at = (1..=5)
                .find(|n| member["peerURLs"][0] == self.url(*n, 2380).as_str())
                .context("a member has an unknown peer URL")?;
            if member["isLearner"] == true { learners.push(at) } else { voters.push(at) }
        }
        voters.sort_unstable();
        Ok((voters, learners))
    }

    fn is_removed(&mut self, n: u8) -> Result<bool> {
        let running = self.running.get_mut(&n).context("the member was not started")?;
        let exited = wait_until(WRITE_TIMEOUT, "etcd to exit", || Ok(running.exit_status()?.is_some()));
        if exited.is_err() {
            return Ok(false);
        }
        ensure!(
            running.log()?.contains("removed"),
            "m{n} exited for a reason other than its removal: {}",
            running.last_line()
        );
        Ok(true)
    }

    fn leader(&mut self) -> Result<u8> {
        wait_for(ANSWER_TIMEOUT, "a leader", || -> Result<u8> {
            let running: Vec<u8> = self.running.keys().copied().collect();
            for n in running {
                let Ok(output) = self.etcdctl(n, &["endpoint", "status", "-w", "json"])? else { continue };
                let output: Value = serde_json::from_str(&output)?;
                let status = &output[0]["Status"];
                if status["leader"].as_u64() == status["header"]["member_id"].as_u64() && status["leader"] != 0 {
                    return Ok(n);
                }
            }
            bail!("no member is the leader")
        })
    }
}
