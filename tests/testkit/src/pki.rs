//! Creates a CA and certificates with `e2d pki`.

use crate::{Parts, run_command, without_e2d_variables};
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use std::fmt::Display;
use std::process::Command;

/// A directory with `ca.crt` and `ca.key`, and a subdirectory for each set of certificates.
#[derive(Debug)]
pub struct PkiDir(pub Utf8PathBuf);

impl PkiDir {
    /// Creates the directory and a CA in it. An existing `ca.key` is reused.
    pub fn new(dir: &Utf8Path) -> Result<Self> {
        fs_err::create_dir_all(dir)?;
        let pki = Self(dir.to_owned());
        pki.run(&["init"])?;
        Ok(pki)
    }

    /// Issues server, peer and client certificates for the comma-separated `hosts` into the subdirectory `leaves`.
    /// `role` is the client certificate's role.
    pub fn issue_certs(&self, leaves: &str, hosts: impl Display, role: &str) -> Result<()> {
        let (hosts, dir) = (hosts.to_string(), self.file(leaves));
        self.run(&["gencerts", "--hosts", &hosts, "--output-dir", &dir, "--client-role", role])
    }

    fn run(&self, args: &[&str]) -> Result<()> {
        let mut e2d = without_e2d_variables(Command::new(Parts::e2d()?));
        e2d.arg("pki").args(args).args(self.flags(&[("--ca-cert", "ca.crt"), ("--ca-key", "ca.key")], ""));
        run_command(e2d.args(["--key-type", "ecdsa"])).map(drop)
    }

    #[must_use]
    pub fn file(&self, name: &str) -> String {
        self.0.join(name).into_string()
    }

    /// Returns the TLS flags of `e2d run` for the certificates in the subdirectory `leaves`.
    #[must_use]
    pub fn tls_flags(&self, leaves: &str) -> Vec<String> {
        let files = [
            ("--ca-cert", "ca.crt"),
            ("--ca-key", "ca.key"),
            ("--server-cert", "server.crt"),
            ("--server-key", "server.key"),
            ("--peer-cert", "peer.crt"),
            ("--peer-key", "peer.key"),
        ];
        self.flags(&files, leaves)
    }

    /// Returns the TLS flags of `etcdctl` for the client certificate in the subdirectory `leaves`.
    #[must_use]
    pub fn etcdctl_flags(&self, leaves: &str) -> Vec<String> {
        self.flags(&[("--cacert", "ca.crt"), ("--cert", "client.crt"), ("--key", "client.key")], leaves)
    }

    /// Returns each flag followed by the path of its file. All files but the CA's are in the subdirectory `leaves`.
    #[must_use]
    pub fn flags(&self, files: &[(&str, &str)], leaves: &str) -> Vec<String> {
        let own = self.0.join(leaves);
        let path = |name: &str| if name.starts_with("ca.") { self.0.join(name) } else { own.join(name) };
        files.iter().flat_map(|&(flag, name)| [flag.to_owned(), path(name).into_string()]).collect()
    }
}
