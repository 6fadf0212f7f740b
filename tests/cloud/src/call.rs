//! The request log: each request with the action, resource and condition keys by which IAM would authorize it.

use std::collections::BTreeMap;

/// A request that reached the AWS endpoint.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Call {
    /// Id of the calling instance; `None` for the operator.
    pub instance: Option<String>,
    /// Name of the IAM role of the caller's session or instance profile.
    pub role: Option<String>,
    pub action: String,
    /// ARN, or `*`.
    pub resource: String,
    /// IAM condition keys.
    pub context: BTreeMap<String, String>,
}

impl Call {
    /// Whether the action can change anything.
    #[must_use]
    pub fn is_write(&self) -> bool {
        ![":Describe", ":Get", ":List", ":Encrypt", ":Decrypt"].iter().any(|verb| self.action.contains(verb))
    }
}

/// Selects an operator request whose response the emulator withholds after the request has taken effect. This is
/// unrelated to `e2d hold`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hold {
    /// The next request with this IAM action.
    Action(String),
    /// The next write to a resource whose ARN ends with this text.
    Resource(String),
    /// The nth write from now, counted from 1.
    Write(usize),
    /// The response is being withheld, until the hold is cleared.
    Reached,
}

impl Hold {
    /// Counts a call, and returns whether to withhold its response.
    pub(crate) fn should_withhold(&mut self, call: &Call) -> bool {
        match self {
            Self::Action(action) if *action == call.action => *self = Self::Reached,
            Self::Resource(end) if call.is_write() && call.resource.ends_with(end.as_str()) => *self = Self::Reached,
            Self::Write(1) if call.is_write() => *self = Self::Reached,
            Self::Write(left) if call.is_write() => *left -= 1,
            _ => {}
        }
        *self == Self::Reached
    }
}
