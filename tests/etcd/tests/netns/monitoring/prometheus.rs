//! Runs Prometheus on a test cluster's network.

use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{NamespaceHandle, Network, Parts, Process, copy, run_command, wait_for};
use e2d_tests_etcd::{Cluster, WAIT_TIMEOUT};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;

const ADDRESS: &str = "127.0.0.1:9090";

pub(super) struct Prometheus {
    process: Process,
    namespace: NamespaceHandle,
}

impl Prometheus {
    /// Installs the `shipped` directory as `docs/e2d/monitoring.md` describes. Only the global intervals are shortened.
    pub(super) fn start(cluster: &Cluster, shipped: &Utf8Path) -> Result<Self> {
        let directory = cluster.dir().join("prometheus");
        copy(shipped, &directory)?;
        let config = directory.join("prometheus.yml");
        fs_err::write(&config, fs_err::read_to_string(&config)?.replace("_interval: 15s", "_interval: 2s"))?;
        for (from, to) in [("ca.crt", "e2d-ca.crt"), ("n1/client.crt", "e2d.crt"), ("n1/client.key", "e2d.key")] {
            fs_err::copy(cluster.dir().join("pki").join(from), directory.join(to))?;
        }
        let targets: Vec<_> = cluster.all().map(|n| format!("{}:7982", cluster.network().node(n).address())).collect();
        let groups = json!([{"targets": targets, "labels": {"cluster": "test"}}]);
        promtool(&["check", "config", config.as_str()])?;
        fs_err::write(directory.join("e2d.targets.yml"), groups.to_string())?;

        let hub = cluster.network().node(Network::HUB);
        let mut command = hub.command(Parts::locate()?.binary("prometheus")?);
        command.args(["--config.file", config.as_str(), "--web.listen-address", ADDRESS]);
        command.arg("--storage.tsdb.path").arg(directory.join("data"));
        let process = Process::spawn("prometheus", &mut command, &directory.join("output"))?;
        Ok(Self { process, namespace: hub.handle()? })
    }

    /// Waits until the PromQL query returns a value other than NaN.
    pub(super) fn wait_for(&self, query: &str) -> Result<()> {
        wait_for(WAIT_TIMEOUT, query, || -> Result<()> {
            let reply = std::thread::scope(|scope| scope.spawn(|| self.query(query)).join());
            let reply = reply.ok().context("the query panicked")??;
            let series = reply["data"]["result"].as_array().with_context(|| reply.to_string())?;
            ensure!(series.iter().any(|series| series["value"][1] != "NaN"), "no data: {reply}");
            Ok(())
        })
        .with_context(|| format!("last log line of Prometheus: {}", self.process.last_line()))
    }

    /// Moves the calling thread into the server's network namespace, and runs an instant query.
    fn query(&self, query: &str) -> Result<Value> {
        self.namespace.enter()?;
        let mut encoded = String::new();
        query.bytes().try_for_each(|byte| write!(encoded, "%{byte:02X}"))?;
        let mut stream = TcpStream::connect(ADDRESS)?;
        stream.set_read_timeout(Some(WAIT_TIMEOUT))?;
        write!(stream, "GET /api/v1/query?query={encoded} HTTP/1.0\r\n\r\n")?;
        let mut response = String::new();
        stream.read_to_string(&mut response)?;
        let (_, body) = response.split_once("\r\n\r\n").context("the response has no body")?;
        serde_json::from_str(body).with_context(|| body.to_owned())
    }
}

pub(super) fn promtool(arguments: &[&str]) -> Result<()> {
    let binary = Parts::locate()?.binary("prometheus")?.with_file_name("promtool");
    run_command(Command::new(binary).args(arguments)).map(drop)
}
