//! `e2d take-over`: moves etcd leadership to the local member.

use super::exit::Failure;
use super::output::print;
use super::rpc;
use super::site::SiteArgs;
use clap::Args;
use e2d_runtime::proto::TakeOverRequest;

/// Arguments of `e2d take-over`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Use this when the leader's etcd is running but its e2d is down, which suspends member \
    replacement.\n\nExample:\n  e2d take-over")]
pub struct TakeOverArgs {
    #[command(flatten)]
    pub site: SiteArgs,
}

impl TakeOverArgs {
    /// Moves leadership to this node, unless it already leads.
    pub fn execute(&self) -> Result<(), Failure> {
        let reply = rpc::call(&self.site, async |mut client| client.take_over(TakeOverRequest {}).await)?;
        print(if reply.moved {
            "leadership transferred to this node\n"
        } else {
            "nothing to do: this node is the leader\n"
        })
    }
}
