//! Undoes deletions and edits while the cluster runs.
//!
//! `point` chooses the revisions, `select` and `past` take the objects from the backups, `observe` reads what the cluster
//! has today, and `plan` decides what is safe and in which order. `rescue`, `apply` and `revert` then write. `disks` acts
//! first, because a deletion that is still under way can destroy data that no backup holds.

mod allocators;
mod api;
mod apply;
mod arguments;
mod blockers;
mod cluster;
mod collector;
mod deletions;
mod disks;
mod identity;
mod observe;
mod operators;
mod past;
mod pin;
mod plan;
mod point;
mod recent;
mod replace;
mod report;
mod request;
mod rescue;
mod revert;
mod sealing;
mod select;
mod storage;
mod webhooks;

pub use arguments::{Arguments, PointArguments};
pub use cluster::Connection;
pub use request::Request;

use crate::code::Code;
use crate::host::Disks;
use crate::{Name, Point};
use anyhow::Result;
use cluster::Cluster;
use disks::Protection;
use e2d_terminal::output::note;
use past::Values;
use pin::Pin;
use plan::{Plan, Verdict, World, risks};
use point::Lifetime;
use request::{Options, Range, When};
use select::LeftOut;
use std::collections::BTreeMap;

/// A request on a running cluster, whose disks have been protected as far as that is possible without the backups.
pub struct Session<'a> {
    cluster: Cluster,
    disks: &'a dyn Disks,
    request: Request,
    protection: Protection,
}

impl<'a> Session<'a> {
    pub async fn open(connection: Connection<'a>, request: Request) -> Result<Self> {
        let disks = connection.disks;
        let cluster = Cluster::connect(connection, &request.commands).await?;
        Self::protect(cluster, disks, request).await
    }

    /// The backups take a while to read, and a deletion that is under way does not wait.
    async fn protect(cluster: Cluster, disks: &'a dyn Disks, request: Request) -> Result<Self> {
        let mut protection = Protection::default();
        let targets = request.storage_targets();
        if !targets.is_empty() {
            let live = observe::storage(&cluster).await?;
            protection.protect(&cluster, &request, risks::by_name(&live, &targets)).await?;
        }
        Ok(Self { cluster, disks, request, protection })
    }
}

pub struct Undo<'a> {
    /// The named object, if there is exactly one.
    target: Option<(Name, Lifetime)>,
    left_out: LeftOut,
    range: Range,
    pin: Pin,
    request: Request,
    cluster: Cluster,
    disks: &'a dyn Disks,
    protection: Protection,
    values: Values,
    world: World,
    plan: Plan,
}

impl<'a> Undo<'a> {
    /// Plans the undo. Changes nothing, except that a confirmed request retains the disks at risk.
    pub async fn prepare(session: Session<'a>) -> Result<Self> {
        let Session { cluster, disks, request, mut protection } = session;

        let mut point = Box::pin(point::choose(&cluster, &request)).await?;
        let range = point.range;
        let (mut world, values, mut left_out) = Box::pin(past::read(&cluster, &request, range)).await?;
        world.live = observe::live(&cluster, &world).await?;
        Box::pin(protection.protect(&cluster, &request, risks::of_selection(&world))).await?;

        let target = Box::pin(point.describe(&cluster, &request, &mut world, &mut left_out)).await;
        // Unblocking a deletion would destroy the disks at risk.
        if protection.are_safe() {
            Box::pin(blockers::wait_or_report(&cluster, &request, &world)).await?;
        }

        api::check_decoding(&cluster, &values, &mut world.past).await?;
        let observed_at = cluster.etcd.revision().await?;
        Box::pin(observe::refresh(&cluster, disks, &request, &values, &mut world)).await?;

        let plan = plan::plan(&world);
        let pin = Pin::new(observed_at, &world, &plan);
        Ok(Self { target, left_out, range, pin, request, cluster, disks, protection, values, world, plan })
    }

    /// Returns the revision that the objects come from, or after which the window starts.
    fn revision(&self) -> i64 {
        self.range.start()
    }

    /// Describes where the objects come from.
    fn origin(&self) -> String {
        self.range.to_string()
    }

    /// Returns the plan for each object.
    fn verdicts(&self) -> &BTreeMap<Name, Verdict> {
        &self.plan.verdicts
    }

    /// Lists the fields in which an edited object differs from its past state.
    fn edited_fields(&self, name: &Name) -> Option<&str> {
        self.world.edited_fields.get(name).map(String::as_str)
    }

    fn warnings(&self) -> Vec<String> {
        plan::warnings(&self.world, &self.plan.verdicts)
    }

    /// Returns the command that applies exactly this plan.
    fn confirmation(&self) -> String {
        self.request.preview(self.range, &["--plan-id", &self.pin.to_string(), "--yes"])
    }

    /// Returns the command that also reverts the edited objects, if there are any.
    fn revert_command(&self) -> Option<String> {
        let has_edits = self.verdicts().values().any(|verdict| *verdict == Verdict::Changed);
        has_edits.then(|| self.request.preview(self.range, &["--revert"]))
    }

    /// Fails if the plan is not the previewed one, or if an object is refused and the operator has not accepted that.
    async fn check(&self) -> Result<()> {
        self.check_refusals()?;

        let Some(pin) = &self.request.pin else { return Ok(()) };
        let Some(change) = Box::pin(pin.difference(&self.cluster, &self.world, &self.plan)).await? else {
            return Ok(());
        };
        let hint = format!("preview it again: {}", self.request.preview(self.range, &[]));
        Err(refused(format!("the plan has changed since its preview: {change}"), &hint))
    }

    fn check_refusals(&self) -> Result<()> {
        let is_refused = |name: &&Name| matches!(self.verdicts()[*name], Verdict::Refuse(_));
        let rerun = |flags: &[&str]| self.request.rerun(self.range, flags);

        let is_terminating = |name: &&Name| self.world.live.get(*name).is_some_and(|object| object.is_terminating);
        if let Some(target) = self.world.targets.iter().filter(is_refused).find(is_terminating) {
            let hint = format!("once it is gone, run {}", rerun(&[]));
            return Err(self.refusal(format!("{target} is still terminating"), &hint));
        }

        let count = self.verdicts().keys().filter(is_refused).count();
        if count == 0 || self.request.options.skip_refused {
            return Ok(());
        }

        let can_replace = self.verdicts().keys().filter(is_refused).any(|name| self.world.needs_replace_flag(name));
        let ambiguity = self.world.ambiguous.iter().find(|(name, _)| is_refused(name));
        let mut hint = match ambiguity {
            Some((name, ambiguity)) => format!("choose one {name}: {}", ambiguity.reason),
            None if can_replace => format!("overwrite the newer objects with {}", rerun(&["--replace"])),
            None => format!("resolve the listed causes and run {}", rerun(&[])),
        };
        if self.verdicts().values().any(Verdict::is_action) {
            hint = format!("add --skip-refused to restore the rest, or {hint}");
        }
        Err(self.refusal(format!("{count} of the objects cannot be restored safely, so nothing was restored"), &hint))
    }

    fn refusal(&self, message: String, hint: &str) -> anyhow::Error {
        if self.protection.are_safe() {
            return refused(message, hint);
        }
        let command = self.request.preview(self.range, &["--yes"]);
        refused(
            message,
            &format!("do not wait: run it with --yes now, which sets the volumes at risk to Retain: {command}"),
        )
    }

    /// Checks the plan, and applies it if the request is confirmed.
    pub async fn run(&mut self) -> Result<()> {
        self.check().await?;
        if !self.request.is_confirmed {
            return Ok(());
        }

        // A relative time selects other changes in the next run.
        let is_by_time = matches!(self.request.when, When::Times { .. } | When::At(Point::Time(_)));
        if is_by_time && report::has_actions(self) {
            note(&format!("if this is interrupted, finish it with {}", self.confirmation()));
        }

        let mut restored_early = Vec::new();
        if self.plan.resets_garbage_collector {
            restored_early = self.plan.system_roles();
            Box::pin(apply::apply(&self.cluster, &self.values, &self.world, &self.plan, &restored_early)).await?;
            Box::pin(self.reset_garbage_collector()).await?;
        }

        // Rescues come first, because a restored operator would finalize whatever is still marked for deletion.
        Box::pin(rescue::apply(&self.cluster, &self.world, &self.plan)).await?;
        Box::pin(revert::apply(&self.cluster, &self.values, &self.world, &self.plan)).await?;

        let held = webhooks::held(&self.cluster, &self.values, &self.world, &self.plan)?;
        for group in &mut self.plan.groups {
            group.retain(|name| !held.contains_key(name));
        }
        Box::pin(apply::apply(&self.cluster, &self.values, &self.world, &self.plan, &self.plan.groups)).await?;
        self.plan.verdicts.extend(restored_early.into_iter().flatten().map(|name| (name, Verdict::Restore)));

        // The collector retries a dependent that it cannot delete, and may have cached its owner just before the write.
        if self.plan.uncollected_dependents > 0 {
            collector::evict_absent_owners(&self.cluster).await?;
            note(
                "the garbage collector had failed to delete some dependents, and may still take their owner for \
                 deleted; to rule that out, run `systemctl restart kube-controller-manager` on each controller",
            );
        }
        Box::pin(self.restore_webhooks(held)).await
    }

    async fn restore_webhooks(&mut self, held: webhooks::Held) -> Result<()> {
        let unready = webhooks::wait(&self.cluster, &held).await?;
        let ready = held.into_keys().filter(|name| !unready.contains_key(name)).collect();
        Box::pin(apply::apply(&self.cluster, &self.values, &self.world, &self.plan, &[ready])).await?;

        for (name, service) in &unready {
            let command = self.world.commands.undo(name, &[]);
            let reason =
                format!("it would reject Pods while {service} has no ready endpoint; to accept that, run {command}");
            self.plan.verdicts.insert(name.clone(), Verdict::Refuse(reason));
        }
        if unready.is_empty() || self.request.options.skip_refused {
            return Ok(());
        }

        let error =
            Code::UndoIncomplete.error("everything was restored, except for webhooks whose server is not ready");
        Err(error.hint(format!("once it is, run {}", self.request.rerun(self.range, &[]))).into())
    }

    /// A cascading deletion caches its owners again, so this repeats the eviction while one makes progress.
    async fn reset_garbage_collector(&mut self) -> Result<()> {
        while self.plan.resets_garbage_collector {
            let uncollected = self.plan.uncollected_dependents;
            collector::evict_absent_owners(&self.cluster).await?;

            Box::pin(observe::refresh(&self.cluster, self.disks, &self.request, &self.values, &mut self.world)).await?;
            self.plan = plan::plan(&self.world);
            self.check().await?;
            if self.plan.uncollected_dependents >= uncollected {
                break;
            }
        }
        Ok(())
    }
}

fn refused(message: String, hint: &str) -> anyhow::Error {
    Code::UndoRefused.error(message).hint(hint).into()
}

fn changed(what: &str) -> anyhow::Error {
    let error = Code::UndoIncomplete.error(format!("the undo stopped, because {what} while it ran"));
    error.hint("that change was not overwritten; run the command again to see and restore what is left").into()
}
