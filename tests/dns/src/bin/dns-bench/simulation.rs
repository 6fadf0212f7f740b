//! Measures a large service pool in virtual time, with the real gossip engine, timing and announcements.

use crate::print_durations;
use crate::world::{World, millis};
use anyhow::{Result, ensure};
use control_plane_services::{Announcement, Instance, TIMING};
use e2d_gossip::{Input, State};
use std::collections::BTreeMap;
use std::time::Duration;

const SERVERS: [u32; 3] = [0, 1, 2];
const SERVICES_PER_ADVERTISER: u16 = 5;
const LOSS: f64 = 0.02;
/// Combined size of the IPv4 and UDP headers.
const HEADER_BYTES: usize = 28;
const STEP: Duration = Duration::from_millis(20);

pub(crate) fn run(advertisers: u32, runs: u32) -> Result<()> {
    println!("{advertisers} simulated advertisers, {}% packet loss (goal: 5 s, 10 kB/s per member)", LOSS * 100.0);
    let members = advertisers + SERVERS.len() as u32;
    let mut world = converged_pool(members)?;
    world.loss = LOSS;
    with_traffic(&mut world, "idle", |world| {
        world.run(Duration::from_secs(10));
        Ok(())
    })?;
    let changes = with_traffic(&mut world, "consecutive changes", |world| {
        (1..=runs).map(|run| fail_check(world, members - run, members)).collect::<Result<Vec<_>>>()
    })?;
    print_durations("a change reaches all members", &changes);
    let deaths = with_traffic(&mut world, "consecutive deaths", |world| {
        (1..=runs).map(|run| kill(world, members - run)).collect::<Result<Vec<_>>>()
    })?;
    print_durations("all servers drop a dead machine", &deaths);
    let false_deaths: u64 = SERVERS.iter().map(|server| world.engine(*server).counters().false_deaths).sum();
    println!("  live machines dropped by a server: {false_deaths} in {:.0?}", world.now());
    Ok(())
}

fn converged_pool(members: u32) -> Result<World> {
    let mut world = World::new(11);
    (world.timing, world.keep_seen) = (TIMING, false);
    for member in 0..members {
        world.start(member, &SERVERS);
        if !SERVERS.contains(&member) {
            announce(&mut world, member, true)?;
        }
        world.run(millis(5));
    }
    let elapsed = time_until(&mut world, 0..members, |world, member| {
        let (engine, members) = (world.engine(member), members as usize);
        engine.peers().count() == members - 1 && engine.items().count() == members - SERVERS.len()
    })?;
    println!("  converged {elapsed:.1?} after the last start");
    // Members keep retransmitting the joins for a while.
    with_traffic(&mut world, "after the joins", |world| {
        world.run(Duration::from_secs(30));
        Ok(())
    })?;
    Ok(world)
}

fn announce(world: &mut World, member: u32, is_healthy: bool) -> Result<Vec<u8>> {
    let instances = (0..SERVICES_PER_ADVERTISER).map(|n| {
        let name = format!("payments-ledger-{}-{n}", member % 100).try_into()?;
        Ok(Instance { name, port: (8000 + n).try_into()?, is_healthy })
    });
    let body = Announcement(instances.collect::<Result<_>>()?).encode();
    world.send_input(member, Input::Publish { topic: Announcement::TOPIC, body: body.clone().into() });
    Ok(body)
}

fn fail_check(world: &mut World, advertiser: u32, members: u32) -> Result<Duration> {
    let (body, origin) = (announce(world, advertiser, false)?, world.engine(advertiser).me().node);
    time_until(world, 0..members, |world, member| {
        world.engine(member).item(origin, Announcement::TOPIC).is_some_and(|item| item.body == body)
    })
}

fn kill(world: &mut World, advertiser: u32) -> Result<Duration> {
    world.kill(advertiser);
    time_until(world, SERVERS, |world, server| world.state(server, advertiser) == Some(State::Down))
}

/// Runs until `is_done` has held for each of `members`.
fn time_until(
    world: &mut World,
    members: impl IntoIterator<Item = u32>,
    is_done: impl Fn(&World, u32) -> bool,
) -> Result<Duration> {
    let mut elapsed = Duration::ZERO;
    for member in members {
        while !is_done(world, member) {
            ensure!(elapsed < Duration::from_mins(5), "member {member} did not converge");
            world.run(STEP);
            elapsed += STEP;
        }
    }
    Ok(elapsed)
}

/// Runs a phase, and prints how much the members sent during it.
fn with_traffic<T>(world: &mut World, name: &str, phase: impl FnOnce(&mut World) -> Result<T>) -> Result<T> {
    let started = world.now();
    world.capture = Some(Vec::new());
    let result = phase(world)?;
    let seconds = world.now().saturating_sub(started).as_secs_f64();
    let mut rates = BTreeMap::<_, f64>::new();
    for packet in world.take_capture() {
        *rates.entry(packet.from).or_default() += (packet.bytes.len() + HEADER_BYTES) as f64 / seconds / 1e3;
    }
    let (mean, max) = (rates.values().sum::<f64>() / rates.len() as f64, rates.into_values().fold(0.0, f64::max));
    println!("  sent per member, {name}: mean {mean:.1} kB/s, max {max:.1} kB/s");
    Ok(result)
}
