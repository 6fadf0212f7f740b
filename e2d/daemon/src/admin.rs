//! The gRPC admin API: its server on the Unix socket, and its client.

pub use e2d_runtime::admin::{
    AdminCallError, AdminService, GossipSession, RevisionProbe, ServeError, Target, connect,
    connect_without_call_timeout, reason, serve,
};

#[doc(hidden)]
pub use e2d_runtime::admin::{
    AdminCallError as AskError, AdminService as Desk, connect_without_call_timeout as connect_patiently,
};

#[doc(hidden)]
pub use crate::proto as v1;

/// Operator requests and their replies.
pub mod request {
    pub use e2d_runtime::admin::request::{Operation, Reply, Request, RequestError, SnapshotReceipt};
}

#[doc(hidden)]
pub mod order {
    pub use super::request::*;
    pub use super::request::{Operation as Order, Reply as Answer, RequestError as Denial, SnapshotReceipt as Receipt};
}
