//! The admin API's messages, client and server, generated from the files in `proto/`.

#![expect(clippy::pedantic, reason = "generated from proto/admin.proto, documented there")]

tonic::include_proto!("e2d.admin.v1");

/// The `phase` in the status of `e2d agent`.
pub(crate) const AGENT_PHASE: &str = "agent";
/// The `role` of the agent that holds the writer's lease.
pub(crate) const AGENT_WRITER: &str = "writer";

impl StatusReply {
    pub fn is_agent(&self) -> bool {
        self.phase == AGENT_PHASE
    }
}
