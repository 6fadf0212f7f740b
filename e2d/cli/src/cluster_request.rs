//! Submits and follows the cluster-wide requests: `pause`, `resume`, `recover` and `restore --cluster`.
//!
//! The local daemon writes the request to the backup store, and every node executes it. The progress shown is the local
//! node's view.

use super::code::{CoreCode, RunCode};
use super::exit::Failure;
use super::output::{Format, json, note, print};
use super::progress::Progress;
use super::rpc;
use super::site::SiteArgs;
use super::snapshot::until_interrupted;
use camino::Utf8Path;
use clap::Args;
use e2d_runtime::config::duration;
use e2d_runtime::proto::end_request::Will;
use e2d_runtime::proto::{EndReply, EndRequest, Lineage, Peer, StatusReply};
use e2d_runtime::status::code::Code;
use e2d_runtime::status::render;
use e2d_terminal::conventions::Flags as _;
use std::time::{Duration, Instant};

/// How long a pause waits for the replica, and for one that this node cannot copy to.
const REPLICA_TIMEOUT: Duration = Duration::from_mins(10);
const FAILING_REPLICA_TIMEOUT: Duration = Duration::from_secs(10);

/// The members stop and start at slightly different times. Only after this long is their lack of quorum a problem.
const START_TIMEOUT: Duration = Duration::from_secs(20);
const STARTING: &str = "waiting for the other members";

/// Flags that control how a request is followed.
#[derive(Debug, Clone, Args)]
pub struct WaitArgs {
    /// Return once the request is accepted, without waiting for it to complete
    #[arg(long)]
    pub no_wait: bool,
    /// Stop waiting after this long, with exit code 75; the request continues
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = parse_timeout)]
    pub timeout: Duration,
    #[arg(output_flag())]
    pub output: Format,
}

pub fn parse_timeout(text: &str) -> Result<Duration, String> {
    duration::at_least(Duration::from_secs(1), text)
        .map_err(|fault| format!("{}; expected a duration from 1s to 365d, such as 90s or 30m", fault.reason))
}

#[derive(Debug, thiserror::Error)]
#[error("another operator request cancelled the pause: epoch {0} is live")]
struct SupersededError(u64);

/// Passes the current status to `preview`, submits the request, and follows it as `wait_args` specifies.
pub(super) fn run(
    site: &SiteArgs,
    request: EndRequest,
    wait_args: &WaitArgs,
    preview: fn(&StatusReply),
) -> Result<(), Failure> {
    let socket = rpc::socket(site)?;
    until_interrupted(async {
        preview(&rpc::status(&socket).await?);
        let kind = request.will();
        let reply = submit(&socket, request).await?;
        if reply.ordered && !wait_args.no_wait {
            return follow(&socket, kind, reply.seq, wait_args.output, wait_args.timeout).await;
        }
        let what = &reply.what;
        print(&match (wait_args.output, reply.ordered) {
            (Format::Json, _) => json(&reply)?,
            (Format::Table, true) => format!("requested: {what}\nNext: {}\n", site.append_to("e2d status --watch")),
            (Format::Table, false) => {
                format!("would {what}\n{}dry run: nothing was changed; add --yes to proceed\n", effect_on_clients(kind))
            }
        })
    })
}

/// Returns a line for the preview of a request that stops etcd.
fn effect_on_clients(kind: Will) -> &'static str {
    match kind {
        Will::Pause => "etcd would stop on every member, and serve no client until `e2d resume`\n",
        Will::Recover => "etcd would stop on every member, and serve again once the new cluster has formed\n",
        _ => "",
    }
}

/// Submits a request. The daemon replies once it is in the backup store.
pub(super) async fn submit(socket: &Utf8Path, request: EndRequest) -> Result<EndReply, Failure> {
    let step = match request.will() {
        Will::Recover => "confirming that quorum is lost".to_owned(),
        kind => format!("submitting the {} request", kind.as_str_name().to_lowercase()),
    };
    let dry_run = request.dry_run;
    let call = Box::pin(rpc::request(socket, rpc::REQUEST_TIMEOUT, async |mut client| client.end(request).await));
    if dry_run { Progress::start().if_slow(&step, call).await } else { Progress::start().during(&step, call).await }
}

/// Polls the local daemon until a pause, resume, restore or recovery completes, then prints the result. `seq` is the
/// sequence number of the lineage object that recorded the request.
///
/// A pause is complete when the cluster is paused, and any other request when it is live and serves clients.
/// Fails if a later request overrides a pause, or after `timeout`, which does not cancel the request.
pub(super) async fn follow(
    socket: &Utf8Path,
    kind: Will,
    seq: u64,
    output: Format,
    timeout: Duration,
) -> Result<(), Failure> {
    let is_pause = kind == Will::Pause;
    let mut progress = Progress::start();
    let mut quorum_lost_at = None;

    loop {
        let status = rpc::status(socket).await?;
        let lineage = status.lineage.clone().unwrap_or_default();
        let Lineage { epoch, state, .. } = &lineage;

        // Until the daemon has read that lineage object, its status describes the time before the request.
        let has_seen_request = lineage.seq >= seq;
        let is_done = if is_pause { state == "paused" } else { state == "live" && is_served(&status) };
        if has_seen_request && is_done {
            if is_pause {
                wait_for_replica(socket, status.clone(), &mut progress, timeout).await;
            }
            return print(&match output {
                Format::Json => json(&lineage)?,
                Format::Table => outcome(&status, &lineage, is_store_local(&status, socket)),
            });
        }

        let is_superseded = has_seen_request && is_pause && state == "live";
        if is_superseded {
            let hint = "run `e2d why` to find the request";
            return Err(Failure::failed_with_hint(SupersededError(*epoch), hint).reason(Code::RequestSuperseded));
        }

        let step = status.waiting.first().map(|wait| &wait.reason).or(status.acts.first());
        // Actions start with the name of the planner's decision, which means nothing to the caller.
        let action = status.acts.first().and_then(|line| line.split_once(": ")).map(|(_, action)| action);
        quorum_lost_at = lacks_quorum(&status).then(|| quorum_lost_at.unwrap_or_else(Instant::now));
        let is_starting = quorum_lost_at.is_some_and(|at| at.elapsed() < START_TIMEOUT);
        let wait = if is_starting { Some(STARTING.to_owned()) } else { render::waits(&status).into_iter().next() };
        let detail = wait.as_deref().or(action).map(|line| format!("; {line}"));
        let message = format!("epoch {epoch} is {state}{}", detail.unwrap_or_default());

        // The key identifies the step, so that a countdown in `message` is not reported as a new one.
        let step_key = format!("{epoch} {state} {step:?} {is_starting}");
        let has_time_left = progress.wait_to_poll(&step_key, &message, timeout).await;
        if !has_time_left {
            return Err(rpc::timed_out(timeout, &message));
        }
    }
}

/// Returns whether this node serves clients, or is a spare of a cluster that does.
fn is_served(status: &StatusReply) -> bool {
    (status.serves && status.etcd == "open") || serving_peer_of_spare(status).is_some()
}

/// Returns a member that serves, if this node is a spare, as it can be after a recovery or a restore.
fn serving_peer_of_spare(status: &StatusReply) -> Option<&Peer> {
    let spare_codes = [CoreCode::ClusterFull, CoreCode::NodeDrained].map(|code| code.to_string());
    let is_spare = status.waiting.iter().any(|wait| spare_codes.contains(&wait.reason));

    status.peers.iter().find(|peer| is_spare && peer.alive && peer.etcd == "open" && peer.serves == Some(true))
}

fn lacks_quorum(status: &StatusReply) -> bool {
    status.waiting.first().is_some_and(|wait| wait.reason == CoreCode::QuorumLost.to_string())
}

/// Waits until the replica has the paused cluster's snapshot. The pause has succeeded either way, so it only warns.
async fn wait_for_replica(socket: &Utf8Path, mut status: StatusReply, progress: &mut Progress, timeout: Duration) {
    let (seq, started_at) = (status.lineage.as_ref().map_or(0, |lineage| lineage.seq), Instant::now());
    while let Some(replica) = status.store.as_ref().and_then(|store| store.replica.as_ref()) {
        if replica.lineage_seq >= seq {
            return;
        }
        let codes = [RunCode::ReplicaFailed, RunCode::ReplicaRefused].map(|code| code.to_string());
        let is_failing = status.degraded.iter().any(|condition| codes.contains(&condition.reason));
        let limit = if is_failing || replica.lag_seconds.is_none() { FAILING_REPLICA_TIMEOUT } else { REPLICA_TIMEOUT };
        let step = "copying the final snapshot to the replica";
        let keeps_waiting = started_at.elapsed() < limit && progress.wait_to_poll(step, step, timeout).await;
        match rpc::status(socket).await {
            Ok(next) if keeps_waiting => status = next,
            _ => return note(&format!("warning: {} lacks the final snapshot; run `e2d snapshot copy`", replica.url)),
        }
    }
}

/// Whether the backup store is next to the socket in the data directory, and would be lost with the disk.
fn is_store_local(status: &StatusReply, socket: &Utf8Path) -> bool {
    let (Some(store), Ok(socket)) = (&status.store, camino::absolute_utf8(socket)) else { return false };
    socket.parent().is_some_and(|data_dir| Utf8Path::new(store.url.trim_start_matches("file://")).starts_with(data_dir))
}

fn outcome(status: &StatusReply, lineage: &Lineage, is_store_local: bool) -> String {
    let Lineage { epoch, archive, revision, .. } = lineage;
    if lineage.state != "paused" {
        return match serving_peer_of_spare(status) {
            Some(Peer { revision, client_url, .. }) => {
                format!(
                    "epoch {epoch} is live and serving at revision {revision} on {client_url}; this node is a spare\n"
                )
            }
            None => format!("epoch {epoch} is live and serving at revision {}\n", status.revision),
        };
    }
    let advice = if is_store_local {
        "you can shut down the machine, but keep its disk, which holds the backup store"
    } else {
        "you can shut down the machines and delete their disks"
    };
    format!(
        "epoch {epoch} is paused at revision {revision}\nfinal snapshot: {archive}\n\
         {advice}; `e2d resume` restarts the cluster\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_runtime::proto::Condition;

    fn waiting_node(reason: CoreCode, does_peer_serve: bool) -> StatusReply {
        let peer = Peer {
            alive: true,
            etcd: "open".into(),
            serves: Some(does_peer_serve),
            revision: 7,
            client_url: "http://10.0.0.2:2379".into(),
            ..Peer::default()
        };
        let wait = Condition { reason: reason.to_string(), ..Condition::default() };
        StatusReply { waiting: vec![wait], peers: vec![peer], ..StatusReply::default() }
    }

    #[test]
    fn a_request_on_a_spare_is_complete_once_a_member_serves() {
        let spare = waiting_node(CoreCode::ClusterFull, true);
        let live = Lineage { epoch: 2, state: "live".into(), ..Lineage::default() };

        assert!(is_served(&spare));
        assert_eq!(
            outcome(&spare, &live, false),
            "epoch 2 is live and serving at revision 7 on http://10.0.0.2:2379; this node is a spare\n"
        );

        assert!(!is_served(&waiting_node(CoreCode::ClusterFull, false)));
        assert!(!is_served(&waiting_node(CoreCode::JoinPending, true)), "this node is about to serve");
    }
}
