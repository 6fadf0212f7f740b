//! Decides what to create, update, delete and keep. A pure function of the observed state.

mod prune;
#[cfg(test)]
mod tests;

use crate::diff::diff;
use crate::error::Result;
use crate::inventory::owned_fields;
use crate::{Chart, Code, Conflicts, Error, FieldChange, Id, Object, Observed, chart};
use serde::Serialize;
use std::fmt;

/// Which changes to plan.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Scope {
    /// Create, update and prune. Keeps user data.
    #[default]
    ApplyAndPrune,
    /// Create and update.
    Apply,
    /// Prune. Keeps user data.
    Prune,
    /// Prune, including namespaces, CRDs and releases that may hold user data.
    PruneData,
}

impl Scope {
    pub(crate) fn applies(self) -> bool {
        matches!(self, Self::ApplyAndPrune | Self::Apply)
    }

    pub(crate) fn prunes(self) -> bool {
        self != Self::Apply
    }
}

/// The changes that bring a cluster to its desired state. No formatted or serialized form contains secrets.
#[derive(Debug, Serialize)]
pub struct Plan {
    /// Changes in execution order.
    pub changes: Vec<Change>,
    /// Number of objects and releases that are up to date.
    pub unchanged: usize,
    /// The inventory parent, if it must be written first.
    #[serde(skip)]
    pub(crate) inventory: Option<Object>,
    /// The CRDs that must be established before their custom resources are written.
    #[serde(skip)]
    pub(crate) definitions: Vec<Object>,
    #[serde(skip)]
    pub(crate) conflicts: Conflicts,
}

impl Plan {
    /// The number of changes that modify the cluster.
    #[must_use]
    pub fn writes(&self) -> usize {
        self.changes.iter().filter(|change| !matches!(change.action, Action::Keep { .. })).count()
    }
}

/// A decision about one object or release.
#[derive(Debug, Serialize)]
pub struct Change {
    /// Name of the add-on.
    pub addon: String,
    /// The object or release.
    pub object: Id,
    #[serde(flatten)]
    pub action: Action,
}

/// What to do with an object or release.
#[derive(Debug, Serialize)]
#[serde(tag = "action", rename_all = "lowercase")]
pub enum Action {
    Create(#[serde(skip)] Object),
    /// Update the object.
    Update {
        /// The manifest to apply.
        #[serde(skip)]
        desired: Object,
        /// The differences that the server computed.
        fields: Vec<FieldChange>,
    },
    /// Remove our annotations from a namespace that is kept, so that they grant no IAM roles.
    Reset(#[serde(skip)] Object),
    Delete(#[serde(skip)] Object),
    /// Install or upgrade the release.
    Install {
        #[serde(skip)]
        chart: Chart,
        /// The Helm revision that this action creates.
        revision: u64,
    },
    /// Delete the storage Secret of an abandoned pending revision, which blocks helm.
    Unlock(#[serde(skip)] Object),
    Uninstall,
    /// Keep the object or release although it is no longer configured.
    Keep {
        reason: Retention,
    },
}

/// Why an object or release is not pruned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Retention {
    /// Deleting it could destroy user data.
    UserData,
    /// The namespace contains a configured object or release.
    InUse,
}

impl Change {
    fn of(object: &Object, action: Action) -> Self {
        Self { addon: object.addon.clone(), object: object.id.clone(), action }
    }

    fn of_release(object: Id, action: Action) -> Self {
        Self { addon: chart::ADDON.into(), object, action }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (verb, detail) = match &self.action {
            Action::Create(_) => ("create", None),
            Action::Update { .. } => ("update", None),
            Action::Reset(_) => ("reset", Some("remove add-on annotations")),
            Action::Delete(_) => ("delete", None),
            Action::Install { chart, revision: 1 } => ("install", Some(chart.version.as_str())),
            Action::Install { chart, .. } => ("upgrade", Some(chart.version.as_str())),
            Action::Unlock(_) => ("unlock", Some("an earlier apply was interrupted")),
            Action::Uninstall => ("uninstall", None),
            Action::Keep { reason: Retention::UserData } => ("keep", Some("may hold user data")),
            Action::Keep { reason: Retention::InUse } => ("keep", Some("contains configured objects")),
        };
        write!(f, "{}: {verb} {}", self.addon, self.object)?;
        detail.map_or(Ok(()), |detail| write!(f, " ({detail})"))
    }
}

/// Plans objects, then charts, then deletions. Fails if a release is busy or belongs to another tool.
pub fn plan(observed: &Observed) -> Result<Plan> {
    let mut plan = Plan {
        changes: Vec::new(),
        unchanged: 0,
        inventory: None,
        definitions: Vec::new(),
        conflicts: observed.conflicts,
    };

    if observed.scope.applies() {
        // The inventory `ConfigMap` lists the kinds and namespaces ever applied, so that pruning can find the objects
        // later. It is rewritten only if it grows.
        let objects = &observed.desired.objects;
        let inventory = observed.inventory.including(objects);
        if inventory != observed.inventory {
            plan.inventory = Some(inventory.parent());
        }
        plan.definitions = objects.iter().filter(|object| object.id.kind == crate::object::CRD).cloned().collect();

        for object in objects {
            if let Some(action) = plan_object(observed, object) {
                plan.changes.push(Change::of(object, action));
            }
        }
        plan.unchanged = objects.len() - plan.changes.len();

        for chart in &observed.desired.charts {
            let actions = plan_chart(observed, chart).map_err(|error| error.at(chart::ADDON, &chart.id()))?;
            plan.unchanged += usize::from(actions.is_empty());
            plan.changes.extend(actions.into_iter().map(|action| Change::of_release(chart.id(), action)));
        }
    }

    if observed.scope.prunes() {
        plan.changes.extend(prune::changes(observed));
    }

    Ok(plan)
}

fn plan_object(observed: &Observed, object: &Object) -> Option<Action> {
    let (Some(live), Some(dry_run)) = (observed.live.get(&object.id), observed.dry_runs.get(&object.id)) else {
        return Some(Action::Create(object.clone()));
    };
    let fields = diff(live, dry_run);
    let differs = !fields.is_empty() || owned_fields(live) != owned_fields(dry_run);
    differs.then(|| Action::Update { desired: object.clone(), fields })
}

fn plan_chart(observed: &Observed, chart: &Chart) -> Result<Vec<Action>> {
    let install = |revision| Action::Install { chart: chart.clone(), revision };
    let Some(release) = observed.releases.get(&chart.id()) else { return Ok(vec![install(1)]) };
    if !release.is_ours() && observed.conflicts == Conflicts::Fail {
        return Err(crate::release::foreign_error());
    }
    let (status, revision) = (release.status(), release.revision());
    if !status.starts_with("pending-") {
        return Ok(if release.matches(chart) { Vec::new() } else { vec![install(revision.saturating_add(1))] });
    }
    let message = match release.deadline() {
        Some(deadline) if deadline < observed.at => {
            return Ok(vec![Action::Unlock(release.record.clone()), install(revision)]);
        }
        Some(deadline) => format!("revision {revision} is {status}; an apply after {deadline} will unlock it"),
        None => format!("revision {revision} is {status}"),
    };
    Err(Error::new(Code::HelmReleaseBusy, message))
}
