//! Manages etcd's log, `<data-dir>/e2d/etcd.log`, and its rotated copy, `etcd.log.1`.
//!
//! etcd logs to a file because it must outlive e2d, and 3.4 exits on a broken pipe. The log is often the only
//! evidence of why etcd exited, since most exit codes are 0 or 1. Each start first writes a marker with its run ID,
//! and only later lines are attributed to that run.
//!
//! Past [`LIMIT_BYTES`], the file is copied and truncated while etcd keeps appending. Lines written in the
//! microseconds between the two steps are lost. Rotation is skipped unless twice the log's size is free, because etcd
//! needs the space more.

use super::RunId;
use crate::durable;
use camino::{Utf8Path, Utf8PathBuf};
use fs_err::os::unix::fs::OpenOptionsExt;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};

/// The size above which the log is rotated.
const LIMIT_BYTES: u64 = 16 << 20;

/// How much of the log's tail is read to explain an exit: enough for a panic with many goroutines.
const TAIL_BYTES: u64 = 256 << 10;

/// Opens the log for a new run and writes the run's start marker.
pub(super) fn open(home: &Utf8Path, run: RunId) -> io::Result<File> {
    rotate(home)?;
    let mut file = fs_err::OpenOptions::new().create(true).append(true).mode(0o600).open(current_path(home))?;
    file.write_all(format!("\n{}\n", marker(run)).as_bytes())?;
    Ok(file.into_parts().0)
}

/// Rotates the log if it exceeds the limit, and returns whether it did.
pub(super) fn rotate(home: &Utf8Path) -> io::Result<bool> {
    rotate_above(home, LIMIT_BYTES, durable::free_bytes(home)?)
}

fn rotate_above(home: &Utf8Path, limit: u64, free_bytes: u64) -> io::Result<bool> {
    let mut file = match fs_err::OpenOptions::new().read(true).write(true).open(current_path(home)) {
        Ok(file) => file,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(false),
        Err(e) => return Err(e),
    };
    let length = file.metadata()?.len();
    if length <= limit || free_bytes < length.saturating_mul(2) {
        return Ok(false);
    }
    let temporary = home.join("etcd.log.1.tmp");
    if let Err(error) = copy_atomically(&mut file, &temporary, &rotated_path(home)) {
        // A partial copy is useless and wastes space on a disk that may be full.
        let _ = std::fs::remove_file(&temporary);
        return Err(error);
    }
    file.set_len(0)?;
    Ok(true)
}

fn copy_atomically(file: &mut fs_err::File, temporary: &Utf8Path, destination: &Utf8Path) -> io::Result<()> {
    let mut copy = fs_err::OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(temporary)?;
    io::copy(file, &mut copy)?;
    fs_err::rename(temporary, destination)
}

/// Returns the tail of this run's log output, which may be empty. Invalid UTF-8 is replaced.
///
/// If the run's marker is not in the tail of the current log, that whole tail belongs to this run. The rotated log is
/// used only after the marker, so that an earlier run's final errors are not attributed to this one.
pub(super) fn tail(home: &Utf8Path, run: RunId) -> io::Result<String> {
    let marker = marker(run);
    let text = read_tail(&current_path(home))?;
    if let Some((_, after)) = text.rsplit_once(&marker) {
        return Ok(after.to_owned());
    }
    let before = read_tail(&rotated_path(home))?;
    let before = before.rsplit_once(&marker).map_or("", |(_, after)| after);
    Ok(format!("{before}{text}"))
}

pub(super) fn read_tail(path: &Utf8Path) -> io::Result<String> {
    let mut file = match fs_err::File::open(path) {
        Ok(file) => file,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(String::new()),
        Err(e) => return Err(e),
    };
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(TAIL_BYTES)))?;
    let mut bytes = Vec::new();
    file.take(TAIL_BYTES).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn marker(run: RunId) -> String {
    format!(r#"{{"level":"info","caller":"e2d","msg":"starting etcd","run":"{run}"}}"#)
}

pub(super) fn current_path(home: &Utf8Path) -> Utf8PathBuf {
    home.join("etcd.log")
}

fn rotated_path(home: &Utf8Path) -> Utf8PathBuf {
    home.join("etcd.log.1")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tail_excludes_earlier_runs() {
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap();
        let (first, second) = (RunId::fixed(1), RunId::fixed(2));
        open(home, first).unwrap().write_all(b"removed").unwrap();
        open(home, second).unwrap().write_all(b"running").unwrap();
        assert_eq!(tail(home, second).unwrap().trim(), "running");
        assert!(!tail(home, second).unwrap().contains("removed"));
    }

    #[test]
    fn tail_spans_a_rotation_while_the_writer_appends() {
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap();
        let run = RunId::fixed(3);
        let mut writer = open(home, run).unwrap();
        writer.write_all(b"early\n").unwrap();
        assert!(!rotate_above(home, 1000, u64::MAX).unwrap());
        assert!(rotate_above(home, 10, u64::MAX).unwrap());
        writer.write_all(b"late\n").unwrap();
        assert_eq!(std::fs::read_to_string(current_path(home)).unwrap(), "late\n");
        assert_eq!(tail(home, run).unwrap(), "\nearly\nlate\n");
    }

    /// Rotation is skipped without enough free space, and a failed copy is removed.
    #[test]
    fn skipped_or_failed_rotation_leaves_no_partial_copy() {
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap();
        std::fs::write(current_path(home), vec![b'x'; 100]).unwrap();
        assert!(!rotate_above(home, 10, 199).unwrap(), "free space is less than twice the log's size");
        std::fs::create_dir_all(rotated_path(home).join("in the way")).unwrap();
        assert!(rotate_above(home, 10, 200).is_err());
        assert_eq!(home.read_dir_utf8().unwrap().count(), 2, "only the log and the blocking directory remain");
        assert_eq!(std::fs::metadata(current_path(home)).unwrap().len(), 100, "the log is not truncated");
    }

    /// When a run's marker is beyond the tail, the rotated log of an earlier run must not be attributed to it.
    #[test]
    fn tail_excludes_the_rotated_log_of_an_earlier_run() {
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap();
        let (first, second) = (RunId::fixed(5), RunId::fixed(6));
        open(home, first).unwrap().write_all(b"removed\n").unwrap();
        assert!(rotate_above(home, 1, u64::MAX).unwrap());
        let mut writer = open(home, second).unwrap();
        writer.write_all(&vec![b'x'; 2 * TAIL_BYTES as usize]).unwrap();
        writer.write_all(b"\nrunning\n").unwrap();
        let tail = tail(home, second).unwrap();
        assert!(tail.ends_with("running\n") && !tail.contains("removed"));
    }

    #[test]
    fn tail_of_a_long_log_is_bounded() {
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap();
        let run = RunId::fixed(4);
        let mut writer = open(home, run).unwrap();
        writer.write_all(&vec![b'x'; 3 * TAIL_BYTES as usize]).unwrap();
        writer.write_all(b"\xffend").unwrap();
        let tail = tail(home, run).unwrap();
        assert!(tail.len() <= TAIL_BYTES as usize + 3 && tail.ends_with("end"));
    }
}
