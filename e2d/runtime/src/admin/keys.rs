//! Implements the `Keys` service, through which an operator restores keys (S8).
//!
//! It is separate from `Admin`, so the gossip relay cannot reach it. It connects to etcd with the caller's credentials,
//! except in an agent.

use super::Target;
use super::service::{AdminService, Caller, invalid, with_reason};
use crate::code::Code;
use crate::proto::key_write::Operation;
use crate::proto::keys_server::{Keys, KeysServer};
use crate::proto::{
    CheckLeaseReply, CheckLeaseRequest, KeyAccess, KeyWrite, ReadKeysReply, ReadKeysRequest, StoredKey, WriteKeysReply,
    WriteKeysRequest,
};
use e2d_core::base::id::Digest;
use e2d_etcd::client::{CallError, Client, Credentials, Kind, MemberAddress, VOLATILE_PREFIX};
use e2d_pki::Role;
use etcd_client::{Compare, CompareOp, GetOptions, KeyValue, PutOptions, ResponseHeader, Txn, TxnOp, TxnOpResponse};
use prost::Message as _;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tonic::service::interceptor::InterceptedService;
use tonic::{Request, Response, Status};

pub(crate) const MAX_MESSAGE_BYTES: usize = 16 << 20;
const MAX_PAGE_KEYS: u32 = 4096;
const MAX_PASSWORDS: usize = 8;
const ETCD_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a login is reused. Each one costs etcd a bcrypt hash.
const LOGIN_LIFETIME: Duration = Duration::from_secs(10);

type Check = fn(Request<()>) -> Result<Request<()>, Status>;

/// The agent's own connection to etcd, which the service uses in place of the caller's credentials.
pub(crate) trait LentConnection: Send + Sync {
    fn allows_writes(&self) -> bool;

    /// Fails unless etcd has the cluster ID that the caller expects.
    fn client(&self, access: &KeyAccess) -> Result<Client, Box<Status>>;
}

pub(super) struct KeysService {
    admin: AdminService,
    agent: Option<Box<dyn LentConnection>>,
    /// The last login: a digest of its [`KeyAccess`], its time and its connection.
    login: Mutex<Option<(Digest, Instant, Client)>>,
}

/// Returns the service. It checks the caller before it reads a request's body.
pub(super) fn server(
    admin: AdminService,
    agent: Option<Box<dyn LentConnection>>,
) -> InterceptedService<KeysServer<KeysService>, Check> {
    let server = KeysServer::new(KeysService { admin, agent, login: Mutex::default() });
    InterceptedService::new(server.max_decoding_message_size(MAX_MESSAGE_BYTES), |call| {
        Caller::authorize(&call, Role::Operate).map_err(|refused| *refused)?;
        if Target::of(call.metadata().as_ref()).is_some() {
            return Err(invalid("keys are never relayed to another node; call that node directly"));
        }
        Ok(call)
    })
}

impl KeysService {
    /// Returns a client of the local etcd, logged in with the caller's credentials in `access`.
    ///
    /// Fails unless etcd is open to clients and still has the cluster ID that the caller expects. A restore changes
    /// that ID.
    async fn connect(&self, access: Option<KeyAccess>) -> Result<Client, Status> {
        let access = access.filter(|access| access.passwords.len() <= MAX_PASSWORDS);
        let access =
            access.ok_or_else(|| invalid(format!("access: required, with at most {MAX_PASSWORDS} passwords")))?;

        if let Some(agent) = &self.agent {
            return Ok(agent.client(&access).map_err(|refused| *refused)?.with_timeout(ETCD_TIMEOUT));
        }

        let published = self.admin.picture.borrow().clone();
        // etcd's socket also works while its client port is closed, when a write could still be discarded.
        let is_open = published.status.etcd == "open";
        let lineage = match &published.status.lineage {
            Some(lineage) if lineage.state == "live" && is_open => lineage,
            _ => {
                let message = "this node's etcd is not open to clients";
                return Err(with_reason(Status::unavailable(message), Code::KeyRequestFailed));
            }
        };
        if lineage.cluster != access.cluster {
            let message = "the cluster was restored since this command began; run the command again";
            return Err(with_reason(Status::failed_precondition(message), Code::KeyRequestFailed));
        }

        // Each login costs etcd a bcrypt hash, so reuse the last one if it is recent and had the same credentials.
        let digest = Digest::of(&access.encode_to_vec());
        let mut login = self.login.lock().await;
        if let Some((cached_digest, logged_in_at, client)) = login.as_ref()
            && *cached_digest == digest
            && logged_in_at.elapsed() < LOGIN_LIFETIME
        {
            return Ok(client.clone());
        }

        let client = Box::pin(self.log_in(access)).await.map_err(|error| to_status(&error))?.with_timeout(ETCD_TIMEOUT);
        *login = Some((digest, Instant::now(), client.clone()));
        Ok(client)
    }

    async fn log_in(&self, KeyAccess { user, passwords, .. }: KeyAccess) -> Result<Client, CallError> {
        let address = MemberAddress::Unix(self.admin.home.join(e2d_etcd::socket::CLIENT));
        let anonymous = Client::new(address.clone(), None, None).await?;
        if !anonymous.is_auth_enabled().await? {
            return Ok(anonymous);
        }
        let mut client = Ok(anonymous);
        for password in passwords {
            client = Client::new(
                address.clone(),
                None,
                Some(&Credentials { user: user.clone(), password: password.into() }),
            )
            .await;
            if !client.as_ref().is_err_and(|error| error.kind == Kind::AuthRequired) {
                break;
            }
        }
        client
    }
}

#[tonic::async_trait]
impl Keys for KeysService {
    /// Reads one page of a key range from the local etcd, with the caller's credentials.
    ///
    /// The page has fewer keys than requested if they would not fit into one gRPC message. Fails if even a single key
    /// does not fit.
    async fn read(&self, call: Request<ReadKeysRequest>) -> Result<Response<ReadKeysReply>, Status> {
        let ReadKeysRequest { access, key, range_end, revision, limit } = call.into_inner();
        let client = self.connect(access).await?;

        let mut limit = limit.clamp(1, MAX_PAGE_KEYS);
        while limit > 0 {
            let options =
                GetOptions::new().with_range(range_end.clone()).with_revision(revision).with_limit(limit.into());
            let page = client.range(&key, options, MAX_MESSAGE_BYTES).await.map_err(|error| to_status(&error))?;
            if let Some(mut page) = page {
                let to_stored_key = |pair: KeyValue| {
                    let mod_revision = pair.mod_revision();
                    let lease = pair.lease();
                    let (key, value) = pair.into_key_value();
                    StoredKey { key, value, mod_revision, lease }
                };

                let more = page.more();
                let revision = page.header().map_or(0, ResponseHeader::revision);
                let keys = page.take_kvs().into_iter().map(to_stored_key).collect();
                return Ok(Response::new(ReadKeysReply { keys, more, revision }));
            }

            // The page exceeds the message limit, so retry with fewer keys.
            limit = if limit == 1 { 0 } else { limit.div_ceil(8) };
        }

        Err(with_reason(Status::resource_exhausted("a value exceeds the limit of 16 MiB"), Code::KeyRequestFailed))
    }

    async fn write(&self, call: Request<WriteKeysRequest>) -> Result<Response<WriteKeysReply>, Status> {
        let by = Caller::authorize(&call, Role::Operate).map_err(|refused| *refused)?.name;
        if self.agent.as_ref().is_some_and(|agent| !agent.allows_writes()) {
            let message = "the agent is read-only, because it runs without --allow-writes";
            return Err(with_reason(Status::failed_precondition(message), Code::WritesNotAllowed));
        }

        let WriteKeysRequest { access, writes } = call.into_inner();
        if writes.iter().any(|write| write.key.starts_with(VOLATILE_PREFIX.as_bytes())) {
            return Err(invalid(format!("the keys under {VOLATILE_PREFIX} belong to e2d")));
        }
        let client = self.connect(access).await?;
        let response = client.transaction(transaction(&writes)).await.map_err(|error| to_status(&error))?;
        let mut reply =
            WriteKeysReply { conflicts: Vec::new(), revision: response.header().map_or(0, ResponseHeader::revision) };
        if response.succeeded() && !writes.is_empty() {
            let keys = writes.iter().filter(|write| write.operation() != Operation::Check).count();
            tracing::info!(by, keys, revision = reply.revision, "wrote keys for an operator");
        }
        for (index, (write, response)) in (0..).zip(writes.iter().zip(response.op_responses())) {
            if let TxnOpResponse::Get(found) = response
                && found.kvs().first().map_or(0, KeyValue::mod_revision) != write.expected_revision
            {
                reply.conflicts.push(index);
            }
        }
        Ok(Response::new(reply))
    }

    async fn check_lease(&self, call: Request<CheckLeaseRequest>) -> Result<Response<CheckLeaseReply>, Status> {
        let CheckLeaseRequest { access, lease } = call.into_inner();
        let ttl = self.connect(access).await?.lease_ttl(lease).await.map_err(|error| to_status(&error))?;
        Ok(Response::new(CheckLeaseReply { alive: ttl.is_some() }))
    }
}

/// Builds a transaction that applies the writes, or else reads each key's revision.
fn transaction(writes: &[KeyWrite]) -> Txn {
    let (mut conditions, mut changes, mut reads) = (Vec::new(), Vec::new(), Vec::new());
    for write in writes {
        let key = write.key.as_slice();
        conditions.push(Compare::mod_revision(key, CompareOp::Equal, write.expected_revision));
        changes.extend(match write.operation() {
            Operation::Check => None,
            Operation::Put => {
                Some(TxnOp::put(key, write.value.as_slice(), Some(PutOptions::new().with_lease(write.lease))))
            }
            Operation::Delete => Some(TxnOp::delete(key, None)),
        });
        reads.push(TxnOp::get(key, Some(GetOptions::new().with_keys_only())));
    }
    Txn::new().when(conditions).and_then(changes).or_else(reads)
}

fn to_status(error: &CallError) -> Status {
    let code = match error.kind {
        Kind::AuthRequired => tonic::Code::Unauthenticated,
        Kind::Compacted | Kind::FutureRevision => tonic::Code::OutOfRange,
        Kind::NoSpace | Kind::Corrupt | Kind::NotForLearners => tonic::Code::FailedPrecondition,
        // Such as an expired lease, or a transaction above etcd's limits.
        Kind::Other => tonic::Code::Aborted,
        _ => tonic::Code::Unavailable,
    };
    with_reason(Status::new(code, error.to_string()), Code::KeyRequestFailed)
}
