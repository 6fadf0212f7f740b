//! The gRPC admin API: its messages, its Unix socket and TCP servers, and its client.
//!
//! The messages in `proto/admin.proto` are the only external view of a node. The CLI renders them as text or JSON.

mod client;
mod decisions;
mod keys;
mod proofs;
mod relay;
pub mod request;
mod revision;
mod server;
mod service;
mod session;
pub(crate) mod tcp;
mod upgrade;

pub(crate) use client::connect_endpoint;
pub use client::connect_keys;
pub use client::{AdminCallError, connect, connect_without_call_timeout};
pub(crate) use keys::LentConnection;
pub use proofs::fetch_proof;
pub(crate) use relay::Responder;
pub use relay::Target;
pub use revision::RevisionProbe;
pub(crate) use server::{Additions, serve_with};
pub use server::{ServeError, serve};
pub use service::{AdminService, reason};
pub(crate) use service::{Caller, with_reason};
pub use session::GossipSession;
