//! A cluster with e2d and etcd on each machine.

use crate::machines::{MACHINES, MEMBERS, Machines, Programs};
use crate::member::{self, Whole};
use crate::patience::{typed, until};
use anyhow::{Context, Result, ensure};
use camino::Utf8PathBuf;
use e2d::admin::v1::admin_client::AdminClient;
use e2d::admin::v1::{Peer, StatusReply, StatusRequest};
use e2d_testkit::{LogGate, Network, S3Server, Scratch};
use std::net::SocketAddr;
use std::process::Command;
use tonic::transport::Channel;

/// Where lineage and backups lie.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Store {
    /// In a folder that all share.
    Folder,
    /// In a bucket, on an S3 server at the hub.
    Bucket,
    /// Nowhere: births go by vows.
    Nowhere,
}

/// The cluster.
pub(crate) struct Supervised<'a> {
    /// Its machines.
    pub(crate) machines: Machines<'a>,
    /// What the machines run from their next start.
    pub(crate) programs: &'a Programs,
    store: Store,
    s3: Option<(S3Server, Scratch)>,
    size: u8,
    options: Vec<String>,
}

impl<'a> Supervised<'a> {
    /// Three empty nodes, not started. `options` go to each `e2d run`, beyond what a cluster needs.
    pub(crate) fn new(network: &'a Network, programs: &'a Programs, store: Store, options: &[&str]) -> Result<Self> {
        Self::of(MEMBERS.len() as u8, network, programs, store, options)
    }

    /// One empty node or three.
    pub(crate) fn of(
        size: u8,
        network: &'a Network,
        programs: &'a Programs,
        store: Store,
        options: &[&str],
    ) -> Result<Self> {
        let machines = Machines::new(network)?;
        fs_err::create_dir(machines.folder().join("store"))?;
        let options = options.iter().map(ToString::to_string).collect();
        let mut cluster = Self { machines, programs, store, s3: None, size, options };
        if store == Store::Bucket {
            let scratch = Scratch::new("bench-s3")?;
            // What is in the bucket is in the same folder as without one.
            let server = S3Server::versitygw(&scratch, cluster.machines.folder(), Some(network.node(Network::HUB)))?;
            cluster.s3 = Some((server, scratch));
        }
        Ok(cluster)
    }

    /// The machines of the members.
    pub(crate) fn seats(&self) -> Vec<u8> {
        (1..=self.size).collect()
    }

    /// Where the store is, be it a folder or a bucket.
    pub(crate) fn stored(&self) -> Utf8PathBuf {
        self.machines.folder().join("store")
    }

    /// Gives every machine a new `/etc/machine-id` from its next start. By default, all share the host's.
    pub(crate) fn replace_machines(&self) -> Result<()> {
        for n in self.seats() {
            fs_err::write(
                self.machine_id(n),
                fs_err::read_to_string("/proc/sys/kernel/random/uuid")?.replace('-', ""),
            )?;
        }
        Ok(())
    }

    fn machine_id(&self, n: u8) -> Utf8PathBuf {
        self.machines.folder().join(format!("machine-id{n}"))
    }

    /// Starts e2d on a machine.
    pub(crate) fn start(&mut self, n: u8) -> Result<()> {
        let last = if self.size == 1 { 1 } else { MACHINES };
        let peers: Vec<String> = (1..=last).map(|n| self.machines.address(n)).collect();
        let mut run = self.machines.command(n, &self.programs.e2d);
        if self.machine_id(n).exists() {
            let script = r#"{ [ ! -e /etc/machine-id ] || mount --bind "$0" /etc/machine-id; } && exec "$@""#;
            run = self.machines.command(n, "unshare".into());
            run.args(["--mount", "sh", "-c", script]).arg(self.machine_id(n)).arg(&self.programs.e2d);
        }
        run.args(["run", "--insecure", "--log-format", "json", "--host", &self.machines.address(n)])
            .args(["--required-cluster-size", &self.size.to_string(), "--bootstrap-addrs", &peers.join(",")])
            .args(["--etcd-bin-dir", self.programs.etcd.as_str(), "--data-dir", self.machines.data_dir(n).as_str()])
            .args(&self.options);
        match (self.store, &self.s3) {
            (Store::Folder, _) => drop(run.args(["--snapshot-url", &format!("file://{}/", self.stored())])),
            (_, Some((server, _))) => {
                run.args(["--snapshot-url", &format!("s3://{}/", S3Server::BUCKET)]).envs(server.environment());
            }
            (_, None) => {}
        }
        self.machines.run(n, &mut run)
    }

    /// Starts the members' machines.
    pub(crate) fn start_all(&mut self) -> Result<()> {
        self.seats().into_iter().try_for_each(|n| self.start(n))
    }

    /// What an operator types on a machine.
    pub(crate) async fn verb(&self, n: u8, verb: &[&str]) -> Result<()> {
        let mut command = Command::new(self.programs.e2d.as_str());
        command.args(verb).args(["--data-dir", self.machines.data_dir(n).as_str()]);
        typed(command).await
    }

    /// The admin socket of the e2d on a machine.
    pub(crate) fn socket(&self, n: u8) -> Utf8PathBuf {
        self.machines.data_dir(n).join("e2d/e2d.sock")
    }

    /// What the e2d on a machine says of itself.
    pub(crate) async fn status(&self, n: u8) -> Result<StatusReply> {
        status(&mut e2d::admin::connect(&self.socket(n)).await?).await
    }

    /// Waits until all members vote and serve.
    pub(crate) async fn whole(&self, seats: &[u8]) -> Result<Whole> {
        let addresses: Vec<(u8, String)> = seats.iter().map(|n| (*n, self.machines.address(*n))).collect();
        Ok(until("all voters", async || member::whole(&addresses).await).await?.0)
    }

    /// Waits until all that was written up to a revision can be had from the store: by an archive of this epoch, and what was
    /// recorded since. The leader's node says so first.
    pub(crate) async fn recorded(&self, revision: i64) -> Result<()> {
        let recorded = async || {
            let mut reaches = Vec::new();
            for n in self.seats() {
                let reply = self.status(n).await?;
                let (store, lineage) = (reply.store.context("no store")?, reply.lineage.context("no lineage")?);
                reaches.push(if store.newest_epoch == lineage.epoch { store.reaches_revision } else { 0 });
            }
            ensure!(reaches.iter().any(|reaches| *reaches >= revision), "recorded up to {reaches:?}, not {revision}");
            Ok(())
        };
        until("changes to be recorded", recorded).await.map(drop)
    }

    /// Waits until the e2d on each of `seats` sees the one on `other` in gossip, and has heard its word.
    pub(crate) async fn see(&self, seats: &[u8], other: u8) -> Result<()> {
        for n in seats.iter().copied().filter(|n| *n != other) {
            until(&format!("n{n} to see n{other}"), async || {
                let reply = self.status(n).await?;
                let peer = self.peer(&reply, other).context("not heard of")?;
                ensure!(peer.alive && !peer.phase.is_empty(), "{peer:?}");
                Ok(())
            })
            .await?;
        }
        Ok(())
    }

    /// What a node says of the living node on a machine, or else of a dead one.
    pub(crate) fn peer<'r>(&self, reply: &'r StatusReply, n: u8) -> Option<&'r Peer> {
        let ip = self.machines.address(n);
        let there = |peer: &&Peer| peer.address.parse().is_ok_and(|at: SocketAddr| at.ip().to_string() == ip);
        reply.peers.iter().filter(there).max_by_key(|peer| peer.alive)
    }

    /// Nothing here needs to be kept.
    pub(crate) fn well(&mut self) -> Result<()> {
        self.machines.well();
        self.s3.take().map_or(Ok(()), |(_, scratch)| scratch.passed(&LogGate::new()))
    }
}

/// Asks a node about itself.
pub(crate) async fn status(client: &mut AdminClient<Channel>) -> Result<StatusReply> {
    Ok(client.status(StatusRequest {}).await?.into_inner())
}
