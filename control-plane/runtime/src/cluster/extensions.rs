//! The top-level fields of a cluster that the released [`Cluster`] struct cannot hold. ADR 30 explains why.
//!
//! To add one, declare it in [`Extensions`], and list it in `FIELDS` and `read_field`.

mod format;

pub(super) use format::Schema;

use super::Cluster;
use control_plane_stack::ApiLoadBalancer;
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::{Error, MapAccess};
use std::collections::BTreeMap;

/// An unset field is not serialized, so that the user data of existing clusters does not change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Extensions {
    /// Whether to enforce network policies.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) network_policy: bool,
    /// Network Load Balancer that gives the API one address for `api_access_cidrs`. Enable it with `{}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_load_balancer: Option<ApiLoadBalancer>,
    /// Whether each Service of type `LoadBalancer` gets a Network Load Balancer. See
    /// [the guide](../kubernetes/load-balancer-services.md).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) load_balancer_services: bool,
    /// Additional tags on the cluster's AWS resources. See [the guide](../kubernetes/company-accounts.md).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) tags: BTreeMap<String, String>,
    /// ARN of the managed policy to set as the permissions boundary of every IAM role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) permissions_boundary: Option<String>,
    /// DNS name that Ingresses show as their address. Defaults to that of `load_balancer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) ingress_hostname: Option<String>,
    /// Host port of Traefik's metrics. Defaults to 9100, which node-exporter also needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) ingress_metrics_port: Option<u16>,
}

impl Extensions {
    const FIELDS: &[&str] = &[
        "network_policy",
        "api_load_balancer",
        "load_balancer_services",
        "tags",
        "permissions_boundary",
        "ingress_hostname",
        "ingress_metrics_port",
    ];

    /// Reads the next value of `map` into the field `name`.
    fn read_field<'de, A: MapAccess<'de>>(&mut self, name: &str, map: &mut A) -> Result<(), A::Error> {
        match name {
            "network_policy" => self.network_policy = map.next_value()?,
            "api_load_balancer" => self.api_load_balancer = map.next_value()?,
            "load_balancer_services" => self.load_balancer_services = map.next_value()?,
            "tags" => self.tags = map.next_value()?,
            "permissions_boundary" => self.permissions_boundary = map.next_value()?,
            "ingress_hostname" => self.ingress_hostname = map.next_value()?,
            "ingress_metrics_port" => self.ingress_metrics_port = map.next_value()?,
            _ => return Err(A::Error::unknown_field(name, Self::FIELDS)),
        }
        Ok(())
    }
}

impl Cluster {
    pub fn extensions(&self) -> &Extensions {
        &self.components.extensions
    }
}
