//! The `e2d` binary.

mod init;

use e2d::cli::{self, exit};
use e2d_terminal::exit::{Exit, Failure};
use std::process::ExitCode;

fn main() -> ExitCode {
    match init::fork_if_pid_1() {
        Ok(None) => {}
        Ok(Some(code)) => return code,
        Err(error) => {
            let hint = "e2d runs as PID 1 and needs a second process; check the container's PID and memory limits";
            return exit::report_outcome(Err(Failure::with_hint(Exit::TryAgain, error, hint).reason("InternalError")));
        }
    }

    #[cfg(target_env = "gnu")]
    limit_malloc_arenas();
    e2d_terminal::version::set_commit(e2d_commit::commit!());

    let arguments: Vec<_> = std::env::args_os().collect();
    exit::report_outcome(cli::adopt_installed_service(&arguments).and_then(|()| cli::execute(arguments)))
}

/// Limits glibc's malloc arenas and returns freed memory to the OS. With one arena per thread, the daemon retains 70 MB
/// after a few backups.
#[cfg(target_env = "gnu")]
#[expect(unsafe_code, reason = "mallopt has no safe wrapper")]
fn limit_malloc_arenas() {
    use nix::libc::{M_ARENA_MAX, M_MMAP_THRESHOLD, M_TRIM_THRESHOLD, mallopt};
    for (what, value) in [(M_ARENA_MAX, 2), (M_MMAP_THRESHOLD, 4 << 20), (M_TRIM_THRESHOLD, 1 << 20)] {
        // SAFETY: mallopt takes two integers, and no other thread is running yet. A rejected option has no effect.
        unsafe { mallopt(what, value) };
    }
}
