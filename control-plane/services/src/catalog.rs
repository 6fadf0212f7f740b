//! The healthy instances of each service, as a pure function of the gossip state.

use crate::announcement::Announcement;
use e2d_gossip::{Item, PeerStatus, State};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

/// The services that live advertisers announce.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Catalog {
    services: BTreeMap<String, Vec<SocketAddr>>,
    is_synced: bool,
}

impl Catalog {
    /// Gossip keeps a dead peer's items for minutes, so an item counts only while the process that published it is up.
    pub(crate) fn new(peers: &[PeerStatus], items: &[Item], is_synced: bool) -> Self {
        let live = peers.iter().filter(|status| status.state != State::Down).map(|status| status.peer);
        let addresses: BTreeMap<_, _> = live.map(|peer| ((peer.node, peer.boot), peer.addr.ip())).collect();
        let mut services = BTreeMap::<_, Vec<_>>::new();
        for item in items.iter().filter(|item| item.topic == Announcement::TOPIC) {
            let Some(&ip) = addresses.get(&(item.origin, item.boot)).filter(|ip| is_unicast(**ip)) else { continue };
            for instance in Announcement::decode(&item.body).unwrap_or_default().0 {
                let address = SocketAddr::new(ip, instance.port.get());
                services.entry(instance.name.0).or_default().extend(instance.is_healthy.then_some(address));
            }
        }
        for instances in services.values_mut() {
            instances.sort_unstable();
            instances.dedup();
        }
        Self { services, is_synced }
    }

    /// Returns each announced service with its healthy instances, which may be none.
    pub fn services(&self) -> impl Iterator<Item = (&str, &[SocketAddr])> {
        self.services.iter().map(|(name, instances)| (name.as_str(), instances.as_slice()))
    }

    /// Returns `false` while this member is cut off from the pool or has just joined: a missing service may exist.
    #[must_use]
    pub fn is_synced(&self) -> bool {
        self.is_synced
    }
}

/// Returns whether an address can identify one machine.
#[must_use]
pub fn is_unicast(ip: IpAddr) -> bool {
    !ip.is_unspecified() && !ip.is_multicast() && ip != IpAddr::from([255; 4])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::announcement::Instance;
    use crate::service::Name;
    use e2d_core::base::id::{BootId, NodeId};
    use e2d_core::base::time::Moment;
    use e2d_gossip::Peer;

    fn advertiser(host: u8, state: State, name: &str, is_healthy: bool) -> (PeerStatus, Item) {
        let peer = Peer { node: NodeId(host.into()), boot: BootId(1), addr: ([10, 0, 0, host], 7986).into() };
        let instance = Instance { name: Name(name.into()), port: 80.try_into().unwrap(), is_healthy };
        let body = Announcement(vec![instance; 2]).encode().into();
        (
            PeerStatus { peer, state, since: Moment::default(), last_heard: None },
            Item { origin: peer.node, boot: peer.boot, topic: Announcement::TOPIC, counter: 1, body, direct: true },
        )
    }

    #[test]
    fn only_valid_healthy_instances_of_live_processes_are_listed() {
        let (mut peers, mut items): (Vec<_>, Vec<_>) = [
            advertiser(9, State::Alive, "restarted", true),
            advertiser(8, State::Alive, "multicast", true),
            advertiser(7, State::Alive, "other-topic", true),
            advertiser(6, State::Alive, "not.a.label", true),
            advertiser(5, State::Alive, "db", false),
            advertiser(4, State::Alive, "web", false),
            advertiser(3, State::Down, "web", true),
            advertiser(2, State::Suspect, "web", true),
            advertiser(1, State::Alive, "web", true),
        ]
        .into_iter()
        .unzip();
        peers[0].peer.boot = BootId(2);
        peers[1].peer.addr.set_ip([224, 0, 0, 1].into());
        items[2].topic += 1;
        let web = [1, 2].map(|host| SocketAddr::from(([10, 0, 0, host], 80)));
        let catalog = Catalog::new(&peers, &items, true);
        assert_eq!(catalog.services().collect::<Vec<_>>(), [("db", &[][..]), ("web", &web[..])]);
    }
}
