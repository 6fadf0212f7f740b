//! Compares controller certificates with a golden file and checks that each is valid only for its purpose.

use crate::fixture::{Fixture, days, now};
use e2d_pki::cluster::secrets::{self, ClusterIdentity};
use e2d_pki::cluster::{ClusterCa, Controller, DesiredCertificate};
use e2d_pki::secret_store::{BoxFuture, DirectorySecretStore, SecretStore, SecretStoreError};
use e2d_pki::{Ca, KeyType, Usage, issue};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::future::Future;
use std::pin::pin;
use std::sync::Mutex;
use std::task::{Context, Poll, Waker};
use zeroize::Zeroizing;

/// Polls a future once. The directory store's futures are always ready.
fn poll_once<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => value,
        Poll::Pending => panic!("the future was not ready on the first poll"),
    }
}

fn cluster_identity() -> ClusterIdentity<'static> {
    ClusterIdentity { cluster: "prod", environment: "co-aws-us-west-2-sandbox-dev", key_type: KeyType::EcdsaP256 }
}

fn controller() -> Controller {
    Controller {
        node: "k8s-controllers-i-0abc".into(),
        zone: "us-west-2a".into(),
        hosts: ["10.0.0.1".parse().unwrap()].into(),
        endpoints: ["controller.prod.example.com", "us-west-2a.controller.prod.example.com"]
            .map(|name| name.parse().unwrap())
            .into(),
        service_address: "10.24.192.1".parse().unwrap(),
        cluster_domain: "prod.thunder".into(),
        key_type: KeyType::EcdsaP256,
    }
}

/// Creates a directory with a cluster's secrets and one controller's certificates.
fn controller_pki() -> (Fixture, Vec<DesiredCertificate>) {
    let fixture = Fixture::new();
    poll_once(secrets::create_missing(&DirectorySecretStore(fixture.dir.clone()), cluster_identity(), now())).unwrap();
    let leaves = controller().leaves();
    for cluster_ca in ClusterCa::ALL {
        let ca = Ca::load(&cluster_ca.files(&fixture.dir)).unwrap();
        let own = leaves.iter().filter(|desired| desired.issuer == cluster_ca).map(|desired| desired.leaf.clone());
        issue::run(&fixture.dir, &own.collect::<Vec<_>>(), &ca, None, now()).unwrap();
    }
    (fixture, leaves)
}

#[test]
fn controller_certificates_match_the_golden_file() {
    let (fixture, _) = controller_pki();
    // The listing shows each file's first line, which for the encryption and gossip keys is random.
    for name in [secrets::ENCRYPTION_KEYS, secrets::GOSSIP_KEY] {
        std::fs::remove_file(fixture.path(name)).unwrap();
    }
    let listing = fixture.listing();
    assert_eq!(listing, include_str!("cluster.golden"), "actual listing:\n{listing}");
}

/// openssl accepts each leaf only for its own usages, and only against its own CA.
#[test]
fn each_leaf_verifies_only_for_its_usage_and_ca() {
    let (fixture, leaves) = controller_pki();
    for DesiredCertificate { issuer, leaf, .. } in &leaves {
        for cluster_ca in ClusterCa::ALL {
            for (purpose, is_intended) in
                [("sslserver", leaf.usage != Usage::Client), ("sslclient", leaf.usage != Usage::Server)]
            {
                let options = format!("-x509_strict -attime {} -purpose {purpose}", now().as_second());
                let result = fixture.try_openssl(&format!(
                    "verify {options} -CAfile {}.crt {}.crt",
                    cluster_ca.stem(),
                    leaf.stem
                ));
                assert_eq!(
                    result.is_ok(),
                    is_intended && cluster_ca == *issuer,
                    "{} as {purpose} by {cluster_ca:?}: {result:?}",
                    leaf.stem
                );
            }
        }
    }
    let masters = leaves.iter().filter(|desired| desired.leaf.subject.to_string().contains("system:masters"));
    assert_eq!(masters.count(), 0);
}

/// Machines populate one store concurrently, and each may crash after any write. The result is always one consistent
/// set of secrets.
#[test]
fn concurrent_or_interrupted_creation_yields_consistent_secrets() {
    #[derive(Clone, Copy, PartialEq)]
    enum Interference {
        /// This machine crashes.
        Crash,
        /// Another machine creates the secret that this one is about to create, then crashes.
        Overtaken,
        /// Another machine creates all missing secrets.
        CompletedByOther,
    }
    /// A store that injects a crash or a concurrent writer after `writes_left` writes.
    struct RacingStore {
        inner: DirectorySecretStore,
        writes_left: Mutex<usize>,
        interference: Interference,
    }
    impl SecretStore for RacingStore {
        fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, SecretStoreError>> {
            self.inner.read(name)
        }

        fn create<'a>(
            &'a self,
            name: &'a str,
            value: &'a [u8],
            private: bool,
        ) -> BoxFuture<'a, Result<bool, SecretStoreError>> {
            let mut left = self.writes_left.lock().unwrap();
            if *left == 0 {
                if self.interference == Interference::Crash {
                    let source = "the machine ends".into();
                    return Box::pin(std::future::ready(Err(SecretStoreError {
                        name: name.into(),
                        writing: true,
                        source,
                    })));
                }
                let writes = if self.interference == Interference::Overtaken { 1 } else { usize::MAX };
                let other = RacingStore {
                    inner: self.inner.clone(),
                    writes_left: Mutex::new(writes),
                    interference: Interference::Crash,
                };
                let result = poll_once(secrets::create_missing(&other, cluster_identity(), now()));
                assert!(result.is_ok() || self.interference == Interference::Overtaken);
            }
            *left = left.wrapping_sub(1);
            self.inner.create(name, value, private)
        }

        fn replace<'a>(&'a self, name: &'a str, _: &'a [u8], _: bool) -> BoxFuture<'a, Result<(), SecretStoreError>> {
            panic!("{name} was replaced");
        }
    }
    for interference in [Interference::Crash, Interference::Overtaken, Interference::CompletedByOther] {
        for writes in 0..secrets::names().count() {
            let fixture = Fixture::new();
            let store = DirectorySecretStore(fixture.dir.clone());
            let race = RacingStore { inner: store.clone(), writes_left: Mutex::new(writes), interference };
            assert_eq!(
                poll_once(secrets::create_missing(&race, cluster_identity(), now())).is_err(),
                interference == Interference::Crash
            );
            poll_once(secrets::create_missing(&store, cluster_identity(), now())).unwrap();
            for cluster_ca in ClusterCa::ALL {
                // Loading fails if the key and certificate do not match.
                Ca::load(&cluster_ca.files(&fixture.dir)).unwrap();
            }
            let [private, public] = e2d_pki::cluster::SERVICE_ACCOUNT_KEY_FILES;
            assert_eq!(fixture.openssl(&format!("pkey -in {private} -pubout")), fixture.read(public));
            let later: Timestamp = now() + days(400);
            assert_eq!(
                poll_once(secrets::create_missing(&store, cluster_identity(), later)).unwrap(),
                Vec::<String>::new()
            );
        }
    }
    let names: BTreeSet<String> = secrets::names().map(|(name, _)| name).collect();
    assert_eq!(names.len(), secrets::names().count());
}

/// The error names the lost secret, and no replacement is created.
#[test]
fn lost_secret_is_not_regenerated() {
    for name in ["pki/ca.key", "pki/service_account.key", "pki/encryption.keys"] {
        let fixture = Fixture::new();
        let store = DirectorySecretStore(fixture.dir.clone());
        poll_once(secrets::create_missing(&store, cluster_identity(), now())).unwrap();
        std::fs::remove_file(fixture.path(name)).unwrap();
        let error = poll_once(secrets::create_missing(&store, cluster_identity(), now())).unwrap_err();
        assert!(matches!(error, secrets::SecretsError::Lost(lost) if lost == name));
        assert!(!fixture.path(name).exists());
    }
}
