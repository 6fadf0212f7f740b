//! `e2d keys diff`. It compares two states, so it also works across a restore or a gap in the deltas.

use super::KeysArgs;
use super::output::{Rows, put_json, with_key};
use super::select::{RevisionFlag, Time};
use crate::exit::Failure;
use crate::output::note;
use clap::Args;
use e2d_history::History;
use e2d_history::key::escape;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::store::scope::Wanted;
use serde_json::json;
use std::ffi::OsString;

#[derive(Debug, Args)]
#[command(after_help = "A key has changed if its value or its lease differs.\n\n\
    Examples:\n  e2d keys diff /app/ --from '10m ago'\n  e2d keys diff --from 1 --to 2 --revision")]
pub(super) struct DiffArgs {
    /// Compare only the keys with this prefix
    #[arg(default_value = "", hide_default_value = true)]
    prefix: OsString,
    /// Earlier point in time
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, required_unless_present = "revision")]
    pub(super) from: Option<Time>,
    /// Later point in time [default: the latest backup]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    to: Option<Time>,
    #[command(flatten)]
    pub(super) revision: RevisionFlag,
}

impl DiffArgs {
    /// Runs `e2d keys diff`: prints the keys under a prefix that were added, changed or deleted between two points in
    /// time. Both states are read from the backups.
    pub(super) async fn run(&self, args: &KeysArgs, site: &SiteConfig, history: &mut History) -> Result<(), Failure> {
        let is_prefix = true;
        let range = args.range(&self.prefix, is_prefix)?;

        // `self.revision` is the --revision flag. It can replace `from`, and makes bare numbers mean revisions.
        let from = self.revision.resolve(history, self.revision.or(self.from)?).await?;

        // In an agent's store, the two points can be in different epochs.
        let mut later = None;
        if history.agent_epoch.is_some() {
            later = Some(super::open(site, args.epoch, self.to.map_or(Wanted::Latest, Wanted::from)).await?.0);
        }
        let is_one_history = later.as_ref().is_none_or(|later| later.agent_epoch == history.agent_epoch);
        let to = self.revision.resolve(later.as_mut().unwrap_or(history), self.to).await?;
        // Fail before the first download if the backups do not cover `to`.
        later.as_mut().unwrap_or(history).check_revision(to).await?;

        let mut old = history.state(from, &range).await?;
        let mut new = later.as_mut().unwrap_or(history).state(to, &range).await?;
        let mut rows = Rows::new(args.output, "keys", "CHANGE   KEY");
        let mut added = 0_u64;
        let mut changed = 0_u64;
        let mut deleted = 0_u64;

        // Walk both states in key order.
        while let Some(key) = old.peek().into_iter().chain(new.peek()).map(|put| &put.key).min().cloned() {
            // The key's last put in each state, or `None` where the key does not exist.
            let puts = [old.take(&key)?, new.take(&key)?];
            let (change, count) = match &puts {
                [None, _] => ("added", &mut added),
                [_, None] => ("deleted", &mut deleted),
                [Some(before), Some(after)] => {
                    // A key that was rewritten with the same value and lease has not changed.
                    let is_unchanged = (is_one_history && before == after)
                        || (before.lease == after.lease && old.value(before)? == new.value(after)?);
                    if is_unchanged {
                        continue;
                    }
                    ("changed", &mut changed)
                }
            };
            *count += 1;

            let json_row = || {
                let [before, after] = puts.map(|put| put.map(|put| put_json(&put, None)));
                with_key(json!({"change": change, "before": before, "after": after}), &key)
            };
            rows.push(|| format!("{change:7}  {}", escape(&key)), json_row);
        }

        rows.finish(&json!({"from_revision": from, "to_revision": to}))?;
        note(&format!("from revision {from} to {to}: {added} added, {changed} changed, {deleted} deleted"));
        Ok(())
    }
}
