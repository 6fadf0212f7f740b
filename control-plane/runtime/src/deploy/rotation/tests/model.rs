//! A cluster whose machines keep the secrets that they booted with. It panics as soon as one would refuse another.
//!
//! The store has real keys, and the model reads them as a controller does.

use crate::deploy::operation::Record;
use crate::deploy::rotation::credential::{self, Credential, Material, VERIFYING_KEYS};
use crate::deploy::rotation::dependents::key_ids;
use crate::deploy::rotation::plan::{Action, Phase, Step};
use crate::deploy::rotation::{Rotation, revoke};
use crate::node::controller::SharedSecrets;
use crate::support::{admin_ca, bundle, pool_key};
use control_plane_services::PoolKey;
use e2d_pki::cluster::SERVICE_ACCOUNT_KEY_FILES;
use e2d_pki::cluster::secrets::{self, ClusterIdentity, ENCRYPTION_KEYS, parse_encryption_keys};
use e2d_pki::secret_store::DirectorySecretStore;
use e2d_pki::{KeyType, PrivateKey};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

const IDENTITY: ClusterIdentity<'_> =
    ClusterIdentity { cluster: "shop", environment: "prod", key_type: KeyType::EcdsaP256 };
const MACHINES: usize = 3;

/// The identities of a credential's keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Keys {
    /// `None` for an admin CA that does not sign yet.
    active: Option<String>,
    pub(super) accepted: BTreeSet<String>,
}

type AllKeys = Rc<BTreeMap<Credential, Keys>>;

#[derive(Clone)]
struct Controller {
    id: String,
    keys: AllKeys,
}

#[derive(Clone)]
struct Worker {
    id: String,
    trusted_cas: BTreeSet<String>,
    /// The CA of the kubelet's serving certificate.
    issuer: String,
    /// The key that has signed its Pods' tokens.
    token_key: String,
}

#[derive(Clone)]
pub(super) struct Cluster {
    pub(super) store: SharedSecrets,
    pub(super) record: Record,
    pub(super) staged: BTreeMap<Credential, Material>,
    /// The keys in `store`.
    stored_keys: AllKeys,
    controllers: Vec<Controller>,
    workers: Vec<Worker>,
    /// The key that has encrypted the Secrets in etcd, and the one in the oldest backup.
    secrets_key: String,
    backup_key: String,
    revoked_cas: BTreeSet<String>,
    launches: usize,
}

impl Keys {
    pub(super) fn of(credential: Credential, secrets: &SharedSecrets) -> Self {
        let words = |text: &str| text.split_whitespace().map(String::from).collect::<Vec<_>>();
        let first_is_active =
            |keys: Vec<String>| Self { active: keys.first().cloned(), accepted: keys.into_iter().collect() };

        match credential {
            Credential::ServiceAccountKey => {
                let key = PrivateKey::from_pem(secrets.get(SERVICE_ACCOUNT_KEY_FILES[0]).as_bytes()).unwrap();
                let accepted = key_ids(&secrets.get(VERIFYING_KEYS)).into_iter().collect();
                Self { active: key_ids(&key.public_pem()).pop(), accepted }
            }
            Credential::EncryptionKey => {
                let text = secrets.get(ENCRYPTION_KEYS);
                first_is_active(parse_encryption_keys(&text).unwrap().iter().map(|(_, key)| (*key).into()).collect())
            }
            Credential::GossipKey => {
                let keys = [secrets.gossip_key()].into_iter().chain(secrets.secondary_gossip_key());
                first_is_active(keys.map(|key| key.to_string()).collect())
            }
            Credential::PoolKey => {
                assert!(PoolKey::parse(secrets.pool_key().as_bytes()).is_ok());
                first_is_active(words(&secrets.pool_key()))
            }
            _ => {
                let [name, _] = credential.ca_files().unwrap();
                let accepted = bundle::parse(&secrets.get(&name)).into_iter().map(|ca| ca.serial).collect();
                let active = credential.signing_ca(secrets).map(|ca| ca.unwrap().certificate().serial.clone());
                Self { active, accepted }
            }
        }
    }

    fn active(&self) -> String {
        self.active.clone().unwrap()
    }
}

fn all_keys(secrets: &SharedSecrets) -> AllKeys {
    Rc::new(Credential::all().map(|credential| (credential, Keys::of(credential, secrets))).collect())
}

impl Cluster {
    /// Without an admin CA, the cluster is one from an earlier release.
    pub(super) async fn new(has_admin_ca: bool) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let files = DirectorySecretStore(directory.path().to_owned().try_into().unwrap());
        if has_admin_ca {
            admin_ca::create(&files, IDENTITY, Timestamp::now()).await.unwrap();
        }
        secrets::create_missing(&files, IDENTITY, Timestamp::now()).await.unwrap();

        let mut store = SharedSecrets::read(&files).await.unwrap();
        store.set(pool_key::NAME, &store.pool_key());
        let stored_keys = all_keys(&store);
        let encryption_key = stored_keys[&Credential::EncryptionKey].active();

        let mut cluster = Self {
            store,
            record: Record::default(),
            staged: BTreeMap::new(),
            stored_keys,
            controllers: Vec::new(),
            workers: Vec::new(),
            secrets_key: encryption_key.clone(),
            backup_key: encryption_key,
            revoked_cas: BTreeSet::new(),
            launches: 0,
        };
        cluster.pause_and_resume();
        cluster
    }

    pub(super) fn begin(&mut self, credentials: BTreeSet<Credential>) {
        let generate = |credential| credential::generate(credential, &self.store, IDENTITY, Timestamp::now()).unwrap();
        self.staged = credentials.iter().map(|credential| (*credential, generate(*credential))).collect();

        let staged = self.staged.iter().map(|(credential, material)| (*credential, material.digest())).collect();
        self.record.rotation = Some(Rotation { credentials, staged, ..Rotation::default() });
    }

    /// Runs the rotation from its record, and kills it after this many changes.
    pub(super) fn run(&mut self, mut changes: usize) {
        let steps: Vec<Step> = self.record.rotation.iter().flat_map(Rotation::remaining).collect();

        for step in steps {
            while changes > 0 && self.change(step) {
                self.assert_compatible();
                changes -= 1;
            }
            if changes == 0 {
                return;
            }

            let stale = match step.action {
                Action::ListControllers => self.controllers.iter().map(|one| one.id.clone()).collect(),
                Action::ListWorkers => self.workers.iter().map(|one| one.id.clone()).collect(),
                _ => Vec::new(),
            };
            let mut rotation = self.record.rotation.take().unwrap();
            rotation.complete(step, stale, Timestamp::now());
            changes -= usize::from(rotation.completed == Some(step));
            self.record.rotation = rotation.remaining().next().is_some().then_some(rotation);
        }
    }

    /// Makes the next change of a step. Returns `false` if it has none left.
    fn change(&mut self, Step { phase, action }: Step) -> bool {
        let rotation = self.record.rotation.clone().unwrap();
        match action {
            Action::Store => {
                let mut credentials = credential::write_order(rotation.staged.into_keys(), phase).into_iter();
                credentials.any(|credential| self.write_next(credential, phase, &self.staged[&credential].clone()))
            }
            Action::RollControllers => {
                let stale = self.controllers.iter().position(|one| rotation.stale.contains(&one.id));
                stale.inspect(|index| self.controllers[*index] = self.launch_controller()).is_some()
            }
            Action::RollWorkers => {
                let stale = self.workers.iter().position(|one| rotation.stale.contains(&one.id));
                stale.inspect(|index| self.workers[*index] = self.launch_worker()).is_some()
            }
            Action::RewriteSecrets if rotation.has(Credential::EncryptionKey) => {
                self.secrets_key = self.oldest_controller()[&Credential::EncryptionKey].active();
                false
            }
            _ => false,
        }
    }

    fn write_next(&mut self, credential: Credential, phase: Phase, new: &Material) -> bool {
        let Some(write) = credential::writes(credential, phase, new, &self.store).into_iter().next() else {
            return false;
        };
        self.store.set(&write.name, &write.value);
        Rc::make_mut(&mut self.stored_keys).insert(credential, Keys::of(credential, &self.store));
        true
    }

    fn next_id(&mut self) -> String {
        self.launches += 1;
        format!("i-{:04}", self.launches)
    }

    fn launch_controller(&mut self) -> Controller {
        Controller { id: self.next_id(), keys: self.stored_keys.clone() }
    }

    /// The oldest controller signs for a new worker, which is the worst case.
    fn launch_worker(&mut self) -> Worker {
        let signer = self.oldest_controller();
        Worker {
            id: self.next_id(),
            trusted_cas: self.stored_keys[&Credential::KubernetesCa].accepted.clone(),
            issuer: signer[&Credential::KubernetesCa].active(),
            token_key: signer[&Credential::ServiceAccountKey].active(),
        }
    }

    fn oldest_controller(&self) -> AllKeys {
        self.controllers.iter().min_by_key(|controller| &controller.id).unwrap().keys.clone()
    }

    /// Replaces a controller or a worker, as Auto Scaling does after a failure.
    pub(super) fn replace_machine(&mut self, choice: usize) {
        let index = choice / 2 % MACHINES;
        if choice.is_multiple_of(2) {
            self.controllers[index] = self.launch_controller();
        } else {
            self.workers[index] = self.launch_worker();
        }
        self.assert_compatible();
    }

    pub(super) fn pause_and_resume(&mut self) {
        self.controllers = (0..MACHINES).map(|_| self.launch_controller()).collect();
        self.workers = (0..MACHINES).map(|_| self.launch_worker()).collect();
        self.assert_compatible();
    }

    /// A pause stops the workers first, and is cancelled before it stops a controller.
    pub(super) fn cancel_pause(&mut self) {
        self.workers = (0..MACHINES).map(|_| self.launch_worker()).collect();
        self.assert_compatible();
    }

    /// Restores the oldest backup.
    pub(super) fn restore(&mut self) {
        self.secrets_key = self.backup_key.clone();
        self.assert_compatible();
    }

    pub(super) fn revoke_admins(&mut self) {
        if self.store.admin_ca().is_none() {
            return;
        }
        self.revoked_cas.extend(self.stored_keys[&Credential::AdminCa].accepted.clone());

        revoke::supersede_rotation(&mut self.record);
        let new = credential::generate(Credential::AdminCa, &self.store, IDENTITY, Timestamp::now()).unwrap();
        while self.write_next(Credential::AdminCa, Phase::Drop, &new) {}
        self.assert_compatible();
    }

    fn assert_compatible(&self) {
        let step = self.record.rotation.as_ref().and_then(|rotation| rotation.remaining().next());
        let admin_cas = &self.stored_keys[&Credential::AdminCa].accepted;
        assert!(admin_cas.is_disjoint(&self.revoked_cas), "a revoked CA is trusted again at {step:?}");
        assert_eq!(self.store.admin_ca_damage(), None, "the admin CA counts as damaged at {step:?}");

        for verifier in &self.controllers {
            let accepts = |credential, key: &String| verifier.keys[&credential].accepted.contains(key);

            // Controllers follow the admin CA in the store.
            for credential in Credential::all().filter(|credential| *credential != Credential::AdminCa) {
                let mut keys = self.controllers.iter().map(|signer| signer.keys[&credential].active());
                assert!(keys.all(|key| accepts(credential, &key)), "a controller refuses a {credential} at {step:?}");
            }
            for key in [&self.secrets_key, &self.backup_key] {
                assert!(accepts(Credential::EncryptionKey, key), "a Secret is unreadable at {step:?}");
            }

            let own_ca = verifier.keys[&Credential::KubernetesCa].active();
            // The exception of S35: a controller that fails while the workers are replaced lacks their old CA.
            let is_withdrawing = step.is_some_and(|step| step.phase == Phase::Withdraw);
            for worker in &self.workers {
                assert!(worker.trusted_cas.contains(&own_ca), "a worker refuses an API server at {step:?}");
                assert!(accepts(Credential::ServiceAccountKey, &worker.token_key), "a token is refused at {step:?}");

                let accepts_kubelet = accepts(Credential::KubernetesCa, &worker.issuer);
                assert!(accepts_kubelet || is_withdrawing, "a kubelet is refused at {step:?}");
            }
        }
    }

    /// Asserts that no machine accepts a key which the rotation that has begun in `start` was to replace.
    pub(super) fn assert_rotated(&self, start: &Self) {
        self.assert_compatible();
        let rotation = start.record.rotation.as_ref().unwrap();

        for credential in Credential::all() {
            let old = &start.stored_keys[&credential];
            let mut holders = vec![&self.stored_keys];
            if credential != Credential::AdminCa {
                holders.extend(self.controllers.iter().map(|controller| &controller.keys));
            }

            for keys in holders.into_iter().map(|all| &all[&credential]) {
                if rotation.has(credential) {
                    assert!(!old.accepted.contains(&keys.active()), "the old {credential} is still active");
                    let is_dropped = keys.accepted == [keys.active()].into();
                    assert!(is_dropped || credential == Credential::EncryptionKey, "an old {credential} is accepted");
                } else if credential != Credential::AdminCa {
                    assert_eq!(keys, old, "{credential} was not selected");
                }
            }
        }

        for worker in &self.workers {
            assert_eq!(worker.trusted_cas, self.stored_keys[&Credential::KubernetesCa].accepted);
        }
    }
}
