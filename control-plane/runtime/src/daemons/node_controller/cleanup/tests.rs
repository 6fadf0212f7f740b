//! Tests of the evidence that is required to delete a Node.

use super::*;
use crate::daemons::node_controller::node::Heartbeat;
use InstanceState::{Other, Running, Terminated};
use e2d_core::state::lineage::LaunchInfo;
use jiff::Timestamp;

const HERE: &str = "111/us-west-2";

fn instance(id: &str, state: InstanceState) -> Instance {
    let launch = Some(LaunchInfo { account: "111".into(), region: "us-west-2".into(), time: 0 });
    Instance { id: id.into(), state, addresses: Vec::new(), zone: None, launch }
}

fn listing(worker: Option<InstanceState>) -> Vec<Instance> {
    worker.map(|state| instance("worker", state)).into_iter().chain([instance("own", Running)]).collect()
}

fn nodes(is_ready: bool) -> [Node; 2] {
    [Node { instance: Some("worker".into()), is_ready, ..Node::default() }, Node::default()]
}

#[test]
fn only_proof_of_termination_deletes_a_node() {
    let start = Instant::now();
    // Ready, EC2 state, recorded location, minutes absent, deletions.
    for case in [
        (false, Some(Terminated), None, 0, 1),
        (true, Some(Terminated), None, 0, 0),
        (false, Some(Running), Some(HERE), 60, 0),
        (false, Some(Other("stopped".into())), Some(HERE), 60, 0),
        (false, Some(Other("shutting-down".into())), Some(HERE), 60, 0),
        (false, None, Some(HERE), 10, 1),
        (false, None, Some(HERE), 9, 0),
        (true, None, Some(HERE), 60, 0),
        (false, None, None, 60, 0),
        (false, None, Some("222/us-west-2"), 60, 0),
        (false, None, Some("111/us-east-1"), 60, 0),
    ] {
        let (is_ready, state, location, minutes, expected) = case.clone();
        let locations = location.map(|location| ("worker".into(), location.into())).into_iter().collect();
        let history = History { locations, absent_since: [("worker".into(), start)].into() };
        let (nodes, now) = (nodes(is_ready), start + Duration::from_mins(minutes));
        assert_eq!(plan(&nodes, &listing(state), "own", &history, now).unwrap().delete.len(), expected, "{case:?}");
    }
}

#[test]
fn a_listing_is_ignored_unless_it_shows_this_instance_running() {
    for other in [instance("stranger", Running), instance("own", Terminated)] {
        let listed = [instance("worker", Terminated), other];
        assert_eq!(plan(&nodes(false), &listed, "own", &History::default(), Instant::now()), None);
    }
}

#[test]
fn an_instance_that_reappears_restarts_the_absence_timer() {
    let (start, nodes, mut history) = (Instant::now(), nodes(false), History::default());
    let steps = [(0, true, 0), (1, false, 0), (9, true, 0), (12, false, 0), (21, false, 0), (22, false, 1)];
    for (minute, is_listed, expected) in steps {
        let now = start + Duration::from_mins(minute);
        let plan = plan(&nodes, &listing(is_listed.then_some(Running)), "own", &history, now).unwrap();
        assert_eq!(plan.delete.len(), expected, "minute {minute}");
        history = plan.history;
    }
    assert_eq!(plan(&[], &listing(None), "own", &history, start).unwrap().history, History::default());
}

#[test]
fn a_ready_node_is_looked_up_only_once() {
    let known = History { locations: [("worker".into(), HERE.into())].into(), ..History::default() };
    assert_eq!(query(&nodes(true), &History::default()), ["worker"]);
    assert!(query(&nodes(true), &known).is_empty());
    assert_eq!(query(&nodes(false), &known), ["worker"]);
}

#[test]
fn an_old_heartbeat_shortens_the_wait_but_is_no_proof() {
    let start = Instant::now();

    // In seconds: the heartbeat's time after this controller's launch, its age, and the absence from EC2.
    for case @ (time, age, absent, state, location, deletions) in &[
        (1, 40, 0, Some(Terminated), HERE, 1),
        (1, 39, 0, Some(Terminated), HERE, 0),
        (-1, 9000, 9000, Some(Running), HERE, 0),
        (-1, 900, 30, None, HERE, 1),
        (-1, 900, 29, None, HERE, 0),
        (-1, 899, 599, None, HERE, 0),
        (1, 9000, 599, None, HERE, 0),
        (-1, 9000, 9000, None, "222/us-west-2", 0),
    ] {
        let mut nodes = nodes(true);
        let time = Timestamp::from_second(*time).unwrap();
        nodes[0].heartbeat = Some(Heartbeat { time, age: SignedDuration::from_secs(*age) });

        let locations = [("worker".into(), (*location).into())].into();
        let history = History { locations, absent_since: [("worker".into(), start)].into() };
        let now = start + Duration::from_secs(*absent);

        let plan = plan(&nodes, &listing(state.clone()), "own", &history, now).unwrap();
        assert_eq!(plan.delete.len(), *deletions, "{case:?}");
    }
}
