//! What the checks know about the cluster and its account.

use crate::deploy::discovery::Current;
use control_plane_aws::{InstanceType, Quota};
use control_plane_stack::Subnet;
use control_plane_stack::components::Architecture;
use ipnet::IpNet;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct World {
    pub(super) region: String,
    pub(super) controllers: Fleet,
    pub(super) node_groups: Vec<Fleet>,
    pub(super) current: Current,
    /// The instance types that the region has, by name.
    pub(super) types: BTreeMap<String, InstanceType>,
    /// The zones that offer an instance type, by its name.
    pub(super) offerings: BTreeMap<String, BTreeSet<String>>,
    /// The subnet of the Pods, by zone.
    pub(super) pod_subnets: BTreeMap<String, Subnet>,
    /// IDs of the subnets that the load balancer is not in yet.
    pub(super) new_load_balancer_subnets: Vec<String>,
    /// Whether this run creates the API's load balancer, in the controllers' subnets.
    pub(super) adds_api_load_balancer: bool,
    /// The types of the existing DNS records of the load balancer's new domains.
    pub(super) foreign_records: BTreeMap<String, Vec<String>>,
    /// Unused addresses by subnet ID.
    pub(super) free_addresses: BTreeMap<String, u32>,
    /// Whether the API's name is in a private zone of the stack.
    pub(super) has_private_zone: bool,
    /// The DNS servers in the VPC's DHCP option set.
    pub(super) dns_servers: Vec<String>,
    pub(super) vpc_cidrs: Vec<IpNet>,
    pub(super) api_access_cidrs: Vec<IpNet>,
    /// Whether peered networks or prefix lists may reach the API.
    pub(super) has_peers: bool,
    /// The quotas that were looked up, or why the lookup failed.
    pub(super) usage: BTreeMap<Quota, Result<Usage, String>>,
    pub(super) account_plan: AccountPlan,
    pub(super) key_pair: Option<KeyPair>,
}

/// The key pair that the cluster file names.
pub(super) struct KeyPair {
    pub(super) name: String,
    /// The names of the region's key pairs, or why the lookup failed.
    pub(super) existing: Result<BTreeSet<String>, String>,
}

/// Whether the account's plan limits its instance types.
#[derive(Default)]
pub(super) enum AccountPlan {
    /// It does not, or the cluster has no new type to check.
    #[default]
    Unrestricted,
    /// The Free plan, with the types that it allows.
    Free(BTreeMap<String, InstanceType>),
    /// Why the lookup failed.
    Unknown(String),
}

/// The controllers, or the workers of one node group.
#[derive(Clone, Default)]
pub(super) struct Fleet {
    /// The field of the cluster file that sets `types`.
    pub(super) type_field: String,
    /// The field that sets the smallest number of instances.
    pub(super) size_field: String,
    /// Instance types, in order of preference.
    pub(super) types: Vec<String>,
    pub(super) subnets: Vec<Subnet>,
    pub(super) is_spot: bool,
    /// The number of instances that this run of `up` launches.
    pub(super) added: u32,
    pub(super) max: u32,
}

/// A quota's value and use.
#[derive(Clone, Copy, Default)]
pub(super) struct Usage {
    pub(super) limit: u32,
    /// Used by this cluster.
    pub(super) own: u32,
    /// Used by everything else in the account and region.
    pub(super) others: u32,
}

impl World {
    pub(super) fn fleets(&self) -> impl Iterator<Item = &Fleet> {
        [&self.controllers].into_iter().chain(&self.node_groups)
    }

    pub(super) fn is_new(&self) -> bool {
        self.current.controller_type.is_none()
    }

    /// Returns whether the controllers' instance type differs from the deployed one, if there is any.
    pub(super) fn has_new_controller_type(&self) -> bool {
        self.controllers.types.first() != self.current.controller_type.as_ref()
    }

    /// Returns whether the controllers or the workers get an instance type that they do not have yet.
    pub(super) fn has_new_type(&self) -> bool {
        let mut worker_types = self.node_groups.iter().flat_map(|group| &group.types);
        self.has_new_controller_type() || worker_types.any(|name| !self.current.worker_types.contains(name))
    }

    /// Returns the size of a fleet's preferred instance type.
    pub(super) fn size(&self, fleet: &Fleet) -> Option<&InstanceType> {
        self.types.get(fleet.types.first()?)
    }

    /// The number of Elastic IPs that this run of `up` allocates.
    pub(super) fn added_elastic_ips(&self) -> u32 {
        self.controllers.subnets.iter().map(|subnet| u32::from(subnet.public && self.is_new())).sum()
    }
}

impl Fleet {
    /// The architecture of the instance types to recommend in a hint.
    pub(super) fn architecture(&self) -> Architecture {
        self.types.first().map_or_default(|name| Architecture::of_instance_type(name))
    }

    /// The vCPU quota of the preferred instance type.
    pub(super) fn quota(&self) -> Option<Quota> {
        Quota::for_instance(self.types.first()?, self.is_spot)
    }
}
