//! Rolls, pauses and resumes a model cluster whose API has a load balancer.

use super::model::{BROKEN, MAX_STEPS, Model};
use super::{PAUSE, RESUME, assert_running, roll, state};
use crate::code::Code;
use crate::deploy::maintenance::api_targets::{ApiTargets, TargetState};

fn targets(model: &Model) -> &ApiTargets {
    ApiTargets::of(&model.world).unwrap().unwrap()
}

#[test]
fn a_roll_killed_at_any_step_keeps_two_healthy_targets_and_ends_with_three() {
    for mut model in Model::with_balancer(3).killed_at_every_step(roll(true)) {
        model.run_with(roll(true), MAX_STEPS, |model, _| assert!(targets(model).healthy_count() >= 2)).unwrap();

        assert_eq!(targets(&model).healthy_count(), 3);
        assert_running(&model);
    }
}

#[test]
fn a_single_controller_stays_registered() {
    let mut model = Model::with_balancer(1);
    let address = model.world.controllers[0].address;

    model.run_with(roll(true), MAX_STEPS, |model, _| assert!(targets(model).state(address).is_registered())).unwrap();

    assert_running(&model);
}

#[test]
fn a_failed_replacement_is_replaced_without_a_drain() {
    let mut model = Model::with_balancer(3);
    model.deploy(BROKEN);
    assert_eq!(model.run(roll(false)).unwrap_err().code, Code::ControllerUnhealthy);

    model.deploy("fixed");
    let failed = model.world.controllers[2].address;
    let watch = |model: &mut Model, _| assert_ne!(targets(model).state(failed), TargetState::Draining);
    model.run_with(roll(false), MAX_STEPS, watch).unwrap();

    assert_running(&model);
}

#[test]
fn the_last_healthy_target_is_not_drained() {
    let mut model = Model::with_balancer(3);
    for index in [0, 1] {
        model.deregister(model.world.controllers[index].address);
    }
    model.settle();
    assert_eq!(state(&model), "degraded");

    let problem = model.run(roll(true)).unwrap_err();

    assert!(problem.code == Code::ApiTargetUnhealthy && problem.hint.contains("`control-plane up`"), "{problem:?}");
    assert_eq!(targets(&model).healthy_count(), 1);
}

#[test]
fn unreadable_targets_stop_a_roll_but_not_a_pause_or_resume() {
    let mut model = Model::new(3);
    model.world.api_targets = Some(Err("denied".into()));
    model.run(PAUSE).unwrap();
    model.run(RESUME).unwrap();
    model.terminated.clear();

    assert_eq!(model.run(roll(true)).unwrap_err().code, Code::AwsRequestFailed);
    assert!(model.terminated.is_empty());
}
