//! Decides which certificates to issue and when to check again. No I/O.
//!
//! A certificate is issued if it is missing, differs from the desired one or is due for renewal. It is skipped if its
//! files are unreadable, or if renewal cannot extend it because the CA expires at the same time.

use super::observe::{ExistingPair, LeafState};
use crate::certificate::Certificate;
use crate::clock::Validity;
use crate::leaf::{BACKDATED, Difference, Leaf};
use crate::permission::Exposure;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::fmt;

/// The actions to apply, the reason for each, and when to plan again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// In the order of the desired certificates.
    pub actions: Vec<Action>,
    /// When the next certificate becomes due, or the CA becomes valid. `None` if time alone changes nothing.
    pub wake_at: Option<Timestamp>,
    /// The stem and verdict of each desired certificate.
    pub report: Vec<(String, Verdict)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Issue and write a certificate, with a new key unless the existing one can be reused.
    Issue {
        leaf: Box<Leaf>,
        /// Never extends past the CA's expiry.
        validity: Validity,
        because: Reason,
    },
    /// Complete an interrupted renewal by renaming the `.next` certificate into place.
    Finish {
        /// The certificate's file name without its extension.
        stem: String,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The value is the path of the missing file.
    Missing(String),
    /// The key and certificate are malformed or do not match.
    Damaged(String),
    /// The certificate does not verify against the current CA. The value is its issuer name.
    OtherIssuer(String),
    /// The certificate does not match its specification.
    Differs(Difference),
    /// The key was world-accessible.
    Exposed,
    /// The certificate is not valid yet, because the clock was ahead when it was issued.
    NotYetValid(Timestamp),
    Expired(Timestamp),
    /// The certificate is in its renewal window. The value is its expiry.
    Due(Timestamp),
}

/// The planner's decision for one certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The certificate is up to date.
    Good {
        /// When renewal becomes due.
        due: Timestamp,
    },
    /// The certificate is due, but renewal cannot extend it because the CA expires at this time.
    AuthorityEnds(Timestamp),
    Issue(Reason),
    /// An interrupted renewal will be completed, and the certificate checked again.
    Finish,
    /// Skipped, because the files could not be read or must not be replaced.
    Unknown(String),
    /// Nothing can be issued, because the CA is expired or not yet valid.
    AuthorityInvalid(Validity),
}

/// Decides which certificates to issue. `found` has the observed state of each certificate by stem. A certificate
/// without an entry was not observed, and is skipped.
#[must_use]
pub fn plan(desired: &[Leaf], found: &BTreeMap<String, LeafState>, ca: &Certificate, now: Timestamp) -> Plan {
    let mut plan = Plan { actions: Vec::new(), wake_at: None, report: Vec::new() };
    for leaf in desired {
        let (verdict, action) = plan_leaf(leaf, found.get(&leaf.stem), ca, now);
        plan.actions.extend(action);
        let wake_at = match &verdict {
            Verdict::Good { due } => Some(*due),
            Verdict::AuthorityInvalid(validity) if now < validity.not_before => Some(validity.not_before),
            _ => None,
        };
        plan.wake_at = plan.wake_at.into_iter().chain(wake_at).min();
        plan.report.push((leaf.stem.clone(), verdict));
    }
    plan
}

fn plan_leaf(leaf: &Leaf, found: Option<&LeafState>, ca: &Certificate, now: Timestamp) -> (Verdict, Option<Action>) {
    let new = new_validity(leaf, ca, now);
    let reason = match found {
        None => return (Verdict::Unknown("certificate was not checked".into()), None),
        Some(LeafState::Hidden { why }) => return (Verdict::Unknown(why.clone()), None),
        Some(LeafState::Interrupted) => return (Verdict::Finish, Some(Action::Finish { stem: leaf.stem.clone() })),
        Some(LeafState::Missing { file }) => Reason::Missing(file.clone()),
        Some(LeafState::Damaged { why }) => Reason::Damaged(why.clone()),
        Some(LeafState::Pair(pair)) => match check_pair(leaf, pair, new, now) {
            Ok(verdict) => return (verdict, None),
            Err(reason) => reason,
        },
    };
    match new {
        Some(validity) => {
            let action = Action::Issue { leaf: Box::new(leaf.clone()), validity, because: reason.clone() };
            (Verdict::Issue(reason), Some(action))
        }
        None => (Verdict::AuthorityInvalid(ca.validity), None),
    }
}

/// Returns the validity period for a certificate issued now, capped at the CA's expiry. Returns `None` while the CA is
/// not valid.
fn new_validity(leaf: &Leaf, ca: &Certificate, now: Timestamp) -> Option<Validity> {
    let full = Validity::from(now, BACKDATED, leaf.life)?;
    let validity = Validity { not_after: full.not_after.min(ca.validity.not_after), ..full };
    ca.validity.is_valid_at(now).then_some(validity)
}

/// Decides whether an existing certificate and key still satisfy `leaf`. `Ok` keeps them. `Err` is not a failure: it
/// has the first reason to reissue them.
///
/// `new_validity` is what a certificate issued now would get, capped at the CA's expiry. It is `None` while the CA is
/// not valid.
fn check_pair(
    leaf: &Leaf,
    pair: &ExistingPair,
    new_validity: Option<Validity>,
    now: Timestamp,
) -> Result<Verdict, Reason> {
    let certificate = &pair.certificate;
    if certificate.version != 3 {
        // Check this first: verifiers reject other versions, so the issuer cannot be determined.
        return Err(Reason::Differs(Difference::Version));
    }
    if !pair.is_ours {
        return Err(Reason::OtherIssuer(certificate.issuer.to_string()));
    }

    if let Some(difference) = leaf.differs_from(certificate) {
        return Err(Reason::Differs(difference));
    }
    if pair.exposure == Exposure::World {
        return Err(Reason::Exposed);
    }

    let validity = certificate.validity;
    if now < validity.not_before {
        return Err(Reason::NotYetValid(validity.not_before));
    }
    if !validity.is_valid_at(now) {
        return Err(Reason::Expired(validity.not_after));
    }

    let due = renewal_time(validity, leaf.renew_in_last);
    if now < due {
        return Ok(Verdict::Good { due });
    }

    match new_validity {
        // A renewal would not extend the lifetime, so every run would reissue the certificate until the CA expires.
        Some(new) if new.not_after <= validity.not_after => Ok(Verdict::AuthorityEnds(validity.not_after)),
        _ => Err(Reason::Due(validity.not_after)),
    }
}

/// Returns the time at which `1 / renew_in_last` of the lifetime remains.
fn renewal_time(validity: Validity, renew_in_last: u32) -> Timestamp {
    let remaining = validity.lifetime() / i32::try_from(renew_in_last.max(1)).unwrap_or(i32::MAX);
    validity.not_after.checked_sub(remaining).unwrap_or(validity.not_before)
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(file) => write!(f, "{file} is missing"),
            Self::Damaged(why) => f.write_str(why),
            Self::OtherIssuer(issuer) => write!(f, "signed by a different CA, {issuer}"),
            Self::Differs(Difference::Version) => f.write_str("not X.509 version 3"),
            Self::Differs(Difference::Subject) => f.write_str("subject changed"),
            Self::Differs(Difference::Usage) => f.write_str("key usages changed"),
            Self::Differs(Difference::Hosts) => f.write_str("SANs changed"),
            Self::Exposed => f.write_str("private key was world-accessible"),
            Self::NotYetValid(from) => write!(f, "not valid before {from}"),
            Self::Expired(at) => write!(f, "expired at {at}"),
            Self::Due(at) => write!(f, "expires at {at}"),
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Good { due } => write!(f, "valid, renewal due at {due}"),
            Self::AuthorityEnds(at) => write!(f, "valid until {at}; cannot be extended because the CA expires then"),
            Self::Issue(reason) => write!(f, "issued ({reason})"),
            Self::Finish => f.write_str("completed an interrupted renewal"),
            Self::Unknown(why) => write!(f, "skipped: {why}"),
            Self::AuthorityInvalid(validity) => {
                write!(f, "not issued: the CA is only valid from {} to {}", validity.not_before, validity.not_after)
            }
        }
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Issue { leaf, validity, because } => {
                write!(f, "issue {}, valid until {} ({because})", leaf.stem, validity.not_after)
            }
            Self::Finish { stem } => write!(f, "complete the interrupted renewal of {stem}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ca::Ca;
    use crate::key::{KeyType, PrivateKey};
    use crate::leaf;
    use crate::role::Role;
    use jiff::SignedDuration;
    use proptest::prelude::*;
    use std::collections::BTreeSet;
    use std::sync::LazyLock;

    fn at_hour(hours: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_hours(hours)
    }

    /// A real CA certificate, leaf specification and leaf certificate. The tests override their parsed fields.
    static FIXTURE: LazyLock<(Certificate, Leaf, Certificate)> = LazyLock::new(|| {
        let now = at_hour(400_000);
        let authority = Ca::create(&Ca::default_name(), KeyType::EcdsaP256, now).unwrap();
        let leaf = leaf::etcd(&BTreeSet::new(), KeyType::EcdsaP256, Role::None).remove(0);
        let key = PrivateKey::generate(KeyType::EcdsaP256).unwrap();
        let validity = Validity::from(now, BACKDATED, leaf.life).unwrap();
        let certificate = authority.issue(&leaf, &key, validity).unwrap();
        (authority.certificate().clone(), leaf, certificate)
    });

    fn with_fields(original: &Certificate, validity: Validity, version: u32) -> Certificate {
        let mut certificate = original.clone();
        (certificate.validity, certificate.version) = (validity, version);
        certificate
    }

    prop_compose! {
        fn any_validity()(from in 300_000_i64..500_000, hours in 0_i64..100_000) -> Validity {
            Validity { not_before: at_hour(from), not_after: at_hour(from + hours) }
        }
    }

    prop_compose! {
        fn any_pair()(
            validity in any_validity(),
            is_ours: bool,
            exposure in prop_oneof![Just(Exposure::Owner), Just(Exposure::Group), Just(Exposure::World)],
            version in 1_u32..=3,
        ) -> LeafState {
            let certificate = with_fields(&FIXTURE.2, validity, version);
            LeafState::Pair(Box::new(ExistingPair { certificate, is_ours, exposure }))
        }
    }

    fn any_found() -> impl Strategy<Value = Option<LeafState>> {
        prop_oneof![
            Just(None),
            Just(Some(LeafState::Missing { file: "server.key".into() })),
            Just(Some(LeafState::Hidden { why: "denied".into() })),
            Just(Some(LeafState::Damaged { why: "torn".into() })),
            Just(Some(LeafState::Interrupted)),
            any_pair().prop_map(Some),
            any_pair().prop_map(Some),
        ]
    }

    fn decide(found: Option<&LeafState>, ca: Validity, now: Timestamp) -> Plan {
        let ca = with_fields(&FIXTURE.0, ca, 3);
        let found = found.map(|found| (FIXTURE.1.stem.clone(), found.clone())).into_iter().collect();
        plan(std::slice::from_ref(&FIXTURE.1), &found, &ca, now)
    }

    fn issued(plan: &Plan) -> Option<Validity> {
        plan.actions.iter().find_map(|action| match action {
            Action::Issue { validity, .. } => Some(*validity),
            Action::Finish { .. } => None,
        })
    }

    /// Returns the observed state after a certificate with this validity has been issued.
    fn state_after_issuing(validity: Validity) -> LeafState {
        let certificate = with_fields(&FIXTURE.2, validity, 3);
        LeafState::Pair(Box::new(ExistingPair { certificate, is_ours: true, exposure: Exposure::Owner }))
    }

    proptest! {
        /// S20: a missing observation never leads to an action.
        #[test]
        fn unobserved_or_unreadable_files_cause_no_action(ca_validity in any_validity(), hour in 300_000_i64..600_000) {
            prop_assert_eq!(decide(None, ca_validity, at_hour(hour)).actions, []);
            let hidden = LeafState::Hidden { why: "denied".into() };
            prop_assert_eq!(decide(Some(&hidden), ca_validity, at_hour(hour)).actions, []);
        }

        #[test]
        fn issuing_once_converges_and_schedules_the_renewal(
            found in any_found(), ca_validity in any_validity(), hour in 300_000_i64..600_000,
        ) {
            let now = at_hour(hour);
            if let Some(validity) = issued(&decide(found.as_ref(), ca_validity, now)) {
                prop_assert!(ca_validity.is_valid_at(now) && validity.is_valid_at(now));
                prop_assert!(validity.not_after <= ca_validity.not_after);
                let next = decide(Some(&state_after_issuing(validity)), ca_validity, now);
                prop_assert_eq!(&next.actions, &[]);
                if let Some(wake_at) = next.wake_at {
                    prop_assert!(now < wake_at && wake_at <= validity.not_after);
                }
            }
        }

        /// No action is planned before `wake_at`. At `wake_at`, a valid certificate is renewed if that extends its
        /// expiry.
        #[test]
        fn renewal_becomes_due_exactly_at_wake_at(validity in any_validity(), ca_validity in any_validity(), hour in 300_000_i64..500_000) {
            let found = state_after_issuing(validity);
            let seen = decide(Some(&found), ca_validity, at_hour(hour));
            prop_assume!(seen.actions.is_empty());
            let Some(wake_at) = seen.wake_at else { return Ok(()) };
            prop_assert!(wake_at > at_hour(hour));
            let just_before = wake_at - SignedDuration::from_secs(1);
            prop_assert_eq!(decide(Some(&found), ca_validity, just_before).actions, []);
            let then = decide(Some(&found), ca_validity, wake_at);
            prop_assume!(matches!(seen.report[0].1, Verdict::Good { .. }));
            let can_be_longer = ca_validity.is_valid_at(wake_at)
                && (wake_at + FIXTURE.1.life).min(ca_validity.not_after) > validity.not_after;
            prop_assert_eq!(issued(&then).is_some(), can_be_longer, "{:?}", then.report);
        }
    }

    #[test]
    fn renewal_time_is_a_fraction_of_the_lifetime() {
        let validity = Validity { not_before: at_hour(0), not_after: at_hour(400) };
        assert_eq!(
            [1, 3, 4].map(|part| renewal_time(validity, part)),
            [at_hour(0), at_hour(400) - SignedDuration::from_mins(8000), at_hour(300)]
        );
    }

    #[test]
    fn actions_and_verdicts_display_their_reasons() {
        let found = LeafState::Damaged { why: "server.key is corrupt".into() };
        let ca_validity = Validity { not_before: at_hour(400_000), not_after: at_hour(500_000) };
        let plan = decide(Some(&found), ca_validity, at_hour(400_001));
        assert_eq!(
            plan.actions[0].to_string(),
            "issue server, valid until 2016-08-18T17:00:00Z (server.key is corrupt)"
        );
        assert_eq!(plan.report[0].1.to_string(), "issued (server.key is corrupt)");
        let late = decide(Some(&found), ca_validity, at_hour(500_001));
        assert_eq!(
            late.report[0].1.to_string(),
            "not issued: the CA is only valid from 2015-08-19T16:00:00Z to 2027-01-15T08:00:00Z"
        );
    }
}
