//! The result of a render that was applied to a cluster, in a form that can be stored and applied again.

use crate::error::Result;
use crate::object::{ADDON_LABEL, text};
use crate::observe::Live;
use crate::{
    Action, Api, Chart, Code, Conflicts, Error, Helm, Id, Object, Observed, Plan, Rendered, Scope, chart, release,
};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The objects and charts of one apply. Its serialized form includes Secret data and Helm values.
#[derive(Clone, Serialize, Deserialize)]
pub struct Applied {
    at: Timestamp,
    prunes: bool,
    objects: Vec<Value>,
    charts: Vec<StoredChart>,
}

/// Keeps [`Chart`] from being serialized elsewhere, with its secret values.
#[derive(Clone, Serialize, Deserialize)]
struct StoredChart(#[serde(with = "ChartFields")] Chart);

#[derive(Serialize, Deserialize)]
#[serde(remote = "Chart")]
struct ChartFields {
    name: String,
    namespace: String,
    repo: String,
    version: String,
    values: Value,
    skip_crds: bool,
}

impl Applied {
    /// Copies the desired state of an observation whose plan has been applied.
    #[must_use]
    pub fn new(observed: &Observed) -> Self {
        Self {
            at: observed.at,
            prunes: observed.scope.prunes(),
            objects: observed.desired.objects.iter().map(|object| object.body.clone()).collect(),
            charts: observed.desired.charts.iter().cloned().map(StoredChart).collect(),
        }
    }

    /// When the apply started.
    #[must_use]
    pub fn at(&self) -> Timestamp {
        self.at
    }

    /// Returns the part that can be applied while no Pod runs: no charts, and no pruning.
    #[must_use]
    pub fn objects_only(&self) -> Self {
        Self { prunes: false, charts: Vec::new(), ..self.clone() }
    }

    /// Removes the objects and charts that another tool has taken over, so that the rest can be applied, and returns
    /// an error for each. If there are any, nothing is pruned, because they would be too.
    pub async fn remove_conflicts(&mut self, api: &Api) -> Result<Vec<Error>> {
        let desired = self.desired();
        let mut conflicts = Vec::new();

        // `observe` reports any other error.
        for object in &desired.objects {
            if let Err(error) = api.dry_run(object, Conflicts::Fail).await
                && error.code == Code::AddonConflict
            {
                self.remove(&object.id);
                conflicts.push(error);
            }
        }

        let releases = release::list(api).await?;
        for id in desired.charts.iter().map(Chart::id) {
            if releases.get(&id).is_some_and(|release| !release.is_ours()) {
                self.remove(&id);
                conflicts.push(release::foreign_error().at(chart::ADDON, &id));
            }
        }

        self.prunes &= conflicts.is_empty();
        Ok(conflicts)
    }

    fn remove(&mut self, id: &Id) {
        self.objects.retain(|body| Id::of(body) != *id);
        self.charts.retain(|chart| chart.0.id() != *id);
    }

    /// Removes what a later plan has pruned.
    pub fn remove_pruned(&mut self, plan: &Plan) {
        for change in &plan.changes {
            if matches!(change.action, Action::Delete(_) | Action::Reset(_) | Action::Uninstall) {
                self.remove(&change.object);
            }
        }
    }

    /// Like [`Spec::observe`](crate::Spec::observe), for the same objects and charts in the cluster named `cluster`.
    pub async fn observe(&self, api: &Api, helm: &Helm, cluster: &str) -> Result<Observed> {
        let desired = self.desired();
        desired.charts.iter().try_for_each(Chart::validate)?;

        let scope = if self.prunes { Scope::ApplyAndPrune } else { Scope::Apply };
        let live = Live::read(api, &desired.objects, cluster).await?;
        live.compare(api, helm, desired, scope, Conflicts::Fail).await
    }

    fn desired(&self) -> Rendered {
        let object = |body: &Value| Object::new(text(&body["metadata"]["labels"][ADDON_LABEL]), body.clone());
        Rendered {
            objects: self.objects.iter().map(object).collect(),
            charts: self.charts.iter().map(|chart| chart.0.clone()).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Change;
    use serde_json::json;

    fn stored() -> Value {
        json!({
            "at": "2026-01-02T03:04:05Z",
            "prunes": true,
            "objects": [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "a", "labels": {ADDON_LABEL: "b"}}}],
            "charts": [{"name": "c", "namespace": "a", "repo": "oci://r", "version": "1", "values": {"k": 1}, "skip_crds": true}],
        })
    }

    #[test]
    fn the_stored_format_is_stable() {
        let applied: Applied = serde_json::from_value(stored()).unwrap();
        let observed = Observed { at: applied.at, desired: applied.desired(), ..Observed::default() };

        assert_eq!(observed.desired.objects[0].addon, "b");
        assert_eq!(json!(Applied::new(&observed)), stored());
    }

    #[test]
    fn a_pruned_release_is_not_applied_again() {
        let mut applied: Applied = serde_json::from_value(stored()).unwrap();
        let mut plan = crate::plan(&Observed::default()).unwrap();
        plan.changes.push(Change { addon: String::new(), object: Id::release("a", "c"), action: Action::Uninstall });

        applied.remove_pruned(&plan);
        assert_eq!((applied.objects.len(), applied.charts.len()), (1, 0));
    }
}
