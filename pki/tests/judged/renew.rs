//! Tests renewal of the certificates found in a directory.

use crate::openssl::{Bench, days, leaves, now};
use e2d_pki::renew::{self, Issuer, State};
use e2d_pki::{Authority, Certificate, Existing, KeyType, Leaf};
use jiff::{SignedDuration, Timestamp};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};

fn renew_all(bench: &Bench, now: Timestamp) -> Vec<(String, State)> {
    let found = renew::find(std::slice::from_ref(&bench.folder));
    assert!(found.unusable.is_empty(), "{:?}", found.unusable);
    let states = renew::run(&found.leaves, &found.issuers, now);
    states.into_iter().map(|(path, state)| (path.file_name().unwrap().to_owned(), state)).collect()
}

fn renewed(states: &[(String, State)]) -> Vec<&str> {
    let is_new = |state: &State| matches!(state, State::Seen(outcome) if !outcome.done.is_empty());
    states.iter().filter(|(_, state)| is_new(state)).map(|(name, _)| name.as_str()).collect()
}

/// A due certificate is reissued with the same fields and key, so a reader that opens the two files separately never
/// sees a mismatch. A world-readable key is replaced.
#[test]
fn renewal_preserves_certificate_fields_and_key() {
    let bench = Bench::new();
    let authority = bench.authority(KeyType::EcdsaP256);
    bench.issue(&authority, &leaves(), now());
    // Some server certificate files include the chain to the root.
    bench.put("server.crt", format!("{}{}", bench.text("server.crt"), authority.certificate_pem()));
    bench.mode("peer.key", 0o640);
    bench.mode("client.key", 0o644);
    for name in ["peer.key", "client.key"] {
        chown(bench.path(name), Some(12), Some(34)).unwrap();
    }
    let said = |name: &str| {
        bench.openssl(&format!("x509 -in {name}.crt -noout -subject -ext subjectAltName,extendedKeyUsage"))
    };
    let before = ["server", "peer", "client"].map(|name| (said(name), bench.text(&format!("{name}.key"))));

    assert_eq!(renewed(&renew_all(&bench, now() + days(200))), ["client.crt"]);
    assert_eq!(renewed(&renew_all(&bench, now() + days(250))), ["peer.crt", "server.crt"]);
    for (name, (text, key)) in ["server", "peer", "client"].into_iter().zip(before) {
        assert_eq!(said(name), text);
        assert_eq!(bench.text(&format!("{name}.key")) == key, name != "client");
        bench.openssl(&format!("verify -attime {} -CAfile ca.crt {name}.crt", (now() + days(560)).as_second()));
    }
    assert!(bench.text("server.crt").ends_with(&authority.certificate_pem()));
    for (name, mode) in [("peer.key", 0o640), ("client.key", 0o600)] {
        let key = std::fs::metadata(bench.path(name)).unwrap();
        assert_eq!((key.uid(), key.gid(), key.permissions().mode() & 0o777), (12, 34, mode));
    }
}

/// S13: on any day of the year, the clock can jump ahead by a month without a certificate expiring.
#[test]
fn certificates_always_have_a_month_of_validity_left() {
    let bench = Bench::new();
    let authority = bench.authority(KeyType::EcdsaP256);
    bench.issue(&authority, &leaves(), now());
    for today in (0..400).map(|day| now() + days(day)) {
        renew_all(&bench, today);
        for path in renew::find(std::slice::from_ref(&bench.folder)).leaves {
            let certificate = Certificate::parse(CertificateDer::from_pem_file(&path).unwrap()).unwrap();
            assert!(certificate.validity.not_after > today + days(31), "{path} on {today}");
        }
    }
}

/// A certificate from another CA is skipped, even if that CA has the same name.
#[test]
fn certificates_from_other_cas_are_skipped() {
    let (bench, stranger) = (Bench::new(), Bench::new());
    bench.authority(KeyType::EcdsaP256);
    let other = stranger.authority(KeyType::EcdsaP256);
    stranger.issue(&other, &leaves(), now());
    for name in ["server.crt", "server.key"] {
        bench.put(name, stranger.text(name));
    }
    let states = renew_all(&bench, now() + days(364));
    assert!(
        matches!(&states[..], [(_, State::Left { why, .. })] if why.starts_with("no CA key found for issuer")),
        "{states:?}"
    );
    assert_eq!(bench.text("server.key"), stranger.text("server.key"));

    // A short-lived certificate is reported as due only in the last tenth of its lifetime.
    let short: Vec<_> = leaves().into_iter().map(|leaf| Leaf { life: days(10), ..leaf }).collect();
    let brief = Bench::new();
    brief.issue(&brief.authority(KeyType::EcdsaP256), &short, now());
    for name in ["server.crt", "server.key"] {
        bench.put(name, brief.text(name));
    }
    for (hours, expected) in [(1, false), (9 * 24 - 1, false), (9 * 24 + 1, true)] {
        let states = renew_all(&bench, now() + SignedDuration::from_hours(hours));
        assert!(matches!(&states[..], [(_, State::Left { is_due, .. })] if *is_due == expected), "{hours}: {states:?}");
    }
}

/// A certificate with unsupported fields or an encrypted key is skipped, and is reported as due when it nears expiry.
#[test]
fn certificates_that_cannot_be_reissued_are_skipped() {
    let bench = Bench::new();
    let authority = bench.authority(KeyType::EcdsaP256);
    bench.issue(&authority, &leaves(), now());
    bench.openssl("pkcs8 -topk8 -in peer.key -out locked -passout pass:x");
    bench.put("peer.key", bench.text("locked"));
    bench.openssl("req -new -key server.key -subj /CN=mail -out request");
    bench.put("mail.key", bench.text("server.key"));
    bench.put("extensions", "extendedKeyUsage=clientAuth,emailProtection");
    bench.openssl(
        "x509 -req -in request -CA ca.crt -CAkey ca.key -set_serial 7 -days 3650 -extfile extensions -out mail.crt",
    );
    let before = ["peer.key", "mail.crt"].map(|name| bench.text(name));
    let today = Timestamp::now().max(now());
    for (name, state) in renew_all(&bench, today) {
        let is_left = match &state {
            State::Left { is_due, .. } => !is_due && ["mail.crt", "peer.crt"].contains(&name.as_str()),
            State::Seen(outcome) => outcome.done.is_empty() && ["client.crt", "server.crt"].contains(&name.as_str()),
            State::Failed(_) => false,
        };
        assert!(is_left, "{name}: {state:?}");
    }
    assert_eq!(["peer.key", "mail.crt"].map(|name| bench.text(name)), before);
    let late = renew_all(&bench, today + days(3640));
    assert!(late.iter().any(|(_, state)| matches!(state, State::Left { is_due: true, .. })), "{late:?}");
}

/// During a rotation, the bundle has both CAs, and leaves are reissued by the one whose key is installed.
#[test]
fn leaves_are_reissued_by_the_new_ca_after_rotation() {
    let bench = Bench::new();
    let former = bench.authority(KeyType::EcdsaP256);
    bench.issue(&former, &leaves(), now());
    let files = bench.authority_files();
    let (next, _) =
        Authority::init(&files, &Authority::default_name(), KeyType::EcdsaP256, Existing::Replace, None, now())
            .unwrap();
    bench.put("ca.crt", format!("{}{}", next.certificate_pem(), former.certificate_pem()));
    Issuer::load(&files).unwrap();
    assert_eq!(renewed(&renew_all(&bench, now())).len(), 3);
    bench.put("next.crt", next.certificate_pem());
    bench.openssl(&format!("verify -attime {} -CAfile next.crt server.crt", now().as_second()));
    assert_eq!(renewed(&renew_all(&bench, now())), Vec::<&str>::new());
}

/// Certificates that were renewed while the clock was ahead.
#[test]
fn certificates_that_are_not_yet_valid_are_reissued() {
    let bench = Bench::new();
    let authority = bench.authority(KeyType::EcdsaP256);
    bench.issue(&authority, &leaves(), now() + days(300));
    let without_ca = renew::run(&[bench.path("server.crt")], &[], now());
    assert!(
        matches!(&without_ca[0].1, State::Left { why, is_due: true } if why.starts_with("not valid before")),
        "{without_ca:?}"
    );
    assert_eq!(renewed(&renew_all(&bench, now())), ["client.crt", "peer.crt", "server.crt"]);
    bench.openssl(&format!("verify -attime {} -CAfile ca.crt server.crt peer.crt client.crt", now().as_second()));

    // `control-plane boot` and `e2d pki gencerts` issue from a specification instead.
    bench.issue(&authority, &leaves(), now() + days(300));
    bench.issue(&authority, &leaves(), now());
    bench.openssl(&format!("verify -attime {} -CAfile ca.crt server.crt peer.crt client.crt", now().as_second()));
}
