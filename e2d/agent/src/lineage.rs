//! Decides which epoch an agent continues, and what the lineage object of the next one is.

use crate::continuity::Discontinuity;
use e2d_core::base::id::{ClusterId, Epoch, LineageId, NodeId, Nonce};
use e2d_core::state::epoch_log::{EpochLog, Position};
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::{AGENT_FORMAT, Claim, ClaimKind, DecodeError, Lineage, LineageState};

/// An agent's lineage object.
#[derive(Clone, Debug)]
pub struct Recorded {
    pub lineage: Lineage,
    pub log: EpochLog,
}

impl Recorded {
    pub fn decode(object: &[u8]) -> Result<Self, DecodeError> {
        Ok(Self { lineage: Lineage::decode(object)?.0, log: EpochLog::decode(object) })
    }

    /// Returns etcd's position when the current epoch began.
    #[must_use]
    pub fn start_position(&self) -> Option<Position> {
        self.log.last().filter(|start| start.epoch == self.lineage.epoch).map(|start| start.position)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewEpoch {
    pub by: NodeId,
    /// It is stored for operators.
    pub why: String,
    pub position: Position,
    /// Whether the previous epoch is of the same history, and may therefore expire.
    pub continues_previous: bool,
}

/// What the replica shows about a store that is empty.
#[derive(Clone, Debug)]
pub enum ReplicaLineage {
    /// There is no replica, or it has no lineage object of this store.
    None,
    Found(Box<Recorded>),
    Unreachable,
}

/// What an agent of one cluster knows about the epochs of its store.
#[derive(Clone, Debug)]
pub struct Epochs {
    cluster: ClusterId,
    /// The lineage object, or else what the snapshots imply.
    found: Option<Recorded>,
    is_stored: bool,
    /// A later epoch that the store has lost.
    lost: Option<Recorded>,
    /// Whether the replica may have later epochs than `lost`.
    may_be_incomplete: bool,
}

impl Epochs {
    #[must_use]
    pub fn new(cluster: ClusterId, found: Option<Recorded>, is_stored: bool) -> Self {
        Self { cluster, found, is_stored, lost: None, may_be_incomplete: false }
    }

    /// Returns the epoch that the cluster may continue, or why it needs a new one.
    pub fn current(&self) -> Result<&Lineage, Discontinuity> {
        match (&self.found, &self.lost) {
            (Some(found), _) if self.is_stored && found.lineage.cluster_id() == self.cluster => Ok(&found.lineage),
            (None, Some(lost)) => Err(Discontinuity::Emptied(lost.lineage.epoch)),
            _ => Err(Discontinuity::NoEpoch(self.cluster)),
        }
    }

    /// Returns the current epoch, or else the last one known, even if the store has lost it.
    #[must_use]
    pub fn latest(&self) -> Option<&Recorded> {
        if self.current().is_ok() { self.found.as_ref() } else { self.previous() }
    }

    fn previous(&self) -> Option<&Recorded> {
        self.lost.as_ref().or(self.found.as_ref())
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.found.is_none()
    }

    /// Adds what the replica and an earlier read show. Their lineage continues, and no epoch number is used twice.
    pub fn remember(&mut self, replica: ReplicaLineage, last_seen: Option<Recorded>) {
        let is_unreachable = matches!(replica, ReplicaLineage::Unreachable);

        // The first lineage wins, and the replica accepts only its own.
        if let ReplicaLineage::Found(copy) = replica {
            self.add_if_lost(*copy);
        }
        if let Some(last_seen) = last_seen {
            self.add_if_lost(last_seen);
        }

        self.may_be_incomplete = is_unreachable && self.lost.is_some();
    }

    fn add_if_lost(&mut self, earlier: Recorded) {
        let is_lost = match self.previous() {
            Some(Recorded { lineage: known, .. }) => {
                known.lineage == earlier.lineage.lineage && known.version() < earlier.lineage.version()
            }
            None => earlier.lineage.cluster_id() == self.cluster,
        };
        if is_lost {
            self.lost = Some(earlier);
        }
    }

    /// Returns the lowest number that a new epoch can have. `now` is in Unix milliseconds.
    #[must_use]
    pub fn next_number(&self, now: i64) -> Epoch {
        let next = self.previous().map_or(Epoch(1), |previous| previous.lineage.epoch.next());
        if !self.may_be_incomplete {
            return next;
        }

        // Backups must not wait for the replica (S23). Epochs begin less than once a second, so the Unix time exceeds
        // every number that it has, even if another agent has skipped ahead before.
        next.max(Epoch(u64::try_from(now / 1_000).unwrap_or_default()))
    }

    /// Returns the lineage object of a new epoch. `began_at` is in Unix milliseconds.
    pub fn begin(&self, new: &NewEpoch, number: Epoch, began_at: i64, mut random: impl FnMut() -> u128) -> Recorded {
        let claim = claim(Nonce(random()), self.cluster, new.by, &new.why);
        let next = match self.previous() {
            Some(previous) => previous.lineage.next_epoch(Nonce(random()), claim),
            None => first_epoch(LineageId(random().max(1)), claim),
        };

        let compared = self.latest().map(|latest| latest.lineage.epoch);
        let continues = compared.filter(|compared| new.continues_previous && compared.next() == number);
        let mut log = self.previous().map_or_default(|previous| previous.log.clone());
        log.push(number, began_at, new.position, continues);

        Recorded { lineage: Lineage { epoch: number, state: LineageState::Live, ..next }, log }
    }
}

#[must_use]
pub fn claim(nonce: Nonce, cluster: ClusterId, by: NodeId, why: &str) -> Claim {
    Claim {
        nonce,
        by,
        kind: ClaimKind::Adopt,
        founders: Vec::new(),
        source: None,
        evidence: vec![why.to_owned()],
        adopted: Some(cluster),
    }
}

#[must_use]
pub fn first_epoch(lineage: LineageId, claim: Claim) -> Lineage {
    Lineage {
        format: AGENT_FORMAT,
        lineage,
        seq: 1,
        nonce: claim.nonce,
        epoch: Epoch(1),
        state: LineageState::Live,
        claim,
        members: Vec::new(),
        ending: None,
        pinned: None,
        history: Vec::new(),
        layout: Layout::default(),
        etcd: None,
    }
}
