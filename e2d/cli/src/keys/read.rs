//! `e2d keys list`, `get` and `revision`.

use super::KeysArgs;
use super::binary::Records;
use super::output::{Rows, key_and_value, lease, put_json, with_key};
use super::select::At;
use crate::code::Code;
use crate::exit::Failure;
use crate::output::{Format, json, note, print, print_bytes};
use clap::Args;
use e2d_core::base::id::Revision;
use e2d_history::History;
use e2d_history::key::escape;
use jiff::Timestamp;
use serde_json::json;
use std::ffi::OsString;
use std::io::IsTerminal as _;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  e2d keys list /app/ --at '10m ago'")]
pub(super) struct ListArgs {
    /// List only the keys with this prefix
    #[arg(default_value = "", hide_default_value = true)]
    prefix: OsString,
    #[command(flatten)]
    pub(super) at: At,
    /// Also print the values
    #[arg(long)]
    values: bool,
    /// Print the puts and deletes that lead to the state, for control-plane
    #[arg(long, hide = true)]
    binary: bool,
}

impl ListArgs {
    pub(super) async fn run(&self, args: &KeysArgs, history: &mut History) -> Result<(), Failure> {
        let range = args.range(&self.prefix, true)?;
        let revision = self.at.resolve(history).await?;
        if self.binary {
            let mut records = Records::default();
            history.scan(revision, &range, |event| records.push(Timestamp::UNIX_EPOCH, &event)).await?;
            return records.finish();
        }

        let mut state = history.state(revision, &range).await?;
        if state.peek().is_none() {
            note(&format!("no key has this prefix at revision {revision}{}", super::glob_advice(&self.prefix)));
        }
        let mut rows = Rows::new(args.output, "keys", "   REVISION     BYTES  LEASE             KEY");
        while let Some(put) = state.next()? {
            let value = self.values.then(|| state.value(&put)).transpose()?;
            let line = || {
                let (lease, key) = (lease(put.lease).unwrap_or("-".into()), key_and_value(&put.key, value.as_deref()));
                format!("{:11}  {:8}  {lease:16}  {key}", put.revision, put.value_bytes)
            };
            rows.push(line, || with_key(put_json(&put, value.as_deref()), &put.key));
        }
        rows.finish(&position(history, revision))
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Writes the exact bytes to a pipe or a file. On a terminal, unprintable bytes are escaped.\n\n\
    Example:\n  e2d keys get /app/config --at '10m ago' > config")]
pub(super) struct GetArgs {
    /// Key to read
    key: OsString,
    #[command(flatten)]
    pub(super) at: At,
}

#[derive(Debug, thiserror::Error)]
#[error("key {0} did not exist at revision {1}")]
struct NotFoundError(String, Revision);

impl GetArgs {
    pub(super) async fn run(&self, args: &KeysArgs, history: &mut History) -> Result<(), Failure> {
        let range = args.range(&self.key, false)?;
        let revision = self.at.resolve(history).await?;
        let Some((put, value)) = history.get(revision, &range.start).await? else {
            let error = NotFoundError(escape(&range.start), revision);
            return Err(Failure::failed_with_hint(
                error,
                "`e2d keys list` shows the exact names, and `e2d keys log KEY` when it existed",
            )
            .reason(Code::KeyNotFound));
        };

        if args.output == Format::Json {
            let mut object = with_key(put_json(&put, Some(&value)), &put.key);
            object["revision"] = json!(revision);
            print(&json(&object)?)
        } else if std::io::stdout().is_terminal() {
            let lines = value.strip_suffix(b"\n").unwrap_or(&value).split(|byte| *byte == b'\n');
            print(&lines.map(|line| escape(line) + "\n").collect::<String>())
        } else {
            print_bytes(&value).map(drop)
        }
    }
}

pub(super) async fn print_revision(at: &At, format: Format, history: &mut History) -> Result<(), Failure> {
    let revision = at.resolve(history).await?;
    history.check_revision(revision).await?;
    print(&if format == Format::Json { json(&position(history, revision))? } else { format!("{revision}\n") })
}

fn position(history: &History, revision: Revision) -> serde_json::Value {
    match history.agent_epoch {
        Some(epoch) => json!({"revision": revision, "epoch": epoch}),
        None => json!({"revision": revision}),
    }
}
