//! Injects machine faults other than power loss.

use crate::cluster::Cluster;
use crate::etcd_processes::{etcd_pids, signal};
use anyhow::Result;
use e2d_testkit::Signal;
use std::io::{self, Write as _};
use std::net::TcpStream;
use std::time::Duration;

impl Cluster {
    /// Suspends a machine's e2d and etcd with SIGSTOP. They keep their sockets and locks.
    pub fn freeze(&mut self, n: u8) -> Result<()> {
        self.e2d(n)?.freeze()?;
        signal(&etcd_pids(self.data_dir(n))?, Signal::STOP);
        Ok(())
    }

    /// Resumes a frozen machine.
    pub fn thaw(&mut self, n: u8) -> Result<()> {
        signal(&etcd_pids(self.data_dir(n))?, Signal::CONT);
        self.e2d(n)?.thaw()
    }

    /// Partitions the leader from the other members, and sends it `count` puts of `failed/N`. The puts enter its raft
    /// log, but can never commit.
    pub fn strand_leader(&self, leader: u8, count: usize) -> Result<()> {
        let node = self.network.node(leader);
        let address = (node.address(), 2379);
        // The leader steps down within two seconds of the partition, so the connections are opened first.
        let connections =
            node.inside(|| (0..count).map(|_| TcpStream::connect(address)).collect::<io::Result<Vec<_>>>())??;
        self.all().filter(|n| *n != leader).try_for_each(|n| self.network.cut(leader, n))?;
        for (index, mut connection) in connections.iter().enumerate() {
            // These are the base64 encodings of `failed/0` to `failed/9`.
            let body = format!(r#"{{"key": "ZmFpbGVkLz{}=", "value": "eA=="}}"#, char::from(b"AEIMQUYcgk"[index % 10]));
            write!(
                connection,
                "POST /v3/kv/put HTTP/1.1\r\nHost: etcd\r\nContent-Length: {}\r\n\r\n{body}",
                body.len()
            )?;
        }
        self.sleep(Duration::from_secs(2));
        Ok(())
    }

    /// Lets a fault last for a fixed time. This is part of the scenario, and not a way to wait for a condition.
    pub fn sleep(&self, duration: Duration) {
        std::thread::sleep(duration);
    }
}
