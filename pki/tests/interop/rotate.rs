//! Tests CA rotation, verified with openssl.

use crate::fixture::{Fixture, member_pki, now};
use e2d_pki::rotate::{RotateError, Step, step};
use e2d_pki::{Ca, KeyType, Name, renew};
use std::collections::BTreeMap;

fn run_step(fixture: &Fixture, next: Step) -> Result<bool, RotateError> {
    step(&fixture.ca_files(), next, KeyType::EcdsaP256, now())
}

fn renew_all(fixture: &Fixture) {
    let found = renew::find(std::slice::from_ref(&fixture.dir));
    for (path, state) in renew::run(&found.leaves, &found.issuers, now()) {
        assert!(matches!(state, renew::RenewalResult::Seen(_)), "{path}: {state:?}");
    }
}

fn is_trusted(fixture: &Fixture, cas: &str, leaf: &str) -> bool {
    fixture.try_openssl(&format!("verify -attime {} -CAfile {cas} {leaf}", now().as_second())).is_ok()
}

/// S13: at every step, nodes with the previous bundle and nodes with the new bundle accept each other's certificates.
/// Each step can be repeated, but is rejected if it is premature.
#[test]
fn ca_rotation_keeps_certificates_trusted_at_every_step() {
    let (fixture, old_ca) = Fixture::with_leaves();
    assert!(matches!(run_step(&fixture, Step::Issue), Err(RotateError::OutOfOrder(_))));
    // Before a rotation starts, `Drop` counts as already applied. It is premature only after `Trust`.
    assert!(!run_step(&fixture, Step::Drop).unwrap());
    for (index, next) in [Step::Trust, Step::Issue, Step::Drop].into_iter().enumerate() {
        fixture.write("trusted-before.crt", fixture.read("ca.crt"));
        fixture.write("server-before.crt", fixture.read("server.crt"));
        assert!(run_step(&fixture, next).unwrap(), "{next:?}");
        assert!(!run_step(&fixture, next).unwrap(), "{next:?}");
        if next == Step::Trust {
            assert!(matches!(run_step(&fixture, Step::Drop), Err(RotateError::OutOfOrder(_))));
        }
        for name in ["trusted-before.crt", "server-before.crt"] {
            // These copies have no key file, so renewal ignores them.
            assert!(!fixture.path(&name.replace(".crt", ".key")).exists());
        }
        renew_all(&fixture);
        for trusted in ["ca.crt", "trusted-before.crt"] {
            for leaf in ["server.crt", "server-before.crt"] {
                assert!(is_trusted(&fixture, trusted, leaf), "step {index}: {leaf} by {trusted}");
            }
        }
    }
    fixture.write("former.crt", old_ca.certificate_pem());
    assert!(!is_trusted(&fixture, "former.crt", "server.crt"));
    assert!(fixture.openssl("x509 -in ca.crt -noout -subject").trim_end().ends_with("e2d-ca 2"));
    assert!(!fixture.path("ca-next.crt").exists() && !fixture.path("ca-next.key").exists());
    assert!(run_step(&fixture, Step::Trust).unwrap());
}

/// A cluster's secrets may be restored between two steps from a copy that lacks the staged `ca-next` files.
#[test]
fn rotation_resumes_without_the_staged_files() {
    for last in [Step::Trust, Step::Issue] {
        let (fixture, old_ca) = Fixture::with_ca();
        run_step(&fixture, Step::Trust).unwrap();
        if last == Step::Issue {
            run_step(&fixture, Step::Issue).unwrap();
        }
        for name in ["ca-next.crt", "ca-next.key"] {
            std::fs::remove_file(fixture.path(name)).unwrap();
        }
        if last == Step::Issue {
            assert!(matches!(run_step(&fixture, Step::Trust), Err(RotateError::OutOfOrder(_))));
            assert!(run_step(&fixture, Step::Drop).unwrap());
            assert!(!fixture.read("ca.crt").contains(old_ca.certificate_pem().trim()));
        } else {
            // The staged CA's key is lost, so another CA is created.
            assert!(run_step(&fixture, Step::Trust).unwrap());
            assert!(run_step(&fixture, Step::Issue).unwrap() && run_step(&fixture, Step::Drop).unwrap());
            // The abandoned CA is dropped too, because its key could be anywhere.
            assert_eq!(fixture.read("ca.crt").matches("BEGIN").count(), 1);
        }
    }
}

#[test]
fn ca_with_a_lost_key_can_be_rotated() {
    let fixture = member_pki();
    std::fs::remove_file(fixture.path("ca.key")).unwrap();
    for next in [Step::Trust, Step::Issue] {
        assert!(run_step(&fixture, next).unwrap());
        assert!(is_trusted(&fixture, "ca.crt", "server.crt"));
    }
    renew_all(&fixture);
    assert!(run_step(&fixture, Step::Drop).unwrap());
    assert!(is_trusted(&fixture, "ca.crt", "server.crt"));
}

/// Covers a crash between each pair of writes in a rotation step.
#[test]
fn repeating_an_interrupted_rotation_step_completes_it() {
    let (fixture, _) = Fixture::with_ca();
    let files = ["ca.crt", "ca.key", "ca-next.crt", "ca-next.key"];
    let read_files = || -> BTreeMap<&str, Option<String>> {
        files.into_iter().map(|name| (name, std::fs::read_to_string(fixture.path(name)).ok())).collect()
    };
    let before = read_files();
    run_step(&fixture, Step::Trust).unwrap();
    // Simulate a crash after staging the new CA but before adding it to the bundle.
    fixture.write("ca.crt", before["ca.crt"].as_ref().unwrap());
    let staged = read_files();
    assert!(run_step(&fixture, Step::Trust).unwrap());
    assert_eq!(read_files()["ca-next.key"], staged["ca-next.key"]);
    run_step(&fixture, Step::Issue).unwrap();
    let after_issue = read_files();
    run_step(&fixture, Step::Drop).unwrap();
    // Simulate a crash before or while removing the staged files.
    let dropped = read_files();
    for left in [&["ca-next.crt", "ca-next.key"][..], &["ca-next.crt"]] {
        for name in left {
            fixture.write(name, after_issue[name].as_ref().unwrap());
        }
        assert!(run_step(&fixture, Step::Drop).unwrap());
        assert_eq!(read_files(), dropped);
    }
}

/// Rotation keeps unrelated CAs in the bundle, and never assumes that one of them is the CA whose key was lost.
#[test]
fn rotation_preserves_unrelated_cas_in_the_bundle() {
    let fixture = Fixture::new();
    let own = fixture.create_ca(KeyType::EcdsaP256).certificate_pem();
    let other = Ca::create(&Name::new("other"), KeyType::EcdsaP256, now()).unwrap().certificate_pem();
    fixture.write("ca.crt", format!("{other}{own}"));
    assert!(!run_step(&fixture, Step::Drop).unwrap());
    assert_eq!(fixture.read("ca.crt"), format!("{other}{own}"));
    for next in [Step::Trust, Step::Issue, Step::Drop] {
        assert!(run_step(&fixture, next).unwrap(), "{next:?}");
    }
    let left = fixture.read("ca.crt");
    assert!(left.contains(&other) && !left.contains(&own) && left.matches("BEGIN").count() == 2, "{left}");

    // A copy taken between two steps, with an unrelated CA appended to its bundle.
    let later = Fixture::new();
    let own = later.create_ca(KeyType::EcdsaP256).certificate_pem();
    run_step(&later, Step::Trust).unwrap();
    run_step(&later, Step::Issue).unwrap();
    later.write("ca.crt", format!("{}{other}", later.read("ca.crt")));
    for name in ["ca-next.crt", "ca-next.key"] {
        std::fs::remove_file(later.path(name)).unwrap();
    }
    assert!(run_step(&later, Step::Drop).unwrap());
    assert!(!later.read("ca.crt").contains(&own) && later.read("ca.crt").contains(&other));
    std::fs::remove_file(later.path("ca.key")).unwrap();
    assert!(matches!(run_step(&later, Step::Trust), Err(RotateError::OutOfOrder(_))));

    // A CA without a common name is not mistaken for its own successor.
    let nameless = Fixture::new();
    nameless.openssl("ecparam -name prime256v1 -genkey -noout -out ca.key");
    nameless.openssl("req -x509 -new -key ca.key -subj /O=Acme -days 3650 -out ca.crt");
    assert!(!run_step(&nameless, Step::Drop).unwrap());
}
