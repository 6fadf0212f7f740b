//! Directory store tests beyond the conformance suite: missing directories, OS errors, links and crashes.

use super::super::{Condition, Disposition, Key, Prefix, Store, StoreError};
use super::location::STATE_DIR;
use super::{DirectoryStore, RootPolicy};
use crate::contract;
use crate::disk_reserve::DiskSpace;
use camino::{Utf8Path, Utf8PathBuf};
use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, symlink};
use std::sync::Arc;

struct Fixture {
    _temp: tempfile::TempDir,
    root: Utf8PathBuf,
    store: DirectoryStore,
}

fn fixture() -> Fixture {
    let temp = tempfile::tempdir().unwrap();
    let root = Utf8Path::from_path(temp.path()).unwrap().join("store");
    fs::create_dir(&root).unwrap();
    Fixture { _temp: temp, store: DirectoryStore::new(root.clone(), RootPolicy::MustExist), root }
}

fn key(text: &str) -> Key {
    Key::new(text).unwrap()
}

/// Calls five read and write methods, and returns their errors.
async fn errors(store: &DirectoryStore, name: &str) -> Vec<StoreError> {
    let key = key(name);
    let prefix = Prefix::new(format!("{name}/")).unwrap();
    let mut errors = vec![];
    errors.extend(store.get(&key, 9).await.err());
    errors.extend(store.list(&prefix, None, 9).await.err());
    errors.extend(store.get_stream(&key, super::Span::ALL).await.err());
    errors.extend(store.put(&key, b"x", Condition::Absent).await.err());
    errors.extend(store.put_stream(&key, &mut b"x".as_slice()).await.err());
    errors
}

fn all(errors: &[StoreError], count: usize, disposition: Disposition) -> bool {
    errors.len() == count && errors.iter().all(|error| error.disposition() == disposition)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn two_handles_on_one_directory_pass_the_conformance_suite() {
    let mut fixtures = vec![];
    contract::check(|| {
        let setup = fixture();
        let other = DirectoryStore::new(format!("{}/", setup.root), RootPolicy::MustExist);
        let handles: contract::Handles = vec![Arc::new(setup.store.clone()), Arc::new(other)];
        fixtures.push(setup);
        async { handles }
    })
    .await
    .unwrap();
}

/// S2: a configured directory that does not exist is not an empty store.
#[tokio::test]
async fn missing_directory_is_unreachable_and_not_created() {
    let setup = fixture();
    let store = DirectoryStore::new(setup.root.join("share"), RootPolicy::MustExist);
    let errors = errors(&store, "lineage").await;
    assert!(all(&errors, 5, Disposition::Retry), "{errors:?}");
    assert!(errors.iter().all(|error| matches!(error, StoreError::Unreachable { .. })));
    assert!(!setup.root.join("share").exists());
    assert_eq!(errors[0].object(), format!("file://{}/share/lineage", setup.root));
}

#[tokio::test]
async fn default_directory_is_created_but_not_its_parent() {
    let setup = fixture();
    let store = DirectoryStore::new(setup.root.join("store"), RootPolicy::Create);
    assert_eq!(store.get(&key("lineage"), 9).await.unwrap(), None);
    assert_eq!(fs::metadata(setup.root.join("store")).unwrap().mode() & 0o777, 0o700);
    let store = DirectoryStore::new(setup.root.join("disk/store"), RootPolicy::Create);
    let errors = errors(&store, "lineage").await;
    assert!(all(&errors, 5, Disposition::Retry) && !setup.root.join("disk").exists(), "{errors:?}");
}

/// S2: an empty mount point is not an empty store.
#[tokio::test]
async fn unmounted_directory_is_unreachable() {
    let mut setup = fixture();
    let table = setup.root.join("../fstab");
    fs::write(&table, format!("nas:/b {} nfs4 rw 0 0\n", setup.root)).unwrap();
    setup.store.location.mounts.fstab = table.into();
    let errors = errors(&setup.store, "lineage").await;
    assert!(all(&errors, 5, Disposition::Retry), "{errors:?}");
    assert!(format!("{:?}", errors[0]).contains("is not mounted"), "{errors:?}");
    let table = setup.root.join("../mountinfo");
    fs::write(&table, format!("40 22 0:5 / {} rw - nfs4 nas:/b rw\n", setup.root)).unwrap();
    setup.store.location.mounts.mountinfo = table.into();
    assert_eq!(setup.store.get(&key("lineage"), 9).await.unwrap(), None);
}

#[tokio::test]
async fn unexpected_file_type_is_reported_as_malformed() {
    let setup = fixture();
    fs::write(setup.root.join("file"), "x").unwrap();
    let on_file = errors(&DirectoryStore::new(setup.root.join("file"), RootPolicy::Create), "lineage").await;
    assert!(all(&on_file, 5, Disposition::Wait), "{on_file:?}");
    let below_file = errors(&setup.store, "file/lineage").await;
    assert!(all(&below_file, 5, Disposition::Wait), "{below_file:?}");
    fs::create_dir(setup.root.join("lineage")).unwrap();
    let mode = rustix::fs::Mode::RUSR;
    rustix::fs::mknodat(rustix::fs::CWD, setup.root.join("pipe").as_str(), rustix::fs::FileType::Fifo, mode, 0)
        .unwrap();
    // Opening a FIFO must not block waiting for a writer.
    for name in ["lineage", "pipe"] {
        let error = setup.store.get(&key(name), 9).await.unwrap_err();
        assert!(matches!(error, StoreError::Malformed { .. }), "{name}: {error:?}");
    }
}

/// S22: no content of the directory can make the store read or write outside it.
#[tokio::test]
async fn symlinks_are_never_followed() {
    let setup = fixture();
    let outside = setup.root.join("../outside");
    fs::create_dir(&outside).unwrap();
    fs::write(outside.join("secret"), "secret").unwrap();
    symlink(outside.join("secret"), setup.root.join("lineage")).unwrap();
    symlink(&outside, setup.root.join("archives")).unwrap();
    for name in ["lineage", "archives/secret", "archives/new"] {
        let error = setup.store.get(&key(name), 9).await.unwrap_err();
        assert!(matches!(error, StoreError::Malformed { .. }), "{name}: {error:?}");
    }
    let error = setup.store.put(&key("archives/new"), b"x", Condition::Absent).await.unwrap_err();
    assert!(matches!(error, StoreError::Malformed { .. }), "{error:?}");
    assert!(setup.store.put(&key("lineage"), b"x", Condition::Absent).await.is_err());
    assert!(setup.store.delete(&key("archives/secret")).await.is_err());
    assert_eq!(fs::read_dir(&outside).unwrap().count(), 1);
    assert_eq!(fs::read(outside.join("secret")).unwrap(), b"secret");
    // S2: the contents of a linked directory are unknown, so the listing fails.
    for prefix in ["", "archives/", "archives/1/"] {
        let error = setup.store.list(&Prefix::new(prefix).unwrap(), None, 9).await.unwrap_err();
        assert!(matches!(error, StoreError::Malformed { .. }), "{prefix}: {error:?}");
    }
    // A link to a file, like Go e2d's pointer, is listed as an object.
    fs::remove_file(setup.root.join("archives")).unwrap();
    let page = setup.store.list(&Prefix::default(), None, 9).await.unwrap();
    assert_eq!(page.entries.len(), 1);
}

#[test]
fn os_errors_are_classified_as_retry_wait_or_reread() {
    use super::location::DirectoryError;
    use rustix::io::Errno;
    for (errno, disposition) in [
        (Errno::ACCESS, Disposition::Wait),
        (Errno::ROFS, Disposition::Wait),
        (Errno::NOSPC, Disposition::Wait),
        (Errno::DQUOT, Disposition::Wait),
        (Errno::NOTDIR, Disposition::Wait),
        (Errno::IO, Disposition::Retry),
        (Errno::STALE, Disposition::Retry),
        (Errno::HOSTDOWN, Disposition::Retry),
        (Errno::MFILE, Disposition::Retry),
    ] {
        let error = DirectoryError::from(errno).for_object("x".into());
        assert_eq!(error.disposition(), disposition, "{error:?}");
        // During a rename, a transient error makes the write ambiguous.
        let changing = DirectoryError::while_changing(errno).for_object("x".into());
        let expected = if disposition == Disposition::Retry { Disposition::LookAgain } else { disposition };
        assert_eq!(changing.disposition(), expected, "{changing:?}");
    }
    let full = DirectoryError::from(Errno::NOSPC).for_object("x".into());
    assert!(matches!(full, StoreError::Full { .. }));
    assert!(matches!(DirectoryError::from(Errno::ROFS).for_object("x".into()), StoreError::Denied { .. }));
}

#[tokio::test]
async fn files_and_directories_are_private_to_the_owner() {
    let setup = fixture();
    setup.store.put(&key("archives/1/m"), b"x", Condition::Absent).await.unwrap();
    setup.store.put_stream(&key("archives/1/d"), &mut b"x".as_slice()).await.unwrap();
    for (name, mode) in [("archives", 0o700), ("archives/1", 0o700), ("archives/1/m", 0o600), ("archives/1/d", 0o600)] {
        assert_eq!(fs::metadata(setup.root.join(name)).unwrap().mode() & 0o777, mode, "{name}");
    }
    let state = fs::metadata(setup.root.join(STATE_DIR)).unwrap();
    assert_eq!(state.mode() & 0o777, 0o700);
}

#[tokio::test]
async fn staged_file_of_a_crashed_writer_is_hidden_and_then_removed() {
    let setup = fixture();
    setup.store.put(&key("lineage"), b"x", Condition::Absent).await.unwrap();
    let left = setup.root.join(STATE_DIR).join("00000000000000000000000000000001.part");
    let live = setup.root.join(STATE_DIR).join("00000000000000000000000000000002.part");
    fs::write(&left, "half an archive").unwrap();
    let writer = fs::File::create(&live).unwrap();
    // Released versions call flock(2), so this also checks that `File::try_lock` does.
    rustix::fs::flock(&writer, rustix::fs::FlockOperation::LockExclusive).unwrap();
    let names = |page: super::Page| page.entries.into_iter().map(|entry| entry.key.to_string()).collect::<Vec<_>>();
    assert_eq!(names(setup.store.list(&Prefix::default(), None, 9).await.unwrap()), ["lineage"]);
    setup.store.put_stream(&key("archives/1/d"), &mut b"x".as_slice()).await.unwrap();
    assert!(!left.exists(), "the crashed writer's staged file was not removed");
    assert!(live.exists(), "a running writer's staged file was removed");
    assert_eq!(names(setup.store.list(&Prefix::default(), None, 9).await.unwrap()), ["archives/1/d", "lineage"]);
}

/// Replacements and deletes take the lock. Creates do not need it.
#[tokio::test]
async fn replace_and_delete_wait_for_the_store_lock() {
    let mut setup = fixture();
    let version = setup.store.put(&key("lineage"), b"one", Condition::Absent).await.unwrap();
    setup.store.location.lock_timeout = std::time::Duration::ZERO;
    let held = super::lock::acquire(&setup.store.location.open_state().unwrap(), super::lock::LOCK_TIMEOUT).unwrap();
    let replaced = setup.store.put(&key("lineage"), b"two", Condition::Matches(version.clone())).await;
    let deleted = setup.store.delete(&key("lineage")).await;
    assert!(matches!(replaced, Err(StoreError::Unreachable { .. })), "{replaced:?}");
    assert!(matches!(deleted, Err(StoreError::Unreachable { .. })), "{deleted:?}");
    setup.store.put(&key("other"), b"x", Condition::Absent).await.unwrap();
    assert_eq!(setup.store.get(&key("lineage"), 9).await.unwrap().unwrap().version, version);
    drop(held);
    setup.store.put(&key("lineage"), b"two", Condition::Matches(version)).await.unwrap();
    setup.store.delete(&key("lineage")).await.unwrap();
}

/// An unreadable directory is never silently omitted.
#[tokio::test]
async fn unreadable_directory_fails_the_listing() {
    // Root can read everything. The runtime's blocking threads start later, and inherit this thread's capabilities.
    let mut capabilities = rustix::thread::capabilities(None).unwrap();
    capabilities.effective = rustix::thread::CapabilitySet::empty();
    rustix::thread::set_capabilities(None, capabilities).unwrap();

    let setup = fixture();
    setup.store.put(&key("archives/1/m"), b"x", Condition::Absent).await.unwrap();
    let dir = setup.root.join("archives/1");
    fs::set_permissions(&dir, fs::Permissions::from_mode(0o000)).unwrap();

    let listed = setup.store.list(&Prefix::new("archives/").unwrap(), None, 9).await;
    fs::set_permissions(&dir, fs::Permissions::from_mode(0o700)).unwrap();
    assert!(matches!(listed, Err(StoreError::Denied { .. })), "{listed:?}");
}

/// A command run as root must not lock the daemon out. Only root can chown, so the test is skipped for other users.
#[tokio::test]
async fn files_created_by_root_belong_to_the_directory_owner() {
    if !rustix::process::geteuid().is_root() {
        return;
    }
    let setup = fixture();
    let owner = |path: &Utf8Path| fs::metadata(path).map(|found| (found.uid(), found.gid())).unwrap();
    std::os::unix::fs::chown(&setup.root, Some(4242), Some(4343)).unwrap();
    let created = setup.store.put(&key("archives/1/m.check"), b"one", Condition::Absent).await.unwrap();
    setup.store.put(&key("archives/1/m.check"), b"two", Condition::Matches(created)).await.unwrap();
    setup.store.put_stream(&key("archives/1/d"), &mut b"x".as_slice()).await.unwrap();
    let state = Utf8Path::new(STATE_DIR);
    for made in ["archives", "archives/1", "archives/1/m.check", "archives/1/d", STATE_DIR, state.join("lock").as_str()]
    {
        assert_eq!(owner(&setup.root.join(made)), (4242, 4343), "{made}");
    }
    let below = DirectoryStore::new(setup.root.join("store"), RootPolicy::Create);
    below.put(&key("lineage"), b"x", Condition::Absent).await.unwrap();
    assert_eq!(owner(&setup.root.join("store")), (4242, 4343), "a new store directory gets the owner of its parent");
    assert_eq!(owner(&setup.root.join("store/lineage")), (4242, 4343));
}

/// S14: backups on etcd's disk leave the reserve free, even if free space shrinks during the write. Objects that the
/// cluster needs are exempt.
#[tokio::test]
async fn backups_respect_the_disk_reserve() {
    const MIB: u64 = 1 << 20;
    let mut setup = fixture();
    // 16 MiB are free, of which 10 MiB are reserved.
    setup.store.location.space = |file| {
        let written = rustix::fs::fstat(file)?.st_size.cast_unsigned();
        Ok(DiskSpace { size_bytes: 100 * MIB, available_bytes: (16 * MIB).saturating_sub(written) })
    };
    let bytes = vec![7; 20 << 20];
    let store = &setup.store;
    let upload = async |mib: usize| store.put_stream(&key("archives/a"), &mut &bytes[..mib << 20]).await;
    let error = upload(20).await.unwrap_err();
    assert_eq!(error.disposition(), Disposition::Wait);
    assert!(format!("{error:?}").contains("would leave 9 MiB free, but 10 MiB are reserved"), "{error:?}");
    assert_eq!(fs::read_dir(setup.root.join(STATE_DIR)).unwrap().count(), 0, "a staged file was left behind");
    assert!(!setup.root.join("archives").exists());
    assert_eq!(upload(5).await.unwrap(), 5 * MIB);
    // A sealed disk's snapshot may use the reserve, because etcd is no longer running.
    let all = setup.store.to_the_last_byte().unwrap();
    assert_eq!(all.put_stream(&key("archives/b"), &mut &bytes[..]).await.unwrap(), 20 * MIB);

    setup.store.location.space = |_| Ok(DiskSpace { size_bytes: 1 << 50, available_bytes: 1000 * MIB });
    let put = async |name: &str| setup.store.put(&key(name), b"x", Condition::Absent).await;
    assert!(matches!(put("segments/s").await, Err(StoreError::Full { .. })), "a large file system keeps 1 GiB free");
    put("lineage").await.unwrap();
    put("archives/a.manifest").await.unwrap();
}
