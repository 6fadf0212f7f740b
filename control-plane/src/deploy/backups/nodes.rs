//! Compares the restored Nodes with the running instances. Pure.
//!
//! A kubelet registers its Node only when it starts. Creating the Node for it is not enough: the kubelet would keep
//! naming the old Node's UID as the owner of its `CSINode`, which the garbage collector would then delete.

/// The IDs of the cluster's running instances.
pub(super) struct Instances {
    pub(super) controllers: Vec<String>,
    pub(super) workers: Vec<String>,
}

/// Returns instructions for the operator after a restore, which has reset the Node objects to those of the backup.
/// `nodes` has each restored Node's name and instance ID. The result is empty if they match the running instances.
///
/// An instance without a Node must reboot, because a kubelet registers only when it starts.
pub(super) fn next_steps(nodes: &[(&str, &str)], instances: &Instances, region: &str) -> Vec<String> {
    let unregistered = |ids: &[String]| -> Vec<String> {
        ids.iter().filter(|id| nodes.iter().all(|(_, instance)| instance != id)).cloned().collect()
    };
    let reboot_command = |ids: &str| format!("\n      aws ec2 reboot-instances --region {region} --instance-ids {ids}");
    let mut steps = Vec::new();

    let controllers = unregistered(&instances.controllers);
    if !controllers.is_empty() {
        let commands: Vec<String> = controllers.iter().map(|id| reboot_command(id)).collect();
        steps.push(format!(
            "Reboot the controllers that have no Node, so that they register and apply their RBAC. Do so one at a \
             time, and wait until `kubectl get nodes` shows each as Ready:{}",
            commands.concat()
        ));
    }

    let workers = unregistered(&instances.workers);
    if !workers.is_empty() {
        let command = reboot_command(&workers.join(" "));
        steps.push(format!("Reboot the workers that have no Node, unless they are still starting:{command}"));
    }

    let is_running = |instance: &str| instances.controllers.iter().chain(&instances.workers).any(|id| id == instance);
    let stale: Vec<&str> = nodes.iter().filter(|(_, instance)| !is_running(instance)).map(|(name, _)| *name).collect();
    if !stale.is_empty() {
        steps.push(format!(
            "These Nodes have no instance in the cluster's groups: {}. Those of terminated instances are deleted \
             automatically within 15 minutes; `kubectl delete node` reschedules their Pods sooner.",
            stale.join(", ")
        ));
    }

    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steps(nodes: &[(&str, &str)]) -> Vec<String> {
        let instances = Instances {
            controllers: ["i-1", "i-2", "i-3"].map(String::from).into(),
            workers: ["i-4", "i-5"].map(String::from).into(),
        };
        next_steps(nodes, &instances, "us-west-2")
    }

    #[test]
    fn matching_nodes_need_no_step() {
        assert_eq!(steps(&[("a", "i-1"), ("b", "i-2"), ("c", "i-3"), ("d", "i-4"), ("e", "i-5")]), [""; 0]);
    }

    #[test]
    fn controllers_are_rebooted_singly_and_workers_together() {
        let steps = steps(&[("current", "i-1"), ("replaced", "i-9")]);
        let rebooted = |step: &String| -> Vec<String> {
            step.lines().filter_map(|line| Some(line.split_once("us-west-2 --instance-ids ")?.1.to_owned())).collect()
        };
        assert_eq!(steps.iter().map(rebooted).collect::<Vec<_>>(), [vec!["i-2", "i-3"], vec!["i-4 i-5"], vec![]]);
        assert!(steps[2].contains(": replaced."), "{steps:?}");
    }
}
