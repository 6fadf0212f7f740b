//! Deletes the copy of the database that a failed defragmentation leaves.
//!
//! etcd deletes it only at its next start, and etcd 3.7 not even then. If the copy has filled the disk, etcd fails at its
//! next WAL file, and cannot start again.

use crate::code::Code;
use camino::{Utf8Path, Utf8PathBuf};
use std::collections::BTreeSet;
use std::fs::File;
use std::time::Duration;

const DIRECTORY: &str = "member/snap";
const PREFIX: &str = "db.tmp";
const INTERVAL: Duration = Duration::from_secs(5);

/// Deletes such copies until the task is dropped.
pub(crate) async fn watch(data_dir: Utf8PathBuf) {
    let mut unused = BTreeSet::new();
    loop {
        let data_dir = data_dir.clone();
        unused = tokio::task::spawn_blocking(move || sweep(&data_dir, &unused)).await.unwrap_or_default();
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Returns the copies that are unused now, and deletes those that were unused at the previous sweep too.
///
/// etcd locks a copy while it writes it. A single look is not enough, because it unlocks the copy just before it renames
/// it over the database.
fn sweep(data_dir: &Utf8Path, unused_before: &BTreeSet<Utf8PathBuf>) -> BTreeSet<Utf8PathBuf> {
    let entries = data_dir.join(DIRECTORY).read_dir_utf8().into_iter().flatten().flatten();
    let copies = entries.filter(|entry| entry.file_name().starts_with(PREFIX)).map(camino::Utf8DirEntry::into_path);
    let unused: BTreeSet<_> =
        copies.filter(|path| File::open(path).is_ok_and(|file| file.try_lock().is_ok())).collect();

    for path in unused.intersection(unused_before) {
        match fs_err::remove_file(path) {
            Ok(()) => tracing::info!(%path, "deleted the copy of a failed defragmentation"),
            Err(error) => {
                tracing::warn!(%error, reason = %Code::CleanupFailed, "cannot delete the copy of a failed defragmentation");
            }
        }
    }
    unused
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_copy_that_stays_unlocked_is_deleted() {
        let data_dir = tempfile::tempdir().unwrap();
        let data_dir = Utf8Path::from_path(data_dir.path()).unwrap();
        let paths = ["db", "db.tmp.1", "db.tmp.2"].map(|name| data_dir.join(DIRECTORY).join(name));
        fs_err::create_dir_all(data_dir.join(DIRECTORY)).unwrap();
        let [_, in_use, _] = paths.each_ref().map(|path| File::create(path).unwrap());
        in_use.lock().unwrap();

        let unused = sweep(data_dir, &BTreeSet::new());
        assert_eq!(paths.each_ref().map(|path| path.exists()), [true, true, true]);

        sweep(data_dir, &unused);
        assert_eq!(paths.each_ref().map(|path| path.exists()), [true, true, false]);
    }
}
