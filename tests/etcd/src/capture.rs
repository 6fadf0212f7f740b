//! Records gossip traffic at the network hub, and replays it with the original sender addresses.

use crate::cluster::Cluster;
use anyhow::{Context as _, Result};
use e2d_testkit::Network;
use rustix::net::sockopt::{Timeout, set_socket_timeout};
use rustix::net::{AddressFamily, Protocol, RecvFlags, SendFlags, SocketFlags, SocketType, ipproto};
use rustix::net::{recv, sendto, socket_with};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::net::{Ipv4Addr, SocketAddrV4, TcpStream};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

pub(crate) const GOSSIP_PORT: u16 = 7980;
const METRICS_PORT: u16 = 7982;
/// Selects all protocols, in network byte order. With a specific protocol, the bridge would consume the packets before
/// the socket sees them.
const ETH_P_ALL: u32 = 0x0300;
const TCP: u8 = 6;
const UDP: u8 = 17;
const IP_HEADER: usize = 20;
const UDP_HEADER: usize = 8;
const SYN: u8 = 2;
/// Bounds the time spent connecting to a machine that is off.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(200);

/// Captured gossip traffic.
#[derive(Debug, Default)]
pub struct Capture {
    /// The distinct datagrams, each with its IP and UDP headers.
    pub datagrams: Vec<Vec<u8>>,
    /// The client's side of each TCP connection to a gossip port, keyed by server and client address.
    pub streams: BTreeMap<(Ipv4Addr, ClientAddr), CapturedStream>,
}

/// The IP address and port of a TCP client.
type ClientAddr = (Ipv4Addr, u16);

/// The bytes that a client sent on one TCP connection.
#[derive(Debug, Default)]
pub struct CapturedStream {
    /// The TCP sequence number of the stream's first byte (RFC 9293).
    start: u32,
    /// TCP payloads by offset from the first byte, which deduplicates retransmissions.
    payloads: BTreeMap<u32, Vec<u8>>,
}

impl CapturedStream {
    fn bytes(&self) -> Vec<u8> {
        self.payloads.values().flatten().copied().collect()
    }
}

impl Capture {
    /// Returns whether this text appears unencrypted anywhere in the capture.
    #[must_use]
    pub fn contains_plaintext(&self, text: &str) -> bool {
        let streams = self.streams.values().map(CapturedStream::bytes);
        let mut all = self.datagrams.iter().cloned().chain(streams);
        all.any(|bytes| bytes.windows(text.len()).any(|window| window == text.as_bytes()))
    }

    /// Adds a gossip packet. Returns `None` if it is truncated.
    fn add_packet(&mut self, packet: &[u8]) -> Option<()> {
        let short = |at: usize| Some(u16::from_be_bytes(packet.get(at..at + 2)?.try_into().ok()?));
        let address = |at: usize| Some(Ipv4Addr::from(<[u8; 4]>::try_from(packet.get(at..at + 4)?).ok()?));
        if packet[9] == UDP {
            self.datagrams.push(packet.to_vec());
        } else {
            let number = u32::from_be_bytes(packet.get(IP_HEADER + 4..IP_HEADER + 8)?.try_into().ok()?);
            let stream = self.streams.entry((address(16)?, (address(12)?, short(IP_HEADER)?))).or_default();
            if packet.get(IP_HEADER + 13)? & SYN != 0 {
                stream.start = number.wrapping_add(1);
            }
            let header = usize::from(packet[IP_HEADER + 12] >> 4) * 4;
            let payload = packet.get(IP_HEADER + header..usize::from(short(2)?))?;
            if !payload.is_empty() {
                stream.payloads.insert(number.wrapping_sub(stream.start), payload.to_vec());
            }
        }
        Some(())
    }
}

/// A packet capture that runs until it is stopped.
#[derive(Debug)]
pub struct Recorder {
    stop: Arc<AtomicBool>,
    thread: JoinHandle<Result<Capture>>,
}

impl Recorder {
    pub fn stop(self) -> Result<Capture> {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.join().map_err(|_| anyhow::anyhow!("the recorder panicked"))?
    }
}

fn record(stop: &AtomicBool) -> Result<Capture> {
    let protocol = NonZeroU32::new(ETH_P_ALL).map(Protocol::from_raw);
    let wire = socket_with(AddressFamily::PACKET, SocketType::DGRAM, SocketFlags::CLOEXEC, protocol)?;
    set_socket_timeout(&wire, Timeout::Recv, Some(Duration::from_millis(100)))?;
    let (mut seen, mut capture) = (BTreeSet::new(), Capture::default());
    let mut buffer = vec![0; 65_536];
    while !stop.load(Ordering::Relaxed) {
        // An error is the receive timeout, which lets the loop check whether to stop.
        let Ok((_, length)) = recv(&wire, buffer.as_mut_slice(), RecvFlags::empty()) else { continue };
        let packet = &buffer[..length.min(buffer.len())];
        // Each packet crosses two ports of the bridge, so it is seen twice.
        if is_gossip(packet) && seen.insert(packet.to_vec()) {
            capture.add_packet(packet);
        }
    }
    Ok(capture)
}

impl Cluster {
    /// Starts capturing gossip traffic.
    #[must_use]
    pub fn capture_gossip(&self) -> Recorder {
        let (network, stop) = (self.network.clone(), Arc::new(AtomicBool::new(false)));
        let should_stop = stop.clone();
        let thread = std::thread::spawn(move || network.node(Network::HUB).inside(|| record(&should_stop))?);
        Recorder { stop, thread }
    }

    /// Resends every captured datagram with its original source and destination addresses.
    pub fn replay_datagrams(&self, capture: &Capture) -> Result<()> {
        let hub = self.network.node(Network::HUB);
        hub.inside(|| -> Result<()> {
            let raw = socket_with(AddressFamily::INET, SocketType::RAW, SocketFlags::CLOEXEC, Some(ipproto::RAW))?;
            for packet in &capture.datagrams {
                let mut packet = packet.clone();
                // Between interfaces of one host, the captured UDP checksum is incomplete. Zero means that there is no
                // checksum.
                packet[IP_HEADER + 6..IP_HEADER + UDP_HEADER].fill(0);
                let to = Ipv4Addr::new(packet[16], packet[17], packet[18], packet[19]);
                sendto(&raw, &packet, SendFlags::empty(), &SocketAddrV4::new(to, 0))
                    .context("cannot replay a captured datagram")?;
            }
            Ok(())
        })?
    }

    /// Resends each captured TCP stream to its original destination. Returns how many connections were accepted.
    pub fn replay_streams(&self, capture: &Capture) -> Result<usize> {
        let hub = self.network.node(Network::HUB);
        hub.inside(|| -> Result<usize> {
            let mut accepted = 0;
            for ((to, _), stream) in &capture.streams {
                let Ok(mut connection) = TcpStream::connect_timeout(&(*to, GOSSIP_PORT).into(), CONNECT_TIMEOUT) else {
                    continue;
                };
                connection.write_all(&stream.bytes())?;
                accepted += 1;
            }
            Ok(accepted)
        })?
    }

    /// Returns how many gossip packets a machine's e2d has rejected as replays since it started.
    pub fn rejected_replays(&self, n: u8) -> Result<usize> {
        let answer = self.network.node(n).inside(|| -> Result<String> {
            let mut connection = TcpStream::connect((Ipv4Addr::LOCALHOST, METRICS_PORT))?;
            connection.write_all(b"GET /metrics HTTP/1.1\r\nHost: e2d\r\nConnection: close\r\n\r\n")?;
            Ok(std::io::read_to_string(connection)?)
        })??;
        let total =
            answer.lines().find_map(|line| line.strip_prefix("e2d_gossip_rejected_total{reason=\"replayed\"} "));
        Ok(total.context("no such metric")?.trim_end_matches(".0").parse()?)
    }
}

/// Returns whether this is an IPv4 TCP or UDP packet to the gossip port.
fn is_gossip(packet: &[u8]) -> bool {
    packet.len() >= IP_HEADER + UDP_HEADER
        && packet[0] == 0x45
        && [TCP, UDP].contains(&packet[9])
        && packet[IP_HEADER + 2..IP_HEADER + 4] == GOSSIP_PORT.to_be_bytes()
}
