//! Applies one action of an issuance plan.

use super::plan::{Action, Reason};
use crate::ca::{Ca, CaError};
use crate::durable::{self, Owner, PUBLIC_MODE, SECRET_MODE};
use crate::key::{KeyError, PrivateKey};
use crate::pair::{self, Paths, Step};
use crate::pem;
use crate::permission::Exposure;
use camino::{Utf8Path, Utf8PathBuf};
use rustls_pki_types::CertificateDer;
use std::io;

#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    /// Key generation failed. Nothing was written.
    #[error("cannot generate a private key")]
    Key(#[from] KeyError),
    /// Signing failed. Nothing was written.
    #[error("cannot issue the certificate")]
    Authority(#[from] CaError),
    /// A write or rename failed. The directory has the old pair, the new pair, or the new pair with one rename left for
    /// the next run.
    #[error("cannot write {path}")]
    Write { path: Utf8PathBuf, source: io::Error },
}

/// Applies one action in a directory. The caller must hold the directory's lock or be its only writer. Not idempotent:
/// applying an action twice issues two certificates.
pub fn apply(dir: &Utf8Path, action: &Action, ca: &Ca, owner: Option<Owner>) -> Result<(), ApplyError> {
    match action {
        // An interrupted renewal has installed the new key. Rename its certificate into place.
        Action::Finish { stem } => apply_step(&pair::finish(&Paths::from_stem(dir, stem)), owner),
        Action::Issue { leaf, validity, because } => {
            let paths = Paths::from_stem(dir, &leaf.stem);
            let existing_key = if leaf.keeps_key { reusable_key(&paths.key, because) } else { None };
            let reuses_key = existing_key.is_some();
            let key = match existing_key {
                Some(key) => key,
                None => PrivateKey::generate(leaf.key_type)?,
            };

            let certificate = ca.issue(leaf, &key, *validity)?;
            let intermediates = existing_intermediates(&paths.certificate, because);
            let chain = std::iter::once(certificate.der().clone()).chain(intermediates);
            let certificate: String = chain.map(|one| pem::encode("CERTIFICATE", &one).to_string()).collect();

            if reuses_key {
                let step = Step::Write { path: paths.certificate, bytes: certificate.as_bytes(), mode: PUBLIC_MODE };
                return apply_step(&step, owner);
            }

            let key = key.to_pem()?;
            let previous = durable::owner_and_mode(&paths.key);
            // Keep a group-accessible mode, because an administrator set it deliberately.
            let mode = match previous {
                Some((_, mode)) if Exposure::from_mode(mode) == Exposure::Group => mode,
                _ => SECRET_MODE,
            };
            let owner = owner.or(previous.map(|(owner, _)| owner));

            // Both files are staged before either is renamed, so that a crash leaves a matching pair to recover.
            let steps = pair::steps(&paths, key.as_bytes(), mode, certificate.as_bytes());
            steps.iter().try_for_each(|step| apply_step(step, owner))
        }
    }
}

/// Returns the existing key if it is safe to reuse. It is not reused after a change of CA, because everything issued by
/// the old CA may be compromised.
fn reusable_key(path: &Utf8Path, because: &Reason) -> Option<PrivateKey> {
    use Reason::{Damaged, Exposed, OtherIssuer};
    let is_good = !matches!(because, Damaged(_) | Exposed | OtherIssuer(_));
    let content = durable::read(path).ok().filter(|key| is_good && Exposure::from_mode(key.mode) != Exposure::World)?;
    PrivateKey::from_pem(&content.bytes).ok()
}

/// Returns the existing file's intermediate certificates, which clients need to build a chain to the root. Returns none
/// if the issuer has changed or the pair is corrupt.
fn existing_intermediates(path: &Utf8Path, because: &Reason) -> Vec<CertificateDer<'static>> {
    let text = durable::read(path).ok().filter(|_| !matches!(because, Reason::Damaged(_) | Reason::OtherIssuer(_)));
    let chain = text.and_then(|text| pem::certificates(&text.bytes).ok()).unwrap_or_default();
    chain.into_iter().skip(1).collect()
}

fn apply_step(step: &Step<'_>, owner: Option<Owner>) -> Result<(), ApplyError> {
    step.apply(owner).map_err(|source| ApplyError::Write { path: step.path().into(), source })
}
