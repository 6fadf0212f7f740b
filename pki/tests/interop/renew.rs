//! Tests renewal of the certificates found in a directory.

use crate::fixture::{Fixture, days, leaves, member_pki, now};
use e2d_pki::renew::{self, Issuer, RenewalResult};
use e2d_pki::{Ca, Certificate, IfExists, KeyType, Leaf};
use jiff::{SignedDuration, Timestamp};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};

fn renew_all(fixture: &Fixture, now: Timestamp) -> Vec<(String, RenewalResult)> {
    let found = renew::find(std::slice::from_ref(&fixture.dir));
    assert!(found.unusable.is_empty(), "{:?}", found.unusable);
    let states = renew::run(&found.leaves, &found.issuers, now);
    states.into_iter().map(|(path, state)| (path.file_name().unwrap().to_owned(), state)).collect()
}

fn renewed(states: &[(String, RenewalResult)]) -> Vec<&str> {
    let is_new = |state: &RenewalResult| matches!(state, RenewalResult::Seen(outcome) if !outcome.done.is_empty());
    states.iter().filter(|(_, state)| is_new(state)).map(|(name, _)| name.as_str()).collect()
}

/// A due certificate is reissued with the same fields and key, so a reader that opens the two files separately never
/// sees a mismatch. A world-readable key is replaced.
#[test]
fn renewal_preserves_certificate_fields_and_key() {
    let (fixture, ca) = Fixture::with_leaves();
    // Some server certificate files include the chain to the root.
    fixture.write("server.crt", format!("{}{}", fixture.read("server.crt"), ca.certificate_pem()));
    fixture.chmod("peer.key", 0o640);
    fixture.chmod("client.key", 0o644);
    for name in ["peer.key", "client.key"] {
        chown(fixture.path(name), Some(12), Some(34)).unwrap();
    }
    let fields = |name: &str| {
        fixture.openssl(&format!("x509 -in {name}.crt -noout -subject -ext subjectAltName,extendedKeyUsage"))
    };
    let before = ["server", "peer", "client"].map(|name| (fields(name), fixture.read(&format!("{name}.key"))));

    assert_eq!(renewed(&renew_all(&fixture, now() + days(200))), ["client.crt"]);
    assert_eq!(renewed(&renew_all(&fixture, now() + days(250))), ["peer.crt", "server.crt"]);
    for (name, (text, key)) in ["server", "peer", "client"].into_iter().zip(before) {
        assert_eq!(fields(name), text);
        assert_eq!(fixture.read(&format!("{name}.key")) == key, name != "client");
        fixture.openssl(&format!("verify -attime {} -CAfile ca.crt {name}.crt", (now() + days(560)).as_second()));
    }
    assert!(fixture.read("server.crt").ends_with(&ca.certificate_pem()));
    for (name, mode) in [("peer.key", 0o640), ("client.key", 0o600)] {
        let key = std::fs::metadata(fixture.path(name)).unwrap();
        assert_eq!((key.uid(), key.gid(), key.permissions().mode() & 0o777), (12, 34, mode));
    }
}

/// S13: on any day of the year, the clock can jump ahead by a month without a certificate expiring.
#[test]
fn certificates_always_have_a_month_of_validity_left() {
    let fixture = member_pki();
    for today in (0..400).map(|day| now() + days(day)) {
        renew_all(&fixture, today);
        for path in renew::find(std::slice::from_ref(&fixture.dir)).leaves {
            let certificate = Certificate::parse(CertificateDer::from_pem_file(&path).unwrap()).unwrap();
            assert!(certificate.validity.not_after > today + days(31), "{path} on {today}");
        }
    }
}

/// A certificate from another CA is skipped, even if that CA has the same name.
#[test]
fn certificates_from_other_cas_are_skipped() {
    let ((fixture, _), other_pki) = (Fixture::with_ca(), member_pki());
    for name in ["server.crt", "server.key"] {
        fixture.write(name, other_pki.read(name));
    }
    let states = renew_all(&fixture, now() + days(364));
    assert!(
        matches!(&states[..], [(_, RenewalResult::Left { why, .. })] if why.starts_with("no CA key found for issuer")),
        "{states:?}"
    );
    assert_eq!(fixture.read("server.key"), other_pki.read("server.key"));

    // A short-lived certificate is reported as due only in the last tenth of its lifetime.
    let short: Vec<_> = leaves().into_iter().map(|leaf| Leaf { life: days(10), ..leaf }).collect();
    let brief = Fixture::new();
    brief.issue(&brief.create_ca(KeyType::EcdsaP256), &short, now());
    for name in ["server.crt", "server.key"] {
        fixture.write(name, brief.read(name));
    }
    for (hours, expected) in [(1, false), (9 * 24 - 1, false), (9 * 24 + 1, true)] {
        let states = renew_all(&fixture, now() + SignedDuration::from_hours(hours));
        assert!(
            matches!(&states[..], [(_, RenewalResult::Left { is_due, .. })] if *is_due == expected),
            "{hours}: {states:?}"
        );
    }
}

/// A certificate with unsupported fields or an encrypted key is skipped, and is reported as due when it nears expiry.
#[test]
fn certificates_that_cannot_be_reissued_are_skipped() {
    let fixture = member_pki();
    fixture.openssl("pkcs8 -topk8 -in peer.key -out locked -passout pass:x");
    fixture.write("peer.key", fixture.read("locked"));
    fixture.openssl("req -new -key server.key -subj /CN=mail -out request");
    fixture.write("mail.key", fixture.read("server.key"));
    fixture.write("extensions", "extendedKeyUsage=clientAuth,emailProtection");
    fixture.openssl(
        "x509 -req -in request -CA ca.crt -CAkey ca.key -set_serial 7 -days 3650 -extfile extensions -out mail.crt",
    );
    let before = ["peer.key", "mail.crt"].map(|name| fixture.read(name));
    let today = Timestamp::now().max(now());
    for (name, state) in renew_all(&fixture, today) {
        let is_unchanged = match &state {
            RenewalResult::Left { is_due, .. } => !is_due && ["mail.crt", "peer.crt"].contains(&name.as_str()),
            RenewalResult::Seen(outcome) => {
                outcome.done.is_empty() && ["client.crt", "server.crt"].contains(&name.as_str())
            }
            RenewalResult::Failed(_) => false,
        };
        assert!(is_unchanged, "{name}: {state:?}");
    }
    assert_eq!(["peer.key", "mail.crt"].map(|name| fixture.read(name)), before);
    let late = renew_all(&fixture, today + days(3640));
    assert!(late.iter().any(|(_, state)| matches!(state, RenewalResult::Left { is_due: true, .. })), "{late:?}");
}

/// During a rotation, the bundle has both CAs, and leaves are reissued by the one whose key is installed.
#[test]
fn leaves_are_reissued_by_the_new_ca_after_rotation() {
    let (fixture, old_ca) = Fixture::with_leaves();
    let files = fixture.ca_files();
    let (next, _) = Ca::init(&files, &Ca::default_name(), KeyType::EcdsaP256, IfExists::Replace, None, now()).unwrap();
    fixture.write("ca.crt", format!("{}{}", next.certificate_pem(), old_ca.certificate_pem()));
    Issuer::load(&files).unwrap();
    assert_eq!(renewed(&renew_all(&fixture, now())).len(), 3);
    fixture.write("next.crt", next.certificate_pem());
    fixture.openssl(&format!("verify -attime {} -CAfile next.crt server.crt", now().as_second()));
    assert_eq!(renewed(&renew_all(&fixture, now())), Vec::<&str>::new());
}

/// Simulates certificates that were renewed while the clock was ahead.
#[test]
fn certificates_that_are_not_yet_valid_are_reissued() {
    let (fixture, ca) = Fixture::with_ca();
    fixture.issue(&ca, &leaves(), now() + days(300));
    let without_ca = renew::run(&[fixture.path("server.crt")], &[], now());
    assert!(
        matches!(&without_ca[0].1, RenewalResult::Left { why, is_due: true } if why.starts_with("not valid before")),
        "{without_ca:?}"
    );
    assert_eq!(renewed(&renew_all(&fixture, now())), ["client.crt", "peer.crt", "server.crt"]);
    fixture.openssl(&format!("verify -attime {} -CAfile ca.crt server.crt peer.crt client.crt", now().as_second()));

    // `control-plane boot` and `e2d pki gencerts` issue from a specification instead.
    fixture.issue(&ca, &leaves(), now() + days(300));
    fixture.issue(&ca, &leaves(), now());
    fixture.openssl(&format!("verify -attime {} -CAfile ca.crt server.crt peer.crt client.crt", now().as_second()));
}
