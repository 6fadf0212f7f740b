//! Runs the roll, pause and resume planners against a model cluster.

mod api_targets;
mod autoscaler;
mod batches;
mod model;
mod workers;

use super::step::{Action, Step};
use super::world::Etcd;
use super::{RollOptions, Task, World};
use crate::code::Code;
use crate::deploy::operation::Record;
use crate::deploy::status::{Status, Summary};
use control_plane_aws::Size;
use model::{AGENTS, BROKEN, MAX_STEPS, Model};
use std::time::Duration;

const PAUSE: Task<'_> = Task::Pause { force: false };
const RESUME: Task<'_> = Task::Resume { force: false };

fn roll(force: bool) -> Task<'static> {
    Task::Roll { options: RollOptions { force, ..RollOptions::default() }, soak: Duration::ZERO }
}

fn state(model: &Model) -> &'static str {
    Status::new(Summary::default(), &model.world, &model.record).state
}

fn outdated(size: u8) -> Model {
    let mut model = Model::new(size);
    model.deploy("2");
    model
}

fn paused(size: u8) -> Model {
    let mut model = Model::new(size);
    model.run(PAUSE).unwrap();
    model
}

fn assert_running(model: &Model) {
    let world = &model.world;
    assert_eq!((state(model), &model.record), ("healthy", &Record { started: true, ..Record::default() }));
    assert!(world.agents.iter().all(|group| group.size == AGENTS), "{:?}", world.agents);
    assert!(world.groups().iter().all(|group| !group.is_outdated()));
    assert!(world.nodes().all(|node| !node.is_drained));
    assert_eq!(world.nodes().filter(|node| node.is_controller).count(), world.controllers.len());
}

#[test]
fn status_lists_each_release_on_the_controllers() {
    let mut model = Model::new(3);
    for (controller, release) in
        model.world.controllers.iter_mut().zip([("0.1.0", ""), ("0.2.0", "abc"), ("0.2.0", "abc")])
    {
        let etcd = controller.etcd.as_mut().unwrap();
        (etcd.version, etcd.commit) = (release.0.into(), release.1.into());
    }
    let status = Status::new(Summary::default(), &model.world, &model.record);
    assert!(status.to_string().contains("; the controllers run e2d 0.1.0 and 0.2.0 (abc)\n"), "{status}");
    let json = serde_json::json!(status);
    assert_eq!(json["version"], env!("CARGO_PKG_VERSION"));
    assert!(json["controllers"][0]["e2d_commit"].is_null() && json["controllers"][1]["e2d_commit"] == "abc");
}

#[test]
fn a_roll_killed_at_any_step_replaces_each_controller_once_and_oldest_first() {
    for size in [1, 3, 5] {
        for (start, task) in [(outdated(size), roll(false)), (Model::new(size), roll(true))] {
            for mut model in start.killed_at_every_step(task) {
                model.run(task).unwrap();
                model.run(roll(false)).unwrap();
                assert_eq!(model.terminated, (0..size).rev().map(|zone| zone.to_string()).collect::<Vec<_>>());
                assert_running(&model);
            }
        }
    }
}

#[test]
fn a_failed_replacement_stops_the_roll_and_is_replaced_first_after_a_fix() {
    for (size, order) in [(1, &["0", "0"][..]), (3, &["2", "2", "1", "0"])] {
        let mut stuck = Model::new(size);
        stuck.deploy(BROKEN);
        for force in [false, true] {
            let problem = stuck.run(roll(force)).unwrap_err();
            assert!(problem.code == Code::ControllerUnhealthy && problem.hint.contains("`control-plane up`"));
            assert_eq!(stuck.terminated, order[..1]);
        }
        assert_eq!(stuck.run(PAUSE).unwrap_err().code, Code::RollUnfinished);
        stuck.deploy("fixed");
        for mut model in stuck.killed_at_every_step(roll(false)) {
            model.run(roll(false)).unwrap();
            assert_eq!(model.terminated, order);
            assert_running(&model);
        }
    }
}

#[test]
fn a_problem_that_appears_during_the_drain_prevents_the_termination() {
    type Fault = fn(&mut World);
    let plan = |model: &Model, applied: &[Action]| roll(false).plan(&model.world, &model.record, applied);
    let states = outdated(3).killed_at_every_step(roll(false));
    let (model, drain) = (states.iter())
        .find_map(|model| if let Ok(Step::Apply(drain)) = plan(model, &[]) { Some((model, [drain])) } else { None })
        .unwrap();
    assert!(matches!(plan(model, &drain), Ok(Step::Apply(Action::Terminate(_)))));
    let faults: [(Code, Fault); 9] = [
        (Code::ControllerUnhealthy, |world| world.controllers[0].api = Err("timed out".into())),
        (Code::ControllerUnhealthy, |world| world.controllers[0].etcd = Err("timed out".into())),
        (Code::ControllerUnhealthy, |world| world.nodes = Err("timed out".into())),
        (Code::ControllerMissing, |world| world.controllers[0].group.instances[0].lifecycle = "Terminating".into()),
        (Code::EtcdDegraded, |world| world.controllers[0].etcd.as_mut().unwrap().hold = Some("incident".into())),
        (Code::EtcdDegraded, |world| {
            world.controllers[0].etcd.as_mut().unwrap().condition = Some(("MemberUnreachable".into(), String::new()));
        }),
        (Code::BackupNotCurrent, |world| {
            world.controllers[0].etcd.as_mut().unwrap().backup_problem = Some("lag".into());
        }),
        (Code::ScalingSuspended, |world| world.controllers[2].group.suspended = vec!["Launch".into()]),
        // The workers run 1.32.
        (Code::VersionSkew, |world| world.target_version = "1.36.0".into()),
    ];
    for (code, fault) in faults {
        let mut model = model.clone();
        fault(&mut model.world);
        let (Err(problem) | Ok(Step::Refuse(problem))) = plan(&model, &drain) else { panic!("{code} was ignored") };
        assert_eq!(problem.code, code);
    }
}

#[test]
fn a_roll_continues_despite_the_conditions_that_it_cures() {
    for (reason, continues) in [("BackupSettingsDiffer", true), ("InsufficientDiskSpace", true), ("DrillFailed", false)]
    {
        let mut model = outdated(3);
        for controller in &mut model.world.controllers {
            controller.etcd.as_mut().unwrap().condition = Some((reason.into(), String::new()));
        }

        assert_eq!(super::health::cluster(&model.world, None).is_ok(), continues, "{reason}");
    }
}

#[test]
fn a_pause_or_resume_killed_at_any_step_can_be_finished_or_reversed() {
    for size in [1, 3, 5] {
        for killed in [Model::new(size).killed_at_every_step(PAUSE), paused(size).killed_at_every_step(RESUME)].concat()
        {
            let mut stopped = killed.clone();
            if let Err(problem) = PAUSE.preflight(&stopped.world, &stopped.record) {
                assert_eq!((problem.code, state(&stopped)), (Code::ClusterPaused, "resuming"));
                stopped.run(RESUME).unwrap();
            }
            stopped.run(PAUSE).unwrap();
            assert_eq!(state(&stopped), "paused");
            assert!(stopped.world.groups().iter().chain(&stopped.world.agents).all(|group| group.instances.is_empty()));
            for mut model in [killed, stopped] {
                model.run(RESUME).unwrap();
                assert_running(&model);
            }
        }
    }
}

#[test]
fn a_stale_pause_record_blocks_nothing_and_keeps_the_agent_sizes() {
    let mut model = paused(3);
    assert_eq!(model.run(roll(true)).unwrap_err().code, Code::ClusterPaused);
    let first = model.record.pause.clone().unwrap().snapshot.unwrap();
    model.start_controllers_by_hand();
    assert_eq!(state(&model), "degraded");
    model.run(roll(true)).unwrap();
    model.run(PAUSE).unwrap();
    assert!(model.record.pause.clone().unwrap().snapshot.unwrap().revision > first.revision);
    model.run(RESUME).unwrap();
    assert_running(&model);
}

#[test]
fn resume_leaves_groups_that_were_resized_or_deleted_during_the_pause() {
    let (mut model, resized) = (paused(3), Size { min: 2, max: 2, desired: 2 });
    model.world.agents.pop();
    model.world.agents[0].size = resized;
    model.run(RESUME).unwrap();
    assert_eq!((model.world.agents[0].size, model.record.pause), (resized, None));
}

#[test]
fn resume_refuses_to_skip_a_minor_version_or_to_start_agents_on_other_data() {
    let mut model = paused(3);
    model.world.target_version = "1.37.0".into();
    assert_eq!((model.run(RESUME).unwrap_err().code, state(&model)), (Code::VersionSkew, "paused"));
    model.world.target_version = "1.35.1".into();
    model.record.pause.as_mut().unwrap().snapshot.as_mut().unwrap().lineage = "deleted".into();
    assert_eq!(model.run(RESUME).unwrap_err().code, Code::PausedDataMissing);
    assert!(model.world.agents.iter().all(|group| group.size == Size::ZERO));
    model.run(Task::Resume { force: true }).unwrap();
    assert_running(&model);
}

#[test]
fn a_zone_outage_leaves_the_controllers_in_the_status_and_blocks_a_roll() {
    let mut model = outdated(3);
    let controllers = |model: &Model| {
        let status = Status::new(Summary::default(), &model.world, &model.record);
        let codes: Vec<Code> = status.problems.iter().map(|problem| problem.code).collect();
        (serde_json::to_value(status).unwrap()["controllers"].take(), codes)
    };
    let (healthy, _) = controllers(&model);
    let affected = &mut model.world.controllers[1];
    affected.lookup_failure = Some("unavailable".into());
    assert_eq!(controllers(&model), (healthy, vec![Code::AwsUnreachable]));
    let options = RollOptions::default();
    let blocked = super::plan::roll::next(&model.world, &model.record, &[], options).err();
    assert_eq!(blocked.map(|problem| problem.code), Some(Code::AwsUnreachable));
}

#[test]
fn a_normal_boot_is_reported_as_a_state_and_never_as_a_fault() {
    let (mut model, mut stages) = (paused(3), 0);
    let watch = |model: &mut Model, _| {
        if let Err(problem) = RESUME.plan(&model.world, &model.record, &[]) {
            assert!([Code::ControllerBooting, Code::InterfaceInUse].contains(&problem.code), "{problem:?}");
            assert!(!format!("{problem:?}").contains("refused"), "{problem:?}");
            stages += 1;
        }
    };
    model.run_with(RESUME, MAX_STEPS, watch).unwrap();
    assert!(stages > 0);

    let mut model = paused(3);
    model.settle();
    model.record.pause = None;
    model.world.controllers.iter_mut().for_each(|one| one.group.size.desired = 1);
    model.tick();
    let status = Status::new(Summary::default(), &model.world, &model.record);
    assert!(status.to_string().contains(" is booting\n") && !status.to_string().contains("refused"), "{status}");
    let json = serde_json::json!(status);
    assert!(json["state"] == "unavailable" && json["booting"] == true && json["controllers"][0]["booting"] == true);
    // A command that gives up on the boot still fails with a fault.
    assert_eq!(Code::of(&status.problems[0].clone().into()), Code::ControllerUnhealthy);
}

#[test]
fn status_reports_quorum_loss_and_what_the_recovery_waits_for() {
    for (reason, expected) in [("QuorumLost", "EC2 to report"), ("FencingDelay", "FencingDelay: 9 s more")] {
        let mut model = Model::new(3);
        model.settle();
        for controller in &mut model.world.controllers {
            (controller.api, controller.etcd) = (Err("refused".into()), Err("refused".into()));
        }
        let condition = Some((reason.into(), "9 s more".into()));
        model.world.controllers[0].etcd = Ok(Etcd { condition, ..Etcd::default() });
        let first = Status::new(Summary::default(), &model.world, &model.record).problems.remove(0);
        assert!(first.code == Code::QuorumLost && first.message.contains(expected), "{first:?}");
    }
    let mut model = Model::new(3);
    for controller in &mut model.world.controllers {
        let condition = Some(("NoSpaceAlarm".into(), String::new()));
        controller.etcd = Ok(Etcd { condition, ..Etcd::default() });
    }
    assert_eq!(super::health::quorum(&model.world), Ok(()));
}
