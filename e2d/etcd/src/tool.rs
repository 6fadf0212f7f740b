//! Runs helper tools that, unlike etcd, must exit with e2d.
//!
//! The service manager stops only e2d so that etcd survives. An orphaned restore would keep writing a database into a
//! directory that the next e2d is cleaning up.

use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, getppid, set_parent_process_death_signal};
use tokio::process::Command;

/// The nice value of background tools.
const NICE: i32 = 10;

tokio::task_local! {
    static BACKGROUND: ();
}

/// Runs `work` so that the tools and temporary servers that it starts get a lower CPU priority than etcd. They also
/// become the OOM killer's first choice instead of inheriting the service's protection.
pub async fn in_background<T>(work: impl Future<Output = T>) -> T {
    BACKGROUND.scope((), work).await
}

/// Raises this process's nice value and OOM score, which needs no privilege. Errors are ignored, since a sandbox may
/// deny both.
fn deprioritize() {
    let nice = rustix::process::getpriority_process(None).map_or(NICE, |nice| nice.max(NICE));
    let _ = rustix::process::setpriority_process(None, nice);
    let score = rustix::fs::open(c"/proc/self/oom_score_adj", OFlags::WRONLY | OFlags::CLOEXEC, Mode::empty());
    let _ = score.and_then(|score| rustix::io::write(score, b"1000"));
}

/// Makes the command's process receive SIGKILL when its parent exits (`PR_SET_PDEATHSIG`) or its handle is dropped.
///
/// The signal fires when the spawning thread exits. Runtime worker threads live as long as the runtime, but
/// `spawn_blocking` threads do not, and must not spawn such a command. The binary must have been run before, for
/// example for its version, because this way of spawning passes a file that the kernel cannot execute to a shell.
#[expect(unsafe_code, reason = "PR_SET_PDEATHSIG must be set between fork and exec")]
pub fn kill_on_parent_exit(command: &mut Command) {
    let parent = Pid::from_raw(std::process::id().cast_signed());
    let is_background = BACKGROUND.try_with(|()| ()).is_ok();
    let setup = move || {
        if is_background {
            deprioritize();
        }
        set_parent_process_death_signal(Some(Signal::KILL))?;
        // The parent may have exited before the signal was set.
        if getppid() == parent { Ok(()) } else { Err(Errno::SRCH.into()) }
    };
    // SAFETY: `setup` only makes system calls, and neither allocates nor takes a lock.
    unsafe { command.pre_exec(setup) };
    command.kill_on_drop(true);
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn priorities() -> Vec<i32> {
        let mut command = Command::new("sh");
        kill_on_parent_exit(command.args(["-c", "nice; cat /proc/self/oom_score_adj"]));
        let output = String::from_utf8(command.output().await.unwrap().stdout).unwrap();
        output.lines().map(|line| line.parse().unwrap()).collect()
    }

    #[tokio::test]
    async fn only_background_tools_get_lower_priority() {
        let inherited = priorities().await;
        assert_eq!(in_background(priorities()).await, [inherited[0].max(NICE), 1000]);
        assert_eq!(priorities().await, inherited);
    }
}
