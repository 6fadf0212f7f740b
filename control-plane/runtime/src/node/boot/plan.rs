//! Derives changes from desired and observed state. Pure: no IO and no clock.

#[cfg(test)]
mod tests;

use super::{Cause, Change, RestartReason, ServiceAction, Step};
use crate::node::controller::host::RESOLVERS;
use crate::node::controller::{CONFIG_DIR, Controller};
use crate::node::registration::Update;
use crate::node::service::Service;
use crate::node::systemd::{UnitError, UnitState};
use crate::node::tree::{Difference, File};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::cluster::{ClusterCa, Component, DesiredCertificate};
use e2d_pki::issue::{self, LeafState, Verdict};
use e2d_pki::{Certificate, Owner};
use jiff::Timestamp;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// The timer that renews the machine's certificates.
const RENEWAL_TIMER: &str = "e2d-renew.timer";
/// Marks a controller's Node. The `NodeRestriction` admission plugin keeps kubelets from setting it.
pub(crate) const CONTROLLER_LABEL: &str = "node-role.kubernetes.io/control-plane";
/// The labels by which Pods select control plane nodes.
pub(crate) const ROLE_LABELS: [&str; 2] = [CONTROLLER_LABEL, "node-role.kubernetes.io/master"];
/// Holds the name of the Node that a boot has labeled. The node controller reads it from beside its kubeconfig.
pub(crate) const BOOTED_FILE: &str = "booted-node";

/// A piece of desired state that is observed, planned and applied as a whole.
pub(super) enum Resource {
    /// A precondition: the installed CA, if any, is in the secret store's PEM bundle.
    Ca {
        trust: ClusterCa,
        bundle: String,
    },
    File(File),
    Hostname,
    Resolver(&'static str),
    SessionManager,
    Certificate(Box<DesiredCertificate>),
    KeyOwner {
        path: Utf8PathBuf,
        program: Component,
    },
    /// A precondition: no drop-in erases the generated containerd settings.
    ContainerdConfig,
    Timer(&'static str),
    Service(Box<Service>),
    Rbac,
    NodeLabels,
}

/// Lists the resources of a step, in the order in which they must converge.
pub(super) fn resources(controller: &Controller, root: &Utf8Path, step: Step) -> Vec<Resource> {
    let mut resources = Vec::new();
    match step {
        Step::Secrets => {
            for trust in ClusterCa::ALL {
                let bundle = controller.secrets.get(&format!("{}.crt", trust.stem())).as_str().to_owned();
                resources.push(Resource::Ca { trust, bundle });
            }
            resources.extend(controller.secret_files().into_iter().map(Resource::File));
        }
        Step::Certificates => {
            let mut leaves = controller.leaves();
            leaves.sort_by_key(|wanted| (wanted.issuer, wanted.program));

            for wanted in leaves {
                let path = root.join(CONFIG_DIR).join(format!("{}.key", wanted.leaf.stem));
                let owner = Resource::KeyOwner { path, program: wanted.program };
                resources.extend([Resource::Certificate(Box::new(wanted)), owner]);
            }
        }
        Step::Files => {
            resources.extend(controller.files().into_iter().chain(controller.resolver_files()).map(Resource::File));

            let is_host_root = root == "/";
            if is_host_root {
                resources.push(Resource::Hostname);
                resources.extend(RESOLVERS.map(Resource::Resolver));
                // Before the components, so that an operator can log in to a controller that is stuck booting.
                if controller.cluster.session_manager {
                    resources.push(Resource::SessionManager);
                }
            }
        }
        Step::Programs => {
            resources.push(Resource::Timer(RENEWAL_TIMER));
            for service in controller.services() {
                // Checked late, so that a bad drop-in cannot keep etcd or the API server from starting.
                if service.name == "containerd" {
                    resources.push(Resource::ContainerdConfig);
                }
                resources.push(Resource::Service(Box::new(service)));
            }
        }
        Step::Rights => resources.push(Resource::Rbac),
        Step::Node => {
            let booted = File::public(format!("{CONFIG_DIR}/{BOOTED_FILE}"), format!("{}\n", controller.machine.node));
            resources.extend([Resource::NodeLabels, Resource::File(booted)]);
        }
    }

    resources
}

/// Refuses to replace an installed CA with an unrelated one. During a rotation the two bundles overlap.
pub(crate) fn check_ca(path: &Utf8Path, desired: &str, installed: Option<&str>) -> Result<(), Cause> {
    let is_desired = |one: &str| pem_certificates(desired).any(|other| one == other);
    if installed.is_some_and(|installed| !pem_certificates(installed).any(is_desired)) {
        return Err(Cause::Stranger(path.into()));
    }
    Ok(())
}

fn pem_certificates(bundle: &str) -> impl Iterator<Item = &str> {
    bundle.split("-----BEGIN CERTIFICATE-----").skip(1).map(str::trim)
}

pub(crate) fn file(desired: &File, difference: Option<Difference>) -> Option<Change> {
    difference.map(|difference| Change::WriteFile(desired.clone(), difference))
}

pub(crate) fn hostname(desired: &str, observed: &str) -> Option<Change> {
    (desired != observed).then(|| Change::SetHostname(desired.into()))
}

/// Restarts a running resolver that is older than its configuration.
pub(crate) fn resolver(name: &'static str, unit: &UnitState, config_age: Option<Duration>) -> Option<Change> {
    (unit.process.as_ref()?.age > config_age?).then_some(Change::RestartResolver(name))
}

/// Issues a certificate that is missing, wrong or due for renewal.
pub(super) fn certificate(
    wanted: &DesiredCertificate,
    found: &BTreeMap<String, LeafState>,
    ca: &Certificate,
    now: Timestamp,
) -> Result<Vec<Change>, Cause> {
    let plan = issue::plan(std::slice::from_ref(&wanted.leaf), found, ca, now);
    check_replaceable(&plan)?;
    Ok(plan.actions.into_iter().map(|action| Change::IssueCertificate(Box::new(wanted.clone()), action)).collect())
}

/// Fails if the PKI planner skipped a certificate because its files must not be overwritten or its CA is invalid.
pub(super) fn check_replaceable(plan: &issue::Plan) -> Result<(), Cause> {
    plan.report.iter().try_for_each(|(_, verdict)| match verdict {
        Verdict::Unknown(_) => Err(Cause::NotIssued(verdict.clone())),
        Verdict::AuthorityInvalid(_) => Err(Cause::CaNotValid(verdict.clone())),
        _ => Ok(()),
    })
}

/// Corrects a key's owner. On a disk prepared with `--root`, all keys belong to the user who wrote them.
pub(super) fn key_owner(
    path: &Utf8Path,
    program: Component,
    desired: Option<Owner>,
    observed: Option<Owner>,
) -> Option<Change> {
    let desired = desired?;
    (desired != observed?).then(|| Change::ChownKey(path.into(), program, desired))
}

pub(super) fn timer(name: &'static str, unit: &UnitState) -> Result<Vec<Change>, UnitError> {
    let start = (unit.active_state != "active").then_some(Change::StartTimer(name));
    Ok(enable(name, unit)?.into_iter().chain(start).collect())
}

/// Starts a one-shot unit that retries until it succeeds, and that boot does not wait for.
pub(crate) fn background_unit(name: &'static str, unit: &UnitState) -> Result<Vec<Change>, UnitError> {
    let is_started = ["active", "activating"].contains(&unit.active_state.as_str());
    Ok(enable(name, unit)?.into_iter().chain((!is_started).then_some(Change::StartUnit(name))).collect())
}

pub(crate) fn service(service: &Service, unit: &UnitState, is_ready: bool) -> Result<Vec<Change>, UnitError> {
    // The kubelet and containerd serve only their own Node.
    let needs_lock = service.program != Component::Kubelet;
    let action = match &unit.process {
        None => Some(ServiceAction::Start),
        Some(process) => {
            let restart = |reason| ServiceAction::Restart { reason, pid: process.pid, needs_lock };
            match (process.has_environment(service), process.has_arguments(service)) {
                // A restart would drop the arguments again.
                (true, false) if !unit.passes_arguments() => return Err(UnitError::Deaf(service.name)),
                (true, true) if process.is_binary_replaced => Some(restart(RestartReason::BinaryReplaced)),
                (true, true) => (!is_ready).then_some(ServiceAction::Wait),
                _ => Some(restart(RestartReason::ConfigurationChanged)),
            }
        }
    };
    let change = |action| Change::Service { service: Box::new(service.clone()), action, restarts: unit.restarts };
    Ok(enable(service.name, unit)?.into_iter().chain(action.map(change)).collect())
}

fn enable(name: &'static str, unit: &UnitState) -> Result<Option<Change>, UnitError> {
    if !unit.is_loaded {
        return Err(UnitError::Unknown(name));
    }
    Ok((!unit.is_enabled).then_some(Change::EnableUnit(name)))
}

/// Plans RBAC objects from pairs of desired and observed state.
pub(crate) fn rbac(objects: Vec<(Value, Option<Value>)>) -> Vec<Change> {
    let updates = objects.into_iter().filter_map(|(desired, observed)| match observed {
        None => Some(Update::CreateRbac(desired)),
        Some(observed) if includes(&observed, &desired) => None,
        Some(_) => Some(Update::PatchRbac(desired)),
    });
    updates.map(Change::Api).collect()
}

/// Whether `observed` has every field of `desired`. Extra fields are ignored, since the API server adds its own.
fn includes(observed: &Value, desired: &Value) -> bool {
    match (observed, desired) {
        (Value::Object(observed), Value::Object(desired)) => {
            desired.iter().all(|(key, desired)| observed.get(key).is_some_and(|observed| includes(observed, desired)))
        }
        (Value::Array(observed), Value::Array(desired)) => {
            observed.len() == desired.len() && observed.iter().zip(desired).all(|(one, other)| includes(one, other))
        }
        _ => observed == desired,
    }
}

/// Sets the role labels and `desired` on a Node. Other labels are kept.
pub(crate) fn node_labels(
    node: &str,
    desired: impl IntoIterator<Item = (String, String)>,
    observed: &BTreeMap<String, String>,
) -> Option<Change> {
    let roles = ROLE_LABELS.map(|role| (role.to_owned(), String::new()));
    let labels: BTreeMap<String, String> =
        roles.into_iter().chain(desired).filter(|(name, value)| observed.get(name) != Some(value)).collect();
    (!labels.is_empty()).then(|| Change::Api(Update::LabelNode(node.into(), labels)))
}
