//! An isolated network of namespaces, with partitions on demand.
//!
//! Each machine is a [`Namespace`] at `10.77.0.N/24`, connected by a veth pair to a bridge in a separate hub namespace.
//! Nothing is ever created in the host's namespace, so several networks can use the same addresses at once.
//!
//! A cut link drops packets silently: connections stall instead of being refused.

use crate::NetworkError;
use crate::namespace::{Namespace, sweep};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, PoisonError};

/// A rule that drops packets from one machine to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Cut {
    to: u8,
    from: u8,
    /// The TCP and UDP destination port. `None` drops all packets.
    port: Option<u16>,
}

/// A hub and machines numbered from 1. Dropping it deletes their namespaces.
#[derive(Debug)]
pub struct Network {
    // Fields are dropped in order, and the machines must be deleted before the hub.
    machines: Vec<Namespace>,
    hub: Namespace,
    cuts: Mutex<BTreeSet<Cut>>,
    id: u32,
}

impl Network {
    /// The hub's number, for methods that take a machine number. Its address is `10.77.0.254`.
    pub const HUB: u8 = 254;

    /// Creates a hub and 1 to 100 machines, all connected. Requires root and `ip`. On error, removes any namespaces
    /// that it created.
    pub fn new(machines: u8) -> Result<Self, NetworkError> {
        static NETWORKS: AtomicU32 = AtomicU32::new(1);
        if !(1..=100).contains(&machines) {
            return Err(NetworkError::Size(machines));
        }
        if !rustix::process::geteuid().is_root() {
            return Err(NetworkError::NotRoot);
        }
        sweep();
        let network = NETWORKS.fetch_add(1, Ordering::Relaxed);
        let hub = Namespace::new(&format!("{network}-hub"), address(Self::HUB))?;
        // By default a bridge takes the lowest MAC address of its ports. Removing that machine would then cut the
        // others off from the hub until their ARP entries expire.
        hub.ip(&["link", "add", "wire", "address", "02:00:00:00:00:01", "type", "bridge"])?;
        hub.ip(&["link", "set", "wire", "up"])?;
        hub.ip(&["addr", "add", &format!("{}/24", hub.address()), "dev", "wire"])?;
        let mut all = Self { machines: Vec::new(), hub, cuts: Mutex::default(), id: network };
        for number in 1..=machines {
            let machine = all.attach(number)?;
            all.machines.push(machine);
        }
        Ok(all)
    }

    /// Connects another machine at `10.77.0.number`, which must be unused. The caller owns it: dropping it removes it,
    /// and [`Network::node`] and the `cut` methods do not accept its number.
    pub fn attach(&self, number: u8) -> Result<Namespace, NetworkError> {
        let machine = Namespace::new(&format!("{}-n{number}", self.id), address(number))?;
        let veth = format!("n{number}");
        // Create the veth pair in the hub with its peer directly in the machine, so neither end is ever in the host's
        // namespace.
        self.hub.ip(&["link", "add", &veth, "type", "veth", "peer", "name", "eth0", "netns", machine.name()])?;
        self.hub.ip(&["link", "set", &veth, "master", "wire", "up"])?;
        machine.ip(&["addr", "add", &format!("{}/24", machine.address()), "dev", "eth0"])?;
        machine.ip(&["link", "set", "eth0", "up"])?;
        machine.ip(&["route", "add", "default", "via", &self.hub.address().to_string()])?;
        Ok(machine)
    }

    /// Returns machine `number`, counting from 1. [`Network::HUB`] selects the hub, where the caller can run clients
    /// and backup stores.
    ///
    /// # Panics
    ///
    /// If there is no such machine.
    #[must_use]
    pub fn node(&self, number: u8) -> &Namespace {
        if number == Self::HUB { &self.hub } else { &self.machines[usize::from(number) - 1] }
    }

    /// Drops all packets between two machines.
    pub fn cut(&self, a: u8, b: u8) -> Result<(), NetworkError> {
        self.update_cuts(|cuts| cuts.extend([Cut { to: a, from: b, port: None }, Cut { to: b, from: a, port: None }]))
    }

    /// Drops all packets from one machine to another, leaving the reverse direction open.
    pub fn cut_one_way(&self, from: u8, to: u8) -> Result<(), NetworkError> {
        self.update_cuts(|cuts| cuts.extend([Cut { to, from, port: None }]))
    }

    /// Drops packets to TCP or UDP `port` between two machines, in both directions.
    pub fn cut_port(&self, a: u8, b: u8, port: u16) -> Result<(), NetworkError> {
        let port = Some(port);
        self.update_cuts(|cuts| cuts.extend([Cut { to: a, from: b, port }, Cut { to: b, from: a, port }]))
    }

    /// Drops packets from one machine to TCP or UDP `port` on another.
    pub fn cut_port_one_way(&self, from: u8, to: u8, port: u16) -> Result<(), NetworkError> {
        self.update_cuts(|cuts| cuts.extend([Cut { to, from, port: Some(port) }]))
    }

    /// Partitions a machine from all other machines. The hub can still reach it, so that a test can observe it.
    pub fn isolate(&self, number: u8) -> Result<(), NetworkError> {
        let others = (1..).take(self.machines.len()).filter(|other| *other != number);
        let both = others.flat_map(|other| {
            [Cut { to: number, from: other, port: None }, Cut { to: other, from: number, port: None }]
        });
        self.update_cuts(|cuts| cuts.extend(both))
    }

    /// Removes all cuts between two machines, in both directions and on all ports.
    pub fn heal(&self, a: u8, b: u8) -> Result<(), NetworkError> {
        self.update_cuts(|cuts| cuts.retain(|cut| (cut.to, cut.from) != (a, b) && (cut.to, cut.from) != (b, a)))
    }

    /// Removes all cuts.
    pub fn heal_all(&self) -> Result<(), NetworkError> {
        self.update_cuts(BTreeSet::clear)
    }

    /// Modifies the set of cuts, and updates the nftables rules of the affected machines.
    fn update_cuts(&self, change: impl FnOnce(&mut BTreeSet<Cut>)) -> Result<(), NetworkError> {
        let mut cuts = self.cuts.lock().unwrap_or_else(PoisonError::into_inner);
        let before = cuts.clone();
        change(&mut cuts);
        let touched: BTreeSet<u8> = before.symmetric_difference(&cuts).map(|cut| cut.to).collect();
        touched.into_iter().try_for_each(|number| self.node(number).apply_ruleset(&ruleset(number, &cuts)))
    }
}

fn address(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, number)
}

/// Returns the nftables script that replaces all rules of machine `to`.
///
/// Packets are dropped at the receiver, so the sender gets no error.
fn ruleset(to: u8, cuts: &BTreeSet<Cut>) -> String {
    let mut rules = String::new();
    for cut in cuts.iter().filter(|cut| cut.to == to) {
        let from = address(cut.from);
        // Writing into a string cannot fail.
        let _ = match cut.port {
            None => writeln!(rules, "ip saddr {from} drop"),
            Some(port) => writeln!(rules, "ip saddr {from} meta l4proto {{ tcp, udp }} th dport {port} drop"),
        };
    }
    let chain = format!("chain arriving {{ type filter hook input priority 0; policy accept;\n{rules}}}");
    format!("table inet e2d\ndelete table inet e2d\ntable inet e2d {{\n{chain}\n}}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ruleset_drops_only_cut_inbound_traffic() {
        let cuts = BTreeSet::from([
            Cut { to: 1, from: 2, port: None },
            Cut { to: 1, from: Network::HUB, port: Some(2380) },
            Cut { to: 2, from: 1, port: None },
        ]);
        let rules = ruleset(1, &cuts);
        let drops: Vec<&str> = rules.lines().filter(|line| line.ends_with("drop")).collect();
        let from_hub = "ip saddr 10.77.0.254 meta l4proto { tcp, udp } th dport 2380 drop";
        assert_eq!(drops, ["ip saddr 10.77.0.2 drop", from_hub]);
        assert!(!ruleset(3, &cuts).contains("drop"));
    }
}
