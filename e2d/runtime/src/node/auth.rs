//! Loads e2d's etcd passwords, and checks a snapshot's authentication state before a restore.

use crate::config::EtcdAuth;
use camino::Utf8Path;
use e2d_backup::catalogue::Contents;
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{self, CheckError, Outcome, StoredSnapshot};
use e2d_backup::store::{Store, StoreError};
use e2d_core::state::auth::AuthView;
use e2d_etcd::client::{Credentials, Login, Session};
use e2d_support::input;
use std::io::{self, Read as _};
use std::os::unix::fs::MetadataExt as _;
use std::sync::Arc;
use zeroize::Zeroizing;

/// The warning for a snapshot that has authentication enabled, but predates the last change to etcd's users and roles.
pub const OUTDATED_USERS_WARNING: &str =
    "etcd users, roles or passwords were changed after this snapshot; repeat those changes after the restore";
const MAX_FILE_BYTES: u64 = 4096;

/// Reads the password files. Errors never quote their content.
pub fn passwords(auth: &EtcdAuth) -> Result<Vec<Credentials>, String> {
    let mut all = Vec::new();
    for path in &auth.password_files {
        all.extend(
            read_password(&auth.user, path)
                .map_err(|error| format!("cannot use --etcd-password-file {}: {error}", input::display(path)))?,
        );
    }
    Ok(all)
}

/// Reads one password file, and returns the credentials to try.
pub(crate) fn read_password(user: &str, path: &Utf8Path) -> io::Result<Vec<Credentials>> {
    let file = std::fs::File::open(path)?;
    if file.metadata()?.mode() & 0o004 != 0 {
        return Err(io::Error::other(
            "the file is world-readable; run `chmod o-r` on it (in a Pod, set `defaultMode: 0440` and `fsGroup`)",
        ));
    }

    let mut bytes = Zeroizing::new(Vec::new());
    file.take(MAX_FILE_BYTES).read_to_end(&mut bytes)?;
    let password = password(&bytes).ok_or_else(|| io::Error::other("expected one line of UTF-8 text"))?;

    // Surrounding spaces may or may not be part of the password, so try it both untrimmed and trimmed.
    let candidates = std::iter::once(password).chain(Some(password.trim()).filter(|trimmed| *trimmed != password));
    Ok(candidates.map(|password| Credentials { user: user.to_owned(), password: password.into() }).collect::<Vec<_>>())
}

/// Returns the file's only non-blank line, without a BOM, or `None` if there is not exactly one.
fn password(bytes: &[u8]) -> Option<&str> {
    let text = std::str::from_utf8(bytes).ok()?.trim_start_matches('\u{feff}');
    let mut lines = text.split(['\r', '\n']).filter(|line| !line.trim().is_empty());
    lines.next().filter(|line| !line.contains('\0') && lines.next().is_none())
}

/// Returns a new session that logs in by password, if one is configured.
pub fn password_session(auth: &EtcdAuth) -> Option<Arc<Session>> {
    let auth = Some(auth).filter(|auth| !auth.password_files.is_empty())?.clone();
    Some(Session::new(Login::Passwords(Box::new(move || passwords(&auth)))))
}

/// Why a snapshot's authentication state is unknown. It must not be restored.
#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    #[error("cannot check whether the cluster had etcd authentication enabled")]
    Record(#[from] StoreError),
    #[error("cannot check whether the snapshot has etcd authentication enabled")]
    Snapshot(#[from] CheckError),
    #[error("the snapshot is damaged: {0}")]
    Damaged(String),
}

/// Reads what is needed to check whether restoring a snapshot would turn etcd authentication off. If the cluster had
/// authentication enabled and the snapshot is unverified, downloads it into `scratch` to inspect it.
pub async fn inspect(
    (store, keys): (&dyn Store, &Keys),
    contents: &Contents,
    snapshot: &StoredSnapshot,
    scratch: &Utf8Path,
) -> Result<AuthView, InspectError> {
    let record = e2d_backup::auth::read(store, snapshot.manifest.lineage).await?;
    let mut snapshots = e2d_backup::auth::states(contents);
    if record.as_ref().is_some_and(|record| record.state.enabled) && !snapshots.contains_key(&snapshot.id) {
        match snapshot::read_back(store, keys, snapshot, scratch).await? {
            Outcome::Sound(found) => snapshots.insert(snapshot.id, found.auth.unwrap_or_default()),
            Outcome::Damaged { reason } => return Err(InspectError::Damaged(reason)),
        };
    }
    // Writing a data directory needs no credentials.
    Ok(AuthView { record, snapshots, has_credentials: true })
}

/// Returns whether restoring a snapshot would undo an auth change.
pub fn is_outdated(view: &AuthView, snapshot: &StoredSnapshot) -> bool {
    let known = view.record.as_ref().zip(view.snapshots.get(&snapshot.id));
    known.is_some_and(|(record, state)| record.is_ahead_of(snapshot.manifest.epoch, *state))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_is_the_only_line_however_the_file_was_saved() {
        for file in [" p:ä ", " p:ä \n", "\u{feff} p:ä \r\n\r\n"] {
            assert_eq!(password(file.as_bytes()), Some(" p:ä "), "{file:?}");
        }
        for file in [&b""[..], b"\n", b"root\nsecret", b"\xff\xfep\0", b"p\0w\0"] {
            assert_eq!(password(file), None, "{file:?}");
        }
    }
}
