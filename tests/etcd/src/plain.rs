//! Runs etcd unsupervised, as Go e2d or a standalone installation would.

use crate::cluster::Cluster;
use anyhow::Result;
use e2d_testkit::Process;
use std::process::Command;

const TLS_FILES: [(&str, &str); 6] = [
    ("--trusted-ca-file", "ca.crt"),
    ("--cert-file", "server.crt"),
    ("--key-file", "server.key"),
    ("--peer-trusted-ca-file", "ca.crt"),
    ("--peer-cert-file", "peer.crt"),
    ("--peer-key-file", "peer.key"),
];

impl Cluster {
    /// Starts plain etcd on every machine as one static cluster, with the member names, token and certificates that Go
    /// e2d would use. The logs go to the same directory as e2d's.
    pub fn start_plain(&self) -> Result<Vec<Process>> {
        self.all().map(|n| self.spawn(&format!("plain{n}"), &mut self.plain_command(n))).collect()
    }

    pub(crate) fn spawn(&self, name: &str, command: &mut Command) -> Result<Process> {
        Process::spawn(name, command, &self.dir.join(format!("{name}.log")))
    }

    pub(crate) fn plain_command(&self, n: u8) -> Command {
        let mut etcd = self.network.node(n).command(self.machine(n).etcd.join("etcd"));
        etcd.args(self.plain_identity(n));
        etcd.args(["--listen-peer-urls", &self.url(n, 2380)]);
        etcd.args(["--listen-client-urls", &self.url(n, 2379), "--advertise-client-urls", &self.url(n, 2379)]);
        if let Some(pki) = &self.pki {
            etcd.args(pki.flags(&TLS_FILES, &format!("n{n}")));
        }
        etcd
    }

    /// Returns the flags that etcd shares with `etcdutl snapshot restore`. They determine the member and cluster IDs.
    pub(crate) fn plain_identity(&self, n: u8) -> Vec<String> {
        let name = |n: u8| format!("{:016x}", u64::from(n).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let members: Vec<String> = self.all().map(|n| format!("{}={}", name(n), self.url(n, 2380))).collect();

        let flags = [
            ["--name", &name(n)],
            ["--data-dir", self.data_dir(n).as_str()],
            ["--initial-advertise-peer-urls", &self.url(n, 2380)],
            ["--initial-cluster", &members.join(",")],
            ["--initial-cluster-token", "etcd-cluster"],
        ];
        flags.into_iter().flatten().map(str::to_owned).collect()
    }

    pub(crate) fn url(&self, n: u8, port: u16) -> String {
        let scheme = if self.pki.is_some() { "https" } else { "http" };
        format!("{scheme}://{}:{port}", self.network.node(n).address())
    }
}
