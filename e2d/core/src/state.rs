//! The state that outlives a planning round: in the backup store ([`lineage`]), on disk ([`local_state`]) and in gossip
//! ([`node_state`]). These types are stored and wire formats, so their fields keep their names.

pub mod auth;
pub mod bootstrap_vote;
pub mod branches;
pub mod checksum;
pub mod epoch_end;
pub mod epoch_log;
pub mod layout;
pub mod lineage;
pub mod local_state;
pub mod node_details;
pub mod node_state;
pub mod rollout;
pub(crate) mod source;
pub mod trust;
