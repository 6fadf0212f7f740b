//! The parts of a stack's launch template that moto ignores, above all the fixed network interface.

use crate::resource::{Resource, scalar};
use serde_json::Value;
use std::net::Ipv4Addr;

/// The launch template version from which an instance was launched.
#[derive(Clone, Debug)]
pub(crate) struct Launch {
    pub(crate) template: String,
    pub(crate) version: String,
    pub(crate) data: Value,
    pub(crate) interface: String,
    pub(crate) subnet: String,
    pub(crate) address: Ipv4Addr,
}

impl Launch {
    /// Returns `None` unless the group belongs to a stack and its launch template names an interface.
    pub(crate) fn for_group(group: &str, resources: &[Resource]) -> Option<Self> {
        let find = |id: &str| resources.iter().find(|resource| resource.id == id);
        let specification = &find(group)?.properties["LaunchTemplate"];
        let template = find(specification["LaunchTemplateId"].as_str()?)?;
        let data = template.properties["LaunchTemplateData"].clone();
        let interface = find(data["NetworkInterfaces"][0]["NetworkInterfaceId"].as_str()?)?;
        Some(Self {
            template: template.id.clone(),
            version: scalar(&specification["Version"]),
            data,
            interface: interface.id.clone(),
            subnet: interface.text("SubnetId").into(),
            address: interface.attribute("PrimaryPrivateIpAddress").parse().ok()?,
        })
    }
}
