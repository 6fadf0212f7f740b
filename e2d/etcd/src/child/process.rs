//! Identifies processes through pidfd and `/proc`.
//!
//! A process is identified by boot ID, PID and start time. PIDs are reused, but not within one clock tick.

use super::User;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::Digest;
use rustix::event::{PollFd, PollFlags, Timespec};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, WaitId, WaitIdOptions};
use serde::{Deserialize, Serialize};
use std::fs::TryLockError;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::MetadataExt as _;

/// Uniquely identifies a process, even across PID reuse and reboots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Identity {
    pid: i32,
    /// The start time in clock ticks since boot: field 22 of `/proc/PID/stat`.
    start: u64,
    /// The kernel's random boot ID.
    #[serde(with = "hex")]
    boot: u128,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    Code(i32),
    Signal(i32),
}

impl Identity {
    /// Reads a process's identity. The caller must prevent PID reuse, or verify the identity again later.
    pub(super) fn of(pid: i32) -> io::Result<Self> {
        Ok(Self { pid, start: start_time(pid)?, boot: boot_id()? })
    }

    pub(super) fn pid(&self) -> i32 {
        self.pid
    }

    /// Opens a pidfd for whichever process currently has this PID.
    pub(super) fn open(&self) -> io::Result<OwnedFd> {
        let pid = Pid::from_raw(self.pid).ok_or_else(|| invalid("invalid PID 0"))?;
        Ok(rustix::process::pidfd_open(pid, PidfdFlags::empty())?)
    }

    /// Opens a pidfd for exactly this process, or returns `None` if it no longer exists.
    pub(super) fn reopen(&self) -> io::Result<Option<OwnedFd>> {
        if boot_id()? != self.boot {
            return Ok(None);
        }
        match self.open() {
            // The PID may have been reused. Check after opening, because the pidfd then refers to a fixed process.
            Ok(pidfd) => Ok(self.is_alive().then_some(pidfd)),
            Err(e) => match Errno::from_io_error(&e) {
                // The last two mean that a thread has the ID now, which is likely after a container restarts.
                Some(Errno::SRCH | Errno::INVAL | Errno::NOENT) => Ok(None),
                _ => Err(e),
            },
        }
    }

    /// Returns whether the process exists. An unreaped zombie still does.
    pub(super) fn is_alive(&self) -> bool {
        start_time(self.pid).is_ok_and(|start| start == self.start)
    }
}

/// Returns whether the process has exited, whether or not it has been reaped.
pub(super) fn has_exited(pidfd: &OwnedFd) -> bool {
    // A pidfd becomes readable when its process exits.
    let mut poll_fds = [PollFd::new(pidfd, PollFlags::IN)];
    rustix::event::poll(&mut poll_fds, Some(&Timespec::default())).is_ok_and(|count| count > 0)
}

/// Reaps an exited child and returns its status. Returns `None` if it is not a child of this process.
pub(super) fn reap(pidfd: &OwnedFd) -> Option<Status> {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG;
    let status = rustix::process::waitid(WaitId::PidFd(pidfd.as_fd()), options).ok()??;
    status.exit_status().map(Status::Code).or(status.terminating_signal().map(Status::Signal))
}

/// Finds a process with `name=value` in its environment. Processes with an unreadable environment are skipped.
pub(super) fn with_environment(name: &str, value: &str) -> io::Result<Option<Identity>> {
    let wanted = format!("{name}={value}").into_bytes();
    let has_variable = |pid| {
        let environment = std::fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
        environment.split(|&b| b == 0).any(|variable| variable == wanted)
    };
    match pids()?.find(|&pid| has_variable(pid)) {
        Some(pid) => Ok(Identity::of(pid).ok()),
        None => Ok(None),
    }
}

/// Returns the process that is using a data directory, if any.
///
/// Checks both command lines and the database lock: a starting etcd does not hold the lock yet, and a process in
/// another PID namespace is not visible.
pub(super) fn user_of(data_dir: &Utf8Path) -> io::Result<Option<User>> {
    let uses_data_dir = |pid| data_dir_of(pid).is_some_and(|path| path == data_dir) && !runs_elsewhere(pid, data_dir);
    if let Some(pid) = pids()?.find(|&pid| uses_data_dir(pid)) {
        return Ok(Some(User::Process(pid)));
    }

    let database = match fs_err::File::open(data_dir.join("member/snap/db")) {
        Ok(database) => database,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(e) => return Err(e),
    };

    // A shared lock, so that concurrent checks do not detect each other. Closing the file releases it.
    match database.file().try_lock_shared() {
        Ok(()) => Ok(None),
        // Some process holds the lock, but its PID is unknown.
        Err(TryLockError::WouldBlock) => Ok(Some(User::Unseen)),
        Err(TryLockError::Error(e)) => Err(e),
    }
}

/// Whether a process is certainly the etcd of another directory: the original of a copy, or the same path in a container.
pub(super) fn runs_elsewhere(pid: i32, data_dir: &Utf8Path) -> bool {
    let Some(path) = data_dir_of(pid).filter(|path| path.is_absolute()) else { return false };

    match (std::fs::metadata(format!("/proc/{pid}/root{path}")), data_dir.metadata()) {
        (Ok(theirs), Ok(ours)) => (theirs.dev(), theirs.ino()) != (ours.dev(), ours.ino()),
        _ => false,
    }
}

/// Returns the data directory on the command line of an etcd process.
fn data_dir_of(pid: i32) -> Option<Utf8PathBuf> {
    let line = std::fs::read(format!("/proc/{pid}/cmdline")).ok()?;
    let line = String::from_utf8_lossy(&line);
    let mut arguments = line.split('\0');
    arguments.next().filter(|binary| binary.ends_with("etcd"))?;

    // etcd accepts `--data-dir DIR` and `--data-dir=DIR`, each with one dash or two. The last one counts.
    let mut path = None;
    while let Some(argument) = arguments.next() {
        let mut parts = argument.splitn(2, '=');
        if matches!(parts.next(), Some("--data-dir" | "-data-dir")) {
            path = parts.next().or_else(|| arguments.next());
        }
    }
    path.map(Into::into)
}

pub(super) fn digest(args: &[String]) -> Digest {
    Digest::of(args.join("\0").as_bytes())
}

/// Returns a random UUID from the kernel.
pub(super) fn random() -> io::Result<u128> {
    uuid("/proc/sys/kernel/random/uuid")
}

fn boot_id() -> io::Result<u128> {
    uuid("/proc/sys/kernel/random/boot_id")
}

fn uuid(path: &str) -> io::Result<u128> {
    let text = fs_err::read_to_string(path)?;
    u128::from_str_radix(&text.trim().replace('-', ""), 16).map_err(|_| invalid("invalid UUID"))
}

fn pids() -> io::Result<impl Iterator<Item = i32>> {
    let entries = fs_err::read_dir("/proc")?;
    Ok(entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()))
}

fn start_time(pid: i32) -> io::Result<u64> {
    parse_start_time(&fs_err::read_to_string(format!("/proc/{pid}/stat"))?)
        .ok_or_else(|| invalid("cannot parse the process start time"))
}

/// Parses field 22 of `/proc/PID/stat`. Field 2 is the command name in parentheses, which may contain any character.
fn parse_start_time(stat: &str) -> Option<u64> {
    let (_, after_name) = stat.rsplit_once(')')?;
    after_name.split_whitespace().nth(19)?.parse().ok()
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what.to_owned())
}

mod hex {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(value: &u128, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{value:032x}"))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u128, D::Error> {
        u128::from_str_radix(&String::deserialize(deserializer)?, 16).map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn start_time_is_parsed_despite_parentheses_in_the_name() {
        let fields: Vec<String> = (3..=52).map(|n| n.to_string()).collect();
        let stat = format!("7 (a ) b) (c) {}", fields.join(" "));
        assert_eq!(parse_start_time(&stat), Some(22));
        assert_eq!(parse_start_time("7 (a) S 1"), None);
    }

    #[test]
    fn identity_requires_matching_pid_start_time_and_boot_id() {
        let own = Identity::of(std::process::id().cast_signed()).unwrap();
        assert!(own.reopen().unwrap().is_some());
        assert!(Identity { start: own.start + 1, ..own }.reopen().unwrap().is_none(), "the PID was reused");
        assert!(Identity { boot: own.boot ^ 1, ..own }.reopen().unwrap().is_none(), "the host was rebooted");
        assert!(Identity { pid: i32::MAX, ..own }.reopen().unwrap().is_none());
        let json = serde_json::to_string(&own).unwrap();
        assert_eq!(serde_json::from_str::<Identity>(&json).unwrap(), own);
    }

    #[test]
    fn process_is_gone_if_a_thread_has_its_pid() {
        let own = Identity::of(std::process::id().cast_signed()).unwrap();
        let reopen = move || Identity { pid: rustix::thread::gettid().as_raw_nonzero().get(), ..own }.reopen();
        assert!(std::thread::spawn(reopen).join().unwrap().unwrap().is_none());
    }

    #[test]
    fn locked_database_counts_as_in_use() {
        let dir = tempfile::tempdir().unwrap();
        let data_dir = Utf8Path::from_path(dir.path()).unwrap();
        assert_eq!(user_of(data_dir).unwrap(), None);
        std::fs::create_dir_all(data_dir.join("member/snap")).unwrap();
        let database = std::fs::File::create(data_dir.join("member/snap/db")).unwrap();
        assert_eq!(user_of(data_dir).unwrap(), None);
        // bbolt calls flock(2), so this also checks that `File::try_lock_shared` does.
        rustix::fs::flock(&database, rustix::fs::FlockOperation::LockExclusive).unwrap();
        assert_eq!(user_of(data_dir).unwrap(), Some(User::Unseen));
    }
}
