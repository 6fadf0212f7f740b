//! Tests of rolls with `max_surge`. The model checks the capacity and the volumes' zones at every step.

use super::model::{BROKEN, MAX_STEPS, Model, NO_INGRESS};
use super::workers::{assert_settled, ids};
use super::{PAUSE, roll};
use crate::code::Code;
use crate::deploy::maintenance::{RollOptions, Task};
use control_plane_aws::Size;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::time::Duration;

pub(super) const GROUP: &str = "pool";
pub(super) const LONG_ROLL: usize = 10 * MAX_STEPS;

fn fixed(desired: i32) -> Size {
    Size { min: desired, max: desired, desired }
}

pub(super) fn outdated(size: Size, max_surge: &str) -> Model {
    let mut model = Model::new(3);
    model.fleet.zones = vec!["a", "b", "c"];
    let mut model = model.with_node_groups(&[(GROUP, size)]);

    model.fleet.min_capacity = Some(size.desired as usize);
    model.world.node_groups[0].max_surge = Some(max_surge.parse().unwrap());
    model.deploy_workers("2");
    model
}

pub(super) fn finish(model: &mut Model, task: Task<'_>) {
    model.run_with(task, LONG_ROLL, |_, _| ()).unwrap();
}

fn batch_sizes(model: &Model) -> Vec<usize> {
    model.fleet.drains.iter().map(Vec::len).collect()
}

#[test]
fn the_first_worker_goes_alone_and_no_pod_moves_to_an_outdated_one() {
    let mut model = outdated(fixed(40), "25%");
    let old = ids(&model);

    finish(&mut model, roll(false));

    assert_eq!(batch_sizes(&model), [1, 10, 10, 10, 9]);
    assert!(old.iter().all(|id| !model.fleet.destinations.contains(id)));
    assert_settled(&model, &[(GROUP, fixed(40))]);
}

#[test]
fn the_flag_overrides_the_node_groups_setting() {
    let mut model = outdated(fixed(6), "100%");
    let options = RollOptions { max_surge: "2".parse().ok(), ..RollOptions::default() };

    finish(&mut model, Task::Roll { options, soak: Duration::ZERO });

    assert_eq!(batch_sizes(&model), [1, 2, 2, 1]);
}

#[test]
fn without_the_setting_workers_go_one_at_a_time_and_untainted() {
    let mut model = outdated(fixed(4), "1");
    model.world.node_groups[0].max_surge = None;

    let check = |model: &mut Model, _| assert!(model.world.nodes().all(|node| !node.is_tainted));
    model.run_with(roll(false), MAX_STEPS, check).unwrap();

    assert_eq!(batch_sizes(&model), [1; 4]);
}

#[test]
fn a_failed_first_worker_leaves_the_old_ones_untouched() {
    for (version, code) in [(BROKEN, Code::WorkerNotReady), (NO_INGRESS, Code::TargetUnhealthy)] {
        let mut model = outdated(fixed(6), "100%");
        let old = ids(&model);
        model.deploy_workers(version);

        assert_eq!(model.run(roll(false)).unwrap_err().code, code);

        assert_eq!(ids(&model).split_last().unwrap().1, old);
        assert!(model.world.nodes().all(|node| !node.is_cordoned && !node.is_tainted));
    }
}

#[test]
fn a_roll_killed_at_any_step_replaces_each_worker_once_and_restores_the_limits() {
    let size = Size { min: 1, max: 6, desired: 5 };
    let start = outdated(size, "3");
    let old = ids(&start);

    for mut model in start.killed_at_every_step(roll(false)) {
        if model.group(GROUP).size != size {
            assert_eq!(model.clone().run(PAUSE).unwrap_err().code, Code::RollUnfinished);
        }
        finish(&mut model, roll(false));

        model.fleet.terminated.sort();
        assert_eq!(model.fleet.terminated, old);
        assert_eq!(model.fleet.expired_hooks, 0);
        assert!(model.world.nodes().all(|node| !old.contains(&node.name)));
        assert_settled(&model, &[(GROUP, size)]);
    }
}

#[test]
fn up_between_two_attempts_leaves_the_size_that_the_group_had() {
    for size in [fixed(4), Size { min: 0, max: 9, desired: 4 }] {
        for mut model in outdated(size, "3").killed_at_every_step(roll(false)) {
            model.deploy_workers("3");
            model.settle();

            finish(&mut model, roll(false));

            assert_settled(&model, &[(GROUP, size)]);
        }
    }
}

#[test]
fn a_roll_continues_with_the_workers_that_ec2_launches() {
    let mut model = outdated(fixed(7), "100%");
    model.fleet.quota = Some(9);

    let check = |model: &mut Model, _| {
        let is_draining = model.world.nodes().any(|node| node.is_drained);
        assert!(!is_draining || model.group(GROUP).size.max <= 9, "the autoscaler can use the raised maximum");
    };
    model.run_with(roll(false), LONG_ROLL, check).unwrap();

    assert_eq!(batch_sizes(&model), [1, 2, 2, 2]);
    assert_settled(&model, &[(GROUP, fixed(7))]);
}

#[test]
fn a_batch_without_any_launch_waits_with_the_cause() {
    let mut model = outdated(fixed(5), "100%");
    let exhaust = |model: &mut Model, _| model.fleet.quota = model.fleet.terminated.first().map(|_| 5);

    let problem = model.run_with(roll(false), MAX_STEPS, exhaust).unwrap_err().unwrap();

    assert!(problem.message.contains("VcpuLimitExceeded"), "{problem:?}");
    assert_eq!(batch_sizes(&model), [1]);
}

#[test]
fn each_zone_keeps_a_worker_for_its_volumes() {
    for desired in [3, 4, 7] {
        let mut model = outdated(fixed(desired), "100%");
        model.attach_volumes();
        model.fleet.zones = vec!["c", "b", "a"];

        finish(&mut model, roll(false));

        assert_settled(&model, &[(GROUP, fixed(desired))]);
    }
}

#[test]
fn a_roll_killed_at_any_step_deregisters_workers_before_it_terminates_them() {
    for size in [fixed(1), fixed(4)] {
        for mut model in outdated(size, "3").with_service().killed_at_every_step(roll(false)) {
            finish(&mut model, roll(false));

            assert!(model.world.nodes().all(|node| !node.is_excluded));
            assert_settled(&model, &[(GROUP, size)]);
        }
    }
}

#[test]
fn no_worker_is_drained_while_the_load_balancer_controller_is_down() {
    let mut model = outdated(fixed(3), "2").with_service();
    model.service.as_mut().unwrap().is_controller_down = true;

    assert_eq!(model.run(roll(false)).unwrap_err().code, Code::ServiceTargetPending);
    assert!(model.fleet.drains.is_empty());
}

#[test]
fn random_kills_spot_losses_quotas_and_resizes_keep_the_rules() {
    for seed in 0..150 {
        eprintln!("seed {seed}");
        check_random_roll(&mut ChaCha8Rng::seed_from_u64(seed), false);
        if seed % 3 == 0 {
            check_random_roll(&mut ChaCha8Rng::seed_from_u64(seed), true);
        }
    }
}

fn check_random_roll(rng: &mut ChaCha8Rng, has_service: bool) {
    let desired = rng.random_range(3..10);
    let size = Size { min: 0, max: desired + rng.random_range(0..6), desired };
    let limit = rng.random_range(2..6);
    let mut model = outdated(size, &limit.to_string());
    if has_service {
        model = model.with_service();
    }
    model.fleet.quota = rng.random_bool(0.3).then(|| (size.max + rng.random_range(1..3)) as usize);

    // The autoscaler's changes cannot always be told from the roll's own, so each widens the range of the final size.
    let (mut lowest, mut highest) = (desired, desired);
    for _ in 0..3 {
        let steps = rng.random_range(1..40);
        let _killed = model.run_with(roll(false), steps, |model, _| {
            let group = model.group(GROUP);
            assert!(group.size.desired <= highest + limit, "{} exceeds the limit of {limit}", group.size);

            match rng.random_range(0..80) {
                0 => drop(group.instances.remove(rng.random_range(0..group.instances.len()))),
                1 if group.size.desired < size.max => {
                    group.size.desired += 1;
                    highest += 1;
                }
                2 if lowest > 2 => {
                    group.size.desired -= 1;
                    lowest -= 1;
                    model.fleet.min_capacity = Some(lowest as usize);
                }
                _ => return,
            }
            model.tick();
        });
    }
    finish(&mut model, roll(false));
    model.settle();

    let desired = model.group(GROUP).size.desired;
    assert!((lowest..=highest).contains(&desired), "{desired} is not within {lowest} and {highest}");
    assert_settled(&model, &[(GROUP, Size { desired, ..size })]);
}
