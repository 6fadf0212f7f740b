//! `e2d keys restore`: compares past keys with the running cluster at one revision, and writes the differences on the
//! condition that each key is still as it was at that revision.

mod apply;
mod plan;

use super::KeysArgs;
use super::live::Live;
use super::output::{Rows, lease, with_key};
use super::select::{RevisionFlag, Time};
use crate::code::Code;
use crate::exit::{Exit, Failure};
use crate::output::{Format, note, print};
use crate::progress::Progress;
use crate::rpc;
use crate::snapshot::EpochFlag;
use clap::Args;
use e2d_backup::database::Change;
use e2d_core::base::id::{Epoch, Revision};
use e2d_etcd::client::VOLATILE_PREFIX;
use e2d_history::key::{KeyRange, escape};
use e2d_history::sort::{Sorted, Sorter};
use e2d_history::{History, HistoryError, State};
use e2d_runtime::config::SiteConfig;
use e2d_runtime::proto::StoredKey;
use e2d_runtime::store::scope::{EpochRef, Wanted};
use e2d_terminal::conventions::{Flags as _, dry_run_by_default};
use plan::{Action, Difference, Policy, Step};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::time::Duration;

const KUBERNETES_PREFIX: &[u8] = b"/registry/";
/// How long to wait for the backup of the values that are about to be overwritten or deleted.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, Args)]
#[command(
    after_help = "Previews the restore, and prints the command that applies it. That command reports a key that \
    has changed since the preview, and never overwrites it. With only --yes added, the keys are compared again, and \
    --overwrite and --prune also apply to such a key.\n\n\
    Example:\n  e2d keys restore /app/ --prefix --at '10m ago'"
)]
#[command(arg = dry_run_by_default())]
pub(super) struct RestoreArgs {
    /// Key, or prefix with --prefix
    key: OsString,
    /// Select all keys that start with KEY
    #[arg(long)]
    prefix: bool,
    /// Point in time to restore, such as '10m ago' or 2026-11-22T03:00:00Z
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, required_unless_present = "revision")]
    pub(super) at: Option<Time>,
    #[command(flatten)]
    pub(super) revision: RevisionFlag,
    #[command(flatten)]
    policy: Policy,
    /// Apply the preview that was made at this revision of the cluster
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(i64).range(1..))]
    preview_revision: Option<i64>,
    /// Select only the keys that are now as they were at this revision; the undo command uses it
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(i64).range(1..))]
    matching_revision: Option<i64>,
    /// Epoch of --matching-revision in an agent's backups [default: that of the restored point]
    #[arg(long, value_name = "EPOCH", requires = "matching_revision")]
    matching_epoch: Option<u64>,
    /// Branch of --matching-revision [default: the live one]
    #[arg(long, value_name = "NUMBER", requires = "matching_revision", conflicts_with = "matching_epoch")]
    matching_branch: Option<u32>,
    /// Allow keys under Kubernetes' /registry/, for which `control-plane undo` is safer
    #[arg(long)]
    force: bool,
    /// Write the keys
    #[arg(yes_flag())]
    yes: bool,
}

/// A revision, with its epoch if the backups are an agent's, or its branch if that is not the live one.
#[derive(Clone, Copy)]
struct Position {
    branch: Option<u32>,
    epoch: Option<Epoch>,
    revision: i64,
}

impl Position {
    fn flags(self, prefix: &str) -> String {
        let epoch = self.epoch.map_or_default(|epoch| format!(" --{prefix}epoch {epoch}"));
        let branch = self.branch.map_or_default(|branch| format!(" --{prefix}branch {branch}"));
        format!("--{prefix}revision {}{epoch}{branch}", self.revision)
    }

    async fn history(self, site: &SiteConfig) -> Result<History, Failure> {
        let flag = EpochFlag { epoch: self.epoch.map(EpochRef::Number), branch: self.branch };
        Ok(super::open(site, flag, Wanted::Latest).await?.0)
    }
}

struct Plan {
    steps: Sorted<Step>,
    actions: BTreeSet<Action>,
    /// The revision at which the running cluster was read.
    revision: i64,
}

impl RestoreArgs {
    /// Runs `e2d keys restore`: returns the selected keys of the running cluster to an earlier state from the backups.
    ///
    /// Without `--yes`, prints the plan and the command that applies it. With `--yes`, writes the keys in batches and
    /// prints the command that undoes that. A key that has changed since the plan's revision is skipped as a conflict,
    /// and the command fails after restoring the others.
    pub(super) async fn run(&self, args: &KeysArgs, site: &SiteConfig, history: &mut History) -> Result<(), Failure> {
        let range = args.range(&self.key, self.prefix)?;
        self.check_not_kubernetes(&range.start)?;
        let (mut live, live_epoch) = connect(args, site, history).await?;
        // Fail before the download if etcd refuses the caller.
        live.scan(&range, self.preview_revision).await?;

        let revision = self.revision.resolve(history, self.revision.or(self.at)?).await?;
        let mut past = history.state(revision, &range).await?;
        let had_keys = past.peek().is_some();
        let mut plan = self.plan(site, history, &mut live, &mut past, &range).await?;
        let restored = Position {
            branch: history.branch().map(|branch| branch.0),
            epoch: history.agent_epoch,
            revision: revision.0,
        };
        let current =
            Position { branch: None, epoch: history.agent_epoch.and(Some(live_epoch)), revision: plan.revision };

        // `plan.revision` is the cluster's revision before any write. An undo is a restore to that revision, limited to
        // the keys that are still as this restore left them.
        let has_writes = plan.actions.iter().any(|action| action.is_write());
        let command = |point, policy, matching| self.command(args, &range, point, policy, matching);
        let undo_policy = Policy::undoing(|action| plan.actions.contains(&action));
        let undo = if has_writes && self.yes { Some(command(current, undo_policy, Some(restored))) } else { None };
        let next = if has_writes && !self.yes {
            let again = command(restored, self.policy, self.matching(history));
            Some(format!("{again} --preview-revision {} --yes", plan.revision))
        } else {
            None
        };

        if has_writes && history.agent_epoch.is_some() && live.is_read_only().await {
            if self.yes {
                // A relative time would select another revision after the restart.
                let again = command(restored, self.policy, self.matching(history));
                return Err(super::live::read_only_failure(&format!("`{again} --yes`")));
            }
            note("warning: the agent is read-only; restart it with --allow-writes before you add --yes");
        }
        if let Some(undo) = &undo {
            // An undo reads the backups, so they must have the current values before those are replaced.
            let is_destructive = plan.actions.contains(&Action::Overwrite) || plan.actions.contains(&Action::Delete);
            if is_destructive {
                wait_for_backup(site, current).await?;
            }
            let again = command(restored, self.policy, self.matching(history));
            note(&format!("writing keys; if this is interrupted, continue with `{again}`, or undo it with `{undo}`"));
        }

        let mut rows = Rows::new(args.output, "keys", "ACTION         KEY");
        let mut counts = BTreeMap::new();
        // An empty batch ends the loop.
        while let batch @ [_, ..] = &mut apply::next_batch(&mut plan.steps)?[..] {
            if self.yes {
                apply::apply(&live, &mut past, batch).await?;
            }
            for step in batch {
                *counts.entry(step.action()).or_insert(0_u64) += 1;
                report(&mut rows, step);
            }
            rows.flush();
        }

        rows.finish(&json!({
            "revision": revision, "preview_revision": plan.revision, "applied": self.yes, "next": next, "undo": undo,
        }))?;
        if args.output == Format::Table {
            let footer = match (next, undo) {
                (Some(next), _) => format!("Nothing was written.\nNext: {next}\n"),
                (None, Some(undo)) => format!("Undo: {undo}\n"),
                (None, None) => String::new(),
            };
            let summary =
                if counts.is_empty() { self.why_nothing(revision, had_keys) } else { self.summary(revision, &counts) };
            print(&format!("{summary}{footer}"))?;
        }

        if let Some(count) = counts.get(&Action::Conflict) {
            let message = format!("{count} of the keys changed after the preview; only the others were restored");
            let hint = "preview again, without --yes and --preview-revision";
            return Err(Failure::boxed(Exit::Failed, message.into(), Some(hint.into())).reason(Code::KeyConflict));
        }
        Ok(())
    }

    /// Compares the keys in the backup (`past`) with the running cluster (`live`), and chooses an action for each key
    /// that differs. Writes nothing to etcd.
    ///
    /// The cluster is read at `--preview-revision` if that is set. Fails if a Kubernetes key would be written without
    /// `--force`.
    async fn plan(
        &self,
        site: &SiteConfig,
        history: &mut History,
        live: &mut Live,
        past: &mut State,
        range: &KeyRange,
    ) -> Result<Plan, Failure> {
        // With --matching-revision, only keys that are now as they were at that revision qualify. This keeps an undo
        // from overwriting later writes.
        let mut required = match self.matching(history) {
            Some(point) => Some(point.history(site).await?.state(Revision(point.revision), range).await?),
            None => None,
        };

        let reads_other_history = history.branch().is_some() || self.matching_branch.is_some();
        let has_unique_revisions = history.agent_epoch.is_none() && !reads_other_history;
        let mut scan = live.scan(range, self.preview_revision).await?;
        // The steps may not fit into memory, so they go to a temporary file.
        let mut steps = Sorter::new(&history.scratch);
        let mut actions = BTreeSet::new();

        // Walk the past and live states in key order.
        while let Some(key) =
            past.peek().map(|put| &put.key).into_iter().chain(scan.peek().map(|now| &now.key)).min().cloned()
        {
            let put = past.take(&key)?;
            let current = scan.take(live, &key).await?;
            // e2d's own keys are never restored.
            if key.starts_with(VOLATILE_PREFIX.as_bytes()) {
                continue;
            }

            let Some(difference) = compare(live, past, put.as_ref(), current.as_ref(), has_unique_revisions).await?
            else {
                continue;
            };
            if let Some(required) = &mut required {
                let put = required.take(&key)?;
                let differs_from_required =
                    compare(live, required, put.as_ref(), current.as_ref(), has_unique_revisions).await?.is_some();
                if differs_from_required {
                    continue;
                }
            }

            let lease = put.as_ref().map_or(0, |put| put.lease);
            let is_lease_expired = !live.is_alive(lease).await?;
            let is_lock = plan::is_named_after_lease(&key, lease);
            let Some(action) = self.policy.action(difference, is_lease_expired, is_lock) else { continue };
            if action.is_write() {
                self.check_not_kubernetes(&key)?;
            }

            actions.insert(action);
            // The write is a compare-and-swap on this revision. 0 means that the key must not exist.
            let expected_revision = current.map_or(0, |current| current.mod_revision);
            let step = Step { key, action: action.into(), past: put, expected_revision, is_lease_expired };
            steps.push(step).map_err(HistoryError::File)?;
        }

        Ok(Plan { steps: steps.finish().map_err(HistoryError::File)?, actions, revision: scan.revision() })
    }

    fn matching(&self, history: &History) -> Option<Position> {
        let epoch = self.matching_epoch.map(Epoch).or(history.agent_epoch);
        self.matching_revision.map(|revision| Position { branch: self.matching_branch, epoch, revision })
    }

    fn check_not_kubernetes(&self, key: &[u8]) -> Result<(), Failure> {
        if self.force || !key.starts_with(KUBERNETES_PREFIX) {
            return Ok(());
        }
        let message = format!("{} belongs to Kubernetes, and a raw write can break the API server", escape(key));
        Err(refused(message, "use `control-plane undo`, or add --force"))
    }

    /// Returns a shell command that previews a restore of the same keys.
    fn command(
        &self,
        args: &KeysArgs,
        range: &KeyRange,
        point: Position,
        policy: Policy,
        matching: Option<Position>,
    ) -> String {
        let key = escape(&range.start);
        // A leading dash would be read as a flag.
        let key = key.strip_prefix('-').map_or_else(|| key.clone(), |rest| format!(r"\x2d{rest}"));
        let mut words = vec![format!("e2d keys restore {}", shlex::try_quote(&key).unwrap_or_default())];
        let flags = [(key.contains('\\'), "--escaped"), (range.is_prefix, "--prefix"), (self.force, "--force")];
        words
            .extend(flags.into_iter().chain(policy.flags()).filter(|(is_set, _)| *is_set).map(|(_, flag)| flag.into()));
        words.push(point.flags(""));
        words.extend(matching.map(|matching| matching.flags("matching-")));
        args.store.append_to(&args.as_of.append_to(&words.join(" ")))
    }

    /// Explains an empty plan. `had_keys` is whether any selected key existed at `revision`.
    fn why_nothing(&self, revision: Revision, had_keys: bool) -> String {
        let glob_advice = super::glob_advice(&self.key);
        let cause = match (had_keys, self.prefix) {
            (true, _) if self.matching_revision.is_some() => {
                "the keys are already restored, or have changed since --matching-revision".to_owned()
            }
            (true, _) => "the keys are already as they were then".to_owned(),
            (false, true) => format!("no key had this prefix then{glob_advice}"),
            (false, false) if !glob_advice.is_empty() => {
                format!("no key had this name then{glob_advice}, and add --prefix")
            }
            (false, false) => "the key did not exist then, or had just been deleted; to select all keys with this \
                prefix, add --prefix"
                .to_owned(),
        };

        format!(
            "There is nothing to restore from revision {revision}: {cause}.\n\
             To undo a change that `e2d keys log` shows, pass the revision before it.\n"
        )
    }

    fn summary(&self, revision: Revision, counts: &BTreeMap<Action, u64>) -> String {
        let part = |(action, count): (&Action, &u64)| {
            let text = match (action, self.yes) {
                (Action::Create, false) => "to create",
                (Action::Create, true) => "created",
                (Action::Overwrite, false) => "to overwrite",
                (Action::Overwrite, true) => "overwritten",
                (Action::Delete, false) => "to delete",
                (Action::Delete, true) => "deleted",
                (Action::KeepChanged, _) => "changed and kept (see --overwrite)",
                (Action::KeepAdded, _) => "added and kept (see --prune)",
                (Action::LeaseExpired, _) => "skipped for an expired lease (see --drop-expired-leases)",
                (Action::LockReleased, _) => "skipped as a released lock (see --include-locks)",
                (Action::Conflict, _) => "in conflict",
            };
            format!("{count} {text}")
        };
        format!("Keys from revision {revision}: {}.\n", counts.iter().map(part).collect::<Vec<_>>().join(", "))
    }
}

async fn connect(args: &KeysArgs, site: &SiteConfig, history: &History) -> Result<(Live, Epoch), Failure> {
    let socket = args.store.site.socket_path(site);
    let lineage = rpc::status(&socket).await?.lineage.unwrap_or_default();
    if lineage.id != history.lineage.to_string() {
        let message = format!("the backups belong to lineage {}, and this node does not", history.lineage);
        return Err(refused(message, "check --snapshot-url, --data-dir and `e2d status`"));
    }
    Ok((Live::connect(&socket, site, lineage.cluster).await?, Epoch(lineage.epoch)))
}

/// Compares a key in `state` with its current version. Having no lease counts as equal to an expired one.
async fn compare(
    live: &mut Live,
    state: &mut State,
    put: Option<&Change>,
    current: Option<&StoredKey>,
    has_unique_revisions: bool,
) -> Result<Option<Difference>, Failure> {
    Ok(match (put, current) {
        (None, None) => None,
        (None, Some(_)) => Some(Difference::Added),
        (Some(_), None) => Some(Difference::Deleted),
        (Some(put), Some(current)) if has_unique_revisions && put.revision == current.mod_revision => None,
        (Some(put), Some(current)) => {
            let has_same_lease =
                put.lease == current.lease || (current.lease == 0 && !live.is_alive(put.lease).await?);
            (!has_same_lease || state.value(put)? != current.value).then_some(Difference::Changed)
        }
    })
}

async fn wait_for_backup(site: &SiteConfig, current: Position) -> Result<(), Failure> {
    let revision = current.revision;
    let mut progress = Progress::start();
    loop {
        match current.history(site).await?.check_revision(Revision(revision)).await {
            Err(HistoryError::NotCovered { .. }) => {}
            result => return Ok(result?),
        }
        if !progress.wait_to_poll("backup", "waiting for a backup of the current values", BACKUP_TIMEOUT).await {
            let message = format!("revision {revision} is not backed up, so this restore could not be undone");
            return Err(refused(
                message,
                &format!("run `e2d snapshot save`, and retry with --preview-revision {revision}"),
            ));
        }
    }
}

fn report(rows: &mut Rows, step: &Step) {
    let (action, lease) = (step.action().name(), step.past.as_ref().and_then(|put| lease(put.lease)));
    let state = if step.is_lease_expired { "has expired" } else { "is alive" };
    let remark = lease.as_ref().map_or_default(|id| format!("  (lease {id} {state})"));
    rows.push(
        || format!("{action:13}  {}{remark}", escape(&step.key)),
        || with_key(json!({"action": action, "lease": lease, "lease_expired": step.is_lease_expired}), &step.key),
    );
}

fn refused(message: String, hint: &str) -> Failure {
    Failure::boxed(Exit::Failed, message.into(), Some(format!("nothing was written; {hint}")))
        .reason(Code::KeyRestoreRefused)
}
