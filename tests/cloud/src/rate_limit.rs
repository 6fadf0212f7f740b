//! Throttles EC2 and Auto Scaling as AWS does: with one token bucket for each action, shared by the whole account.

use crate::query::ApiError;
use crate::state::State;
use std::time::{Duration, Instant};

/// Small enough that a roll of a large group is throttled. AWS's own limits vary by action and account.
const BURST: u32 = 10;
const REFILL_INTERVAL: Duration = Duration::from_millis(250);

/// Returns the error with which a service throttles, if the emulator throttles it.
pub(crate) fn error(service: &str) -> Option<ApiError> {
    let (status, code) = match service {
        "ec2" => (503, "RequestLimitExceeded"),
        "autoscaling" => (400, "Throttling"),
        _ => return None,
    };
    Some(ApiError::new(service, status, code, "Rate exceeded"))
}

pub(crate) fn admit(state: &mut State, service: &str, action: &str) -> Result<(), ApiError> {
    let Some(error) = error(service).filter(|_| state.conditions.limits_rates) else { return Ok(()) };

    let now = Instant::now();
    let full_at = state.buckets_full_at.entry(action.into()).or_insert(now);
    if *full_at > now + REFILL_INTERVAL * (BURST - 1) {
        state.requests.throttled += 1;
        return Err(error);
    }

    *full_at = now.max(*full_at) + REFILL_INTERVAL;
    Ok(())
}
