//! The baseline: plain etcd, operated with no delay between steps.
//!
//! Membership changes use the etcd API directly, so they exclude the startup time of `etcdctl`.

use crate::machines::{Binaries, MEMBERS, Machines};
use crate::member::{self, HealthyCluster};
use crate::wait::{run_command, until};
use anyhow::{Context, Result};
use camino::Utf8Path;
use e2d_testkit::Network;
use std::process::Command;
use tokio::task::JoinSet;

/// The value of etcd's `--initial-cluster-token`.
const TOKEN: &str = "bench";

/// An etcd cluster without e2d.
pub(crate) struct Plain<'a> {
    pub(crate) machines: Machines<'a>,
    binaries: &'a Binaries,
    starts: u32,
}

impl<'a> Plain<'a> {
    /// Creates empty machines. Starts no process.
    pub(crate) fn new(network: &'a Network, binaries: &'a Binaries) -> Result<Self> {
        Ok(Self { machines: Machines::new(network)?, binaries, starts: 0 })
    }

    /// Starts the initial members of a new cluster.
    pub(crate) fn start_all(&mut self) -> Result<()> {
        MEMBERS.into_iter().try_for_each(|n| self.start(n, &format!("n{n}"), "new", &self.initial_cluster()))
    }

    /// Restores a new cluster from a snapshot. All machines, in parallel, run `zstd -d` and `etcdutl snapshot restore`
    /// with the flags that e2d uses, and then start etcd.
    pub(crate) async fn restore_all(&mut self, snapshot: &Utf8Path) -> Result<()> {
        let mut machines = JoinSet::new();
        for n in MEMBERS {
            let database = format!("{}.db", self.machines.data_dir(n));
            let mut unpack = self.machines.command(n, "zstd".into());
            unpack.args(["-dq", snapshot.as_str(), "-o", &database]);
            let mut restore = self.machines.command(n, &self.binaries.etcd.join("etcdutl"));
            restore
                .args(["snapshot", "restore", &database, "--skip-hash-check", "--mark-compacted"])
                .args(["--bump-revision", "1000000000", "--data-dir", self.machines.data_dir(n).as_str()])
                .args(["--name", &format!("n{n}"), "--initial-advertise-peer-urls", &peer_url(&self.machines, n)])
                .args(["--initial-cluster", &self.initial_cluster(), "--initial-cluster-token", TOKEN]);
            machines.spawn(async move {
                run_command(unpack).await?;
                run_command(restore).await?;
                Ok::<u8, anyhow::Error>(n)
            });
        }
        while let Some(restored) = machines.join_next().await {
            let n = restored??;
            self.start(n, &format!("n{n}"), "new", &self.initial_cluster())?;
        }
        Ok(())
    }

    fn initial_cluster(&self) -> String {
        initial_cluster(&self.machines, &MEMBERS)
    }

    /// Replaces the dead member on machine `victim`, whose disk must be empty: removes it, adds and starts a learner,
    /// and promotes the learner as soon as etcd allows. The requests go to machine `survivor`.
    pub(crate) async fn replace(&mut self, victim: u8, survivor: u8) -> Result<()> {
        let client = member::client(&self.machines.address(survivor)).await?;
        let url = peer_url(&self.machines, victim);
        let (dead, _) = until("a list of members", async || {
            let members = client.members(e2d_etcd::client::Consistency::Linearizable).await?;
            let dead = members.iter().find(|member| member.peer_urls.contains(&url)).context("no such member")?;
            Ok(dead.id)
        })
        .await?;
        until("the dead member to be removed", async || Ok(client.remove(dead).await?)).await?;
        let ((id, members), _) = until("a learner", async || Ok(client.add_learner(&[&url]).await?)).await?;
        self.starts += 1;
        let name = format!("n{victim}-{}", self.starts);
        let pairs: Vec<String> = members
            .iter()
            .flat_map(|member| member.peer_urls.iter().map(move |url| (member, url)))
            .map(|(member, url)| format!("{}={url}", if member.id == id { &name } else { &member.name }))
            .collect();
        self.start(victim, &name, "existing", &pairs.join(","))?;
        until("the learner to be promoted", async || Ok(client.promote(id).await?)).await?;
        Ok(())
    }

    /// Waits until every member is a voter and serves linearizable reads.
    pub(crate) async fn wait_healthy(&self) -> Result<HealthyCluster> {
        let addresses: Vec<(u8, String)> = MEMBERS.into_iter().map(|n| (n, self.machines.address(n))).collect();
        Ok(until("three voters", async || member::check_health(&addresses).await).await?.0)
    }

    fn start(&mut self, n: u8, name: &str, state: &str, cluster: &str) -> Result<()> {
        let mut run = etcd_command(&self.machines, self.binaries, n);
        run.args(["--name", name, "--data-dir", self.machines.data_dir(n).as_str()]).args([
            "--initial-cluster",
            cluster,
            "--initial-cluster-state",
            state,
        ]);
        self.machines.run(n, &mut run)
    }
}

/// Builds the command for etcd on machine `n`, without its name, data directory and members.
pub(crate) fn etcd_command(machines: &Machines<'_>, binaries: &Binaries, n: u8) -> Command {
    let peer = peer_url(machines, n);
    let client = format!("http://{}:2379", machines.address(n));

    let mut etcd = machines.command(n, &binaries.etcd.join("etcd"));
    etcd.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer])
        .args(["--listen-client-urls", &client, "--advertise-client-urls", &client])
        .args(["--initial-cluster-token", TOKEN, "--quota-backend-bytes", "8589934592", "--logger", "zap"]);
    etcd
}

pub(crate) fn initial_cluster(machines: &Machines<'_>, members: &[u8]) -> String {
    let all: Vec<String> = members.iter().map(|n| format!("n{n}={}", peer_url(machines, *n))).collect();
    all.join(",")
}

fn peer_url(machines: &Machines<'_>, n: u8) -> String {
    format!("http://{}:2380", machines.address(n))
}
