//! `e2d snapshot save`.

use super::SiteArgs;
use super::catalog::SHOWN_DIGITS;
use super::progress::patiently;
use crate::admin::v1::{SaveSnapshotReply, SaveSnapshotRequest};
use crate::cli::exit::Failure;
use crate::cli::output::{Format, json, note, print};
use crate::cli::rpc;
use indicatif::BinaryBytes;

/// Has the daemon take an archive, for only it may write under the epoch's name (S16).
pub(super) fn save(site: &SiteArgs, format: Format) -> Result<(), Failure> {
    let reply = rpc::call(site, async |mut client| {
        let said = |span: &str| note(&format!("the archive is being taken and read back, for {span} now"));
        patiently(client.save_snapshot(SaveSnapshotRequest {}), said).await
    })?;
    let SaveSnapshotReply { id, revision, keys, plain_bytes, stored_bytes, .. } = &reply;
    print(&match format {
        Format::Json => json(&reply)?,
        Format::Table => format!(
            "{}  taken and verified: {keys} keys at revision {revision}, {}, stored in {}\n",
            id.chars().take(SHOWN_DIGITS).collect::<String>(),
            BinaryBytes(*plain_bytes),
            BinaryBytes(*stored_bytes)
        ),
    })
}

