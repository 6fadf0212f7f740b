//! An unauthenticated client that sends random traffic and probes etcd's ports.

use crate::capture::GOSSIP_PORT;
use crate::cluster::Cluster;
use anyhow::{Context as _, Result};
use e2d_testkit::Network;
use std::io::Write as _;
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::process::Stdio;
use std::time::{Duration, Instant};

/// The largest possible UDP payload over IPv4, in bytes.
const MAX_DATAGRAM: usize = 65_507;
/// How many TCP connections are held open, each with an unfinished oversized message.
const CONNECTIONS: usize = 200;

impl Cluster {
    /// Sends random data of every size to the gossip ports over UDP and TCP for this long. Returns the number of
    /// datagrams sent.
    pub fn send_garbage(&self, duration: Duration) -> Result<usize> {
        let targets: Vec<SocketAddr> =
            self.all().map(|n| (self.network.node(n).address(), GOSSIP_PORT).into()).collect();
        let hub = self.network.node(Network::HUB);
        hub.inside(|| -> Result<usize> {
            let socket = UdpSocket::bind("0.0.0.0:0")?;
            let mut noise = noise(MAX_DATAGRAM * 2);
            let (mut sent, mut streams, end) = (0, Vec::new(), Instant::now() + duration);
            while Instant::now() < end {
                for target in &targets {
                    let length = (sent * 7919) % (MAX_DATAGRAM + 1);
                    let from = sent % MAX_DATAGRAM;
                    // A full send buffer is not a test failure.
                    let _ = socket.send_to(&noise[from..from + length], target);
                    sent += 1;
                    if streams.len() < CONNECTIONS
                        && let Ok(mut stream) = TcpStream::connect_timeout(target, Duration::from_millis(200))
                    {
                        stream.set_write_timeout(Some(Duration::from_millis(50)))?;
                        // Start with a length prefix that announces an impossibly large message.
                        noise[..8].fill(0xff);
                        let _ = stream.write_all(&noise);
                        streams.push(stream);
                    }
                }
                std::thread::yield_now();
            }
            Ok(sent)
        })?
    }

    /// Returns the resident memory of a machine's e2d, in kB.
    pub fn memory_kb(&mut self, n: u8) -> Result<u64> {
        let pid = self.e2d(n)?.pid();
        let status = fs_err::read_to_string(format!("/proc/{pid}/status"))?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).context("no VmRSS")?;
        Ok(line.trim().trim_end_matches(" kB").parse()?)
    }

    /// Returns whether a machine's port completes a TLS handshake with this client certificate, or without one.
    pub fn accepts_tls_client(&self, n: u8, port: u16, certificate: Option<(&str, &str)>) -> Result<bool> {
        let mut openssl = self.network.node(Network::HUB).command("openssl");
        let to = format!("{}:{port}", self.network.node(n).address());
        let ca_cert = self.dir.join("pki/ca.crt");
        // With TLS 1.2, the server verifies the client before the handshake completes.
        openssl.args(["s_client", "-connect", &to, "-tls1_2", "-verify_return_error", "-CAfile", ca_cert.as_str()]);
        if let Some((cert, key)) = certificate {
            openssl.args(["-cert", self.dir.join(cert).as_str(), "-key", self.dir.join(key).as_str()]);
        }
        Ok(openssl.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status()?.success())
    }
}

/// Returns pseudo-random bytes that are the same in every run.
fn noise(length: usize) -> Vec<u8> {
    let mut state: u64 = 0x9e37_79b9_7f4a_7c15;
    let mut next = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        (state >> 32) as u8
    };
    (0..length).map(|_| next()).collect()
}
