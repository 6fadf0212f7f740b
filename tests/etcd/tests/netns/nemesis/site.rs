//! A cluster in its own network, with its own link to a backup store that other sites share.

use anyhow::{Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{copy, wait_for};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
use serde_json::Value;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(super) struct Layout {
    pub(super) size: u8,
    pub(super) has_names: bool,
}

pub(super) struct Site {
    pub(super) cluster: Cluster,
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
        for (n, name) in records.iter().filter(|_| layout.has_names) {
            cluster.set_flags(*n, &["--advertise-host", name, "--gossip-pool=test"]);
            cluster.set_hosts(*n, &records)?;
        }

        let site = Self { cluster, store: store.to_owned() };
        site.connect_store(true)?;
        Ok(site)
    }

    pub(super) fn connect_store(&self, is_connected: bool) -> Result<()> {
        let target = if is_connected { self.store.clone() } else { self.cluster.dir().join("nowhere") };
        let next = self.cluster.dir().join("link.next");

        std::os::unix::fs::symlink(target, &next)?;
        Ok(fs_err::rename(next, self.cluster.dir().join("link"))?)
    }

    /// Saves all disks at one instant, as the snapshots of virtual machines would.
    pub(super) fn save_image(&mut self, image: &Utf8Path) -> Result<()> {
        if image.exists() {
            fs_err::remove_dir_all(image)?;
        }
        fs_err::create_dir(image)?;

        self.cluster.all().try_for_each(|n| self.cluster.freeze(n))?;
        for n in self.cluster.all() {
            let disk = image.join(n.to_string());
            copy(self.cluster.data_dir(n), &disk)?;

            // Unlike real machines, these share their process IDs, so a copy would adopt the original's etcd.
            fs_err::remove_file(disk.join("e2d/child"))?;
        }
        self.cluster.all().try_for_each(|n| self.cluster.thaw(n))
    }

    /// Replaces the disks of machines that are off.
    pub(super) fn load_image(&self, image: &Utf8Path) -> Result<()> {
        for n in self.cluster.all() {
            if self.cluster.data_dir(n).exists() {
                self.cluster.wipe(n)?;
            }
            copy(&image.join(n.to_string()), self.cluster.data_dir(n))?;
        }
        Ok(())
    }

    pub(super) fn crash(&mut self) -> Result<()> {
        self.cluster.all().try_for_each(|n| self.cluster.ensure_off(n))
    }

    pub(super) fn stop(&mut self) -> Result<()> {
        self.cluster.stop_all(Duration::ZERO)
    }

    /// Starts all machines, and waits until etcd serves. It writes nothing, so that the seed decides the revisions.
    pub(super) fn start(&mut self) -> Result<()> {
        self.cluster.start_all()?;
        wait_for(WAIT_TIMEOUT, "etcd to serve", || {
            ensure!(self.serves(), "no linearizable read succeeds");
            Ok(())
        })
    }

    pub(super) fn serves(&self) -> bool {
        self.cluster.etcdctl(&["get", "nothing"]).is_ok()
    }

    /// Returns the status of each machine that is healthy.
    pub(super) fn green_statuses(&self) -> Vec<Value> {
        let statuses = self.cluster.all().filter_map(|n| self.cluster.status(n).ok());
        statuses.filter(|status| status["health"]["state"] == "healthy").collect()
    }

    pub(super) fn describe(&self) -> String {
        let describe = |n| self.cluster.status_text(n, &[]).unwrap_or_else(|error| format!("n{n}: {error}"));
        self.cluster.all().map(describe).collect::<Vec<_>>().join("\n")
    }
}
