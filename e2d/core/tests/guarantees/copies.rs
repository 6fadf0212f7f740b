//! S31: two processes of one named member, which share nothing but the liveness record.

use crate::waits::wait;
use crate::worlds::{addr, leader, live_lineage, node, see_store, snapshot};
use e2d_core::base::id::{BootId, Revision};
use e2d_core::decision::action::{Action, StopReason};
use e2d_core::decision::wait::Wait;
use e2d_core::observe::{EpochEnd, LivenessRecord, Process, StorePollError, World};
use e2d_core::plan::{deltas, plan};
use e2d_core::protocol::{copies, liveness, shutdown};
use std::time::Duration;

/// Returns a process of a single member that serves on machine `n`.
fn process(n: usize) -> World {
    let lineage = live_lineage(1);
    let mut world = leader(&lineage);
    see_store(&mut world, Some(&lineage), vec![snapshot(&lineage, 80, node(1), true)]);
    world.policy.records_changes = true;

    world.epoch_end = EpochEnd::default();
    world.me.boot = BootId(n as u64);
    world.local_details_mut().advertises_name = true;
    world.observe_gossip_address(addr(n));
    world
}

fn poll(world: &mut World, record: &mut LivenessRecord) {
    let duty = liveness::duty(world).unwrap();
    if let Some(updated) = duty.update(record) {
        *record = updated;
    }
    world.observe_liveness(duty.cluster, world.now, Ok(record.clone()));
}

fn serve_for(seconds: u64, world: &mut World, record: &mut LivenessRecord) {
    for _ in 0..seconds {
        world.now = world.now + Duration::from_secs(1);
        world.etcd.read_at = Some(world.now);
        poll(world, record);
    }
}

/// Returns two processes in the order in which they have registered.
fn registered() -> (World, World, LivenessRecord) {
    let (mut first, mut second, mut record) = (process(1), process(2), LivenessRecord::default());
    poll(&mut first, &mut record);
    poll(&mut second, &mut record);
    (first, second, record)
}

#[test]
fn only_the_first_process_writes_deltas() {
    let (original, copy, _) = registered();

    assert!(deltas::stream_to_write(&original).is_some());
    assert_eq!(deltas::stream_to_write(&copy), None);
    assert_eq!(deltas::stream_to_write(&process(3)), None, "it has not read the record");
}

#[test]
fn a_fenced_copy_stops_etcd_and_leaves_the_store_alone() {
    let (mut original, mut copy, mut record) = registered();

    poll(&mut original, &mut record);
    poll(&mut copy, &mut record);

    assert_eq!(copies::fenced_by(&original), None);
    assert_eq!(plan(&copy).node, Some(Action::Stop { why: StopReason::Cloned(addr(1)) }));
    assert_eq!(deltas::stream_to_flush(&copy), None);
    assert_eq!(shutdown::duty(&copy), None);
    assert_eq!(liveness::duty(&copy), None);
    assert_eq!(liveness::with_shutdown(&copy, Revision(80), &record), None);

    copy.etcd.process = Process::default();
    assert_eq!(wait(&copy), Wait::CopyFenced { by: addr(1) });
}

#[test]
fn a_process_that_was_silent_for_the_timeout_is_fenced_by_its_successor() {
    let (mut silent, mut successor, mut record) = registered();

    serve_for(18, &mut successor, &mut record);
    assert!(copies::is_check_pending(&successor));
    serve_for(1, &mut successor, &mut record);
    assert!(!copies::is_check_pending(&successor));

    poll(&mut silent, &mut record);
    poll(&mut successor, &mut record);
    assert_eq!(copies::fenced_by(&silent), Some(addr(2)));
    assert_eq!(copies::fenced_by(&successor), None);
}

#[test]
fn a_store_outage_restarts_the_timeout() {
    let (_, mut copy, mut record) = registered();
    serve_for(17, &mut copy, &mut record);

    let error = StorePollError::Unreachable("no answer".into());
    copy.observe_liveness(live_lineage(1).cluster_id(), copy.now, Err(error));
    serve_for(17, &mut copy, &mut record);

    assert!(copies::is_check_pending(&copy));
}

#[test]
fn backups_continue_at_once_after_a_graceful_stop() {
    let (mut stopped, mut next, mut record) = (process(1), process(2), LivenessRecord::default());
    poll(&mut stopped, &mut record);

    record = liveness::with_shutdown(&stopped, Revision(80), &record).unwrap();
    poll(&mut next, &mut record);

    assert!(deltas::stream_to_write(&next).is_some());
}

#[test]
fn a_crash_looping_copy_does_not_displace_the_original() {
    let (mut original, _, mut record) = registered();

    for n in 3..40 {
        poll(&mut process(n), &mut record);
    }
    poll(&mut original, &mut record);

    assert!(deltas::stream_to_write(&original).is_some());
}

#[test]
fn an_original_that_stops_gracefully_fences_its_waiting_copy() {
    let (original, mut copy, mut record) = registered();

    record = liveness::with_shutdown(&original, Revision(80), &record).unwrap();
    poll(&mut copy, &mut record);

    assert_eq!(copies::fenced_by(&copy), Some(addr(1)));
}

#[test]
fn a_lost_record_does_not_put_the_copy_first() {
    let (mut original, mut copy, _) = registered();
    let mut record = LivenessRecord::default();

    poll(&mut copy, &mut record);
    poll(&mut original, &mut record);
    poll(&mut copy, &mut record);

    assert_eq!(copies::fenced_by(&copy), Some(addr(1)));
}

#[test]
fn a_graceful_stop_waits_until_the_check_has_passed() {
    let (_, mut restarted, mut record) = registered();

    restarted.on_stop_requested();
    assert_eq!(plan(&restarted).node, None);
    assert!(shutdown::snapshot_obstacle(&restarted, true).is_some());

    serve_for(19, &mut restarted, &mut record);
    assert_eq!(plan(&restarted).node, Some(Action::Stop { why: StopReason::Shutdown }));
    assert!(shutdown::duty(&restarted).is_some());
}
