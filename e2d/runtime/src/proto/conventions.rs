//! What the released messages say without a field of their own.
//!
//! Those messages cannot gain a field, and older nodes and clients read and write these encodings. Everything else uses
//! the types here. A new option gets a new message instead.

use super::{DecisionsRequest, StatusReply};

const AGENT_PHASE: &str = "agent";
const WRITER_ROLE: &str = "writer";
const STANDBY_ROLE: &str = "standby";

/// The prefix of a filter that also selects notes. No line of the log contains a newline, so this changes no other
/// filter's result, and a daemon that predates notes replies with no entries.
const WITH_NOTES: &str = "\nnotes\n";

/// The daemon that a status describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DaemonKind {
    Supervisor,
    Agent(AgentRole),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AgentRole {
    /// It holds the writer's lease.
    Writer,
    Standby,
    /// The status was read from the data directory of a stopped agent.
    Stopped,
}

impl DaemonKind {
    pub fn is_agent(self) -> bool {
        matches!(self, Self::Agent(_))
    }

    pub(crate) fn is_writer(self) -> bool {
        self == Self::Agent(AgentRole::Writer)
    }
}

/// A trait, because a method of `StatusReply` would become part of the Rust API.
pub trait DaemonStatus {
    fn daemon(&self) -> DaemonKind;

    fn mark_as_agent(&mut self, role: AgentRole);
}

impl DaemonStatus for StatusReply {
    fn daemon(&self) -> DaemonKind {
        if self.phase != AGENT_PHASE {
            return DaemonKind::Supervisor;
        }

        DaemonKind::Agent(match self.role.as_str() {
            WRITER_ROLE => AgentRole::Writer,
            STANDBY_ROLE => AgentRole::Standby,
            _ => AgentRole::Stopped,
        })
    }

    fn mark_as_agent(&mut self, role: AgentRole) {
        AGENT_PHASE.clone_into(&mut self.phase);

        match role {
            AgentRole::Writer => WRITER_ROLE.clone_into(&mut self.role),
            AgentRole::Standby => STANDBY_ROLE.clone_into(&mut self.role),
            AgentRole::Stopped => {}
        }
    }
}

/// Selects entries of the decision log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecisionsQuery {
    /// Text that an entry must contain; empty for all entries.
    pub(crate) containing: String,
    /// The maximum number of entries, not counting notes.
    pub(crate) last: u32,
    pub(crate) with_notes: bool,
}

impl DecisionsQuery {
    /// Selects the newest entries, without their notes.
    pub fn new(containing: Option<&str>, last: u32) -> Self {
        Self { containing: containing.unwrap_or_default().to_owned(), last, with_notes: false }
    }

    pub(crate) fn decode(request: &DecisionsRequest) -> Self {
        let filter = request.containing();
        let containing = filter.trim_start_matches(WITH_NOTES).to_owned();
        Self { containing, last: request.last, with_notes: filter.starts_with(WITH_NOTES) }
    }

    pub(crate) fn encode(&self) -> DecisionsRequest {
        let prefix = if self.with_notes { WITH_NOTES } else { "" };
        let filter = format!("{prefix}{}", self.containing);
        DecisionsRequest { containing: Some(filter).filter(|filter| !filter.is_empty()), last: self.last }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_has_the_filter_that_released_nodes_understand() {
        let cases = [
            (None, "", false),
            (Some("a1"), "a1", false),
            (Some("\nnotes\n"), "", true),
            (Some("\nnotes\na1"), "a1", true),
        ];

        for (filter, containing, with_notes) in cases {
            let request = DecisionsRequest { containing: filter.map(str::to_owned), last: 7 };
            let query = DecisionsQuery { containing: containing.to_owned(), last: 7, with_notes };

            assert_eq!(query.encode(), request);
            assert_eq!(DecisionsQuery::decode(&request), query);
        }
    }

    #[test]
    fn an_agent_has_the_phase_and_role_that_released_clients_understand() {
        let leader = StatusReply { phase: "member".into(), role: "leader".into(), ..StatusReply::default() };
        assert_eq!(leader.daemon(), DaemonKind::Supervisor);

        for (role, text) in
            [(AgentRole::Writer, "writer"), (AgentRole::Standby, "standby"), (AgentRole::Stopped, "none")]
        {
            let mut status = StatusReply { role: "none".into(), ..StatusReply::default() };
            status.mark_as_agent(role);

            assert_eq!((status.phase.as_str(), status.role.as_str()), ("agent", text));
            assert_eq!(status.daemon(), DaemonKind::Agent(role));
        }
    }
}
