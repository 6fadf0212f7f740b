//! Classifies etcd client errors and whether the call may have taken effect.
//!
//! etcd's gRPC codes are unreliable: one error can arrive as `FailedPrecondition` or `Unknown`, depending on the code
//! path. Classification uses the messages, which are stable from 3.4 to 3.7 (`api/v3rpc/rpctypes/error.go`).

use std::fmt;
use std::io;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{call} at {place}: {kind}{}", detail.as_ref().map_or(String::new(), |detail| format!(" ({detail})")))]
pub struct CallError {
    /// The name of the call, such as "add learner".
    pub call: &'static str,
    /// The address of the member that was called.
    pub place: String,
    pub kind: Kind,
    /// Whether the call may have taken effect anyway.
    pub effect: Effect,
    /// The underlying error message, if `kind` is not specific enough. At most 200 characters.
    pub detail: Option<String>,
}

/// Whether a failed call may have changed the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The change was not applied and never will be.
    None,
    /// The change may have been applied, or may still be. Check the cluster's state before retrying.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The connection failed, so the request was never sent.
    NotConnected,
    /// No response arrived within the client's timeout.
    Timeout,
    /// The connection broke, or the server is stopping.
    Unavailable,
    NoLeader,
    /// Only the leader accepts this request.
    NotLeader,
    /// The leader changed during the call.
    LeaderChanged,
    /// The request timed out inside etcd for lack of a quorum.
    NoQuorum,
    /// etcd rejected a membership change because some members have not been connected for the last 5 s.
    Unhealthy,
    /// etcd rejected a membership change because the started members would no longer form a quorum.
    NotEnoughStarted,
    LearnerNotReady,
    /// The member is not a learner. An earlier promotion may have succeeded.
    NotLearner,
    TooManyLearners,
    /// The member does not exist. An earlier removal may have succeeded.
    MemberNotFound,
    /// A member already has this peer URL. An earlier addition may have succeeded.
    PeerUrlExists,
    /// The target of a leadership transfer cannot become leader.
    BadTransferee,
    NotForLearners,
    Compacted,
    /// The revision is higher than the current one.
    FutureRevision,
    /// The database has reached its quota (`NOSPACE`).
    NoSpace,
    /// The cluster has a `CORRUPT` alarm and rejects writes.
    Corrupt,
    /// Credentials are missing or wrong, or the user lacks the permission.
    AuthRequired,
    /// etcd is overloaded ("too many requests").
    Busy,
    Other,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotConnected => "cannot connect",
            Self::Timeout => "request timed out",
            Self::Unavailable => "connection lost",
            Self::NoLeader => "no leader",
            Self::NotLeader => "not the leader",
            Self::LeaderChanged => "leader changed",
            Self::NoQuorum => "no quorum",
            Self::Unhealthy => "unhealthy cluster: not all members are connected",
            Self::NotEnoughStarted => "not enough started members",
            Self::LearnerNotReady => "learner is not in sync with the leader",
            Self::NotLearner => "member is not a learner",
            Self::TooManyLearners => "too many learners",
            Self::MemberNotFound => "member not found",
            Self::PeerUrlExists => "peer URL already exists",
            Self::BadTransferee => "member cannot become leader",
            Self::NotForLearners => "request is not supported by learners",
            Self::Compacted => "revision has been compacted",
            Self::FutureRevision => "revision is in the future",
            Self::NoSpace => "database space exceeded (NOSPACE)",
            Self::Corrupt => "cluster has a CORRUPT alarm",
            Self::AuthRequired => "not authorized",
            Self::Busy => "too many requests",
            Self::Other => "failed",
        })
    }
}

impl CallError {
    /// Returns whether the token was missing, expired, or older than a change of the users. The call has had no effect
    /// then, and etcd's own client also logs in again and repeats it.
    pub(super) fn is_token_invalid(&self) -> bool {
        let detail = self.detail.as_deref().unwrap_or_default();
        ["user name is empty", "invalid auth token", "auth store is old"].iter().any(|part| detail.contains(part))
    }
}

/// Substrings of etcd's error messages. The first match wins.
const MESSAGES: &[(&str, Kind)] = &[
    ("no leader", Kind::NoLeader),
    ("not leader", Kind::NotLeader),
    ("leader changed", Kind::LeaderChanged),
    ("request timed out", Kind::NoQuorum),
    ("unhealthy cluster", Kind::Unhealthy),
    ("not enough started members", Kind::NotEnoughStarted),
    ("in sync with leader", Kind::LearnerNotReady),
    ("can only promote a learner member", Kind::NotLearner),
    ("too many learner members", Kind::TooManyLearners),
    ("member not found", Kind::MemberNotFound),
    ("Peer URLs already exists", Kind::PeerUrlExists),
    // Adding the same URL twice within a second generates the same member ID, and etcd checks the ID first.
    ("member ID already exist", Kind::PeerUrlExists),
    ("bad leader transferee", Kind::BadTransferee),
    ("rpc not supported for learner", Kind::NotForLearners),
    ("required revision has been compacted", Kind::Compacted),
    ("required revision is a future revision", Kind::FutureRevision),
    ("database space exceeded", Kind::NoSpace),
    ("corrupt cluster", Kind::Corrupt),
    ("too many requests", Kind::Busy),
    ("user name is empty", Kind::AuthRequired),
    ("user name not found", Kind::AuthRequired),
    ("revision in header is old", Kind::AuthRequired),
    ("invalid auth token", Kind::AuthRequired),
    ("permission denied", Kind::AuthRequired),
    ("authentication failed", Kind::AuthRequired),
    ("auth store is old", Kind::AuthRequired),
    ("authentication is not enabled", Kind::AuthRequired),
    ("server stopped", Kind::Unavailable),
];

impl Kind {
    /// Returns whether a write that failed with this error may have been applied.
    fn effect(self) -> Effect {
        match self {
            // `NoSpace` is ambiguous because etcd applies the put that exceeds the quota and still returns an error.
            Self::Timeout
            | Self::Unavailable
            | Self::NoLeader
            | Self::LeaderChanged
            | Self::NoQuorum
            | Self::NoSpace
            | Self::Other => Effect::Unknown,
            _ => Effect::None,
        }
    }
}

/// Marks a connection failure in an error's source chain, which shows that the request was never sent.
#[derive(Debug)]
pub(super) struct ConnectError(pub(super) io::Error);

impl fmt::Display for ConnectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl std::error::Error for ConnectError {}

/// The context of a call, used to build its errors.
#[derive(Clone, Copy, Debug)]
pub(super) struct Call<'a> {
    pub(super) name: &'static str,
    pub(super) address: &'a str,
    pub(super) is_write: bool,
}

impl Call<'_> {
    pub(super) fn timed_out(self) -> CallError {
        self.error(Kind::Timeout, None)
    }

    pub(super) fn failed(self, error: &etcd_client::Error) -> CallError {
        let etcd_client::Error::GRpcStatus(status) = error else {
            return self.error(Kind::Other, Some(error.to_string()));
        };
        for error in e2d_support::error::sources(status) {
            if let Some(ConnectError(reason)) = error.downcast_ref() {
                return self.error(Kind::NotConnected, Some(reason.to_string()));
            }
        }
        let message = status.message();
        let known = MESSAGES.iter().find(|(part, _)| message.contains(part)).map(|(_, kind)| *kind);
        let kind = known.unwrap_or(match status.code() {
            tonic::Code::Unavailable | tonic::Code::Cancelled => Kind::Unavailable,
            tonic::Code::DeadlineExceeded => Kind::Timeout,
            tonic::Code::Unauthenticated | tonic::Code::PermissionDenied => Kind::AuthRequired,
            _ => Kind::Other,
        });
        let detail = matches!(kind, Kind::Other | Kind::Unavailable | Kind::AuthRequired).then(|| message.to_owned());
        self.error(kind, detail)
    }

    /// Builds the error for an unexpected response.
    pub(super) fn malformed(self, what: &str) -> CallError {
        self.error(Kind::Other, Some(what.to_owned()))
    }

    fn error(self, kind: Kind, detail: Option<String>) -> CallError {
        let effect = if self.is_write { kind.effect() } else { Effect::None };
        let detail = detail.filter(|detail| !detail.is_empty()).map(|detail| detail.chars().take(200).collect());
        CallError { call: self.name, place: self.address.to_owned(), kind, effect, detail }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tonic::{Code, Status};

    fn error(is_write: bool, code: Code, message: &str) -> CallError {
        let call = Call { name: "add learner", address: "/run/etcd", is_write };
        call.failed(&etcd_client::Error::GRpcStatus(Status::new(code, message)))
    }

    #[test]
    fn errors_are_classified_by_message_rather_than_grpc_code() {
        for code in [Code::Unknown, Code::FailedPrecondition] {
            let message = "etcdserver: re-configuration failed due to not enough started members";
            assert_eq!(error(true, code, message).kind, Kind::NotEnoughStarted);
        }
        let promote = "etcdserver: can only promote a learner member";
        assert_eq!(error(true, Code::FailedPrecondition, promote).kind, Kind::NotLearner);
        let behind = format!("{promote} which is in sync with leader");
        assert_eq!(error(true, Code::FailedPrecondition, &behind).kind, Kind::LearnerNotReady);
        let timeout = "etcdserver: request timed out, possibly due to previous leader failure";
        assert_eq!(error(true, Code::Unavailable, timeout).kind, Kind::NoQuorum);
        assert_eq!(error(true, Code::Unavailable, "etcdserver: unhealthy cluster").kind, Kind::Unhealthy);
        assert_eq!(error(true, Code::Unavailable, "broken pipe").kind, Kind::Unavailable);
    }

    #[test]
    fn effect_is_unknown_only_for_ambiguous_write_failures() {
        let is_ambiguous = |message| error(true, Code::Unavailable, message).effect == Effect::Unknown;
        for message in ["", "etcdserver: request timed out", "etcdserver: leader changed", "etcdserver: server stopped"]
        {
            assert!(is_ambiguous(message), "{message}");
        }
        assert!(
            is_ambiguous("etcdserver: mvcc: database space exceeded"),
            "etcd applies the put that exceeds the quota"
        );
        for message in ["etcdserver: unhealthy cluster", "etcdserver: not leader", "etcdserver: member not found"] {
            assert!(!is_ambiguous(message), "{message}");
        }
        assert_eq!(error(false, Code::Unavailable, "").effect, Effect::None, "a failed read has no effect");
        let promote = Call { name: "promote", address: "", is_write: true };
        assert_eq!(promote.timed_out().effect, Effect::Unknown);
        assert_eq!(Call { is_write: false, ..promote }.timed_out().effect, Effect::None);
    }

    #[test]
    fn error_message_names_the_call_and_is_truncated() {
        let message = error(true, Code::Unknown, &"x".repeat(10_000)).to_string();
        assert!(message.starts_with("add learner at /run/etcd: failed (xxx"), "{message}");
        assert!(message.len() < 300);
        assert_eq!(
            error(true, Code::Unknown, "etcdserver: not leader").to_string(),
            "add learner at /run/etcd: not the leader"
        );
    }
}
