//! Tests that no private key or secret appears in `Debug`, `Display` or errors (S19).

use crate::fixture::{Fixture, leaves, now};
use e2d_pki::inspect::{self, inspect};
use e2d_pki::tls::{LiveIdentity, client_config, server_config};
use e2d_pki::{
    Ca, CaFiles, GossipSecret, GossipSecrets, Identity, IdentityFiles, KeyType, PrivateKey, SecretSource, Throwaway,
    issue,
};
use std::fmt::{Debug, Display};
use std::sync::Arc;

/// Collects formatted output, and the secrets that must not appear in it.
#[derive(Default)]
struct LeakDetector {
    texts: Vec<String>,
    secrets: Vec<String>,
}

impl LeakDetector {
    fn debug(&mut self, value: &dyn Debug) {
        self.texts.extend([format!("{value:?}"), format!("{value:#?}")]);
    }

    fn error<E: std::error::Error>(&mut self, error: &E) {
        self.debug(error);
        self.texts.push(e2d_support::error::chain(error));
    }

    fn display(&mut self, value: &dyn Display) {
        self.texts.push(value.to_string());
    }

    /// Registers a secret in each form that could leak: its lines of text, such as PEM, and its 8-byte chunks in
    /// `Debug` and hex format.
    fn secret(&mut self, bytes: &[u8]) {
        let text = String::from_utf8_lossy(bytes);
        self.secrets
            .extend(text.lines().filter(|line| line.len() > 20 && !line.starts_with("-----")).map(str::to_owned));
        for window in bytes.chunks(8).filter(|window| window.len() == 8) {
            self.secrets.push(format!("{window:?}").trim_matches(['[', ']']).to_owned());
            self.secrets.push(hex::encode(window));
        }
    }

    fn check(&self) {
        assert!(self.texts.len() > 20 && self.secrets.len() > 20);
        for secret in &self.secrets {
            for text in &self.texts {
                let flat: String = text.split_whitespace().collect::<Vec<_>>().join(" ");
                assert!(!flat.contains(secret.as_str()), "secret {secret} leaked in {flat}");
            }
        }
    }
}

#[test]
fn secrets_never_appear_in_output_or_errors() {
    for key_type in [KeyType::Rsa2048, KeyType::EcdsaP256] {
        let mut detector = LeakDetector::default();
        let fixture = Fixture::new();
        let ca = fixture.create_ca(key_type);
        let desired: Vec<_> = leaves().into_iter().map(|leaf| e2d_pki::Leaf { key_type, ..leaf }).collect();
        detector.debug(&ca);
        let outcome = fixture.issue(&ca, &desired[..1], now());
        detector.debug(&outcome);
        outcome.done.iter().for_each(|action| detector.display(action));
        for name in ["ca.key", "server.key"] {
            detector.secret(fixture.read(name).as_bytes());
            detector.secret(&fixture.openssl_der(name));
            detector.debug(&PrivateKey::from_pem(fixture.read(name).as_bytes()).unwrap());
        }

        let files = fixture.identity_files("server");
        let live = LiveIdentity::new(Identity::load(&files, now()).unwrap());
        let clock = || Arc::new(rustls::time_provider::DefaultTimeProvider);
        detector.debug(&live);
        detector.debug(&live.current());
        detector.debug(&server_config(&live, clock()).unwrap());
        detector.debug(&client_config(&live, clock()).unwrap());

        let throwaway = Throwaway::generate(now()).unwrap();
        detector.debug(&throwaway);
        detector.secret(throwaway.key.as_bytes());

        fixture.openssl("rand -out gossip -base64 32");
        fixture.chmod("gossip", 0o600);
        let sources =
            [SecretSource::KeyFile(fixture.path("gossip")), SecretSource::AuthorityKey(fixture.path("ca.key"))];
        let secrets = GossipSecrets::load(&sources[0], Some(&sources[1])).unwrap();
        detector.debug(&secrets);
        detector.secret(secrets.current.expose());
        detector.secret(secrets.former.unwrap().expose());
        detector.secret(fixture.read("gossip").as_bytes());

        let inspection = inspect(std::slice::from_ref(&fixture.dir), now());
        detector.debug(&inspection);
        detector.display(&inspect::table(&inspection, now()));
        detector.display(&inspect::json(&inspection));

        // Error paths: a key given where something else is expected, and malformed keys.
        let key = fixture.read("server.key");
        let swapped = IdentityFiles { certificate: fixture.path("server.key"), ..files.clone() };
        detector.error(&Identity::load(&swapped, now()).unwrap_err());
        let first = key.lines().nth(1).unwrap();
        fixture.write("torn.key", key.replacen(first, &first[..first.len() - 1], 1));
        fixture.write("cut.key", key.replace("-----END", "-----AND"));
        fixture.write("begin.key", key.replace('\n', "").replace("KEY-----", "KEY----"));
        fixture.write("twice.key", key.repeat(2));
        for name in ["torn.key", "cut.key", "begin.key", "twice.key"] {
            detector.error(
                &Identity::load(&IdentityFiles { key: fixture.path(name), ..files.clone() }, now()).unwrap_err(),
            );
            detector.error(&Ca::load(&CaFiles { key: fixture.path(name), ..fixture.ca_files() }).unwrap_err());
            detector.error(&GossipSecret::load(&SecretSource::AuthorityKey(fixture.path(name))).unwrap_err());
            detector.error(&GossipSecret::load(&SecretSource::KeyFile(fixture.path(name))).unwrap_err());
        }
        fixture.write("server.key", key.replacen(first, &first[..first.len() - 1], 1));
        let observed = issue::observe(&fixture.dir, &desired, ca.certificate());
        detector.debug(&observed);
        detector.debug(&issue::plan(&desired, &observed, ca.certificate(), now()));
        detector.check();
    }
}

impl Fixture {
    fn openssl_der(&self, name: &str) -> Vec<u8> {
        self.openssl(&format!("pkey -in {name} -outform DER -out der"));
        std::fs::read(self.path("der")).unwrap()
    }
}
