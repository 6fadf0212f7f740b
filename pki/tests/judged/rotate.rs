//! Tests CA rotation, verified with openssl.

use crate::openssl::{Bench, leaves, now};
use e2d_pki::rotate::{RotateError, Step, step};
use e2d_pki::{Authority, KeyType, Name, renew};
use std::collections::BTreeMap;

fn take(bench: &Bench, next: Step) -> Result<bool, RotateError> {
    step(&bench.authority_files(), next, KeyType::EcdsaP256, now())
}

fn renew_all(bench: &Bench) {
    let found = renew::find(std::slice::from_ref(&bench.folder));
    for (path, state) in renew::run(&found.leaves, &found.issuers, now()) {
        assert!(matches!(state, renew::State::Seen(_)), "{path}: {state:?}");
    }
}

fn is_trusted(bench: &Bench, authorities: &str, leaf: &str) -> bool {
    bench.try_openssl(&format!("verify -attime {} -CAfile {authorities} {leaf}", now().as_second())).is_ok()
}

/// S13: at every step, nodes with the previous bundle and nodes with the new bundle accept each other's certificates.
/// Each step can be repeated, but is rejected if it is premature.
#[test]
fn ca_rotation_keeps_certificates_trusted_at_every_step() {
    let bench = Bench::new();
    let former = bench.authority(KeyType::EcdsaP256);
    bench.issue(&former, &leaves(), now());
    for early in [Step::Issue, Step::Issue] {
        assert!(matches!(take(&bench, early), Err(RotateError::OutOfOrder(_))));
    }
    assert!(!take(&bench, Step::Drop).unwrap());
    for (index, next) in [Step::Trust, Step::Issue, Step::Drop].into_iter().enumerate() {
        bench.put("trusted-before.crt", bench.text("ca.crt"));
        bench.put("server-before.crt", bench.text("server.crt"));
        assert!(take(&bench, next).unwrap(), "{next:?}");
        assert!(!take(&bench, next).unwrap(), "{next:?}");
        if next == Step::Trust {
            assert!(matches!(take(&bench, Step::Drop), Err(RotateError::OutOfOrder(_))));
        }
        for name in ["trusted-before.crt", "server-before.crt"] {
            // These copies have no key file, so renewal ignores them.
            assert!(!bench.path(&name.replace(".crt", ".key")).exists());
        }
        renew_all(&bench);
        for trusted in ["ca.crt", "trusted-before.crt"] {
            for leaf in ["server.crt", "server-before.crt"] {
                assert!(is_trusted(&bench, trusted, leaf), "step {index}: {leaf} by {trusted}");
            }
        }
    }
    bench.put("former.crt", former.certificate_pem());
    assert!(!is_trusted(&bench, "former.crt", "server.crt"));
    assert!(bench.openssl("x509 -in ca.crt -noout -subject").trim_end().ends_with("e2d-ca 2"));
    assert!(!bench.path("ca-next.crt").exists() && !bench.path("ca-next.key").exists());
    assert!(take(&bench, Step::Trust).unwrap());
}

/// A cluster's secrets may be restored between two steps from a copy that lacks the staged `ca-next` files.
#[test]
fn rotation_resumes_without_the_staged_files() {
    for last in [Step::Trust, Step::Issue] {
        let bench = Bench::new();
        let former = bench.authority(KeyType::EcdsaP256);
        take(&bench, Step::Trust).unwrap();
        if last == Step::Issue {
            take(&bench, Step::Issue).unwrap();
        }
        for name in ["ca-next.crt", "ca-next.key"] {
            std::fs::remove_file(bench.path(name)).unwrap();
        }
        if last == Step::Issue {
            assert!(matches!(take(&bench, Step::Trust), Err(RotateError::OutOfOrder(_))));
            assert!(take(&bench, Step::Drop).unwrap());
            assert!(!bench.text("ca.crt").contains(former.certificate_pem().trim()));
        } else {
            // The staged CA's key is lost, so another CA is created.
            assert!(take(&bench, Step::Trust).unwrap());
            assert!(take(&bench, Step::Issue).unwrap() && take(&bench, Step::Drop).unwrap());
            // The abandoned CA is dropped too, because its key could be anywhere.
            assert_eq!(bench.text("ca.crt").matches("BEGIN").count(), 1);
        }
    }
}

#[test]
fn ca_with_a_lost_key_can_be_rotated() {
    let bench = Bench::new();
    let former = bench.authority(KeyType::EcdsaP256);
    bench.issue(&former, &leaves(), now());
    std::fs::remove_file(bench.path("ca.key")).unwrap();
    for next in [Step::Trust, Step::Issue] {
        assert!(take(&bench, next).unwrap());
        assert!(is_trusted(&bench, "ca.crt", "server.crt"));
    }
    renew_all(&bench);
    assert!(take(&bench, Step::Drop).unwrap());
    assert!(is_trusted(&bench, "ca.crt", "server.crt"));
}

/// Repeating a step completes it, whichever two of its writes it was interrupted between.
#[test]
fn repeating_an_interrupted_step_completes_it() {
    let bench = Bench::new();
    bench.authority(KeyType::EcdsaP256);
    let files = ["ca.crt", "ca.key", "ca-next.crt", "ca-next.key"];
    let look = || -> BTreeMap<&str, Option<String>> {
        files.into_iter().map(|name| (name, std::fs::read_to_string(bench.path(name)).ok())).collect()
    };
    let before = look();
    take(&bench, Step::Trust).unwrap();
    // Simulate a crash after staging the new CA but before adding it to the bundle.
    bench.put("ca.crt", before["ca.crt"].as_ref().unwrap());
    let made = look();
    assert!(take(&bench, Step::Trust).unwrap());
    assert_eq!(look()["ca-next.key"], made["ca-next.key"]);
    take(&bench, Step::Issue).unwrap();
    let moved = look();
    take(&bench, Step::Drop).unwrap();
    // Simulate a crash before or while removing the staged files.
    let dropped = look();
    for left in [&["ca-next.crt", "ca-next.key"][..], &["ca-next.crt"]] {
        for name in left {
            bench.put(name, moved[name].as_ref().unwrap());
        }
        assert!(take(&bench, Step::Drop).unwrap());
        assert_eq!(look(), dropped);
    }
}

/// Rotation keeps unrelated CAs in the bundle, and never assumes that one of them is the CA whose key was lost.
#[test]
fn rotation_preserves_unrelated_cas_in_the_bundle() {
    let bench = Bench::new();
    let own = bench.authority(KeyType::EcdsaP256).certificate_pem();
    let other = Authority::create(&Name::new("other"), KeyType::EcdsaP256, now()).unwrap().certificate_pem();
    bench.put("ca.crt", format!("{other}{own}"));
    assert!(!take(&bench, Step::Drop).unwrap());
    assert_eq!(bench.text("ca.crt"), format!("{other}{own}"));
    for next in [Step::Trust, Step::Issue, Step::Drop] {
        assert!(take(&bench, next).unwrap(), "{next:?}");
    }
    let left = bench.text("ca.crt");
    assert!(left.contains(&other) && !left.contains(&own) && left.matches("BEGIN").count() == 2, "{left}");

    // A copy taken between two steps, with an unrelated CA appended to its bundle.
    let later = Bench::new();
    let own = later.authority(KeyType::EcdsaP256).certificate_pem();
    take(&later, Step::Trust).unwrap();
    take(&later, Step::Issue).unwrap();
    later.put("ca.crt", format!("{}{other}", later.text("ca.crt")));
    for name in ["ca-next.crt", "ca-next.key"] {
        std::fs::remove_file(later.path(name)).unwrap();
    }
    assert!(take(&later, Step::Drop).unwrap());
    assert!(!later.text("ca.crt").contains(&own) && later.text("ca.crt").contains(&other));
    std::fs::remove_file(later.path("ca.key")).unwrap();
    assert!(matches!(take(&later, Step::Trust), Err(RotateError::OutOfOrder(_))));

    // A CA without a common name is not mistaken for its own successor.
    let nameless = Bench::new();
    nameless.openssl("ecparam -name prime256v1 -genkey -noout -out ca.key");
    nameless.openssl("req -x509 -new -key ca.key -subj /O=Acme -days 3650 -out ca.crt");
    assert!(!take(&nameless, Step::Drop).unwrap());
}
