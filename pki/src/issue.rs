//! Reconciles a directory with a list of desired leaf certificates.
//!
//! [`observe`] reads the directory, [`plan`] decides without I/O which certificates are missing, wrong or due for
//! renewal, and [`apply`] writes one pair. [`run`] does all three while holding the locks of the directories it
//! writes to.
//!
//! Time is always an argument. Only keys and serial numbers are random, and they are generated last. A replaced key
//! keeps its owner and mode. Unrelated files are never touched, and unreadable files are never replaced.

mod apply;
mod observe;
mod plan;

pub use apply::{ApplyError, apply};
pub(crate) use observe::was_issued_by;
pub use observe::{Found, FoundPair, observe};
pub use plan::{Action, Plan, Reason, Verdict, plan};

use crate::authority::Authority;
use crate::certificate::Certificate;
use crate::durable::{self, Owner};
use crate::leaf::Leaf;
use crate::permission::Exposure;
use crate::{pair, pem};
use camino::{Utf8Path, Utf8PathBuf};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::io;
use zeroize::Zeroizing;

/// An error that aborted an issuance run. Actions that were already applied remain in effect.
#[derive(Debug, thiserror::Error)]
pub enum IssueError {
    /// A directory could not be created or locked. No certificate was written.
    #[error("cannot create or lock directory {path}")]
    Folder { path: Utf8PathBuf, source: io::Error },
    /// One action failed.
    #[error("failed to {action}")]
    Apply { action: Box<Action>, source: ApplyError },
}

/// The result of an issuance run.
#[derive(Debug)]
pub struct Outcome {
    /// The applied actions, in order.
    pub done: Vec<Action>,
    /// The plan for the resulting state, which gives the next renewal time. Its `actions` are normally empty.
    pub plan: Plan,
}

/// Issues the certificates that the directory lacks or that need replacing, and creates the directory if it is missing.
/// An immediate second run does nothing.
pub fn run(
    folder: &Utf8Path,
    wanted: &[Leaf],
    authority: &Authority,
    owner: Option<Owner>,
    now: Timestamp,
) -> Result<Outcome, IssueError> {
    let failed = |source| IssueError::Folder { path: folder.into(), source };
    // Lock each certificate's own directory, because that is the only one that a renewal locks. Locking in sorted order
    // prevents deadlock.
    let paths: Vec<Utf8PathBuf> = wanted.iter().map(|leaf| folder.join(&leaf.stem)).collect();
    let folders: BTreeSet<&Utf8Path> = paths.iter().map(|path| durable::parent_dir(path)).collect();
    let lock = |folder: &&Utf8Path| std::fs::create_dir_all(folder).and_then(|()| durable::lock(folder));
    let _locks: Vec<_> = folders.iter().map(lock).collect::<Result<_, _>>().map_err(failed)?;
    let mut done = Vec::new();
    // An interrupted renewal is completed in the first pass and evaluated in the second, so the third finds nothing to
    // do. If actions still remain, the plan is returned with them.
    for _ in 0..3 {
        let seen = observe(folder, wanted, authority.certificate());
        let next = plan(wanted, &seen, authority.certificate(), now);
        if next.actions.is_empty() {
            return Ok(Outcome { done, plan: next });
        }
        for action in next.actions {
            apply(folder, &action, authority, owner)
                .map_err(|source| IssueError::Apply { action: Box::new(action.clone()), source })?;
            done.push(action);
        }
    }
    let seen = observe(folder, wanted, authority.certificate());
    Ok(Outcome { done, plan: plan(wanted, &seen, authority.certificate(), now) })
}

/// Returns whether a PEM pair from [`Authority::lend`] still matches `leaf` and is not due for renewal. `exposure` is
/// that of the file in which the key has been stored.
#[must_use]
pub fn is_good(
    leaf: &Leaf,
    (certificate, key): &(String, Zeroizing<String>),
    exposure: Exposure,
    authority: &Certificate,
    now: Timestamp,
) -> bool {
    if !pair::belongs(certificate.as_bytes(), key.as_bytes()) {
        return false;
    }
    let first = pem::certificates(certificate.as_bytes()).ok().and_then(|chain| chain.into_iter().next());
    let Some(Ok(certificate)) = first.map(Certificate::parse) else { return false };
    let pair = FoundPair { is_ours: was_issued_by(&certificate, authority), certificate, exposure };
    let found = [(leaf.stem.clone(), Found::Pair(Box::new(pair)))].into();
    let report = plan(std::slice::from_ref(leaf), &found, authority, now).report;
    report.iter().all(|(_, verdict)| matches!(verdict, Verdict::Good { .. } | Verdict::AuthorityEnds(_)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::{Identity, IdentityFiles, Warning};
    use crate::key::{KeyType, PrivateKey};
    use crate::leaf;
    use crate::pair::Paths;
    use crate::role::Role;
    use crate::{AuthorityFiles, Existing};
    use jiff::SignedDuration;
    use std::collections::BTreeSet;
    use std::time::Duration;

    struct Crashed {
        _guard: tempfile::TempDir,
        folder: Utf8PathBuf,
        authority: Authority,
        wanted: Vec<Leaf>,
        /// The time at which the certificate was due and its replacement started.
        then: Timestamp,
        new_serial: String,
    }

    /// Simulates a crash by applying only the first `steps_done` of the real steps that write a pair. `has_former`
    /// selects a renewal instead of a first issuance.
    fn crash_after(steps_done: usize, has_former: bool) -> Crashed {
        let guard = tempfile::tempdir().unwrap();
        let folder = Utf8PathBuf::try_from(guard.path().to_path_buf()).unwrap();
        let now: Timestamp = "2026-11-22T12:00:00Z".parse().unwrap();
        let then = now + SignedDuration::from_hours(300 * 24);
        let files = AuthorityFiles { certificate: folder.join("ca.crt"), key: folder.join("ca.key") };
        let name = Authority::default_name();
        let (authority, _) = Authority::init(&files, &name, KeyType::EcdsaP256, Existing::Keep, None, now).unwrap();
        let wanted = leaf::etcd(&BTreeSet::new(), KeyType::EcdsaP256, Role::None)[..1].to_vec();
        if has_former {
            run(&folder, &wanted, &authority, None, now).unwrap();
        }
        let Action::Issue { leaf, validity, .. } =
            plan(&wanted, &observe(&folder, &wanted, authority.certificate()), authority.certificate(), then)
                .actions
                .remove(0)
        else {
            panic!("nothing to issue")
        };
        let key = PrivateKey::generate(leaf.key_type).unwrap();
        let certificate = authority.issue(&leaf, &key, validity).unwrap();
        let (key, text) = (key.to_pem().unwrap(), pem::encode("CERTIFICATE", certificate.der()));
        let paths = Paths::of_stem(&folder, "server");
        for step in &pair::steps(&paths, key.as_bytes(), 0o600, text.as_bytes())[..steps_done] {
            step.carry_out(None).unwrap();
        }
        // Temporary files left by an interrupted write.
        for name in [".server.crt.next.tmp", ".server.key.next.tmp"] {
            std::fs::write(folder.join(name), "-----BEGIN torn").unwrap();
        }
        Crashed { _guard: guard, folder, authority, wanted, then, new_serial: certificate.serial }
    }

    fn load(crashed: &Crashed) -> Result<Identity, crate::IdentityError> {
        let at = |name| crashed.folder.join(name);
        let files =
            IdentityFiles { certificate: at("server.crt"), key: at("server.key"), authorities: vec![at("ca.crt")] };
        Identity::load(&files, crashed.then)
    }

    /// After a crash at any step, a matching pair can be loaded. The next run leaves a matching pair under the final
    /// names, and the run after that does nothing.
    #[test]
    fn crash_during_renewal_leaves_a_matching_pair() {
        for steps_done in 0..=4 {
            let crashed = crash_after(steps_done, true);
            let identity = load(&crashed).unwrap_or_else(|error| panic!("after {steps_done} steps: {error}"));
            assert_eq!(identity.certificate().serial == crashed.new_serial, steps_done >= 3, "{steps_done}");
            let warned = identity.warnings().iter().any(|warning| matches!(warning, Warning::Interrupted { .. }));
            assert_eq!(warned, steps_done == 3, "{steps_done}");

            let outcome = run(&crashed.folder, &crashed.wanted, &crashed.authority, None, crashed.then).unwrap();
            match (steps_done, outcome.done.as_slice()) {
                (0..=2, [Action::Issue { because: Reason::Due(_), .. }]) | (4, []) => {}
                // The CA does not need to sign again.
                (3, [Action::Finish { stem }]) => assert_eq!(stem, "server"),
                (_, done) => panic!("after {steps_done} steps it did {done:?}"),
            }
            let identity = load(&crashed).unwrap();
            assert_eq!(identity.warnings(), [], "{steps_done}");
            let again = run(&crashed.folder, &crashed.wanted, &crashed.authority, None, crashed.then).unwrap();
            assert_eq!(again.done, [], "{steps_done}");
        }
    }

    #[test]
    fn next_run_repairs_a_crash_during_first_issuance() {
        for steps_done in 0..=4 {
            let crashed = crash_after(steps_done, false);
            assert_eq!(load(&crashed).is_ok(), steps_done >= 3, "{steps_done}");
            run(&crashed.folder, &crashed.wanted, &crashed.authority, None, crashed.then).unwrap();
            assert_eq!(load(&crashed).unwrap().certificate().serial == crashed.new_serial, steps_done >= 3);
        }
    }

    /// A renewal runs in the certificate's own directory, whereas boot runs in its parent.
    #[test]
    fn issuing_waits_for_a_subdirectory_lock() {
        let Crashed { _guard, folder, authority, wanted, then, .. } = crash_after(0, false);
        let below: Vec<Leaf> =
            wanted.iter().map(|leaf| Leaf { stem: format!("pki/{}", leaf.stem), ..leaf.clone() }).collect();
        std::fs::create_dir(folder.join("pki")).unwrap();
        let renewal = durable::lock(&folder.join("pki")).unwrap();
        let (done, is_done) = std::sync::mpsc::channel();
        std::thread::scope(|scope| {
            scope.spawn(|| done.send(run(&folder, &below, &authority, None, then).unwrap().done.len()));
            assert!(is_done.recv_timeout(Duration::from_millis(500)).is_err());
            drop(renewal);
            assert_eq!(is_done.recv().unwrap(), 1);
        });
    }

    /// S13.
    #[test]
    fn in_memory_certificate_is_due_in_its_last_quarter() {
        let now: Timestamp = "2026-12-24T12:00:00Z".parse().unwrap();
        let days = |days: i64| SignedDuration::from_hours(24 * days);
        let [own, other] = [now - days(1), now + days(1)]
            .map(|since| Authority::create(&Authority::default_name(), KeyType::EcdsaP256, since).unwrap());
        let leaf = crate::cluster::administrator("any", KeyType::EcdsaP256);
        let (lent, another) = (own.lend(&leaf, now).unwrap(), own.lend(&leaf, now).unwrap());
        let is_good = |lent: &(String, Zeroizing<String>), authority: &Authority, exposure, after| {
            super::is_good(&leaf, lent, exposure, authority.certificate(), now + days(after))
        };
        assert!(is_good(&lent, &own, Exposure::Owner, 273));
        assert!(!is_good(&lent, &own, Exposure::Owner, 275));
        assert!(!is_good(&lent, &own, Exposure::World, 0));
        assert!(!is_good(&(lent.0.clone(), another.1), &own, Exposure::Owner, 0));
        // A certificate from another CA is out of date even while the current CA is not yet valid.
        for after in [0, 2] {
            assert!(!is_good(&lent, &other, Exposure::Owner, after));
        }
    }
}
