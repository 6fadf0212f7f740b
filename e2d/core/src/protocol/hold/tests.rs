//! Tests of hold precedence, expiry and encoding.

use super::*;
use proptest::prelude::*;

fn at(seconds: u64) -> Moment {
    Moment(seconds * 1_000_000)
}

/// Generates requests from few sequence numbers and nonces, so that they collide. Two of equal rank are copies of one
/// request, published at different times.
fn requests() -> impl Strategy<Value = Vec<HoldRequest>> {
    let request =
        (1u64..4, 0u64..3, any::<bool>(), 0u64..7_200).prop_map(|(issue, nonce, hold, seconds)| HoldRequest {
            issue,
            nonce,
            reason: if hold { format!("{issue}/{nonce}") } else { String::new() },
            millis: if hold { seconds * 1000 } else { 0 },
        });
    proptest::collection::vec(request, 0..8)
}

fn merge_all(requests: &[HoldRequest], now: Moment) -> HoldState {
    let mut state = HoldState::default();
    for request in requests {
        state.merge(request.clone(), now);
    }
    state
}

/// Returns the winning request's rank and the active hold.
fn outcome(state: &HoldState, now: Moment) -> (Option<(u64, bool, u64)>, Option<Hold>) {
    (state.request.as_ref().map(HoldRequest::rank), state.hold(now))
}

proptest! {
    /// Nodes that received the same requests have the same hold, regardless of ordering and duplicates.
    #[test]
    fn merging_is_commutative_and_idempotent(
        (issued, shuffled) in requests().prop_flat_map(|o| (Just(o.clone()), Just(o).prop_shuffle())),
    ) {
        let twice: Vec<HoldRequest> = shuffled.iter().chain(&issued).cloned().collect();
        prop_assert_eq!(outcome(&merge_all(&issued, at(5)), at(9)), outcome(&merge_all(&twice, at(5)), at(9)));
    }

    /// A newly issued request supersedes all known ones, and a release ends all of their holds.
    #[test]
    fn a_new_request_supersedes_known_ones(issued in requests(), nonce in 0u64..3, later in requests()) {
        let mut state = merge_all(&issued, at(0));
        state.issue(nonce, "why", Duration::from_mins(3), at(1));
        prop_assert_eq!(state.hold(at(1)).map(|hold| (hold.reason, hold.remaining)),
            Some(("why".to_owned(), Duration::from_mins(3))));
        state.issue(nonce, "", Duration::from_mins(3), at(2));
        prop_assert_eq!(state.hold(at(2)), None);
        // Receiving an older request again does not revive its hold.
        for request in issued {
            prop_assert!(!state.merge(request, at(3)));
        }
        prop_assert_eq!(state.hold(at(3)), None);
        // The gossiped release also ends the hold on another node.
        let mut other = merge_all(&later, at(0));
        let release = state.to_publish(at(4)).unwrap();
        if later.iter().all(|request| request.rank() < release.rank()) {
            prop_assert!(other.merge(release, at(4)));
            prop_assert_eq!(other.hold(at(4)), None);
        }
    }

    /// A hold lasts for the requested duration on the issuer's clock. Relaying it through other nodes or the disk
    /// extends it only by rounding, at most one `GRANULARITY` per hop.
    #[test]
    fn a_hold_expires_on_time_when_relayed(minutes in 1u64..3_000, hops in proptest::collection::vec(0u64..100_000, 0..6)) {
        let span = Duration::from_mins(minutes);
        let mut first = HoldState::default();
        first.issue(7, "why", span, at(0));
        prop_assert!(first.hold(at(minutes * 60 - 1)).is_some());
        prop_assert!(first.hold(at(minutes * 60)).is_none());
        let (mut now, mut state) = (0, first);
        for hop in hops {
            now += hop;
            let published = HoldRequest::decode(&state.to_publish(at(now)).unwrap().encode()).unwrap();
            // Each node has its own monotonic clock with an arbitrary origin.
            let mut next = HoldState::default();
            next.merge(published, at(now));
            if let Some(hold) = next.hold(at(now)) {
                // Each hop can round the remaining time up by less than one `GRANULARITY`, and there are at most five hops.
                prop_assert!(Duration::from_secs(now) + hold.remaining < span + GRANULARITY * 5);
            }
            state = next;
        }
    }

    /// Receiving an earlier copy of a request does not extend its hold.
    #[test]
    fn a_stale_copy_does_not_extend_the_hold(elapsed in 0u64..7_200) {
        let mut issuer = HoldState::default();
        issuer.issue(1, "why", Duration::from_hours(1), at(0));
        let old = issuer.to_publish(at(0)).unwrap();
        let before = issuer.hold(at(elapsed));
        issuer.merge(old, at(elapsed));
        prop_assert_eq!(issuer.hold(at(elapsed)), before);
    }

    /// S22: no input causes a panic, or a hold longer than a year.
    #[test]
    fn decoding_arbitrary_bytes_is_safe(bytes in proptest::collection::vec(any::<u8>(), 0..300), millis in any::<u64>()) {
        let _ = HoldRequest::decode(&bytes);
        let request = HoldRequest { issue: u64::MAX, nonce: 1, reason: "x".into(), millis };
        if let Ok(request) = HoldRequest::decode(&request.encode()) {
            prop_assert!(Duration::from_millis(request.millis) <= MAX_DURATION);
        }
        let mut state = merge_all(&[request], at(1));
        state.issue(2, "y", MAX_DURATION * 2, at(1));
    }
}

#[test]
fn a_hold_wins_over_a_concurrent_release() {
    let hold = HoldRequest { issue: 4, nonce: 1, reason: "why".into(), millis: 60_000 };
    let release = HoldRequest { issue: 4, nonce: 9, reason: String::new(), millis: 0 };
    for requests in [[hold.clone(), release.clone()], [release, hold]] {
        assert!(merge_all(&requests, at(0)).hold(at(1)).is_some());
    }
}
