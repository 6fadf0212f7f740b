//! Tests issuing an etcd member's certificates: golden output, openssl verification, idempotence and crash safety.

use crate::fixture::{Fixture, days, hosts, leaves, member_pki, now};
use e2d_pki::issue::{self, Action, Verdict};
use e2d_pki::{Ca, Host, IfExists, KeyType, Leaf, Role, leaf};
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;

/// Damages the certificates in the first fixture. The second fixture has certificates from an unrelated CA.
type Damage = fn(&Fixture, &Fixture);

fn reasons(outcome: &issue::Outcome) -> Vec<String> {
    outcome.done.iter().map(ToString::to_string).collect()
}

/// Compares file names, modes, subjects, SANs and usages. The listing omits keys, serial numbers and fingerprints,
/// which are random.
#[test]
fn member_certificates_match_the_golden_file() {
    let fixture = Fixture::new();
    let ca = fixture.create_ca(KeyType::Rsa2048);
    fixture.issue(&ca, &leaf::etcd(&hosts(), KeyType::Rsa2048, Role::Operate), now());
    let listing = fixture.listing();
    let expected = include_str!("tree.golden");
    assert_eq!(listing, expected, "actual listing:\n{listing}");
}

#[test]
fn openssl_accepts_each_leaf_for_its_uses_and_no_other() {
    for key_type in [KeyType::Rsa2048, KeyType::EcdsaP256] {
        let fixture = Fixture::new();
        let ca = fixture.create_ca(key_type);
        fixture.issue(&ca, &leaf::etcd(&hosts(), key_type, Role::Operate), now());
        let verify = |at: Timestamp, options: &str| {
            let at = at.as_second();
            fixture.try_openssl(&format!("verify -x509_strict -attime {at} -CAfile ca.crt {options}"))
        };
        for (leaf, purpose, accepted) in [
            ("server", "sslserver", true),
            ("server", "sslclient", true),
            ("peer", "sslserver", true),
            ("peer", "sslclient", true),
            ("client", "sslclient", true),
            ("client", "sslserver", false),
        ] {
            let result = verify(now(), &format!("-purpose {purpose} {leaf}.crt"));
            assert_eq!(result.is_ok(), accepted, "{leaf} as {purpose}: {result:?}");
        }
        for host in ["etcd.example.com", "localhost"] {
            verify(now(), &format!("-verify_hostname {host} server.crt")).unwrap();
        }
        for address in ["127.0.0.1", "::1", "10.0.0.1", "fd00::1"] {
            verify(now(), &format!("-verify_ip {address} peer.crt")).unwrap();
        }
        verify(now(), "-verify_hostname example.com server.crt").unwrap_err();
        verify(now(), "-verify_ip 10.0.0.2 server.crt").unwrap_err();
        // Certificates are valid from an hour before issuance until a year after it. openssl excludes the last second.
        let hour = SignedDuration::from_hours(1);
        let second = SignedDuration::from_secs(1);
        verify(now() - hour, "client.crt").unwrap();
        assert!(verify(now() - hour - second, "client.crt").unwrap_err().contains("not yet valid"));
        verify(now() + days(365) - second, "client.crt").unwrap();
        assert!(verify(now() + days(365) + second, "client.crt").unwrap_err().contains("has expired"));
        for leaf in ["server", "peer", "client"] {
            let of = |what: &str| fixture.openssl(what);
            assert_eq!(of(&format!("x509 -in {leaf}.crt -noout -pubkey")), of(&format!("pkey -in {leaf}.key -pubout")));
            assert!(of(&format!("x509 -in {leaf}.crt -noout -text")).contains("Version: 3 (0x2)"));
        }
    }
}

#[test]
fn issuing_is_idempotent_until_a_third_of_the_lifetime_remains() {
    let (fixture, ca) = Fixture::with_ca();
    let first = fixture.issue(&ca, &leaves(), now());
    assert_eq!(first.done.len(), 3);
    let serials =
        || ["server", "peer", "client"].map(|leaf| fixture.openssl(&format!("x509 -in {leaf}.crt -noout -serial")));
    let written = serials();
    let due = first.plan.wake_at.unwrap();
    let third = (days(365) + SignedDuration::from_hours(1)) / 3;
    assert_eq!(due, now() + days(365) - third);
    assert_eq!(fixture.issue(&ca, &leaves(), due - SignedDuration::from_secs(1)).done, []);
    assert_eq!(serials(), written);
    let renewed = fixture.issue(&ca, &leaves(), due);
    assert_eq!(renewed.done.len(), 3);
    assert!(reasons(&renewed)[0].ends_with("(expires at 2027-11-22T12:00:00Z)"), "{:?}", reasons(&renewed));
    assert!(serials().iter().all(|serial| !written.contains(serial)));
}

#[test]
fn each_leaf_defect_is_detected_and_repaired() {
    let other_pki = member_pki();
    let one = |change: fn(Leaf) -> Leaf| leaves().into_iter().take(1).map(change).collect::<Vec<_>>();
    let same = one(|leaf| leaf);
    let no_damage: Damage = |_, _| {};
    let cases: Vec<(&str, Vec<Leaf>, Damage, SignedDuration)> = vec![
        ("server.crt is missing", same.clone(), |b, _| std::fs::remove_file(b.path("server.crt")).unwrap(), days(0)),
        ("server.key is missing", same.clone(), |b, _| std::fs::remove_file(b.path("server.key")).unwrap(), days(0)),
        ("server.key: not PEM", same.clone(), |b, _| drop(b.write("server.key", "x")), days(0)),
        (
            "server.crt: invalid PEM",
            same.clone(),
            |b, _| drop(b.write("server.crt", "-----BEGIN CERTIFICATE-----\n")),
            days(0),
        ),
        (
            "server.key: private key does not match",
            same.clone(),
            |b, s| drop(b.write("server.key", s.read("server.key"))),
            days(0),
        ),
        (
            "signed by a different CA, C=US",
            same.clone(),
            |b, s| {
                b.write("server.key", s.read("server.key"));
                b.write("server.crt", s.read("server.crt"));
            },
            days(0),
        ),
        ("SANs changed", one(|leaf| leaf.with_hosts(&BTreeSet::from([Host::Dns("new".into())]))), no_damage, days(0)),
        (
            "subject changed",
            one(|leaf| Leaf { subject: e2d_pki::Name::new("etcd server"), ..leaf }),
            no_damage,
            days(0),
        ),
        ("key usages changed", one(|leaf| Leaf { usage: e2d_pki::Usage::Server, ..leaf }), no_damage, days(0)),
        ("private key was world-accessible", same.clone(), |b, _| b.chmod("server.key", 0o644), days(0)),
        ("not valid before 2026-11-22T11:00:00Z", same.clone(), no_damage, days(-2)),
        ("expired at 2027-11-22T12:00:00Z", same.clone(), no_damage, days(400)),
    ];
    for (expected, desired, damage, later) in cases {
        let fixture = Fixture::new();
        // Create the CA in the past, so that it is still valid when a case moves the clock back.
        let files = fixture.ca_files();
        let created_at = now() - days(30);
        let ca = Ca::init(&files, &Ca::default_name(), KeyType::EcdsaP256, IfExists::Keep, None, created_at).unwrap().0;
        fixture.issue(&ca, &same, now());
        damage(&fixture, &other_pki);
        let outcome = fixture.issue(&ca, &desired, now() + later);
        let done = reasons(&outcome);
        assert!(done.len() == 1 && done[0].contains(expected), "expected one action for {expected:?}, got {done:?}");
        assert_eq!(fixture.issue(&ca, &desired, now() + later).done, [], "{expected}");
        fixture.openssl(&format!("verify -attime {} -CAfile ca.crt server.crt", (now() + later).as_second()));
        let mode = std::fs::metadata(fixture.path("server.key")).unwrap().permissions().mode() & 0o7777;
        assert_eq!(mode, 0o600);
    }
}

/// The Pulumi module's scripts issued every client certificate as X.509 version 1.
#[test]
fn a_version_1_certificate_is_replaced() {
    let (fixture, ca) = Fixture::with_ca();
    fixture
        .openssl("req -new -newkey rsa:2048 -nodes -keyout client.key -subj /O=e2d:operate/CN=client -out client.csr");
    fixture.openssl("x509 -req -in client.csr -CA ca.crt -CAkey ca.key -set_serial 7 -days 365 -out client.crt");
    assert!(fixture.openssl("x509 -in client.crt -noout -text").contains("Version: 1 (0x0)"));
    let desired: Vec<_> = leaves().into_iter().filter(|leaf| leaf.stem == "client").collect();
    let outcome = fixture.issue(&ca, &desired, now());
    let [done] = &reasons(&outcome)[..] else { panic!("{:?}", outcome.plan) };
    assert!(done.ends_with("(not X.509 version 3)"), "{done}");
    assert!(fixture.openssl("x509 -in client.crt -noout -text").contains("Version: 3 (0x2)"));
}

#[test]
fn unreadable_files_are_not_replaced() {
    let (fixture, ca) = Fixture::with_ca();
    std::fs::create_dir(fixture.path("server.crt")).unwrap();
    fixture.write("server.key", "something that an operator put there");
    let outcome = fixture.issue(&ca, &leaves()[..1], now());
    assert_eq!(outcome.done, []);
    assert!(
        matches!(&outcome.plan.report[0].1, Verdict::Unknown(why) if why.ends_with("server.crt is not a regular file"))
    );
    assert_eq!(fixture.read("server.key"), "something that an operator put there");
}

#[test]
fn leaf_never_outlives_its_ca() {
    let (fixture, ca) = Fixture::with_ca();
    let end = ca.certificate().validity.not_after;
    let late = end - days(100);
    let outcome = fixture.issue(&ca, &leaves(), late);
    assert!(
        outcome.done.iter().all(|action| matches!(action, Action::Issue { validity, .. } if validity.not_after == end))
    );
    // Renewal could not extend the expiry, so the certificates are not reissued on every run.
    let last_day = fixture.issue(&ca, &leaves(), end - days(1));
    assert_eq!(last_day.done, []);
    assert!(last_day.plan.report.iter().all(|(_, verdict)| *verdict == Verdict::AuthorityEnds(end)));
    let after = fixture.issue(&ca, &leaves(), end + days(1));
    assert_eq!(after.done, []);
    assert!(after.plan.report.iter().all(|(_, verdict)| matches!(verdict, Verdict::AuthorityInvalid(_))));
}
