//! Decides which machines to reboot after a restore, which has reset the Nodes to those of the backup. Pure.
//!
//! A kubelet registers its Node only when it starts. Creating the Node for it is not enough: the kubelet would keep
//! naming the old Node's UID as the owner of its `CSINode`, which the garbage collector would then delete.

use std::collections::BTreeMap;
use std::time::Duration;

/// EC2 resets an instance that has not shut down four minutes after a reboot request.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_mins(5);
/// A worker that takes longer to register has another problem, and does not hold up the restore.
const WORKER_TIMEOUT: Duration = Duration::from_mins(10);

/// A running instance of one of the cluster's groups.
#[derive(Clone, Debug)]
pub(super) struct Machine {
    pub(super) id: String,
    pub(super) role: Role,
    /// Whether it has a Node, and for a controller also the role label.
    pub(super) is_registered: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Controller { is_serving: bool },
    Worker,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Reboot(Vec<String>),
    /// Wait for these instances.
    Wait(Vec<String>),
    Finish,
}

/// The reboots of one run. Times count from its start.
#[derive(Default)]
pub(super) struct Reboots(BTreeMap<String, Reboot>);

struct Reboot {
    requested_at: Duration,
    has_begun: bool,
}

impl Reboots {
    pub(super) fn record(&mut self, id: &str, now: Duration) {
        self.0.insert(id.into(), Reboot { requested_at: now, has_begun: false });
    }

    /// Records an instance that was launched after the restore, and so registers without a reboot.
    pub(super) fn record_first_boot(&mut self, id: &str, now: Duration) {
        self.0.insert(id.into(), Reboot { requested_at: now, has_begun: true });
    }

    /// Reboots the workers together, and the controllers one at a time so that etcd keeps its quorum.
    pub(super) fn next(&mut self, machines: &[Machine], now: Duration) -> Step {
        let mut busy_controllers = Vec::new();
        for machine in machines {
            if self.is_busy_controller(machine, now) {
                busy_controllers.push(machine.id.clone());
            }
        }
        if !busy_controllers.is_empty() {
            return Step::Wait(busy_controllers);
        }

        let (mut waiting, controllers) = unregistered(machines);
        let mut due: Vec<String> = waiting.iter().filter(|id| !self.0.contains_key(*id)).cloned().collect();
        due.extend(controllers.into_iter().next());
        if !due.is_empty() {
            return Step::Reboot(due);
        }

        waiting.retain(|id| self.0.get(id).is_some_and(|reboot| now < reboot.requested_at + WORKER_TIMEOUT));
        if waiting.is_empty() { Step::Finish } else { Step::Wait(waiting) }
    }

    fn is_busy_controller(&mut self, machine: &Machine, now: Duration) -> bool {
        let Role::Controller { is_serving } = machine.role else { return false };
        let Some(reboot) = self.0.get_mut(&machine.id) else { return !is_serving };

        // EC2 only queues a reboot, so a controller that looks healthy may be about to stop.
        reboot.has_begun |= !is_serving || now >= reboot.requested_at + SHUTDOWN_TIMEOUT;
        let is_back = reboot.has_begun && is_serving && machine.is_registered;
        !is_back
    }
}

/// Returns the IDs of the workers and of the controllers that have no Node.
pub(super) fn unregistered(machines: &[Machine]) -> (Vec<String>, Vec<String>) {
    let mut workers = Vec::new();
    let mut controllers = Vec::new();
    for machine in machines.iter().filter(|machine| !machine.is_registered) {
        match machine.role {
            Role::Worker => workers.push(machine.id.clone()),
            Role::Controller { .. } => controllers.push(machine.id.clone()),
        }
    }
    (workers, controllers)
}

/// Returns the reboots as instructions for someone who is permitted to request them.
pub(super) fn manual_reboots(machines: &[Machine], region: &str) -> Vec<String> {
    let reboot_command = |ids: &str| format!("\n      aws ec2 reboot-instances --region {region} --instance-ids {ids}");
    let (workers, controllers) = unregistered(machines);
    let mut steps = Vec::new();

    if !controllers.is_empty() {
        let commands: Vec<String> = controllers.iter().map(|id| reboot_command(id)).collect();
        steps.push(format!(
            "Reboot the controllers that have no Node, so that they register and apply their RBAC. Do so one at a \
             time, and wait until `kubectl get nodes` shows each as Ready:{}",
            commands.concat()
        ));
    }

    if !workers.is_empty() {
        let command = reboot_command(&workers.join(" "));
        steps.push(format!("Reboot the workers that have no Node, unless they are still starting:{command}"));
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::ZERO;
    const SERVING: Role = Role::Controller { is_serving: true };
    const DOWN: Role = Role::Controller { is_serving: false };

    /// Returns the controllers `a` to `c` and the workers `x` and `y`. Those in `registered` have a Node.
    fn machines(registered: &str) -> [Machine; 5] {
        let roles = [("a", SERVING), ("b", SERVING), ("c", SERVING), ("x", Role::Worker), ("y", Role::Worker)];
        roles.map(|(id, role)| Machine { id: id.into(), role, is_registered: registered.contains(id) })
    }

    fn ids(letters: &str) -> Vec<String> {
        letters.chars().map(String::from).collect()
    }

    #[test]
    fn registered_machines_are_not_rebooted() {
        assert_eq!(Reboots::default().next(&machines("abcxy"), START), Step::Finish);
        assert_eq!(Reboots::default().next(&machines("a"), START), Step::Reboot(ids("xyb")));
    }

    #[test]
    fn the_next_controller_waits_until_the_last_has_stopped_and_registered() {
        let mut reboots = Reboots::default();
        reboots.record("a", START);
        assert_eq!(reboots.next(&machines("axy"), START), Step::Wait(ids("a")));

        let mut stopped = machines("xy");
        stopped[0].role = DOWN;
        assert_eq!(reboots.next(&stopped, START), Step::Wait(ids("a")));
        assert_eq!(reboots.next(&machines("xy"), WORKER_TIMEOUT), Step::Wait(ids("a")));
        assert_eq!(reboots.next(&machines("axy"), WORKER_TIMEOUT), Step::Reboot(ids("b")));
    }

    #[test]
    fn nothing_is_rebooted_while_a_controller_is_down() {
        let mut machines = machines("c");
        machines[2].role = DOWN;
        assert_eq!(Reboots::default().next(&machines, START), Step::Wait(ids("c")));
    }

    #[test]
    fn a_worker_that_never_registers_is_rebooted_once() {
        let mut reboots = Reboots::default();
        reboots.record("y", START);
        assert_eq!(reboots.next(&machines("abcx"), START), Step::Wait(ids("y")));
        assert_eq!(reboots.next(&machines("abcx"), WORKER_TIMEOUT), Step::Finish);
    }

    #[test]
    fn the_instructions_reboot_controllers_singly_and_workers_together() {
        let steps = manual_reboots(&machines("a"), "us-west-2");
        let rebooted = |step: &String| -> Vec<String> {
            step.lines().filter_map(|line| Some(line.split_once("us-west-2 --instance-ids ")?.1.to_owned())).collect()
        };
        assert_eq!(steps.iter().map(rebooted).collect::<Vec<_>>(), [vec!["b", "c"], vec!["x y"]]);
    }
}
