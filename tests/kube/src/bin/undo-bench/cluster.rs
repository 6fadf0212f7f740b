//! Runs and measures commands on a local control plane with one controller.

use crate::churn::BATCH;
use crate::memory::{self, Peaks};
use crate::objects;
use anyhow::{Context, Result, ensure};
use e2d_testkit::{LogGate, wait_for};
use e2d_tests_kube::Laptop;
use serde_json::Value;
use std::io::{BufWriter, Write as _};
use std::time::{Duration, Instant};

pub(crate) const TIMEOUT: Duration = Duration::from_mins(2);

pub(crate) struct Sample {
    pub(crate) seconds: f64,
    pub(crate) memory: Peaks,
    pub(crate) output: String,
    pub(crate) log: String,
}

pub(crate) struct Cluster {
    laptop: Laptop,
    /// Shell commands that point `kubectl`, `etcdctl` and `e2d` at the control plane.
    setup: String,
}

impl Cluster {
    pub(crate) fn start() -> Result<Self> {
        let laptop = Laptop::new("undo-bench")?;
        laptop.up(1)?;

        // etcdctl needs the socket in its working directory.
        let state_dir = laptop.state_dir();
        let data_dir = state_dir.disk(1).join("var/lib/etcd/data");
        let socket = e2d_etcd::socket::CLIENT;
        std::os::unix::fs::symlink(data_dir.join("e2d").join(socket), state_dir.0.with_file_name(socket))?;

        let setup = format!(
            "cd '{}/..'; unset ${{!E2D_@}}
            export KUBECONFIG='{}' KUBECACHEDIR=cache
            export ETCDCTL_ENDPOINTS=unix://{socket} ETCDCTL_COMMAND_TIMEOUT=1m
            export E2D_DATA_DIR='{data_dir}' E2D_SNAPSHOT_URL='file://{}/'",
            state_dir.0,
            state_dir.kubeconfig(),
            state_dir.backups(),
        );
        Ok(Self { laptop, setup })
    }

    pub(crate) fn stop(self) -> Result<()> {
        self.laptop.local(&["down"])?;
        self.laptop.passed(&LogGate::new())
    }

    /// Writes a file into the working directory of the commands.
    pub(crate) fn write(&self, name: &str, lines: impl Iterator<Item = String>) -> Result<()> {
        let path = self.laptop.state_dir().0.with_file_name(name);
        let mut file = BufWriter::new(fs_err::File::create(path)?);

        for line in lines {
            writeln!(file, "{line}")?;
        }
        Ok(file.flush()?)
    }

    pub(crate) fn shell(&self, script: &str) -> Result<String> {
        let [output, _] = self.laptop.shell(&format!("{}; {script}", self.setup))?;
        Ok(output)
    }

    /// Runs the operations in order, in transactions of [`BATCH`], or in any order with several `clients`.
    pub(crate) fn transact(&self, operations: impl Iterator<Item = String>, clients: u8) -> Result<()> {
        self.write("operations", operations)?;

        self.shell(&format!(
            "split --lines={BATCH} --suffix-length=4 operations batch-
            echo batch-* | xargs --max-procs={clients} --max-args=1 sh -c '(echo; cat $0; echo; echo) | etcdctl txn >/dev/null'
            rm operations batch-*"
        ))?;
        self.wait_for_backups()
    }

    /// `path` is a program's name or absolute path.
    pub(crate) fn measure(&self, path: &str, arguments: &str) -> Result<Sample> {
        let program = path.rsplit('/').next().unwrap_or(path);
        let script = format!("{}; exec '{path}' {arguments}", self.setup);
        let mut memory = Peaks::default();

        let started = Instant::now();
        let [output, log] = memory::track(program, &mut memory, || self.laptop.shell(&script))?;
        let seconds = started.elapsed().as_secs_f64();

        ensure!(memory.own > 0.0, "cannot read the memory use of {program}");
        Ok(Sample { seconds, memory, output, log })
    }

    pub(crate) fn etcdctl(&self, arguments: &str) -> Result<Value> {
        let output = self.shell(&format!("etcdctl --write-out=json {arguments}"))?;
        Ok(serde_json::from_str(&output)?)
    }

    /// Deletes a key and waits for the backups. Returns the last revision with the key, which the API would not tell.
    pub(crate) fn delete(&self, key: &str) -> Result<i64> {
        let reply = self.etcdctl(&format!("del {key}"))?;
        ensure!(reply["deleted"] == 1, "{key} does not exist");

        self.wait_for_backups()?;
        Ok(revision(&reply)? - 1)
    }

    pub(crate) fn wait_for_backups(&self) -> Result<()> {
        let current = revision(&self.etcdctl("get /")?)?;
        let probe = format!("e2d keys revision --revision {current}");

        wait_for(TIMEOUT, "the backups to catch up", || self.shell(&probe)).map(drop)
    }

    /// Lists the benchmark's objects in a namespace through the API, without their resource versions.
    pub(crate) fn config_maps(&self, namespace: &str) -> Result<Vec<Value>> {
        let output = self.shell(&format!("kubectl get --raw '{}'", objects::config_maps_url(namespace)))?;
        let mut list: Value = serde_json::from_str(&output)?;

        let items = list["items"].as_array_mut().context("the API server returned no list")?;
        for item in &mut *items {
            item["metadata"]["resourceVersion"] = Value::Null;
        }
        Ok(std::mem::take(items))
    }

    /// Checks that the API serves the same objects as before, including their UIDs and data.
    pub(crate) fn verify(&self, namespace: &str, before: &[Value]) -> Result<()> {
        let after = self.config_maps(namespace)?;
        ensure!(after.len() == before.len(), "{} of {} objects exist after the undo", after.len(), before.len());

        for (old, new) in before.iter().zip(&after) {
            ensure!(old == new, "{old} came back as {new}");
        }
        Ok(())
    }
}

fn revision(reply: &Value) -> Result<i64> {
    reply["header"]["revision"].as_i64().context("etcdctl printed no revision")
}
