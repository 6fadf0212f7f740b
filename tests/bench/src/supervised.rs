//! A cluster with e2d and etcd on each machine: `e2d run`, or `e2d agent` beside plain etcd.

use crate::machines::{Binaries, MACHINES, MEMBERS, Machines};
use crate::member::{self, HealthyCluster};
use crate::plain;
use crate::wait::{run_command, until};
use anyhow::{Context, Result, ensure};
use camino::Utf8PathBuf;
use e2d::proto::admin_client::AdminClient;
use e2d::proto::{Peer, StatusReply, StatusRequest};
use e2d_testkit::{LogGate, Network, Process, Proxy, S3Server, Scratch};
use std::net::SocketAddr;
use std::process::Command;
use std::time::Duration;
use tonic::transport::Channel;

/// The kind of backup store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Store {
    /// A directory that all machines share.
    Directory,
    /// A bucket on an S3 server in the hub namespace.
    Bucket,
    /// A bucket on an S3 server on machine 3, for use while another cluster's server runs in the hub.
    SecondBucket,
    /// No store. The cluster bootstraps by vote.
    Disabled,
}

pub(crate) struct Supervised<'a> {
    pub(crate) machines: Machines<'a>,
    /// The binaries that each machine runs from its next start.
    pub(crate) binaries: &'a Binaries,
    store: Store,
    s3: Option<(S3Server, Scratch)>,
    size: u8,
    options: Vec<String>,
    /// Empty unless the machines run agents.
    plain_etcd: Vec<Process>,
}

impl<'a> Supervised<'a> {
    /// Creates three empty nodes without starting them. `options` are extra arguments for each `e2d run`.
    pub(crate) fn new(network: &'a Network, binaries: &'a Binaries, store: Store, options: &[&str]) -> Result<Self> {
        Self::with_size(MEMBERS.len() as u8, network, binaries, store, options)
    }

    /// Like `new`, for one node or three.
    pub(crate) fn with_size(
        size: u8,
        network: &'a Network,
        binaries: &'a Binaries,
        store: Store,
        options: &[&str],
    ) -> Result<Self> {
        let machines = Machines::new(network)?;
        fs_err::create_dir(machines.dir().join("store"))?;
        let options = options.iter().map(ToString::to_string).collect();
        let mut cluster = Self { machines, binaries, store, s3: None, size, options, plain_etcd: Vec::new() };
        if matches!(store, Store::Bucket | Store::SecondBucket) {
            let host = network.node(if store == Store::Bucket { Network::HUB } else { 3 });
            let scratch = Scratch::new("bench-s3")?;
            // The bucket's objects are in the same directory that a directory store would use.
            let server = S3Server::versitygw(&scratch, cluster.machines.dir(), Some(host))?;
            cluster.s3 = Some((server, scratch));
        }
        Ok(cluster)
    }

    /// Returns the numbers of the members' machines.
    pub(crate) fn members(&self) -> Vec<u8> {
        (1..=self.size).collect()
    }

    /// Returns the directory that backs the store, for both a directory store and a bucket.
    pub(crate) fn store_dir(&self) -> Utf8PathBuf {
        self.machines.dir().join("store")
    }

    /// Sends the S3 requests of all later commands through a new proxy.
    pub(crate) fn proxy_s3(&mut self) -> Result<Proxy> {
        let proxy = Proxy::start(self.s3_address()?, Some(self.machines.network().node(Network::HUB)))?;
        self.redirect_s3(&proxy.endpoint())?;
        Ok(proxy)
    }

    pub(crate) fn s3_address(&self) -> Result<SocketAddr> {
        Ok(self.s3.as_ref().context("the store is not a bucket")?.0.address())
    }

    /// Sends the S3 requests of all later commands to this endpoint.
    pub(crate) fn redirect_s3(&mut self, endpoint: &str) -> Result<()> {
        let (server, _) = self.s3.as_ref().context("the store is not a bucket")?;

        let redirect = |(name, value)| (name, if value == server.endpoint() { endpoint.to_owned() } else { value });
        self.machines.environment.extend(server.environment().map(redirect));
        Ok(())
    }

    /// Copies another cluster's store, with the extended attributes in which the S3 server keeps its metadata.
    pub(crate) async fn copy_store(&self, source: &Supervised<'_>) -> Result<()> {
        let mut copy = Command::new("cp");
        copy.args(["-a", &format!("{}/.", source.store_dir()), self.store_dir().as_str()]);
        run_command(copy).await
    }

    /// Stops all members gracefully, so that a restore on other machines need not challenge them.
    pub(crate) fn stop_all(&mut self) -> Result<()> {
        for n in self.members() {
            self.machines.process(n).context("not running")?.terminate()?;
        }
        for n in self.members() {
            let status = self.machines.process(n).context("not running")?.wait(Duration::from_mins(1))?;
            ensure!(status.success(), "n{n} exited with {status}");
        }
        Ok(())
    }

    /// Gives every machine a new `/etc/machine-id` from its next start. By default, all share the host's.
    pub(crate) fn replace_machines(&self) -> Result<()> {
        for n in self.members() {
            fs_err::write(
                self.machine_id(n),
                fs_err::read_to_string("/proc/sys/kernel/random/uuid")?.replace('-', ""),
            )?;
        }
        Ok(())
    }

    /// Makes a name resolve to a machine, for every node from its next start.
    pub(crate) fn add_host_name(&self, n: u8, name: &str) -> Result<()> {
        Ok(fs_err::write(self.hosts_file(), format!("{} {name}\n", self.machines.address(n)))?)
    }

    fn hosts_file(&self) -> Utf8PathBuf {
        self.machines.dir().join("hosts")
    }

    fn machine_id(&self, n: u8) -> Utf8PathBuf {
        self.machines.dir().join(format!("machine-id{n}"))
    }

    /// Starts plain etcd on every member's machine. From then on, [`Self::start`] starts an agent.
    pub(crate) fn start_plain_etcd(&mut self) -> Result<()> {
        for n in self.members() {
            let dir = self.machines.plain_data_dir(n);
            let mut etcd = plain::etcd_command(&self.machines, self.binaries, n);
            etcd.args(["--name", &format!("n{n}"), "--data-dir", dir.as_str()]);
            etcd.args(["--initial-cluster", &plain::initial_cluster(&self.machines, &self.members())]);
            self.plain_etcd.push(Process::spawn("etcd", &mut etcd, &dir.with_extension("log"))?);
        }
        Ok(())
    }

    /// Starts e2d on a machine.
    pub(crate) fn start(&mut self, n: u8) -> Result<()> {
        let mut e2d = if self.plain_etcd.is_empty() { self.supervisor_command(n) } else { self.agent_command(n) };
        e2d.args(["--etcd-bin-dir", self.binaries.etcd.as_str(), "--data-dir", self.machines.data_dir(n).as_str()]);
        e2d.args(&self.options);
        self.add_store(&mut e2d);

        self.machines.run(n, &mut e2d)
    }

    /// An agent on a machine without a member uses the last member.
    fn agent_command(&self, n: u8) -> Command {
        let endpoint = format!("http://{}:2379", self.machines.address(n.min(self.size)));
        let mut agent = self.machines.command(n, &self.binaries.e2d);
        agent.args(["agent", "--log-format", "json", "--endpoints", &endpoint]);
        agent
    }

    fn supervisor_command(&self, n: u8) -> Command {
        let last = if self.size == 1 { 1 } else { MACHINES };
        let peers: Vec<String> = (1..=last).map(|n| self.machines.address(n)).collect();
        let mut run = self.machines.command(n, &self.binaries.e2d);
        let files = [(self.machine_id(n), "/etc/machine-id"), (self.hosts_file(), "/etc/hosts")];
        if let Some((file, target)) = files.into_iter().find(|(file, _)| file.exists()) {
            let script = format!(r#"{{ [ ! -e {target} ] || mount --bind "$0" {target}; }} && exec "$@""#);
            run = self.machines.command(n, "unshare".into());
            run.args(["--mount", "sh", "-c", &script]).arg(file).arg(&self.binaries.e2d);
        }
        run.args(["run", "--insecure", "--log-format", "json", "--host", &self.machines.address(n)]).args([
            "--required-cluster-size",
            &self.size.to_string(),
            "--bootstrap-addrs",
            &peers.join(","),
        ]);
        run
    }

    /// Points an e2d command at the cluster's backup store.
    pub(crate) fn add_store(&self, run: &mut Command) {
        match (self.store, &self.s3) {
            (Store::Directory, _) => drop(run.args(["--snapshot-url", &format!("file://{}/", self.store_dir())])),
            (_, Some((server, _))) => {
                run.args(["--snapshot-url", &format!("s3://{}/", S3Server::BUCKET)]).envs(server.environment());
                run.envs(self.machines.environment.iter().cloned());
            }
            (_, None) => {}
        }
    }

    /// Starts e2d on every member's machine.
    pub(crate) fn start_all(&mut self) -> Result<()> {
        self.members().into_iter().try_for_each(|n| self.start(n))
    }

    /// Runs an e2d command against the node on machine `n`.
    pub(crate) async fn run_e2d(&self, n: u8, arguments: &[&str]) -> Result<()> {
        let mut command = Command::new(self.binaries.e2d.as_str());
        command.args(arguments).args(["--data-dir", self.machines.data_dir(n).as_str()]);
        run_command(command).await
    }

    /// The admin socket of the e2d on a machine.
    pub(crate) fn socket(&self, n: u8) -> Utf8PathBuf {
        self.machines.data_dir(n).join("e2d/e2d.sock")
    }

    /// Queries the status of the node on machine `n`.
    pub(crate) async fn status(&self, n: u8) -> Result<StatusReply> {
        status(&mut e2d::admin::connect(&self.socket(n)).await?).await
    }

    /// Waits until every member is a voter and serves linearizable reads.
    pub(crate) async fn wait_healthy(&self, members: &[u8]) -> Result<HealthyCluster> {
        let addresses: Vec<(u8, String)> = members.iter().map(|n| (*n, self.machines.address(*n))).collect();
        Ok(until("all voters", async || member::check_health(&addresses).await).await?.0)
    }

    /// Waits until a snapshot of the current epoch and its deltas cover `revision`. It is enough that one node reports
    /// this; the leader's node does so first.
    pub(crate) async fn wait_backed_up(&self, revision: i64) -> Result<()> {
        let is_backed_up = async || {
            let mut reaches = Vec::new();
            for n in self.members() {
                let reply = self.status(n).await?;
                let (store, lineage) = (reply.store.context("no store")?, reply.lineage.context("no lineage")?);
                reaches.push(if store.newest_epoch == lineage.epoch { store.reaches_revision } else { 0 });
            }
            ensure!(reaches.iter().any(|reaches| *reaches >= revision), "recorded up to {reaches:?}, not {revision}");
            Ok(())
        };
        until("changes to be recorded", is_backed_up).await.map(drop)
    }

    /// Waits until the node on each of `observers` sees the node on `other` alive in gossip, and has received its node
    /// state.
    pub(crate) async fn wait_for_peer(&self, observers: &[u8], other: u8) -> Result<()> {
        for n in observers.iter().copied().filter(|n| *n != other) {
            until(&format!("n{n} to see n{other}"), async || {
                let reply = self.status(n).await?;
                let peer = self.peer(&reply, other).context("the peer is not listed")?;
                ensure!(peer.alive && !peer.phase.is_empty(), "{peer:?}");
                Ok(())
            })
            .await?;
        }
        Ok(())
    }

    /// Returns the peer in `reply` that has the address of machine `n`, preferring a live one to a dead one.
    pub(crate) fn peer<'r>(&self, reply: &'r StatusReply, n: u8) -> Option<&'r Peer> {
        let ip = self.machines.address(n);
        let has_address = |peer: &&Peer| peer.address.parse().is_ok_and(|at: SocketAddr| at.ip().to_string() == ip);
        reply.peers.iter().filter(has_address).max_by_key(|peer| peer.alive)
    }

    /// Marks the run as passed, so that its logs and data are deleted.
    pub(crate) fn mark_passed(&mut self) -> Result<()> {
        self.machines.mark_passed();
        self.s3.take().map_or(Ok(()), |(_, scratch)| scratch.passed(&LogGate::new()))
    }
}

pub(crate) async fn status(client: &mut AdminClient<Channel>) -> Result<StatusReply> {
    Ok(client.status(StatusRequest {}).await?.into_inner())
}
