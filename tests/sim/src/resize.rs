//! Resize and drain requests under random faults: the scenario [`Scenario::Resize`].
//!
//! Every host keeps its original size flag. Disks are rolled back or cloned only in worlds that never have a single
//! member, because no peer could detect it there.

use crate::actions::{self, Outcome};
use crate::faults::Fault;
use crate::faults::scenarios::Scenario;
use crate::faults::schedule::{Drawn, Span, random_fault};
use crate::raft::{Entry, Op};
use crate::setup::Setup;
use crate::sim::{Event, Sim};
use e2d_core::base::id::MemberId;
use e2d_core::decision::action::Action;
use e2d_core::operator::{self, RequestKind};
use e2d_core::plan::Track;
use e2d_core::protocol::resize::Change;
use rand::{Rng, RngExt};
use std::time::Duration;

/// An operator's command.
#[derive(Clone, Copy, Debug)]
pub enum Request {
    /// `e2d resize`.
    Size(usize),
    /// `e2d drain` of a host.
    Drain(usize),
    /// `e2d drain` of the leader's host.
    DrainLeader,
    /// `e2d drain --undo` of the most recently drained node.
    Undrain,
}

/// Returns the sizes that a seed moves between, and its number of hosts.
fn shape(seed: u64) -> (&'static [usize], usize) {
    match seed % 3 {
        0 => (&[1, 3], 3),
        1 => (&[1, 3, 5], 5),
        _ => (&[3, 5], 6),
    }
}

pub(crate) fn configure(setup: Setup) -> Setup {
    let (sizes, hosts) = shape(setup.seed);
    Setup { size: sizes[(setup.seed / 3) as usize % sizes.len()], hosts, ..setup }
}

/// Draws four requests, most of them interrupted by a fault.
pub(crate) fn faults(sim: &mut Sim) -> Drawn {
    let (sizes, hosts) = shape(sim.setup.seed);
    // Enough hosts must remain for the largest size.
    sim.ledger.leaving = sizes[sizes.len() - 1] - sim.setup.size;
    let (mut drawn, mut at) = (Drawn::new(), Duration::from_secs(20));
    for _ in 0..4 {
        let request = match sim.rng.random_range(0..9) {
            0 => Request::Drain(sim.rng.random_range(0..hosts)),
            1 => Request::DrainLeader,
            2 => Request::Undrain,
            _ => Request::Size(sizes[sim.rng.random_range(0..sizes.len())]),
        };
        drawn.push((at, Fault::Resize(request, 5)));
        let from = at + sim.millis(0, 5_000);
        let span = Span { at: from, short: from + sim.millis(500, 10_000), long: from + sim.millis(5_000, 30_000) };
        let h = sim.rng.random_range(0..hosts);
        drawn.extend(match sim.rng.random_range(0..8) {
            0 => vec![],
            1 => vec![
                (from, Fault::Request(h, RequestKind::Pause, 2)),
                (span.long, Fault::Request(h, RequestKind::Resume, 2)),
            ],
            _ => random_fault(sim, h, span),
        });
        at += sim.millis(3_000, 40_000);
    }
    drawn.retain(|(_, fault)| sizes[0] > 1 || !matches!(fault, Fault::SetBack(_) | Fault::Clone(..)));
    drawn
}

/// In the liveness phase, undoes the drains if the cluster does not reach its size without the drained nodes.
pub(crate) fn operate(sim: &mut Sim, step: usize) {
    if sim.setup.scenario == Scenario::Resize && step >= 6 {
        submit(sim, Request::Undrain, 0);
    }
}

/// Submits a request to the leader, or else to any node. A refused one is repeated up to `retries` times.
pub(crate) fn submit(sim: &mut Sim, request: Request, retries: u32) {
    let h = crate::faults::leader(sim).unwrap_or_else(|| sim.rng.random_range(0..sim.hosts.len()));
    match validate(sim, h, request) {
        Ok(None) => {}
        Ok(Some(action)) => {
            if let Action::WriteLineage { lineage, .. } = &action {
                sim.ledger.layouts.requests.insert(lineage.nonce);
            }
            actions::begin(sim, h, Track::Members, action);
        }
        Err(why) => {
            sim.note(|| format!("host{h} refuses {request:?}: {why}"));
            if retries > 0 {
                sim.queue.after(Duration::from_secs(2), Event::Fault(Fault::Resize(request, retries - 1)));
            }
        }
    }
}

fn validate(sim: &mut Sim, h: usize, request: Request) -> Result<Option<Action>, String> {
    let runs = sim.hosts[h].runs();
    let process = sim.hosts[h].process.as_mut().filter(|process| runs && !process.busy[Track::Members as usize]);
    let process = process.ok_or("e2d is down or busy")?;
    let change = match request {
        Request::Size(size) => Change::Size(size),
        Request::Drain(other) => Change::Drain(format!("host{other}")),
        Request::DrainLeader => Change::Drain(format!("host{h}")),
        Request::Undrain => match process.world.layout().and_then(|layout| layout.drained.last()) {
            Some(node) => Change::Undrain(node.to_string()),
            None => return Ok(None),
        },
    };
    sim.rng.fill_bytes(&mut process.world.entropy);
    let validated = operator::resize::request(&process.world, &change, "an operator");
    let (_, action) = validated.map_err(|refused| refused.to_string())?;
    process.busy[Track::Members as usize] = action.is_some();
    Ok(action)
}

/// Models etcd's `MoveLeader`: a voter with the leader's whole log wins the next term, if it reaches a majority.
pub(crate) fn transfer_leadership(sim: &mut Sim, h: usize, to: MemberId) -> Outcome {
    let failed = || Outcome::Failed("the leadership transfer timed out".into());
    let disk = |n: usize| sim.hosts[n].etcd.as_ref().and(sim.hosts[n].volume.data.as_deref());
    let target = (0..sim.hosts.len()).find(|n| sim.hosts[*n].running_member() == Some(to) && sim.raft_connected(h, *n));
    let (Some(own), Some(target)) = (disk(h).filter(|_| sim.leader_for(h) == Some(h)), target) else { return failed() };
    let grants = |n: &usize| {
        sim.raft_connected(target, *n)
            && disk(*n).is_some_and(|other| own.applied.is_voter(other.member) && other.term == own.term)
    };
    let electors: Vec<usize> = (0..sim.hosts.len()).filter(grants).collect();
    let is_current = disk(target).is_some_and(|other| other.last() == own.last()) && electors.contains(&target);
    if !is_current || !e2d_core::base::quorum::reached(electors.len(), own.applied.voters().len()) {
        return failed();
    }
    for n in electors {
        let host = &mut sim.hosts[n];
        let (Some(etcd), Some(disk)) = (&mut host.etcd, &mut host.volume.data) else { continue };
        (disk.term, disk.vote) = (disk.term + 1, Some(to));
        (etcd.server.leads, etcd.server.leader, etcd.server.idle_ticks) = (n == target, Some(to), 0);
        if n == target {
            disk.log.push(Entry { term: disk.term, op: Op::Lead });
        }
    }
    Outcome::Ok
}
