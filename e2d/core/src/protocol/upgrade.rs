//! Which etcd binary the local node runs, and whether a failure may be that binary's fault.
//!
//! `plan::upgrade` rolls a version out, and `operator::upgrade` validates the request for it.

use crate::base::version::{Release, Server, Versions};
use crate::observe::{ExitCause, Process, World};
use crate::state::lineage::Lineage;
use std::time::Duration;

/// How long a new release must run before a crash may be blamed on the data.
const PROBATION: Duration = Duration::from_mins(10);
/// The length limit of a gossiped error, in characters.
const MAX_ERROR: usize = 200;

/// Returns whether an upgrade or downgrade is unfinished.
#[must_use]
pub fn in_progress(lineage: &Lineage) -> bool {
    lineage.etcd.as_ref().is_some_and(|target| target.rollout.is_some())
}

/// Returns the release for the next start; `None` until the binaries are known.
#[must_use]
pub fn select(world: &World) -> Option<Release> {
    let installed = &world.binaries.installed;
    let default = *installed.first()?;
    let wanted = pinned(world).unwrap_or(default);
    // etcd cannot run below the cluster version, which it raises on its own.
    let wanted = wanted.max(Release { minor: cluster_version(world).unwrap_or(0), patch: 0 });
    Some(closest(installed, wanted).unwrap_or(default))
}

/// Returns `wanted` if it is installed, else the latest patch of the nearest minor version that is not older.
#[must_use]
pub fn closest(installed: &[Release], wanted: Release) -> Option<Release> {
    let candidates = installed.iter().copied().filter(|release| release.minor >= wanted.minor);
    candidates.min_by_key(|release| (*release != wanted, release.minor, std::cmp::Reverse(release.patch)))
}

/// Returns the release that the lineage object assigns to this node.
pub(crate) fn pinned(world: &World) -> Option<Release> {
    Some(world.lineage()?.etcd.as_ref()?.version_for(world.node()))
}

pub(crate) fn own_server(world: &World) -> Option<Server> {
    world.runs().and(world.etcd.server)
}

/// Returns the local etcd and the serving members of the current epoch.
pub(crate) fn servers(world: &World) -> impl Iterator<Item = Server> {
    let is_current = |state: &crate::state::node_state::NodeState| {
        world.lineage().is_some_and(|of| state.has_epoch_data(of.lineage, of.epoch))
    };
    let serving = world.peer_states().filter(move |(_, state)| state.serves() && is_current(state));
    serving.filter_map(|(_, state)| state.versions.as_ref()?.server).chain(own_server(world))
}

/// Returns the highest minor cluster version that a member or the local data shows.
pub(crate) fn cluster_version(world: &World) -> Option<u16> {
    let on_disk = world.binaries.on_disk.filter(|_| own_server(world).is_none());
    servers(world).filter_map(|server| server.cluster).chain(on_disk).max()
}

/// Checks that a new member on `release` can join the running cluster.
pub(crate) fn check_join(world: &World, release: Release) -> Result<(), String> {
    if let Some(cluster) = cluster_version(world).filter(|cluster| release.minor < *cluster) {
        return Err(format!("etcd {release} is older than the cluster version; install etcd 3.{cluster}"));
    }
    if let Some(cluster) = cluster_version(world).filter(|cluster| release.minor - cluster > 1) {
        return Err(format!(
            "etcd cannot skip a minor version from 3.{cluster} to {release}; install etcd 3.{cluster}"
        ));
    }
    check_peers(world, release)
}

/// Checks that the serving members allow one member to move to `release`.
pub(crate) fn check_peers(world: &World, release: Release) -> Result<(), String> {
    // The members were checked when the first of them moved to this minor version.
    if servers(world).any(|server| server.release.minor == release.minor) {
        return Ok(());
    }
    servers(world).filter(|server| server.release < release).try_for_each(|server| check_step(server, release))
}

/// Checks that a cluster with this member can move to `to`.
pub(crate) fn check_step(server: Server, to: Release) -> Result<(), String> {
    server.release.check_step(to)?;
    if server.legacy_auth && to.minor > server.release.minor {
        return Err("etcd 3.4 cannot be upgraded with authentication enabled; run `etcdctl auth disable` first".into());
    }
    Ok(())
}

/// Returns whether the binary is new to this member, so that its failures are no evidence against the data (S6).
#[must_use]
pub fn is_unproven(world: &World) -> bool {
    let is_rolling = world.lineage().is_some_and(in_progress);
    let is_new = |release: Release| match world.recall.etcd {
        Some(proven) if is_rolling => release != proven,
        // A patch release keeps the data format, and the whole cluster has served on the stored version.
        Some(proven) => release.minor != proven.minor && pinned(world) != Some(release),
        None => cluster_version(world).is_some_and(|cluster| cluster != release.minor),
    };
    let selected = select(world);
    // The failures are those of a binary that has since been replaced.
    let is_untried = world.binaries.launched.is_some_and(|launched| Some(launched) != selected);
    is_untried || selected.is_some_and(is_new)
}

/// Returns the release to record as proven on this disk.
pub(crate) fn proven(world: &World) -> Option<Release> {
    let is_stable = matches!(world.etcd.process, Process::Running { since, .. } if world.now.since(since) >= PROBATION);
    let server = own_server(world).filter(|_| world.serves() && (is_stable || world.recall.etcd.is_none()));
    server.map(|server| server.release).or(world.recall.etcd)
}

/// Returns whether another member runs a different release, whose keyspace hash may not be comparable.
#[must_use]
pub fn is_mixed(world: &World) -> bool {
    select(world).is_some_and(|own| servers(world).any(|server| server.release != own))
}

/// Treats a new binary's report of corrupt data as a crash, because the previous binary may read that data.
#[must_use]
pub fn classify_exit(world: &World, cause: ExitCause) -> ExitCause {
    let is_newer = |release: &Release| world.binaries.launched.is_some_and(|launched| release.minor > launched.minor);
    match cause {
        ExitCause::Corrupt(message) if is_unproven(world) => ExitCause::Crashed(message),
        // The next start selects the binary for the raised cluster version.
        ExitCause::NewerData(message) if world.binaries.installed.iter().any(is_newer) => ExitCause::Failed(message),
        other => other,
    }
}

/// Returns this node's etcd versions for its gossiped state.
pub(crate) fn versions(world: &World) -> Versions {
    Versions {
        installed: world.binaries.installed.clone(),
        usable: world.binaries.usable.clone(),
        selected: select(world),
        server: own_server(world),
        failure: failure(world),
    }
}

fn failure(world: &World) -> Option<(Release, String)> {
    let launched = world.binaries.launched.filter(|_| !world.serves())?;
    let error = if world.crashes.exits > 0 || world.crashes.hangs > 0 {
        &world.crashes.last
    } else {
        // A single kill is not the binary's fault.
        &world.failures.get(&crate::base::kind::Kind::Start).filter(|failure| failure.count >= 3)?.message
    };
    Some((launched, error.chars().take(MAX_ERROR).collect()))
}
