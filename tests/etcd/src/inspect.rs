//! Reads history from disks and the backup store: cluster IDs, defragmentations and snapshots.

use crate::cluster::Cluster;
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use serde_json::Value;
use std::collections::BTreeSet;

impl Cluster {
    /// Returns every cluster ID in the machines' etcd logs, including the logs of quarantined data.
    pub fn logged_cluster_ids(&self) -> Result<BTreeSet<String>> {
        let mut ids = BTreeSet::new();
        for n in self.all() {
            for log in files(self.data_dir(n))?.iter().filter(|path| path.as_str().contains("/etcd.log")) {
                let text = String::from_utf8_lossy(&fs_err::read(log)?).into_owned();
                let parts = text.split("\"cluster-id\":\"").skip(1);
                ids.extend(parts.filter_map(|rest| rest.split('"').next()).map(str::to_owned));
            }
        }
        ids.retain(|id| id != "0");
        Ok(ids)
    }

    /// Checks that etcd has only ever run in one cluster.
    pub fn assert_single_cluster(&self) -> Result<()> {
        let ids = self.logged_cluster_ids()?;
        ensure!(ids.len() == 1, "expected one cluster ID in the etcd logs, found {ids:?}");
        Ok(())
    }

    /// Returns the files in a machine's etcd `member` directory whose path has this suffix.
    pub fn etcd_files(&self, n: u8, suffix: &str) -> Result<Vec<Utf8PathBuf>> {
        let mut found = files(&self.data_dir(n).join("member"))?;
        found.retain(|path| path.as_str().ends_with(suffix));
        found.sort();
        Ok(found)
    }

    /// Returns the start time, end time and machine of each defragmentation in the etcd logs, oldest first.
    pub fn defragmentations(&self) -> Result<Vec<(String, String, u8)>> {
        let mut runs = Vec::new();
        for n in self.all() {
            let mut since = None;
            for log in files(&self.data_dir(n).join("e2d"))?.iter().filter(|path| path.as_str().contains("/etcd.log")) {
                for line in String::from_utf8_lossy(&fs_err::read(log)?).lines() {
                    let Ok(entry) = serde_json::from_str::<Value>(line) else { continue };
                    let at = entry["ts"].as_str().unwrap_or_default().to_owned();
                    match entry["msg"].as_str() {
                        Some("starting defragment") => since = Some(at),
                        Some("finished defragment") => runs.extend(since.take().map(|since| (since, at, n))),
                        _ => {}
                    }
                }
            }
        }
        runs.sort();
        Ok(runs)
    }

    pub fn lineage(&self) -> Result<Value> {
        Ok(serde_json::from_str(&fs_err::read_to_string(self.dir.join("store/lineage"))?)?)
    }

    /// Returns the entries of a machine's quarantine directory.
    pub fn quarantined(&self, n: u8) -> Result<BTreeSet<String>> {
        let Ok(entries) = fs_err::read_dir(self.data_dir(n).join("e2d/quarantine")) else { return Ok(BTreeSet::new()) };
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    /// Returns the files of an epoch's snapshots in the store.
    pub fn snapshot_files(&self, epoch: u64) -> Result<Vec<Utf8PathBuf>> {
        let is_of = |path: &Utf8PathBuf| {
            path.parent().and_then(Utf8Path::file_name).and_then(|name| name.parse().ok()) == Some(epoch)
        };
        let mut found: Vec<Utf8PathBuf> = files(&self.dir.join("store/archives"))?.into_iter().filter(is_of).collect();
        found.sort();
        Ok(found)
    }

    /// Returns the epoch and revision of the latest verified snapshot.
    pub fn latest_snapshot(&self) -> Result<(u64, i64)> {
        self.verified_snapshots()?.last().copied().context("no verified snapshot")
    }

    /// Returns the highest revision in any delta.
    pub fn latest_delta_revision(&self) -> Result<i64> {
        let deltas = files(&self.dir.join("store/segments"))?;
        let last = |path: &Utf8PathBuf| path.file_name()?.split('-').next()?.parse().ok();
        Ok(deltas.iter().filter_map(last).max().unwrap_or_default())
    }

    fn verified_snapshots(&self) -> Result<BTreeSet<(u64, i64)>> {
        let mut found = BTreeSet::new();
        for path in files(&self.dir.join("store/archives"))? {
            let Some(epoch) = path.parent().and_then(Utf8Path::file_name) else { continue };
            if path.extension() != Some("check") {
                continue;
            }
            // The revision in a snapshot's name is only a lower bound, so read the exact one from its verification
            // record.
            let check: Value = serde_json::from_slice(&fs_err::read(&path)?)?;
            if let Some(revision) = check["revision"].as_i64() {
                found.insert((epoch.parse()?, revision));
            }
        }
        Ok(found)
    }
}

/// Lists a directory's files recursively. A missing directory counts as empty.
pub fn files(dir: &Utf8Path) -> Result<Vec<Utf8PathBuf>> {
    let mut found = Vec::new();
    let Ok(entries) = fs_err::read_dir(dir) else { return Ok(found) };
    for entry in entries {
        let entry = entry?;
        let path = Utf8PathBuf::try_from(entry.path())?;
        if entry.file_type()?.is_dir() { found.extend(files(&path)?) } else { found.push(path) }
    }
    Ok(found)
}
