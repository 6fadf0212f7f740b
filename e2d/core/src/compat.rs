//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub use crate::base::{code, time, version};
pub use crate::decision::{action, reason, report};
pub use crate::protocol::{cloud, divergence, growth, ingest, lifecycle, recovery, upgrade};
pub use crate::state::{auth, layout, rollout};
pub mod ending {
    pub use crate::state::epoch_end::*;
    pub use crate::state::epoch_end::{AfterPause as Next, EpochEndRequest as Ending, MAX_REQUESTER_CHARS as MAX_BY};
}

pub mod hold {
    pub use crate::protocol::hold::*;
    pub use crate::protocol::hold::{
        GRANULARITY as GRAIN, HoldRequest as Order, HoldState as Standing, MAX_DURATION as LONGEST,
    };
}

pub mod id {
    pub use crate::base::id::SnapshotId as ArchiveId;
    pub use crate::base::id::*;
}

pub mod interview {
    pub use crate::protocol::startup_check::*;
    pub use crate::protocol::startup_check::{
        KnownVoters as Fellows, StartupCheck as Interview, StartupOutcome as Finding, StartupReply as Testimony,
        StartupRequest as Question, answer_request as testify, evaluate as weigh, known_voters as fellows,
    };
}

pub mod lineage {
    pub use crate::state::lineage::{
        AGENT_FORMAT, Claim, ClaimKind, DecodeError, FORMAT, InitialMember, LaunchInfo, Lineage, LineageState,
        MAX_SIZE_BYTES, PastEpoch, Pinned, Source, StoredMember, is_fenced,
    };
    pub use crate::state::lineage::{InitialMember as Founder, PastEpoch as Past, StoredMember as Recorded};
}

pub mod memory {
    pub use crate::state::local_state::*;
    pub use crate::state::local_state::{
        MAX_FORMER_IDS as FORMER_IDS, Membership as Place, PeerPosition as Heard, SavedClusterState as Recall,
    };
}

pub(crate) mod observe {
    pub use crate::observe::{
        DamagedSnapshot as DamagedArchive, DrillInfo as DrillSeen, HashAgreement as Accord, LocalNode as Me,
        MaintenanceState as Upkeep, OtherBackups as Others, SnapshotInfo as ArchiveSeen, StartupCheck as Interview,
        StartupReply as Testimony, StorePollError as Trouble, UnreadableSnapshot as ClosedArchive,
    };
}

pub(crate) mod operator {
    pub use crate::operator::{
        RequestKind as Will, RequestRefusedError as Refused, check_snapshot as archive, choose_transfer_target as heir,
        request_epoch_end as end,
    };
    pub(crate) mod abandoned {
        pub use crate::operator::abandoned::AbandonedRestore as Abandoned;
    }
}

pub(crate) mod plan {
    pub use crate::plan::{
        bootstrap as birth, bootstrap_vote as vows, lost_lineage as follow, nospace as space, pause as ending,
        save_lineage as learn, shared_store as shared, snapshot as archive, start_epoch as found,
    };
    pub(crate) mod adopt {
        pub use crate::plan::adopt::lacks_lineage as is_unrecorded;
    }

    pub mod changes {
        pub use crate::plan::deltas::*;
        pub use crate::plan::deltas::{
            DeltaStream as Recording, are_restorable as leads_on, stream_to_flush as rest, stream_to_write as recording,
        };
    }

    pub(crate) mod defrag {
        pub use crate::plan::defrag::database_size as space;
    }

    pub mod differ {
        pub use crate::plan::divergence::stop_diverged_leader as own;
        pub use crate::plan::divergence::*;
    }

    pub(crate) mod drill {
        pub use crate::plan::drill::required_disk_bytes as room_bytes;
    }

    pub mod record {
        pub use crate::plan::stored_members::build as of;
        pub use crate::plan::stored_members::*;
    }

    pub mod say {
        pub use crate::plan::node_state::*;
        pub use crate::plan::node_state::{own_state as word, store_poll_interval as look_every};
    }

    pub(crate) mod upgrade {
        pub use crate::plan::upgrade::consider_local as own;
    }
}

pub mod quorum {
    pub use crate::base::quorum::stored_list_covers as record_covers;
    pub use crate::base::quorum::*;
}

pub mod raftid {
    pub use crate::base::raft_id::*;
    pub use crate::base::raft_id::{cluster_id as cluster, initial_member_id as founder};
}

pub mod resize {
    pub use crate::protocol::resize::ResizeError as Refusal;
    pub use crate::protocol::resize::*;
}

pub mod retention {
    pub use crate::protocol::retention::*;
    pub use crate::protocol::retention::{
        DeltaEntry as Recorded, SnapshotEntry as Kept, Tier as Step, expired_snapshots as superfluous,
        is_delta_expired as is_over,
    };
}

pub mod safety {
    pub use crate::decision::safety::*;
    pub use crate::decision::safety::{
        PRESENCE_TIMEOUT as ETCD_HEARS, Removable as Death, prove_declared_lost as prove_told,
        prove_diverged as prove_stray, suspect_instances as doubted_machines,
    };
}

pub mod vow {
    pub use crate::state::bootstrap_vote::BootstrapVote as Vow;
    pub use crate::state::bootstrap_vote::*;
}

pub mod word {
    pub use crate::state::node_state::*;
    pub use crate::state::node_state::{
        DatabaseSize as Space, EtcdState as EtcdWord, LineageSummary as Known, LogTail as Log, NodeState as Word,
        RunHistory as Past, StoreState as StoreWord,
    };
}

mod methods {
    use crate::base::id::BootId;
    use crate::base::id::Epoch;
    use crate::base::id::LineageId;
    use crate::base::id::MemberId;
    use crate::base::id::NodeId;
    use crate::base::id::Nonce;
    use crate::base::id::Revision;
    use crate::base::id::SnapshotId;
    use crate::base::time::Moment;
    use crate::decision::action::Action;
    use crate::decision::action::Kind;
    use crate::observe::DataDir;
    use crate::observe::Defragmented;
    use crate::observe::Member;
    use crate::observe::Peer;
    use crate::observe::Process;
    use crate::observe::SnapshotInfo;
    use crate::observe::StartupReply;
    use crate::observe::StorePollError;
    use crate::observe::StoreView;
    use crate::observe::Version;
    use crate::observe::World;
    use crate::plan::Plan;
    use crate::plan::Track;
    use crate::protocol::cloud::Listing;
    use crate::protocol::divergence::Detector;
    use crate::protocol::divergence::HashReport;
    use crate::protocol::growth::Growth;
    use crate::protocol::hold::HoldRequest;
    use crate::protocol::hold::HoldState;
    use crate::protocol::retention::Rules;
    use crate::state::bootstrap_vote::BootstrapVote;
    use crate::state::lineage::Claim;
    use crate::state::lineage::InitialMember;
    use crate::state::lineage::Lineage;
    use crate::state::lineage::StoredMember;
    use crate::state::local_state::Identity;
    use crate::state::local_state::Membership;
    use crate::state::local_state::PeerPosition;
    use crate::state::local_state::SavedClusterState;
    use crate::state::local_state::State;
    use crate::state::node_state::DatabaseSize;
    use crate::state::node_state::NodeState;
    use std::collections::BTreeSet;
    use std::net::SocketAddr;
    use std::time::Duration;

    #[doc(hidden)]
    impl Action {
        #[must_use]
        pub fn is_held(&self) -> bool {
            self.is_blocked_by_hold()
        }
    }

    #[doc(hidden)]
    impl Detector {
        pub fn hashed(&mut self, world: &World, interval: Duration, report: Option<HashReport>, took: Duration) {
            self.on_hashed(world, interval, report, took);
        }

        pub fn see_alarm(&mut self, world: &mut World, alarm: bool, at: Moment) -> bool {
            self.observe_alarm(world, alarm, at)
        }

        pub fn disarmed(&mut self, world: &mut World) {
            self.on_disarmed(world);
        }
    }

    #[doc(hidden)]
    impl Growth {
        pub fn note(&mut self, now: Moment, used_bytes: u64) -> bool {
            self.record(now, used_bytes)
        }
    }

    #[doc(hidden)]
    impl HoldState {
        pub fn take(&mut self, request: HoldRequest, now: Moment) -> bool {
            self.merge(request, now)
        }

        #[must_use]
        pub fn told(&self, now: Moment) -> Option<HoldRequest> {
            self.to_publish(now)
        }
    }

    #[doc(hidden)]
    impl Lineage {
        #[must_use]
        pub fn founder_member(&self, initial_member: &InitialMember) -> MemberId {
            self.initial_member_id(initial_member)
        }

        #[must_use]
        pub fn founder(&self, node: NodeId) -> Option<&InitialMember> {
            self.initial_member(node)
        }

        #[must_use]
        pub fn recorded(&self, node: NodeId) -> Option<&StoredMember> {
            self.stored_member(node)
        }

        #[must_use]
        pub fn succeed(&self, nonce: Nonce, claim: Claim) -> Self {
            self.next_epoch(nonce, claim)
        }

        pub fn named(&self) -> impl Iterator<Item = SnapshotId> {
            self.referenced_snapshots()
        }
    }

    #[doc(hidden)]
    impl SavedClusterState {
        pub fn hear(&mut self, node: NodeId, now: PeerPosition) {
            self.record_position(node, now);
        }
    }

    #[doc(hidden)]
    impl SnapshotInfo {
        #[must_use]
        pub fn counts_for(&self, lineage: &Lineage) -> bool {
            self.is_usable_for(lineage)
        }

        #[must_use]
        pub fn is_of(&self, membership: &Membership) -> bool {
            self.is_from_epoch(membership)
        }
    }

    #[doc(hidden)]
    impl StoreView {
        pub fn taken_of(&self, membership: &Membership) -> impl Iterator<Item = &SnapshotInfo> {
            self.verified_snapshots(membership)
        }

        #[must_use]
        pub fn foreign_archive(&self, ours: LineageId) -> Option<&SnapshotInfo> {
            self.foreign_snapshot(ours)
        }
    }

    #[doc(hidden)]
    impl World {
        pub fn visible(&self) -> impl Iterator<Item = (NodeId, &Peer)> {
            self.live_peers()
        }

        pub fn words(&self) -> impl Iterator<Item = (NodeId, &NodeState)> {
            self.peer_states()
        }

        #[must_use]
        pub fn stored(&self) -> Option<&(Lineage, Version)> {
            self.stored_lineage()
        }

        pub fn see_peer(
            &mut self,
            node: NodeId,
            boot: BootId,
            addr: SocketAddr,
            alive: bool,
            heard_at: Option<Moment>,
        ) {
            self.observe_peer(node, boot, addr, alive, heard_at);
        }

        pub fn hear_word(&mut self, node: NodeId, peer_state: NodeState) {
            self.observe_peer_state(node, peer_state);
        }

        pub fn hear_copy(&mut self, node: NodeId, copy: Lineage) {
            self.observe_lineage_copy(node, copy);
        }

        pub fn end_machines(&mut self, ended: impl IntoIterator<Item = String>) {
            self.observe_terminated(ended);
        }

        pub fn see_data(&mut self, data: DataDir) {
            self.observe_data_dir(data);
        }

        pub fn see_store(&mut self, poll: Result<StoreView, StorePollError>) {
            self.observe_store(poll);
        }

        pub fn see_members(&mut self, value: Vec<Member>, at: Moment) {
            self.observe_members(value, at);
        }

        pub fn see_full(&mut self, full: BTreeSet<MemberId>, at: Moment) {
            self.observe_nospace(full, at);
        }

        pub fn compacted(&mut self, value: Revision) {
            self.on_compacted(value);
        }

        pub fn defragmented(&mut self, member: MemberId, value: Defragmented) {
            self.on_defragmented(member, value);
        }

        pub fn lifted(&mut self, members: &[MemberId]) {
            self.on_nospace_disarmed(members);
        }

        pub fn hear_testimony(&mut self, responder: NodeId, reply: StartupReply) {
            self.observe_startup_reply(responder, reply);
        }

        pub fn identified(&mut self, identity: Identity) {
            self.on_identity_saved(identity);
        }

        pub fn remembered(&mut self, state: State) {
            self.on_state_saved(state);
        }

        pub fn recalled(&mut self, saved: SavedClusterState) {
            self.on_cluster_state_saved(saved);
        }

        pub fn interviewing(&mut self, start: u64) {
            self.on_startup_check_sent(start);
        }

        pub fn started(&mut self, process: Process) {
            self.on_etcd_started(process);
        }

        pub fn exited(&mut self, process: Process) {
            self.on_etcd_exited(process);
        }

        pub fn hung(&mut self) {
            self.on_etcd_hung();
        }

        pub fn restoring(&mut self, bytes: Option<u64>) {
            self.on_restore_progress(bytes);
        }

        pub fn sponsor(&mut self, member: MemberId, node: NodeId) {
            self.on_learner_added(member, node);
        }

        pub fn endured(&mut self) {
            self.clear_failures_if_stable();
        }

        pub fn succeeded(&mut self, kind: Kind) {
            self.on_action_succeeded(kind);
        }

        pub fn failed(&mut self, kind: Kind, message: String) {
            self.on_action_failed(kind, message);
        }

        pub fn see_instances(&mut self, result: Result<Listing, String>) {
            self.observe_instances(result);
        }
    }

    #[doc(hidden)]
    impl Plan {
        pub fn acts(&self) -> impl Iterator<Item = (Track, &Action)> {
            self.actions()
        }
    }

    #[doc(hidden)]
    impl Rules {
        #[must_use]
        pub fn everything(&self) -> Duration {
            self.keep_all_age()
        }
    }

    #[doc(hidden)]
    impl BootstrapVote {
        #[must_use]
        pub fn founds(&self) -> (LineageId, Nonce) {
            self.bootstrap_ids()
        }
    }

    #[doc(hidden)]
    impl DatabaseSize {
        #[must_use]
        pub fn gain_bytes(self) -> u64 {
            self.reclaimable_bytes()
        }

        #[must_use]
        pub fn is_tight(self) -> bool {
            self.is_near_quota()
        }
    }

    #[doc(hidden)]
    impl NodeState {
        #[must_use]
        pub fn is_free(&self) -> bool {
            self.is_available()
        }

        #[must_use]
        pub fn holds_nothing(&self) -> bool {
            self.is_empty()
        }

        #[must_use]
        pub fn holds(&self, lineage: LineageId, epoch: Epoch) -> bool {
            self.has_epoch_data(lineage, epoch)
        }

        #[must_use]
        pub fn founds(&self, claim: Nonce) -> bool {
            self.is_committed_to(claim)
        }
    }
}
