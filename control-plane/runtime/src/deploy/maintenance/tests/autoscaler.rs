//! Tests of rolls while the cluster autoscaler overwrites a group's size from its cache. The model checks the capacity
//! at every drain and termination.

use super::batches::{GROUP, LONG_ROLL, finish, outdated};
use super::model::{CACHE_TICKS, Model};
use super::roll;
use super::workers::{assert_settled, ids};
use control_plane_aws::Size;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

fn serving(model: &Model) -> usize {
    model.world.workers().filter_map(|worker| worker.ready_node()).filter(|node| !node.is_cordoned).count()
}

/// Checks that the roll has left a group of at least its former size, with its former limits.
fn assert_capacity_held(model: &mut Model, before: Size) {
    model.settle();
    let desired = model.group(GROUP).size.desired;

    assert_eq!(model.undrained_losses(), [""; 0], "Auto Scaling terminated undrained workers");
    assert!(desired >= before.desired, "the group shrank from {} to {desired}", before.desired);
    assert_eq!(ids(model).len(), desired as usize);
    assert_settled(model, &[(GROUP, Size { desired, ..before })]);
}

#[test]
fn a_write_of_41_during_a_surge_from_40_to_50_terminates_no_worker() {
    let size = Size { min: 0, max: 60, desired: 40 };
    let mut model = outdated(size, "25%");
    let mut written = None;

    let overwrite = |model: &mut Model, _| {
        if model.group(GROUP).size.desired == 40 {
            model.start_autoscaler(GROUP, 0);
        }
        if written.is_none() && serving(model) == 50 {
            written = model.scale_up(1);
        }
        assert!(serving(model) >= 40, "only {} workers serve", serving(model));
    };
    model.run_with(roll(false), LONG_ROLL, overwrite).unwrap();

    assert_eq!(written, Some(41));
    assert_capacity_held(&mut model, size);
}

#[test]
fn a_stale_write_at_any_step_terminates_no_undrained_worker() {
    // The second group's maximum is raised for a batch, and the autoscaler can then use it.
    for max in [20, 8] {
        let size = Size { min: 0, max, desired: 6 };
        for age in [0, CACHE_TICKS / 3, 2 * CACHE_TICKS / 3] {
            let mut start = outdated(size, "4");
            start.start_autoscaler(GROUP, age);

            let mut steps = 0;
            start.clone().run_with(roll(false), LONG_ROLL, |_, step| steps = step).unwrap();
            for at in 0..steps {
                eprintln!("max {max}, age {age}, step {at}");
                let mut model = start.clone();
                let overwrite = |model: &mut Model, step| {
                    if step == at {
                        model.scale_up(1);
                    }
                };

                model.run_with(roll(false), LONG_ROLL, overwrite).unwrap();

                assert_capacity_held(&mut model, size);
            }
        }
    }
}

#[test]
fn random_stale_writes_and_kills_terminate_no_undrained_worker() {
    for seed in 0..200 {
        eprintln!("seed {seed}");
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);

        let desired = rng.random_range(3..12);
        let size = Size { min: 0, max: desired + rng.random_range(1..10), desired };
        let mut model = outdated(size, &rng.random_range(1..7).to_string());
        if rng.random_bool(0.3) {
            model.attach_volumes();
            model.fleet.zones = vec!["c", "b", "a"];
        }
        model.start_autoscaler(GROUP, rng.random_range(0..CACHE_TICKS));

        for _ in 0..4 {
            let _killed = model.run_with(roll(false), rng.random_range(1..60), |model, _| {
                if rng.random_bool(0.05) {
                    model.scale_up(rng.random_range(1..3));
                }
            });
        }
        finish(&mut model, roll(false));

        assert_capacity_held(&mut model, size);
    }
}

#[test]
fn a_roll_keeps_the_protection_that_an_operator_gave_to_a_worker() {
    let mut model = outdated(Size { min: 0, max: 9, desired: 3 }, "2");
    model.group(GROUP).size.desired += 1;
    model.settle();
    let own = model.group(GROUP).instances.last_mut().unwrap();
    own.protected = true;
    let own = own.id.clone();

    finish(&mut model, roll(false));

    let protected = model.world.workers().filter(|worker| worker.instance.protected);
    assert_eq!(protected.map(|worker| &worker.instance.id).collect::<Vec<_>>(), [&own]);
}

#[test]
fn a_maximum_that_up_has_changed_during_a_surge_stays() {
    let size = Size { min: 0, max: 4, desired: 4 };
    for mut model in outdated(size, "3").killed_at_every_step(roll(false)) {
        let raised = Size { max: 5, ..size };
        model.deploy_limits(GROUP, raised);
        model.settle();

        finish(&mut model, roll(false));

        assert_eq!(model.group(GROUP).size, raised);
    }
}
