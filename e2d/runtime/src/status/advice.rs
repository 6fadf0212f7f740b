//! Suggests operator actions for the waits that do not clear automatically (S21). Makes no decisions.
//!
//! Only advice that depends on run-time values is here. The rest is in `codes.toml`.

use super::mismatches;
use crate::code::remedy::{self, Row};
use e2d_core::base::id::{Epoch, LineageId, MemberId, NodeId};
use e2d_core::base::quorum;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::wait::{Blocked, Wait};
use e2d_core::observe::World;
use e2d_core::state::lineage::{ClaimKind, LineageState, StoredMember};
use e2d_core::state::node_details::BootstrapVeto;
use std::collections::BTreeSet;

/// Returns whether no node in view has got beyond the claim of a new, empty cluster.
fn saw_only_a_bootstrap(world: &World) -> bool {
    let has_data = world.state.ran || world.peer_states().any(|(_, peer)| peer.has_data);
    world.lineage().is_some_and(|known| is_unfinished_bootstrap(known.state, known.claim.kind, has_data))
}

/// Only then is it safe to advise emptying the data directories.
fn is_unfinished_bootstrap(state: LineageState, claim: ClaimKind, has_data: bool) -> bool {
    state == LineageState::Forming && claim == ClaimKind::Birth && !has_data
}

/// Lists the advice for all current waits.
pub(super) fn advice(world: &World, blocked: &[Blocked], replica_url: &str) -> Vec<String> {
    // The advice of the waits themselves would treat the symptom.
    if let Some(mistake) = differing_setting(world) {
        return vec![mistake];
    }

    let advise = |Blocked { wait, .. }: &Blocked| match *wait {
        Wait::BootstrapVetoed { peer, veto } => vec![veto_advice(peer, veto, replica_url)],
        _ => replica_remedy(&wait.released(), replica_url).into_iter().chain(remedies(world, wait)).collect(),
    };
    blocked.iter().flat_map(advise).collect()
}

/// Names a setting in which the nodes differ, while they try to start their first cluster.
fn differing_setting(world: &World) -> Option<String> {
    let is_first_start =
        world.lineage().is_none_or(|known| known.epoch == Epoch(1) && known.state == LineageState::Forming);
    if !is_first_start || world.runs().is_some() {
        return None;
    }

    world.peer_states().find_map(|(_, peer)| mismatches::differing_setting(world.policy.has_store, world.size(), peer))
}

fn added_voter(world: &World) -> Option<String> {
    let stored: Vec<MemberId> = world.lineage()?.members.iter().map(|member| member.member).collect();
    mismatches::added_voter(&world.etcd.members.as_ref()?.value, &stored)
}

/// `replica` is the URL of the local node's replica.
fn veto_advice(peer: Option<NodeId>, veto: BootstrapVeto, replica: &str) -> String {
    match (veto, peer) {
        (BootstrapVeto::RestoreFrom, _) => "start every node with the same --restore-from".to_owned(),
        (_, Some(node)) => format!("run `e2d status` on node {node}"),
        (BootstrapVeto::ReplicaInUse, None) => {
            format!("to restore the replica, start every node with {}", replica_restore_flags(replica))
        }
        (_, None) => format!("create {replica} or give e2d access to it; the bootstrap then continues if it is empty"),
    }
}

/// Describes the flags with which empty nodes restore their own replica.
fn replica_restore_flags(url: &str) -> String {
    format!(
        "`--restore-from {url} --snapshot-replica-url none`; if it is encrypted, add its key as \
         --restore-from-kms-key, --restore-from-key-file or --restore-from-passphrase-file"
    )
}

/// Points to the replica before any advice that gives up writes.
fn replica_remedy(reason: &Reason, url: &str) -> Option<String> {
    let lacks_backups = matches!(reason, Reason::SnapshotDamaged { .. } | Reason::NoArchive);
    (lacks_backups && !url.is_empty()).then(|| {
        format!(
            "the replica may have the missing backups: `e2d doctor` shows its revision. To restore it, start every \
             node with a new data directory, an empty prefix as --snapshot-url, and {}",
            replica_restore_flags(url)
        )
    })
}

/// Returns the lines of advice that `e2d status` shows during a wait; empty if there is none.
///
/// The arms cover the reasons whose advice depends on the cluster's state. The others use the fixed advice of their
/// reason code.
fn remedies(world: &World, wait: &Wait) -> Vec<String> {
    let one = |text: &str| vec![text.to_owned()];
    match &wait.released() {
        _ if matches!(wait, Wait::NameUnconfirmed { .. }) => one(
            "check that DNS is up, and that no earlier process of this member still runs; a cached record clears by itself",
        ),
        // The nodes in `away` answered the startup check from an unexpected address.
        Reason::AnswersMissing { away, .. } if !away.is_empty() => {
            away.iter().filter_map(|node| reattach(world, *node)).chain(quorum_advice(world, away)).collect()
        }
        Reason::NoQuorum => added_voter(world).into_iter().chain(quorum_advice(world, &[])).collect(),
        Reason::AnswersMissing { .. } | Reason::NotProvedGone(_) => quorum_advice(world, &[]),

        Reason::BackupsWithoutLineage | Reason::NothingToFollow(_) => orphaned_backups_advice(world),
        _ if let (Wait::NewerEpochInBackups(newer), Some(own)) = (wait, world.state.place) => {
            vec![
                format!("start a node that has a disk of epoch {newer}; it rewrites the lineage object"),
                format!("if there is none, start all nodes on empty data directories with `--lineage {}`", own.lineage),
            ]
        }
        Reason::LineageVanished if saw_only_a_bootstrap(world) => vec![
            "this node saw a cluster begin in another backup store, or in one that was emptied since; if that cluster \
             has served, set --snapshot-url back to its store"
                .into(),
            "if it has never served, stop all nodes, empty their data directories, and start them again".into(),
        ],
        Reason::LineageVanished => {
            let mut lines = one("start a node that still has its disk; it rewrites the lineage object automatically, \
                or on `e2d recover` or `e2d resume`");
            if let Some(known) = world.lineage() {
                lines.push(format!("if all disks are lost, start all nodes with `--lineage {}`", known.lineage));
            }
            lines
        }

        Reason::SnapshotDamaged { left: restorable, .. } => {
            let mut lines = one("if you have an intact copy of the snapshot or delta, such as an earlier S3 version, \
                put it back and verify it with `e2d snapshot verify`");
            if let Some((_, revision)) = restorable {
                lines.push(format!("to accept the loss: `e2d restore --revision {revision} --cluster --yes`"));
            }
            lines
        }
        Reason::DataUnreadable(_) if world.recall.last_members().len() == 1 => one(if world.policy.has_store {
            "run `e2d recover --yes` to quarantine the damaged data and restore the latest backup"
        } else {
            "there is no other member and no backup store; move the data directory away to start an empty cluster"
        }),

        Reason::EpochHasData(node) => vec![format!(
            "check the status of node {node}; its data can be older than the backups only if it was removed, \
             partitioned or still catching up, in which case move its data directory away"
        )],
        Reason::ClusterAlive { .. } => cluster_alive_advice(world),
        Reason::FencedWithWrites { newer, .. } => vec![
            "to keep this data, continue as a separate cluster: on each of its nodes, stop e2d, move `e2d` out of the \
             data directory, set --snapshot-url and any --snapshot-replica-url to an empty prefix, and start e2d"
                .to_owned(),
            format!("to keep epoch {newer} instead: `e2d recover --quarantine --yes --no-wait` on each of these nodes"),
        ],

        // A surviving disk's final snapshot contradicts the deltas, so the operator must choose between them.
        // `e2d restore` needs a stored lineage object, which a start with `--lineage` lacks.
        Reason::BackupsConflict { snapshot, .. } if world.stored_lineage().is_none() => {
            vec![format!("to keep the backups up to the gap, move snapshot {snapshot} out of the backup store")]
        }
        Reason::BackupsConflict { snapshot, left: restorable, .. } => {
            let backups = restorable.map(|revision| {
                format!("to keep the backups up to the gap: `e2d restore --revision {revision} --cluster --yes`")
            });
            let disk = format!("to keep the surviving disk: `e2d restore {snapshot} --cluster --yes`");
            backups.into_iter().chain([disk]).collect()
        }

        // Its message has the next step. The advice of its code, to start the other members, would not help.
        Reason::ArchiveIsAhead { .. } => Vec::new(),
        _ => remedy::of(&wait.code()).filter(|row| row.advice).map(Row::step).into_iter().collect(),
    }
}

fn orphaned_backups_advice(world: &World) -> Vec<String> {
    let mut lines = Vec::new();
    for id in lineages(world) {
        lines.push(format!(
            "if lineage {id} in the backup store is this cluster's and all its disks are lost, start all nodes with \
             `--lineage {id}`"
        ));

        let snapshots = world.store_view().into_iter().flat_map(|view| &view.archives);
        let restorable = snapshots.filter(|archive| archive.lineage == id && archive.verified);
        if let Some((epoch, revision)) = restorable.map(|archive| (archive.epoch, archive.reaches)).max() {
            lines.push(format!(
                "its backups end at revision {revision} of epoch {epoch}; if the backup store is a copy, first check \
                 that it is whole, because a copy of only archives/ lacks the writes after the last snapshot"
            ));
        }
    }
    lines.push("to use another backup store, set --snapshot-url; a new cluster needs an empty one".to_owned());
    lines
}

fn cluster_alive_advice(world: &World) -> Vec<String> {
    let is_reachable = |member: &StoredMember| {
        member.node == world.node() || world.live_peers().any(|(node, _)| Some(node) == member.node)
    };
    let members = world.lineage().into_iter().flat_map(|lineage| &lineage.members);
    let unreachable = members.filter(|member| !is_reachable(member));
    let lost = unreachable.map(|member| format!("--lost {}", member.member)).collect::<Vec<_>>().join(" ");

    vec![
        "to rehearse a restore, pass this backup store as --restore-from, and give the empty nodes their own \
         --snapshot-url and `--snapshot-replica-url none`"
            .to_owned(),
        format!(
            "if this backup store is already a copy, or that cluster has been permanently shut down: `e2d recover \
             {lost} --yes`"
        ),
    ]
}

/// Lists the lineages that have snapshots in the store, excluding imports.
fn lineages(world: &World) -> BTreeSet<LineageId> {
    let view = || world.store_view().into_iter();
    let snapshots = view().flat_map(|view| &view.archives).filter(|archive| archive.epoch > Epoch(0));
    let unreadable = view().flat_map(|view| &view.closed).filter_map(|archive| archive.lineage);
    snapshots.map(|archive| archive.lineage).chain(unreadable).collect()
}

/// Advises where to return a disk that is attached to another machine.
fn reattach(world: &World, node: NodeId) -> Option<String> {
    let home = &world.lineage()?.stored_member(node)?.peer_url;
    Some(format!("reattach the disk of node {node} to the machine at {home}"))
}

/// Advises how to regain quorum: which members are unreachable, how many must return, and how to recover if their disks
/// are lost. Returns nothing if a quorum is reachable, or if there is no member to list.
///
/// The nodes in `moved` run on disks that may be clones. Such a peer counts neither as reachable nor as lost.
fn quorum_advice(world: &World, moved: &[NodeId]) -> Vec<String> {
    let Some(lineage) = world.lineage() else { return Vec::new() };
    let is_moved = |member: &&StoredMember| member.node.is_some_and(|node| moved.contains(&node));
    let is_reachable = |member: &&StoredMember| {
        let is_local = member.node.is_some() && member.node == world.node();
        let is_alive = || member.node.and_then(|node| world.peers.get(&node)).is_some_and(|peer| peer.alive);
        is_local || (is_alive() && !is_moved(member))
    };

    let total = lineage.members.len();
    let reachable = lineage.members.iter().filter(is_reachable).count();
    let lost: Vec<&StoredMember> =
        lineage.members.iter().filter(|member| !is_reachable(member) && !is_moved(member)).collect();
    if lost.is_empty() || quorum::reached(reachable, total) {
        return Vec::new();
    }

    // Such a member is not lost, so the advice below would replace a healthy cluster.
    if let Some(advice) = lost.iter().find_map(|lost| mismatches::loopback_member(&world.me.peer_url, &lost.peer_url)) {
        return vec![advice];
    }

    let descriptions = lost.iter().map(|member| {
        let node = member.node.map_or_else(|| "not managed by e2d".to_owned(), |node| format!("node {node}"));
        format!("member {} ({node}, {})", member.member, member.peer_url)
    });
    let descriptions: Vec<String> = descriptions.collect();
    let needed = quorum::majority(total).saturating_sub(reachable);
    let mut lines = vec![
        format!("{reachable} of {total} members are reachable; unreachable: {}", descriptions.join(", ")),
        format!("restart at least {needed} of those nodes with their disks to regain quorum without data loss"),
    ];

    if !world.policy.has_store {
        lines.push(
            "if their disks are permanently lost, restart all nodes with a backup store (--snapshot-url), then run \
             `e2d recover`"
                .to_owned(),
        );
        return lines;
    }

    let newest = world.store_view().and_then(|view| {
        let verified = view.archives.iter().filter(|archive| archive.verified && archive.is_usable_for(lineage));
        verified.map(|archive| (archive.epoch, archive.reaches)).max()
    });
    let backups = match newest {
        Some((epoch, revision)) => format!("the backups reach revision {revision} of epoch {epoch}"),
        None => "this node knows of no verified snapshot".to_owned(),
    };
    lines.push(format!(
        "if their disks are permanently lost, `e2d recover` rebuilds the cluster from the latest surviving \
             data; {backups}"
    ));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_cluster_without_data_is_an_unfinished_bootstrap() {
        let cases = [
            (LineageState::Forming, ClaimKind::Birth, false, true),
            (LineageState::Forming, ClaimKind::Birth, true, false),
            (LineageState::Forming, ClaimKind::Restore, false, false),
            (LineageState::Forming, ClaimKind::Import, false, false),
            (LineageState::Forming, ClaimKind::Adopt, false, false),
            (LineageState::Live, ClaimKind::Birth, false, false),
            (LineageState::Paused, ClaimKind::Birth, false, false),
        ];

        for (state, claim, has_data, expected) in cases {
            assert_eq!(is_unfinished_bootstrap(state, claim, has_data), expected, "{state:?} {claim:?} {has_data}");
        }
    }
}
