//! Converts the messages of the `Upgrade` and `UpgradeStatus` calls.

use super::request::Operation;
use crate::proto::{Condition, UpgradeNode, UpgradeReply, UpgradeRequest};
use e2d_core::base::version::Versions;
use e2d_core::operator::upgrade::{Change, Overview};
use std::collections::BTreeSet;

pub(super) fn parse_request(request: &UpgradeRequest) -> Result<Operation, String> {
    let change = match (request.abort, request.version.as_str()) {
        (true, "") => Change::Abort,
        (true, _) => return Err("version: must be empty with abort".to_owned()),
        (false, version) => Change::To(version.parse().map_err(|error| format!("version: {error}"))?),
    };
    Ok(Operation::Upgrade { change, dry_run: request.dry_run })
}

pub(super) fn reply(overview: Overview, dry_run: bool) -> UpgradeReply {
    let Overview { seq, target, condition, nodes } = overview;
    let rollout = target.as_ref().and_then(|target| target.rollout.as_ref());
    UpgradeReply {
        dry_run,
        seq,
        version: text(target.as_ref().map(|target| target.version)),
        in_progress: rollout.is_some(),
        from: text(rollout.map(|rollout| rollout.from)),
        snapshot: text(target.as_ref().and_then(|target| target.snapshot).map(|snapshot| snapshot.archive)),
        condition: condition.map(|of| Condition { reason: of.code.to_string(), message: of.message }),
        nodes: nodes.into_iter().map(|(name, versions)| node(name, &versions.unwrap_or_default())).collect(),
    }
}

fn node(name: String, versions: &Versions) -> UpgradeNode {
    let installed: BTreeSet<_> = versions.installed.iter().collect();
    UpgradeNode {
        name,
        running: text(versions.server.map(|server| server.release)),
        cluster_version: text(versions.server.and_then(|server| server.cluster).map(|minor| format!("3.{minor}"))),
        installed: installed.iter().map(ToString::to_string).collect(),
    }
}

fn text(value: Option<impl ToString>) -> String {
    value.map_or_default(|value| value.to_string())
}
