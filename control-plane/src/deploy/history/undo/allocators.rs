//! The API server's records of allocated cluster IPs and node ports. An undo writes them in the same transaction as their
//! Service, so that neither can be allocated twice.

use crate::deploy::history::Name;
use crate::deploy::history::etcd::Etcd;
use crate::deploy::history::protobuf::{MAGIC, Message};
use anyhow::{Context as _, Result};
use jiff::Timestamp;
use serde_json::json;
use std::net::IpAddr;
use std::ops::Range;

pub(super) const NODE_PORTS_KEY: &str = "/registry/ranges/servicenodeports";

/// A `RangeAllocation` object.
#[derive(Clone, Debug, Default)]
pub(super) struct NodePorts {
    pub(super) revision: i64,
    pub(super) range: Range<u64>,
    /// One bit per port, least significant byte first. The stored form has the reverse order.
    bitmap: Vec<u8>,
    envelope: Vec<u8>,
}

impl NodePorts {
    pub(super) async fn read(etcd: &Etcd) -> Result<Self> {
        let decoded = etcd.get(NODE_PORTS_KEY).await?.and_then(|stored| {
            let envelope = stored.value.strip_prefix(MAGIC)?;
            let body = Message(envelope).get(2);
            let (range, bitmap) = (body.get(2).text(), body.get(3).0.iter().rev().copied().collect());
            let (first, last) = range.split_once('-')?;
            let range = first.parse().ok()?..u64::from(last.parse::<u16>().ok()?) + 1;
            Some(Self { revision: stored.mod_revision, range, bitmap, envelope: envelope.into() })
        });
        decoded.with_context(|| format!("cannot decode the allocated node ports in {NODE_PORTS_KEY}"))
    }

    pub(super) fn is_free(&self, port: u64) -> bool {
        self.bit(port).is_some_and(|(index, mask)| self.bitmap.get(index).is_none_or(|byte| byte & mask == 0))
    }

    pub(super) fn allocate(&mut self, port: u64) {
        if let Some((index, mask)) = self.bit(port) {
            self.bitmap.resize(self.bitmap.len().max(index + 1), 0);
            self.bitmap[index] |= mask;
        }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let (envelope, bitmap): (_, Vec<u8>) = (Message(&self.envelope), self.bitmap.iter().rev().copied().collect());
        [MAGIC, &envelope.with(2, &envelope.get(2).with(3, &bitmap))].concat()
    }

    fn bit(&self, port: u64) -> Option<(usize, u8)> {
        let offset = self.range.contains(&port).then(|| port - self.range.start)?;
        Some(((offset / 8) as usize, 1 << (offset % 8)))
    }
}

pub(super) fn ip_name(address: IpAddr) -> Name {
    Name::global("ipaddresses", &address.to_string())
}

/// Returns a new `IPAddress` object. The past one is not restored, because the API server deletes one that is over a
/// minute old if it sees it before its Service.
pub(super) fn ip_address(address: IpAddr, service: &Name) -> Result<Vec<u8>> {
    let labels = json!({
        "ipaddress.kubernetes.io/ip-family": if address.is_ipv4() { "IPv4" } else { "IPv6" },
        "ipaddress.kubernetes.io/managed-by": "ipallocator.k8s.io",
    });
    let created = format!("{:.0}", Timestamp::now());
    Ok(serde_json::to_vec(&json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "IPAddress",
        "metadata": {"name": address, "uid": random_uid()?, "creationTimestamp": created, "labels": labels},
        "spec": {"parentRef": {"resource": "services", "namespace": service.namespace, "name": service.name}},
    }))?)
}

pub(super) fn random_uid() -> Result<String> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).ok().context("the random number generator failed")?;
    Ok([0..4, 4..6, 6..8, 8..10, 10..16].map(|range| hex::encode(&bytes[range])).join("-"))
}
