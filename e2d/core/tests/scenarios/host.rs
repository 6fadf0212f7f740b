//! One scenario machine with its disk, etcd and e2d.

use crate::store::Access;
use e2d_core::base::id::{BootId, ClusterId, MemberId};
use e2d_core::base::time::Moment;
use e2d_core::observe::{DataDir, DiskData, Gate, LocalNode, Policy, World};
use e2d_core::state::local_state::{Identity, SavedClusterState, State};
use e2d_core::state::node_state::NodeState;
use std::net::SocketAddr;

/// A host's persistent state. `data` is etcd's cluster ID, member ID and raft index.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    pub(crate) identity: Option<Identity>,
    pub(crate) state: State,
    pub(crate) recall: SavedClusterState,
    pub(crate) data: Option<(ClusterId, MemberId, u64)>,
    pub(crate) damaged: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Host {
    pub(crate) n: usize,
    pub(crate) disk: Disk,
    pub(crate) saved_disk: Option<Disk>,
    pub(crate) readable: bool,
    pub(crate) world: Option<World>,
    pub(crate) etcd: Option<Gate>,
    pub(crate) gossiped: Option<NodeState>,
    pub(crate) access: Access,
    /// The index of this host's backup store in the scenario's list.
    pub(crate) store: usize,
    pub(crate) gossip_cut: bool,
    pub(crate) peer_port_cut: bool,
    /// How many raft entries this host's etcd is behind.
    pub(crate) behind: u64,
    /// Free disk space, if known.
    pub(crate) free_bytes: Option<u64>,
    pub(crate) quarantined: usize,
    pub(crate) boots: u64,
    /// How many times this host's entropy has been consumed.
    pub(crate) draws: u8,
}

impl Host {
    pub(crate) fn new(n: usize) -> Self {
        Self {
            n,
            disk: Disk::default(),
            saved_disk: None,
            readable: true,
            world: None,
            etcd: None,
            gossiped: None,
            access: Access::Open,
            store: 0,
            gossip_cut: false,
            peer_port_cut: false,
            behind: 0,
            free_bytes: None,
            quarantined: 0,
            boots: 0,
            draws: 0,
        }
    }

    pub(crate) fn addr(&self) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, u8::try_from(self.n).unwrap()], 7980))
    }

    pub(crate) fn peer_url(&self) -> String {
        format!("https://10.0.0.{}:2380", self.n)
    }

    /// Starts e2d with the state on its disk.
    pub(crate) fn boot(&mut self, now: Moment, policy: &Policy) {
        self.boots += 1;
        let me = LocalNode {
            label: format!("host{}", self.n),
            boot: BootId(100 * self.n as u64 + self.boots),
            peer_url: self.peer_url(),
            client_url: self.peer_url().replace("2380", "2379"),
            machine: format!("machine{}", self.n),
            mounted: true,
            ..LocalNode::default()
        };
        let Disk { identity, state, recall, .. } = self.disk.clone();
        self.world = Some(World::new(now, policy.clone(), me, identity, state, recall));
        self.gossiped = None;
    }

    /// Stops e2d and etcd, and keeps the disk.
    pub(crate) fn power_off(&mut self) {
        (self.world, self.etcd, self.gossiped) = (None, None, None);
    }

    /// Returns the result of inspecting the data directory.
    pub(crate) fn inspect(&self) -> DataDir {
        match self.disk.data {
            _ if !self.readable => DataDir::Unseen("/var/lib/etcd/member/wal: input/output error".to_owned()),
            None => DataDir::Empty,
            Some(_) if self.disk.damaged => {
                DataDir::Unreadable("0000000000000001.wal: a record's checksum is wrong".to_owned())
            }
            Some((cluster, member, index)) => {
                let (voters, electors) = (vec![member], vec![member]);
                DataDir::Member(DiskData { cluster, member, term: 2, index, last_term: 2, voters, electors })
            }
        }
    }

    /// Returns unique bytes that make readable IDs: the machine number, then a counter.
    pub(crate) fn entropy(&self) -> [u8; 32] {
        let mut entropy = [0; 32];
        let n = u8::try_from(self.n).unwrap();
        (entropy[14], entropy[15], entropy[30], entropy[31]) = (n, self.draws, n, self.draws);
        entropy
    }

    /// Returns whether this host's gossip reaches the others.
    pub(crate) fn can_gossip(&self) -> bool {
        self.world.is_some() && !self.gossip_cut
    }
}
