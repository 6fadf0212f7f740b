//! The steps of an apply, shared by `addons` and `up`.

use super::failure::failure;
use super::tally::{Pending, Tally};
use addons::{Api, Change, Conflicts, Connection, Helm, Observed, Plan, Readiness, Scope, Spec};
use control_plane_runtime::deploy::addon_record;
use control_plane_runtime::deploy::deployed::Target;
use control_plane_runtime::support::progress::{self, Mode, Progress};
use e2d_terminal::exit::Failure;
use std::cell::RefCell;
use std::time::Duration;

/// The helm timeout of commands that have no `--timeout`.
pub(super) const HELM_TIMEOUT: Duration = Duration::from_mins(5);

/// What gets a line of progress.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    Addons,
    Objects,
}

/// Applies, prunes and records the add-ons, and waits for readiness if there is a `timeout`.
/// Returns the number of changes.
pub(crate) async fn install(
    target: &Target,
    spec: &Spec,
    connection: Connection,
    timeout: Option<Duration>,
) -> Result<usize, Failure> {
    let api = Api::new(connection).await.map_err(failure)?;
    let helm = Helm::new("helm".into(), &api, timeout.unwrap_or(HELM_TIMEOUT));
    let (observed, plan) = prepare(&api, &helm, spec, (Scope::ApplyAndPrune, Conflicts::Fail)).await?;

    let detail = if progress::mode() == Mode::Verbose { Detail::Objects } else { Detail::Addons };
    execute(&api, &helm, &plan, detail).await?;
    addon_record::save(target, &observed).await;

    if let Some(timeout) = timeout {
        wait(&api, &observed, timeout).await?;
    }
    Ok(plan.writes())
}

pub(super) async fn prepare(
    api: &Api,
    helm: &Helm,
    spec: &Spec,
    (scope, conflicts): (Scope, Conflicts),
) -> Result<(Observed, Plan), Failure> {
    let status = Progress::start();
    status.show("comparing the add-ons with the cluster", &[]);
    let observed = spec.observe(api, helm, scope, conflicts).await.map_err(failure)?;
    let plan = addons::plan(&observed).map_err(failure)?;
    Ok((observed, plan))
}

pub(super) async fn execute(api: &Api, helm: &Helm, plan: &Plan, detail: Detail) -> Result<(), Failure> {
    let (status, tally) = (Progress::start(), RefCell::new(Tally::new(&plan.changes)));
    let done = |change: &Change| {
        let lines = tally.borrow_mut().record(change);
        match detail {
            Detail::Objects => progress::line(&change.to_string()),
            Detail::Addons if lines.is_empty() => {}
            Detail::Addons => progress::line(&lines.join("\n")),
        }
        status.show(&tally.borrow().status(), &[]);
    };
    status.show(&tally.borrow().status(), &[]);
    addons::apply(api, helm, plan, &done).await.map_err(failure)
}

pub(super) async fn wait(api: &Api, observed: &Observed, timeout: Duration) -> Result<(), Failure> {
    let (status, pending) = (Progress::start(), RefCell::new(Pending::default()));
    let changed = |state: &Readiness| {
        if progress::mode() == Mode::Live {
            pending.borrow_mut().update(state);
            status.show("waiting for the add-ons to become ready", &pending.borrow().lines());
        } else {
            progress::line(&state.to_string());
        }
    };
    addons::wait(api, &observed.desired().objects, timeout, &changed).await.map_err(failure)?;
    progress::line("all add-ons are ready");
    Ok(())
}
