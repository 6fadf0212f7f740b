//! Runs `e2d agent` beside etcd members that e2d does not supervise.
//!
//! Member N and agent N share machine N. An agent whose number has no machine runs on the network hub.

use crate::WAIT_TIMEOUT;
use crate::cluster::Cluster;
use crate::setup::Setup;
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{EtcdVersion, LogGate, Network, Parts, PkiDir, Process, run_command, wait_for, wait_for_json};
use serde_json::Value;
use std::collections::BTreeMap;
use std::process::Command;

/// Plain etcd members, their agents and a backup store.
#[derive(Debug)]
pub struct PlainCluster {
    agents: BTreeMap<u8, Process>,
    members: BTreeMap<u8, Process>,
    root_password: Option<String>,
    /// The network, the disks, the store and the background writer. None of its machines runs `e2d run`.
    pub base: Cluster,
}

impl Setup {
    /// Starts plain etcd on every machine, and waits until it serves. Starts no agent.
    pub fn plain(self) -> Result<PlainCluster> {
        let mut cluster = PlainCluster::from(self.build()?);
        cluster.start_members(&[])?;
        Ok(cluster)
    }
}

impl From<Cluster> for PlainCluster {
    fn from(base: Cluster) -> Self {
        Self { agents: BTreeMap::new(), members: BTreeMap::new(), root_password: None, base }
    }
}

/// The members.
impl PlainCluster {
    #[must_use]
    pub fn endpoint(&self, n: u8) -> String {
        self.base.url(n, 2379)
    }

    /// Returns the CA. The certificates of machine N are in its subdirectory `nN`.
    pub fn pki(&self) -> Result<&PkiDir> {
        self.base.pki.as_ref().context("the cluster has no TLS")
    }

    pub fn member(&mut self, n: u8) -> Result<&mut Process> {
        self.members.get_mut(&n).with_context(|| format!("member {n} is not running"))
    }

    /// Starts or restarts a member. `flags` override the usual ones.
    pub fn start_member(&mut self, n: u8, flags: &[&str]) -> Result<()> {
        self.kill_member(n);

        let mut etcd = self.base.plain_command(n);
        if self.base.setup.size == 1 {
            // A single member waits for up to an election timeout before it elects itself.
            etcd.args(["--heartbeat-interval=10", "--election-timeout=100"]);
        }
        self.members.insert(n, self.base.spawn(&format!("plain{n}"), etcd.args(flags))?);
        Ok(())
    }

    /// Starts or restarts all members, and waits until they serve.
    pub fn start_members(&mut self, flags: &[&str]) -> Result<()> {
        self.base.all().try_for_each(|n| self.start_member(n, flags))?;
        self.wait_for_etcd()
    }

    /// Waits until every member answers a linearizable read.
    pub fn wait_for_etcd(&self) -> Result<()> {
        let hub = self.base.network.node(Network::HUB);
        for n in self.base.all() {
            let address = (self.base.network.node(n).address(), 2379);
            wait_for(WAIT_TIMEOUT, &format!("member {n} to serve"), || {
                // etcdctl backs off for a second after a refused connection.
                hub.inside(|| std::net::TcpStream::connect(address))??;
                self.etcdctl_on(n, &["get", "health"])
            })?;
        }
        Ok(())
    }

    pub fn kill_member(&mut self, n: u8) {
        self.members.remove(&n);
    }

    /// Kills all members and deletes their data. Restarted, they form an empty cluster with the same IDs.
    pub fn destroy_members(&mut self) -> Result<()> {
        self.members.clear();
        self.base.all().try_for_each(|n| self.base.wipe(n))
    }

    /// Saves a snapshot of member 1 with etcdctl, and returns its path.
    pub fn save_snapshot(&self, name: &str) -> Result<Utf8PathBuf> {
        let file = self.base.dir.join(name);
        self.etcdctl_on(1, &["snapshot", "save", file.as_str()])?;
        Ok(file)
    }

    /// Replaces the data of all members with a snapshot, and waits until they serve. The IDs stay the same.
    pub fn restore_members(&mut self, snapshot: &Utf8Path, bump: Option<i64>) -> Result<()> {
        self.members.clear();
        self.base.all().try_for_each(|n| self.restore_member(n, snapshot, bump))?;
        self.start_members(&[])
    }

    /// Kills a member, and replaces its data with a snapshot.
    pub fn restore_member(&mut self, n: u8, snapshot: &Utf8Path, bump: Option<i64>) -> Result<()> {
        self.kill_member(n);
        self.base.wipe(n)?;

        let tool = if self.base.setup.version == EtcdVersion::V3_4 { "etcdctl" } else { "etcdutl" };
        let mut restore = Command::new(self.etcd_dir().join(tool));
        restore.args(["snapshot", "restore", snapshot.as_str()]).args(self.base.plain_identity(n));
        if let Some(bump) = bump {
            restore.args(["--bump-revision", &bump.to_string(), "--mark-compacted"]);
        }
        run_command(&mut restore).map(drop)
    }

    /// Creates the user `root` and enables authentication. From then on, etcdctl and new agents log in as root.
    pub fn enable_auth(&mut self, password: &str) -> Result<()> {
        self.etcdctl(&["user", "add", &format!("root:{password}")])?;
        self.etcdctl(&["auth", "enable"])?;
        self.root_password = Some(password.to_owned());
        Ok(())
    }

    #[must_use]
    pub fn etcd_dir(&self) -> &Utf8Path {
        &self.base.machine(1).etcd
    }

    /// Runs etcdctl against the first member that has not been killed.
    pub fn etcdctl(&self, args: &[&str]) -> Result<String> {
        self.etcdctl_on(*self.members.keys().next().context("no member is running")?, args)
    }

    pub fn etcdctl_on(&self, n: u8, args: &[&str]) -> Result<String> {
        let mut etcdctl = self.base.network.node(Network::HUB).command(self.etcd_dir().join("etcdctl"));
        etcdctl.args(["--endpoints", &self.endpoint(n)]);
        self.add_credentials(&mut etcdctl);
        run_command(etcdctl.args(args))
    }

    fn add_credentials(&self, command: &mut Command) {
        if let Some(pki) = &self.base.pki {
            command.args(pki.etcdctl_flags("n1"));
        }
        if let Some(password) = &self.root_password {
            command.env("ETCDCTL_USER", format!("root:{password}"));
        }
    }

    /// Writes a key, and returns its revision.
    pub fn put(&self, key: &str, value: &str) -> Result<i64> {
        header_revision(&self.etcdctl(&["put", key, value, "-w", "json"])?)
    }

    pub fn revision(&self) -> Result<i64> {
        header_revision(&self.etcdctl(&["get", "health", "-w", "json"])?)
    }
}

/// The agents and their store.
impl PlainCluster {
    #[must_use]
    pub fn store_url(&self) -> &str {
        &self.base.machine(1).store
    }

    /// Returns `--snapshot-url`, and for a bucket its key file.
    #[must_use]
    pub fn store_flags(&self) -> Vec<String> {
        let mut flags = vec!["--snapshot-url".to_owned(), self.store_url().to_owned()];
        flags.extend_from_slice(&self.base.machine(1).flags);
        flags
    }

    #[must_use]
    pub fn agent_dir(&self, n: u8) -> Utf8PathBuf {
        self.base.dir.join(format!("agent{n}"))
    }

    /// Builds an e2d command without arguments on the machine of agent `n`, with etcd's binaries in `PATH`.
    pub fn e2d_command(&self, n: u8) -> Result<Command> {
        self.command(n, &Parts::e2d()?)
    }

    /// Like [`Self::e2d_command`], in a mount namespace that `script` prepares.
    pub fn e2d_command_with_mounts(&self, n: u8, script: &str) -> Result<Command> {
        let mut unshare = self.command(n, "unshare".into())?;
        unshare.args(["--mount", "sh", "-c", &format!("{script} && exec \"$@\""), "sh"]).arg(Parts::e2d()?);
        Ok(unshare)
    }

    fn command(&self, n: u8, program: &Utf8Path) -> Result<Command> {
        let has_machine = usize::from(n) <= self.base.machines.len();
        let machine = self.base.network.node(if has_machine { n } else { Network::HUB });
        // Debian's etcd 3.4 has no `etcdutl`, so restores use the one from a newer version.
        let path = format!("{}:{}:/usr/bin:/bin", self.etcd_dir(), Parts::locate()?.etcd(EtcdVersion::DEFAULT)?);

        let mut command = self.base.with_environment(machine.command(program));
        command.env("PATH", path).env("AWS_EC2_METADATA_DISABLED", "true").current_dir(&self.base.dir);
        Ok(command)
    }

    /// Builds `e2d agent` with a data directory, but without endpoints, credentials or a store.
    pub fn bare_agent_command(&self, n: u8) -> Result<Command> {
        let installed = self.base.machines.get(usize::from(n) - 1).and_then(|machine| machine.binary.clone());
        let mut agent = self.command(n, &installed.map_or_else(Parts::e2d, Ok)?)?;
        agent.args(["agent", "--log-format", "json", "--data-dir", self.agent_dir(n).as_str()]);
        agent.env("E2D_NAME", format!("agent{n}"));
        Ok(agent)
    }

    pub fn spawn_agent(&mut self, n: u8, command: &mut Command) -> Result<()> {
        self.kill_agent(n);
        self.agents.insert(n, self.base.spawn(&format!("agent{n}"), command)?);
        Ok(())
    }

    /// Starts or restarts an agent. It uses all members and the test's store, unless `flags` name others.
    pub fn start_agent(&mut self, n: u8, flags: &[&str]) -> Result<()> {
        let mut agent = self.bare_agent_command(n)?;
        if !flags.contains(&"--endpoints") {
            agent.args(["--endpoints", &self.base.endpoints().join(",")]);
        }
        if !flags.contains(&"--snapshot-url") {
            agent.args(self.store_flags());
        }
        self.add_credentials(&mut agent);

        self.spawn_agent(n, agent.args(flags))
    }

    pub fn agent(&mut self, n: u8) -> Result<&mut Process> {
        self.agents.get_mut(&n).with_context(|| format!("agent {n} is not running"))
    }

    /// Kills an agent, or forgets one that has exited.
    pub fn kill_agent(&mut self, n: u8) {
        self.agents.remove(&n);
    }

    /// Stops an agent gracefully, and fails unless it exits with 0.
    pub fn stop_agent(&mut self, n: u8) -> Result<()> {
        let status = self.agent(n)?.stop(WAIT_TIMEOUT)?;
        ensure!(status.success(), "agent {n} exited with {status}");
        self.agents.remove(&n);
        Ok(())
    }

    /// Returns an agent's log, across all its runs.
    pub fn agent_log(&self, n: u8) -> Result<String> {
        Ok(fs_err::read_to_string(self.base.dir.join(format!("agent{n}.log")))?)
    }

    /// Runs an e2d command with an agent's data directory, and returns its JSON output.
    pub fn via_agent(&self, n: u8, args: &[&str]) -> Result<Value> {
        json_output(self.e2d_command(n)?.args(args).args(["--data-dir", self.agent_dir(n).as_str()]))
    }

    /// Runs an e2d command that knows only the store, and returns its JSON output.
    pub fn via_store(&self, args: &[&str]) -> Result<Value> {
        json_output(self.e2d_command(Network::HUB)?.args(args).args(self.store_flags()))
    }

    pub fn status(&self, n: u8) -> Result<Value> {
        self.via_agent(n, &["status"])
    }

    pub fn wait_for_status(&self, n: u8, what: &str, wanted: impl FnMut(&Value) -> bool) -> Result<Value> {
        wait_for_json(WAIT_TIMEOUT, what, || self.status(n), wanted)
    }

    /// Waits until `e2d status --check` succeeds, and returns the status.
    pub fn wait_healthy(&self, n: u8) -> Result<Value> {
        wait_for(WAIT_TIMEOUT, &format!("agent {n} to be healthy"), || self.via_agent(n, &["status", "--check"]))
    }

    /// Waits until `key` has this value in the latest backup.
    pub fn wait_for_backup_of(&self, key: &str, value: &str) -> Result<()> {
        wait_for(WAIT_TIMEOUT, &format!("a backup of {key}={value}"), || self.check_backup_of(key, value))
    }

    /// Fails unless `key` has this value in the latest backup.
    pub fn check_backup_of(&self, key: &str, value: &str) -> Result<()> {
        let mut get = self.e2d_command(Network::HUB)?;
        let stored = run_command(get.args(["keys", "get", key]).args(self.store_flags()))?;
        ensure!(stored.trim_end() == value, "the backup has {stored:?}");
        Ok(())
    }

    /// Ends a successful test: stops the agents gracefully, and fails on logged problems that `gate` does not allow.
    pub fn finish(mut self, gate: &LogGate) -> Result<()> {
        while let Some(&n) = self.agents.keys().next() {
            self.stop_agent(n)?;
        }
        self.members.clear();
        self.base.finish(gate)
    }
}

fn header_revision(response: &str) -> Result<i64> {
    let response: Value = serde_json::from_str(response)?;
    response["header"]["revision"].as_i64().context("no revision in etcdctl's output")
}

fn json_output(command: &mut Command) -> Result<Value> {
    let output = run_command(command.args(["--output", "json"]))?;
    serde_json::from_str(&output).with_context(|| format!("{command:?} printed {output}"))
}
