//! Reads the directories of `E2D_ENV_DIRS`, in which each file is a variable, as Kubernetes mounts a Secret.
//!
//! A container gets its environment only when it starts, but these files follow the Secret while it runs.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{self, Read as _};
use std::os::unix::ffi::OsStringExt as _;
use std::path::Path;
use zeroize::Zeroizing;

/// The directories, separated by colons. The Helm chart sets this.
pub(crate) const DIRECTORIES_VARIABLE: &str = "E2D_ENV_DIRS";
/// Kubernetes allows this much in a whole Secret.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The ends of the names of e2d's variables that list files with a secret.
const SECRET_FILE_SUFFIXES: [&str; 3] = ["_KEY_FILE", "_PASSPHRASE_FILE", "_PASSWORD_FILE"];

const AWS_KEY_ID: &str = "AWS_ACCESS_KEY_ID";
const AWS_SESSION_TOKEN: &str = "AWS_SESSION_TOKEN";
/// These say who e2d is to its store, and not which store that is, so all members can take them at once.
const CREDENTIALS: [&str; 10] = [
    AWS_KEY_ID,
    "AWS_SECRET_ACCESS_KEY",
    AWS_SESSION_TOKEN,
    "AZURE_CLIENT_ID",
    "AZURE_CLIENT_SECRET",
    "AZURE_STORAGE_ACCESS_KEY",
    "AZURE_STORAGE_ACCOUNT_KEY",
    "AZURE_STORAGE_KEY",
    "AZURE_STORAGE_SAS_KEY",
    "AZURE_STORAGE_SAS_TOKEN",
];

/// The values may be secret, so this type does not implement `Debug`.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Mounted(BTreeMap<OsString, OsString>);

/// Returns whether the Helm chart, or something that behaves like it, runs this process.
#[must_use]
pub fn is_in_chart() -> bool {
    std::env::var_os(DIRECTORIES_VARIABLE).is_some_and(|directories| !directories.is_empty())
}

/// Reads each file of a key, passphrase or password that e2d's variables name. An unreadable one is `None`.
pub(crate) fn secret_files() -> Vec<Option<Zeroizing<Vec<u8>>>> {
    let is_secret = |name: &str| name.starts_with("E2D_") && SECRET_FILE_SUFFIXES.iter().any(|end| name.ends_with(end));
    let lists = std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_secret));

    let mut contents = Vec::new();
    for (_, list) in lists {
        for path in list.to_string_lossy().split(',').map(|path| Path::new(path.trim())) {
            // Opening a pipe would block.
            let content = path.is_file().then(|| read_limited(path).ok()).flatten();
            contents.push(content.map(Zeroizing::new));
        }
    }
    contents
}

fn read_limited(path: &Path) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    fs_err::File::open(path)?.take(MAX_FILE_BYTES).read_to_end(&mut content)?;
    Ok(content)
}

impl Mounted {
    /// Is empty without `E2D_ENV_DIRS`. Of two files with one name, the later directory's counts.
    pub fn read() -> io::Result<Self> {
        let directories = std::env::var_os(DIRECTORIES_VARIABLE).unwrap_or_default();

        let mut mounted = Self::default();
        for directory in std::env::split_paths(&directories).filter(|path| !path.as_os_str().is_empty()) {
            mounted.add(&directory)?;
        }
        Ok(mounted)
    }

    fn add(&mut self, directory: &Path) -> io::Result<()> {
        for entry in fs_err::read_dir(directory)? {
            let entry = entry?;
            // The kubelet keeps its versions of the files in hidden directories.
            if entry.file_name().as_encoded_bytes().starts_with(b".") || !entry.path().is_file() {
                continue;
            }

            self.0.insert(entry.file_name(), OsString::from_vec(read_limited(&entry.path())?));
        }
        Ok(())
    }

    /// Returns the credentials that differ from this process's, each with its new value or none.
    #[must_use]
    pub fn renewed_credentials(&self) -> Vec<(&'static str, Option<OsString>)> {
        self.credentials_other_than(|name| std::env::var_os(name))
    }

    fn credentials_other_than(&self, used: impl Fn(&str) -> Option<OsString>) -> Vec<(&'static str, Option<OsString>)> {
        let mounted = |name: &str| self.0.get(&OsString::from(name)).cloned();
        // No environment can hold a NUL.
        let is_usable = |value: OsString| !value.as_encoded_bytes().contains(&0);

        let is_renewed = |name: &&str| mounted(name).is_some_and(is_usable) && mounted(name) != used(name);
        let mut renewed: Vec<_> =
            CREDENTIALS.into_iter().filter(is_renewed).map(|name| (name, mounted(name))).collect();

        // A session token belongs to its key.
        let has_stale_token = mounted(AWS_SESSION_TOKEN).is_none() && used(AWS_SESSION_TOKEN).is_some();
        if has_stale_token && is_renewed(&AWS_KEY_ID) {
            renewed.push((AWS_SESSION_TOKEN, None));
        }
        renewed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn renewed(mounted: &[(&str, &str)], used: &[(&str, &str)]) -> Vec<(&'static str, Option<OsString>)> {
        let mounted = Mounted(mounted.iter().map(|&(name, value)| (name.into(), value.into())).collect());
        mounted.credentials_other_than(|wanted| {
            used.iter().find(|(name, _)| *name == wanted).map(|(_, value)| value.into())
        })
    }

    #[test]
    fn only_credentials_that_differ_are_renewed() {
        let used = [(AWS_KEY_ID, "old"), ("AWS_REGION", "old"), ("AZURE_CLIENT_ID", "kept")];

        assert_eq!(renewed(&[(AWS_KEY_ID, "new"), ("AWS_REGION", "new")], &used), [(AWS_KEY_ID, Some("new".into()))]);
        assert_eq!(renewed(&[(AWS_KEY_ID, "old")], &used), []);
        assert_eq!(renewed(&[(AWS_KEY_ID, "n\0ew")], &used), []);
    }

    #[test]
    fn a_new_key_does_not_keep_the_old_session_token() {
        let used = [(AWS_KEY_ID, "old"), (AWS_SESSION_TOKEN, "token")];

        assert_eq!(renewed(&[(AWS_KEY_ID, "new")], &used)[1], (AWS_SESSION_TOKEN, None));
        assert_eq!(renewed(&[(AWS_KEY_ID, "old")], &used), []);
    }
}
