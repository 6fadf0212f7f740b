//! Read-only queries on the `World` that several decisions share. Nothing here returns an action.

pub(crate) mod backup;
pub(crate) mod candidates;
pub(crate) mod challenge;
pub mod deltas;
pub(crate) mod health;
pub mod import;
pub(crate) mod loss;
pub(crate) mod member_list;
pub(crate) mod membership;
pub mod node_state;
pub(crate) mod restore_point;
pub(crate) mod rollout;
pub(crate) mod roster;
pub(crate) mod store;
pub(crate) mod zones;

use crate::observe::World;

/// Splits the world's entropy into a write nonce and a second value for a claim or node ID.
pub(crate) fn nonces(world: &World) -> (u128, u128) {
    let half = |range: std::ops::Range<usize>| {
        world.entropy[range].iter().fold(0u128, |number, &byte| number << 8 | u128::from(byte))
    };
    (half(0..16), half(16..32))
}
