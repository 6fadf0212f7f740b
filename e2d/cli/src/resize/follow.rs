//! Reports the progress of a resize or drain. The cluster finishes it whether or not this command keeps running.

use crate::exit::Failure;
use crate::progress::Progress;
use crate::rpc;
use camino::Utf8Path;
use e2d_runtime::admin::{self, Target};
use e2d_runtime::proto::resize_request::Change;
use e2d_runtime::proto::{ResizeReply, StatusReply, StatusRequest};
use e2d_runtime::status::code::Code;
use e2d_runtime::status::render;
use std::time::Duration;
use tokio::time::timeout;

/// How long to wait for the leader's status before showing the local one.
const LEADER_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
#[error("another operator request reverted this one")]
struct RevertedError;

/// Waits until the local daemon knows that the request has finished. That daemon may restart meanwhile.
pub(super) async fn until_done(
    socket: &Utf8Path,
    change: &Change,
    reply: &ResizeReply,
    limit: Duration,
) -> Result<(), Failure> {
    let mut progress = Progress::start();
    loop {
        let (key, message) = match rpc::try_status(socket).await {
            Ok(status) if is_done(&status, change, reply)? => return Ok(()),
            Ok(local) => step(&timeout(LEADER_TIMEOUT, leader_status(socket)).await.ok().flatten().unwrap_or(local)),
            Err(error) => (String::new(), error.to_string()),
        };
        if !progress.wait_to_poll(&key, &message, limit).await {
            return Err(rpc::timed_out(limit, &message));
        }
    }
}

fn is_done(status: &StatusReply, change: &Change, reply: &ResizeReply) -> Result<bool, Failure> {
    if status.lineage.as_ref().is_none_or(|lineage| lineage.seq < reply.seq) {
        return Ok(false);
    }
    let is_reverted = match change {
        _ if reply.voters == 0 => return Ok(true),
        Change::Size(size) => status.members_wanted != *size,
        Change::Drain(_) | Change::Undrain(_) => !status.drained.contains(&reply.drained),
    };
    if is_reverted {
        let hint = "run `e2d why` to find the request";
        return Err(Failure::failed_with_hint(RevertedError, hint).reason(Code::RequestSuperseded));
    }
    Ok(status.resize.is_empty())
}

async fn leader_status(socket: &Utf8Path) -> Option<StatusReply> {
    let mut client = admin::connect(socket).await.ok()?;
    Some(client.status(Target::Leader.request(StatusRequest {})).await.ok()?.into_inner())
}

/// Returns a key that identifies the current step, and its description.
fn step(status: &StatusReply) -> (String, String) {
    let voters = status.members.iter().filter(|member| !member.learner).count();
    let counts = format!("voters: {voters}, learners: {}", status.members.len() - voters);
    let is_short = status.members.len() < status.members_wanted as usize;
    let lacks_spare = is_short && !status.peers.iter().any(|peer| peer.alive && peer.phase == "empty");
    let detail = match render::waits(status).first() {
        Some(wait) => format!("; {wait}"),
        None if lacks_spare => "; no spare node is reachable".to_owned(),
        None => String::new(),
    };
    (format!("{counts} {:?}", status.waiting.first().map(|wait| &wait.reason)), counts + &detail)
}
