//! Adds observations of EC2, challenges, fencing and etcd's health to a generated world.

use crate::choices::Choices;
use crate::worlds::{self, NOW};
use e2d_core::base::id::Revision;
use e2d_core::base::version::{Release, Server};
use e2d_core::decision::safety;
use e2d_core::observe::{Seen, World};
use e2d_core::protocol::cloud::{InstanceState, Listing};
use e2d_core::protocol::liveness::{self, LivenessRecord};
use e2d_core::state::auth::AuthState;
use std::time::Duration;

/// Changes one observation at random.
pub(crate) fn mutate(choices: &mut Choices<'_>, world: &mut World) {
    match choices.pick(10) {
        0 | 1 => instances(choices, world),
        2 | 3 => challenge(choices, world),
        4 => world.observe_disk_revision(Some(Revision(choices.one_of(&[40, 41])))),
        5 => {
            (world.policy.discovers, world.me.zone) = (true, Some("a".to_owned()));
            world.cloud.zones = Some(["a", "b"].map(str::to_owned).into());
        }
        6 => world.terminating = Some(Seen { value: Duration::from_mins(5), at: NOW - choices.age() }),
        7 => world.etcd.stalled = choices.age(),
        8 => world.etcd.auth = Some(AuthState { revision: 3, enabled: choices.chance(50) }),
        _ => world.etcd.server = Some(Server { release: Release { minor: 6, patch: 16 }, ..Server::default() }),
    }
}

/// Assigns EC2 instances to the members, and applies a listing with random states for the unreachable ones.
fn instances(choices: &mut Choices<'_>, world: &mut World) {
    let instance = |machine: &String| Some(format!("i-{machine}"));
    let stored = world.store.iter_mut().flat_map(|seen| &mut seen.value.lineage).map(|(stored, _)| stored);
    let recorded = stored.chain(&mut world.recall.lineage).flat_map(|lineage| &mut lineage.members);
    for member in recorded.chain(&mut world.recall.members) {
        member.instance = member.machine.as_ref().and_then(instance);
    }
    for state in world.peers.values_mut().filter_map(|peer| peer.word.as_mut()) {
        state.instance = instance(&state.machine);
    }
    world.me.instance = instance(&world.me.machine);
    let asked = safety::suspect_instances(world);
    let states = [InstanceState::Terminated, InstanceState::Running, InstanceState::Other("stopped".to_owned())];
    let states = asked.iter().map(|id| (id.clone(), choices.one_of(&states)));
    let states = states.chain(world.me.instance.clone().map(|own| (own, InstanceState::Running))).collect();
    world.observe_instances(Ok(Listing { asked, states }));
}

/// Gives the empty peers new machine IDs, and challenges the members that they replace.
fn challenge(choices: &mut Choices<'_>, world: &mut World) {
    for state in world.peers.values_mut().filter_map(|peer| peer.word.as_mut()).filter(|state| state.is_empty()) {
        state.machine.push_str("-new");
        state.instance = None;
    }
    *world = worlds::after_unanswered_challenge(world);
    let Some(duty) = liveness::duty(world).filter(|_| choices.chance(40)) else { return };
    let mut record = duty.update(&LivenessRecord::default()).unwrap_or_default();
    record.challenges.iter_mut().for_each(|challenge| challenge.answered.clone_from(&challenge.suspects));
    world.observe_liveness(duty.cluster, NOW, Ok(record));
}
