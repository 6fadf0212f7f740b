//! Lists a directory tree in key order, one page at a time.
//!
//! Memory is bounded by the page size: only the first candidate names of each directory are kept, and it is reread if
//! more are needed. An unreadable directory is an error and is never skipped. So is a symbolic link to a directory,
//! whose contents are unknown.

use super::super::{Entry, Key, LIST_LIMIT, Page, Prefix, Stamp};
use super::location::{self, DirectoryError, Location};
use rustix::fs::{AtFlags, Dir, FileType, Stat};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::os::fd::OwnedFd;

/// The directory that `fsck` uses at the root of a file system. Only root can read it.
const LOST_AND_FOUND: &str = "lost+found";

/// Lists up to `limit` objects with a key prefix, starting after `after`.
pub(super) fn list(
    location: &Location,
    prefix: &Prefix,
    after: Option<&Key>,
    limit: usize,
) -> Result<Page, DirectoryError> {
    let (dir_path, start) = prefix.split();
    let names = dir_path.split('/').filter(|name| !name.is_empty());
    let Some(dir) = location::descend(location.open()?, names)? else { return Ok(Page::default()) };
    let limit = limit.min(LIST_LIMIT);
    let mut walk = Walk { after: after.map_or("", Key::as_str), wanted: limit + 1, entries: Vec::new() };
    walk.visit_dir(&dir, dir_path, start)?;
    let more = walk.entries.len() > limit;
    walk.entries.truncate(limit);
    Ok(Page { entries: walk.entries, more })
}

struct Walk<'a> {
    after: &'a str,
    wanted: usize,
    entries: Vec<Entry>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Directory,
    Object,
}

impl Walk<'_> {
    fn remaining(&self) -> usize {
        self.wanted - self.entries.len()
    }

    /// Lists a directory recursively. `path` is its key prefix with a trailing slash, or empty for the root.
    fn visit_dir(&mut self, dir: &OwnedFd, path: &str, start: &str) -> Result<(), DirectoryError> {
        let mut done: Option<String> = None;
        while self.remaining() > 0 {
            let (names, all) = self.names(dir, path, start, done.as_deref())?;
            for (name, kind) in &names {
                match kind {
                    Kind::Object => self.visit_object(dir, path, name)?,
                    Kind::Directory => {
                        if let Some(below) = location::descend_one(dir, name.trim_end_matches('/'))? {
                            self.visit_dir(&below, &format!("{path}{name}"), "")?;
                        }
                    }
                }
                if self.remaining() == 0 {
                    return Ok(());
                }
            }
            match names.into_iter().next_back() {
                Some((last, _)) if !all => done = Some(last),
                _ => return Ok(()),
            }
        }
        Ok(())
    }

    /// Reads one directory for a paged listing. Returns its lowest names, at most as many as the page still needs, and
    /// `true` if none was left out for lack of room.
    ///
    /// `path` is the directory's key prefix. A name must start with `name_prefix`, sort after `last_visited`, and be
    /// able to yield a key after the listing's cursor, `self.after`. Directory names get a trailing slash, so that they
    /// sort like keys.
    fn names(
        &self,
        dir: &OwnedFd,
        path: &str,
        name_prefix: &str,
        last_visited: Option<&str>,
    ) -> Result<(BTreeMap<String, Kind>, bool), DirectoryError> {
        let mut names = BTreeMap::<String, Kind>::new();
        let mut is_complete = true;
        let after_name = self.after.strip_prefix(path).unwrap_or_default();

        for entry in Dir::read_from(dir)? {
            let entry = entry?;
            let Ok(name) = entry.file_name().to_str() else { continue };

            // Each page rereads the directory, which can hold a day of deltas, so reject most names cheaply.
            let is_before_cursor = entry.file_type() == FileType::RegularFile && name <= after_name;
            let is_beyond_page = !is_complete && names.last_key_value().is_some_and(|(last, _)| name > last.as_str());
            if is_before_cursor
                || is_beyond_page
                || !name.starts_with(name_prefix)
                || Key::new(format!("{path}{name}")).is_err()
            {
                continue;
            }
            if path.is_empty() && name == LOST_AND_FOUND {
                continue;
            }

            let kind = kind(dir, name, entry.file_type())?;
            let name = if kind == Kind::Directory { format!("{name}/") } else { name.to_owned() };
            let key = format!("{path}{name}");
            let follows_cursor = key.as_str() > self.after;
            let contains_cursor = kind == Kind::Directory && self.after.starts_with(&key);
            let is_pending = last_visited.is_none_or(|last_visited| name.as_str() > last_visited);
            if (follows_cursor || contains_cursor) && is_pending {
                names.insert(name, kind);
            }

            // Entries arrive unsorted, so drop the highest name to bound memory.
            if names.len() > self.remaining() {
                names.pop_last();
                is_complete = false;
            }
        }

        Ok((names, is_complete))
    }

    fn visit_object(&mut self, dir: &OwnedFd, path: &str, name: &str) -> Result<(), DirectoryError> {
        match rustix::fs::statat(dir, name, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(stat) => {
                let size_bytes = u64::try_from(stat.st_size).unwrap_or_default();
                let key = Key::trusted(format!("{path}{name}"));
                self.entries.push(Entry { key, size_bytes, stamp: stamp(&stat) });
                Ok(())
            }
            // The file was deleted during the listing.
            Err(Errno::NOENT) => Ok(()),
            Err(errno) => Err(errno.into()),
        }
    }
}

/// Derives a stamp from the inode and its times. A replacement is created while the old file still exists, so its inode
/// differs. The times detect inode reuse, and in-place writes by other tools.
fn stamp(stat: &Stat) -> Stamp {
    let modified = [i128::from(stat.st_mtime), i128::from(stat.st_mtime_nsec)];
    let changed = [i128::from(stat.st_ctime), i128::from(stat.st_ctime_nsec)];
    let parts = [[i128::from(stat.st_dev), i128::from(stat.st_ino)], modified, changed];
    let bytes: Vec<u8> = parts.into_iter().flatten().flat_map(i128::to_be_bytes).collect();
    Stamp::of(&bytes)
}

fn kind(dir: &OwnedFd, name: &str, hint: FileType) -> Result<Kind, DirectoryError> {
    let file_type = match hint {
        FileType::Unknown => match rustix::fs::statat(dir, name, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(stat) => FileType::from_raw_mode(stat.st_mode),
            Err(Errno::NOENT) => return Ok(Kind::Object),
            Err(errno) => return Err(errno.into()),
        },
        known => known,
    };
    match file_type {
        FileType::Directory => Ok(Kind::Directory),
        FileType::Symlink if location::resolves_to_dir(dir, name) => {
            Err(DirectoryError::Malformed("symbolic links to directories are not supported in the backup store"))
        }
        _ => Ok(Kind::Object),
    }
}
