//! Rotates a CA in three steps, keeping all certificates trusted throughout.
//!
//! | step | effect | required before the next step |
//! |---|---|---|
//! | [`Step::Trust`] | creates the new CA and adds it to the bundle | every verifier has the bundle |
//! | [`Step::Issue`] | replaces the old CA key with the new one | every certificate is reissued |
//! | [`Step::Drop`] | removes the old CA from the bundle | |
//!
//! The new CA is staged as `ca-next.crt` and `ca-next.key` next to `ca.crt`. Each step ends by replacing one file,
//! and progress is derived from the files. Steps can therefore be interrupted and repeated, and a premature step is
//! rejected.

use crate::ca::{Ca, CaFiles, IfExists, LoadError, SaveError};
use crate::certificate::{Certificate, CertificateError};
use crate::durable::{self, PUBLIC_MODE, ReadError};
use crate::key::KeyType;
use crate::name::Name;
use crate::pem::{self, PemError};
use camino::Utf8PathBuf;
use jiff::Timestamp;
use rustls_pki_types::CertificateDer;
use std::io;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Create the new CA and trust both.
    Trust,
    /// Start issuing from the new CA.
    Issue,
    /// Stop trusting the old CA.
    Drop,
}

/// An error in a rotation step. Nothing has changed, except that a new CA may be staged but not yet trusted.
#[derive(Debug, thiserror::Error)]
pub enum RotateError {
    /// The step is premature, or there is no CA to rotate.
    #[error("{0}")]
    OutOfOrder(&'static str),
    #[error(transparent)]
    Load(#[from] LoadError),
    #[error(transparent)]
    Save(#[from] SaveError),
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The bundle is not PEM with at least one certificate.
    #[error("{path}: {source}")]
    Pem { path: Utf8PathBuf, source: PemError },
    #[error("cannot parse a certificate in {path}")]
    Certificate { path: Utf8PathBuf, source: CertificateError },
    #[error("cannot write {path}")]
    Write { path: Utf8PathBuf, source: io::Error },
}

/// Applies one rotation step to the CA in `files`. Returns `false` if the step had already been applied.
pub fn step(files: &CaFiles, step: Step, key_type: KeyType, now: Timestamp) -> Result<bool, RotateError> {
    let rotation = Rotation::load(files)?;
    match step {
        Step::Trust => rotation.trust(key_type, now),
        Step::Issue => rotation.issue(),
        Step::Drop => rotation.drop_predecessor(),
    }
}

struct Rotation<'a> {
    files: &'a CaFiles,
    /// The CA whose key is installed, or the old CA if the key file is missing.
    current: Certificate,
    trusted: Vec<CertificateDer<'static>>,
    next_files: CaFiles,
    /// The certificate of the staged CA, if there is one.
    next: Option<CertificateDer<'static>>,
}

impl<'a> Rotation<'a> {
    /// Reads the progress of a CA rotation from its files: the trusted bundle, the current CA, and the new CA if one is
    /// staged as `NAME-next.crt`.
    ///
    /// The current CA is the one whose key is installed. If the key file is missing, the bundle must have exactly one
    /// certificate besides the staged one, and that is taken as the current CA.
    fn load(files: &'a CaFiles) -> Result<Self, RotateError> {
        let staged_path = |path: &Utf8PathBuf| {
            let stem = path.file_stem().unwrap_or_default();
            let extension = path.extension().unwrap_or_default();
            path.with_file_name(format!("{stem}-next.{extension}"))
        };
        let next_files = CaFiles { certificate: staged_path(&files.certificate), key: staged_path(&files.key) };

        let trusted = read_bundle(&files.certificate)?;
        let next = match read_bundle(&next_files.certificate) {
            Ok(next) => next.into_iter().next(),
            Err(RotateError::Read(ReadError::Missing(_))) => None,
            Err(error) => return Err(error),
        };

        let current = match Ca::load(files) {
            Ok(ca) => ca.certificate().clone(),
            // The CA key is lost, which is a reason to rotate. Identify the CA from the bundle.
            Err(LoadError::Read(ReadError::Missing(path))) if path == files.key => {
                let mut unstaged = trusted.iter().filter(|one| next.as_ref() != Some(one));
                let previous = match (unstaged.next(), unstaged.next()) {
                    (Some(previous), None) => previous.clone(),
                    (None, _) => return Err(RotateError::OutOfOrder("no CA certificate to rotate")),
                    (Some(_), Some(_)) => {
                        return Err(RotateError::OutOfOrder(
                            "cannot determine which CA certificate lost its key; remove the others from the bundle first",
                        ));
                    }
                };
                Certificate::parse(previous)
                    .map_err(|source| RotateError::Certificate { path: files.certificate.clone(), source })?
            }
            Err(error) => return Err(error.into()),
        };

        Ok(Self { files, current, trusted, next_files, next })
    }

    /// Returns whether the new CA's key is installed. If the staged files are absent, as in a copy of the cluster's
    /// secrets, infers this from the bundle.
    fn is_new_key_installed(&self) -> bool {
        match &self.next {
            Some(next) => next == self.current.der(),
            None => self.has_predecessor() && !self.has_successor(),
        }
    }

    fn has_predecessor(&self) -> bool {
        self.trusted.iter().any(|one| self.is_predecessor(one))
    }

    fn has_successor(&self) -> bool {
        let name = self.current.subject.successor();
        self.trusted
            .iter()
            .any(|one| self.position(one) > self.position(self.current.der()) && subject(one).as_ref() == Some(&name))
    }

    /// Returns whether a certificate is the CA that the current one replaced. The bundle may also hold unrelated CAs,
    /// which rotation ignores.
    fn is_predecessor(&self, certificate: &CertificateDer<'static>) -> bool {
        let name = subject(certificate).map(|name| name.successor());
        self.position(certificate) < self.position(self.current.der()) && name.as_ref() == Some(&self.current.subject)
    }

    /// Returns whether a certificate is from an earlier attempt at this rotation, whose staged key was lost. It must be
    /// dropped, because that key could be anywhere.
    fn is_abandoned(&self, certificate: &CertificateDer<'static>) -> bool {
        self.position(certificate) < self.position(self.current.der())
            && subject(certificate).as_ref() == Some(&self.current.subject)
    }

    /// Returns a certificate's index in the bundle. New CAs are appended.
    fn position(&self, certificate: &CertificateDer<'_>) -> Option<usize> {
        self.trusted.iter().position(|other| other == certificate)
    }

    fn trust(mut self, key_type: KeyType, now: Timestamp) -> Result<bool, RotateError> {
        if self.is_new_key_installed() {
            if self.has_predecessor() {
                return Err(RotateError::OutOfOrder(
                    "the previous CA rotation is unfinished; run the `drop` step first",
                ));
            }
            // The previous rotation finished, except for removing its staged files.
            self.remove_staged_files()?;
            self.next = None;
        }
        let next = if self.next.is_some() {
            Ca::load(&self.next_files)?
        } else {
            let name = self.current.subject.successor();
            Ca::init(&self.next_files, &name, key_type, IfExists::Keep, None, now)?.0
        };
        if self.trusted.contains(next.certificate().der()) {
            return Ok(false);
        }
        let all: Vec<_> = self.trusted.iter().chain([next.certificate().der()]).collect();
        self.write_bundle(&all)?;
        Ok(true)
    }

    fn issue(self) -> Result<bool, RotateError> {
        if self.is_new_key_installed() {
            return Ok(false);
        }
        if !self.next.as_ref().is_some_and(|next| self.trusted.contains(next)) {
            return Err(RotateError::OutOfOrder("no new CA is trusted yet; run the `trust` step first"));
        }
        let next = Ca::load(&self.next_files)?;
        let key =
            next.key_pem().map_err(|source| SaveError::ExistingKey { path: self.next_files.key.clone(), source })?;
        let (owner, mode) = durable::owner_and_mode(&self.files.key).unzip();
        let written = durable::write(&self.files.key, key.as_bytes(), mode.unwrap_or(durable::SECRET_MODE), owner);
        written.map_err(|source| RotateError::Write { path: self.files.key.clone(), source })?;
        Ok(true)
    }

    fn drop_predecessor(self) -> Result<bool, RotateError> {
        if !self.is_new_key_installed() {
            return if self.next.is_none() && !self.has_successor() {
                Ok(false)
            } else {
                Err(RotateError::OutOfOrder("the new CA is not issuing certificates yet; run the `issue` step first"))
            };
        }
        if self.has_predecessor() {
            let is_obsolete = |one: &CertificateDer<'static>| self.is_predecessor(one) || self.is_abandoned(one);
            self.write_bundle(&self.trusted.iter().filter(|one| !is_obsolete(one)).collect::<Vec<_>>())?;
        }
        self.remove_staged_files()?;
        Ok(true)
    }

    fn write_bundle(&self, certificates: &[&CertificateDer<'_>]) -> Result<(), RotateError> {
        let text: String = certificates.iter().map(|one| pem::encode("CERTIFICATE", one).to_string()).collect();
        let path = &self.files.certificate;
        let owner = durable::owner_and_mode(path).map(|(owner, _)| owner);
        durable::write(path, text.as_bytes(), PUBLIC_MODE, owner)
            .map_err(|source| RotateError::Write { path: path.clone(), source })
    }

    /// Removes the staged CA's files. The certificate is removed last, because its presence signals that a CA is
    /// staged.
    fn remove_staged_files(&self) -> Result<(), RotateError> {
        for path in [&self.next_files.key, &self.next_files.certificate] {
            match std::fs::remove_file(path) {
                Err(source) if source.kind() != io::ErrorKind::NotFound => {
                    return Err(RotateError::Write { path: path.clone(), source });
                }
                _ => {}
            }
        }
        Ok(())
    }
}

fn subject(der: &CertificateDer<'static>) -> Option<Name> {
    Certificate::parse(der.clone()).ok().map(|der| der.subject)
}

fn read_bundle(path: &Utf8PathBuf) -> Result<Vec<CertificateDer<'static>>, RotateError> {
    let text = durable::read(path)?;
    pem::certificates(&text.bytes).map_err(|source| RotateError::Pem { path: path.clone(), source })
}
