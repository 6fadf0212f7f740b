//! Runs etcd unsupervised, as Go e2d or a standalone installation would.

use crate::cluster::Cluster;
use anyhow::Result;
use e2d_testkit::Process;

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
        let scheme = if self.pki.is_some() { "https" } else { "http" };
        let url = |n: u8, port: u16| format!("{scheme}://{}:{port}", self.network.node(n).address());
        let name = |n: u8| format!("{:016x}", u64::from(n).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let members: Vec<String> = self.all().map(|n| format!("{}={}", name(n), url(n, 2380))).collect();
        let mut running = Vec::new();
        for n in self.all() {
            let machine = self.machine(n);
            let mut etcd = self.network.node(n).command(machine.etcd.join("etcd"));
            etcd.args(["--name", &name(n), "--data-dir", machine.data_dir.as_str()])
                .args(["--listen-peer-urls", &url(n, 2380), "--initial-advertise-peer-urls", &url(n, 2380)])
                .args(["--listen-client-urls", &url(n, 2379), "--advertise-client-urls", &url(n, 2379)])
                .args(["--initial-cluster", &members.join(","), "--initial-cluster-token", "etcd-cluster"])
                .args(self.pki.iter().flat_map(|pki| pki.flags(&TLS_FILES, &format!("n{n}"))));
            running.push(Process::spawn(&format!("plain{n}"), &mut etcd, &self.dir.join(format!("plain{n}.log")))?);
        }
        Ok(running)
    }
}
