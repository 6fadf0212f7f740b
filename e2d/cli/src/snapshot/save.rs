//! `e2d snapshot save`.

use super::SiteArgs;
use super::catalog::SHOWN_DIGITS;
use super::progress::with_progress;
use crate::exit::Failure;
use crate::output::{Format, json, note, print};
use crate::rpc;
use e2d_runtime::admin::Target;
use e2d_runtime::proto::{SaveSnapshotReply, SaveSnapshotRequest};
use indicatif::BinaryBytes;

/// Asks the leader's daemon to take a snapshot, because only the daemon may write backups into the current epoch (S16).
pub(super) fn save(site: &SiteArgs, format: Format) -> Result<(), Failure> {
    let reply = rpc::call_long(site, async |mut client| {
        let report = |span: &str| note(&format!("saving and verifying the snapshot ({span} elapsed)"));
        with_progress(client.save_snapshot(Target::Leader.request(SaveSnapshotRequest {})), report).await
    })?;
    let SaveSnapshotReply { id, revision, keys, plain_bytes, stored_bytes, .. } = &reply;
    print(&match format {
        Format::Json => json(&reply)?,
        Format::Table => format!(
            "{}  saved and verified: {keys} keys at revision {revision}, {} ({} stored)\n",
            id.chars().take(SHOWN_DIGITS).collect::<String>(),
            BinaryBytes(*plain_bytes),
            BinaryBytes(*stored_bytes)
        ),
    })
}
