//! Relays admin calls to another node over gossip queries, which need neither TLS nor quorum.
//!
//! A call with `e2d-target` metadata runs on that node, at most once, with the original caller's role. See
//! `docs/design/adr/0022-admin-relay.md`.

mod grpc;
mod responder;
mod router;
mod sender;
mod target;
#[cfg(test)]
mod tests;
mod wire;

pub(crate) use responder::Responder;
pub(super) use router::Router;
pub use target::Target;
