//! Tests `inspect` on valid and invalid files.

use crate::fixture::{Fixture, days, hosts, leaves, member_pki, now};
use camino::Utf8PathBuf;
use e2d_pki::inspect::{self, Content, PrivateKeyFile, Verdict, inspect};
use e2d_pki::{Ca, Exposure, KeyType, Name};

fn inspect_dir(fixture: &Fixture) -> inspect::Inspection {
    inspect(std::slice::from_ref(&fixture.dir), now())
}

/// Returns the verdict and key status of the first certificate in the named file.
fn verdict(inspection: &inspect::Inspection, name: &str) -> (Verdict, PrivateKeyFile) {
    let file = inspection.files.iter().find(|file| file.path.file_name() == Some(name)).unwrap();
    match &file.content {
        Content::Certificates { certificates } => {
            (certificates[0].verdict.clone(), certificates[0].private_key.clone())
        }
        other => panic!("{name}: {other:?}"),
    }
}

#[test]
fn valid_files_render_as_blocks_table_and_json() {
    let fixture = member_pki();
    let inspection = inspect_dir(&fixture);
    let names: Vec<_> = inspection.files.iter().filter_map(|file| file.path.file_name()).collect();
    assert_eq!(
        names,
        ["ca.crt", "ca.key", "client.crt", "client.key", "peer.crt", "peer.key", "server.crt", "server.key"]
    );
    assert_eq!(verdict(&inspection, "ca.crt"), (Verdict::Authority, PrivateKeyFile::Found(fixture.path("ca.key"))));
    for leaf in ["client", "peer", "server"] {
        let expected =
            (Verdict::Trusted(fixture.path("ca.crt")), PrivateKeyFile::Found(fixture.path(&format!("{leaf}.key"))));
        assert_eq!(verdict(&inspection, &format!("{leaf}.crt")), expected);
    }
    assert!(inspection.files.iter().all(|file| file.exposure.is_none()));

    let blocks = inspect::blocks(&inspection, now()).replace(&format!("{}/", fixture.dir), "");
    let key = "\n\nca.key\n  KIND        private key\n  MODE        0600\n  VERDICT     matches ca.crt\n\n";
    assert!(blocks.contains(key) && blocks.lines().all(|line| line.len() <= 120), "{blocks}");

    let table = inspect::table(&inspection, now()).replace(&format!("{}/", fixture.dir), "");
    let lines: Vec<Vec<&str>> =
        table.lines().map(|line| line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect()).collect();
    assert_eq!(lines[0][..3], ["FILE", "KIND", "SUBJECT"]);
    let fingerprint = fixture.openssl("x509 -in server.crt -noout -fingerprint -sha256");
    let fingerprint = fingerprint.trim().split_once('=').unwrap().1.replace(':', "").to_lowercase();
    let serial = fixture.openssl("x509 -in server.crt -noout -serial").trim().replace("serial=", "").to_lowercase();
    assert_eq!(
        lines[7],
        [
            "server.crt",
            "certificate",
            "O=etcd, CN=etcd server",
            "C=US, ST=MA, L=Boston, O=Critical Stack, CN=e2d-ca",
            "etcd.example.com,localhost,10.0.0.1,127.0.0.1,::1,fd00::1",
            "server,client",
            "2026-11-22T11:00:00Z",
            "2027-11-22T12:00:00Z",
            &serial,
            &fingerprint[..16],
            "ECDSA P-256 in server.key",
            "0644",
            "trusted by ca.crt, 365 days left",
        ]
    );
    assert_eq!(
        lines[8],
        ["server.key", "private key", "-", "-", "-", "-", "-", "-", "-", "-", "-", "0600", "matches server.crt"]
    );

    let json: serde_json::Value = serde_json::from_str(&inspect::json(&inspection)).unwrap();
    assert_eq!(json["format"], 1);
    let server = &json["files"][6];
    assert_eq!(server["content"]["kind"], "certificates");
    let certificate = &server["content"]["certificates"][0];
    assert_eq!(certificate["fingerprint_sha256"], fingerprint);
    assert_eq!(certificate["verdict"]["state"], "trusted");
    assert_eq!(certificate["not_after"], "2027-11-22T12:00:00Z");
    assert_eq!(certificate["extended_usages"], serde_json::json!(["server-auth", "client-auth"]));
    assert_eq!(certificate["private_key"]["state"], "found");
}

#[test]
fn invalid_files_are_reported_without_aborting() {
    let fixture = member_pki();
    let other_pki = member_pki();
    let path = |name| fixture.path(name);
    fixture.write("swapped.crt", fixture.read("server.crt"));
    std::fs::remove_file(path("server.crt")).unwrap();
    fixture.write("client.key", other_pki.read("client.key"));
    fixture.write("stranger.crt", other_pki.read("peer.crt"));
    fixture.write("orphan.crt", {
        let other = Fixture::new();
        let ca = Ca::create(&Name::new("elsewhere"), KeyType::EcdsaP256, now()).unwrap();
        other.issue(&ca, &leaves(), now());
        other.read("peer.crt")
    });
    fixture.write("noise.pem", [0xff; 64]);
    fixture.write("empty.crt", "");
    fixture.write("torn.crt", "-----BEGIN CERTIFICATE-----\nAAAA");
    fixture.write("ignored.txt", "not looked at");
    fixture.openssl("pkcs8 -topk8 -in peer.key -out locked.key -passout pass:x");
    fixture.chmod("peer.key", 0o644);
    fixture.chmod("ca.key", 0o640);
    std::fs::create_dir(path("deep")).unwrap();
    fixture.write("deep/one.crt", fixture.read("peer.crt"));
    let mut paths = vec![fixture.dir.clone(), Utf8PathBuf::from("/nowhere.crt"), path("ignored.txt")];
    paths.push("/dev/zero".into());
    let inspection = inspect(&paths, now());

    let file = |name: &str| inspection.files.iter().find(|file| file.path.as_str().ends_with(name)).unwrap();
    let why = |name: &str| match &file(name).content {
        Content::Unknown { why } | Content::UnusableKey { why } => why.replace(&format!("{}/", fixture.dir), ""),
        other => panic!("{name}: {other:?}"),
    };
    assert_eq!(why("noise.pem"), "not PEM: no -----BEGIN line found");
    assert_eq!(why("empty.crt"), "not PEM: no -----BEGIN line found");
    assert_eq!(why("torn.crt"), "invalid PEM: a block has no END line or is not base64");
    assert_eq!(why("ignored.txt"), "not PEM: no -----BEGIN line found");
    assert_eq!(why("/nowhere.crt"), "/nowhere.crt does not exist");
    assert_eq!(why("/dev/zero"), "/dev/zero is not a regular file");
    assert!(why("locked.key").starts_with("private key is encrypted"));
    assert_eq!(verdict(&inspection, "swapped.crt").1, PrivateKeyFile::Found(path("server.key")));
    assert_eq!(verdict(&inspection, "client.crt").1, PrivateKeyFile::Another(path("client.key")));
    assert_eq!(verdict(&inspection, "one.crt").0, Verdict::Trusted(path("ca.crt")));
    // The issuer has the CA's name but a different key, as after running Go e2d's `pki init` twice.
    assert!(matches!(verdict(&inspection, "stranger.crt").0, Verdict::Refused(_)));
    assert_eq!(verdict(&inspection, "orphan.crt").0, Verdict::AuthorityAbsent);
    assert_eq!((file("peer.key").exposure, file("ca.key").exposure), (Some(Exposure::World), Some(Exposure::Group)));
    let table = inspect::table(&inspection, now());
    assert!(
        table.contains("0644 WORLD") && table.contains("0640 group") && table.contains(", MISMATCH with client.key"),
        "{table}"
    );
    serde_json::from_str::<serde_json::Value>(&inspect::json(&inspection)).unwrap();
}

#[test]
fn verdict_reflects_validity_period_and_version() {
    let fixture = member_pki();
    let at = |now| verdict(&inspect(std::slice::from_ref(&fixture.dir), now), "server.crt").0;
    assert_eq!(at(now() - days(1)), Verdict::NotYetValid);
    assert_eq!(at(now() + days(366)), Verdict::Expired);
    fixture.openssl("req -new -key client.key -subj /CN=one -out one.csr");
    fixture.openssl("x509 -req -in one.csr -CA ca.crt -CAkey ca.key -set_serial 7 -days 3650 -out one.crt");
    let today = jiff::Timestamp::now();
    let inspection = inspect(std::slice::from_ref(&fixture.dir), today.max(now()));
    assert_eq!(
        verdict(&inspection, "one.crt").0,
        Verdict::Refused("X.509 version 1: strict verifiers require version 3".into())
    );
}

#[test]
fn the_files_of_a_ca_rotation_show_no_mismatch() {
    let (old, new) = (member_pki(), member_pki());
    let bundle = [&old, &new].map(|fixture| std::fs::read_to_string(fixture.path("ca.crt")).unwrap());
    new.write("ca.crt", bundle.concat());
    new.write("gossip.key", new.openssl("rand -base64 32"));

    let table = inspect::table(&inspect_dir(&new), now());

    for wrong in ["MISMATCH", "no matching certificate", "not PEM"] {
        assert!(!table.contains(wrong), "{table}");
    }
}

/// Certificate fields are untrusted input.
#[test]
fn terminal_control_characters_are_escaped() {
    let fixture = Fixture::new();
    fixture.openssl("ecparam -name prime256v1 -genkey -noout -out ca.key");
    fixture.write("c", "[req]\ndistinguished_name=n\nprompt=no\nstring_mask=utf8only\n[n]\nCN=a\u{1b}[2J\n");
    fixture.openssl("req -x509 -new -key ca.key -config c -days 9 -out ca.crt");
    let table = inspect::table(&inspect_dir(&fixture), now());
    assert!(table.contains(r"CN=a\u{1b}[2J") && !table.contains('\u{1b}'), "{table}");
}

/// Valid files have no problems, and each problem is reported once.
#[test]
fn problems_lists_each_defect_once() {
    let fixture = member_pki();
    let hosts = hosts();
    let reported = |hosts, now| -> Vec<String> {
        let inspection = inspect(std::slice::from_ref(&fixture.dir), now);
        let problems = inspect::problems(&inspection, hosts, now).into_iter();
        problems.map(|one| format!("{} {}", one.path.file_name().unwrap(), one.what)).collect()
    };
    assert_eq!(reported(&hosts, now()), Vec::<String>::new());
    assert_eq!(reported(&hosts, now() + days(260)), Vec::<String>::new());
    let overdue = "trusted by ca.crt, 90 days left";
    assert_eq!(
        reported(&hosts, now() + days(275)),
        ["client", "peer", "server"].map(|name| format!("{name}.crt {overdue}"))
    );

    let elsewhere = ["10.0.0.2".parse().unwrap()].into();
    assert_eq!(reported(&elsewhere, now()), ["peer", "server"].map(|name| format!("{name}.crt no SAN for 10.0.0.2")));
    fixture.chmod("server.key", 0o640);
    fixture.write("peer.crt", "no certificate");
    std::fs::remove_file(fixture.path("client.key")).unwrap();
    fixture.write("ca.pem", "a text that is called like a certificate");
    assert_eq!(
        reported(&hosts, now()),
        [
            "client.crt private key not found",
            "peer.crt not PEM: no -----BEGIN line found",
            "server.key private key is group-accessible",
        ]
    );
}
