//! Decides whether to approve a kubelet CSR. Pure.
//!
//! A worker picks its own name and writes its own Node status, and the CA that signs for kubelets also signs for the
//! API server. Matching the Node is therefore not enough: the control plane's names and addresses are [`Reserved`].

#[cfg(test)]
mod tests;

use super::csr::{self, NODE_GROUP, NODE_USER, Request};
use super::node::Node;
use crate::cluster::machine::is_controller_name;
use e2d_core::protocol::cloud::InstanceState;
use e2d_ec2::Instance;
use ipnet::IpNet;
use k8s_openapi::api::certificates::v1::CertificateSigningRequestSpec as Spec;
use std::net::IpAddr;

const SERVING_SIGNER: &str = "kubernetes.io/kubelet-serving";
const CLIENT_SIGNER: &str = "kubernetes.io/kube-apiserver-client-kubelet";
const TOKEN_USER: &str = "system:bootstrap:";
/// Domains of the API server and other Services in every cluster.
const BUILT_IN_DOMAINS: [&str; 6] =
    ["localhost", "kubernetes", "kubernetes.default", "svc", "svc.cluster", "cluster.local"];

/// Names and addresses that no worker gets a certificate for.
pub struct Reserved {
    pub controllers: Vec<IpAddr>,
    pub service_cidr: IpNet,
    /// Each includes its subdomains.
    pub domains: Vec<String>,
}

/// Why a CSR is not approved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    /// The request can never be valid.
    Deny(String),
    /// The request does not match what is known now. It stays pending, so an operator can still approve it.
    Wait(String),
}

/// The observed state that a CSR is checked against.
pub(super) struct World<'a> {
    pub(super) reserved: &'a Reserved,
    pub(super) nodes: &'a [Node],
    /// The requesters' instances, or `None` outside AWS.
    pub(super) instances: Option<&'a [Instance]>,
}

/// Whether the CSR is for this controller. kube-controller-manager approves client certificate renewals.
pub(super) fn is_in_scope(spec: &Spec) -> bool {
    match spec.signer_name.as_str() {
        SERVING_SIGNER => requesting_node(spec).is_some(),
        CLIENT_SIGNER => spec.username.as_ref().is_some_and(|user| user.starts_with(TOKEN_USER)),
        _ => false,
    }
}

/// The Node whose kubelet submitted the CSR.
pub(super) fn requesting_node(spec: &Spec) -> Option<&str> {
    let is_node = spec.groups.iter().flatten().any(|group| group == NODE_GROUP);
    spec.username.as_ref()?.strip_prefix(NODE_USER).filter(|_| is_node)
}

/// Reviews a CSR that [`is_in_scope`].
pub(super) fn review(spec: &Spec, world: &World<'_>) -> Result<(), Refusal> {
    let request = csr::parse(&spec.request.0).map_err(|problem| Refusal::Deny(problem.into()))?;
    let name = &request.node;
    if world.reserved.has_name(name) {
        return Err(Refusal::Deny(format!("name {name} is reserved for the API server or Services")));
    }
    if spec.signer_name == CLIENT_SIGNER {
        check_usages(spec, "client auth")?;
        return review_client(&request, world);
    }
    check_usages(spec, "server auth")?;
    if requesting_node(spec) != Some(name) {
        return Err(Refusal::Deny(format!("the requester is not Node {name}")));
    }
    review_serving(&request, world)
}

fn check_usages(spec: &Spec, purpose: &str) -> Result<(), Refusal> {
    let usages = spec.usages.as_deref().unwrap_or_default();
    // Only RSA keys have key encipherment.
    let rest: Vec<&str> = usages.iter().map(String::as_str).filter(|usage| *usage != "key encipherment").collect();
    if rest.len() == 2 && rest.contains(&"digital signature") && rest.contains(&purpose) {
        return Ok(());
    }
    Err(Refusal::Deny(format!("usages {usages:?} are not digital signature and {purpose}")))
}

/// A bootstrap token may only claim an unused worker name.
fn review_client(request: &Request, world: &World<'_>) -> Result<(), Refusal> {
    let name = &request.node;
    if !request.dns_names.is_empty() || !request.addresses.is_empty() {
        return Err(Refusal::Deny("a client certificate must have no SANs".into()));
    }
    let existing = world.nodes.iter().find(|node| node.name == *name);
    if is_controller_name(name) || existing.is_some_and(|node| node.is_controller) {
        return Err(Refusal::Deny(format!("name {name} is reserved for controllers")));
    }
    if existing.is_some() {
        return Err(Refusal::Wait(format!(
            "Node {name} already exists; to replace it, run `kubectl delete node {name}`"
        )));
    }
    Ok(())
}

fn review_serving(request: &Request, world: &World<'_>) -> Result<(), Refusal> {
    let name = &request.node;
    if request.dns_names.is_empty() && request.addresses.is_empty() {
        return Err(Refusal::Deny("a serving certificate needs a SAN".into()));
    }
    if let Some(address) = request.addresses.iter().find(|address| world.reserved.has_address(**address)) {
        return Err(Refusal::Deny(format!("{address} is a Service, loopback or unspecified address")));
    }
    if let Some(other) = request.dns_names.iter().find(|dns_name| *dns_name != name) {
        return Err(Refusal::Wait(format!("DNS SAN {other:?} is not the name of Node {name}")));
    }
    let node = world.nodes.iter().find(|node| node.name == *name);
    let node = node.ok_or_else(|| Refusal::Wait(format!("Node {name} is not registered")))?;
    request.addresses.iter().try_for_each(|address| check_address(*address, node, world)).map_err(Refusal::Wait)?;
    world.instances.map_or(Ok(()), |instances| check_instance(request, node, instances)).map_err(Refusal::Wait)
}

fn check_address(address: IpAddr, node: &Node, world: &World<'_>) -> Result<(), String> {
    let name = &node.name;
    if !node.addresses.contains(&address) {
        return Err(format!("{address} is not an address of Node {name}"));
    }
    // A replacement controller has the same address as the Node that it replaces.
    // Some add-ons may label Nodes. On AWS the name, which no worker can claim, must agree with the label.
    if node.is_controller && (world.instances.is_none() || is_controller_name(name)) {
        return Ok(());
    }
    if world.reserved.controllers.contains(&address) {
        return Err(format!("{address} belongs to a controller, and Node {name} lacks a controller's label or name"));
    }
    // On AWS, two instances may report the same address, because `check_instance` asks EC2 which one has it.
    let is_rival =
        |other: &&Node| other.name != *name && (world.instances.is_none() || other.instance == node.instance);
    match world.nodes.iter().filter(is_rival).find(|other| other.addresses.contains(&address)) {
        Some(other) => Err(format!("Node {} also reports {address}; delete that Node if it is stale", other.name)),
        None => Ok(()),
    }
}

fn check_instance(request: &Request, node: &Node, instances: &[Instance]) -> Result<(), String> {
    let Some(id) = &node.instance else {
        return Err(format!("the name and provider ID of Node {} do not identify one EC2 instance", node.name));
    };
    let instance = instances.iter().find(|instance| instance.id == *id && instance.state == InstanceState::Running);
    let instance = instance.ok_or_else(|| format!("EC2 has not confirmed that instance {id} is running"))?;
    match request.addresses.iter().find(|address| !instance.addresses.contains(address)) {
        Some(address) => Err(format!("{address} is not a primary address of instance {id}")),
        None => Ok(()),
    }
}

impl Reserved {
    fn has_name(&self, name: &str) -> bool {
        let mut domains = self.domains.iter().map(String::as_str).chain(BUILT_IN_DOMAINS);
        domains.any(|domain| format!(".{name}").ends_with(&format!(".{}", domain.to_ascii_lowercase())))
    }

    fn has_address(&self, address: IpAddr) -> bool {
        address.is_loopback() || address.is_unspecified() || self.service_cidr.contains(&address)
    }
}
