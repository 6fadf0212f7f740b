//! `e2d step-down`: transfers etcd leadership to another member.

use super::exit::Failure;
use super::output::print;
use super::rpc;
use super::site::SiteArgs;
use clap::Args;
use e2d_runtime::proto::StepDownRequest;

/// Arguments of `e2d step-down`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Does nothing if this node is not the leader.\n\nExample:\n  e2d step-down")]
pub struct StepDownArgs {
    #[command(flatten)]
    pub site: SiteArgs,
}

impl StepDownArgs {
    /// Transfers leadership, if this node has it.
    pub fn execute(&self) -> Result<(), Failure> {
        let reply = rpc::call(&self.site, async |mut client| client.step_down(StepDownRequest {}).await)?;
        let outcome = if reply.moved { "leadership transferred to" } else { "nothing to do: the leader is" };
        print(&format!("{outcome} {} (member {})\n", reply.name, reply.leader))
    }
}
