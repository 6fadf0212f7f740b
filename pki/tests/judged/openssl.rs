//! Test fixture: a temporary directory, an openssl runner and sample certificates.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::{Authority, AuthorityFiles, Existing, Host, KeyType, Leaf, Role, issue, leaf};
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
pub(crate) struct Bench {
    _guard: tempfile::TempDir,
    pub(crate) folder: Utf8PathBuf,
}

impl Bench {
    pub(crate) fn new() -> Self {
        let guard = tempfile::tempdir().unwrap();
        let folder = Utf8PathBuf::try_from(guard.path().to_path_buf()).unwrap();
        Self { _guard: guard, folder }
    }

    pub(crate) fn path(&self, name: &str) -> Utf8PathBuf {
        self.folder.join(name)
    }

    pub(crate) fn text(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    pub(crate) fn put(&self, name: &str, text: impl AsRef<[u8]>) -> Utf8PathBuf {
        let path = self.path(name);
        std::fs::write(&path, text).unwrap();
        self.mode(name, 0o600);
        path
    }

    pub(crate) fn mode(&self, name: &str, mode: u32) {
        std::fs::set_permissions(self.path(name), std::fs::Permissions::from_mode(mode)).unwrap();
    }

    /// Runs openssl in this directory. On failure, returns its stdout and stderr.
    pub(crate) fn try_openssl(&self, arguments: &str) -> Result<String, String> {
        let arguments = arguments.split(' ').filter(|argument| !argument.is_empty());
        let output = Command::new("openssl").args(arguments).current_dir(&self.folder).output().unwrap();
        let said = String::from_utf8_lossy(&output.stdout).into_owned();
        if output.status.success() { Ok(said) } else { Err(said + &String::from_utf8_lossy(&output.stderr)) }
    }

    pub(crate) fn openssl(&self, arguments: &str) -> String {
        self.try_openssl(arguments).unwrap_or_else(|said| panic!("openssl {arguments}: {said}"))
    }

    /// Lists all files in sorted order, with their modes and openssl's description of each certificate. Omits fields
    /// that differ between runs.
    pub(crate) fn listing(&self) -> String {
        let mut listing = String::new();
        for name in files(&self.folder, "") {
            let mode = std::fs::metadata(self.path(&name)).unwrap().permissions().mode() & 0o7777;
            let head = self.text(&name).lines().next().unwrap().replace('-', "").replace("BEGIN ", "");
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

    pub(crate) fn authority_files(&self) -> AuthorityFiles {
        AuthorityFiles { certificate: self.path("ca.crt"), key: self.path("ca.key") }
    }

    /// Creates a CA in `ca.crt` and `ca.key`.
    pub(crate) fn authority(&self, key_type: KeyType) -> Authority {
        Authority::init(&self.authority_files(), &Authority::default_name(), key_type, Existing::Keep, None, now())
            .unwrap()
            .0
    }

    /// Issues certificates into this directory.
    pub(crate) fn issue(&self, authority: &Authority, wanted: &[Leaf], now: Timestamp) -> issue::Outcome {
        issue::run(&self.folder, wanted, authority, None, now).unwrap()
    }
}

/// Returns the sorted relative paths of all files in a directory and its subdirectories.
fn files(folder: &Utf8Path, prefix: &str) -> Vec<String> {
    let mut found = Vec::new();
    for entry in folder.read_dir_utf8().unwrap().map(Result::unwrap) {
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
    Host::list("etcd.example.com,10.0.0.1,fd00::1,10.0.0.1").unwrap()
}

/// Returns an etcd member's certificate specifications, with ECDSA keys because they are fast to generate.
pub(crate) fn leaves() -> Vec<Leaf> {
    leaf::etcd(&hosts(), KeyType::EcdsaP256, Role::Operate)
}
