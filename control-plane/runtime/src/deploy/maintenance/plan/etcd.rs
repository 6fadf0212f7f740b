//! Stops etcd with a final snapshot that holds every acknowledged write.

use crate::code::Code;
use crate::deploy::maintenance::health;
use crate::deploy::maintenance::step::{Action, Plan, Step};
use crate::deploy::maintenance::world::{Controller, Etcd, EtcdState, Problem, World};
use crate::deploy::operation::Snapshot;

/// Returns the final snapshot, if e2d has verified it and no member still serves.
pub(in crate::deploy::maintenance) fn snapshot(world: &World) -> Option<&Snapshot> {
    let snapshot = world.controllers.iter().find_map(|controller| match controller.state() {
        EtcdState::Paused(snapshot) => Some(snapshot),
        _ => None,
    });
    snapshot.filter(|_| world.find(&EtcdState::Serving).is_none())
}

/// Finds a controller that reports a requested or completed pause.
pub(super) fn pausing(world: &World) -> Option<&Controller> {
    world.controllers.iter().find(|controller| matches!(controller.state(), EtcdState::Pausing | EtcdState::Paused(_)))
}

/// Requests the pause, or waits for its snapshot.
pub(in crate::deploy::maintenance) fn pause(world: &World, force: bool, dry_run: bool) -> Plan {
    if let Some(controller) = pausing(world) {
        let detail = match &controller.etcd {
            Ok(Etcd { condition: Some((_, message)), .. }) => format!(": {message}"),
            _ => String::new(),
        };
        let hint = "run `e2d status` on a controller, or cancel with `control-plane resume`";
        return Err(Problem::new(Code::EtcdPausing, format!("waiting for the final snapshot{detail}"), hint));
    }
    let Some(controller) = world.find(&EtcdState::Serving) else {
        let cause = world.controllers.iter().find_map(|controller| health::voter(controller).err());
        let message = format!("no etcd member is serving; {}", cause.map_or_default(|cause| cause.message));
        return Err(Problem::new(Code::ControllerUnhealthy, message, "see `control-plane status`"));
    };
    Ok(Step::Apply(Action::PauseEtcd { through: controller.address, force, dry_run }))
}

/// Like [`pause`], for a real pause that does not override a refusal by e2d.
pub(in crate::deploy::maintenance) fn pause_for_final_snapshot(world: &World) -> Plan {
    pause(world, false, false)
}
