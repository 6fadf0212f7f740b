//! A model of `DescribeInstances`, and the faults of [`Scenario::Ec2`].
//!
//! In that scenario, hosts 0 to 2 are the members; hosts 3 to 5 are their replacements, at other addresses. The seed
//! selects a case.

use crate::faults::Fault;
use crate::faults::scenarios::{Scenario, partition};
use crate::faults::schedule::Drawn;
use crate::host::Host;
use crate::mutants::Mutant;
use crate::sim::Sim;
use e2d_core::decision::safety;
use e2d_core::protocol::cloud::{ABSENT_FOR, InstanceState, Listing};
use e2d_core::state::lineage::LaunchInfo;
use std::collections::BTreeMap;
use std::time::Duration;

const MEMBERS: [usize; 3] = [0, 1, 2];
const REPLACEMENTS: [usize; 3] = [3, 4, 5];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Case {
    /// This many members are terminated during an API outage, and stay listed.
    Terminated(usize),
    /// All members are terminated and no longer listed. The replacements were launched an hour after them.
    Forgotten,
    /// All members are terminated and no longer listed. The replacements were launched at the same time as they were,
    /// so only a lasting absence proves termination.
    ForgottenEarly,
    /// All members are stopped, and later started again.
    Stopped,
    /// The members serve, but the replacements cannot reach them and EC2 does not list them yet.
    NotListedYet,
    /// The members serve, and the replacements run in another account, an hour later.
    OtherAccount,
}

fn case(sim: &Sim) -> Case {
    match sim.setup.seed % 8 {
        0 => Case::NotListedYet,
        1 => Case::Stopped,
        2 => Case::OtherAccount,
        3 => Case::Forgotten,
        4 => Case::ForgottenEarly,
        n => Case::Terminated(n as usize - 4),
    }
}

pub(crate) fn faults(sim: &mut Sim) -> Drawn {
    let at = sim.millis(30_000, 40_000);
    let later = at + sim.millis(40_000, 60_000);
    let terminate = |count| (0..count).map(|h| (at, Fault::Gone(h))).collect::<Drawn>();
    match case(sim) {
        Case::Terminated(count) => terminate(count),
        Case::Forgotten => terminate(3),
        Case::ForgottenEarly => [terminate(3), vec![(at + ABSENT_FOR, Fault::Heal)]].concat(),
        Case::Stopped => {
            MEMBERS.into_iter().flat_map(|h| [(at, Fault::PowerOff(h)), (later, Fault::PowerOn(h))]).collect()
        }
        Case::NotListedYet | Case::OtherAccount => {
            [partition(at, &MEMBERS, &REPLACEMENTS), vec![(later, Fault::Heal)]].concat()
        }
    }
}

/// Returns the state of `instance` as `asker` sees it.
fn state(sim: &Sim, asker: usize, instance: usize) -> Option<InstanceState> {
    let host = &sim.hosts[instance];
    let is_listed = match case(sim) {
        Case::Forgotten | Case::ForgottenEarly => !host.gone,
        Case::NotListedYet | Case::OtherAccount => MEMBERS.contains(&asker) == MEMBERS.contains(&instance),
        Case::Terminated(_) | Case::Stopped => true,
    };
    if !is_listed {
        return (sim.setup.mutant == Some(Mutant::AbsenceIsDeath)).then_some(InstanceState::Terminated);
    }
    Some(if host.up {
        InstanceState::Running
    } else if host.gone || sim.setup.mutant == Some(Mutant::StoppedIsDeath) {
        InstanceState::Terminated
    } else {
        InstanceState::Other("stopped".to_owned())
    })
}

/// Answers the query of host `h`.
pub(crate) fn poll(sim: &mut Sim, h: usize) {
    if sim.setup.scenario != Scenario::Ec2 {
        return poll_among_other_faults(sim, h);
    }
    let (account, time) = match (REPLACEMENTS.contains(&h), case(sim)) {
        (true, Case::OtherAccount) => ("other", 3_600),
        (true, Case::Forgotten | Case::Stopped) => ("own", 3_600),
        _ => ("own", 0),
    };
    let states = (0..sim.hosts.len()).filter_map(|other| Some((format!("i-{other}"), state(sim, h, other)?))).collect();
    let is_down = matches!(case(sim), Case::Terminated(_)) && (30..50).contains(&sim.elapsed().as_secs());
    let Some(process) = &mut sim.hosts[h].process else { return };
    let world = &mut process.world;
    world.me.instance = Some(format!("i-{h}"));
    // Known only after the cluster has formed, so that the member list must be backfilled.
    if world.now.since(world.listening_since) > Duration::from_secs(10) {
        world.me.launch = Some(LaunchInfo { account: account.to_owned(), region: "region".to_owned(), time });
    }
    let asked = safety::suspect_instances(world);
    world.observe_instances(if is_down { Err("unavailable".to_owned()) } else { Ok(Listing { asked, states }) });
}

/// Answers the query of host `h` in a run with random faults. The seed selects whether rehearsal hosts are in the
/// members' AWS account.
fn poll_among_other_faults(sim: &mut Sim, h: usize) {
    if !sim.setup.has_ec2() {
        return;
    }
    let account = |host: &Host| if host.is_duplicate && sim.setup.seed.is_multiple_of(2) { "other" } else { "own" };
    let own = account(&sim.hosts[h]);
    let mut states = BTreeMap::new();
    for (n, host) in sim.hosts.iter().enumerate().filter(|(_, host)| account(host) == own) {
        states.extend((0..host.generation).map(|earlier| (format!("i-{n}.{earlier}"), InstanceState::Terminated)));
        let state = match (host.up, host.gone || host.is_terminated) {
            (true, _) => InstanceState::Running,
            (false, true) => InstanceState::Terminated,
            (false, false) => InstanceState::Other("stopped".to_owned()),
        };
        states.insert(format!("i-{n}.{}", host.generation), state);
    }
    let host = &mut sim.hosts[h];
    let Some(process) = &mut host.process else { return };
    let world = &mut process.world;
    world.me.instance = Some(format!("i-{h}.{}", host.generation));
    if sim.is_ec2_down {
        return world.observe_instances(Err("unavailable".to_owned()));
    }
    world.me.launch = Some(LaunchInfo { account: own.to_owned(), region: "region".to_owned(), time: 0 });
    world.observe_instances(Ok(Listing { asked: safety::suspect_instances(world), states }));
}
