//! Checks that each instance type exists in its zones, and is large enough. Pure.

use super::world::{Fleet, World};
use super::{Finding, free_plan};
use crate::code::Code;
use crate::deploy::discovery::supported_architecture;
use control_plane_aws::InstanceType;
use control_plane_stack::Subnet;
use control_plane_stack::components::Architecture;

/// kubeadm's minimum for a control plane machine.
const CONTROLLER_MIN_VCPUS: u32 = 2;
const CONTROLLER_MIN_MIB: u32 = 1700;
/// The kubelet of a controller reserves 1 GiB for the control plane. Below this, the add-ons barely fit into the rest.
const CONTROLLER_TIGHT_MIB: u32 = 3584;
/// The default add-ons' Pods that need an address and may all be scheduled on the first Ready controller.
pub(super) const CONTROLLER_PODS: u32 = 15;

/// The operating system, the kubelet's reservation and the add-ons' requests take almost this much memory.
const WORKER_TOO_SMALL_MIB: u32 = 1024;
/// The Pods of the default add-ons that run on every worker.
pub(super) const WORKER_PODS: u32 = 6;
/// A worker's Pod limit is this much higher than its number of Pod addresses.
const HOST_NETWORK_PODS: u32 = 2;
const WORKER_TIGHT_PODS: u32 = WORKER_PODS + 4;

pub(super) fn check(world: &World) -> Vec<Finding> {
    let (controllers, is_new) = (&world.controllers, world.has_new_controller_type());
    let mut findings = Vec::new();
    for name in &controllers.types {
        findings.extend(world.types.get(name).and_then(|size| controller_size(world, name, size, is_new)));
    }
    findings.extend(missing_zones(world, controllers, |_| is_new));
    for group in &world.node_groups {
        findings.extend(group.types.iter().filter_map(|name| worker_type(world, group, name)));
        let has_new_type = group.types.iter().any(|name| !world.current.worker_types.contains(name));
        findings.extend(missing_zones(world, group, |subnet| {
            has_new_type || !world.current.worker_subnets.contains(&subnet.id)
        }));
    }
    findings
}

/// Recommends a type of the fleet's architecture that the account may launch. `size` is a suffix such as `large`.
fn larger_type(world: &World, fleet: &Fleet, size: &str) -> String {
    let family = match fleet.architecture() {
        Architecture::Amd64 => "t3",
        Architecture::Arm64 => "t4g",
    };
    free_plan::hint(world, fleet).unwrap_or_else(|| format!("use {family}.{size} or larger"))
}

/// With the VPC CNI's custom networking, Pods use neither the primary ENI nor an ENI's primary address.
fn pod_addresses(size: &InstanceType) -> u32 {
    size.interfaces.saturating_sub(1) * size.addresses_per_interface.saturating_sub(1)
}

fn controller_size(world: &World, name: &str, size: &InstanceType, is_new: bool) -> Option<Finding> {
    let (vcpus, memory, addresses) = (size.vcpus, size.memory_mib, pod_addresses(size));
    let is_too_small = vcpus < CONTROLLER_MIN_VCPUS || memory < CONTROLLER_MIN_MIB;
    let problem = if is_too_small {
        format!(
            "has {vcpus} vCPUs and {memory} MiB, but a controller needs at least {CONTROLLER_MIN_VCPUS} vCPUs and \
             {CONTROLLER_MIN_MIB} MiB"
        )
    } else if memory < CONTROLLER_TIGHT_MIB {
        format!("has {memory} MiB, of which 1024 are reserved for the control plane, so the add-ons may not fit")
    } else if addresses < CONTROLLER_PODS {
        format!("has IP addresses for {addresses} Pods, but the add-ons may run {CONTROLLER_PODS} on one controller")
    } else {
        return None;
    };
    let message = format!("instance_type: {name} {problem}");
    let hint = larger_type(world, &world.controllers, "large");
    Some(Finding::warning(Code::InstanceTypeTooSmall, message, hint).fatal_if(is_too_small && is_new))
}

/// Returns the first problem with the instance type `name` of a node group, or `None` if it is suitable.
///
/// A problem is normally fatal for a new type, and only a warning for one that is already deployed, so that it does not
/// block other changes. A later `fatal_if` replaces that default.
fn worker_type(world: &World, group: &Fleet, name: &str) -> Option<Finding> {
    let is_new = !world.current.worker_types.contains(name);
    let finding = |code, problem: String, hint: &str| {
        Finding::warning(code, format!("{}: {name} {problem}", group.type_field), hint).fatal_if(is_new)
    };

    let Some(specs) = world.types.get(name) else {
        let hint = "choose one from `aws ec2 describe-instance-type-offerings`";
        return Some(finding(Code::InstanceTypeUnavailable, format!("is not available in {}", world.region), hint));
    };

    if supported_architecture(specs).is_none() {
        let problem = format!("is {}", specs.architectures.join(" or "));
        return Some(finding(Code::InstanceTypeUnavailable, problem, "use an x86_64 or arm64 type"));
    }

    let max_pods = pod_addresses(specs) + HOST_NETWORK_PODS;
    let hint = &larger_type(world, group, "medium");
    if specs.memory_mib <= WORKER_TOO_SMALL_MIB {
        let problem =
            format!("has {} MiB of memory, too little to run workloads besides the add-ons", specs.memory_mib);
        return Some(finding(Code::InstanceTypeTooSmall, problem, hint));
    }

    if max_pods < WORKER_TIGHT_PODS {
        let problem = format!(
            "is limited to {max_pods} Pods by its ENIs, and the add-ons alone run {WORKER_PODS} on every worker"
        );
        // Fatal only if the add-ons would leave no room for any other Pod.
        let is_fatal = is_new && max_pods <= WORKER_PODS;
        return Some(finding(Code::InstanceTypeTooSmall, problem, hint).fatal_if(is_fatal));
    }
    None
}

/// Reports the zones of a fleet that offer none of its instance types.
fn missing_zones(world: &World, fleet: &Fleet, is_new: impl Fn(&Subnet) -> bool) -> Option<Finding> {
    let offered = || fleet.types.iter().filter_map(|name| world.offerings.get(name)).flatten();
    let missing: Vec<&Subnet> =
        fleet.subnets.iter().filter(|subnet| offered().all(|zone| *zone != subnet.zone)).collect();
    if missing.is_empty() {
        return None;
    }
    let zones: Vec<&str> = missing.iter().map(|subnet| subnet.zone.as_str()).collect();
    let message =
        format!("{}: EC2 does not offer {} in {}", fleet.type_field, fleet.types.join(" or "), zones.join(", "));
    let hint = "choose a type from `aws ec2 describe-instance-type-offerings --location-type availability-zone`, or \
                list other zones in `subnet_ids`";
    Some(Finding::warning(Code::InstanceTypeUnavailable, message, hint).fatal_if(missing.into_iter().any(is_new)))
}
