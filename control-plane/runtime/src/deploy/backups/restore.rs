//! Previews, records, requests and follows a restore.

use super::e2d::{Preview, Selector};
use super::plan::{Plan, Point, Record, Refusal, Stage, plan};
use super::{NextSteps, RECORD, Site, Waits, refused, short_id};
use crate::code::Code;
use crate::deploy::operation::Lock;
use crate::support::progress::{self, Progress};
use anyhow::{Context as _, Error, Result, bail};
use e2d_core::base::id::Epoch;
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::Lineage;
use e2d_terminal::exit::Exit;
use e2d_terminal::output;
use jiff::Timestamp;
use serde_json::Value;
use std::fmt::Write as _;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// A restore that has passed all checks, and has changed nothing yet.
pub struct Restore<'a, S> {
    site: &'a S,
    selector: Option<Selector>,
    planned_at: Timestamp,
    /// The plan and the epoch that the operator was shown.
    planned: (Plan, Epoch),
    point: Point,
    description: String,
}

impl<'a, S: Site> Restore<'a, S> {
    /// Resolves the restore point. Without a selector, finishes an interrupted restore.
    pub async fn prepare(site: &'a S, selector: Option<Selector>) -> Result<Self> {
        let planned_at = Timestamp::now();
        let (plan, lineage) = observe(site, selector.as_ref(), planned_at).await?;
        let (point, mut description) = match &plan {
            Plan::Finish(Record { point, confirmed_at, .. }) => {
                (*point, format!("the restore to revision {} was requested at {confirmed_at:.0}\n", point.revision))
            }
            Plan::Start { selector, resolved } => {
                if let Some(point) = resolved {
                    output::note(&format!("an earlier run resolved {selector} to revision {}", point.revision));
                }
                if let Some(request) = &lineage.ending {
                    output::note(&format!("this replaces an unfinished request: {request}"));
                }
                let selector = resolved.map_or_else(|| selector.clone(), Point::selector);
                let preview = site.connect().await?.preview(&selector).await?;
                let snapshot = matches!(selector, Selector::Snapshot(_)).then_some(preview.snapshot);
                (Point { revision: preview.revision, snapshot }, describe(&preview))
            }
        };

        for step in site.preview_repair().await {
            let _ = writeln!(description, "then      {step}");
        }
        Ok(Self { site, selector, planned_at, planned: (plan, lineage.epoch), point, description })
    }

    /// Describes what is restored, what is lost, and what follows.
    pub fn description(&self) -> &str {
        &self.description
    }

    /// Returns the question to confirm, unless an earlier run has already requested the restore.
    pub fn question(&self) -> Option<String> {
        let (cluster, revision) = (self.site.describe(), self.point.revision);
        matches!(self.planned.0, Plan::Start { .. })
            .then(|| format!("Stop the API of {cluster} and discard all writes after revision {revision}?"))
    }

    /// Returns the command that restores exactly the previewed point, or finishes the restore.
    pub fn command(&self) -> String {
        match self.planned.0 {
            Plan::Start { .. } => format!("{} {}", S::command("restore"), self.point.selector()),
            Plan::Finish(_) => S::command("restore"),
        }
    }

    /// Restores the cluster, and passes the result to `print`.
    pub async fn run(&self, waits: Waits, print: impl FnOnce(&str) -> Result<()>) -> Result<()> {
        let work = async |lock: Option<&Lock>| {
            let (plan, lineage) = observe(self.site, self.selector.as_ref(), self.planned_at).await?;
            // The request of a killed run may have arrived since.
            let is_requested = matches!(&plan, Plan::Finish(record) if record.point == self.point);
            if !is_requested && (&plan, lineage.epoch) != (&self.planned.0, self.planned.1) {
                let error = Code::RestoreRefused.error("another restore or a recovery has run since the preview");
                bail!(error.hint("run the command again").exit(Exit::TryAgain));
            }
            let record = match plan {
                Plan::Start { selector, .. } => Box::pin(self.request(selector, &lineage, lock)).await?,
                Plan::Finish(record) => record,
            };

            let started = Instant::now();
            Box::pin(self.wait(&record, waits.timeout)).await?;
            let waits = Waits { timeout: waits.timeout.saturating_sub(started.elapsed()), ..waits };
            let next = self.site.repair(lock, record.confirmed_at, waits).await?;

            // Without the record, the same command starts another restore, so the result must be printed first. A step
            // that never succeeds must not keep the record for good, because it blocks new restores with these arguments.
            let expects_rerun = !next.required.is_empty() && record.is_recent(Timestamp::now());
            print(&self.summary(&record, next, expects_rerun))?;
            if expects_rerun {
                return Ok(());
            }
            self.site.write_record(&Value::Null).await
        };
        Box::pin(self.site.locked(work)).await
    }

    /// Asks e2d to restore the previewed point, and returns the saved record without waiting for the restore.
    ///
    /// The record is written twice: before the request, so that a rerun can finish an interrupted restore, and after
    /// it, with a later point for undoing the restore. `lineage` is the lineage object from before the request.
    async fn request(&self, selector: Selector, lineage: &Lineage, lock: Option<&Lock>) -> Result<Record> {
        let e2d = self.site.connect().await?;
        let confirmed_at = Timestamp::now();

        // Save a snapshot with which the operator can undo the restore.
        // e2d also saves a final snapshot, but no longer counts it as a backup once the new epoch is live.
        let undo = match e2d.save().await {
            Ok(id) => Selector::Snapshot(short_id(id)),
            Err(error) => {
                output::note(&format!("{error:#}; undoing the restore will rely on the existing backups"));
                Selector::At(format!("{confirmed_at:.0}"))
            }
        };

        let point = self.point;
        let epoch = lineage.epoch;
        // Note an unfinished restore that this one overrides, so that its progress is not mistaken for ours.
        let replaces = match lineage.ending.as_ref().map(|request| request.next) {
            Some(AfterPause::Restore(source)) if source.revision != point.revision => Some(source),
            _ => None,
        };
        let record = Record { selector, point, lineage: lineage.lineage, epoch, confirmed_at, undo, replaces };

        if let Some(lock) = lock {
            lock.renew().await?;
        }
        self.site.write_record(&serde_json::to_value(&record)?).await?;
        progress::line(&format!("restoring revision {}; {}", point.revision, undo_hint::<S>(&record)));

        let sent_at = Timestamp::now();
        let response = e2d.request_restore(&point.selector()).await;
        let returned_at = Timestamp::now();

        // An error does not matter if the lineage object shows that the request took effect.
        let lineage_after = read_lineage(self.site).await?;
        if record.stage(&lineage_after) == Stage::NotRequested {
            response?;
        }

        // Make the undo point a time, so that it includes the writes made since the snapshot. Use the latest time known
        // to be in the old epoch: one in the new epoch would select the restored data.
        let undo_at = if lineage_after.epoch == epoch { returned_at } else { sent_at };
        let record = Record { undo: Selector::At(format!("{undo_at:.3}")), ..record };
        self.site.write_record(&serde_json::to_value(&record)?).await?;
        Ok(record)
    }

    /// Waits until the restored cluster serves.
    ///
    /// A timeout keeps the record, so that a rerun continues to wait. If the restore was cancelled or superseded,
    /// clears the record and fails.
    async fn wait(&self, record: &Record, timeout: Duration) -> Result<()> {
        let mut progress = Progress::start();
        loop {
            let cause = match Box::pin(self.poll(record)).await {
                Ok(true) => return Ok(()),
                // The restore was cancelled or superseded.
                Ok(false) => break,
                // It is still in progress, or its state could not be read.
                Err(cause) => format!("{cause:#}"),
            };

            if progress.elapsed() >= timeout {
                let status = S::command("status");
                let restore = S::command("restore");
                let undo = undo_hint::<S>(record);
                let hint = format!("see `{status}`; `{restore}` continues to wait; {undo}");
                let error = Code::RestorePending.error(format!("timed out after {}s: {cause}", timeout.as_secs()));
                bail!(error.hint(hint).exit(Exit::TryAgain));
            }

            progress.report(Code::RestorePending, &cause);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        drop(progress);

        self.site.write_record(&Value::Null).await?;
        let message =
            format!("the restore to revision {} was cancelled, or a later epoch has started", record.point.revision);
        Err(refused(
            message,
            "check the cluster's data before you retry: the restore may have completed, and repeating it would discard \
             all later writes",
        ))
    }

    /// Returns true once the restore is complete, or false if it never will be. An error is a reason to wait.
    async fn poll(&self, record: &Record) -> Result<bool> {
        let lineage = read_lineage(self.site).await?;
        match record.stage(&lineage) {
            Stage::NotRequested | Stage::Superseded => Ok(false),
            Stage::Restoring => {
                let detail = self.site.check_serving().await.err().map(|cause| format!("; {cause:#}"));
                bail!("epoch {} is {}{}", lineage.epoch, lineage.state, detail.unwrap_or_default())
            }
            Stage::Restored => {
                self.site.check_serving().await?;
                Ok(true)
            }
        }
    }

    fn summary(&self, record: &Record, next: NextSteps, expects_rerun: bool) -> String {
        let mut steps = next.required;
        if expects_rerun {
            steps.push(format!("Run `{}` to finish; it does not restore the data again.", S::command("restore")));
        }
        steps.extend(next.advice);
        steps.push("Restart your own controllers and operators, which may have cached newer objects.".into());

        let (cluster, revision, undo) = (self.site.describe(), record.point.revision, undo_hint::<S>(record));
        let mut text = format!("{cluster} is restored to revision {revision}\n{undo}\nNext:\n");
        for step in steps {
            let _ = writeln!(text, "  * {step}");
        }
        text
    }
}

fn undo_hint<S: Site>(record: &Record) -> String {
    format!("to undo the restore, run `{} {}`", S::command("restore"), record.undo)
}

fn describe(preview: &Preview) -> String {
    let (snapshot, revision) = (preview.snapshot.to_string(), preview.revision.to_string());
    let rows = [("revision", revision.as_str()), ("snapshot", snapshot.as_str())]
        .into_iter()
        .chain(preview.contents.split("; ").map(|part| ("contents", part)))
        .chain(preview.lost.iter().map(|part| ("lost", part.as_str())));
    rows.fold(String::new(), |mut text, (label, value)| {
        let _ = writeln!(text, "{label:<9} {value}");
        text
    })
}

async fn observe<S: Site>(site: &S, selector: Option<&Selector>, now: Timestamp) -> Result<(Plan, Lineage)> {
    site.check_running().await?;
    let record = site.read_record().await?.map(|bytes| serde_json::from_slice::<Option<Record>>(&bytes));
    let record = record.transpose().with_context(|| {
        let error = Code::InvalidOperationRecord.error(format!("cannot parse {RECORD} of {}", site.describe()));
        error.hint("upgrade control-plane; if the record was edited, delete it")
    })?;
    let lineage = read_lineage(site).await?;
    let plan = plan(selector, record.flatten().as_ref(), &lineage, now).map_err(explain::<S>)?;
    Ok((plan, lineage))
}

async fn read_lineage<S: Site>(site: &S) -> Result<Lineage> {
    let Some(bytes) = site.read_lineage().await? else {
        let message = format!("the backup store of {} has no lineage object", site.describe());
        return Err(refused(message, format!("etcd may not have started yet; see `{}`", S::command("status"))));
    };
    let decoded = Lineage::decode(&bytes).map(|(lineage, _)| lineage);
    decoded.map_err(|error| refused(error.to_string(), "use the control-plane version that deployed the cluster"))
}

fn explain<S: Site>(refusal: Refusal) -> Error {
    let restore = S::command("restore");
    match refusal {
        Refusal::Paused => refused("etcd is paused", format!("run `{}` first", S::command("resume"))),
        Refusal::NoPoint => Code::RestoreRefused
            .error("no restore point was given, and there is no interrupted restore to finish")
            .hint(format!("pass --at, --revision or an ID from `{}`", S::command("snapshot list")))
            .exit(Exit::Usage)
            .into(),
        Refusal::Ambiguous(record) => {
            let Record { selector, point: Point { revision, .. }, confirmed_at, .. } = *record;
            refused(
                format!(
                    "an interrupted `restore {selector}` already requested revision {revision} at {confirmed_at:.0}"
                ),
                format!("run `{restore}` without arguments to see its result; you can then start another restore"),
            )
        }
    }
}
