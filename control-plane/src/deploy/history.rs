//! Shows a cluster's past objects, and undoes deletions while the cluster runs.
//!
//! The `e2d` binary reads the backups. `name` and `object` interpret the API server's keys and values, `browse` serves a
//! past state, and `undo` writes objects back. See `docs/design/adr/0027-kubernetes-undo.md`.

pub(crate) mod browse;
mod etcd;
mod name;
mod object;
mod protobuf;
#[cfg(test)]
mod samples;
mod secretbox;
pub(crate) mod undo;

pub(crate) use name::{Name, Pattern};

use super::backups::{E2dCli, Selector, repeat_notes};
use anyhow::{Context as _, Result};
use base64ct::{Base64, Encoding as _};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A row of `e2d keys list` or `e2d keys log`.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Row {
    key_base64: String,
    value_base64: String,
    event: String,
    time: Timestamp,
    revision: i64,
    mod_revision: i64,
    version: i64,
    restored_revision: Option<i64>,
}

impl Row {
    fn name(&self) -> Option<Name> {
        Name::parse(std::str::from_utf8(&Base64::decode_vec(&self.key_base64).ok()?).ok()?)
    }

    fn value(&self) -> Result<Vec<u8>> {
        Base64::decode_vec(&self.value_base64).ok().context("e2d printed an invalid value")
    }
}

/// A change of one object, or a restore of the whole cluster. The fields are those of `--output json`.
#[derive(Serialize)]
pub(crate) struct Change {
    pub(crate) time: Timestamp,
    pub(crate) revision: i64,
    /// `created`, `changed`, `deleted` or `restored`.
    pub(crate) event: &'static str,
    #[serde(flatten)]
    pub(crate) name: Option<Name>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) restored_revision: Option<i64>,
}

/// Runs `e2d keys log` on the backups, and calls `each` with every change of a Kubernetes object and every restore of
/// the cluster, oldest first. Then prints e2d's notes on which backups it used.
pub(crate) async fn changes(
    e2d: &E2dCli,
    since: Option<Selector>,
    only_deletions: bool,
    mut each: impl FnMut(Change) -> Result<()>,
) -> Result<()> {
    let since = since.map(|point| match point {
        Selector::At(time) => format!("--since={time}"),
        revision => revision.argument(),
    });
    let mut arguments = vec!["log", name::PREFIX, "--prefix"];
    arguments.extend(since.as_deref());
    if only_deletions {
        arguments.push("--deleted");
    }

    let handle_row = |row: Row| {
        let name = row.name();
        let event = match row.event.as_str() {
            "restore" => "restored",
            // Skip keys that are not Kubernetes objects.
            _ if name.is_none() => return Ok(()),
            "delete" => "deleted",
            // etcd's version counts the writes since the key was created.
            _ if row.version == 1 => "created",
            _ => "changed",
        };
        each(Change { time: row.time, revision: row.revision, event, name, restored_revision: row.restored_revision })
    };

    let output = e2d.keys(&arguments, handle_row).await?;
    repeat_notes(&output);
    Ok(())
}
