//! The duties of PID 1 in a container: reaping orphans and forwarding signals.
//!
//! They need a process of their own, because waiting for any child would also consume the exit statuses of etcd and of
//! the tools that e2d runs. PID 1 therefore forks, and its child does the work.

use nix::libc::SI_KERNEL;
use nix::sys::signal::{SigSet, SigmaskHow, Signal, kill};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use nix::unistd::{ForkResult, Pid, fork};
use rustix::process::{WaitOptions, wait};
use std::io;
use std::process::ExitCode;

const FORWARDED: [Signal; 6] =
    [Signal::SIGTERM, Signal::SIGINT, Signal::SIGQUIT, Signal::SIGHUP, Signal::SIGUSR1, Signal::SIGUSR2];

/// Returns `None` in the process that is to run the command. In PID 1, returns that process's exit code once it ends.
///
/// Call this before starting any thread.
#[expect(unsafe_code, reason = "fork has no safe wrapper")]
pub(crate) fn fork_if_pid_1() -> io::Result<Option<ExitCode>> {
    if std::process::id() != 1 {
        return Ok(None);
    }

    // The kernel discards a signal to PID 1 that is neither handled nor blocked.
    let mut awaited = SigSet::from_iter(FORWARDED);
    awaited.add(Signal::SIGCHLD);
    let inherited_mask = awaited.thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
    let signals = SignalFd::with_flags(&awaited, SfdFlags::SFD_CLOEXEC)?;

    // SAFETY: there is no other thread, so the child inherits no held lock.
    match unsafe { fork() }? {
        ForkResult::Parent { child } => supervise(child, &signals).map(Some),
        ForkResult::Child => {
            inherited_mask.thread_set_mask()?;
            Ok(None)
        }
    }
}

fn supervise(child: Pid, signals: &SignalFd) -> io::Result<ExitCode> {
    loop {
        if let Some(code) = reap(child)? {
            return Ok(code);
        }

        let Some(received) = signals.read_signal()? else { continue };
        let signal = Signal::try_from(received.ssi_signo.cast_signed())?;

        // A terminal signals the whole process group, so the child already has this one.
        let is_from_keyboard = received.ssi_code == SI_KERNEL && matches!(signal, Signal::SIGINT | Signal::SIGQUIT);
        if signal != Signal::SIGCHLD && !is_from_keyboard {
            kill(child, signal)?;
        }
    }
}

/// Reaps the processes that have exited. If `child` is among them, returns its exit code as a shell would report it.
fn reap(child: Pid) -> io::Result<Option<ExitCode>> {
    while let Some((pid, status)) = wait(WaitOptions::NOHANG)? {
        if pid.as_raw_nonzero().get() != child.as_raw() {
            continue;
        }

        let code = match status.terminating_signal() {
            Some(signal) => 128 + signal,
            None => status.exit_status().unwrap_or(1),
        };
        return Ok(Some(u8::try_from(code).map_or(ExitCode::FAILURE, ExitCode::from)));
    }
    Ok(None)
}
