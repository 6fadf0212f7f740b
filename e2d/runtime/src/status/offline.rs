//! Builds a status from the data directory and the backup store when the daemon does not respond.
//!
//! Read-only: takes no lock and creates no directory. Anything unreadable is reported, never guessed.

use super::code::Code;
use super::convert::{self, condition};
use super::{backups, disk};
use crate::code::Code as Run;
use crate::config::SiteConfig;
use crate::config::store::Location;
use crate::node::disk::files::{self, StateFiles};
use crate::node::disk::{inspect, mount};
use crate::proto::conventions::{AgentRole, DaemonStatus as _};
use crate::proto::{StatusReply, Store};
use crate::store::{classify_error, snapshots};
use camino::Utf8Path;
use e2d_backup::{catalogue, lineage};
use e2d_core::base::code::Code as Core;
use e2d_core::base::time::Moment;
use e2d_core::observe::StorePollError;
use e2d_core::protocol::hold::HoldState;
use e2d_core::state::lineage::{Lineage, StoredMember};
use e2d_core::state::local_state::SavedClusterState;
use e2d_etcd::child;
use e2d_etcd::datadir::{self, Contents};
use e2d_support::error::chain;
use std::time::Duration;

const STORE_TIMEOUT: Duration = Duration::from_secs(10);

// Sources of a saved member list.
pub const FROM_DISK: &str = "last known list, from the data directory";
const FROM_LINEAGE: &str = "last known list, from the local copy of the lineage object";
const FROM_STORE: &str = "last known list, from the backup store (newer than the local one)";
const UNKNOWN: &str = "unknown";

/// Builds the status from the disk and the backup store when the daemon does not respond. `cause` is why it does not.
/// The store is read only if `is_store_known`.
///
/// Returns the status and a label for the source of its member list. Returns `None` if there is no data directory,
/// unless an unmounted data disk explains that.
pub async fn collect(site: &SiteConfig, is_store_known: bool, cause: Code) -> Option<(StatusReply, &'static str)> {
    let data_dir = camino::absolute_utf8(&site.data_dir).ok()?;
    let unmounted = mount::check(site).err();
    if !data_dir.exists() && unmounted.is_none() {
        return None;
    }

    let url = if is_store_known { site.store.clone() } else { Location::None };
    let (store, stored_lineage) = read_store(&SiteConfig { store: url.clone(), ..site.clone() }).await.unzip();
    let mut reply = tokio::task::spawn_blocking(move || read_disk(&data_dir, &url)).await.ok()?;

    let stored_lineage = stored_lineage.flatten();
    if crate::store::agent_store::is_data_dir(&site.data_dir) {
        reply.mark_as_agent(AgentRole::Stopped);
        "unknown".clone_into(&mut reply.etcd);
        reply.lineage = stored_lineage.as_ref().map(convert::lineage);
    }

    let cause = match (unmounted, cause) {
        // A daemon that waits for its disk has no socket, and an empty mount point reveals nothing about the data.
        (Some(missing), _) => {
            "unknown: the data disk is not mounted".clone_into(&mut reply.data);
            let message = format!("the data disk is not mounted: {missing}; e2d waits for it before starting etcd");
            condition(Run::DataDiskMissing, message)
        }
        (None, Code::DaemonDown) if reply.daemon().is_agent() => {
            condition(cause, "`e2d agent` is not running on this node")
        }
        (None, Code::DaemonDown) => condition(cause, "e2d is not running; this node does no backups or repairs"),
        (None, Code::SocketAccessDenied) => condition(cause, "permission denied on the daemon's socket"),
        (None, _) => condition(cause, "the daemon accepts connections but does not respond"),
    };
    reply.waiting.insert(0, cause);
    if !is_store_known {
        let message = "this node's backup store is unknown; pass --config FILE or set E2D_SNAPSHOT_URL";
        reply.waiting.push(condition(Code::StoreUnknown, message));
    }

    // `read_disk` has already reported an unreadable file.
    let recall = disk::recall(&site.data_dir).unwrap_or_default();
    let (recorded, source) = members(&recall, stored_lineage.as_ref());
    let members = recorded.iter().map(convert::remembered).collect();
    let waits = reply.waiting.iter().map(|wait| wait.message.clone()).collect();
    Some((StatusReply { members, store, waits, ..reply }, source))
}

/// Builds the part of the status that the data directory reveals while the daemon is down. Errors do not fail it: they
/// are listed in `waiting`.
fn read_disk(data_dir: &Utf8Path, store: &Location) -> StatusReply {
    // etcd can outlive the daemon, so look for a process that uses the data directory.
    let (etcd, problem) = match child::user_of(data_dir) {
        Ok(None) => ("stopped", None),
        Ok(Some(user)) => {
            let message = format!("etcd is still running: {user} is using this data directory");
            ("open", Some(condition(Code::MemberUnsupervised, message)))
        }
        Err(error) => {
            let message = format!("cannot check whether etcd is running: {}", chain(&error));
            ("stopped", Some(condition(Core::DataDirInaccessible, message)))
        }
    };

    let mut reply = StatusReply {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        commit: e2d_terminal::version::commit().to_owned(),
        down: true,
        role: "none".to_owned(),
        etcd: etcd.to_owned(),
        data: describe_data(data_dir, store),
        waiting: problem.into_iter().collect(),
        ..StatusReply::default()
    };

    let StateFiles { identity, state, recall, hold } = match files::load(&datadir::state_dir(data_dir)) {
        Ok(files) => files,
        Err(error) => {
            reply.waiting.push(condition(Run::StateFileUnreadable, chain(&error)));
            return reply;
        }
    };

    // A hold suspends automatic actions. Loading and reading it at the same moment gives its saved remaining time.
    let mut hold_state = HoldState::default();
    if let Some(hold) = hold {
        hold_state.merge(hold, Moment::default());
    }

    StatusReply {
        node: identity.map_or_default(|identity| identity.node.to_string()),
        phase: format!("{:?}", state.phase).to_lowercase(),
        lineage: recall.lineage.as_ref().map(convert::lineage),
        pause: recall.lineage.as_ref().and_then(convert::pause),
        hold: hold_state.hold(Moment::default()).map(Into::into),
        ..reply
    }
}

fn describe_data(data_dir: &Utf8Path, store: &Location) -> String {
    match inspect(data_dir, store) {
        Ok(Contents::Absent | Contents::Empty) => "no etcd data".to_owned(),
        Ok(Contents::Member(data)) => {
            let version = data.cluster_version.map(|(major, minor)| format!(", etcd {major}.{minor}"));
            format!(
                "member {} of cluster {}, term {}, index {}{}",
                data.member,
                data.cluster,
                data.last.term.max(data.hard_state.term),
                data.last.index,
                version.unwrap_or_default()
            )
        }
        Ok(Contents::Unlogged { database_bytes }) => format!("a database of {database_bytes} bytes without a WAL"),
        Ok(Contents::Damaged(damage)) => format!("corrupt data: {damage}"),
        Ok(Contents::Foreign { names }) => format!("files that do not belong to etcd: {}", names.join(", ")),
        Ok(Contents::OtherOwner { path, uid }) => format!("{path} is owned by uid {uid}"),
        Err(error) => chain(&error),
    }
}

/// Summarizes the backup store and returns its lineage object. Ownership is not verified: that needs the cluster's key.
///
/// Returns `None` if no store is configured or it cannot be opened. A read error or a timeout is reported in the
/// summary.
async fn read_store(site: &SiteConfig) -> Option<(Store, Option<Lineage>)> {
    let store = crate::store::open(site).ok()??;
    let keys = crate::store::keys(site).unwrap_or_default();

    // Set from inside the future, so that it is kept even if the listing then fails or times out.
    let mut stored_lineage = None;
    let read = async {
        if let Some(object) = lineage::read(&*store).await.map_err(|error| classify_error(&error))? {
            stored_lineage =
                Some(Lineage::decode(&object.bytes).map_err(|error| StorePollError::Malformed(chain(&error)))?.0);
        }
        catalogue::read(&store, &keys).await.map_err(|error| classify_error(&error))
    };
    let timed_out = |_| Err(StorePollError::Unreachable(format!("timed out after {} s", STORE_TIMEOUT.as_secs())));
    let contents = tokio::time::timeout(STORE_TIMEOUT, read).await.unwrap_or_else(timed_out);

    let url = store.describe();
    let summary = match contents {
        Err(error) => Store { url, trouble: error.to_string(), reason: error.code().to_string(), ..Store::default() },
        Ok(contents) => {
            let now = jiff::Timestamp::now();
            let drilled =
                backups::last_drill(&contents.archives, stored_lineage.as_ref().map(|object| object.lineage), now);
            Store {
                url,
                lineage: stored_lineage.as_ref().map(convert::lineage),
                restorable: backups::restorable(&contents, stored_lineage.as_ref()),
                drill: drilled.map(|drilled| backups::drill_status(&drilled, now)),
                closed: u32::try_from(contents.unreadable.len()).unwrap_or(u32::MAX),
                ..backups::summary(&snapshots(&contents), stored_lineage.as_ref())
            }
        }
    };
    Some((summary, stored_lineage))
}

/// Picks the most recent saved member list, and names its source.
fn members(recall: &SavedClusterState, stored: Option<&Lineage>) -> (Vec<StoredMember>, &'static str) {
    let own = recall.lineage.as_ref();
    let is_newer = |stored: &&Lineage| {
        own.is_none_or(|own| own.lineage == stored.lineage && (own.epoch, own.seq) < (stored.epoch, stored.seq))
    };
    if let Some(stored) = stored.filter(is_newer) {
        return (stored.members.clone(), FROM_STORE);
    }
    match own {
        _ if !recall.members.is_empty() => (recall.members.clone(), FROM_DISK),
        Some(own) if !own.members.is_empty() => (own.members.clone(), FROM_LINEAGE),
        _ => (Vec::new(), UNKNOWN),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::{Epoch, LineageId, MemberId, NodeId, Nonce};
    use e2d_core::state::layout::Layout;
    use e2d_core::state::lineage::{Claim, ClaimKind, FORMAT, LineageState};

    fn stored_member(member: u64) -> StoredMember {
        StoredMember {
            node: None,
            member: MemberId(member),
            peer_url: format!("http://10.0.0.{member}:2380"),
            instance: None,
            launch: None,
            machine: None,
            mounted: false,
            learner: false,
            started: true,
        }
    }

    fn lineage(id: u128, epoch: u64, seq: u64, members: &[u64]) -> Lineage {
        let claim = Claim {
            nonce: Nonce(1),
            by: NodeId(1),
            kind: ClaimKind::Birth,
            founders: vec![],
            source: None,
            evidence: vec![],
            adopted: None,
        };
        Lineage {
            format: FORMAT,
            lineage: LineageId(id),
            seq,
            nonce: Nonce(seq.into()),
            epoch: Epoch(epoch),
            state: LineageState::Live,
            claim,
            members: members.iter().copied().map(stored_member).collect(),
            ending: None,
            pinned: None,
            history: vec![],
            layout: Layout::default(),
            etcd: None,
        }
    }

    #[test]
    fn recovery_is_not_reported_as_a_pause() {
        use e2d_core::state::epoch_end::{AfterPause, EpochEndRequest};
        let is_complete = |state, next| {
            let ending = Some(EpochEndRequest { next, lost: vec![], by: "operator".into(), automatic: false });
            convert::pause(&Lineage { state, ending, ..lineage(1, 1, 1, &[]) }).map(|pause| pause.complete)
        };
        assert_eq!(is_complete(LineageState::Pausing, AfterPause::Rest), Some(false));
        assert_eq!(is_complete(LineageState::Paused, AfterPause::Rest), Some(true));
        assert_eq!(is_complete(LineageState::Paused, AfterPause::GoOn), None);
    }

    /// S21: the most recent member list wins, and another lineage's is ignored.
    #[test]
    fn newest_member_list_is_used() {
        let listed = |recall: &SavedClusterState, stored: Option<Lineage>| {
            let (members, source) = members(recall, stored.as_ref());
            (members.iter().map(|member| member.member.0).collect::<Vec<_>>(), source)
        };
        let (disk, lineage_copy, store, unknown) = (FROM_DISK, FROM_LINEAGE, FROM_STORE, UNKNOWN);
        let empty = SavedClusterState::default();
        assert_eq!(listed(&empty, None), (vec![], unknown));
        assert_eq!(listed(&empty, Some(lineage(1, 1, 1, &[7]))), (vec![7], store));
        let recall = SavedClusterState { lineage: Some(lineage(1, 2, 5, &[1, 2])), ..SavedClusterState::default() };
        assert_eq!(listed(&recall, Some(lineage(1, 2, 5, &[1, 2]))), (vec![1, 2], lineage_copy));
        let recall = SavedClusterState { members: vec![stored_member(1), stored_member(3)], ..recall };
        for (stored, expected) in [
            (lineage(1, 2, 5, &[1, 2]), (vec![1, 3], disk)),
            (lineage(1, 1, 9, &[8]), (vec![1, 3], disk)),
            (lineage(1, 2, 6, &[1, 4]), (vec![1, 4], store)),
            (lineage(1, 3, 1, &[5]), (vec![5], store)),
            (lineage(9, 9, 9, &[9]), (vec![1, 3], disk)),
        ] {
            assert_eq!(listed(&recall, Some(stored)), expected);
        }
    }
}
