//! Test fixture: a temporary directory, an openssl runner and sample certificates.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::{Ca, CaFiles, Host, IdentityFiles, IfExists, KeyType, Leaf, Role, issue, leaf};
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

/// Returns the fixed time that tests use by default.
pub(crate) fn now() -> Timestamp {
    "2026-11-22T12:00:00Z".parse().unwrap()
}

pub(crate) fn days(days: i64) -> SignedDuration {
    SignedDuration::from_hours(24 * days)
}

/// A temporary directory that is deleted on drop.
pub(crate) struct Fixture {
    _guard: tempfile::TempDir,
    pub(crate) dir: Utf8PathBuf,
}

impl Fixture {
    pub(crate) fn new() -> Self {
        let guard = tempfile::tempdir().unwrap();
        let dir = Utf8PathBuf::try_from(guard.path().to_path_buf()).unwrap();
        Self { _guard: guard, dir }
    }

    /// Returns a directory with an ECDSA CA, and the CA.
    pub(crate) fn with_ca() -> (Self, Ca) {
        let fixture = Self::new();
        let ca = fixture.create_ca(KeyType::EcdsaP256);
        (fixture, ca)
    }

    /// Like [`Self::with_ca`], with an etcd member's certificates too.
    pub(crate) fn with_leaves() -> (Self, Ca) {
        let (fixture, ca) = Self::with_ca();
        fixture.issue(&ca, &leaves(), now());
        (fixture, ca)
    }

    pub(crate) fn path(&self, name: &str) -> Utf8PathBuf {
        self.dir.join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    pub(crate) fn write(&self, name: &str, text: impl AsRef<[u8]>) -> Utf8PathBuf {
        let path = self.path(name);
        std::fs::write(&path, text).unwrap();
        self.chmod(name, 0o600);
        path
    }

    pub(crate) fn chmod(&self, name: &str, mode: u32) {
        std::fs::set_permissions(self.path(name), std::fs::Permissions::from_mode(mode)).unwrap();
    }

    /// Runs openssl in this directory. On failure, returns its stdout and stderr.
    pub(crate) fn try_openssl(&self, arguments: &str) -> Result<String, String> {
        let arguments = arguments.split(' ').filter(|argument| !argument.is_empty());
        let output = Command::new("openssl").args(arguments).current_dir(&self.dir).output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
        if output.status.success() { Ok(stdout) } else { Err(stdout + &String::from_utf8_lossy(&output.stderr)) }
    }

    pub(crate) fn openssl(&self, arguments: &str) -> String {
        self.try_openssl(arguments).unwrap_or_else(|output| panic!("openssl {arguments}: {output}"))
    }

    /// Lists all files in sorted order, with their modes and openssl's description of each certificate. Omits fields
    /// that differ between runs.
    pub(crate) fn listing(&self) -> String {
        let mut listing = String::new();
        for name in files(&self.dir, "") {
            let mode = std::fs::metadata(self.path(&name)).unwrap().permissions().mode() & 0o7777;
            let head = self.read(&name).lines().next().unwrap().replace('-', "").replace("BEGIN ", "");
            listing = format!("{listing}{name} {mode:04o} {head}\n");
            if head == "CERTIFICATE" {
                let fields = "-subject -issuer -dates -ext subjectAltName,extendedKeyUsage,keyUsage,basicConstraints";
                let text = self.openssl(&format!("x509 -noout -in {name} {fields}"));
                for line in text.lines().map(str::trim_end).filter(|line| !line.is_empty()) {
                    listing = format!("{listing}    {line}\n");
                }
            }
        }
        listing
    }

    pub(crate) fn ca_files(&self) -> CaFiles {
        CaFiles { certificate: self.path("ca.crt"), key: self.path("ca.key") }
    }

    pub(crate) fn identity_files(&self, stem: &str) -> IdentityFiles {
        let [certificate, key] = ["crt", "key"].map(|extension| self.path(&format!("{stem}.{extension}")));
        IdentityFiles { certificate, key, authorities: vec![self.path("ca.crt")] }
    }

    /// Creates a CA in `ca.crt` and `ca.key`.
    pub(crate) fn create_ca(&self, key_type: KeyType) -> Ca {
        Ca::init(&self.ca_files(), &Ca::default_name(), key_type, IfExists::Keep, None, now()).unwrap().0
    }

    pub(crate) fn issue(&self, ca: &Ca, desired: &[Leaf], now: Timestamp) -> issue::Outcome {
        issue::run(&self.dir, desired, ca, None, now).unwrap()
    }
}

/// Returns the sorted relative paths of all files in a directory and its subdirectories.
fn files(dir: &Utf8Path, prefix: &str) -> Vec<String> {
    let mut found = Vec::new();
    for entry in dir.read_dir_utf8().unwrap().map(Result::unwrap) {
        let name = format!("{prefix}{}", entry.file_name());
        if entry.path().is_dir() {
            found.extend(files(entry.path(), &format!("{name}/")));
        } else {
            found.push(name);
        }
    }
    found.sort();
    found
}

pub(crate) fn hosts() -> BTreeSet<Host> {
    Host::parse_list("etcd.example.com,10.0.0.1,fd00::1,10.0.0.1").unwrap()
}

/// Returns an etcd member's certificate specifications, with ECDSA keys because they are fast to generate.
pub(crate) fn leaves() -> Vec<Leaf> {
    leaf::etcd(&hosts(), KeyType::EcdsaP256, Role::Operate)
}

/// Returns a directory with a CA and an etcd member's certificates.
pub(crate) fn member_pki() -> Fixture {
    Fixture::with_leaves().0
}
