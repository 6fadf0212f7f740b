//! Undoes deletions, edits and creations while the cluster runs.
//!
//! | stage | module |
//! |---|---|
//! | say what is asked for, and reach the cluster | `request`, `cluster` |
//! | save the disks that an unfinished deletion would destroy | `disks` |
//! | choose the revisions | `point`, whose `decision` is pure |
//! | read the changes, and select some | `past`, whose `select` is pure |
//! | read what the cluster has today | `observe` |
//! | decide what is safe, and in which order | `plan`, which is pure |
//! | write | `apply` |
//! | check the plan before that, and the result afterwards | `check` |
//! | print both | `report` |

mod apply;
mod check;
mod cluster;
mod disks;
mod observe;
mod past;
mod plan;
mod point;
mod report;
mod request;
#[cfg(test)]
mod simulation;

pub use cluster::Connection;
pub use request::Request;
pub use request::arguments::{Arguments, PointArguments};

use crate::code::Code;
use crate::host::Disks;
use crate::{Name, Point, Window};
use anyhow::Result;
use apply::{collector, rescue, slices};
use check::pin::Pin;
use check::verify;
use cluster::Cluster;
use cluster::api;
use disks::Protection;
use e2d_terminal::output::note;
use observe::blockers;
use past::Past;
use past::select::LeftOut;
use past::values::Values;
use plan::{Plan, Step, Verdict, World, risks};
use point::Lifetime;
use request::{Options, Range, When};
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

/// What applying a plan has done.
#[derive(Default)]
struct Outcome {
    has_begun: bool,
    /// From the first write to a selected object to the last.
    written: Window,
    /// Those that the final plan does not show: of the objects that were repaired before it, or that were held back.
    verdicts: BTreeMap<Name, Verdict>,
    has_unready_webhooks: bool,
}

pub struct Undo<'a> {
    /// The named object, if there is exactly one.
    target: Option<(Name, Lifetime)>,
    left_out: LeftOut,
    range: Range,
    /// What the backups cannot tell about the past objects.
    caveat: Option<String>,
    pin: Pin,
    outcome: Outcome,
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

        let mut choice = Box::pin(point::choose(&cluster, &request)).await?;
        let request = request.in_epoch(&choice.backups);
        let range = choice.range;

        let Past { mut world, values, mut left_out } = Box::pin(read_past(&cluster, &request, range)).await?;
        world.live = observe::live(&cluster, &world).await?;
        Box::pin(protection.protect(&cluster, &request, risks::of_selection(&world))).await?;

        let target = Box::pin(choice.describe(&cluster, &request, &mut world, &mut left_out)).await;
        // Unblocking a deletion would destroy the disks at risk.
        if protection.are_safe() {
            Box::pin(blockers::wait_or_report(&cluster, &request, &world)).await?;
        }

        api::check_decoding(&cluster, &values, &mut world.past).await?;
        let observed_at = cluster.etcd.revision().await?;
        Box::pin(observe::refresh(&cluster, disks, &request, &values, &mut world)).await?;

        let plan = plan::plan(&world);
        let pin = Pin::new(observed_at, &world, &plan);
        let (caveat, outcome) = (choice.caveat, Outcome::default());
        Ok(Self {
            target,
            left_out,
            range,
            caveat,
            pin,
            outcome,
            request,
            cluster,
            disks,
            protection,
            values,
            world,
            plan,
        })
    }

    /// Returns the command that applies exactly this plan.
    fn confirmation(&self) -> String {
        self.request.preview(self.range, &["--plan-id", &self.pin.to_string(), "--yes"])
    }

    /// Returns the command that undoes what this one has written.
    fn take_back_command(&self) -> Option<String> {
        let written = self.outcome.written;
        let take_back = if self.request.take_back.is_some() { None } else { Some(written) };
        let request = Request { take_back, ..self.request.clone() };
        (!written.is_empty()).then(|| request.preview(self.range, &[]))
    }

    /// Checks the plan. If the request is confirmed, applies it, and checks the result.
    pub async fn run(&mut self) -> Result<()> {
        self.check().await?;
        if !self.request.is_confirmed || self.plan.actions().next().is_none() {
            return Ok(());
        }

        // A relative time selects other changes in the next run.
        if matches!(self.request.when, When::Times { .. } | When::At(Point::Time(_))) {
            note(&format!("if this is interrupted, finish it with {}", self.confirmation()));
        }

        // Once the selector is gone, the next run finds nothing to revert.
        for service in self.plan.steps.iter().filter_map(Step::service) {
            note(&format!("if this is interrupted, finish it, and then run `{}`", slices::command(service)));
        }

        let applied = Box::pin(self.apply()).await;
        if self.outcome.has_begun {
            self.outcome.written = self.cluster.etcd.written.get();
        }
        applied?;

        let done = self.rows().filter(|(_, verdict)| verdict.is_action()).map(|(name, _)| name.clone()).collect();
        Box::pin(verify::verify(&self.cluster, &self.values, &self.world, &self.plan, done)).await?;
        if !self.outcome.has_unready_webhooks || self.request.options.skip_refused {
            return Ok(());
        }

        let error =
            Code::UndoIncomplete.error("everything was restored, except for webhooks whose server is not ready");
        Err(error.hint(format!("once it is, run {}", self.request.rerun(self.range, &[]))).into())
    }

    /// Returns each object's verdict: what was done about it, or else what is planned.
    fn rows(&self) -> impl Iterator<Item = (&Name, &Verdict)> {
        let past = self.plan.verdicts.iter();
        past.map(|(name, planned)| (name, self.outcome.verdicts.get(name).unwrap_or(planned)))
            .chain(&self.plan.removals)
    }

    async fn apply(&mut self) -> Result<()> {
        if self.plan.resets_garbage_collector {
            let steps = self.plan.system_roles();
            if !steps.is_empty() {
                self.begin_writing();
                self.take(&steps).await?;
            }

            let repaired = steps.iter().flat_map(Step::names);
            self.outcome.verdicts.extend(repaired.map(|name| (name.clone(), self.plan.verdicts[name].clone())));
            Box::pin(self.reset_garbage_collector()).await?;
        }

        self.begin_writing();

        // Rescues come first, because a restored operator would finalize whatever is still marked for deletion.
        Box::pin(rescue::apply(&self.cluster, &self.world, &self.plan)).await?;

        let steps = &self.plan.steps;
        let (immediate, held) =
            steps.split_at(steps.partition_point(|step| !matches!(step, Step::WriteWhenReady { .. })));
        self.take(immediate).await?;

        // The collector retries a dependent that it cannot delete, and may have cached its owner just before the write.
        if self.plan.uncollected_dependents > 0 {
            collector::evict_absent_owners(&self.cluster).await?;
            note(
                "the garbage collector had failed to delete some dependents, and may still take their owner for \
                 deleted; to rule that out, run `systemctl restart kube-controller-manager` on each controller",
            );
        }

        for (name, service) in self.take(held).await? {
            let command = self.world.commands.undo(&name, &[]);
            let reason =
                format!("it would reject Pods while {service} has no ready endpoint; to accept that, run {command}");
            self.outcome.verdicts.insert(name, Verdict::Refuse(reason));
            self.outcome.has_unready_webhooks = true;
        }
        Ok(())
    }

    /// A take-back leaves out the earlier writes, which only retained disks and reset the garbage collector.
    fn begin_writing(&mut self) {
        if !std::mem::replace(&mut self.outcome.has_begun, true) {
            self.cluster.etcd.written.take();
        }
    }

    async fn take(&self, steps: &[Step]) -> Result<BTreeMap<Name, Name>> {
        Box::pin(apply::apply(&self.cluster, &self.values, &self.world, &self.plan, steps)).await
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

/// An undo keeps no state, so taking it back selects its objects again, and then its own changes of them.
async fn read_past(cluster: &Cluster, request: &Request, range: Range) -> Result<Past> {
    let past = Box::pin(past::read(cluster, request, range)).await?;
    let Some(written) = request.take_back else { return Ok(past) };

    let (restored, removed) = (past.world.past.into_keys().collect(), past.world.created.into_keys().collect());
    let inverse = request.inverse(&restored, removed, written);
    cluster.backups.wait_for(written.until, &inverse.commands).await?;
    Box::pin(past::read(cluster, &inverse, Range::Window(written))).await
}

fn refused(message: String, hint: &str) -> anyhow::Error {
    Code::UndoRefused.error(message).hint(hint).into()
}

fn changed(what: &str) -> anyhow::Error {
    let error = Code::UndoIncomplete.error(format!("the undo stopped, because {what} while it ran"));
    error.hint("that change was not overwritten; run the command again to see and restore what is left").into()
}
