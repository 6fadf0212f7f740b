//! Tests of the planners with node groups.

use super::model::{BROKEN, MAX_STEPS, Model, NO_INGRESS};
use super::{PAUSE, RESUME, roll, state};
use crate::code::Code;
use crate::deploy::maintenance::tally::Tally;
use crate::deploy::maintenance::{RollOptions, Scope, Task};
use crate::deploy::operation::Record;
use crate::deploy::status::{Status, Summary};
use control_plane_aws::Size;
use control_plane_stack::LoadBalancerOutputs;
use serde_json::json;
use std::time::Duration;

const SOLE: (&str, Size) = ("sole", Size { min: 1, max: 1, desired: 1 });
const ELASTIC: (&str, Size) = ("elastic", Size { min: 0, max: 9, desired: 2 });
const EMPTY: (&str, Size) = ("empty", Size { min: 0, max: 3, desired: 0 });

fn cluster(groups: &[(&str, Size)]) -> Model {
    Model::new(3).with_node_groups(groups)
}

fn outdated(groups: &[(&str, Size)]) -> Model {
    let mut model = cluster(groups);
    model.deploy_workers("2");
    model
}

fn roll_only(scope: Scope<'_>, force: bool) -> Task<'_> {
    Task::Roll { options: RollOptions { force, scope, ..RollOptions::default() }, soak: Duration::ZERO }
}

pub(super) fn ids(model: &Model) -> Vec<String> {
    model.world.workers().map(|worker| worker.instance.id.clone()).collect()
}

pub(super) fn assert_settled(model: &Model, groups: &[(&str, Size)]) {
    let world = &model.world;
    assert_eq!((state(model), &model.record), ("healthy", &Record { started: true, ..Record::default() }));
    assert!(world.workers().all(|one| !one.is_outdated && !one.instance.protected && !one.node.unwrap().is_drained));
    for (node_group, (_, size)) in world.node_groups.iter().zip(groups) {
        assert!(!node_group.is_held);
        assert_eq!(world.group_of(node_group).unwrap().size, *size);
    }
}

#[test]
fn an_upgrade_killed_at_any_step_replaces_each_worker_once_after_the_controllers() {
    let groups = [SOLE, ELASTIC, EMPTY];
    let mut upgraded = cluster(&groups);
    upgraded.upgrade("2");
    for (start, task) in [(upgraded, roll(false)), (cluster(&groups), roll(true))] {
        let old = ids(&start);
        for mut model in start.killed_at_every_step(task) {
            assert!(model.fleet.terminated.is_empty() || model.terminated.len() == 3);
            model.run(task).unwrap();
            assert_eq!((&model.fleet.terminated, model.fleet.expired_hooks), (&old, 0));
            assert!(model.world.nodes().all(|node| !old.contains(&node.name)));
            assert_settled(&model, &groups);
        }
    }
}

#[test]
fn a_failed_worker_stops_the_roll_and_the_old_ones_serve_until_a_fix_is_rolled_out() {
    for (version, code) in [(BROKEN, Code::WorkerNotReady), (NO_INGRESS, Code::TargetUnhealthy)] {
        for group in [SOLE, ELASTIC] {
            let mut stuck = cluster(&[group]);
            let old = ids(&stuck);
            stuck.deploy_workers(version);
            let problem = stuck.run(roll(false)).unwrap_err();
            assert!(problem.code == code && problem.message.contains(ids(&stuck).last().unwrap()), "{problem:?}");
            assert_eq!(stuck.run(PAUSE).unwrap_err().code, Code::RollUnfinished);
            // This lowers a raised maximum, and Auto Scaling then chooses an instance to terminate.
            stuck.deploy_workers("fixed");
            stuck.settle();
            assert!(ids(&stuck).starts_with(&old) && stuck.world.nodes().all(|node| !node.is_drained));
            for mut model in stuck.killed_at_every_step(roll(false)) {
                model.run(roll(false)).unwrap();
                assert!(model.fleet.terminated.ends_with(&old));
                assert_settled(&model, &[group]);
            }
        }
    }
}

#[test]
fn up_between_two_attempts_leaves_the_size_that_the_group_had() {
    for group in [SOLE, ELASTIC] {
        for mut model in outdated(&[group]).killed_at_every_step(roll(false)) {
            model.deploy_workers("3");
            model.tick();
            assert!(model.world.workers().filter_map(|worker| worker.node).any(|node| !node.is_cordoned));
            model.run(roll(false)).unwrap();
            assert_settled(&model, &[group]);
        }
    }
}

/// Rolls `ELASTIC` once for each step, with an event before that step. Returns the results that the event was part of.
fn interfered(event: impl Fn(&mut Model)) -> Vec<Model> {
    let start = outdated(&[ELASTIC]);
    let results = (0..MAX_STEPS).map_while(|at| {
        let (mut model, mut has_happened) = (start.clone(), false);
        let interfere = |model: &mut Model, step| {
            if step == at {
                event(model);
                model.tick();
                has_happened = true;
            }
        };
        model.run_with(roll(false), MAX_STEPS, interfere).unwrap();
        model.settle();
        has_happened.then_some(model)
    });
    let results: Vec<Model> = results.collect();
    assert!(results.len() > 20);
    results
}

#[test]
fn the_loss_of_any_spot_worker_at_any_step_leaves_the_size_unchanged() {
    for index in 0..3 {
        let interrupt = |model: &mut Model| {
            let instances = &mut model.group(ELASTIC.0).instances;
            instances.remove(index % instances.len());
        };
        for model in interfered(interrupt) {
            assert_settled(&model, &[ELASTIC]);
        }
    }
}

#[test]
fn the_autoscaler_can_resize_a_group_at_any_step() {
    for change in [3, -1] {
        let results = interfered(|model| model.group(ELASTIC.0).size.desired += change);
        let chosen = ELASTIC.1.desired + change;
        let mut sizes: Vec<i32> = Vec::new();
        for mut model in results {
            let desired = model.group(ELASTIC.0).size.desired;
            assert_settled(&model, &[(ELASTIC.0, Size { desired, ..ELASTIC.1 })]);
            sizes.push(desired);
        }
        // A change by the autoscaler cannot always be told from the roll's own extra worker.
        assert!(sizes.iter().all(|size| size.abs_diff(chosen) <= 1) && sizes.contains(&chosen), "{sizes:?}");
    }
}

#[test]
fn the_last_uncordoned_worker_of_a_group_is_not_drained() {
    let mut model = outdated(&[SOLE]);
    let cordon_new = |model: &mut Model, _| {
        let old = model.world.agents.last().unwrap().instances[0].id.clone();
        model.world.nodes.iter_mut().flatten().for_each(|node| node.is_cordoned = node.name != old);
    };
    let problem = model.run_with(roll(false), MAX_STEPS, cordon_new).unwrap_err().unwrap();
    assert!(problem.code == Code::WorkerNotReady && model.world.nodes().all(|node| !node.is_drained), "{problem:?}");
}

/// Creates an outdated group whose workers have volumes, in the first of `zones`.
fn with_volumes(group: (&str, Size), zones: [&'static str; 3]) -> Model {
    let mut model = Model::new(3);
    model.fleet.zones = zones.into();
    let mut model = model.with_node_groups(&[group]);
    model.attach_volumes();
    model.deploy_workers("2");
    model
}

#[test]
fn a_group_grows_until_it_has_a_new_worker_in_the_zone_of_each_volume() {
    for group in [SOLE, ELASTIC, ("spread", Size { min: 3, max: 3, desired: 3 })] {
        for launch_order in [["a", "b", "c"], ["c", "b", "a"]] {
            let mut start = with_volumes(group, ["a", "b", "c"]);
            start.fleet.zones = launch_order.into();
            for mut model in start.killed_at_every_step(roll(false)) {
                model.run(roll(false)).unwrap();
                assert_settled(&model, &[group]);
            }
        }
    }
}

#[test]
fn a_roll_that_cannot_reach_the_zone_of_a_volume_leaves_the_group_as_it_was() {
    let mut model = with_volumes(SOLE, ["a", "b", "c"]);
    let old = ids(&model);
    model.fleet.zones = vec!["b"];
    let problem = model.run(roll(false)).unwrap_err();
    assert!(problem.message.contains(&old[0]) && problem.hint.contains("`zones` include a"), "{problem:?}");
    assert_eq!((ids(&model), model.group(SOLE.0).size), (old, SOLE.1));
    model.fleet.zones = vec!["a"];
    model.run(roll(false)).unwrap();
    assert_settled(&model, &[SOLE]);
}

#[test]
fn without_traefik_no_command_waits_for_a_healthy_target() {
    let mut model = cluster(&[SOLE]);
    model.world.node_groups[0].runs_traefik = false;
    model.deploy_workers(NO_INGRESS);
    model.run(PAUSE).unwrap();
    model.run(RESUME).unwrap();
    model.run(roll(true)).unwrap();
    assert_settled(&model, &[SOLE]);
}

#[test]
fn a_scope_limits_the_roll_and_cannot_put_workers_ahead_of_the_controllers() {
    let (groups, sole) = ([SOLE, ELASTIC], [SOLE.0.to_owned()]);
    let mut model = cluster(&groups);
    let old = ids(&model);
    model.upgrade("2");
    assert_eq!(model.run(roll_only(Scope::NodeGroups(&sole), false)).unwrap_err().code, Code::VersionSkew);
    model.run(roll_only(Scope::Controllers, true)).unwrap();
    assert!(model.terminated.len() == 3 && ids(&model) == old && model.world.node_groups[0].is_held);
    model.run(roll_only(Scope::NodeGroups(&sole), false)).unwrap();
    assert_eq!((&model.fleet.terminated[..], &model.record.roll), (&old[..1], &None));
    model.run(roll(false)).unwrap();
    assert_settled(&model, &groups);
}

#[test]
fn pause_does_not_wait_out_the_hooks_and_resume_waits_for_the_targets() {
    let groups = [SOLE, ELASTIC, EMPTY];
    for mut model in cluster(&groups).killed_at_every_step(PAUSE) {
        model.run(PAUSE).unwrap();
        assert_eq!((ids(&model).len(), model.fleet.expired_hooks), (0, 0));
        assert_eq!(model.record.pause.as_ref().unwrap().node_groups.len(), groups.len());
        model.run(RESUME).unwrap();
        assert_eq!(ids(&model).len(), 3);
        assert_settled(&model, &groups);
    }
    let mut model = cluster(&groups);
    model.deploy_workers(NO_INGRESS);
    model.run(PAUSE).unwrap();
    let problem = model.run(RESUME).unwrap_err();
    assert_eq!((problem.code, problem.machines.len(), model.record.pause), (Code::TargetUnhealthy, 3, None));
}

#[test]
fn status_counts_workers_and_targets_and_a_booting_worker_is_no_fault() {
    let mut model = outdated(&[ELASTIC]);
    model.group(ELASTIC.0).size.desired += 1;
    model.tick();
    let status = |model: &Model| {
        let mut summary = Summary::default();
        summary.outputs.load_balancer =
            Some(LoadBalancerOutputs { url: "http://a".into(), ..LoadBalancerOutputs::default() });
        Status::new(summary, &model.world, &model.record)
    };
    assert!(status(&model).problems.iter().map(|problem| problem.code).eq([Code::WorkerNotReady]));
    model.world.booting_workers = ids(&model).pop().into_iter().collect();
    let (text, json) = (status(&model).to_string(), json!(status(&model)));
    assert!(
        text.contains("http://a (2 of 3 targets healthy)") && text.ends_with("Next: control-plane roll\n"),
        "{text}"
    );
    let group = &json["node_groups"][0];
    assert_eq!(
        json!([group["name"], group["workers"], group["ready"], group["outdated"]]),
        json!(["elastic", 3, 2, 2])
    );
    assert_eq!(json["agent_groups"].as_array().unwrap().len(), 2);
}

#[test]
fn progress_counts_the_machines_of_each_task_up_to_a_fixed_total() {
    let mut model = outdated(&[SOLE, ELASTIC]);

    // A pause also stops the four workers outside the node groups.
    for (task, total) in [(roll(false), 3), (PAUSE, 10), (RESUME, 6)] {
        let (mut tally, mut labels) = (Tally::default(), Vec::new());
        let observe = |model: &mut Model, _| {
            tally.update(task, &model.world, &model.record);
            labels.push(tally.label("waiting"));
        };

        model.run_with(task, MAX_STEPS, observe).unwrap();

        assert_eq!(labels[0], format!("0 of {total} machines done; waiting"));
        assert_eq!(labels.pop().unwrap(), format!("{total} of {total} machines done; waiting"));
    }
}
