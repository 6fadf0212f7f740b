//! Declares every configuration key.
//!
//! Flags, environment variables, file keys, the reference page, the sample file and the man pages are generated from
//! these declarations. Go e2d's names and defaults are kept unless they were unsafe.

pub mod agent;
mod cluster;
mod etcd;
mod log;
mod network;
mod node;
mod removed;
mod secondary;
mod security;
mod snapshots;

pub use cluster::*;
pub use etcd::*;
pub use log::*;
pub use network::*;
pub use node::*;
pub use removed::*;
pub use secondary::*;
pub use security::*;
pub use snapshots::*;

use super::key::{Decl, Key};

/// Declares one module's keys and collects them in `TABLE`, so that no declared key can be missing from it.
macro_rules! table {
    ($($(#[$doc:meta])* $name:ident: $read:ty = $key:expr;)+) => {
        $($(#[$doc])* pub static $name: Key<$read> = $key;)+

        /// The keys that this module declares.
        pub(super) static TABLE: &[&Decl] = &[$(&$name.decl),+];
    };
}
use table;

/// Returns every key of `e2d run`, in the order of the reference page.
pub fn all() -> impl Iterator<Item = &'static Decl> {
    [
        node::TABLE,
        cluster::TABLE,
        network::TABLE,
        security::TABLE,
        etcd::TABLE,
        snapshots::TABLE,
        secondary::TABLE,
        log::TABLE,
        removed::TABLE,
    ]
    .into_iter()
    .flatten()
    .copied()
}

/// Returns the keys of both daemons. Client commands accept the configuration of either.
pub(super) fn known() -> impl Iterator<Item = &'static Decl> {
    all().chain(agent::own())
}

/// The keys that have no effect. Setting one is an error, unless the value matches e2d's fixed behaviour.
pub static UNSUPPORTED: &[&Key<()>] = &[&SNAPSHOT_COMPRESSION, &DO_ACCESS_TOKEN, &DO_SPACES_KEY, &DO_SPACES_SECRET];
