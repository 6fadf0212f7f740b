//! Signal handling that covers startup and re-exec.
//!
//! A handled signal is forgotten at `execve`, but a blocked, pending one survives (signal(7)). A stop signal that
//! arrives too late for this process image is therefore left pending for the next.
//!
//! Limitation: a signal that arrives between the last check and `execve` is lost if a thread is still blocked then, for
//! example on a dead network file system.

use super::event::Event;
use crate::code::Code;
use nix::sys::signal::{SigSet, Signal, raise};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

/// The handled signals. By default, each terminates the process.
const ALL: [Signal; 4] = [Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP, Signal::SIGUSR2];

/// Which signals were received, in the order of [`ALL`].
#[derive(Clone, Default)]
pub(super) struct Signals([Arc<AtomicBool>; ALL.len()]);

impl Signals {
    /// Installs the handlers, and unblocks signals left pending by a re-exec. Call this before starting any thread.
    pub(super) fn listen() -> io::Result<Self> {
        let signals = Self::default();
        for (signal, received) in ALL.iter().zip(&signals.0) {
            signal_hook::flag::register(*signal as i32, received.clone())?;
        }
        SigSet::from_iter(ALL).thread_unblock()?;
        Ok(signals)
    }

    fn received(&self) -> impl Iterator<Item = Signal> {
        ALL.into_iter().zip(&self.0).filter(|(_, received)| received.load(Ordering::SeqCst)).map(|(signal, _)| signal)
    }

    /// Returns whether a stop signal has arrived, even if it has not been forwarded yet.
    pub(super) fn has_received_stop(&self) -> bool {
        self.received().any(|signal| matches!(to_event(signal), Event::Stop))
    }

    /// Blocks signals until after the re-exec, and re-raises an unhandled stop. A re-exec implies a reload.
    pub(super) fn block_for_reexec(&self) {
        let kept = SigSet::from_iter(ALL)
            .thread_block()
            .and_then(|()| if self.has_received_stop() { raise(Signal::SIGTERM) } else { Ok(()) });
        if let Err(error) = kept {
            tracing::warn!(
                %error,
                reason = %Code::InternalError,
                "failed to block signals; a stop during the re-exec may be lost"
            );
        }
    }
}

fn to_event(signal: Signal) -> Event {
    match signal {
        Signal::SIGHUP => Event::Reload,
        Signal::SIGUSR2 => Event::Reexec,
        _ => Event::Stop,
    }
}

/// Forwards signals to the reconciler.
pub(super) async fn forward(signals: Signals, events: mpsc::Sender<Event>) {
    let [term, int, hup, usr2] = ALL.map(|kind| signal(SignalKind::from_raw(kind as i32)));
    let (Ok(mut term), Ok(mut int), Ok(mut hup), Ok(mut usr2)) = (term, int, hup, usr2) else {
        tracing::error!(
            reason = %Code::InternalError,
            "failed to install signal handlers; only SIGKILL stops e2d, and it leaves etcd running"
        );
        return;
    };

    // Replay signals that arrived before these streams existed.
    for early in signals.received() {
        if events.send(to_event(early)).await.is_err() {
            return;
        }
    }

    loop {
        let received = tokio::select! {
            _ = term.recv() => Signal::SIGTERM,
            _ = int.recv() => Signal::SIGINT,
            _ = usr2.recv() => Signal::SIGUSR2,
            _ = hup.recv() => Signal::SIGHUP,
        };
        if events.send(to_event(received)).await.is_err() {
            return;
        }
    }
}
