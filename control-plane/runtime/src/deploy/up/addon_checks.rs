//! Checks on the add-ons before `up` applies them.

use crate::deploy::deployed::Target;
use crate::error::Reported;
use addons::{Action, Api, Conflicts, Connection, Helm, Scope, Spec};
use anyhow::Result;
use e2d_terminal::exit::{Exit, Failure};
use std::time::Duration;

/// Renders the add-ons with placeholder IDs, so that a bad value is reported before any resource exists.
pub fn validate_addons(target: &Target) -> Result<()> {
    let Target { file, cluster, names, account, .. } = target;
    let mut spec = file.addon_spec(cluster, file.placeholder_addon_facts(cluster, names, Some(account)));
    // A patch may select an object that depends on the real facts, such as one zone's `ENIConfig`.
    spec.input.settings.patches.clear();
    let hint = "set or fix the value in the cluster file; nothing was changed";
    let invalid = |error| report(error, Exit::BadConfiguration, hint);
    // Without credentials, `up` would wait for Pods that never become ready.
    spec.check_credentials().map_err(invalid)?;
    spec.render().map(drop).map_err(invalid)
}

/// Refuses add-ons that would have no AWS credentials in the cluster as it is now, such as before web identity is active.
pub fn check_addon_credentials(spec: &Spec) -> Result<()> {
    let hint = "fix `addons.enabled` in the cluster file and run `up` again; no add-on was changed";
    spec.check_credentials().map_err(|error| report(error, Exit::BadConfiguration, hint))
}

/// Describes the objects and Helm releases that applying the add-ons would delete.
pub async fn addon_deletions(spec: &Spec, connection: Connection, timeout: Duration) -> Result<Vec<String>> {
    let failed = |error| report(error, Exit::Failed, "run `control-plane addons plan` for the next step");
    let api = Api::new(connection).await.map_err(failed)?;
    let helm = Helm::new("helm".into(), &api, timeout);
    let observed = spec.observe(&api, &helm, Scope::ApplyAndPrune, Conflicts::Fail).await.map_err(failed)?;
    let changes = addons::plan(&observed).map_err(failed)?.changes;
    let deletions = changes.iter().filter(|change| matches!(change.action, Action::Delete(_) | Action::Uninstall));
    Ok(deletions.map(ToString::to_string).collect())
}

fn report(error: addons::Error, exit: Exit, hint: &str) -> anyhow::Error {
    let code = error.code;
    Reported(Failure::with_hint(exit, error, hint).reason(code)).into()
}
