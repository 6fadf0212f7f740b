//! Reads and writes the running cluster's keys through the daemon.

use crate::code::RunCode;
use crate::exit::{Exit, Failure};
use crate::rpc;
use camino::Utf8Path;
use e2d_backup::store::with_backoff;
use e2d_history::key::KeyRange;
use e2d_runtime::admin;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::proto::keys_client::KeysClient;
use e2d_runtime::proto::{
    CheckLeaseRequest, KeyAccess, KeyWrite, ReadKeysReply, ReadKeysRequest, StoredKey, WriteKeysRequest,
};
use prost::Message as _;
use secrecy::ExposeSecret as _;
use std::collections::{HashMap, VecDeque};
use std::time::Duration;
use tonic::transport::Channel;
use tonic::{Code as Grpc, Response, Status};

/// The delays between attempts, which outlast a leader election.
const BACKOFF: [Duration; 10] = [Duration::from_secs(1); 10];
/// Pages grow until they reach about this size.
const PAGE_BYTES: usize = 2 << 20;
const MAX_CACHED_LEASES: usize = 100_000;

pub(super) struct Live {
    client: KeysClient<Channel>,
    access: Option<KeyAccess>,
    /// Whether each lease was alive when it was first checked.
    leases: HashMap<i64, bool>,
}

impl Live {
    /// `cluster` is etcd's cluster ID, from the daemon's status.
    pub(super) async fn connect(socket: &Utf8Path, site: &SiteConfig, cluster: String) -> Result<Self, Failure> {
        let passwords = e2d_runtime::node::auth::passwords(&site.etcd_auth).map_err(|error| {
            Failure::boxed(Exit::BadConfiguration, error.into(), None).reason(RunCode::AuthCredentialsInvalid)
        })?;
        let passwords = passwords.iter().map(|credentials| credentials.password.expose_secret().into()).collect();
        let access = Some(KeyAccess { cluster, user: site.etcd_auth.user.clone(), passwords });
        Ok(Self { client: admin::connect_keys(socket).await.map_err(rpc::failure)?, access, leases: HashMap::new() })
    }

    /// Reads at most `limit` current keys, from `first` up to and including `last`.
    pub(super) async fn page(&self, first: &[u8], last: &[u8], limit: u32) -> Result<ReadKeysReply, Failure> {
        let range_end = [last, &[0]].concat();
        self.read(&ReadKeysRequest { key: first.into(), range_end, limit, ..ReadKeysRequest::default() }).await
    }

    /// Starts reading a range at a revision, or at the current one.
    pub(super) async fn scan(&self, range: &KeyRange, revision: Option<i64>) -> Result<Scan, Failure> {
        // etcd refuses an empty key.
        let key = range.start.clone().max(vec![0]);
        let next =
            ReadKeysRequest { access: None, key, range_end: range.end(), revision: revision.unwrap_or(0), limit: 8 };
        let mut scan = Scan { next, page: VecDeque::new(), has_more: true };
        scan.fill(self).await?;
        Ok(scan)
    }

    /// Returns the indexes of the conflicting writes. A write that succeeded before a retry conflicts with itself.
    pub(super) async fn write(&self, writes: &[KeyWrite]) -> Result<Vec<u32>, Status> {
        let request = || WriteKeysRequest { access: self.access.clone(), writes: writes.into() };
        Ok(with_retries(|| async { self.client.clone().write(request()).await }).await?.conflicts)
    }

    /// Returns whether the daemon is an agent that refuses all writes. It refuses even an empty one.
    pub(super) async fn is_read_only(&self) -> bool {
        self.write(&[]).await.is_err_and(|status| is_refused_write(&status))
    }

    /// Like [`Self::is_alive_now`], but remembers the result.
    pub(super) async fn is_alive(&mut self, lease: i64) -> Result<bool, Failure> {
        if self.leases.len() >= MAX_CACHED_LEASES {
            self.leases.clear();
        }
        if !self.leases.contains_key(&lease) {
            self.leases.insert(lease, self.is_alive_now(lease).await?);
        }
        Ok(self.leases[&lease])
    }

    /// Returns whether a key can be written with this lease, where 0 means none.
    pub(super) async fn is_alive_now(&self, lease: i64) -> Result<bool, Failure> {
        let check = || async {
            self.client.clone().check_lease(CheckLeaseRequest { access: self.access.clone(), lease }).await
        };
        Ok(lease == 0 || with_retries(check).await.map_err(failure)?.alive)
    }

    async fn read(&self, request: &ReadKeysRequest) -> Result<ReadKeysReply, Failure> {
        let request = || ReadKeysRequest { access: self.access.clone(), ..request.clone() };
        with_retries(|| async { self.client.clone().read(request()).await }).await.map_err(failure)
    }
}

/// A cursor over the running cluster's keys at one revision.
pub(super) struct Scan {
    next: ReadKeysRequest,
    page: VecDeque<StoredKey>,
    has_more: bool,
}

impl Scan {
    pub(super) fn revision(&self) -> i64 {
        self.next.revision
    }

    pub(super) fn peek(&self) -> Option<&StoredKey> {
        self.page.front()
    }

    /// Advances past `key` and returns it, if it is the next one.
    pub(super) async fn take(&mut self, live: &Live, key: &[u8]) -> Result<Option<StoredKey>, Failure> {
        let found = self.page.pop_front_if(|next| next.key == key);
        self.fill(live).await?;
        Ok(found)
    }

    async fn fill(&mut self, live: &Live) -> Result<(), Failure> {
        if self.page.is_empty() && self.has_more {
            let reply = live.read(&self.next).await?;
            if self.next.revision == 0 {
                self.next.revision = reply.revision;
            }
            if let Some(last) = reply.keys.last() {
                self.next.key = [&last.key[..], &[0]].concat();
                self.next.limit =
                    (reply.keys.len() * PAGE_BYTES / reply.encoded_len()).min(2 * reply.keys.len()) as u32;
            }
            (self.page, self.has_more) = (reply.keys.into(), reply.more);
        }
        Ok(())
    }
}

async fn with_retries<T, F: Future<Output = Result<Response<T>, Status>>>(call: impl Fn() -> F) -> Result<T, Status> {
    let is_transient = |status: &Status| status.code() == Grpc::Unavailable;
    Box::pin(with_backoff(BACKOFF.into_iter(), is_transient, call)).await.map(Response::into_inner)
}

fn is_refused_write(status: &Status) -> bool {
    admin::reason(status) == Some(RunCode::WritesNotAllowed.to_string().as_str())
}

pub(super) fn read_only_failure(command: &str) -> Failure {
    let message = "the agent is read-only, because it runs without --allow-writes";
    let hint = format!("restart the agent with --allow-writes, and run {command}");
    Failure::boxed(Exit::Failed, message.into(), Some(hint)).reason(RunCode::WritesNotAllowed)
}

pub(super) fn failure(status: Status) -> Failure {
    if is_refused_write(&status) {
        return read_only_failure("the command again");
    }

    let (exit, hint) = match status.code() {
        Grpc::Unauthenticated => {
            (Exit::Failed, "pass --etcd-user and --etcd-password-file for a user who may read and write these keys")
        }
        Grpc::OutOfRange => {
            (Exit::Failed, "etcd does not have the preview's revision; preview again, without --preview-revision")
        }
        Grpc::Unimplemented => (Exit::Failed, "upgrade and restart the daemon"),
        Grpc::Unavailable => (Exit::TryAgain, "check `e2d status`, and run the command again with the same revision"),
        Grpc::PermissionDenied => return rpc::failure(status.into()),
        _ => (Exit::Failed, "check `e2d status`, and run the command again with the same revision"),
    };
    let message =
        if status.code() == Grpc::Unimplemented { "the daemon is too old to restore keys" } else { status.message() };
    Failure::boxed(exit, message.into(), Some(hint.into())).reason(RunCode::KeyRequestFailed)
}
