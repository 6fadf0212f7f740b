//! Quarantines etcd data instead of deleting it.
//!
//! [`quarantine_data`] moves the data to `<data-dir>/e2d/quarantine/<n>-<reason>/`, making each rename durable before the
//! next. A retry after an interruption moves the rest to a new directory. A WAL on another file system is quarantined
//! there, next to the WAL directory, because etcd empties that directory when it creates a WAL. [`prune`] deletes the
//! oldest entries to stay within limits, and always keeps the newest.
//!
//! The caller must establish that quarantining is safe.

use super::state_dir;
use crate::child::{self, User};
use crate::durable;
use camino::{Utf8Path, Utf8PathBuf};
use std::io;
use std::time::{Duration, SystemTime};

#[doc(hidden)]
pub use crate::compat::datadir::quarantine::*;

/// Retention limits for quarantined data. The newest entry is always kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuarantineLimits {
    /// The maximum number of entries, including the newest.
    pub count: usize,
    /// The maximum age of an entry.
    pub age: Duration,
}

/// One quarantined copy of etcd's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuarantineEntry {
    /// The sequence number, starting at 1.
    pub number: u64,
    /// Why the data was quarantined, as sanitized for the directory name.
    pub reason: String,
    pub path: Utf8PathBuf,
    /// The location of the quarantined WAL, if etcd used a separate WAL directory.
    pub wal_path: Option<Utf8PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub enum QuarantineError {
    /// A process is using the data. Nothing was changed.
    #[error("cannot quarantine {data_dir}: in use by {user}")]
    InUse { data_dir: Utf8PathBuf, user: User },
    /// A file operation failed. Earlier moves and deletions are not rolled back, and the rest is untouched.
    #[error("cannot {what} {path}")]
    Io {
        path: Utf8PathBuf,
        /// The operation that failed.
        what: &'static str,
        source: io::Error,
    },
}

/// Moves etcd's data into a new, numbered quarantine directory instead of deleting it, and returns that entry. Returns
/// `None` if there is no data, and fails if a process is using it.
///
/// `reason` becomes part of the directory name. Only its lowercase letters, digits and dashes are kept.
pub fn quarantine_data(
    data_dir: &Utf8Path,
    wal_dir: Option<&Utf8Path>,
    reason: &str,
) -> Result<Option<QuarantineEntry>, QuarantineError> {
    let failed = |path: &Utf8Path| {
        let path = path.to_owned();
        move |source| QuarantineError::Io { path, what: "quarantine", source }
    };

    let member = data_dir.join("member");
    let wal = wal_dir.filter(|wal| has_entries(wal));
    if !member.exists() && wal.is_none() {
        return Ok(None);
    }
    if let Some(user) = child::user_of(data_dir).map_err(failed(data_dir))? {
        return Err(QuarantineError::InUse { data_dir: data_dir.to_owned(), user });
    }

    let entries = list(data_dir, wal_dir).map_err(failed(data_dir))?;
    let number = entries.last().map_or(1, |newest| newest.number + 1);
    let name = format!("{number:06}-{}", sanitize(reason));
    let path = quarantine_dir(data_dir).join(&name);
    durable::private_dir(&path).map_err(failed(&path))?;

    // A separate WAL may be on another file system, which a rename cannot leave, so it is quarantined there.
    let mut wal_path = None;
    if let Some(wal) = wal {
        let to = wal_quarantine_dir(wal).join(&name);
        durable::private_dir(&wal_quarantine_dir(wal)).map_err(failed(wal))?;
        durable::rename(wal, &to).map_err(failed(wal))?;
        wal_path = Some(to);
    }
    if member.exists() {
        durable::rename(&member, &path.join("member")).map_err(failed(&member))?;
    }

    let reason_code = e2d_support::code::Code::DataQuarantined;
    tracing::warn!(from = %data_dir, to = %path, reason, %reason_code, "quarantined etcd data");
    Ok(Some(QuarantineEntry { number, reason: sanitize(reason), path, wal_path }))
}

/// Lists the quarantine entries, oldest first.
pub fn list(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> io::Result<Vec<QuarantineEntry>> {
    let root = quarantine_dir(data_dir);
    let mut found = Vec::new();
    let entries = match root.read_dir_utf8() {
        Ok(entries) => entries,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(found),
        Err(e) => return Err(e),
    };
    for entry in entries {
        let name = entry?.file_name().to_owned();
        let Some((number, reason)) = name.split_once('-') else { continue };
        let Ok(number) = number.parse() else { continue };
        let wal_path = wal_dir.map(|wal| wal_quarantine_dir(wal).join(&name)).filter(|path| path.exists());
        found.push(QuarantineEntry { number, reason: reason.to_owned(), path: root.join(&name), wal_path });
    }
    found.sort_by_key(|aside| aside.number);
    Ok(found)
}

/// Deletes the oldest quarantined copies of etcd's data until the rest are within the count and age limits in `keep`.
/// Returns the deleted entries.
pub fn prune(
    data_dir: &Utf8Path,
    wal_dir: Option<&Utf8Path>,
    keep: QuarantineLimits,
    now: SystemTime,
) -> Result<Vec<QuarantineEntry>, QuarantineError> {
    let failed = |path: &Utf8Path| {
        let path = path.to_owned();
        move |source| QuarantineError::Io { path, what: "delete quarantined data", source }
    };

    let mut older_entries = list(data_dir, wal_dir).map_err(failed(data_dir))?;
    let Some(newest) = older_entries.pop() else { return Ok(Vec::new()) };
    let mut deleted = Vec::new();

    // The newest entry counts toward the limit, but never expires.
    while !older_entries.is_empty() {
        let too_many = older_entries.len() + 1 > keep.count;
        let oldest = older_entries.remove(0);
        let modified =
            std::fs::metadata(&oldest.path).and_then(|metadata| metadata.modified()).map_err(failed(&oldest.path))?;

        // If the clock went backward, the entry's age is zero.
        let too_old = now.duration_since(modified).unwrap_or_default() > keep.age;
        if !too_many && !too_old {
            break;
        }

        // Delete the WAL first. Entries are listed by their main directory, so an interrupted deletion is retried.
        for path in oldest.wal_path.iter().chain([&oldest.path]) {
            fs_err::remove_dir_all(path).map_err(failed(path))?;
        }
        tracing::info!(path = %oldest.path, newest = newest.number, "deleted old quarantined data");
        deleted.push(oldest);
    }

    Ok(deleted)
}

fn quarantine_dir(data_dir: &Utf8Path) -> Utf8PathBuf {
    state_dir(data_dir).join("quarantine")
}

/// Returns the quarantine directory for a separate WAL: a sibling of `wal_dir`, on the same file system.
fn wal_quarantine_dir(wal_dir: &Utf8Path) -> Utf8PathBuf {
    Utf8PathBuf::from(format!("{}.e2d-quarantine", wal_dir.as_str().trim_end_matches('/')))
}

fn has_entries(dir: &Utf8Path) -> bool {
    dir.read_dir_utf8().is_ok_and(|mut entries| entries.next().is_some())
}

fn sanitize(reason: &str) -> String {
    let fits = |c: &char| c.is_ascii_lowercase() || c.is_ascii_digit() || *c == '-';
    reason.chars().filter(fits).take(40).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Fixture {
        _dir: tempfile::TempDir,
        data: Utf8PathBuf,
        wal: Utf8PathBuf,
    }

    impl Fixture {
        fn new() -> Self {
            let dir = tempfile::tempdir().unwrap();
            let root = Utf8Path::from_path(dir.path()).unwrap();
            Self { data: root.join("data"), wal: root.join("disk/wal"), _dir: dir }
        }

        fn fill(&self, content: &str) {
            std::fs::create_dir_all(self.data.join("member/snap")).unwrap();
            std::fs::write(self.data.join("member/snap/db"), content).unwrap();
        }

        fn numbers(&self) -> Vec<u64> {
            list(&self.data, Some(&self.wal)).unwrap().iter().map(|entry| entry.number).collect()
        }
    }

    const DAY: Duration = Duration::from_hours(24);

    #[test]
    fn data_is_moved_to_sequentially_numbered_directories() {
        let fixture = Fixture::new();
        assert_eq!(quarantine_data(&fixture.data, None, "x").unwrap(), None, "there is no data to quarantine");
        fixture.fill("first");
        let entry = quarantine_data(&fixture.data, None, "Removed from/cluster 7").unwrap().unwrap();
        assert_eq!(entry.path, fixture.data.join("e2d/quarantine/000001-emovedfromcluster7"));
        assert_eq!(std::fs::read_to_string(entry.path.join("member/snap/db")).unwrap(), "first");
        assert!(!fixture.data.join("member").exists());
        assert_eq!(quarantine_data(&fixture.data, None, "again").unwrap(), None, "the data is already quarantined");
        fixture.fill("second");
        assert_eq!(quarantine_data(&fixture.data, None, "y").unwrap().unwrap().number, 2);
    }

    #[test]
    fn separate_wal_is_quarantined_next_to_the_wal_directory() {
        let fixture = Fixture::new();
        fixture.fill("db");
        std::fs::create_dir_all(&fixture.wal).unwrap();
        std::fs::write(fixture.wal.join("0.wal"), b"log").unwrap();
        let entry = quarantine_data(&fixture.data, Some(&fixture.wal), "corrupt").unwrap().unwrap();
        let kept = entry.wal_path.clone().unwrap();
        assert_eq!(kept.parent().unwrap(), fixture.wal.with_file_name("wal.e2d-quarantine"));
        assert_eq!(std::fs::read(kept.join("0.wal")).unwrap(), b"log");
        assert!(!fixture.wal.exists());
        assert_eq!(list(&fixture.data, Some(&fixture.wal)).unwrap(), [entry]);
    }

    #[test]
    fn data_in_use_is_not_moved() {
        let fixture = Fixture::new();
        fixture.fill("db");
        let database = std::fs::File::open(fixture.data.join("member/snap/db")).unwrap();
        database.lock().unwrap();
        let error = quarantine_data(&fixture.data, None, "x").unwrap_err();
        assert!(matches!(error, QuarantineError::InUse { .. }), "{error}");
        assert!(fixture.data.join("member/snap/db").exists());
    }

    #[test]
    fn retry_completes_an_interrupted_quarantine() {
        let fixture = Fixture::new();
        fixture.fill("db");
        std::fs::create_dir_all(&fixture.wal).unwrap();
        std::fs::write(fixture.wal.join("0.wal"), b"log").unwrap();
        // Simulate a crash after only the WAL was renamed.
        let moved = wal_quarantine_dir(&fixture.wal).join("000001-corrupt");
        durable::private_dir(&quarantine_dir(&fixture.data).join("000001-corrupt")).unwrap();
        durable::private_dir(&wal_quarantine_dir(&fixture.wal)).unwrap();
        std::fs::rename(&fixture.wal, &moved).unwrap();
        let entry = quarantine_data(&fixture.data, Some(&fixture.wal), "corrupt").unwrap().unwrap();
        assert_eq!((entry.number, entry.wal_path), (2, None));
        assert!(!fixture.data.join("member").exists());
        assert_eq!(list(&fixture.data, Some(&fixture.wal)).unwrap()[0].wal_path, Some(moved));
    }

    #[test]
    fn prune_deletes_oldest_first_and_keeps_the_newest() {
        let fixture = Fixture::new();
        for n in 0..4 {
            fixture.fill(&n.to_string());
            quarantine_data(&fixture.data, None, "r").unwrap();
        }
        let now = SystemTime::now();
        let prune = |count, age, now| {
            prune(&fixture.data, Some(&fixture.wal), QuarantineLimits { count, age }, now).unwrap().len()
        };
        assert_eq!((prune(4, DAY, now), fixture.numbers()), (0, vec![1, 2, 3, 4]));
        assert_eq!((prune(3, DAY, now), fixture.numbers()), (1, vec![2, 3, 4]));
        assert_eq!(prune(9, DAY, now - 3 * DAY), 0, "no entry expires when the clock goes backward");
        assert_eq!((prune(9, DAY, now + 2 * DAY), fixture.numbers()), (2, vec![4]));
        assert_eq!((prune(0, Duration::ZERO, now + 9 * DAY), fixture.numbers()), (0, vec![4]));
        fixture.fill("5");
        assert_eq!(
            quarantine_data(&fixture.data, None, "r").unwrap().unwrap().number,
            5,
            "sequence numbers are not reused"
        );
    }
}
