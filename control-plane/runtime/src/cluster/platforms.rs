//! The CPU architectures for which a cluster needs a package and downloads.

use super::{Cluster, ClusterFile};
use control_plane_stack::components::{Architecture, Role};
use control_plane_stack::{Error, InstanceArchitectures, NodeGroup};

/// An architecture that some of a cluster's machines have.
pub struct Platform {
    pub architecture: Architecture,
    /// `Controller` if the controllers have it. Their components include those of workers.
    pub role: Role,
    /// The first field of the cluster file that asks for it.
    pub(crate) field: String,
}

impl Cluster {
    /// Returns the controllers' platform, followed by the other one if a node group has it.
    pub fn platforms(&self, architectures: &InstanceArchitectures) -> Vec<Platform> {
        let architecture = architectures.of(&self.instance_type);
        let mut platforms = vec![Platform { architecture, role: Role::Controller, field: "instance_type".into() }];

        if let Some(group) = self.other_groups(architectures).first() {
            let field = format!("node_groups[{}].instance_types", group.name);
            platforms.push(Platform { architecture: architecture.other(), role: Role::Worker, field });
        }
        platforms
    }

    /// Lists the node groups whose architecture is not the controllers'.
    fn other_groups(&self, architectures: &InstanceArchitectures) -> Vec<&NodeGroup> {
        let controllers = architectures.of(&self.instance_type);
        self.node_groups.iter().filter(|group| architectures.of_group(group) != controllers).collect()
    }
}

impl ClusterFile {
    /// Returns the first node group that has neither the controllers' architecture nor an AMI of its own.
    ///
    /// Fails if there is one although the file sets `ami_id`: a stock image must not stand in for an approved one.
    pub(crate) fn group_needing_other_image<'a>(
        &self,
        cluster: &'a Cluster,
        architectures: &InstanceArchitectures,
    ) -> Result<Option<&'a NodeGroup>, Error> {
        let group = cluster.other_groups(architectures).into_iter().find(|group| group.ami_id.is_none());
        match group {
            Some(group) if self.ami_id.is_some() => Err(Error::Invalid(format!(
                "node_groups[{}].ami_id is required, because the group is {} and `ami_id` is for the {} controllers",
                group.name,
                architectures.of_group(group),
                architectures.of(&cluster.instance_type)
            ))),
            _ => Ok(group),
        }
    }
}
