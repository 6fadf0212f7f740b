//! Asks EC2 for the CPU architectures of a cluster's instance types.

use crate::code::Code;
use crate::deploy::deployed::Target;
use anyhow::Result;
use control_plane_aws::InstanceType;
use control_plane_stack::InstanceArchitectures;
use control_plane_stack::components::Architecture;
use e2d_terminal::exit::Exit;
use std::collections::BTreeMap;

/// Fails if the region lacks the controllers' type, or a node group mixes architectures. The preflight checks report
/// the workers' unknown types.
pub(crate) async fn find(target: &Target) -> Result<InstanceArchitectures> {
    let Target { aws, cluster, names, .. } = target;
    let refuse = |message: String| Code::InstanceTypeUnavailable.error(message).exit(Exit::BadConfiguration);

    let types = aws.instance_types(&super::instance_types(cluster)).await?;
    let reported: BTreeMap<_, _> =
        types.into_iter().filter_map(|(name, specs)| Some((name, supported_architecture(&specs)?))).collect();
    if !reported.contains_key(&cluster.instance_type) {
        let error = refuse(format!("instance_type {} is not available in {}", cluster.instance_type, names.region));
        return Err(error.hint("choose one from `aws ec2 describe-instance-type-offerings`").into());
    }

    let architectures = InstanceArchitectures::from(reported);
    for group in &cluster.node_groups {
        let hint = "use one node group for each architecture";
        architectures.check(group).map_err(|error| refuse(error.to_string()).hint(hint))?;
    }
    Ok(architectures)
}

/// Returns `None` for a type that cannot run 64-bit Linux, such as a Mac.
pub(crate) fn supported_architecture(specs: &InstanceType) -> Option<Architecture> {
    let is_listed =
        |architecture: &Architecture| specs.architectures.iter().any(|name| name == ec2_name(*architecture));
    [Architecture::Amd64, Architecture::Arm64].into_iter().find(is_listed)
}

/// Returns the name by which EC2 knows an architecture.
pub(super) fn ec2_name(architecture: Architecture) -> &'static str {
    match architecture {
        Architecture::Amd64 => "x86_64",
        Architecture::Arm64 => "arm64",
    }
}
