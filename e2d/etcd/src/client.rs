//! The supervisor's etcd client. Every call has a timeout and a classified error.
//!
//! A call is repeated only if etcd rejects its token; [`CallError::effect`] tells the caller whether a change may have
//! been applied. Responses reflect the contacted member unless documented as linearizable. Except in `keys`, the client
//! writes only the restore marker and the volatile prefix (S8).

mod changes;
mod channel;
mod error;
mod keys;
mod pinned;
mod session;
mod snapshot;
mod upgrade;

pub use changes::{Change, Changes};
pub use channel::{MemberAddress, TlsSettings};
pub use error::{CallError, Effect, Kind};
pub use session::{Login, Session};
pub use snapshot::{Chunk, Snapshot};

use e2d_core::base::id::{ClusterId, MemberId, Revision};
use error::Call;
use etcd_client::{
    AlarmAction, AlarmOptions, AlarmType, Client as Raw, CompactionOptions, ConnectOptions, DeleteOptions, GetOptions,
    MemberAddOptions, ResponseHeader, Txn, TxnOp,
};
use secrecy::{ExposeSecret, SecretString};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::client::*;

/// The prefix of e2d's own keys. A restore deletes everything under it.
pub const VOLATILE_PREFIX: &str = "/_e2d";
/// The key of the restore marker, which records the backup that a cluster was restored from.
pub const MARKER: &str = "/_e2d/snapshot";

/// The default timeout of a call.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection to one member. Clones share it.
#[derive(Clone)]
pub struct Client {
    /// In an `Arc`, because the raw client is large and many futures hold a `Client`.
    raw: Arc<Raw>,
    /// The connection without credentials.
    channel: tonic::transport::Channel,
    session: Option<Arc<Session>>,
    address: String,
    timeout: Duration,
}

#[derive(Clone, Debug)]
pub struct Credentials {
    /// The user name. Most calls require `root`.
    pub user: String,
    pub password: SecretString,
}

/// A member's response to etcd's `Status` call, which needs no quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    pub cluster: ClusterId,
    pub member: MemberId,
    pub version: String,
    /// The leader, as far as this member knows.
    pub leader: Option<MemberId>,
    pub term: u64,
    /// The highest raft index that this member knows to be committed.
    pub committed: u64,
    /// The highest raft index that this member has applied.
    pub applied: u64,
    /// The current revision of this member's keyspace.
    pub revision: Revision,
    pub learner: bool,
    pub database_bytes: u64,
    /// The part of the database file that is in use.
    pub used_bytes: u64,
    /// The errors that the member reports, such as active alarms or a missing leader.
    pub errors: Vec<String>,
}

impl Status {
    /// Parses the active alarms of all members from `errors`. Unlike [`Client::alarms`], this needs no raft proposal.
    #[must_use]
    pub fn alarms(&self) -> Vec<Alarm> {
        let alarm = |error: &String| {
            let kind = match error {
                error if error.contains("NOSPACE") => AlarmKind::NoSpace,
                error if error.contains("CORRUPT") => AlarmKind::Corrupt,
                _ => return None,
            };
            let member = error.split_whitespace().find_map(|part| part.strip_prefix("memberID:")?.parse().ok());
            Some(Alarm { member: MemberId(member.unwrap_or_default()), kind })
        };
        self.errors.iter().filter_map(alarm).collect()
    }
}

/// An entry in etcd's member list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub id: MemberId,
    /// Empty until the member has started once.
    pub name: String,
    pub peer_urls: Vec<String>,
    /// Empty until the member has started once.
    pub client_urls: Vec<String>,
    pub learner: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Consistency {
    /// A serializable read of this member's state. Needs no quorum.
    Local,
    /// Includes everything committed before the call. Needs a quorum, and learners reject it.
    Linearizable,
}

/// A `HashKV` result: the keyspace hash up to a revision. Two members agree if all fields but `revision` are equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KvHash {
    pub hash: u32,
    /// The compaction revision. Hashes with different compaction revisions are not comparable.
    pub compacted: Revision,
    /// The revision that was hashed up to. It is 0 before etcd 3.6, which added the field.
    pub hashed: Revision,
    /// The member's current revision when it computed the hash.
    pub revision: Revision,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Alarm {
    /// The member that raised the alarm, or 0 where etcd 3.4 and 3.5 omit it.
    pub member: MemberId,
    pub kind: AlarmKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlarmKind {
    /// `NOSPACE`: the database has reached its quota.
    NoSpace,
    /// `CORRUPT`: the members' data differs.
    Corrupt,
}

impl Client {
    /// Creates a client for one member. It connects on first use, or immediately if `credentials` are given.
    pub async fn new(
        address: MemberAddress,
        tls: Option<TlsSettings>,
        credentials: Option<&Credentials>,
    ) -> Result<Self, CallError> {
        let name = address.to_string();
        let channel = channel::open(address, tls);
        let options = credentials.map(|Credentials { user, password }| {
            ConnectOptions::new().with_user(user, password.expose_secret()).with_auto_token_refresh(true)
        });
        let call = Call { name: "authenticate", address: &name, is_write: false };
        let raw = tokio::time::timeout(
            DEFAULT_TIMEOUT,
            Raw::from_channel(etcd_client::Channel::Tonic(channel.clone()), options),
        );
        let raw = raw.await.map_err(|_| call.timed_out())?.map_err(|error| call.failed(&error))?;
        Ok(Self { raw: Arc::new(raw), channel, session: None, address: name, timeout: DEFAULT_TIMEOUT })
    }

    /// Returns a client on the same connection with a different per-call timeout. The default is 5 s.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Self { timeout, ..self.clone() }
    }

    /// Returns the underlying `etcd_client` client, for calls that this type does not wrap, such as watches and leases.
    #[must_use]
    pub fn raw(&self) -> Raw {
        Raw::clone(&self.raw)
    }

    pub async fn status(&self) -> Result<Status, CallError> {
        let call = self.read_call("status");
        let request = || async { self.raw.maintenance_client().status().await };
        let response = self.send(call, request).await?;
        let header = require_header(call, response.header())?;
        Ok(Status {
            cluster: ClusterId(header.cluster_id()),
            member: MemberId(header.member_id()),
            version: response.version().to_owned(),
            leader: (response.leader() != 0).then_some(MemberId(response.leader())),
            term: response.raft_term(),
            committed: response.raft_index(),
            applied: response.raft_applied_index(),
            revision: Revision(header.revision()),
            learner: response.is_learner(),
            database_bytes: response.db_size().cast_unsigned(),
            used_bytes: response.raft_used_db_size().cast_unsigned(),
            errors: response.errors().to_vec(),
        })
    }

    /// Lists the members, sorted by ID.
    ///
    /// A linearizable list works on every etcd version: a linearizable read first makes this member apply everything
    /// committed, including membership changes, and its local list is then current.
    pub async fn members(&self, consistency: Consistency) -> Result<Vec<Member>, CallError> {
        if consistency == Consistency::Linearizable {
            self.revision(consistency).await?;
        }
        let request = || async { self.raw.cluster_client().member_list().await };
        let response = self.send(self.read_call("list members"), request).await?;
        Ok(sorted_members(response.members()))
    }

    /// Adds a learner with these peer URLs. Returns its ID and the new member list.
    pub async fn add_learner(&self, peer_urls: &[&str]) -> Result<(MemberId, Vec<Member>), CallError> {
        let call = self.write_call("add learner");
        let urls: Vec<String> = peer_urls.iter().map(ToString::to_string).collect();
        let options = Some(MemberAddOptions::new().with_is_learner());
        let request = || async { self.raw.cluster_client().member_add(urls.clone(), options.clone()).await };
        let response = self.send(call, request).await?;
        let added = response.member().ok_or_else(|| call.malformed("response has no member"))?;
        Ok((MemberId(added.id()), sorted_members(response.member_list())))
    }

    /// Promotes a learner to a voter. etcd requires only 90 % of the raft log, so its database may still be far behind.
    pub async fn promote(&self, member: MemberId) -> Result<Vec<Member>, CallError> {
        let request = || async { self.raw.cluster_client().member_promote(member.0).await };
        let response = self.send(self.write_call("promote"), request).await?;
        Ok(sorted_members(response.members()))
    }

    /// Removes a member, and returns the remaining ones.
    pub async fn remove(&self, member: MemberId) -> Result<Vec<Member>, CallError> {
        let request = || async { self.raw.cluster_client().member_remove(member.0).await };
        let response = self.send(self.write_call("remove member"), request).await?;
        Ok(sorted_members(response.members()))
    }

    /// Transfers leadership to a voter. Must be called on the leader.
    pub async fn move_leader(&self, to: MemberId) -> Result<(), CallError> {
        let request = || async { self.raw.maintenance_client().move_leader(to.0).await };
        self.send(self.write_call("move leader"), request).await.map(drop)
    }

    /// Returns the current revision. A successful linearizable read also proves that this member can reach a quorum.
    pub async fn revision(&self, consistency: Consistency) -> Result<Revision, CallError> {
        let call = self.read_call(match consistency {
            Consistency::Local => "local read",
            Consistency::Linearizable => "linearizable read",
        });
        let options = GetOptions::new().with_count_only();
        let options = if consistency == Consistency::Local { options.with_serializable() } else { options };
        let request = || async { self.raw.kv_client().get(MARKER, Some(options.clone())).await };
        let response = self.send(call, request).await?;
        Ok(Revision(require_header(call, response.header())?.revision()))
    }

    /// Hashes the member's keyspace up to a revision, or all of it if `up_to` is 0.
    pub async fn hash_kv(&self, up_to: Revision) -> Result<KvHash, CallError> {
        let call = self.read_call("hash");
        let request = || async { self.raw.maintenance_client().hash_kv(up_to.0).await };
        let response = self.send(call, request).await?;
        Ok(KvHash {
            hash: response.hash(),
            compacted: Revision(response.compact_version()),
            hashed: Revision(response.hash_revision()),
            revision: Revision(require_header(call, response.header())?.revision()),
        })
    }

    /// Returns the member's etcd version and its keyspace hash up to `revision`. Only hashes from the same version are
    /// comparable.
    ///
    /// An explicit revision may already be compacted, or be answered from the hash of an earlier compaction, which not
    /// every member has. If `revision` is the member's current one, the whole keyspace is therefore hashed instead.
    pub async fn comparable_hash(&self, revision: Revision) -> Result<(String, KvHash), CallError> {
        let status = self.status().await?;
        if status.revision == revision {
            let newest = self.hash_kv(Revision(0)).await?;
            if newest.revision == revision {
                return Ok((status.version, newest));
            }
        }
        Ok((status.version, self.hash_kv(revision).await?))
    }

    /// Compacts the history before a revision. Waits, up to the timeout, until this member has physically removed it.
    pub async fn compact(&self, up_to: Revision) -> Result<(), CallError> {
        let options = Some(CompactionOptions::new().with_physical());
        let request = || async { self.raw.kv_client().compact(up_to.0, options.clone()).await };
        self.send(self.write_call("compact"), request).await.map(drop)
    }

    /// Defragments the member's database. The member serves no requests meanwhile. Choose a timeout that suits the
    /// database size.
    pub async fn defragment(&self) -> Result<(), CallError> {
        let request = || async { self.raw.maintenance_client().defragment().await };
        self.send(self.write_call("defragment"), request).await.map(drop)
    }

    pub async fn alarms(&self) -> Result<Vec<Alarm>, CallError> {
        let request = || async { self.raw.maintenance_client().alarm(AlarmAction::Get, AlarmType::None, None).await };
        let response = self.send(self.read_call("list alarms"), request).await?;
        let alarm = |alarm: &etcd_client::AlarmMember| {
            let kind = match alarm.alarm() {
                AlarmType::None => return None,
                AlarmType::Nospace => AlarmKind::NoSpace,
                AlarmType::Corrupt => AlarmKind::Corrupt,
            };
            Some(Alarm { member: MemberId(alarm.member_id()), kind })
        };
        Ok(response.alarms().iter().filter_map(alarm).collect())
    }

    /// Disarms one alarm, which must be exactly as [`Self::alarms`] returned it. For any other alarm, etcd reports
    /// success and does nothing.
    pub async fn disarm(&self, alarm: Alarm) -> Result<(), CallError> {
        let mut options = AlarmOptions::new();
        options.with_member(alarm.member.0);
        let kind = match alarm.kind {
            AlarmKind::NoSpace => AlarmType::Nospace,
            AlarmKind::Corrupt => AlarmType::Corrupt,
        };
        let request = || async {
            self.raw.maintenance_client().alarm(AlarmAction::Deactivate, kind, Some(options.clone())).await
        };
        self.send(self.write_call("disarm"), request).await.map(drop)
    }

    /// Streams a snapshot of the member's database. The timeout applies to each chunk.
    pub async fn snapshot(&self) -> Result<Snapshot, CallError> {
        // etcd may report a rejected token only in place of the first chunk.
        let request = || async {
            let mut stream = self.raw.maintenance_client().snapshot().await?;
            Ok((stream.message().await?, stream))
        };
        let (first, stream) = self.send(self.read_call("snapshot"), request).await?;
        Ok(Snapshot { first, stream, address: self.address.clone(), chunk_timeout: self.timeout })
    }

    /// Deletes the volatile prefix and writes the restore marker in one transaction, and returns its revision.
    ///
    /// Repeating the call writes the same marker, one revision later.
    pub async fn mark_restored(&self, marker: &[u8]) -> Result<Revision, CallError> {
        // etcd rejects a transaction that deletes and puts the same key, so the deleted ranges exclude the marker.
        let delete = |from: Vec<u8>, to: Vec<u8>| TxnOp::delete(from, Some(DeleteOptions::new().with_range(to)));
        let after_marker = [MARKER.as_bytes(), b"\0"].concat();
        let after_prefix = prefix_end(VOLATILE_PREFIX.as_bytes());
        let txn = Txn::new().and_then([
            delete(VOLATILE_PREFIX.into(), MARKER.into()),
            delete(after_marker, after_prefix),
            TxnOp::put(MARKER, marker, None),
        ]);
        let call = self.write_call("write restore marker");
        let request = || async { self.raw.kv_client().txn(txn.clone()).await };
        let response = self.send(call, request).await?;
        Ok(Revision(require_header(call, response.header())?.revision()))
    }

    /// Reads the restore marker linearizably.
    pub async fn marker(&self) -> Result<Option<Vec<u8>>, CallError> {
        let request = || async { self.raw.kv_client().get(MARKER, None).await };
        let response = self.send(self.read_call("read restore marker"), request).await?;
        Ok(response.kvs().first().map(|marker| marker.value().to_vec()))
    }

    fn read_call(&self, name: &'static str) -> Call<'_> {
        Call { name, address: &self.address, is_write: false }
    }

    fn write_call(&self, name: &'static str) -> Call<'_> {
        Call { name, address: &self.address, is_write: true }
    }

    /// Logs in if necessary, then sends the call. One timeout covers both.
    ///
    /// A token can expire between the two. etcd then applies nothing, so that call is sent once more.
    async fn send<T, R>(&self, call: Call<'_>, request: impl Fn() -> R) -> Result<T, CallError>
    where
        R: Future<Output = Result<T, etcd_client::Error>>,
    {
        let deadline = tokio::time::Instant::now() + self.timeout;
        let mut may_repeat = self.session.is_some();

        loop {
            let authorize: Pin<Box<dyn Future<Output = _> + Send + '_>> = Box::pin(self.authorize());
            tokio::time::timeout_at(deadline, authorize).await.map_err(|_| call.timed_out())??;

            let reply = tokio::time::timeout_at(deadline, Box::pin(request())).await.map_err(|_| call.timed_out())?;
            match reply.map_err(|error| call.failed(&error)) {
                Err(error) if may_repeat && error.is_token_invalid() => may_repeat = false,
                reply => return reply,
            }
        }
    }

    async fn timed<T>(
        &self,
        call: Call<'_>,
        request: impl Future<Output = Result<T, etcd_client::Error>>,
    ) -> Result<T, CallError> {
        match tokio::time::timeout(self.timeout, request).await {
            Ok(request) => request.map_err(|error| call.failed(&error)),
            Err(_) => Err(call.timed_out()),
        }
    }
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("place", &self.address).field("deadline", &self.timeout).finish_non_exhaustive()
    }
}

fn require_header<'a>(call: Call<'_>, header: Option<&'a ResponseHeader>) -> Result<&'a ResponseHeader, CallError> {
    header.ok_or_else(|| call.malformed("response has no header"))
}

fn sorted_members(members: &[etcd_client::Member]) -> Vec<Member> {
    let mut members: Vec<Member> = members
        .iter()
        .map(|member| Member {
            id: MemberId(member.id()),
            name: member.name().to_owned(),
            peer_urls: member.peer_urls().to_vec(),
            client_urls: member.client_urls().to_vec(),
            learner: member.is_learner(),
        })
        .collect();
    members.sort_unstable_by_key(|member| member.id);
    members
}

/// Returns the exclusive range end for a key prefix. The prefix's last byte must not be 255.
fn prefix_end(prefix: &[u8]) -> Vec<u8> {
    let mut next = prefix.to_vec();
    if let Some(last) = next.last_mut() {
        *last = last.saturating_add(1);
    }
    next
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alarms_are_parsed_from_status_errors() {
        let errors = [
            "memberID:10276657743932975437 alarm:NOSPACE ",
            "etcdserver: no leader",
            "alarm:CORRUPT ",
            "memberID:7  alarm:NOSPACE",
        ];
        let status = Status {
            cluster: ClusterId(1),
            member: MemberId(1),
            version: String::new(),
            leader: None,
            term: 0,
            committed: 0,
            applied: 0,
            revision: Revision(0),
            learner: false,
            database_bytes: 0,
            used_bytes: 0,
            errors: errors.map(str::to_owned).to_vec(),
        };
        let alarm = |member, kind| Alarm { member: MemberId(member), kind };
        let (full, corrupt) = (AlarmKind::NoSpace, AlarmKind::Corrupt);
        assert_eq!(status.alarms(), [alarm(10_276_657_743_932_975_437, full), alarm(0, corrupt), alarm(7, full)]);
    }
}
