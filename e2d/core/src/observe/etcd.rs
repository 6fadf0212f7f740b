//! The observed state of the local etcd: process, status, members and peer traffic.

use super::Seen;
use crate::base::id::{MemberId, NodeId, Revision};
use crate::base::time::Moment;
use crate::base::version::Server;
use crate::state::auth::AuthState;
use crate::state::node_state::{DatabaseSize, KvHash};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExitCause {
    /// e2d stopped etcd.
    Stopped,
    /// etcd reported that this member was removed from its cluster.
    Removed,
    /// etcd reported corrupt data, with this message.
    Corrupt(String),
    /// etcd reported data written by a newer version, with this message.
    NewerData(String),
    /// Any other failure. The text is etcd's last log output.
    Failed(String),
    /// A panic or an unexplained exit, which damaged data could cause; the text gives the cause.
    Crashed(String),
}

/// Whether etcd's client port is open to clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gate {
    /// Closed to clients; only e2d can connect.
    Gated,
    Open,
}

impl fmt::Display for Gate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Gated => "closed to clients",
            Self::Open => "open to clients",
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Process {
    /// This e2d process has neither started etcd nor found it running.
    #[default]
    Absent,
    Running {
        gate: Gate,
        /// When this e2d process started etcd or found it running.
        since: Moment,
    },
    Exited {
        cause: ExitCause,
        at: Moment,
    },
}

/// etcd's status response, which does not need quorum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Status {
    pub leader: Option<MemberId>,
    pub term: u64,
    /// The applied raft index.
    pub index: u64,
    pub revision: Revision,
    pub learner: bool,
}

/// An entry in etcd's member list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub id: MemberId,
    /// Empty until the member has started once.
    pub name: String,
    /// The member's first peer URL.
    pub peer_url: String,
    /// Any further peer URLs, which an adopted cluster may have.
    pub more_urls: Vec<String>,
    pub learner: bool,
}

impl Member {
    /// Returns the node ID at the end of the member's name; `None` if e2d does not manage the member.
    #[must_use]
    pub fn node(&self) -> Option<NodeId> {
        parse_node_suffix(&self.name)
    }

    /// Returns whether the member has published its name, which etcd does on its first start.
    #[must_use]
    pub fn has_started(&self) -> bool {
        !self.name.is_empty()
    }
}

/// Parses the node ID at the end of the name of a member that e2d manages.
#[must_use]
pub(crate) fn parse_node_suffix(name: &str) -> Option<NodeId> {
    let (_, id) = name.rsplit_once('-')?;
    if id.len() == 16 { id.parse().ok() } else { None }
}

/// The result of comparing the members' keyspace hashes. Each node hashes its own member at the same revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HashAgreement {
    /// The revision of the last comparison.
    pub revision: Revision,
    /// The diverged members, whose hash differs from the one that a majority of voters shares. This may include the
    /// local member.
    pub strays: BTreeSet<MemberId>,
    /// Whether all voters were compared and no majority shares a hash.
    pub is_split: bool,
    /// Whether all voters have been compared, after any CORRUPT alarm, and all hashes match.
    pub is_whole: bool,
    /// Whether etcd has raised the CORRUPT alarm, and so rejects writes until it is disarmed.
    pub alarm: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Etcd {
    pub process: Process,
    pub status: Option<Seen<Status>>,
    /// When a linearizable read last succeeded.
    pub read_at: Option<Moment>,
    /// When this process last saw the revision change.
    pub written_at: Option<Moment>,
    pub space: Option<Seen<DatabaseSize>>,
    /// The members with a NOSPACE alarm. etcd rejects writes while there is one.
    pub full: BTreeSet<MemberId>,
    /// Whether etcd rejects e2d's requests because authentication is enabled and e2d cannot log in.
    pub locked: bool,
    /// The state of the auth store at the last poll.
    pub auth: Option<AuthState>,
    /// The last linearizable member list.
    pub members: Option<Seen<Vec<Member>>>,
    /// When an action of this node last changed the membership, or may have. A member list requested before then is
    /// ignored.
    pub members_changed: Option<Moment>,
    /// Since when this etcd has been the leader and its peer traffic metrics have been polled; `None` on a follower. A
    /// follower only receives traffic from the leader, so its metrics say nothing about other members.
    pub listening_since: Option<Moment>,
    /// When this etcd last received raft traffic from each other member, according to its metrics.
    pub heard: BTreeMap<MemberId, Moment>,
    /// Whether the members' keyspace hashes match. This is only known on the leader.
    pub accord: HashAgreement,
    /// The keyspace hash, while etcd is closed to clients after a restore.
    pub hash: Option<KvHash>,
    /// Whether the keyspace holds the marker of this restore; `None` if that was not checked.
    pub marked: Option<bool>,
    /// How long etcd has made no progress, not counting waits for the disk, the CPU or its peers.
    pub stalled: Duration,
    /// Since when etcd has been a learner that has data but responds only on its metrics endpoint, because it has not
    /// published its name and client URLs.
    pub unpublished: Option<Seen<Moment>>,
    /// The versions that etcd last reported.
    pub server: Option<Server>,
}

/// The state of the socket that holds the client port of a restored etcd shut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PortGate {
    /// This process holds no such socket, so only a restart opens a gated etcd.
    Absent,
    Shut,
    /// A majority has reported this member's keyspace hash, so the port may open once the epoch is live. The hash stays
    /// published afterwards, for the members that have not compared theirs yet.
    Confirmed(KvHash),
}
