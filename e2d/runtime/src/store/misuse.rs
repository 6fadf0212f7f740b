//! Recognizes a backup store that does not hold what its operator expects.

use camino::Utf8Path;
use e2d_backup::catalogue::Contents;
use e2d_backup::delta::{self, DeltaName};
use e2d_backup::snapshot::{self, SnapshotName};
use e2d_backup::store::{Key, Prefix, Store, StoreError};
use e2d_core::base::id::Epoch;
use e2d_core::state::lineage::{ClaimKind, Lineage};
use std::collections::BTreeSet;

const MAX_KEYS_BELOW: usize = 1000;

/// Explains why a store without snapshots may not be the one that its reader meant.
pub async fn why_empty(store: &dyn Store) -> Option<String> {
    if let Ok(Some(outer)) = outer_store(store).await {
        return Some(format!(
            "{} is a directory inside a backup store; set --snapshot-url to {outer}",
            store.describe()
        ));
    }
    if let Some(advice) = stores_below(store).await {
        return Some(advice);
    }

    let file = snapshot_file(&first_keys(store).await?)?.to_string();
    Some(format!(
        "{} has no snapshots of e2d, but files such as {file}; to use an etcd snapshot, run `e2d snapshot import FILE`",
        store.describe()
    ))
}

/// Describes a store without a lineage object, if it looks like a copy of only the snapshots of another.
pub async fn partial_copy(store: &dyn Store, contents: &Contents) -> Option<String> {
    // An import has epoch 0, and precedes the lineage object.
    if contents.archives.iter().all(|listed| listed.archive.manifest.epoch == Epoch(0)) {
        return None;
    }

    let deltas = store.list(&Prefix::new(delta::PREFIX).ok()?, None, 1).await.ok()?;
    deltas.entries.is_empty().then(|| {
        format!(
            "the backup store has no lineage object and no deltas; if it is a copy of only {}, it lacks the writes \
             after its last snapshot, so copy the whole store",
            snapshot::PREFIX
        )
    })
}

/// Fails if the store's URL is that of a directory inside another backup store, and names that store.
pub(crate) async fn refuse_inner_directory(store: &dyn Store) -> Result<(), StoreError> {
    let Some(outer) = outer_store(store).await? else { return Ok(()) };

    let source = format!("this is a directory inside a backup store, so use that store's URL, {outer}").into();
    Err(StoreError::Malformed { object: store.describe(), source })
}

/// Returns the URL of the backup store that this one is a directory of.
async fn outer_store(store: &dyn Store) -> Result<Option<String>, StoreError> {
    let url = store.describe();
    let inner_start = [snapshot::PREFIX, delta::PREFIX].iter().filter_map(|name| url.rfind(&format!("/{name}"))).max();
    let Some((outer, inner)) = inner_start.map(|slash| url.split_at(slash + 1)) else { return Ok(None) };

    // A user may name a directory `archives` too, so its objects decide.
    let is_backup = |key: &Key| {
        let key = Key::new(format!("{inner}{key}"));
        key.is_ok_and(|key| SnapshotName::parse(&key).is_some() || DeltaName::parse(&key).is_some())
    };
    let page = store.list(&Prefix::default(), None, 10).await?;
    Ok(page.entries.iter().any(|entry| is_backup(&entry.key)).then(|| outer.to_owned()))
}

/// Describes the backup stores below this one, which its operator may have meant if it has no backups itself.
///
/// A cluster may keep its backups beside those of others, so this is no error.
pub async fn stores_below(store: &dyn Store) -> Option<String> {
    let url = store.describe();
    let below = urls_below(&url, &first_keys(store).await?)?;
    Some(format!("{url} has no backups, but there are some in {below}; set --snapshot-url to use those"))
}

/// Like [`why_empty`], for a node that goes on to write its own backups into the store.
///
/// A `--restore-from` source may be a snapshot file in the store, so no file is reported if there is one.
pub(crate) async fn stores_passed_over(store: &dyn Store, has_restore_source: bool) -> Option<String> {
    let (url, keys) = (store.describe(), first_keys(store).await?);
    if let Some(below) = urls_below(&url, &keys) {
        return Some(format!(
            "{url} had no backups when this node started, but there are some in {below}; if the cluster should have \
             their data, stop it, set --snapshot-url to that store, and start it with new data directories"
        ));
    }

    let file = snapshot_file(&keys).filter(|_| !has_restore_source)?;
    Some(format!(
        "{url} had no backups when this node started, and e2d does not restore files such as {file} by itself; if the \
         cluster should have its data, stop it, run `e2d snapshot import FILE` with another, empty backup store, and \
         start it with that store and new data directories"
    ))
}

async fn first_keys(store: &dyn Store) -> Option<Vec<Key>> {
    let page = store.list(&Prefix::default(), None, MAX_KEYS_BELOW).await.ok()?;
    Some(page.entries.into_iter().map(|entry| entry.key).collect())
}

/// Finds a file that looks like the output of `etcdctl snapshot save`.
fn snapshot_file(keys: &[Key]) -> Option<&Key> {
    keys.iter().find(|key| Utf8Path::new(key.as_str()).extension() == Some("db"))
}

fn urls_below(url: &str, keys: &[Key]) -> Option<String> {
    let directory_of_store = |key: &Key| {
        let key = key.to_string();
        let (directory, name) = key.split_at(key.rfind(&format!("/{}", snapshot::PREFIX))? + 1);
        SnapshotName::parse(&Key::new(name).ok()?).map(|_| format!("{url}{directory}"))
    };
    let urls: BTreeSet<String> = keys.iter().filter_map(directory_of_store).collect();

    (!urls.is_empty()).then(|| Vec::from_iter(urls).join(" and "))
}

/// Describes an import that the store's cluster did not start from, because that cluster already had data.
pub(crate) fn unused_import(contents: &Contents, lineage: &Lineage) -> Option<String> {
    let imports = contents.archives.iter().filter(|listed| listed.archive.manifest.epoch == Epoch(0));
    let import = imports.rev().find(|listed| listed.archive.manifest.lineage != lineage.lineage)?;

    let (id, revision) = (import.archive.id, import.revision());
    began_without_import(lineage).then(|| {
        format!(
            "the backup store has an imported snapshot at revision {revision}, which this cluster did not start from; \
             e2d keeps it, and `e2d snapshot export {id} --to import.db` saves it"
        )
    })
}

/// Returns `false` if the lineage object no longer lists its first epoch.
pub(crate) fn began_without_import(lineage: &Lineage) -> bool {
    let past = lineage.history.iter().map(|past| (past.epoch, past.kind));
    let mut epochs = past.chain([(lineage.epoch, lineage.claim.kind)]);
    epochs.any(|(epoch, kind)| epoch == Epoch(1) && matches!(kind, ClaimKind::Birth | ClaimKind::Adopt))
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_backup::store::{Condition, DirectoryStore, RootPolicy};

    const MANIFEST: &str =
        "archives/00000000000000000001/00000000000000000007-000000000000000000000000000000ab.manifest";

    #[tokio::test]
    async fn only_a_directory_of_another_store_is_refused() {
        let scratch = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(scratch.path()).unwrap();
        let open = |path: &str| DirectoryStore::new(root.join(path), RootPolicy::MustExist);
        for key in [format!("prod/{MANIFEST}"), format!("archives/{MANIFEST}")] {
            open("").put(&Key::new(key).unwrap(), b"", Condition::Absent).await.unwrap();
        }

        for inner in ["prod/archives", "prod/archives/00000000000000000001"] {
            let error = refuse_inner_directory(&open(inner)).await.unwrap_err();
            assert!(e2d_support::error::chain(&error).ends_with(&open("prod").describe()), "{error:?}");
        }
        for store in ["prod", "archives"] {
            refuse_inner_directory(&open(store)).await.unwrap();
        }
    }

    #[tokio::test]
    async fn a_node_names_the_snapshot_file_that_it_passes_over() {
        let scratch = tempfile::tempdir().unwrap();
        let store = DirectoryStore::new(Utf8Path::from_path(scratch.path()).unwrap().to_owned(), RootPolicy::MustExist);
        assert_eq!(stores_passed_over(&store, false).await, None);

        store.put(&Key::new("nightly.db").unwrap(), b"", Condition::Absent).await.unwrap();

        let advice = stores_passed_over(&store, false).await.unwrap();
        assert!(advice.contains("nightly.db"), "{advice}");
        assert!(advice.contains("`e2d snapshot import FILE`"), "{advice}");
        assert_eq!(stores_passed_over(&store, true).await, None, "the file may be the restore source");
    }

    #[tokio::test]
    async fn the_parent_of_a_store_names_that_store() {
        let scratch = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(scratch.path()).unwrap();
        let open = |path: &str| DirectoryStore::new(root.join(path), RootPolicy::MustExist);
        for key in [format!("etcd/prod/{MANIFEST}"), "photos/archives/2020.jpg".into()] {
            open("").put(&Key::new(key).unwrap(), b"", Condition::Absent).await.unwrap();
        }

        for parent in ["", "etcd"] {
            let advice = stores_below(&open(parent)).await.unwrap();
            assert!(advice.contains(&format!(" in {};", open("etcd/prod").describe())), "{advice}");
        }
        for other in ["etcd/prod", "photos"] {
            assert_eq!(stores_below(&open(other)).await, None);
        }
    }
}
