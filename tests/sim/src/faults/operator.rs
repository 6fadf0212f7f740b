//! What an operator does: cluster-wide requests during the faults, and the documented commands afterwards.

use super::Fault;
use crate::host::Host;
use crate::sim::{Event, Sim};
use e2d_core::base::id::MemberId;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::wait::Wait;
use e2d_core::operator::{self, RequestKind, abandoned};
use e2d_core::plan::{Track, Verdict, plan};
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{LineageState, Source};
use rand::Rng;
use std::time::Duration;

/// The name under which requests are made.
pub(crate) const OPERATOR: &str = "an operator";

/// How long an operator waits before retrying a refused request.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// Submits a cluster-wide operator request on host `h`. The operator declares exactly those members lost that really
/// are.
pub(super) fn submit_request(sim: &mut Sim, h: usize, kind: RequestKind, retries: u32) {
    let lost = lost_members(sim);
    let mut entropy = [0; 32];
    sim.rng.fill_bytes(&mut entropy);
    let runs = sim.hosts[h].runs();
    let validated = match &mut sim.hosts[h].process {
        Some(process) if runs && !process.busy[Track::Members as usize] => {
            process.world.entropy = entropy;
            operator::request_epoch_end(&process.world, kind, &lost, OPERATOR).map_err(|refused| refused.to_string())
        }
        _ => Err("e2d is down or busy".to_owned()),
    };
    match validated {
        Ok(action) => {
            if let Some(process) = &mut sim.hosts[h].process {
                process.busy[Track::Members as usize] = true;
            }
            // A hold does not block operator requests.
            let held = std::mem::take(&mut sim.hosts[h].held);
            crate::actions::begin(sim, h, Track::Members, action);
            sim.hosts[h].held = held;
        }
        Err(why) => {
            sim.note(|| format!("host{h} refuses to {kind:?}: {why}"));
            sim.poll_store_now(h);
            if retries > 0 {
                sim.queue.after(RETRY_INTERVAL, Event::Fault(Fault::Request(h, kind, retries - 1)));
            }
        }
    }
}

/// Returns the members in the stored member list whose disks are permanently lost.
fn lost_members(sim: &Sim) -> Vec<MemberId> {
    let Some(lineage) = sim.stores[0].lineage() else { return vec![] };
    let has_disk = |member: MemberId| {
        let holds = |host: &Host| host.volume.data.as_ref().is_some_and(|disk| disk.member == member);
        sim.hosts.iter().any(|host| !host.gone && holds(host))
    };
    lineage.members.iter().map(|member| member.member).filter(|member| !has_disk(*member)).collect()
}

/// The step of the liveness phase from which an operator runs `e2d recover` on a cluster that has not healed.
const RECOVER_AFTER: usize = 20;

/// Acts as the operator in the liveness phase: resumes a paused cluster, or recovers one that has not healed for a long
/// time.
pub(crate) fn operate(sim: &mut Sim, step: usize) {
    restart_fenced_copies(sim);

    let Some(lineage) = sim.stores[0].lineage() else { return };
    let is_stored = |source: &Source| sim.stores[0].snapshot(source.archive).is_some();
    let needs_resume = match lineage.ending.as_ref().map(|request| request.next) {
        None | Some(AfterPause::Rest) => true,
        Some(AfterPause::GoOn) => false,
        Some(AfterPause::Restore(source)) => !is_stored(&source),
    };
    let may_recover = step >= RECOVER_AFTER && step.is_multiple_of(4);

    let refuted: Vec<usize> = (0..sim.hosts.len()).filter(|h| may_recover && is_refuted(&sim.hosts[*h])).collect();

    // A restore that has begun takes no request, and a restarted node has forgotten the answer to its challenge.
    if lineage.state == LineageState::Forming {
        for fault in refuted.into_iter().flat_map(|h| [Fault::KillE2d(h), Fault::StartE2d(h)]) {
            sim.queue.after(Duration::from_secs(1), Event::Fault(fault));
        }
        return;
    }

    let kind = match lineage.state {
        LineageState::Paused if !refuted.is_empty() => RequestKind::Recover,
        LineageState::Pausing | LineageState::Paused if needs_resume => RequestKind::Resume,
        LineageState::Live if may_recover => RequestKind::Recover,
        LineageState::Pausing if !refuted.is_empty() => RequestKind::Recover,
        _ => return,
    };
    if let Some(h) = sim.hosts.iter().position(|host| host.process.is_some()) {
        sim.queue.after(Duration::from_secs(1), Event::Fault(Fault::Request(h, kind, 1)));
    }
}

/// Restarts each fenced process on its volume, which is harder on the cluster than the advice.
/// A restart alone must never have fenced one.
pub(crate) fn restart_fenced_copies(sim: &mut Sim) {
    for h in 0..sim.hosts.len() {
        let waits = sim.hosts[h].process.iter().flat_map(|process| &process.branching.waits);
        let has_lost_backups = waits.into_iter().any(|wait| matches!(wait, Wait::OtherHistoryLive { .. }));
        if !sim.hosts[h].is_fenced_copy() && !has_lost_backups {
            continue;
        }

        let is_copy = |host: &Host| host.is_force_deleted || host.is_duplicate || host.volume.rolled_back;
        let has_namesake = sim.hosts.iter().any(|host| is_copy(host) && host.peer_url == sim.hosts[h].peer_url);
        if !has_namesake && (sim.setup.uses_names() || sim.ledger.copied.is_empty()) {
            sim.breach("S31", &format!("host{h} is fenced, but has never had a copy"));
        }
        sim.kill_e2d(h);
        sim.boot(h);
    }
}

/// Returns whether a node waits for members that answered its challenge. They are gone in the liveness phase.
fn is_refuted(host: &Host) -> bool {
    let lines = host.process.iter().flat_map(|process| plan(&process.world).report.lines);
    lines.take(1).any(|line| matches!(line.verdict, Verdict::Wait(Reason::ClusterAlive { .. })))
}

/// Restores what is left if a node reports that backups are missing, as its status suggests. The report must be true.
/// Returns whether there was one.
pub(crate) fn accept_loss(sim: &mut Sim) -> bool {
    let reports =
        sim.hosts.iter().enumerate().filter_map(|(h, host)| Some((h, plan(&host.process.as_ref()?.world).report)));
    let mut waits = reports.filter_map(|(h, report)| match report.lines.first()?.verdict {
        Verdict::Wait(Reason::SnapshotDamaged { snapshot, left: Some((_, left)), .. }) => Some((h, snapshot, left)),
        _ => None,
    });
    let Some((h, archive, left)) = waits.next() else { return false };

    let store = sim.store(h);
    let is_false = store.lineage().is_some_and(|lineage| {
        let claimed = lineage.claim.source.filter(|_| lineage.state == LineageState::Forming);
        match claimed {
            Some(source) => store.expected_restore(&source).is_some_and(|keys| keys.revision >= source.revision),
            None => store.last_delta(lineage.cluster_id(), sim.queue.now()) <= left,
        }
    });
    if is_false {
        sim.breach("S13", &format!("host{h} asks to accept a loss, but no backup is later than revision {left}"));
    }
    sim.ledger.requested_snapshots.insert(archive);
    submit_request(sim, h, RequestKind::Restore { archive, revision: Some(left) }, 1);
    true
}

/// The step at which an operator first discards a fenced node's data. Until then, the node may rejoin automatically.
const QUARANTINE_AFTER: usize = 10;

/// Runs `e2d recover --quarantine` on each node whose status asks for it, which must not be one with data of the
/// stored epoch. Returns whether one accepted.
pub(crate) fn quarantine(sim: &mut Sim, step: usize) -> bool {
    let mut is_accepted = false;
    for h in (0..sim.hosts.len()).filter(|_| step >= QUARANTINE_AFTER && !sim.ledger.taken_over).collect::<Vec<_>>() {
        let Some(process) = &mut sim.hosts[h].process else { continue };
        let Ok(action) = abandoned::release(&process.world, OPERATOR) else { continue };
        if !std::mem::replace(&mut process.busy[Track::Node as usize], true) {
            let own = sim.hosts[h].volume.data.as_ref().map(|disk| disk.cluster);
            if sim.store(h).lineage().is_some_and(|stored| Some(stored.cluster_id()) == own) {
                sim.breach("S6", &format!("host{h} asks the operator to discard data of the current epoch"));
            }
            crate::actions::begin(sim, h, Track::Node, action);
            is_accepted = true;
        }
    }
    is_accepted
}
