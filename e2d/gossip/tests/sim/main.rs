//! Tests SWIM, identity, items and encryption together on a simulated network. There are no sockets or real clocks,
//! so all time limits are in virtual time.

mod chaos;
mod identity;
mod items;
mod membership;
mod requests;
mod security;
#[expect(unreachable_pub, reason = "the examples also include this module")]
mod world;
