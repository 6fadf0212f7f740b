//! Queries and assertions that use `etcdctl` and `e2d status`.

use crate::WAIT_TIMEOUT;
use crate::cluster::Cluster;
use anyhow::{Context as _, Result, bail, ensure};
use camino::Utf8Path;
use e2d_testkit::{Network, Parts, run_command, wait_for, wait_for_json};
use serde_json::Value;
use std::collections::BTreeSet;

impl Cluster {
    pub(crate) fn endpoints(&self) -> Vec<String> {
        self.all().map(|n| self.url(n, 2379)).collect()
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
            command.args(pki.etcdctl_flags("n1"));
        }
        if let Some(file) = input {
            command.stdin(std::fs::File::open(file)?);
        }
        run_command(command.args(args))
    }

    /// Writes this many keys of one megabyte each, without recording them in the write history.
    pub fn write_bulk(&self, megabytes: u32) -> Result<()> {
        self.write_values(megabytes, || vec![b'x'; 1 << 20])
    }

    /// Like [`Self::write_bulk`], with values that do not compress.
    pub fn write_noise(&self, megabytes: u32) -> Result<()> {
        self.write_values(megabytes, || rand::random_iter().take(1 << 20).collect())
    }

    fn write_values(&self, count: u32, value: impl Fn() -> Vec<u8>) -> Result<()> {
        let file = self.dir.join("bulk");
        for n in 0..count {
            fs_err::write(&file, value())?;
            wait_for(WAIT_TIMEOUT, "a large write", || {
                self.etcdctl_from(&["put", &format!("bulk/{n}"), "--command-timeout", "5s"], Some(&file))
            })?;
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

    /// Waits until the cluster is healthy, and checks that its voters are still `members`.
    pub fn wait_same_members(&mut self, members: &BTreeSet<u64>, what: &str) -> Result<()> {
        let voters = self.wait_healthy(what)?;
        ensure!(voters == *members, "the members changed {what}: {voters:x?}, and were {members:x?}");
        Ok(())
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
                let members = status["members"].as_array().map_or_default(Vec::as_slice);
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

    /// Waits until a node's status satisfies `wanted`, and returns that status.
    pub fn wait_status(&self, n: u8, what: &str, wanted: impl FnMut(&Value) -> bool) -> Result<Value> {
        wait_for_json(WAIT_TIMEOUT, &format!("n{n}: {what}"), || self.status(n), wanted)
    }

    /// Returns the output of `e2d status` with these additional arguments.
    pub fn status_text(&self, n: u8, more: &[&str]) -> Result<String> {
        self.run_e2d(n, &[&["status"], more].concat())
    }

    /// Runs an e2d command on a machine, and returns its stdout.
    pub fn run_e2d(&self, n: u8, args: &[&str]) -> Result<String> {
        let mut command = self.command_in_mount_ns(n, &Parts::e2d()?);
        let output = command.args(args).args(["--data-dir", self.data_dir(n).as_str()]).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Waits until the store has a snapshot. An earlier write may be in that snapshot, and then gets no delta.
    pub fn wait_for_first_snapshot(&self) -> Result<()> {
        wait_for(WAIT_TIMEOUT, "the first snapshot", || self.latest_snapshot()).map(drop)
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
        let matches = |wait: &Value| wait["reason"] == code && wait["message"].to_string().contains(detail);
        let is_listed = |status: &Value| status["waiting"].as_array().is_some_and(|waits| waits.iter().any(matches));
        self.wait_status(n, &format!("the wait {code} {detail}"), is_listed).map(drop)
    }
}
