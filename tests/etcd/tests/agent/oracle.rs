//! Records what etcd had at every revision, and compares the backups with it.
//!
//! The record comes from range requests to etcd. It uses neither a watch nor any of e2d's code.

use anyhow::{Context as _, Result, bail, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use camino::Utf8Path;
use e2d_testkit::{Network, Process, run_command, wait_for};
use e2d_tests_etcd::{PlainCluster, WAIT_TIMEOUT};
use etcd_client::{Client, GetOptions};
use serde_json::Value;
use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Key {
    name: String,
    value: String,
    create_revision: i64,
    mod_revision: i64,
    version: i64,
    lease: i64,
}

/// All keys at one revision, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct State {
    pub(crate) revision: i64,
    pub(crate) keys: Vec<Key>,
}

/// Sends requests to a member without TLS, on a new connection from the network hub.
pub(crate) fn request<T: Send>(
    cluster: &PlainCluster,
    endpoint: &str,
    send: impl AsyncFnOnce(Client) -> Result<T> + Send,
) -> Result<T> {
    cluster.base.network().node(Network::HUB).inside(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(async {
            let client = Client::connect([endpoint], None).await?;
            tokio::time::timeout(REQUEST_TIMEOUT, send(client)).await?
        })
    })?
}

impl State {
    /// Reads a revision from etcd, or the latest one.
    pub(crate) fn of_etcd(cluster: &PlainCluster, endpoint: &str, revision: Option<i64>) -> Result<Self> {
        let response = wait_for(WAIT_TIMEOUT, "etcd to list its keys", || {
            let options = GetOptions::new().with_all_keys().with_revision(revision.unwrap_or(0));
            request(cluster, endpoint, async |client| {
                Ok(client.kv_client().max_decoding_message_size(usize::MAX).get("", Some(options)).await?)
            })
        })?;

        let mut keys = Vec::new();
        for key in response.kvs() {
            keys.push(Key {
                name: key.key_str()?.to_owned(),
                value: key.value_str()?.to_owned(),
                create_revision: key.create_revision(),
                mod_revision: key.mod_revision(),
                version: key.version(),
                lease: key.lease(),
            });
        }

        let latest = response.header().context("no response header")?.revision();
        Ok(Self { revision: revision.unwrap_or(latest), keys })
    }

    /// Runs `e2d keys list` on the test's store.
    pub(crate) fn of_backup(cluster: &PlainCluster, flags: &[&str]) -> Result<Self> {
        Self::parse(&cluster.via_store(&[&["keys", "list", "--values"], flags].concat())?)
    }

    /// Parses the output of `e2d keys list --values`.
    pub(crate) fn parse(listing: &Value) -> Result<Self> {
        let mut keys = Vec::new();
        for key in listing["keys"].as_array().context("no keys")? {
            let value = BASE64_STANDARD.decode(key["value_base64"].as_str().context("no value")?)?;
            keys.push(Key {
                name: key["key"].as_str().context("no key")?.to_owned(),
                value: String::from_utf8(value)?,
                create_revision: number(&key["create_revision"])?,
                mod_revision: number(&key["mod_revision"])?,
                version: number(&key["version"])?,
                lease: i64::from_str_radix(key["lease"].as_str().unwrap_or("0"), 16)?,
            });
        }
        Ok(Self { revision: number(&listing["revision"])?, keys })
    }

    /// Restores the latest backup with `e2d restore --into`, starts etcd on it, reads the keys, and writes one.
    pub(crate) fn of_restore(cluster: &PlainCluster) -> Result<Self> {
        Self::of_restore_with(cluster, &[])
    }

    pub(crate) fn of_restore_with(cluster: &PlainCluster, etcd_flags: &[&str]) -> Result<Self> {
        let dir = cluster.base.dir().join("restored");
        let report = cluster.via_store(&["restore", "--into", dir.as_str(), "--yes"])?;
        Ok(Self { revision: number(&report["revision"])?, ..Self::of_data_dir(cluster, &dir, etcd_flags)? })
    }

    /// Like [`Self::of_restore`], for an exported file in the test's directory.
    pub(crate) fn of_export(cluster: &PlainCluster, file: &str) -> Result<Self> {
        let dir = cluster.base.dir().join("restored");
        let mut etcdutl = Command::new(cluster.etcd_dir().join("etcdutl"));
        etcdutl.args(["snapshot", "restore", file, "--data-dir", dir.as_str()]);
        run_command(etcdutl.current_dir(cluster.base.dir()))?;

        Self::of_data_dir(cluster, &dir, &[])
    }

    /// Starts etcd on a data directory, reads the keys, writes one, and deletes the directory.
    pub(crate) fn of_data_dir(cluster: &PlainCluster, dir: &Utf8Path, etcd_flags: &[&str]) -> Result<Self> {
        let mut etcd = cluster.base.network().node(Network::HUB).command(cluster.etcd_dir().join("etcd"));
        etcd.args(["--data-dir", dir.as_str(), "--heartbeat-interval=10", "--election-timeout=100"]).args(etcd_flags);
        let etcd = Process::spawn("restored", &mut etcd, &dir.with_extension("log"))?;
        let state = Self::of_etcd(cluster, "http://127.0.0.1:2379", None)?;
        wait_for(WAIT_TIMEOUT, "the restored etcd to accept a write", || {
            request(cluster, "http://127.0.0.1:2379", async |mut client| Ok(client.put("written", "", None).await?))
        })?;

        drop(etcd);
        fs_err::remove_dir_all(dir)?;
        Ok(state)
    }

    pub(crate) fn assert_equals(&self, etcd: &Self, what: &str) -> Result<()> {
        ensure!(self == etcd, "{what} has {self:?}\nbut etcd had {etcd:?}");
        Ok(())
    }
}

pub(crate) fn number(value: &Value) -> Result<i64> {
    value.as_i64().with_context(|| format!("{value} is not a number"))
}

/// The keys at each revision.
type History = BTreeMap<i64, Vec<Key>>;

#[derive(Default)]
pub(crate) struct Oracle {
    current: History,
    /// The histories that restores have ended.
    abandoned: Vec<History>,
}

impl Oracle {
    /// Records the revisions since the last call, and returns the latest. Call it before etcd discards any.
    pub(crate) fn record(&mut self, cluster: &PlainCluster) -> Result<State> {
        let endpoint = cluster.endpoint(1);
        let latest = State::of_etcd(cluster, &endpoint, None)?;
        let recorded = self.current.keys().next_back().copied().unwrap_or(0);

        for revision in recorded + 1..=latest.revision {
            self.current.insert(revision, State::of_etcd(cluster, &endpoint, Some(revision))?.keys);
        }
        Ok(latest)
    }

    /// Starts a new history, after etcd was restored from a snapshot of `revision`.
    pub(crate) fn branch(&mut self, cluster: &PlainCluster, revision: i64) -> Result<()> {
        self.abandoned.push(self.current.clone());
        self.current.retain(|recorded, _| *recorded <= revision);

        // After a bump, this is not the snapshot's revision.
        let first = State::of_etcd(cluster, &cluster.endpoint(1), None)?;
        self.current.insert(first.revision, first.keys);
        Ok(())
    }

    /// Lists every revision of every epoch in the store, and returns how many states that were.
    pub(crate) fn check_store(&self, cluster: &PlainCluster) -> Result<usize> {
        let mut first_revisions = BTreeMap::new();
        for snapshot in cluster.via_store(&["snapshot", "list"])?.as_array().context("no snapshots")? {
            // A writer that is killed can leave an unverified snapshot, but never a damaged one.
            ensure!(snapshot["check"]["outcome"] != "damaged", "{snapshot:#}");
            if let Some(revision) = snapshot["check"]["revision"].as_i64() {
                let first = first_revisions.entry(number(&snapshot["manifest"]["epoch"])?).or_insert(revision);
                *first = revision.min(*first);
            }
        }

        let mut states = 0;
        for (epoch, first) in first_revisions {
            states += self.check_epoch(cluster, &epoch.to_string(), first).with_context(|| format!("epoch {epoch}"))?;
        }
        Ok(states)
    }

    /// Checks that an epoch has no gap, and that a single history has all of its states.
    fn check_epoch(&self, cluster: &PlainCluster, epoch: &str, first: i64) -> Result<usize> {
        let last = State::of_backup(cluster, &["--epoch", epoch])?.revision;
        let mut candidates: Vec<&History> = self.abandoned.iter().chain([&self.current]).collect();

        for revision in first..=last {
            let offered = State::of_backup(cluster, &["--epoch", epoch, "--revision", &revision.to_string()])?;
            ensure!(offered.revision == revision, "asked for revision {revision}, and got {}", offered.revision);

            let expected: Vec<_> = candidates.iter().filter_map(|history| history.get(&revision)).collect();
            candidates.retain(|history| history.get(&revision) == Some(&offered.keys));
            if candidates.is_empty() {
                bail!("the store offers {offered:?}\nbut etcd had one of {expected:?}");
            }
        }
        Ok((first..=last).count())
    }
}
