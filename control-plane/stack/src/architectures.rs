//! The CPU architectures of a cluster's machines, which follow from their instance types.
//!
//! The *other* architecture is the one that the controllers don't have. Only node groups can have it.

use crate::components::Architecture;
use crate::{Error, NodeGroup};
use std::collections::BTreeMap;

/// The stack output with the default AMI of the other architecture. It exists only if a node group uses that AMI.
pub const OTHER_IMAGE_OUTPUT: &str = "OtherImageId";

impl Architecture {
    /// Infers the architecture from the name of an instance type. Graviton has a `g` after the generation, as in `m7gd`.
    #[must_use]
    pub fn of_instance_type(name: &str) -> Self {
        let family = name.split('.').next().unwrap_or_default();
        let without_series = family.trim_start_matches(|c: char| c.is_ascii_alphabetic());
        let options = without_series.trim_start_matches(|c: char| c.is_ascii_digit());

        let is_graviton = options.starts_with('g') || family == "a1";
        let is_nvidia_grace = options.contains("-gb");
        if is_graviton || is_nvidia_grace { Self::Arm64 } else { Self::Amd64 }
    }

    /// Returns arm64 for amd64, and the reverse.
    #[must_use]
    pub fn other(self) -> Self {
        match self {
            Self::Amd64 => Self::Arm64,
            Self::Arm64 => Self::Amd64,
        }
    }
}

/// The architectures of instance types: as EC2 reported them, or else as their names imply.
#[derive(Clone, Debug, Default)]
pub struct InstanceArchitectures(BTreeMap<String, Architecture>);

impl From<BTreeMap<String, Architecture>> for InstanceArchitectures {
    fn from(reported: BTreeMap<String, Architecture>) -> Self {
        Self(reported)
    }
}

impl InstanceArchitectures {
    /// Returns the architecture of an instance type.
    #[must_use]
    pub fn of(&self, instance_type: &str) -> Architecture {
        self.0.get(instance_type).copied().unwrap_or_else(|| Architecture::of_instance_type(instance_type))
    }

    /// Returns the architecture of a group's first instance type.
    #[must_use]
    pub fn of_group(&self, group: &NodeGroup) -> Architecture {
        group.instance_types.first().map_or_default(|name| self.of(name))
    }

    /// Refuses a group with both architectures, because its launch template has one AMI.
    pub fn check(&self, group: &NodeGroup) -> Result<(), Error> {
        let Some((first, rest)) = group.instance_types.split_first() else { return Ok(()) };
        let architecture = self.of(first);
        let Some(different) = rest.iter().find(|name| self.of(name) != architecture) else { return Ok(()) };

        Err(Error::Invalid(format!(
            "node_groups[{}].instance_types must have one CPU architecture, but {first} is {architecture} and \
             {different} is {}",
            group.name,
            architecture.other()
        )))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_implies_the_architecture() {
        for family in ["a1", "t4g", "m7gd", "c8gn", "g5g", "im4gn", "is4gen", "hpc7g", "x2gd", "m10g", "p6e-gb200"] {
            assert_eq!(Architecture::of_instance_type(&format!("{family}.large")), Architecture::Arm64, "{family}");
        }
        for family in ["t3", "t3a", "g5", "g4dn", "gr6", "m7i-flex", "u-6tb1", "p6-b200", ""] {
            assert_eq!(Architecture::of_instance_type(&format!("{family}.large")), Architecture::Amd64, "{family}");
        }
    }

    #[test]
    fn ec2_overrules_the_name() {
        let reported = BTreeMap::from([("z9.large".to_owned(), Architecture::Arm64)]);
        assert_eq!(InstanceArchitectures::from(reported).of("z9.large"), Architecture::Arm64);
    }
}
