//! Applies one action of an issuance plan.

use super::plan::{Action, Reason};
use crate::authority::{Authority, AuthorityError};
use crate::durable::{self, Owner, PUBLIC, SECRET};
use crate::key::{KeyError, PrivateKey};
use crate::pair::{self, Paths, Step};
use crate::pem;
use crate::permission::Exposure;
use camino::{Utf8Path, Utf8PathBuf};
use rustls_pki_types::CertificateDer;
use std::io;

/// An error applying an action.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    /// Key generation failed. Nothing was written.
    #[error("cannot generate a private key")]
    Key(#[from] KeyError),
    /// Signing failed. Nothing was written.
    #[error("cannot issue the certificate")]
    Authority(#[from] AuthorityError),
    /// A write or rename failed. The directory has the old pair, the new pair, or the new pair with one rename left for
    /// the next run.
    #[error("cannot write {path}")]
    Write { path: Utf8PathBuf, source: io::Error },
}

/// Applies one action in a directory. The caller must hold the directory's lock or be its only writer. Not idempotent:
/// applying an action twice issues two certificates.
pub fn apply(
    folder: &Utf8Path,
    action: &Action,
    authority: &Authority,
    owner: Option<Owner>,
) -> Result<(), ApplyError> {
    match action {
        Action::Finish { stem } => carry_out(&pair::finish(&Paths::of_stem(folder, stem)), owner),
        Action::Issue { leaf, validity, because } => {
            let paths = Paths::of_stem(folder, &leaf.stem);
            let kept = if leaf.keeps_key { kept_key(&paths.key, because) } else { None };
            let is_kept = kept.is_some();
            let key = kept.map_or_else(|| PrivateKey::generate(leaf.key_type), Ok)?;
            let certificate = authority.issue(leaf, &key, *validity)?;
            let chain = std::iter::once(certificate.der().clone()).chain(former_issuers(&paths.certificate, because));
            let certificate: String = chain.map(|one| pem::encode("CERTIFICATE", &one).to_string()).collect();
            if is_kept {
                let step = Step::Write { path: paths.certificate, bytes: certificate.as_bytes(), mode: PUBLIC };
                return carry_out(&step, owner);
            }
            let key = key.to_pem()?;
            let former = durable::access(&paths.key);
            // Keep a group-accessible mode, because an administrator set it deliberately.
            let mode = former.map(|(_, mode)| mode).filter(|mode| Exposure::of(*mode) == Exposure::Group);
            let owner = owner.or(former.map(|(owner, _)| owner));
            let steps = pair::steps(&paths, key.as_bytes(), mode.unwrap_or(SECRET), certificate.as_bytes());
            steps.iter().try_for_each(|step| carry_out(step, owner))
        }
    }
}

/// Returns the existing key if it is safe to reuse. It is not reused after a change of CA, because everything issued by
/// the old CA may be compromised.
fn kept_key(path: &Utf8Path, because: &Reason) -> Option<PrivateKey> {
    use Reason::{Damaged, Exposed, OtherIssuer};
    let is_good = !matches!(because, Damaged(_) | Exposed | OtherIssuer(_));
    let content = durable::read(path).ok().filter(|key| is_good && Exposure::of(key.mode) != Exposure::World)?;
    PrivateKey::from_pem(&content.bytes).ok()
}

/// Returns the existing file's intermediate certificates, which clients need to build a chain to the root. Returns none
/// if the issuer has changed or the pair is corrupt.
fn former_issuers(path: &Utf8Path, because: &Reason) -> Vec<CertificateDer<'static>> {
    let text = durable::read(path).ok().filter(|_| !matches!(because, Reason::Damaged(_) | Reason::OtherIssuer(_)));
    let chain = text.and_then(|text| pem::certificates(&text.bytes).ok()).unwrap_or_default();
    chain.into_iter().skip(1).collect()
}

fn carry_out(step: &Step<'_>, owner: Option<Owner>) -> Result<(), ApplyError> {
    step.carry_out(owner).map_err(|source| ApplyError::Write { path: step.path().into(), source })
}
