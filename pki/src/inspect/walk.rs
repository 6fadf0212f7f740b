//! Finds the files to inspect. Depth and count are limited, so a wrong path is cheap.

use camino::{Utf8Path, Utf8PathBuf};

const MAX_DEPTH: usize = 4;
const MAX_FILES: usize = 1000;
const EXTENSIONS: [&str; 5] = ["crt", "cer", "cert", "pem", "key"];

/// A file that was found, or a path that could not be searched, with the reason.
pub(crate) type Entry = Result<Utf8PathBuf, (Utf8PathBuf, String)>;

/// Expands each directory in `paths` to its certificate and key files, sorted. Other paths are returned unchanged.
pub(crate) fn files(paths: &[Utf8PathBuf]) -> Vec<Entry> {
    let mut found = Vec::new();
    for path in paths {
        if path.is_dir() { walk_dir(path, path, MAX_DEPTH, &mut found) } else { found.push(Ok(path.clone())) }
    }
    found
}

/// Appends the certificate and key files under `dir` to `results`, recursively and sorted by path. `root` is where the
/// search began.
///
/// Appends an error for a directory that is unreadable or nested too deeply, and on exceeding `MAX_FILES`.
fn walk_dir(root: &Utf8Path, dir: &Utf8Path, depth_left: usize, results: &mut Vec<Entry>) {
    let entries = dir.read_dir_utf8().and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let mut entries = match entries {
        Ok(entries) => entries,
        Err(error) => return results.push(Err((dir.into(), format!("cannot list directory: {error}")))),
    };
    entries.sort_by(|a, b| a.path().cmp(b.path()));

    for entry in entries {
        if results.len() >= MAX_FILES {
            // The error takes the count past the limit, so the parent directories do not repeat it.
            if results.len() == MAX_FILES {
                results.push(Err((dir.into(), format!("more than {MAX_FILES} files; skipped the rest"))));
            }
            return;
        }

        let path = entry.path();
        let is_link = entry.file_type().is_ok_and(|kind| kind.is_symlink());
        // The target is searched anyway, so following the link would list its files twice.
        if is_link && path.is_dir() && is_within(root, path) {
            continue;
        }

        let has_known_extension = path.extension().is_some_and(|extension| EXTENSIONS.contains(&extension));
        match (path.is_dir(), depth_left) {
            (true, 0) => results.push(Err((path.into(), "directory is nested too deeply; skipped".into()))),
            (true, _) => walk_dir(root, path, depth_left - 1, results),
            (false, _) if has_known_extension => results.push(Ok(path.into())),
            (false, _) => {}
        }
    }
}

/// Returns whether a symlink points inside `root`, which is searched anyway. Kubernetes Secret volumes contain such a
/// link.
fn is_within(root: &Utf8Path, link: &Utf8Path) -> bool {
    match (root.canonicalize_utf8(), link.canonicalize_utf8()) {
        (Ok(root), Ok(target)) => target.starts_with(root),
        _ => false,
    }
}
