//! Queries and assertions that use `etcdctl` and `e2d status`.

use crate::WAIT_TIMEOUT;
use crate::cluster::Cluster;
use crate::write_history::{KEY_PREFIX, WriteHistory};
use crate::writer::{Writer, lock_history};
use anyhow::{Context as _, Result, bail, ensure};
use camino::Utf8Path;
use e2d_testkit::{Network, Parts, wait_for};
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Stdio;

impl Cluster {
    fn endpoints(&self) -> Vec<String> {
        let scheme = if self.pki.is_some() { "https" } else { "http" };
        self.all().map(|n| format!("{scheme}://{}:2379", self.network.node(n).address())).collect()
    }

    /// Runs `etcdctl` on the network hub against all machines, and returns its stdout.
    pub fn etcdctl(&self, args: &[&str]) -> Result<String> {
        self.etcdctl_from(args, None)
    }

    fn etcdctl_from(&self, args: &[&str], input: Option<&Utf8Path>) -> Result<String> {
        let etcdctl = Parts::locate()?.etcd(self.setup.version)?.join("etcdctl");
        let mut command = self.network.node(Network::HUB).command(etcdctl);
        command.env("ETCDCTL_API", "3").args(["--endpoints", &self.endpoints().join(","), "--command-timeout", "2s"]);
        if let Some(pki) = &self.pki {
            command.args(pki.client_flags());
        }
        command.stdin(match input {
            Some(file) => Stdio::from(std::fs::File::open(file)?),
            None => Stdio::null(),
        });
        let output = command.args(args).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Starts a client that writes continuously during the rest of the test.
    ///
    /// # Panics
    /// If the cluster uses TLS, which this client does not support.
    pub fn start_writing(&mut self) {
        assert!(!self.setup.tls, "the background writer does not support TLS");
        self.writer = Some(Writer::start(self.network.clone(), self.endpoints(), self.history.clone()));
    }

    /// Writes one key, and records the acknowledgement. A write that gets no reply may or may not have been applied.
    pub fn write(&mut self) -> Result<()> {
        let number = lock_history(&self.history).next_write();
        let answer = self.etcdctl(&["put", &WriteHistory::key(number), "x", "-w", "json"])?;
        let answer: Value = serde_json::from_str(&answer)?;
        let revision = answer["header"]["revision"].as_i64().context("no revision in etcdctl's answer")?;
        if self.writer.is_none() {
            lock_history(&self.history).acknowledge(number, revision);
        }
        Ok(())
    }

    /// Writes this many keys of one megabyte each, without recording them in the write history.
    pub fn write_bulk(&self, megabytes: u32) -> Result<()> {
        let file = self.dir.join("bulk");
        fs_err::write(&file, vec![b'x'; 1 << 20])?;
        for n in 0..megabytes {
            wait_for(WAIT_TIMEOUT, "a large write", || {
                self.etcdctl_from(&["put", &format!("bulk/{n}"), "--command-timeout", "5s"], Some(&file))
            })?;
        }
        Ok(())
    }

    /// Waits until a write that started after this call is acknowledged.
    pub fn wait_serving(&mut self, what: &str) -> Result<()> {
        let what = format!("the cluster to serve {what}");
        if self.writer.is_none() {
            return wait_for(WAIT_TIMEOUT, &what, || self.write());
        }
        let marker = lock_history(&self.history).next_write();
        wait_for(WAIT_TIMEOUT, &what, || {
            let history = lock_history(&self.history);
            ensure!(history.last() > marker, "{} acknowledged writes, the last is {}", history.len(), history.last());
            Ok(())
        })
    }

    /// Returns the number of the last acknowledged write. Later writes have higher numbers.
    #[must_use]
    pub fn last_write(&self) -> u32 {
        lock_history(&self.history).last()
    }

    /// Returns how many writes were acknowledged.
    #[must_use]
    pub fn acknowledged(&self) -> usize {
        lock_history(&self.history).len()
    }

    /// Returns the highest revision that a client has seen.
    #[must_use]
    pub fn latest_revision(&self) -> i64 {
        lock_history(&self.history).latest_revision()
    }

    /// Returns the writes that were acknowledged before this call and are missing from etcd.
    pub fn lost_writes(&self) -> Result<Vec<u32>> {
        let acknowledged = lock_history(&self.history).acknowledged();
        let text = wait_for(WAIT_TIMEOUT, "a read of the written keys to succeed", || {
            self.etcdctl(&["get", KEY_PREFIX, "--prefix", "--keys-only", "--command-timeout", "10s"])
        })?;
        let present: BTreeSet<u32> =
            text.lines().filter_map(|line| line.strip_prefix(KEY_PREFIX)?.parse().ok()).collect();
        Ok(acknowledged.difference(&present).copied().collect())
    }

    /// Checks that every acknowledged write exists, and that the revision never decreased.
    pub fn assert_no_loss(&self, what: &str) -> Result<()> {
        let lost = self.lost_writes()?;
        ensure!(lost.is_empty(), "acknowledged writes were lost {what}: {lost:?}");
        if let Some(why) = lock_history(&self.history).revision_regression() {
            bail!("the revision decreased {what}: {why}");
        }
        Ok(())
    }

    /// Stops the writer, and waits until all members report the same keyspace hash and revision.
    pub fn wait_hashes_match(&mut self) -> Result<()> {
        drop(self.writer.take());
        wait_for(WAIT_TIMEOUT, "all members to report the same keyspace hash", || -> Result<()> {
            let reply: Value = serde_json::from_str(&self.etcdctl(&["endpoint", "hashkv", "-w", "json"])?)?;
            let reply = reply.as_array().context("no hashes in etcdctl's output")?;
            let hashes: BTreeSet<(Option<u64>, Option<i64>)> = reply
                .iter()
                .map(|reply| (reply["HashKV"]["hash"].as_u64(), reply["HashKV"]["header"]["revision"].as_i64()))
                .collect();
            ensure!(
                reply.len() == usize::from(self.setup.size) && hashes.len() == 1,
                "{hashes:?} of {} members",
                reply.len()
            );
            Ok(())
        })
    }

    /// Allows the loss of acknowledged writes above `revision`, because no backup or surviving disk has them.
    pub fn allow_loss_above(&self, revision: i64) {
        lock_history(&self.history).allow_loss_above(revision);
    }

    /// Returns the IDs of the voters that have started at least once.
    pub fn voters(&self) -> Result<BTreeSet<u64>> {
        let list: Value = serde_json::from_str(&self.etcdctl(&["member", "list", "-w", "json"])?)?;
        let members = list["members"].as_array().context("no members in etcdctl's answer")?;
        let voter = |member: &Value| {
            let started = member["name"].as_str().is_some_and(|name| !name.is_empty());
            let learner = member["isLearner"].as_bool().unwrap_or(false);
            member["ID"].as_u64().filter(|_| started && !learner)
        };
        Ok(members.iter().filter_map(voter).collect())
    }

    /// Waits until all machines are voters with healthy endpoints, and a write succeeds. Returns the voters' IDs.
    pub fn wait_healthy(&mut self, what: &str) -> Result<BTreeSet<u64>> {
        let size = usize::from(self.setup.size);
        let voters = wait_for(WAIT_TIMEOUT, &format!("{size} voters {what}"), || -> Result<_> {
            let voters = self.voters()?;
            ensure!(voters.len() == size, "{} voters", voters.len());
            self.etcdctl(&["endpoint", "health"])?;
            Ok(voters)
        })?;
        self.wait_serving(what)?;
        Ok(voters)
    }

    /// Waits until all members in `gone` have been replaced, and the cluster is healthy.
    pub fn wait_all_replaced(&mut self, gone: &BTreeSet<u64>, what: &str) -> Result<BTreeSet<u64>> {
        let size = usize::from(self.setup.size);
        wait_for(WAIT_TIMEOUT, &format!("{size} voters {what}"), || -> Result<_> {
            let voters = self.voters()?;
            ensure!(
                voters.len() == size && voters.is_disjoint(gone),
                "the voters are {voters:x?}; {gone:x?} must be replaced"
            );
            Ok(())
        })?;
        self.wait_healthy(what)
    }

    /// Waits until exactly one member in `before` has been replaced, and the cluster is healthy.
    pub fn wait_one_replaced(&mut self, before: &BTreeSet<u64>, what: &str) -> Result<BTreeSet<u64>> {
        wait_for(WAIT_TIMEOUT, &format!("one voter to be replaced {what}"), || -> Result<()> {
            let voters = self.voters()?;
            let stay = voters.intersection(before).count();
            ensure!(
                voters.len() == before.len() && stay + 1 == before.len(),
                "the voters are {voters:x?}, and were {before:x?}"
            );
            Ok(())
        })?;
        self.wait_healthy(what)
    }

    /// Waits for a serving leader that is in contact with every member, and returns its machine.
    pub fn leader(&self) -> Result<u8> {
        wait_for(WAIT_TIMEOUT, "a leader that is in contact with every member", || -> Result<u8> {
            for n in self.all() {
                let Ok(status) = self.status(n) else { continue };
                let members = status["members"].as_array().map(Vec::as_slice).unwrap_or_default();
                let all_present = members.iter().all(|member| member["present"] == true);
                if status["role"] == "leader" && status["serves"] == true && all_present {
                    return Ok(n);
                }
            }
            bail!("no node reports being a serving leader with all members present")
        })
    }

    /// Returns the cluster ID and the current revision.
    pub fn header(&self) -> Result<(u64, i64)> {
        let answer = wait_for(WAIT_TIMEOUT, "a read to succeed", || self.etcdctl(&["get", "nothing", "-w", "json"]))?;
        let answer: Value = serde_json::from_str(&answer)?;
        let header = &answer["header"];
        Ok((
            header["cluster_id"].as_u64().context("no cluster id")?,
            header["revision"].as_i64().context("no revision")?,
        ))
    }

    /// Returns a node's `e2d status` as JSON.
    pub fn status(&self, n: u8) -> Result<Value> {
        Ok(serde_json::from_str(&self.status_text(n, &["--output", "json"])?)?)
    }

    /// Returns the output of `e2d status` with these additional arguments.
    pub fn status_text(&self, n: u8, more: &[&str]) -> Result<String> {
        self.run_e2d(n, &[&["status"], more].concat())
    }

    /// Runs an e2d command on a machine, and returns its stdout.
    pub fn run_e2d(&self, n: u8, args: &[&str]) -> Result<String> {
        let mut command = self.command_in_mount_ns(n, &Parts::e2d()?);
        let output = command.args(args).args(["--data-dir", self.data_dir(n).as_str()]).output()?;
        if !output.status.success() {
            bail!("{}", String::from_utf8_lossy(&output.stderr).trim());
        }
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Waits until a verified snapshot has every acknowledged write.
    pub fn wait_for_snapshot(&self) -> Result<()> {
        let newest = self.latest_revision();
        wait_for(WAIT_TIMEOUT, &format!("a verified snapshot of revision {newest}"), || -> Result<()> {
            let (_, revision) = self.latest_snapshot()?;
            ensure!(revision >= newest, "the latest snapshot has revision {revision}");
            Ok(())
        })
    }

    /// Waits until the store has a delta that is newer than the latest snapshot.
    pub fn wait_for_delta(&self) -> Result<()> {
        wait_for(WAIT_TIMEOUT, "a delta newer than the latest snapshot", || -> Result<()> {
            let store = self.status(self.leader()?)?["store"].take();
            ensure!(store["reaches_revision"].as_i64() > store["newest_revision"].as_i64(), "{store}");
            Ok(())
        })
    }

    /// Waits until `e2d status` on some machine contains this text.
    pub fn wait_status_contains(&self, text: &str) -> Result<()> {
        wait_for(WAIT_TIMEOUT, &format!("the status of some node to contain {text:?}"), || -> Result<()> {
            let status: Vec<String> = self.all().filter_map(|n| self.status(n).ok()).map(|s| s.to_string()).collect();
            ensure!(status.iter().any(|status| status.contains(text)), "{}", status.join("\n"));
            Ok(())
        })
    }

    /// Waits until `e2d status` on a machine lists a wait with this reason code.
    pub fn wait_for_reason(&self, n: u8, code: &str) -> Result<()> {
        self.wait_for_reason_with(n, code, "")
    }

    /// As [`Self::wait_for_reason`], and that wait's message must contain `detail`.
    pub fn wait_for_reason_with(&self, n: u8, code: &str, detail: &str) -> Result<()> {
        wait_for(WAIT_TIMEOUT, &format!("n{n} to report {code} {detail}"), || -> Result<()> {
            let waiting = self.status(n)?["waiting"].take();
            let matches = |wait: &Value| wait["reason"] == code && wait["message"].to_string().contains(detail);
            ensure!(waiting.as_array().is_some_and(|waits| waits.iter().any(matches)), "n{n} reports {waiting}");
            Ok(())
        })
    }
}
