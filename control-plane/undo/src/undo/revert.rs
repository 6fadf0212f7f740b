//! Reverts edits through the API server, so that validation and admission apply.

use super::deletions::is_uninstalled;
use super::past::Values;
use super::plan::{Plan, Verdict, World};
use super::{Cluster, api, changed, replace};
use crate::code::Code;
use crate::e2d_api::StoredKey;
use crate::name::{CLAIMS, VOLUMES};
use crate::object::Details;
use crate::{Name, document, edit};
use anyhow::Result;
use e2d_terminal::output::note;
use http::header::CONTENT_TYPE;
use kube::core::Status;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const FIELD_MANAGER: &str = "control-plane-undo";
const MAX_ATTEMPTS: usize = 10;
const CONFLICT: u16 = 409;

/// Sets [`World::edits`] and [`World::overwritten`].
pub(super) async fn observe(cluster: &Cluster, values: &Values, world: &mut World) -> Result<()> {
    let mut candidates = BTreeSet::new();
    for (name, past) in &world.past {
        let Some(live) = world.live.get(name).filter(|live| !live.is_terminating) else { continue };
        let may_be_edited = live.revision != past.revision && (world.revertible.contains(name) || is_uninstalled(live));
        if may_be_edited || live.uid != past.uid {
            candidates.insert(name.clone());
        }
    }

    let mut differing = BTreeMap::new();
    let mut compare = |name: Name, live: &StoredKey| {
        let past = values.get(&name).unwrap_or_default();
        if past != live.value && cluster.content(&name, &past).ok() != cluster.content(&name, &live.value).ok() {
            differing.insert(name, live.clone());
        }
    };
    cluster.etcd.get_many(&candidates, &mut compare).await?;

    world.edits.clear();
    world.overwritten.clear();
    for (name, live) in differing {
        let Ok(document) = cluster.document(&name, &live.value) else { continue };
        let is_edited = world.newer(&name).is_none();
        let past = cluster.document(&name, &values.get(&name)?).unwrap_or_default();
        if (world.options.revert || !is_edited)
            && let Some(reason) = would_delete_claims(world, &name, &past, &document)
        {
            world.edits.insert(name.clone(), Verdict::Refuse(reason));
        } else if is_edited {
            let verdict = judge(cluster, values, world, &name, &live).await?;
            world.edits.insert(name.clone(), verdict);
            world.edited_fields.insert(name.clone(), list_fields(past, document.clone()));
        }

        let mut managers = document["metadata"]["managedFields"].as_array().into_iter().flatten();
        if managers.any(|entry| entry["manager"] == "argocd-controller") {
            world.applied_by_argo.insert(name.clone());
        }
        world.overwritten.insert(name, live.value);
    }
    Ok(())
}

fn list_fields(past: Value, live: Value) -> String {
    const MAX_LISTED: usize = 5;

    let changes = document::diff(&document::content(past), &document::content(live), true);
    let mut paths: Vec<&str> = changes.iter().take(MAX_LISTED).map(|change| change.path.as_str()).collect();
    if changes.len() > MAX_LISTED {
        paths.push("and more");
    }
    paths.join(", ").replace(char::is_control, "?")
}

/// With `whenScaled: Delete`, a `StatefulSet` deletes the claims of the replicas that it loses.
fn would_delete_claims(world: &World, name: &Name, past: &Value, live: &Value) -> Option<String> {
    let ordinals = |set: &Value| {
        let start = set["spec"]["ordinals"]["start"].as_u64().unwrap_or_default();
        start..start + set["spec"]["replicas"].as_u64().unwrap_or_default()
    };

    let deletes_claims = past["spec"]["persistentVolumeClaimRetentionPolicy"]["whenScaled"] == "Delete";
    if !deletes_claims || ordinals(live).all(|ordinal| ordinals(past).contains(&ordinal)) {
        return None;
    }
    let command = replace::stop_stateful_set(name, &world.commands);
    Some(format!("it would scale down and delete claims; to keep them, first stop it with {command}"))
}

/// Finds out whether an edit can be reverted, which takes a dry run.
async fn judge(cluster: &Cluster, values: &Values, world: &World, name: &Name, live: &StoredKey) -> Result<Verdict> {
    let past = &world.past[name];
    // Marking the release's record was a part of Helm's deletion.
    if !world.options.revert && !is_uninstalled(&world.live[name]) {
        return Ok(Verdict::Changed);
    }

    let revision = past.revision.max(world.start).to_string();
    if let Some(last) = values.after_edits(name)?
        && cluster.content(name, &last).ok() != Some(cluster.content(name, &live.value)?)
    {
        let command = world.commands.undo(name, &["--revision", &revision, "--revert"]);
        return Ok(Verdict::Refuse(format!("it was edited again after the window; to revert that too, run {command}")));
    }

    let diff = world.commands.control_plane("history", &name.arguments(), &["--diff"]);
    if matches!(past.details, Details::Volume { is_retained: false, .. }) && past.details != world.live[name].details {
        return Ok(Verdict::Refuse(format!("its past claim or reclaim policy could delete its disk; see {diff}")));
    }

    let Err(status) = update(cluster, values, world, name, &live.value, "&dryRun=All").await? else {
        return Ok(Verdict::Revert);
    };
    if let Some((_, rest)) = status.message.split_once("failed calling webhook \"") {
        let webhook = rest.split('"').next().unwrap_or_default();
        return Ok(Verdict::Refuse(format!(
            "the admission webhook {webhook:?} is unreachable; restore its server first"
        )));
    }

    let holds_data = name.is_container() || [CLAIMS, VOLUMES, "statefulsets"].contains(&name.resource.as_str());
    let remedy = if status.message.contains("immutable") && !holds_data {
        let delete = world.commands.kubectl("delete", name, &["--cascade=orphan"]);
        format!(
            "to get the old object back, run {delete} and then {}",
            world.commands.undo(name, &["--revision", &revision])
        )
    } else {
        format!("see {diff}")
    };
    Ok(Verdict::Refuse(format!("{}; {remedy}", rejection(name, &status))))
}

/// Describes a rejected update without the values that the API server quotes.
fn rejection(name: &Name, status: &Status) -> String {
    let causes = status.details.iter().flat_map(|details| &details.causes);
    let fields: BTreeSet<&str> = causes.map(|cause| cause.field.as_str()).filter(|field| !field.is_empty()).collect();
    let fields = Vec::from_iter(fields).join(", ");

    let text = if status.message.contains("immutable") && !fields.is_empty() {
        format!("{fields} is immutable")
    } else if name.resource == "secrets" {
        let mut names = status.message.split(['"', '\'']).skip(1);
        let is_by_admission = ["webhook", "Policy"].iter().any(|word| status.message.contains(word));
        let origin = names.find(|one| *one != name.name && !one.contains(' '));
        match origin {
            Some(origin) if is_by_admission => format!("admission rejects its past state ({origin})"),
            _ => format!("the API server rejects its past state: {} {fields}", status.reason),
        }
    } else {
        format!("the API server rejects its past state: {}", status.message.lines().next().unwrap_or_default())
    };
    text.replace(char::is_control, "?").replace('`', "'")
}

/// Replaces an object with its past state, if it still has the content of `observed`. Returns the API server's answer.
async fn update(
    cluster: &Cluster,
    values: &Values,
    world: &World,
    name: &Name,
    observed: &[u8],
    query: &str,
) -> Result<Result<Value, Box<Status>>> {
    let past = values.get(name)?;
    let past = cluster.keyring.decrypt(name, &past)?;
    let url = format!("{}?fieldManager={FIELD_MANAGER}{query}", api::path(name, &world.past[name].api_version));

    // A status update changes the resourceVersion too, and is no reason to stop.
    for _ in 0..MAX_ATTEMPTS {
        let Some(live) = cluster.etcd.get(&name.key()).await? else { break };
        if cluster.content(name, &live.value)? != cluster.content(name, observed)? {
            break;
        }

        let (body, format) = edit::update_body(&past, &cluster.keyring.decrypt(name, &live.value)?, live.mod_revision)?;
        let request =
            http::Request::put(&url).header(CONTENT_TYPE, format).header(http::header::ACCEPT, "application/json");
        match cluster.api.request(request.body(body)?).await {
            Ok(updated) => return Ok(Ok(updated)),
            Err(kube::Error::Api(status)) if status.code == CONFLICT => {}
            Err(kube::Error::Api(status)) => return Ok(Err(status)),
            Err(error) => return Err(api::failed("revert an object")(error)),
        }
    }
    Err(changed(&format!("{name} was changed or deleted")))
}

pub(super) async fn apply(cluster: &Cluster, values: &Values, world: &World, plan: &Plan) -> Result<()> {
    for name in plan.reverts() {
        let updated = update(cluster, values, world, name, &world.overwritten[name], "").await?.map_err(|status| {
            let error = Code::UndoIncomplete.error(format!("cannot revert {name}: {}", rejection(name, &status)));
            error.hint("run the command again to see what is left")
        })?;

        let past = cluster.document(name, &values.get(name)?)?;
        if return_ownership(cluster, world, name, &past, &updated).await.is_err() {
            note(&format!("the reverted fields of {name} now belong to the field manager {FIELD_MANAGER}"));
        }
        if document::content(updated) != document::content(past) {
            let diff = world.commands.control_plane("history", &name.arguments(), &["--diff"]);
            note(&format!("admission or defaulting changed the reverted {name}; see {diff}"));
        }
    }
    Ok(())
}

/// Gives the fields back to their past managers, whose next server-side apply would otherwise conflict with the undo.
async fn return_ownership(cluster: &Cluster, world: &World, name: &Name, past: &Value, updated: &Value) -> Result<()> {
    let entries = |object: &Value| object["metadata"]["managedFields"].as_array().cloned().unwrap_or_default();
    let is_status = |entry: &Value| entry["subresource"] == "status";

    let mut managers = entries(past);
    managers.retain(|entry| !is_status(entry));
    managers.extend(entries(updated).into_iter().filter(is_status));

    let patch = json!({"metadata": {"uid": past["metadata"]["uid"], "managedFields": managers}});
    let request = http::Request::patch(api::path(name, &world.past[name].api_version));
    let request = request.header(CONTENT_TYPE, "application/merge-patch+json").body(serde_json::to_vec(&patch)?)?;
    cluster.api.request_text(request).await?;
    Ok(())
}
