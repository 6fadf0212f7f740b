//! Connects `history`, `browse` and `undo` to a cluster. The crate `control-plane-undo` has their logic.

pub mod browse;
pub mod source;

use anyhow::Result;
use control_plane_undo::Backups;
use control_plane_undo::undo::{Connection, Request, Session, Undo};
use source::Source;
use std::rc::Rc;

/// Plans an undo. Changes nothing, except that a confirmed request retains the disks at risk.
pub async fn prepare_undo(source: &impl Source, request: Request) -> Result<Undo<'_>> {
    // During a roll, the API servers may differ in what they can decrypt and decode. The disks cannot wait for it.
    let running = source.check_running().await;
    let session = Box::pin(open_session(source, request)).await;
    running?;

    Box::pin(Undo::prepare(session?)).await
}

async fn open_session(source: &impl Source, request: Request) -> Result<Session<'_>> {
    let keyring = source.keyring().await?;
    let e2d = source.connect().await?;

    let connection = Connection {
        socket: e2d.socket()?,
        backups: Backups::new(Rc::new(e2d), source.etcd_prefix()),
        api: source.api().await?,
        keyring,
        disks: source,
        has_separate_settings: source.is_standalone(),
    };
    Session::open(connection, request).await
}
