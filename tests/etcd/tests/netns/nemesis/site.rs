//! A cluster in its own network, with its own link to a backup store that other sites share.

use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{LogGate, copy, wait_for};
use e2d_tests_etcd::{Cluster, PlainCluster, Setup, WAIT_TIMEOUT, files};
use serde_json::Value;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(super) struct Layout {
    pub(super) size: u8,
    pub(super) kind: Kind,
}

/// What runs on each machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// `e2d run`.
    Addresses,
    /// `e2d run --advertise-host`.
    Names,
    /// Plain etcd, and `e2d agent`.
    Agents,
}

/// A state to which etcd can be restored.
pub(super) enum RestorePoint {
    /// For `e2d restore`.
    Revision(i64),
    /// For `etcdutl snapshot restore`.
    Snapshot(Utf8PathBuf),
}

pub(super) struct Site {
    machines: PlainCluster,
    has_agents: bool,
    pub(super) store: Utf8PathBuf,
}

impl Site {
    /// Creates a site whose machines are off. All sites have the same addresses and names.
    pub(super) fn new(layout: Layout, store: &Utf8Path) -> Result<Self> {
        // A snapshot from after an image makes its node wait for an operator.
        let setup = Setup::new("nemesis", layout.size).snapshot_interval("1h");
        let mut cluster = setup.health_check_timeout("1h").build()?;
        cluster.set_store_dir(&cluster.dir().join("link"));

        let records: Vec<(u8, String)> = cluster.all().map(|n| (n, format!("etcd-{n}.etcd.test"))).collect();
        for (n, name) in records.iter().filter(|_| layout.kind == Kind::Names) {
            cluster.set_flags(*n, &["--advertise-host", name, "--gossip-pool=test"]);
            cluster.set_hosts(*n, &records)?;
        }

        let site = Self { machines: cluster.into(), has_agents: layout.kind == Kind::Agents, store: store.to_owned() };
        site.connect_store(true)?;
        Ok(site)
    }

    pub(super) fn cluster(&self) -> &Cluster {
        &self.machines.base
    }

    pub(super) fn connect_store(&self, is_connected: bool) -> Result<()> {
        let dir = self.cluster().dir();
        let target = if is_connected { self.store.clone() } else { dir.join("nowhere") };
        let next = dir.join("link.next");

        std::os::unix::fs::symlink(target, &next)?;
        Ok(fs_err::rename(next, dir.join("link"))?)
    }

    /// Returns whether the store has two histories of one epoch, which older releases refuse.
    pub(super) fn has_forked(&self) -> Result<bool> {
        let lineage: Value = serde_json::from_slice(&fs_err::read(self.store.join("lineage"))?)?;
        Ok(lineage["format"] == 2)
    }

    pub(super) fn snapshot_objects(&self) -> Result<usize> {
        Ok(files(&self.store.join("archives"))?.len())
    }

    /// Lists the directories that hold the machines' state.
    fn disks(&self) -> Vec<Utf8PathBuf> {
        let of_agents = self.cluster().all().filter(|_| self.has_agents).map(|n| self.machines.agent_dir(n));
        self.cluster().all().map(|n| self.cluster().data_dir(n).to_owned()).chain(of_agents).collect()
    }

    /// Saves all disks at one instant, as the snapshots of virtual machines would.
    pub(super) fn save_image(&mut self, image: &Utf8Path) -> Result<()> {
        if image.exists() {
            fs_err::remove_dir_all(image)?;
        }
        fs_err::create_dir(image)?;

        self.cluster().all().try_for_each(|n| self.freeze(n))?;
        for (number, disk) in self.disks().iter().enumerate() {
            let saved = image.join(number.to_string());
            copy(disk, &saved)?;

            // Unlike real machines, these share their process IDs, so a copy would adopt the original's etcd.
            if !self.has_agents {
                fs_err::remove_file(saved.join("e2d/child"))?;
            }
        }
        self.cluster().all().try_for_each(|n| self.thaw(n))
    }

    fn freeze(&mut self, n: u8) -> Result<()> {
        if !self.has_agents {
            return self.machines.base.freeze(n);
        }
        self.machines.agent(n)?.freeze()?;
        self.machines.member(n)?.freeze()
    }

    fn thaw(&mut self, n: u8) -> Result<()> {
        if !self.has_agents {
            return self.machines.base.thaw(n);
        }
        self.machines.member(n)?.thaw()?;
        self.machines.agent(n)?.thaw()
    }

    /// Replaces the disks of machines that are off.
    pub(super) fn load_image(&self, image: &Utf8Path) -> Result<()> {
        for (number, disk) in self.disks().iter().enumerate() {
            if disk.exists() {
                fs_err::remove_dir_all(disk)?;
            }
            copy(&image.join(number.to_string()), disk)?;
        }
        Ok(())
    }

    /// Returns the current state of a site whose backups are complete.
    pub(super) fn restore_point(&self) -> Result<RestorePoint> {
        if self.has_agents {
            return self.machines.save_snapshot("restore-point.db").map(RestorePoint::Snapshot);
        }

        let reply: Value = serde_json::from_str(&self.cluster().etcdctl(&["get", "nothing", "-w", "json"])?)?;
        reply["header"]["revision"].as_i64().map(RestorePoint::Revision).context("no revision in etcdctl's answer")
    }

    /// Restores etcd as an operator would. The processes of e2d keep running, with what they know of the old history.
    pub(super) fn restore_etcd(&mut self, point: &RestorePoint) -> Result<()> {
        match point {
            RestorePoint::Snapshot(file) => self.machines.restore_members(file, None),
            RestorePoint::Revision(revision) => {
                let restore = ["restore", "--revision", &revision.to_string(), "--cluster", "--yes", "--timeout=3m"];
                self.cluster().run_e2d(1, &restore).map(drop)
            }
        }
    }

    /// Sets a machine's e2d binary for its next start; `None` is the one under test.
    pub(super) fn install(&mut self, n: u8, binary: Option<Utf8PathBuf>) {
        self.machines.base.set_e2d_binary(n, binary);
    }

    pub(super) fn start_machine(&mut self, n: u8) -> Result<()> {
        if !self.has_agents {
            return self.machines.base.start(n);
        }
        self.machines.start_member(n, &[])?;
        self.machines.start_agent(n, &["--drill-interval=0", "--snapshot-interval=1h"])
    }

    pub(super) fn stop_machine(&mut self, n: u8) -> Result<()> {
        if !self.has_agents {
            self.machines.base.e2d(n)?.terminate()?;
            return self.machines.base.wait_for_exit(n).map(drop);
        }
        self.machines.stop_agent(n)?;
        self.machines.kill_member(n);
        Ok(())
    }

    pub(super) fn crash(&mut self) -> Result<()> {
        for n in self.cluster().all() {
            self.machines.kill_agent(n);
            self.machines.kill_member(n);
            self.machines.base.ensure_off(n)?;
        }
        Ok(())
    }

    /// Stops the machines that run, gracefully.
    pub(super) fn stop(&mut self) -> Result<()> {
        for n in self.cluster().all() {
            if self.machines.agent(n).is_ok() {
                self.machines.stop_agent(n)?;
            }
        }
        self.machines.base.stop_all(Duration::ZERO)?;
        self.crash()
    }

    pub(super) fn power_on(&mut self) -> Result<()> {
        self.cluster().all().try_for_each(|n| self.start_machine(n))
    }

    /// Starts all machines, and waits until etcd serves. It writes nothing, so that the seed decides the revisions.
    pub(super) fn start(&mut self) -> Result<()> {
        self.power_on()?;
        wait_for(WAIT_TIMEOUT, "etcd to serve", || self.cluster().etcdctl(&["get", "nothing"]).map(drop))
    }

    fn status(&self, n: u8) -> Result<Value> {
        if self.has_agents { self.machines.status(n) } else { self.cluster().status(n) }
    }

    /// Waits until a machine serves, or as an agent, until it is healthy.
    pub(super) fn wait_for_machine(&self, n: u8) -> Result<()> {
        wait_for(WAIT_TIMEOUT, &format!("machine {n} to be ready"), || {
            let status = self.status(n)?;
            ensure!(status["serves"] == true, "{status}");
            ensure!(!self.has_agents || status["health"]["state"] == "healthy", "{status}");
            Ok(())
        })
    }

    /// Returns the status of each machine that is healthy.
    pub(super) fn green_statuses(&self) -> Vec<Value> {
        let statuses = self.cluster().all().filter_map(|n| self.status(n).ok());
        statuses.filter(|status| status["health"]["state"] == "healthy").collect()
    }

    pub(super) fn describe(&self) -> String {
        let describe = |n| match self.status(n) {
            Ok(status) => format!("machine {n}: {} {} {}", status["health"], status["waits"], status["store"]),
            Err(error) => format!("machine {n}: {error}"),
        };
        self.cluster().all().map(describe).collect::<Vec<_>>().join("\n")
    }

    /// Powers the site off, and checks its logs.
    pub(super) fn finish(mut self, gate: &LogGate) -> Result<()> {
        self.crash()?;
        self.machines.finish(gate)
    }
}
