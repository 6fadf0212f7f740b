//! Boot into a directory: idempotence, drift repair, key ownership and CA checks.

use camino::{Utf8Path, Utf8PathBuf};
use control_plane::cluster::ClusterFile;
use control_plane::cluster::machine::Machine;
use control_plane::code::Code;
use control_plane::node::boot::{Boot, Cause, Step};
use control_plane::node::controller::{Controller, SharedSecrets};
use control_plane::node::tree::Owners;
use e2d_pki::cluster::secrets;
use e2d_pki::cluster::{Component, DesiredCertificate};
use e2d_pki::secret_store::DirectorySecretStore;
use e2d_pki::{KeyType, Owner};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt, PermissionsExt};

/// Gives each non-root component a distinct UID and GID.
struct DistinctOwners;

impl Owners for DistinctOwners {
    fn of(&self, program: Component) -> Option<Owner> {
        let id = if program.user() == "root" { 0 } else { 1000 + program as u32 };
        Some(Owner { uid: id, gid: id })
    }
}

struct Fixture {
    _guard: tempfile::TempDir,
    dir: Utf8PathBuf,
    controller: Controller,
}

fn now() -> Timestamp {
    "2026-12-22T12:00:00Z".parse().unwrap()
}

impl Fixture {
    async fn new() -> Self {
        let guard = tempfile::tempdir().unwrap();
        let dir = Utf8PathBuf::try_from(guard.path().to_owned()).unwrap();
        let owner = secrets::ClusterIdentity { cluster: "local", environment: "local", key_type: KeyType::EcdsaP256 };
        let store = DirectorySecretStore(dir.join("vault"));
        secrets::create_missing(&store, owner, now()).await.unwrap();
        let secrets = SharedSecrets::read(&store).await.unwrap();
        let address = "10.77.0.1".parse().unwrap();
        let machine = Machine {
            node: "n1".into(),
            address,
            zone: "a".into(),
            region: "local".into(),
            instance: None,
            labels: [].into(),
        };
        let controller = Controller {
            name: "local".into(),
            cluster: ClusterFile::local(6443).clusters.remove(0),
            domain: "local.thunder".into(),
            tag_namespace: "thunder".into(),
            endpoint: None,
            machine,
            controllers: [address].into(),
            secrets,
            backups: None,
            retention_days: None,
            aws: control_plane::node::controller::AwsResources::default(),
            root: "/".into(),
        };
        Self { _guard: guard, dir, controller }
    }

    fn root(&self) -> Utf8PathBuf {
        self.dir.join("root")
    }

    async fn apply(&self, step: Step) -> Result<Vec<String>, Cause> {
        let root = self.root();
        let boot = Boot { controller: &self.controller, root: &root, owners: &DistinctOwners };
        let planned = boot.plan(step, now()).await.map_err(|error| error.source)?;
        let done = boot.apply(step, now()).await.map_err(|error| error.source)?;
        assert_eq!(planned.len(), done.len(), "{planned:?} {done:?}");
        assert_eq!(boot.plan(step, now()).await.unwrap(), Vec::<String>::new());
        Ok(done)
    }

    async fn boot(&self) -> usize {
        self.apply_steps(&Step::DISK).await
    }

    async fn apply_steps(&self, steps: &[Step]) -> usize {
        let mut changes = 0;
        for step in steps.iter().copied() {
            changes += self.apply(step).await.unwrap().len();
        }
        changes
    }
}

#[tokio::test]
async fn additional_sans_reissue_only_the_api_server_certificate() {
    let mut fixture = Fixture::new().await;
    fixture.boot().await;
    let before = files(&fixture.root());
    fixture.controller.cluster.api_sans = vec!["API.example.com".into(), "203.0.113.1".into()];
    fixture.boot().await;
    let mut changed = files(&fixture.root());
    changed.retain(|path, contents| path.extension() == Some("crt") && before.get(path) != Some(contents));
    assert_eq!(changed.keys().map(|path| path.file_name().unwrap()).collect::<Vec<_>>(), ["apiserver.crt"]);
    let leaves = fixture.controller.leaves();
    let hosts = &leaves.iter().find(|desired| desired.leaf.stem == "pki/apiserver").unwrap().leaf.hosts;
    for name in ["api.example.com", "203.0.113.1", "10.77.0.1", "kubernetes"] {
        assert!(hosts.contains(&name.parse().unwrap()), "{name} is not in {hosts:?}");
    }
}

/// Reads all files under a directory, recursively.
fn files(dir: &Utf8Path) -> BTreeMap<Utf8PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in dir.read_dir_utf8().unwrap().map(Result::unwrap) {
        if entry.path().is_dir() {
            found.extend(files(entry.path()));
        } else {
            found.insert(entry.path().to_owned(), std::fs::read(entry.path()).unwrap());
        }
    }
    found
}

/// A second boot changes nothing. A file that is deleted, edited or made world-writable is repaired, and no other file
/// is touched.
#[tokio::test]
async fn boot_is_idempotent_and_repairs_drift() {
    let fixture = Fixture::new().await;
    assert!(fixture.boot().await > 30);
    let first = files(&fixture.root());
    assert_eq!(fixture.boot().await, 0);
    assert_eq!(files(&fixture.root()), first);
    let key_of = |wanted: &DesiredCertificate| fixture.root().join(format!("etc/kubernetes/{}.key", wanted.leaf.stem));
    for path in first
        .keys()
        .filter(|path| !fixture.controller.leaves().iter().any(|leaf| path.file_stem() == key_of(leaf).file_stem()))
    {
        // Leaf certificates and their keys belong to a separate boot step, and are skipped here.
        let repair = async || fixture.apply_steps(&[Step::Secrets, Step::Files]).await;
        std::fs::remove_file(path).unwrap();
        assert_eq!(repair().await, 1, "{path}");
        std::fs::write(path, "changed").unwrap();
        assert_eq!(repair().await, 1, "{path}");
        std::fs::set_permissions(path, PermissionsExt::from_mode(0o666)).unwrap();
        assert_eq!(repair().await, 1, "{path}");
        assert_eq!(files(&fixture.root()), first, "{path}");
    }
}

/// S19: a private key is readable only by its owner.
#[tokio::test]
async fn private_keys_are_readable_only_by_their_owner() {
    let fixture = Fixture::new().await;
    fixture.boot().await;
    for (path, bytes) in files(&fixture.root()) {
        let text = String::from_utf8_lossy(&bytes);
        let metadata = std::fs::metadata(&path).unwrap();
        let is_secret = text.contains("PRIVATE KEY")
            || text.contains("secret:")
            || matches!(path.file_name(), Some("gossip.key" | "encryption.keys"));
        if is_secret {
            assert_eq!(metadata.mode() & 0o777, 0o600, "{path}");
        }
    }
    let owner = |path: &str| std::fs::metadata(fixture.root().join("etc/kubernetes").join(path)).unwrap().uid();
    assert_eq!([owner("pki/ca.key"), owner("etcd/pki/ca.key"), owner("pki/kubelet.key")], [0; 3]);
    assert_eq!(owner("pki/scheduler.key"), 1000 + Component::Scheduler as u32);
    assert_eq!(owner("encryption.yaml"), 1000 + Component::ApiServer as u32);
    assert_eq!(owner("controller-manager/ca.key"), 1000 + Component::ControllerManager as u32);
}

/// A disk image that was written on another machine lacks the components' users, so boot must correct the owner of each
/// key.
#[tokio::test]
async fn boot_corrects_the_owner_of_a_key() {
    let fixture = Fixture::new().await;
    fixture.boot().await;
    let key = fixture.root().join("etc/kubernetes/pki/scheduler.key");
    std::os::unix::fs::chown(&key, Some(0), Some(0)).unwrap();
    assert_eq!(fixture.boot().await, 1);
    assert_eq!(std::fs::metadata(&key).unwrap().uid(), 1000 + Component::Scheduler as u32);
}

/// S7, S22: another cluster's secrets never replace the installed ones.
#[tokio::test]
async fn another_clusters_secrets_are_refused() {
    let (mut fixture, other) = (Fixture::new().await, Fixture::new().await);
    fixture.boot().await;
    let before = files(&fixture.root());
    fixture.controller.secrets = other.controller.secrets;
    let error = fixture.apply(Step::Secrets).await.unwrap_err();
    assert_eq!(error.code(), Code::ClusterCaMismatch);
    assert!(error.to_string().contains("etcd/pki/ca.crt"), "{error}");
    assert_eq!(files(&fixture.root()), before);
}

/// A copy between secret stores is all or nothing, and overwrites different secrets only on request.
#[tokio::test]
async fn copying_secrets_is_all_or_nothing() {
    let (fixture, other) = (Fixture::new().await, Fixture::new().await);
    let [one, two, new] =
        [fixture.dir.join("vault"), other.dir.join("vault"), fixture.dir.join("new")].map(DirectorySecretStore);
    assert_eq!(secrets::copy(&one, &new, false).await.unwrap().len(), secrets::names().count());
    assert_eq!(files(&one.0).into_values().collect::<Vec<_>>(), files(&new.0).into_values().collect::<Vec<_>>());
    assert!(secrets::copy(&one, &new, false).await.unwrap().is_empty());
    assert!(matches!(secrets::copy(&two, &new, false).await, Err(secrets::SecretsError::Differs(_))));
    assert!(secrets::copy(&one, &new, false).await.unwrap().is_empty());
    assert!(!secrets::copy(&two, &new, true).await.unwrap().is_empty());
    std::fs::remove_file(one.0.join("etcd/gossip.key")).unwrap();
    assert!(matches!(secrets::copy(&one, &new, true).await, Err(secrets::SecretsError::Missing(_))));
    assert!(secrets::copy(&two, &new, false).await.unwrap().is_empty());
}

/// S22: the error names a missing secret, before anything is written.
#[tokio::test]
async fn a_missing_secret_is_named() {
    let fixture = Fixture::new().await;
    let store = fixture.dir.join("vault");
    std::fs::remove_file(store.join("pki/ca.key")).unwrap();
    let error = SharedSecrets::read(&DirectorySecretStore(store)).await.unwrap_err();
    assert_eq!(error.code(), Code::SecretNotFound);
    assert!(error.to_string().contains("pki/ca.key"), "{error}");
}
