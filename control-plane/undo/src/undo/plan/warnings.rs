//! Says what other programs may do, or may have done, about a plan's objects.

use super::{DryRun, Plan, Verdict, World, list_fields};
use crate::Name;
use crate::document::FieldChange;
use crate::name::CRDS;
use crate::undo::observe::operators::operator_finalizers;
use std::collections::BTreeMap;

/// Those of the cloud controller manager and of the AWS Load Balancer Controller.
const LOAD_BALANCER_FINALIZERS: [&str; 2] =
    ["service.kubernetes.io/load-balancer-cleanup", "service.k8s.aws/resources"];
const ARGO: &str = "Argo CD";
/// The labels and annotations with which deployment tools mark their objects.
const MARKS: [(&str, &str); 4] = [
    ("argocd.argoproj.io/tracking-id", ARGO),
    ("argocd.argoproj.io/instance", ARGO),
    ("kustomize.toolkit.fluxcd.io/name", "Flux"),
    ("helm.toolkit.fluxcd.io/name", "Flux"),
];

pub(in super::super) fn warnings(world: &World, plan: &Plan) -> Vec<String> {
    let mut affected = BTreeMap::<String, Vec<&Name>>::new();
    for (name, texts) in &world.cautions {
        for text in texts {
            affected.entry(text.clone()).or_default().push(name);
        }
    }

    for (name, verdict) in plan.rows() {
        let mut warn = |text| affected.entry(text).or_default().push(name);
        for text in about_fields(world, name) {
            warn(text);
        }

        let is_recreated = world.past.contains_key(name) && world.needs_replace_flag(name);
        let may_be_replaced = matches!(verdict, Verdict::Refuse(_)) && is_recreated;
        if !verdict.is_action() && !may_be_replaced {
            continue;
        }

        if let Some(change) = world.helm_changes.get(name) {
            warn(change.advice(world));
        }
        if let Some(tool) = deployment_tool(world, name) {
            warn(format!("{tool} manages it, and would change it back; suspend its sync or correct Git first"));
        }
        if let Some(text) = side_effect(world, name, verdict) {
            warn(text.into());
        }
        if world.loses_selector(name, verdict) {
            warn("Kubernetes would keep the EndpointSlices of its selector, so the undo deletes them".into());
        }
        if has_lost_load_balancer(world, name, verdict) {
            warn(
                "a deleted load balancer does not come back, so its address will change; update your DNS records"
                    .into(),
            );
        }
        for finalizer in world.live.get(name).into_iter().flat_map(operator_finalizers) {
            match verdict {
                // Its controller deletes or reuses the load balancer of a Service whose UID has changed.
                _ if LOAD_BALANCER_FINALIZERS.contains(&finalizer) => {}
                Verdict::Replace => warn(format!(
                    "the newer object's finalizer {finalizer:?} does not run, so clean up what it created"
                )),
                Verdict::Remove => warn(format!("its finalizer {finalizer:?} may delete what no undo can bring back")),
                Verdict::Rescue if name.crd().is_some() => {
                    warn(format!("the controller of {finalizer:?} may have begun its cleanup"));
                }
                _ => {}
            }
        }
    }

    let describe = |(text, names): (String, Vec<&Name>)| match names.len() {
        1 => format!("{}: {text}", names[0]),
        count => format!("{} and {} more: {text}", names[0], count - 1),
    };
    affected.into_iter().map(describe).collect()
}

fn about_fields(world: &World, name: &Name) -> Vec<String> {
    let Some(edit) = world.edits.get(name).filter(|_| world.wants_revert(name)) else { return Vec::new() };
    let mut texts = Vec::new();

    if !edit.kept.is_empty() {
        texts.push(format!("{} stays as another writer has set it since", list_fields(&edit.kept)));
    }

    let is_in_schema = |change: &&FieldChange| name.resource == CRDS && change.path.contains(".openAPIV3Schema.");
    if edit.changes.iter().filter(is_in_schema).any(|change| change.new.is_none()) {
        texts.push("the revert removes a part of its schema, so its objects can lose those fields".into());
    }

    if let DryRun::Accepted { unreverted } = &edit.dry_run
        && !unreverted.is_empty()
    {
        texts.push(world.describe_unreverted(name, unreverted));
    }
    texts
}

fn has_lost_load_balancer(world: &World, name: &Name, verdict: &Verdict) -> bool {
    let mut finalizers = world.past.get(name).into_iter().flat_map(|object| &object.finalizers);
    let had_load_balancer = finalizers.any(|finalizer| LOAD_BALANCER_FINALIZERS.contains(&finalizer.as_str()));

    had_load_balancer && (verdict.is_write() || *verdict == Verdict::Rescue)
}

fn side_effect(world: &World, name: &Name, verdict: &Verdict) -> Option<&'static str> {
    let live = world.live.get(name)?;
    let is_helm_record = name.helm_release().is_some();
    let is_uninstalling = is_helm_record && live.labels.get("status").is_some_and(|status| status == "uninstalling");
    let stays = |record: Name| world.live.contains_key(&record) && !world.past.contains_key(&record);

    match verdict {
        _ if is_uninstalling => Some("if `helm uninstall` is still running, stop it, or it deletes this record"),
        Verdict::Replace if name.next_helm_record().is_some_and(stays) => {
            Some("delete any later records of the newer release, which Helm would take as current")
        }
        Verdict::Replace if name.resource == "serviceaccounts" => {
            Some("its newer tokens stop working, so restart the Pods that use it")
        }
        Verdict::Rescue if !live.owners.is_empty() => {
            Some("the garbage collector ignores it until kube-controller-manager restarts")
        }
        _ => None,
    }
}

fn deployment_tool(world: &World, name: &Name) -> Option<&'static str> {
    if world.applied_by_argo.contains(name) {
        return Some(ARGO);
    }

    let object = world.live.get(name).or(world.past.get(name))?;
    let (_, tool) =
        MARKS.into_iter().find(|(key, _)| object.labels.contains_key(*key) || object.annotations.contains_key(*key))?;
    Some(tool)
}
