//! The gRPC admin API: its messages, its Unix socket and TCP servers, and its client.
//!
//! The messages in `proto/admin.proto` are the only external view of a node. The CLI renders them as text or JSON.

mod agent_keys;
mod client;
mod decisions;
mod drills;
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

pub(crate) use agent_keys::AgentKeys;
pub(crate) use client::connect_keys;
pub use client::{AdminCallError, connect, connect_without_call_timeout};
pub(crate) use drills::fetch_hash;
pub(crate) use proofs::fetch_proof;
pub(crate) use relay::Responder;
pub use relay::Target;
pub use revision::RevisionProbe;
pub use server::{ServeError, serve};
pub(crate) use server::{serve_agent, serve_node};
pub use service::{AdminService, reason};
pub use session::GossipSession;

#[doc(hidden)]
pub use crate::compat::admin::*;
