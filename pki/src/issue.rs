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
pub use observe::{ExistingPair, LeafState, observe};
pub use plan::{Action, Plan, Reason, Verdict, plan};

use crate::ca::Ca;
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

#[doc(hidden)]
pub use crate::compat::issue::*;

/// An error that aborted an issuance run. Actions that were already applied remain in effect.
#[derive(Debug, thiserror::Error)]
pub enum IssueError {
    /// A directory could not be created or locked. No certificate was written.
    #[error("cannot create or lock directory {path}")]
    Folder { path: Utf8PathBuf, source: io::Error },
    #[error("failed to {action}")]
    Apply { action: Box<Action>, source: ApplyError },
}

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
    dir: &Utf8Path,
    desired: &[Leaf],
    ca: &Ca,
    owner: Option<Owner>,
    now: Timestamp,
) -> Result<Outcome, IssueError> {
    let failed = |source| IssueError::Folder { path: dir.into(), source };

    // Lock each certificate's own directory, because that is the only one that a renewal locks. Locking in sorted order
    // prevents deadlock.
    let paths: Vec<Utf8PathBuf> = desired.iter().map(|leaf| dir.join(&leaf.stem)).collect();
    let dirs: BTreeSet<&Utf8Path> = paths.iter().map(|path| durable::parent_dir(path)).collect();
    let lock = |dir: &&Utf8Path| std::fs::create_dir_all(dir).and_then(|()| durable::lock(dir));
    let _locks: Vec<_> = dirs.iter().map(lock).collect::<Result<_, _>>().map_err(failed)?;

    let mut done = Vec::new();
    // An interrupted renewal is completed in the first pass and evaluated in the second, so the third finds nothing to
    // do. If actions still remain, the plan is returned with them.
    for _ in 0..3 {
        let observed = observe(dir, desired, ca.certificate());
        let next = plan(desired, &observed, ca.certificate(), now);
        if next.actions.is_empty() {
            return Ok(Outcome { done, plan: next });
        }

        for action in next.actions {
            apply(dir, &action, ca, owner)
                .map_err(|source| IssueError::Apply { action: Box::new(action.clone()), source })?;
            done.push(action);
        }
    }

    let observed = observe(dir, desired, ca.certificate());
    Ok(Outcome { done, plan: plan(desired, &observed, ca.certificate(), now) })
}

/// Returns whether a PEM pair from [`Ca::issue_in_memory`] still matches `leaf` and is not due for renewal. `exposure`
/// says who can access the file in which the key has been stored.
#[must_use]
pub fn is_up_to_date(
    leaf: &Leaf,
    (certificate, key): &(String, Zeroizing<String>),
    exposure: Exposure,
    ca: &Certificate,
    now: Timestamp,
) -> bool {
    if !pair::key_matches(certificate.as_bytes(), key.as_bytes()) {
        return false;
    }
    let first = pem::certificates(certificate.as_bytes()).ok().and_then(|chain| chain.into_iter().next());
    let Some(Ok(certificate)) = first.map(Certificate::parse) else { return false };
    let pair = ExistingPair { is_ours: was_issued_by(&certificate, ca), certificate, exposure };
    let found = [(leaf.stem.clone(), LeafState::Pair(Box::new(pair)))].into();
    let report = plan(std::slice::from_ref(leaf), &found, ca, now).report;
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
    use crate::{CaFiles, IfExists};
    use jiff::SignedDuration;
    use std::collections::BTreeSet;
    use std::time::Duration;

    struct CrashedIssuance {
        _guard: tempfile::TempDir,
        dir: Utf8PathBuf,
        ca: Ca,
        desired: Vec<Leaf>,
        /// The time at which the certificate was due and its replacement started.
        renewal_time: Timestamp,
        new_serial: String,
    }

    /// Simulates a crash by applying only the first `steps_done` of the real steps that write a pair. `has_previous`
    /// selects a renewal instead of a first issuance.
    fn crash_after(steps_done: usize, has_previous: bool) -> CrashedIssuance {
        let guard = tempfile::tempdir().unwrap();
        let dir = Utf8PathBuf::try_from(guard.path().to_path_buf()).unwrap();
        let now: Timestamp = "2026-11-22T12:00:00Z".parse().unwrap();
        let renewal_time = now + SignedDuration::from_hours(300 * 24);
        let files = CaFiles { certificate: dir.join("ca.crt"), key: dir.join("ca.key") };
        let name = Ca::default_name();
        let (ca, _) = Ca::init(&files, &name, KeyType::EcdsaP256, IfExists::Keep, None, now).unwrap();
        let desired = leaf::etcd(&BTreeSet::new(), KeyType::EcdsaP256, Role::None)[..1].to_vec();
        if has_previous {
            run(&dir, &desired, &ca, None, now).unwrap();
        }
        let Action::Issue { leaf, validity, .. } =
            plan(&desired, &observe(&dir, &desired, ca.certificate()), ca.certificate(), renewal_time)
                .actions
                .remove(0)
        else {
            panic!("expected the plan to issue a certificate")
        };
        let key = PrivateKey::generate(leaf.key_type).unwrap();
        let certificate = ca.issue(&leaf, &key, validity).unwrap();
        let (key, text) = (key.to_pem().unwrap(), pem::encode("CERTIFICATE", certificate.der()));
        let paths = Paths::from_stem(&dir, "server");
        for step in &pair::steps(&paths, key.as_bytes(), 0o600, text.as_bytes())[..steps_done] {
            step.apply(None).unwrap();
        }
        // Temporary files left by an interrupted write.
        for name in [".server.crt.next.tmp", ".server.key.next.tmp"] {
            std::fs::write(dir.join(name), "-----BEGIN torn").unwrap();
        }
        CrashedIssuance { _guard: guard, dir, ca, desired, renewal_time, new_serial: certificate.serial }
    }

    fn load(crashed: &CrashedIssuance) -> Result<Identity, crate::IdentityError> {
        let at = |name| crashed.dir.join(name);
        let files =
            IdentityFiles { certificate: at("server.crt"), key: at("server.key"), authorities: vec![at("ca.crt")] };
        Identity::load(&files, crashed.renewal_time)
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

            let outcome = run(&crashed.dir, &crashed.desired, &crashed.ca, None, crashed.renewal_time).unwrap();
            match (steps_done, outcome.done.as_slice()) {
                (0..=2, [Action::Issue { because: Reason::Due(_), .. }]) | (4, []) => {}
                // Completing the rename needs no new signature from the CA.
                (3, [Action::Finish { stem }]) => assert_eq!(stem, "server"),
                (_, done) => panic!("unexpected actions after a crash at step {steps_done}: {done:?}"),
            }
            let identity = load(&crashed).unwrap();
            assert_eq!(identity.warnings(), [], "{steps_done}");
            let second_run = run(&crashed.dir, &crashed.desired, &crashed.ca, None, crashed.renewal_time).unwrap();
            assert_eq!(second_run.done, [], "{steps_done}");
        }
    }

    #[test]
    fn next_run_repairs_a_crash_during_first_issuance() {
        for steps_done in 0..=4 {
            let crashed = crash_after(steps_done, false);
            assert_eq!(load(&crashed).is_ok(), steps_done >= 3, "{steps_done}");
            run(&crashed.dir, &crashed.desired, &crashed.ca, None, crashed.renewal_time).unwrap();
            assert_eq!(load(&crashed).unwrap().certificate().serial == crashed.new_serial, steps_done >= 3);
        }
    }

    /// A renewal locks only the certificate's own directory, whereas `control-plane boot` issues from a parent
    /// directory.
    #[test]
    fn issuing_waits_for_a_subdirectory_lock() {
        let CrashedIssuance { _guard, dir, ca, desired, renewal_time, .. } = crash_after(0, false);
        let below: Vec<Leaf> =
            desired.iter().map(|leaf| Leaf { stem: format!("pki/{}", leaf.stem), ..leaf.clone() }).collect();
        std::fs::create_dir(dir.join("pki")).unwrap();
        let renewal = durable::lock(&dir.join("pki")).unwrap();
        let (done, is_done) = std::sync::mpsc::channel();
        std::thread::scope(|scope| {
            scope.spawn(|| done.send(run(&dir, &below, &ca, None, renewal_time).unwrap().done.len()));
            assert!(is_done.recv_timeout(Duration::from_millis(500)).is_err());
            drop(renewal);
            assert_eq!(is_done.recv().unwrap(), 1);
        });
    }

    #[test]
    fn in_memory_certificate_is_renewed_in_the_last_quarter_of_its_life() {
        let now: Timestamp = "2026-12-24T12:00:00Z".parse().unwrap();
        let days = |days: i64| SignedDuration::from_hours(24 * days);
        let [own, other] = [now - days(1), now + days(1)]
            .map(|since| Ca::create(&Ca::default_name(), KeyType::EcdsaP256, since).unwrap());
        let leaf = crate::cluster::administrator("any", KeyType::EcdsaP256);
        let (issued, another) = (own.issue_in_memory(&leaf, now).unwrap(), own.issue_in_memory(&leaf, now).unwrap());
        let is_good = |issued: &(String, Zeroizing<String>), ca: &Ca, exposure, after| {
            super::is_up_to_date(&leaf, issued, exposure, ca.certificate(), now + days(after))
        };
        assert!(is_good(&issued, &own, Exposure::Owner, 273));
        assert!(!is_good(&issued, &own, Exposure::Owner, 275));
        assert!(!is_good(&issued, &own, Exposure::World, 0));
        assert!(!is_good(&(issued.0.clone(), another.1), &own, Exposure::Owner, 0));
        // A certificate from another CA is out of date even while the current CA is not yet valid.
        for after in [0, 2] {
            assert!(!is_good(&issued, &other, Exposure::Owner, after));
        }
    }
}
