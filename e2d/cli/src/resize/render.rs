//! The text output of `e2d resize` and `e2d drain`.

use e2d_runtime::proto::resize_request::Change;
use e2d_runtime::proto::{ResizeNode, ResizeReply};

/// Returns a warning if the resulting cluster tolerates no failure.
pub(super) fn warning(reply: &ResizeReply) -> Option<String> {
    let remaining = match reply.voters {
        1 if reply.previous_size > 1 => "one voting member",
        2 => "two voting members and no spare",
        _ => return None,
    };
    Some(format!("with {remaining}, any node failure stops the cluster"))
}

/// Describes a dry run, or a request that is not awaited.
pub(super) fn plan(change: &Change, reply: &ResizeReply) -> String {
    if !reply.changed && reply.voters == 0 {
        return outcome(change, reply);
    }
    let what = match change {
        Change::Size(size) if reply.changed => format!("resize the cluster from {} to {size}", reply.previous_size),
        Change::Size(size) => format!("resize the cluster to {size}"),
        Change::Drain(node) => format!("drain node {node}"),
        Change::Undrain(node) => format!("let node {node} join again"),
    };
    let nodes = list("spare", &reply.spares) + &list("remove", &reply.leaving);
    match (reply.changed, reply.dry_run) {
        (true, true) => format!("would {what}\n{nodes}dry run: nothing was changed; add --yes to proceed\n"),
        (true, false) => format!("requested: {what}\n{nodes}Next: e2d status --watch\n"),
        (false, _) => format!("in progress: {what}\n{nodes}Next: e2d status --watch\n"),
    }
}

/// Describes a finished request.
pub(super) fn outcome(change: &Change, reply: &ResizeReply) -> String {
    let removed = list("removed", &reply.leaving);
    match change {
        Change::Size(size) if reply.voters == 0 => format!("the cluster size is already {size}\n"),
        Change::Size(size) => format!(
            "the cluster size is {size}\n{removed}\
             Next: set required-cluster-size = {size} on every node, without a restart; in the Helm chart, set `replicas`\n"
        ),
        Change::Drain(node) => {
            format!("node {node} is drained\n{removed}`e2d drain {} --undo --yes` lets it join again\n", reply.drained)
        }
        Change::Undrain(node) if reply.changed => {
            format!("node {node} is no longer drained; it joins when the cluster needs a member\n")
        }
        Change::Undrain(node) => format!("node {node} is not drained\n"),
    }
}

fn list(label: &str, nodes: &[ResizeNode]) -> String {
    let line = |ResizeNode { name, peer_url, instance, zone, .. }: &ResizeNode| {
        format!("  {label:<7} {name}  {peer_url}  {instance}  {zone}").trim_end().to_owned() + "\n"
    };
    nodes.iter().map(line).collect()
}
