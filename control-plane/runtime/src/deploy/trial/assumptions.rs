//! What the emulators cannot show about AWS, and whether a trial's observations confirm it. Pure.

use super::plan::Step;
use std::fmt;
use std::time::Duration;

/// A client that loses its controller needs one request timeout and one election. Any longer pause is an outage.
const MAX_WRITE_GAP: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Assumption {
    Quotas,
    FixedInterfaces,
    ElasticIps,
    IamKubeconfig,
    TerminationQueue,
    Replacement,
    AutoscalerRole,
    UpdateInPlace,
    InterfaceRelease,
    WritesDuringRoll,
    IngressDuringRoll,
    ApiBalancerDuringRoll,
    Restore,
    InterfacesDetach,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// With the figures that show it, if there are any.
    Confirmed(Option<String>),
    Refuted(String),
    /// The cluster or this machine lacks what the check needs, or the trial has not got that far.
    NotChecked(String),
}

/// The results of a client that repeats one request.
#[derive(Debug, Default)]
pub(super) struct Requests {
    total: usize,
    failed: usize,
    first_error: Option<String>,
    /// The longest time without a successful request.
    longest_gap: Duration,
    /// Since the client started.
    last_success: Duration,
}

impl Assumption {
    pub(super) const ALL: [Self; 14] = [
        Self::Quotas,
        Self::FixedInterfaces,
        Self::ElasticIps,
        Self::IamKubeconfig,
        Self::TerminationQueue,
        Self::Replacement,
        Self::AutoscalerRole,
        Self::UpdateInPlace,
        Self::InterfaceRelease,
        Self::WritesDuringRoll,
        Self::IngressDuringRoll,
        Self::ApiBalancerDuringRoll,
        Self::Restore,
        Self::InterfacesDetach,
    ];

    /// Returns the step that cannot pass unless the assumption holds, or `None` if it needs an observation of its own.
    pub(super) fn shown_by(self) -> Option<Step> {
        match self {
            Self::Quotas | Self::FixedInterfaces => Some(Step::Up),
            Self::Replacement => Some(Step::Terminate),
            Self::UpdateInPlace => Some(Step::Change),
            Self::InterfaceRelease => Some(Step::Roll),
            Self::Restore => Some(Step::Resume),
            Self::InterfacesDetach => Some(Step::Down),

            Self::ElasticIps
            | Self::IamKubeconfig
            | Self::TerminationQueue
            | Self::AutoscalerRole
            | Self::WritesDuringRoll
            | Self::IngressDuringRoll
            | Self::ApiBalancerDuringRoll => None,
        }
    }
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Quotas => "The quotas suffice, and Auto Scaling may use the default EBS key.",
            Self::FixedInterfaces => "Auto Scaling launches each controller with its fixed ENI.",
            Self::ElasticIps => "Controllers are reachable at their Elastic IPs.",
            Self::IamKubeconfig => "STS accepts the IAM kubeconfig.",
            Self::TerminationQueue => "EventBridge delivers to the encrypted termination queue.",
            Self::Replacement => "Auto Scaling replaces a terminated controller, at the same address.",
            Self::AutoscalerRole => "The cluster autoscaler's role may resize a node group.",
            Self::UpdateInPlace => "A new launch template version updates its group in place.",
            Self::InterfaceRelease => "A controller's ENI is released in time for its replacement during a roll.",
            Self::WritesDuringRoll => "A client that tries all API addresses keeps writing during a roll.",
            Self::IngressDuringRoll => "Auto Scaling deregisters a worker before it stops serving.",
            Self::ApiBalancerDuringRoll => "The API load balancer stops using a controller before it stops serving.",
            Self::Restore => "New controllers restore a paused cluster from its backups.",
            Self::InterfacesDetach => "No network interface keeps `down` from deleting the stacks.",
        })
    }
}

impl Outcome {
    pub(super) fn not_checked(reason: &str) -> Self {
        Self::NotChecked(reason.into())
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Confirmed(None) => f.write_str("yes"),
            Self::Confirmed(Some(figures)) => write!(f, "yes: {figures}"),
            Self::Refuted(reason) => write!(f, "NO: {reason}"),
            Self::NotChecked(reason) => write!(f, "not checked: {reason}"),
        }
    }
}

impl Requests {
    /// Adds a request that ended `elapsed` after the client started.
    pub(super) fn add(&mut self, elapsed: Duration, result: Result<(), String>) {
        self.total += 1;
        self.longest_gap = self.longest_gap.max(elapsed.saturating_sub(self.last_success));

        match result {
            Ok(()) => self.last_success = elapsed,
            Err(error) => {
                self.failed += 1;
                self.first_error.get_or_insert(error);
            }
        }
    }

    /// Judges the requests to a load balancer, of which none may fail.
    pub(super) fn judge_failures(&self) -> Outcome {
        let figures = format!("{} of {} requests failed", self.failed, self.total);
        match &self.first_error {
            Some(error) => Outcome::Refuted(format!("{figures}, the first with {error}")),
            None => Outcome::Confirmed(Some(figures)),
        }
    }

    /// Judges a client that may lose a request to a controller that stops, and then tries another.
    pub(super) fn judge_gaps(&self) -> Outcome {
        let written = self.total - self.failed;
        let figures = format!("{written} writes, at most {:.1} s apart", self.longest_gap.as_secs_f64());

        let has_kept_writing = written > 0 && self.longest_gap <= MAX_WRITE_GAP;
        if has_kept_writing { Outcome::Confirmed(Some(figures)) } else { Outcome::Refuted(figures) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each request has the second at which it ended, and whether it succeeded.
    fn requests(results: &[(u64, bool)]) -> Requests {
        let mut requests = Requests::default();
        for &(second, has_succeeded) in results {
            let result = if has_succeeded { Ok(()) } else { Err(format!("error at {second}")) };
            requests.add(Duration::from_secs(second), result);
        }
        requests
    }

    #[test]
    fn one_failed_request_to_a_load_balancer_refutes_its_assumption() {
        let clean = requests(&[(1, true), (2, true)]).judge_failures();
        let failing = requests(&[(1, true), (2, false), (3, false), (4, true)]).judge_failures();

        assert_eq!(clean.to_string(), "yes: 0 of 2 requests failed");
        assert_eq!(failing.to_string(), "NO: 2 of 4 requests failed, the first with error at 2");
    }

    #[test]
    fn a_writer_may_lose_a_request_but_not_pause_for_long() {
        for (results, expected) in [
            (&[(1, true), (6, false), (7, true)][..], "yes: 2 writes, at most 6.0 s apart"),
            (&[(1, true), (9, false), (17, true)], "NO: 2 writes, at most 16.0 s apart"),
            (&[(1, true), (10, false), (20, false)], "NO: 1 writes, at most 19.0 s apart"),
            (&[(1, false)], "NO: 0 writes, at most 1.0 s apart"),
        ] {
            assert_eq!(requests(results).judge_gaps().to_string(), expected);
        }
    }
}
