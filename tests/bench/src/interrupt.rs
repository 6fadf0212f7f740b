//! Cleans up processes, namespaces and directories on Ctrl-C.
//!
//! Children have their own process groups, so the terminal's signal reaches only this process.

use anyhow::{Result, bail};
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::signal::unix::{SignalKind, signal};

static INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// Spawns a thread that records SIGINT and SIGTERM.
pub(crate) fn listen() -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (mut interrupt, mut terminate) = {
        let _inside = runtime.enter();
        (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
    };
    std::thread::spawn(move || {
        runtime.block_on(async {
            loop {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                }
                INTERRUPTED.store(true, Ordering::Relaxed);
            }
        });
    });
    Ok(())
}

/// Returns whether SIGINT or SIGTERM was received.
pub(crate) fn is_requested() -> bool {
    INTERRUPTED.load(Ordering::Relaxed)
}

/// Fails if SIGINT or SIGTERM was received.
pub(crate) fn check() -> Result<()> {
    if is_requested() {
        bail!("interrupted: processes, machines and data of this run are removed");
    }
    Ok(())
}
