//! The addresses of Nodes, indexed by name and by address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The data of the `node` zones.
#[derive(Debug, Default)]
pub struct Nodes {
    /// Keys have their labels reversed, which sorts the names under one domain together.
    by_name: BTreeMap<String, Vec<IpAddr>>,
    by_address: BTreeSet<(IpAddr, String)>,
    pub(crate) is_stale: bool,
}

impl Nodes {
    /// Adds a Node or replaces its addresses. As in Kubernetes, `name` is lowercase and may contain dots.
    pub fn set(&mut self, name: &str, mut addresses: Vec<IpAddr>) {
        self.remove(name);
        addresses.sort_unstable();
        addresses.dedup();
        self.by_address.extend(addresses.iter().map(|address| (*address, name.to_owned())));
        self.by_name.insert(key(name), addresses);
    }

    /// Removes a Node, if it exists.
    pub fn remove(&mut self, name: &str) {
        for address in self.by_name.remove(&key(name)).unwrap_or_default() {
            self.by_address.remove(&(address, name.to_owned()));
        }
    }

    /// Makes unknown names SERVFAIL from now on, because another server may know newer Nodes.
    pub fn mark_stale(&mut self) {
        self.is_stale = true;
    }

    /// The number of Nodes.
    #[must_use]
    pub fn count(&self) -> usize {
        self.by_name.len()
    }

    /// Returns `None` if the name does not exist. A parent of a dotted name exists without addresses (RFC 8020).
    pub(crate) fn addresses(&self, name: &str) -> Option<&[IpAddr]> {
        let key = key(name);
        let (next, addresses) = self.by_name.range::<String, _>(&key..).next()?;
        Some(if next.strip_prefix(&key)?.is_empty() { addresses } else { &[] })
    }

    /// Returns the names of the Nodes with this address. There are several while the Node of a replaced instance still
    /// exists.
    pub(crate) fn names(&self, address: IpAddr) -> impl Iterator<Item = &str> {
        let entries = self.by_address.range((address, String::new())..);
        entries.take_while(move |(other, _)| *other == address).map(|(_, name)| name.as_str())
    }
}

fn key(name: &str) -> String {
    name.rsplit('.').flat_map(|label| [label, "."]).collect()
}
