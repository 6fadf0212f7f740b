//! Selects a node group's AMI and package by its CPU architecture.

use super::builder::Builder;
use crate::components::{Download, check_not_shared};
use crate::{Error, Image, NodeGroup, OTHER_IMAGE_OUTPUT};

pub(super) struct Platform {
    pub(super) image: Image,
    pub(super) package: Download,
}

/// Also adds the output from which the next `up` learns which AMI to keep for the other architecture.
pub(super) fn select(stack: &mut Builder<'_>, group: &NodeGroup) -> Result<Platform, Error> {
    let Builder { config, facts, features, .. } = *stack;
    features.architectures.check(group)?;
    let architecture = features.architectures.of_group(group);

    let own_image = group.ami_id.as_ref().map(|id| {
        let root_device = features.root_devices.get(id).unwrap_or(&facts.image.root_device);
        Image { id: id.clone(), root_device: root_device.clone(), architecture }
    });
    if architecture == stack.controller_architecture() {
        let image = own_image.unwrap_or_else(|| facts.image.clone());
        return Ok(Platform { image, package: facts.package.clone() });
    }

    let missing = |key: &str| {
        Error::Invalid(format!(
            "node_groups[{}].instance_types are {architecture}, unlike `instance_type`, so the facts need \
             `stack.{architecture}.{key}`",
            group.name
        ))
    };
    check_not_shared(&config.downloads, architecture)?;
    let package = features.other_package.clone().ok_or_else(|| missing("package"))?;
    if let Some(image) = own_image {
        return Ok(Platform { image, package });
    }

    let image = features.other_image.clone().ok_or_else(|| missing("image"))?;
    stack.template.output(OTHER_IMAGE_OUTPUT, &image.id);
    Ok(Platform { image, package })
}
