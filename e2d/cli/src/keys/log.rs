//! `e2d keys log`.

use super::KeysArgs;
use super::binary::Records;
use super::output::{Rows, key_and_value, put_json, with_key};
use super::select::{RevisionFlag, Time};
use crate::code::Code;
use crate::exit::{Exit, Failure};
use crate::output::note;
use clap::Args;
use e2d_core::base::id::Revision;
use e2d_history::key::KeyRange;
use e2d_history::{Detail, Event, History};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::ffi::OsString;

#[derive(Debug, Args)]
#[command(after_help = "The time of a change is that of its backup, usually less than two seconds later. To see the \
    state just before a change, subtract 1 from its revision.\n\n\
    Example:\n  e2d keys log /app/ --prefix --deleted --since 1h")]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct LogArgs {
    /// Key, or prefix with --prefix
    key: OsString,
    /// Select all keys that start with KEY
    #[arg(long)]
    prefix: bool,
    /// Show the changes after this time [default: as far back as the backups have no gap]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    pub(super) since: Option<Time>,
    #[command(flatten)]
    pub(super) revision: RevisionFlag,
    /// Omit puts
    #[arg(long)]
    deleted: bool,
    /// Also print the values
    #[arg(long, conflicts_with = "deleted")]
    values: bool,
    /// Print binary records, for control-plane
    #[arg(long, hide = true, conflicts_with = "deleted")]
    binary: bool,
}

impl LogArgs {
    /// Runs `e2d keys log`: prints the puts and deletes of the selected keys, and any cluster restores, from the
    /// backups.
    ///
    /// Starts after `--since` or `--revision`, or else as far back as the backups go without a gap.
    pub(super) async fn run(&self, args: &KeysArgs, history: &mut History) -> Result<(), Failure> {
        if history.has_ended && args.epoch.epoch.is_none() {
            let message = "the log would start in an epoch that has ended, and cannot continue into the next";
            let hint = "choose one epoch with --epoch, or compare two with `e2d keys diff`".to_owned();
            return Err(Failure::boxed(Exit::Failed, message.into(), Some(hint)).reason(Code::EpochUnavailable));
        }

        let range = args.range(&self.key, self.prefix)?;
        let since = self.revision.or(self.since)?;
        let after = match since {
            None => history.log_start().await?,
            Some(Time::Timestamp(time)) => history.log_start_at(time).await?,
            since => self.revision.resolve(history, since).await?,
        };

        let until = if self.binary {
            self.print_records(history, &range, after).await?
        } else {
            self.print_rows(args, history, &range, after).await?
        };

        // A cluster starts at revision 1, so a later default start means that older changes are unavailable.
        let limit = match since {
            None if history.has_snapshot_before(after) => "; the deltas just before these are expired or missing",
            None if after.0 > 1 => "; the backups begin there",
            _ => "",
        };
        note(&format!("searched the changes from revision {after} to {until}{limit}"));
        Ok(())
    }

    fn detail(&self) -> Detail {
        if self.values { Detail::Values } else { Detail::Changes }
    }

    async fn print_records(
        &self,
        history: &mut History,
        range: &KeyRange,
        after: Revision,
    ) -> Result<Revision, Failure> {
        let mut records = Records::default();
        records.mark(after);

        let until = history.log(after, range, self.detail(), |time, event| records.push(time, &event)).await;
        let until = until.inspect_err(|_| records.flush())?;

        records.mark(until);
        records.finish()?;
        Ok(until)
    }

    async fn print_rows(
        &self,
        args: &KeysArgs,
        history: &mut History,
        range: &KeyRange,
        after: Revision,
    ) -> Result<Revision, Failure> {
        let mut rows = Rows::new(args.output, "events", "TIME                     REVISION  EVENT       BYTES  KEY");
        let print_event = |time, event: Event| {
            let is_filtered_out = self.deleted && matches!(&event, Event::Change(change, _) if !change.is_delete);
            if !is_filtered_out {
                rows.push(|| line(time, &event), || object(time, &event));
            }
        };
        let until = history.log(after, range, self.detail(), print_event).await;
        // On an error, still show the events that were read before it.
        let until = until.inspect_err(|_| rows.flush())?;

        if rows.is_empty() {
            let prefix_advice = if self.prefix { "" } else { "; to select all keys with this prefix, add --prefix" };
            note(&format!("no change matches{}{prefix_advice}", super::glob_advice(&self.key)));
        }
        rows.finish(&json!({"from_revision": after, "to_revision": until}))?;
        Ok(until)
    }
}

fn line(time: Timestamp, event: &Event) -> String {
    let (revision, kind, bytes, text) = match event {
        Event::Restore { revision, restored } => {
            (revision.0, "restore", "-".into(), format!("(the cluster started from the backup of revision {restored})"))
        }
        Event::Change(change, _) if change.is_delete => {
            (change.revision, "delete", "-".into(), key_and_value(&change.key, None))
        }
        Event::Change(put, value) => {
            (put.revision, "put", put.value_bytes.to_string(), key_and_value(&put.key, value.as_deref()))
        }
    };
    format!("{time:.0}  {revision:11}  {kind:7}  {bytes:>8}  {text}")
}

fn object(time: Timestamp, event: &Event) -> Value {
    let (revision, kind, mut object) = match event {
        Event::Restore { revision, restored } => (revision.0, "restore", json!({"restored_revision": restored})),
        Event::Change(change, _) if change.is_delete => (change.revision, "delete", with_key(json!({}), &change.key)),
        Event::Change(put, value) => (put.revision, "put", with_key(put_json(put, value.as_deref()), &put.key)),
    };
    (object["time"], object["revision"], object["event"]) = (json!(time), json!(revision), json!(kind));
    object
}
