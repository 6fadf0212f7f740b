//! Compares controller certificates with a golden file and checks that each is valid only for its purpose.

use crate::openssl::{Bench, days, now};
use e2d_pki::cluster::secrets::{self, Owner};
use e2d_pki::cluster::{Controller, Trust, Wanted};
use e2d_pki::vault::{BoxFuture, Folder, Vault, VaultError};
use e2d_pki::{Authority, KeyType, Usage, issue};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::future::Future;
use std::pin::pin;
use std::sync::Mutex;
use std::task::{Context, Poll, Waker};
use zeroize::Zeroizing;

/// Polls a future once. The directory store's futures are always ready.
fn at_once<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => value,
        Poll::Pending => panic!("it waits"),
    }
}

fn owner() -> Owner<'static> {
    Owner { cluster: "prod", environment: "co-aws-us-west-2-sandbox-dev", key_type: KeyType::EcdsaP256 }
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
fn tree() -> (Bench, Vec<Wanted>) {
    let bench = Bench::new();
    at_once(secrets::complete(&Folder(bench.folder.clone()), owner(), now())).unwrap();
    let leaves = controller().leaves();
    for trust in Trust::ALL {
        let authority = Authority::load(&trust.files(&bench.folder)).unwrap();
        let own = leaves.iter().filter(|wanted| wanted.issuer == trust).map(|wanted| wanted.leaf.clone());
        issue::run(&bench.folder, &own.collect::<Vec<_>>(), &authority, None, now()).unwrap();
    }
    (bench, leaves)
}

#[test]
fn controller_certificates_match_the_golden_file() {
    let (bench, _) = tree();
    // The listing shows each file's first line, which for these two is a random key.
    for name in [secrets::ENCRYPTION_KEYS, secrets::GOSSIP_KEY] {
        std::fs::remove_file(bench.path(name)).unwrap();
    }
    let listing = bench.listing();
    assert_eq!(listing, include_str!("cluster.golden"), "the tree is now:\n{listing}");
}

/// openssl accepts each leaf only for its own usages, and only against its own CA.
#[test]
fn each_leaf_verifies_only_for_its_usage_and_ca() {
    let (bench, leaves) = tree();
    for Wanted { issuer, leaf, .. } in &leaves {
        for trust in Trust::ALL {
            for (purpose, is_meant) in
                [("sslserver", leaf.usage != Usage::Client), ("sslclient", leaf.usage != Usage::Server)]
            {
                let options = format!("-x509_strict -attime {} -purpose {purpose}", now().as_second());
                let said =
                    bench.try_openssl(&format!("verify {options} -CAfile {}.crt {}.crt", trust.stem(), leaf.stem));
                assert_eq!(
                    said.is_ok(),
                    is_meant && trust == *issuer,
                    "{} as {purpose} by {trust:?}: {said:?}",
                    leaf.stem
                );
            }
        }
    }
    let masters = leaves.iter().filter(|wanted| wanted.leaf.subject.to_string().contains("system:masters"));
    assert_eq!(masters.count(), 0);
}

/// Machines populate one store concurrently, and each may crash after any write. The result is always one consistent
/// set of secrets.
#[test]
fn concurrent_or_interrupted_creation_yields_consistent_secrets() {
    #[derive(Clone, Copy, PartialEq)]
    enum Then {
        /// This machine crashes.
        Death,
        /// Another machine creates the secret that this one is about to create, then crashes.
        Overtaken,
        /// Another machine creates all missing secrets.
        Done,
    }
    /// A store that injects a crash or a concurrent writer after `writes_left` writes.
    struct Race {
        folder: Folder,
        writes_left: Mutex<usize>,
        then: Then,
    }
    impl Vault for Race {
        fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, VaultError>> {
            self.folder.read(name)
        }

        fn create<'a>(
            &'a self,
            name: &'a str,
            value: &'a [u8],
            private: bool,
        ) -> BoxFuture<'a, Result<bool, VaultError>> {
            let mut left = self.writes_left.lock().unwrap();
            if *left == 0 {
                if self.then == Then::Death {
                    let source = "the machine ends".into();
                    return Box::pin(std::future::ready(Err(VaultError { name: name.into(), writing: true, source })));
                }
                let writes = if self.then == Then::Overtaken { 1 } else { usize::MAX };
                let other = Race { folder: self.folder.clone(), writes_left: Mutex::new(writes), then: Then::Death };
                let made = at_once(secrets::complete(&other, owner(), now()));
                assert!(made.is_ok() || self.then == Then::Overtaken);
            }
            *left = left.wrapping_sub(1);
            self.folder.create(name, value, private)
        }

        fn replace<'a>(&'a self, name: &'a str, _: &'a [u8], _: bool) -> BoxFuture<'a, Result<(), VaultError>> {
            panic!("{name} was replaced");
        }
    }
    for then in [Then::Death, Then::Overtaken, Then::Done] {
        for writes in 0..secrets::names().count() {
            let bench = Bench::new();
            let folder = Folder(bench.folder.clone());
            let race = Race { folder: folder.clone(), writes_left: Mutex::new(writes), then };
            assert_eq!(at_once(secrets::complete(&race, owner(), now())).is_err(), then == Then::Death);
            at_once(secrets::complete(&folder, owner(), now())).unwrap();
            for trust in Trust::ALL {
                // Loading fails if the key and certificate do not match.
                Authority::load(&trust.files(&bench.folder)).unwrap();
            }
            let [private, public] = e2d_pki::cluster::SERVICE_ACCOUNT;
            assert_eq!(bench.openssl(&format!("pkey -in {private} -pubout")), bench.text(public));
            let later: Timestamp = now() + days(400);
            assert_eq!(at_once(secrets::complete(&folder, owner(), later)).unwrap(), Vec::<String>::new());
        }
    }
    let names: BTreeSet<String> = secrets::names().map(|(name, _)| name).collect();
    assert_eq!(names.len(), secrets::names().count());
}

/// The error names the lost secret, and no replacement is created.
#[test]
fn lost_secret_is_not_regenerated() {
    for name in ["pki/ca.key", "pki/service_account.key", "pki/encryption.keys"] {
        let bench = Bench::new();
        let vault = Folder(bench.folder.clone());
        at_once(secrets::complete(&vault, owner(), now())).unwrap();
        std::fs::remove_file(bench.path(name)).unwrap();
        let error = at_once(secrets::complete(&vault, owner(), now())).unwrap_err();
        assert!(matches!(error, secrets::SecretsError::Lost(lost) if lost == name));
        assert!(!bench.path(name).exists());
    }
}
