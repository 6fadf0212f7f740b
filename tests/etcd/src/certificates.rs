//! Creates, renews and breaks the machines' certificates.

use crate::WAIT_TIMEOUT;
use crate::cluster::Cluster;
use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_pki::issue::{self, Action, Reason};
use e2d_pki::{Ca, CaFiles, Host, KeyType, Role, Validity, leaf};
use e2d_testkit::{Network, PkiDir, Signal, copy, run_command, wait_for, write_private};
use jiff::{SignedDuration, Timestamp};
use std::process::Command;

/// The message that e2d logs after reloading a certificate.
const RELOADED_MESSAGE: &str = "certificate reloaded";

/// Creates a CA in `dir`, and the certificates of machine N in its subdirectory `nN`. An existing `ca.key` is reused.
pub(crate) fn create_pki(dir: &Utf8Path, network: &Network, machines: u8) -> Result<PkiDir> {
    let pki = PkiDir::new(dir)?;
    (1..=machines).try_for_each(|n| pki.issue_certs(&format!("n{n}"), network.node(n).address(), "none"))?;
    Ok(pki)
}

#[derive(Clone, Copy, Debug)]
pub enum CertificateFault {
    /// The certificate expired yesterday.
    Expired,
    /// The CA certificate, which all machines share, expired yesterday.
    ExpiredCa,
    /// The certificate's SAN is another machine's address.
    OtherHost,
    /// The certificate's extended key usage allows only client authentication.
    ClientOnly,
    /// The certificate file does not exist.
    Missing,
    /// The certificate is signed by another CA.
    OtherCa,
    /// The private key belongs to another certificate.
    KeyMismatch,
    /// No fault: the valid certificate is put back.
    Valid,
}

impl Cluster {
    /// Simulates the loss of the CA key: creates a new CA, and reissues every machine's certificates. The machines must
    /// be off.
    pub fn replace_ca(&mut self) -> Result<()> {
        let dir = self.dir.join("pki");
        fs_err::remove_dir_all(&dir)?;
        self.pki = Some(create_pki(&dir, &self.network, self.setup.size)?);
        Ok(())
    }

    /// Gives a machine its own copy of the CA file in place of the CA's key, so that a test can change its trust alone.
    pub fn use_own_ca_file(&mut self, n: u8) -> Result<()> {
        let own = self.dir.join(format!("pki/n{n}"));
        fs_err::copy(self.dir.join("pki/ca.crt"), own.join("ca.crt"))?;

        let gossip_key = key_file(&self.dir.join("gossip.key"), 2)?;
        self.replace_tls_flag(n, "--ca-key", ["--gossip-key-file", &gossip_key]);
        self.replace_tls_flag(n, "--ca-cert", ["--ca-cert", own.join("ca.crt").as_str()]);
        Ok(())
    }

    fn replace_tls_flag(&mut self, n: u8, flag: &str, replacement: [&str; 2]) {
        for pair in self.machine_mut(n).security.chunks_mut(2).filter(|pair| pair[0] == flag) {
            pair.clone_from_slice(&replacement.map(str::to_owned));
        }
    }

    /// Reissues every running machine's peer and server certificates with this lifetime, and waits until e2d has
    /// reloaded them.
    pub fn renew_certificates(&mut self, lifetime: SignedDuration) -> Result<()> {
        let file = |name: &str| self.dir.join("pki").join(name);
        let ca = Ca::load(&CaFiles { certificate: file("ca.crt"), key: file("ca.key") })?;
        let now = Timestamp::now();
        for n in self.all() {
            let hosts = Host::parse_list(&self.network.node(n).address().to_string())?;
            let leaves = leaf::etcd(&hosts, KeyType::EcdsaP256, Role::None);
            for leaf in leaves.into_iter().filter(|leaf| leaf.stem != "client") {
                let validity =
                    Validity::from(now, leaf::BACKDATED, lifetime).context("invalid certificate lifetime")?;
                let action = Action::Issue { leaf: Box::new(leaf), validity, because: Reason::Due(now) };
                issue::apply(&file(&format!("n{n}")), &action, &ca, None)?;
            }
        }
        for n in self.all() {
            let before = self.log(n)?.matches(RELOADED_MESSAGE).count();
            self.e2d(n)?.signal(Signal::HUP)?;
            wait_for(WAIT_TIMEOUT, "both certificates to be reloaded", || -> Result<()> {
                let read = self.log(n)?.matches(RELOADED_MESSAGE).count() - before;
                ensure!(read == 2, "n{n} has reloaded {read} certificates");
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Applies a fault to machine 1's `peer` or `server` certificate, after undoing any earlier one. The faults that
    /// use another CA require an earlier call of `use_untrusted_ca`.
    pub fn set_certificate_fault(&self, file: &str, fault: CertificateFault) -> Result<()> {
        let [own, saved, saved_ca] = ["pki/n1", "pki/kept", "pki/kept-ca.crt"].map(|name| self.dir.join(name));
        if !saved.exists() {
            copy(&own, &saved)?;
            fs_err::copy(self.dir.join("pki/ca.crt"), &saved_ca)?;
        }
        let other = self.dir.join("pki-other/n1");
        let put = |from: &Utf8Path, extension: &str| -> Result<()> {
            fs_err::copy(from.join(format!("{file}.{extension}")), own.join(format!("{file}.{extension}")))?;
            Ok(())
        };
        let put_both = |from: &Utf8Path| put(from, "crt").and_then(|()| put(from, "key"));
        put_both(&saved)?;
        let crt = own.join(format!("{file}.crt"));
        let [ca, ca_key] = ["pki/ca.crt", "pki/ca.key"].map(|file| self.dir.join(file));
        fs_err::copy(&saved_ca, &ca)?;
        match fault {
            CertificateFault::Valid => Ok(()),
            CertificateFault::Missing => Ok(fs_err::remove_file(crt)?),
            CertificateFault::ClientOnly => {
                fs_err::copy(own.join("client.crt"), crt)?;
                fs_err::copy(own.join("client.key"), own.join(format!("{file}.key")))?;
                Ok(())
            }
            CertificateFault::OtherHost => {
                PkiDir(self.dir.join("pki")).issue_certs("elsewhere", "10.99.0.1", "none")?;
                put_both(&self.dir.join("pki/elsewhere"))
            }
            CertificateFault::ExpiredCa => {
                let resign = ["x509", "-in", saved_ca.as_str(), "-signkey", ca_key.as_str(), "-days", "-1"];
                openssl(&[&resign[..], &["-out", ca.as_str()]].concat())
            }
            CertificateFault::KeyMismatch => put(&other, "key"),
            CertificateFault::OtherCa => put_both(&other),
            CertificateFault::Expired => {
                let (request, key) = (own.join("request"), own.join(format!("{file}.key")));
                openssl(&["req", "-new", "-key", key.as_str(), "-subj", "/CN=late", "-out", request.as_str()])?;
                let ca = ["-CA", ca.as_str(), "-CAkey", ca_key.as_str()];
                let extensions = own.join("extensions");
                fs_err::write(&extensions, "basicConstraints=CA:FALSE\n")?;
                let sign = ["x509", "-req", "-days", "-1", "-extfile", extensions.as_str()];
                openssl(&[&sign[..], &["-in", request.as_str(), "-out", crt.as_str()], &ca].concat())
            }
        }
    }
}

/// Writes a key file whose contents depend on `number`, and returns its path.
pub fn key_file(path: &Utf8Path, number: u8) -> Result<String> {
    write_private(path, format!("{number:02x}ee57cfb3c184e6c489c45897ff0754684accf6376e1bfac280f74c5e1b4a30"))?;
    Ok(path.to_string())
}

fn openssl(args: &[&str]) -> Result<()> {
    run_command(Command::new("openssl").args(args)).map(drop)
}
