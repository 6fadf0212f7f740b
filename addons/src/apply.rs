//! Executes a plan. Every step is idempotent, so the next run completes an interrupted one.

use crate::api::concurrently;
use crate::error::Result;
use crate::object::Phase;
use crate::{Action, Api, Change, Conflicts, Error, Helm, Plan, chart, wait};
use std::time::Duration;

const CRD_TIMEOUT: Duration = Duration::from_mins(1);

/// Makes the planned changes and reports each when it is done. Stops at the first error, so nothing is pruned after a failure.
pub async fn apply(api: &Api, helm: &Helm, plan: &Plan, done: &dyn Fn(&Change)) -> Result<()> {
    if let Some(change) = plan.changes.iter().find(|change| change.addon == chart::ADDON) {
        helm.check_version().await.map_err(|error| error.at(&change.addon, &change.object))?;
    }
    if let Some(parent) = &plan.inventory {
        api.apply(parent, Conflicts::Force).await?;
    }
    for changes in plan.changes.chunk_by(|a, b| batch(a).is_some() && batch(a) == batch(b)) {
        let steps = changes.iter().map(|change| async move {
            execute(api, helm, plan, change).await?;
            done(change);
            Ok(())
        });
        concurrently(steps).await?;
    }
    Ok(())
}

#[derive(PartialEq)]
enum Batch {
    Write(Phase),
    Delete(Phase),
}

/// Adjacent changes in the same batch run concurrently. Releases run one at a time, in the configured order.
fn batch(change: &Change) -> Option<Batch> {
    match &change.action {
        Action::Create(desired) | Action::Update { desired, .. } => Some(Batch::Write(desired.phase())),
        Action::Delete(object) => Some(Batch::Delete(object.phase())),
        _ => None,
    }
}

async fn execute(api: &Api, helm: &Helm, plan: &Plan, change: &Change) -> Result<()> {
    let add_context = |error: Error| error.at(&change.addon, &change.object);
    match &change.action {
        Action::Create(desired) | Action::Update { desired, .. } | Action::Reset(desired) => {
            if let Some(definition) = plan.definitions.iter().find(|crd| crd.contains(&desired.id)) {
                wait(api, std::slice::from_ref(definition), CRD_TIMEOUT, &|_| ()).await?;
            }
            api.apply(desired, plan.conflicts).await
        }
        Action::Delete(object) | Action::Unlock(object) => api.delete(object).await,
        Action::Install { chart, revision } => {
            // Charts may contain custom resources of the add-ons.
            wait(api, &plan.definitions, CRD_TIMEOUT, &|_| ()).await?;
            helm.upgrade(chart, *revision, plan.conflicts).await.map_err(add_context)
        }
        Action::Uninstall => helm.uninstall(&change.object).await.map_err(add_context),
        Action::Keep { .. } => Ok(()),
    }
}
