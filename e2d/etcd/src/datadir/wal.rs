//! Reads etcd's write-ahead log (WAL) without etcd.
//!
//! Like etcd on startup, it verifies the CRC chain of every record, one at a time, and accepts a torn final record.
//! It is stricter in one case: etcd 3.5 and later treat a corrupt length in the middle of the newest segment as a
//! torn write and silently drop everything after it, even acknowledged entries. This reader reports corruption if
//! valid records follow.
//!
//! Sources: `server/storage/wal/{decoder,repair,wal}.go`, `walpb/record.proto`, `raftpb/raft.proto`, and for the
//! cluster version `etcdserverpb/raft_internal.proto` and `etcdserver.proto`.

mod segment;

use super::{HardState, Position};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::{ClusterId, MemberId};
use prost::Message;
use segment::{Segment, Step};
use std::collections::BTreeSet;
use std::io::{self, Seek as _, Write as _};

/// The state recovered from reading an entire WAL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Wal {
    pub(super) cluster: ClusterId,
    pub(super) member: MemberId,
    pub(super) last: Position,
    pub(super) snapshot: Position,
    pub(super) hard_state: HardState,
    pub(super) cluster_version: Option<(u16, u16)>,
    pub(super) changes: Vec<VoterChange>,
    pub(super) torn: Option<Torn>,
    end: End,
}

/// The location and running CRC at the end of the WAL's last complete record.
#[derive(Clone, Debug, PartialEq, Eq)]
struct End {
    file: String,
    offset: u64,
    crc: u32,
}

/// A membership change that affects whether a member is a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct VoterChange {
    pub(super) index: u64,
    pub(super) member: MemberId,
    pub(super) is_voter: bool,
}

/// An incomplete final WAL record. A crash leaves one, and etcd truncates it on its next start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Torn {
    /// The file name of the newest WAL segment.
    pub file: String,
    /// The byte offset at which the last complete record ends.
    pub offset: u64,
    /// The number of bytes from `offset` through the last nonzero byte.
    pub lost_bytes: u64,
}

/// A failure to read the WAL. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub(super) enum WalError {
    #[error("cannot read {path}")]
    Io { path: Utf8PathBuf, source: io::Error },
    #[error("WAL not found")]
    Missing,
    #[error("{file} is corrupt at byte {offset}: {what}")]
    Damaged { file: String, offset: u64, what: String, ids: Option<(ClusterId, MemberId)> },
}

#[derive(Message)]
struct Metadata {
    #[prost(uint64, tag = "1")]
    node: u64,
    #[prost(uint64, tag = "2")]
    cluster: u64,
}

#[derive(Message)]
struct Entry {
    #[prost(int32, tag = "1")]
    kind: i32,
    #[prost(uint64, tag = "2")]
    term: u64,
    #[prost(uint64, tag = "3")]
    index: u64,
    #[prost(bytes, tag = "4")]
    data: Vec<u8>,
}

/// The payload of an `EntryConfChange` entry: one membership change.
#[derive(Message)]
struct ConfChange {
    #[prost(int32, tag = "2")]
    kind: i32,
    #[prost(uint64, tag = "3")]
    node: u64,
}

/// Raft's `EntryNormal`: a proposal by a client or by etcd itself.
const NORMAL: i32 = 0;
/// Raft's `EntryConfChange`: a membership change.
const CONF_CHANGE: i32 = 1;

#[derive(Clone, Message)]
struct State {
    #[prost(uint64, tag = "1")]
    term: u64,
    #[prost(uint64, tag = "2")]
    vote: u64,
    #[prost(uint64, tag = "3")]
    commit: u64,
}

#[derive(Message)]
struct SnapshotRecord {
    #[prost(uint64, tag = "1")]
    index: u64,
    #[prost(uint64, tag = "2")]
    term: u64,
}

/// The part of an `InternalRaftRequest` that sets the cluster version, in etcd 3.5 and later.
#[derive(Message)]
struct Proposal {
    #[prost(message, optional, tag = "1300")]
    cluster_version: Option<ClusterVersion>,
}

#[derive(Message)]
struct ClusterVersion {
    #[prost(string, tag = "1")]
    version: String,
}

/// A v2 store request, which etcd 3.4 and 3.5 use to set the cluster version.
#[derive(Message)]
struct V2Proposal {
    #[prost(string, tag = "2")]
    method: String,
    #[prost(string, tag = "3")]
    path: String,
    #[prost(string, tag = "4")]
    value: String,
}

/// Reads and verifies every segment file of etcd's WAL, and returns the member's IDs and final raft state.
///
/// A partly written (torn) record at the end of the last segment is normal after a crash, and is only noted in the
/// result. Any other invalid record is [`WalError::Damaged`].
pub(super) fn read(dir: &Utf8Path) -> Result<Wal, WalError> {
    let names = segments(dir)?;
    let mut reader = Reader::default();
    let mut crc = 0;
    let mut torn = None;
    let mut end = None;

    for (index, name) in names.iter().enumerate() {
        let is_last = index + 1 == names.len();
        let path = dir.join(name);
        let failed = |source| WalError::Io { path: path.clone(), source };
        let mut segment = Segment::open(&path, crc).map_err(failed)?;

        loop {
            let offset = segment.offset();
            let damage = match segment.next(is_last).map_err(failed)? {
                Step::Record { kind, data } => match reader.apply(kind, data) {
                    Ok(()) => continue,
                    Err(what) => what.to_owned(),
                },
                Step::End => break,
                Step::Torn { lost_bytes } => {
                    torn = Some(Torn { file: name.clone(), offset, lost_bytes });
                    break;
                }
                Step::Damaged(what) => what.to_owned(),
            };
            return Err(WalError::Damaged { file: name.clone(), offset, what: damage, ids: reader.ids });
        }

        // The CRC chain continues in the next segment.
        crc = segment.crc();
        end = Some(End { file: name.clone(), offset: segment.offset(), crc });
    }

    let (Some((cluster, member)), Some(end)) = (reader.ids, end) else {
        let file = names.last().cloned().unwrap_or_default();
        let what = "metadata record is missing".to_owned();
        return Err(WalError::Damaged { file, offset: 0, what, ids: None });
    };

    // etcd ignores a snapshot record beyond the commit index.
    let is_committed = |snapshot: &&Position| snapshot.index <= reader.state.commit;
    let snapshot = reader.snapshots.iter().rfind(is_committed).copied().unwrap_or_default();
    // A snapshot received from the leader can be ahead of every entry.
    let last = if snapshot.index >= reader.last.index { snapshot } else { reader.last };

    let State { term, vote, commit } = reader.state;
    let vote = if vote == 0 { None } else { Some(MemberId(vote)) };
    let hard_state = HardState { term, vote, commit };

    let Reader { cluster_version, changes, .. } = reader;
    Ok(Wal { cluster, member, last, snapshot, hard_state, cluster_version, changes, torn, end })
}

/// Appends a hard state that marks every entry as committed, after truncating any torn final record as etcd does.
///
/// Use this only on a copy that will run as a single-member cluster, which needs no agreement from other members.
pub(super) fn commit_all(dir: &Utf8Path) -> Result<(), WalError> {
    let wal = read(dir)?;
    let HardState { term, vote, .. } = wal.hard_state;
    let state = State { term, vote: vote.map_or(0, |member| member.0), commit: wal.last.index };
    let path = dir.join(&wal.end.file);
    let append = || {
        let mut file = fs_err::OpenOptions::new().write(true).open(&path)?;
        file.set_len(wal.end.offset)?;
        file.seek(io::SeekFrom::End(0))?;
        file.write_all(&segment::encode_state_frame(wal.end.crc, &state.encode_to_vec()))
    };
    append().map_err(|source| WalError::Io { path: path.clone(), source })
}

pub(super) fn exists(dir: &Utf8Path) -> io::Result<bool> {
    match segments(dir) {
        Err(WalError::Missing) => Ok(false),
        Err(WalError::Io { source, .. }) => Err(source),
        // A WAL with a gap between its segments still exists.
        Ok(_) | Err(WalError::Damaged { .. }) => Ok(true),
    }
}

/// Lists the segment files in order. A name is `<sequence>-<first index>.wal`, with 16 hex digits for each number.
fn segments(dir: &Utf8Path) -> Result<Vec<String>, WalError> {
    let failed = |source| WalError::Io { path: dir.to_owned(), source };
    let names = match super::names(dir) {
        Ok(names) => names,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Err(WalError::Missing),
        Err(e) => return Err(failed(e)),
    };
    let mut found: Vec<_> = names.into_iter().filter_map(|name| Some((sequence(&name)?, name))).collect();
    found.sort();
    if found.is_empty() {
        return Err(WalError::Missing);
    }
    if let Some(pair) = found.windows(2).find(|pair| pair[0].0 + 1 != pair[1].0) {
        let what = "previous WAL segment is missing".to_owned();
        return Err(WalError::Damaged { file: pair[1].1.clone(), offset: 0, what, ids: None });
    }
    Ok(found.into_iter().map(|(_, name)| name).collect())
}

fn sequence(name: &str) -> Option<u64> {
    let (sequence, index) = name.strip_suffix(".wal")?.split_once('-')?;
    let is_hex = |text: &str| text.len() == 16 && text.bytes().all(|b| b.is_ascii_hexdigit());
    if is_hex(sequence) && is_hex(index) { u64::from_str_radix(sequence, 16).ok() } else { None }
}

/// The raft state accumulated from the WAL records read so far.
#[derive(Default)]
struct Reader {
    ids: Option<(ClusterId, MemberId)>,
    last: Position,
    state: State,
    snapshots: BTreeSet<Position>,
    cluster_version: Option<(u16, u16)>,
    changes: Vec<VoterChange>,
}

impl Reader {
    /// Updates the raft state read so far with the next WAL record. An error describes how the WAL is corrupt.
    fn apply(&mut self, kind: segment::Kind, data: &[u8]) -> Result<(), &'static str> {
        match kind {
            segment::Kind::Metadata => {
                let metadata = Metadata::decode(data).map_err(|_| "invalid metadata record")?;
                let ids = (ClusterId(metadata.cluster), MemberId(metadata.node));
                if self.ids.is_some_and(|earlier_ids| earlier_ids != ids) {
                    return Err("WAL segments belong to different members");
                }
                self.ids = Some(ids);
            }
            segment::Kind::Entry => {
                let entry = Entry::decode(data).map_err(|_| "invalid raft entry")?;
                let highest_index = self.last.index.max(self.snapshots.last().map_or(0, |snapshot| snapshot.index));
                // The first entry may have any index, because etcd purges old segments.
                let follows_gap = highest_index != 0 && entry.index > highest_index.saturating_add(1);
                if follows_gap {
                    return Err("raft entries are missing");
                }

                // A repeated index overwrites the uncommitted entries from there on, including their membership
                // changes.
                self.last = Position { term: entry.term, index: entry.index };
                while self.changes.pop_if(|change| change.index >= entry.index).is_some() {}

                match entry.kind {
                    NORMAL => self.cluster_version = version_set_by(&entry.data).or(self.cluster_version),
                    CONF_CHANGE => self.changes.extend(voter_change(&entry)?),
                    _ => {}
                }
            }
            segment::Kind::State => self.state = State::decode(data).map_err(|_| "invalid raft state")?,
            segment::Kind::Snapshot => {
                let record = SnapshotRecord::decode(data).map_err(|_| "invalid snapshot record")?;
                self.snapshots.insert(Position { term: record.term, index: record.index });
            }
        }

        Ok(())
    }
}

/// Returns an entry's effect on the voters. The WAL does not show whether etcd rejected the change when applying it.
fn voter_change(entry: &Entry) -> Result<Option<VoterChange>, &'static str> {
    let change = ConfChange::decode(entry.data.as_slice()).map_err(|_| "invalid membership change")?;
    let is_voter = match change.kind {
        0 => true,
        1 | 3 => false,
        // `ConfChangeUpdateNode` changes only a peer URL.
        _ => return Ok(None),
    };
    Ok(Some(VoterChange { index: entry.index, member: MemberId(change.node), is_voter }))
}

/// Returns the cluster version that an entry sets, if any.
fn version_set_by(data: &[u8]) -> Option<(u16, u16)> {
    if let Ok(Proposal { cluster_version: Some(ClusterVersion { version }) }) = Proposal::decode(data) {
        return parse_version(&version);
    }
    let old = V2Proposal::decode(data).ok()?;
    if old.method == "PUT" && old.path == "/0/version" { parse_version(&old.value) } else { None }
}

fn parse_version(text: &str) -> Option<(u16, u16)> {
    let mut parts = text.split('.');
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests;
