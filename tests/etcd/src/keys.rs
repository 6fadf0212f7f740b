//! Creates a CA and certificates with `e2d pki`.

use crate::PATIENCE;
use crate::cluster::Cluster;
use crate::disks::mode;
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::issue::{self, Action, Reason};
use e2d_pki::{Authority, AuthorityFiles, Host, KeyType, Role, Validity, leaf};
use e2d_testkit::{Network, Parts, Signal, wait_for};
use jiff::{SignedDuration, Timestamp};
use std::process::Command;

/// The message that e2d logs after reloading a certificate.
const READ_AGAIN: &str = "certificate reloaded";

/// The directory with a test's CA and certificates.
#[derive(Debug)]
pub(crate) struct Keys {
    folder: Utf8PathBuf,
}

impl Keys {
    /// Creates a CA and a directory of certificates for each machine. An existing `ca.key` is reused.
    pub(crate) fn make(folder: &Utf8Path, network: &Network, machines: u8) -> Result<Self> {
        fs_err::create_dir_all(folder)?;
        let (cert, key) = (folder.join("ca.crt"), folder.join("ca.key"));
        let authority = ["--ca-cert", cert.as_str(), "--ca-key", key.as_str(), "--key-type", "ecdsa"];
        pki(&[&["init"], &authority[..]].concat())?;
        for n in 1..=machines {
            let (host, to) = (network.node(n).address().to_string(), folder.join(format!("n{n}")));
            fs_err::create_dir(&to)?;
            pki(&[&["gencerts", "--hosts", &host, "--output-dir", to.as_str()], &authority[..]].concat())?;
        }
        Ok(Self { folder: folder.to_owned() })
    }

    /// Returns a machine's TLS flags for `e2d run`.
    pub(crate) fn flags(&self, n: u8) -> Vec<String> {
        let own = self.folder.join(format!("n{n}"));
        let files = [
            ("--ca-cert", self.folder.join("ca.crt")),
            ("--ca-key", self.folder.join("ca.key")),
            ("--peer-cert", own.join("peer.crt")),
            ("--peer-key", own.join("peer.key")),
            ("--server-cert", own.join("server.crt")),
            ("--server-key", own.join("server.key")),
        ];
        files.into_iter().flat_map(|(flag, file)| [flag.to_owned(), file.to_string()]).collect()
    }

    /// Returns a machine's TLS flags for plain etcd.
    pub(crate) fn plain_flags(&self, n: u8) -> Vec<String> {
        let own = self.folder.join(format!("n{n}"));
        let files = [
            ("--trusted-ca-file", self.folder.join("ca.crt")),
            ("--cert-file", own.join("server.crt")),
            ("--key-file", own.join("server.key")),
            ("--peer-trusted-ca-file", self.folder.join("ca.crt")),
            ("--peer-cert-file", own.join("peer.crt")),
            ("--peer-key-file", own.join("peer.key")),
        ];
        files.into_iter().flat_map(|(flag, file)| [flag.to_owned(), file.to_string()]).collect()
    }

    /// Returns the TLS flags for `etcdctl`.
    pub(crate) fn client_flags(&self) -> Vec<String> {
        let own = self.folder.join("n1");
        let files = [
            ("--cacert", self.folder.join("ca.crt")),
            ("--cert", own.join("client.crt")),
            ("--key", own.join("client.key")),
        ];
        files.into_iter().flat_map(|(flag, file)| [flag.to_owned(), file.to_string()]).collect()
    }
}

/// A way to make a certificate invalid.
#[derive(Clone, Copy, Debug)]
pub enum Wrong {
    /// The certificate expired yesterday.
    Expired,
    /// The CA certificate, which all machines share, expired yesterday.
    OldAuthority,
    /// Its SAN is another machine's address.
    Host,
    /// Its extended key usage allows only client authentication.
    Usage,
    /// The certificate file does not exist.
    Missing,
    /// Another CA signed it.
    Authority,
    /// The private key belongs to another certificate.
    Key,
    /// No fault: the valid certificate is put back.
    Nothing,
}

impl Cluster {
    /// Simulates the loss of the CA key: creates a new CA, and reissues every machine's certificates. The machines must
    /// be off.
    pub fn lose_authority(&mut self) -> Result<()> {
        let folder = self.folder.join("pki");
        fs_err::remove_dir_all(&folder)?;
        self.keys = Some(Keys::make(&folder, &self.network, self.setup.size)?);
        Ok(())
    }

    /// Reissues every running machine's peer and server certificates with this lifetime, and waits until e2d has
    /// reloaded them.
    pub fn renew(&mut self, life: SignedDuration) -> Result<()> {
        let file = |name: &str| self.folder.join("pki").join(name);
        let authority = Authority::load(&AuthorityFiles { certificate: file("ca.crt"), key: file("ca.key") })?;
        let now = Timestamp::now();
        for n in self.all() {
            let hosts = Host::list(&self.network.node(n).address().to_string())?;
            let leaves = leaf::etcd(&hosts, KeyType::EcdsaP256, Role::None);
            for leaf in leaves.into_iter().filter(|leaf| leaf.stem != "client") {
                let validity = Validity::from(now, leaf::BACKDATED, life).context("no such life")?;
                let action = Action::Issue { leaf: Box::new(leaf), validity, because: Reason::Due(now) };
                issue::apply(&file(&format!("n{n}")), &action, &authority, None)?;
            }
        }
        for n in self.all() {
            let before = self.log(n)?.matches(READ_AGAIN).count();
            self.e2d(n)?.signal(Signal::HUP)?;
            wait_for(PATIENCE, "both certificates to be read again", || -> Result<()> {
                let read = self.log(n)?.matches(READ_AGAIN).count() - before;
                ensure!(read == 2, "n{n} has read {read}");
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Applies a fault to machine 1's `peer` or `server` certificate, after undoing any earlier one. The faults that
    /// use another CA require an earlier call of `other_keys`.
    pub fn spoil(&self, file: &str, wrong: Wrong) -> Result<()> {
        let [own, kept, kept_ca] = ["pki/n1", "pki/kept", "pki/kept-ca.crt"].map(|name| self.folder.join(name));
        if !kept.exists() {
            crate::copy(&own, &kept)?;
            fs_err::copy(self.folder.join("pki/ca.crt"), &kept_ca)?;
        }
        let other = self.folder.join("pki-other/n1");
        let put = |from: &Utf8Path, ending: &str| -> Result<()> {
            fs_err::copy(from.join(format!("{file}.{ending}")), own.join(format!("{file}.{ending}")))?;
            Ok(())
        };
        let put_both = |from: &Utf8Path| put(from, "crt").and_then(|()| put(from, "key"));
        put_both(&kept)?;
        let crt = own.join(format!("{file}.crt"));
        let [ca, ca_key] = ["pki/ca.crt", "pki/ca.key"].map(|file| self.folder.join(file));
        fs_err::copy(&kept_ca, &ca)?;
        match wrong {
            Wrong::Nothing => Ok(()),
            Wrong::Missing => Ok(fs_err::remove_file(crt)?),
            Wrong::Usage => {
                fs_err::copy(own.join("client.crt"), crt)?;
                fs_err::copy(own.join("client.key"), own.join(format!("{file}.key")))?;
                Ok(())
            }
            Wrong::Host => {
                let elsewhere = self.folder.join("pki/elsewhere");
                fs_err::create_dir_all(&elsewhere)?;
                let args = ["gencerts", "--hosts", "10.99.0.1", "--output-dir", elsewhere.as_str()];
                pki(&[&args[..], &["--ca-cert", ca.as_str(), "--ca-key", ca_key.as_str()]].concat())?;
                put_both(&elsewhere)
            }
            Wrong::OldAuthority => {
                let again = ["x509", "-in", kept_ca.as_str(), "-signkey", ca_key.as_str(), "-days", "-1"];
                openssl(&[&again[..], &["-out", ca.as_str()]].concat())
            }
            Wrong::Key => put(&other, "key"),
            Wrong::Authority => put_both(&other),
            Wrong::Expired => {
                let (request, key) = (own.join("request"), own.join(format!("{file}.key")));
                openssl(&["req", "-new", "-key", key.as_str(), "-subj", "/CN=late", "-out", request.as_str()])?;
                let ca = ["-CA", ca.as_str(), "-CAkey", ca_key.as_str()];
                let extensions = own.join("extensions");
                fs_err::write(&extensions, "basicConstraints=CA:FALSE\n")?;
                let sign = [
                    "x509",
                    "-req",
                    "-days",
                    "-1",
                    "-extfile",
                    extensions.as_str(),
                    "-in",
                    request.as_str(),
                    "-out",
                    crt.as_str(),
                ];
                openssl(&[&sign[..], &ca].concat())
            }
        }
    }
}

/// Writes a key file whose contents depend on `number`, and returns its path.
pub fn key_file(path: &Utf8Path, number: u8) -> Result<String> {
    fs_err::write(path, format!("{number:02x}ee57cfb3c184e6c489c45897ff0754684accf6376e1bfac280f74c5e1b4a30"))?;
    mode(path, 0o600)?;
    Ok(path.to_string())
}

fn openssl(args: &[&str]) -> Result<()> {
    let output = Command::new("openssl").args(args).output()?;
    ensure!(output.status.success(), "openssl {args:?}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}

/// Runs `e2d pki`.
pub(crate) fn pki(args: &[&str]) -> Result<()> {
    let output = Command::new(Parts::e2d()?).arg("pki").args(args).output()?;
    ensure!(output.status.success(), "e2d pki {args:?}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}
