//! `e2d defrag`: defragments etcd members, one at a time.

use super::exit::Failure;
use super::member_names::MemberRef;
use super::output::print;
use super::progress::Progress;
use super::rpc;
use super::site::SiteArgs;
use clap::Args;
use e2d_runtime::admin::Target;
use e2d_runtime::proto::conventions::DaemonStatus as _;
use e2d_runtime::proto::{DefragmentRequest, StatusRequest};
use indicatif::BinaryBytes;
use std::time::Duration;

/// Arguments of `e2d defrag`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Without MEMBER, defragments every member; the leader goes \
    last, after transferring leadership. A member serves no requests while it is defragmented, which takes seconds \
    per gigabyte.\n\nExamples:\n  e2d defrag\n  e2d defrag etcd-2")]
pub struct DefragArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Defragment only this member, by name or ID
    #[arg(value_name = "MEMBER")]
    pub member: Option<MemberRef>,
}

impl DefragArgs {
    /// Defragments one member, or each in turn.
    pub fn execute(&self) -> Result<(), Failure> {
        let members = if let Some(member) = &self.member {
            vec![member.resolve(&self.site)?.to_string()]
        } else {
            let request = Target::Leader.request(StatusRequest {});
            let mut status = rpc::call(&self.site, async |mut client| client.status(request).await)?;
            if status.daemon().is_agent() {
                return Err(rpc::unsupported_by_agent("use `etcdctl defrag`"));
            }

            status.members.sort_by_key(|member| member.name == status.name);
            status.members.into_iter().map(|member| member.id).collect()
        };
        for (index, member) in members.iter().enumerate() {
            let request = DefragmentRequest { member: member.clone() };
            let step = format!("defragmenting member {member} ({} of {})", index + 1, members.len());
            let reply = rpc::call_long(&self.site, async |mut client| {
                Progress::start().during(&step, client.defragment(Target::Leader.request(request))).await
            })?;
            let size = BinaryBytes(reply.database_bytes);
            let seconds = Duration::from_millis(reply.millis).as_secs_f32();
            print(&format!("defragmented member {member}: database size {size}, unavailable for {seconds:.1} s\n"))?;
        }
        Ok(())
    }
}
