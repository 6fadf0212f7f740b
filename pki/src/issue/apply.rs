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

/// Why an action was not carried out.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    /// No key. Nothing was written.
    #[error("cannot generate a private key")]
    Key(#[from] KeyError),
    /// No certificate. Nothing was written.
    #[error("cannot issue the certificate")]
    Authority(#[from] AuthorityError),
    /// A file. The former pair is in place, or the new one, or the new one but for a rename that the next
    /// run does.
    #[error("cannot write {path}")]
    Write {
        /// The file.
        path: Utf8PathBuf,
        /// What the system said.
        source: io::Error,
    },
}

/// Carries out one action in `folder`, whose lock the caller holds or whose only writer it is. Doing one
/// twice issues twice; the plan that asked for it would not.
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
            // A group that may read a key was given that on purpose.
            let mode = former.map(|(_, mode)| mode).filter(|mode| Exposure::of(*mode) == Exposure::Group);
            let owner = owner.or(former.map(|(owner, _)| owner));
            let steps = pair::steps(&paths, key.as_bytes(), mode.unwrap_or(SECRET), certificate.as_bytes());
            steps.iter().try_for_each(|step| carry_out(step, owner))
        }
    }
}

/// The key that is there, if it is as good as a new one. Where an authority is replaced, somebody else may have had everything that came from it.
fn kept_key(path: &Utf8Path, because: &Reason) -> Option<PrivateKey> {
    use Reason::{Damaged, Exposed, OtherIssuer};
    let is_good = !matches!(because, Damaged(_) | Exposed | OtherIssuer(_));
    let content = durable::read(path).ok().filter(|key| is_good && Exposure::of(key.mode) != Exposure::World)?;
    PrivateKey::from_pem(&content.bytes).ok()
}

/// The certificates behind the first, by which clients find the way to a root: the same ones, if it has the same issuer.
fn former_issuers(path: &Utf8Path, because: &Reason) -> Vec<CertificateDer<'static>> {
    let text = durable::read(path).ok().filter(|_| !matches!(because, Reason::Damaged(_) | Reason::OtherIssuer(_)));
    let chain = text.and_then(|text| pem::certificates(&text.bytes).ok()).unwrap_or_default();
    chain.into_iter().skip(1).collect()
}

fn carry_out(step: &Step<'_>, owner: Option<Owner>) -> Result<(), ApplyError> {
    step.carry_out(owner).map_err(|source| ApplyError::Write { path: step.path().into(), source })
}
