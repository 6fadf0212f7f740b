//! The messages of a relayed call. They are protobuf, so later versions can add fields.

use crate::admin::service::{reason, with_reason};
use bytes::Bytes;
use prost::Message;
use tonic::Status;

/// Distinguishes a [`Query`] from a startup check, which is JSON.
const PREFIX: &[u8] = b"\0admin1";
/// The largest request body and the largest part of a reply. Both must fit into one gossip message.
pub(super) const CHUNK_BYTES: usize = 32 * 1024;
/// The largest reply body.
pub(super) const MAX_REPLY_BYTES: usize = 1024 * 1024;

/// A unary gRPC call and its authenticated caller.
#[derive(Clone, Message)]
pub(super) struct Call {
    #[prost(string, tag = "1")]
    pub(super) path: String,
    #[prost(bytes = "bytes", tag = "2")]
    pub(super) body: Bytes,
    #[prost(string, tag = "3")]
    pub(super) caller: String,
    /// Whether the caller has the operate role, rather than the read role.
    #[prost(bool, tag = "4")]
    pub(super) may_operate: bool,
}

/// Starts a call, or polls for its reply.
#[derive(Clone, Message)]
pub(super) struct Query {
    /// A random ID that makes retransmissions harmless.
    #[prost(fixed64, tag = "1")]
    pub(super) id: u64,
    /// The target's boot ID. A restarted target must not run the call again.
    #[prost(fixed64, tag = "2")]
    pub(super) boot: u64,
    /// Present in the first query only.
    #[prost(message, optional, tag = "3")]
    pub(super) call: Option<Call>,
    /// The number of bytes of the reply body that the sender has already received.
    #[prost(uint64, tag = "4")]
    pub(super) offset: u64,
}

impl Query {
    pub(super) fn to_bytes(&self) -> Bytes {
        [PREFIX, self.encode_to_vec().as_slice()].concat().into()
    }

    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        Self::decode(bytes.strip_prefix(PREFIX)?).ok()
    }
}

/// The next part of a reply, or an error. The default value means that the call is still running.
#[derive(Clone, Message)]
pub(super) struct Part {
    #[prost(bytes = "bytes", tag = "1")]
    pub(super) body: Bytes,
    #[prost(bool, tag = "2")]
    pub(super) is_last: bool,
    #[prost(int32, tag = "3")]
    code: i32,
    #[prost(string, tag = "4")]
    message: String,
    #[prost(string, optional, tag = "5")]
    reason: Option<String>,
}

impl Part {
    pub(super) fn of(reply: &Result<Bytes, Status>, offset: u64) -> Self {
        match reply {
            Ok(body) => {
                let start = usize::try_from(offset).unwrap_or(usize::MAX).min(body.len());
                let end = body.len().min(start + CHUNK_BYTES);
                Self { body: body.slice(start..end), is_last: end == body.len(), ..Self::default() }
            }
            Err(status) => Self {
                code: status.code().into(),
                message: status.message().to_owned(),
                reason: reason(status).map(str::to_owned),
                ..Self::default()
            },
        }
    }

    pub(super) fn error(&self) -> Option<Status> {
        let status = (self.code != 0).then(|| Status::new(self.code.into(), self.message.clone()))?;
        Some(match &self.reason {
            Some(reason) => with_reason(status, reason),
            None => status,
        })
    }
}
