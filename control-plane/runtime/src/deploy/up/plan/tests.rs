//! Tests of the `up` planner, including reruns after an interruption.

use super::*;
use crate::deploy::operation::{Pause, Phase, Replacement, Roll};
use StackState::{Absent, Broken, Draft, Ready, RollbackFailed};
use control_plane_aws::GroupInstance;
use std::collections::BTreeSet;

const CLUSTER: usize = Layer::Controllers as usize;

fn empty() -> Observed {
    Observed { missing_secrets: vec!["ca.key".into(), "ca.crt".into()], start: true, ..Observed::default() }
}

fn running() -> Observed {
    Observed { has_backups: true, ..run(&empty()).0 }
}

fn capacities(world: &Observed) -> Vec<i32> {
    world.groups.iter().map(|group| group.size.desired).collect()
}

fn refusal(world: &Observed) -> Code {
    Code::of(&plan(world).unwrap_err().into())
}

/// Moves a stack through the states that a failure can leave, to the last one, which is success.
fn transition(world: &mut Observed, layer: Layer, from: &[StackState], to: &[StackState], stops: &mut Vec<Observed>) {
    assert!(from.contains(&world.state(layer)), "CloudFormation rejects {to:?} for {layer:?} in {world:?}");
    for state in to {
        stops.push(world.clone());
        world.stacks[layer as usize] = *state;
    }
}

/// Applies a plan to a model of AWS. Returns the result, and every state that a kill or a failure can leave.
fn run(start: &Observed) -> (Observed, Vec<Observed>) {
    let (mut world, mut stops) = (start.clone(), Vec::new());
    let (actions, is_complete) = ready(start).unwrap();
    for action in actions {
        assert!(world.has_bucket || action.layer() == Some(Layer::Backups), "{action:?} needs the lock");
        match action {
            Action::DeleteFailedStack(layer) => transition(&mut world, layer, &[Broken], &[Absent], &mut stops),
            Action::ContinueRollback(layer) => transition(&mut world, layer, &[RollbackFailed], &[Ready], &mut stops),
            Action::CreateStack(layer) => {
                transition(&mut world, layer, &[Absent, Draft], &[Draft, Broken, Ready], &mut stops);
                (world.is_current[layer as usize], world.has_bucket) = (true, true);
                if layer == Layer::Controllers {
                    (world.groups, world.is_published) = (vec![Group::default(); 3], false);
                }
            }
            Action::UpdateStack(layer) => {
                transition(&mut world, layer, &[Ready], &[RollbackFailed, Ready], &mut stops);
                world.is_current[layer as usize] = true;
                world.is_published &= layer != Layer::Controllers;
            }
            Action::CreateSecrets(_) => {
                assert!(world.state(Layer::Key) == Ready && !world.has_backups);
                while world.missing_secrets.pop().is_some() {
                    stops.push(world.clone());
                }
            }
            Action::StartControllers => {
                for index in 0..3 {
                    world.groups[index].size.desired = 1;
                    stops.push(world.clone());
                }
            }
            Action::CreatePoolKey => world.has_pool_key = world.missing_secrets.is_empty(),
            Action::ReencryptSecrets => world.has_foreign_key = false,
            Action::TagParameters(owner) => world.outdated_tags.retain(|other| *other != owner),
            Action::DeployIssuer => {
                let issuer = world.issuer.as_mut().unwrap();
                (issuer.host, issuer.is_current) = (Some("issuer.example".into()), true);
            }
            Action::PublishIssuerKeys => {
                assert!(world.missing_secrets.is_empty() && start.issuer.as_ref().unwrap().host.is_some());
                world.issuer.as_mut().unwrap().is_published = true;
            }
            Action::ImportSecrets => {
                assert_eq!(world.state(Layer::Key), Ready);
                while world.missing_secrets.pop().is_some() {
                    stops.push(world.clone());
                }
                (world.has_pool_key, world.imports_secrets) = (true, false);
            }
            Action::DeployReplica(layer) => {
                let replica::Observed::On { outdated_stacks, .. } = &mut world.replica else { panic!("{world:?}") };
                assert_eq!(outdated_stacks.remove(0), layer);
            }
            Action::UpdateReplica => {
                let replica::Observed::On { outdated_stacks, is_current } = &mut world.replica else {
                    panic!("{world:?}")
                };
                *is_current = outdated_stacks.is_empty() && world.missing_secrets.is_empty() && world.has_pool_key;
            }
            Action::DetachReplica => world.replica = replica::Observed::Off,
            Action::RecordRelease => world.lacks_release = false,
            Action::UploadSettings => world.lacks_settings = false,
            Action::UploadPackage => world.has_package = true,
            Action::ResetRecord => world.record.reset(),
            Action::PublishOutputs => world.is_published = true,
            Action::RemoveRoutes => world.has_unwanted_routes = false,
            Action::SetMinSizes(_) => world.min_sizes = min_sizes::Plan::default(),
            Action::MarkStarted => world.record.started = true,
        }
        let can_boot = world.has_package && !world.lacks_settings && world.missing_secrets.is_empty();
        assert!(can_boot || !world.is_current[CLUSTER], "the launch templates cannot boot in {world:?}");
        stops.push(world.clone());
    }
    if !is_complete {
        let (end, later) = run(&world);
        return (end, [stops, later].concat());
    }
    (world, stops)
}

/// Checks that a run completes after every sequence of interrupted runs.
fn assert_converges(start: Observed, expected: [i32; 3]) {
    let (mut queue, mut seen) = (vec![start], BTreeSet::new());
    while let Some(world) = queue.pop() {
        let (end, stops) = run(&world);
        assert_eq!(
            (end.stacks, end.is_current, capacities(&end)),
            ([Ready; 3], [true; 3], expected.into()),
            "{world:?}"
        );
        assert!(end.is_published && !end.has_foreign_key, "{world:?}");
        assert_eq!(plan(&end).unwrap(), [], "{world:?}");
        queue.extend(stops.into_iter().filter(|stop| seen.insert(format!("{stop:?}"))));
    }
}

fn changed(record: Record, capacities: [i32; 3]) -> Observed {
    let mut world = Observed { is_current: [false; 3], has_package: false, record, ..running() };
    world.groups.iter_mut().zip(capacities).for_each(|(group, desired)| group.size.desired = desired);
    world
}

fn paused(phase: Phase) -> Record {
    Record { pause: Some(Pause { phase, ..Pause::default() }), ..running().record }
}

#[test]
fn creation_completes_after_any_interruptions() {
    assert_converges(empty(), [1; 3]);
    assert_converges(Observed { has_foreign_key: true, ..empty() }, [1; 3]);
    assert_converges(Observed { start: false, ..empty() }, [0; 3]);
}

#[test]
fn the_cluster_stack_waits_for_the_issuer_and_its_keys() {
    let start =
        Observed { issuer: Some(issuer::Observed::default()), lacks_settings: true, lacks_release: true, ..empty() };
    for world in run(&start).1.iter().filter(|world| world.state(Layer::Controllers) != Absent) {
        assert!(world.issuer.as_ref().unwrap().is_published && !world.lacks_release, "{world:?}");
    }
    assert_converges(start, [1; 3]);
}

#[test]
fn the_replica_has_every_secret_before_the_cluster_exists() {
    let replica = replica::Observed::On { outdated_stacks: vec![Layer::Backups, Layer::Key], is_current: false };
    for imports_secrets in [false, true] {
        let start = Observed { replica: replica.clone(), imports_secrets, ..empty() };
        for world in run(&start).1.iter().filter(|world| world.state(Layer::Controllers) != Absent) {
            assert!(matches!(world.replica, replica::Observed::On { is_current: true, .. }), "{world:?}");
        }
        assert_converges(start, [1; 3]);
    }
    assert_converges(Observed { replica: replica::Observed::Removed, ..running() }, [1; 3]);
}

#[test]
fn an_update_completes_after_any_interruptions() {
    assert_converges(changed(running().record, [1; 3]), [1; 3]);
    assert_converges(changed(running().record, [1, 0, 1]), [1; 3]);
}

#[test]
fn the_pool_key_is_added_to_an_existing_cluster() {
    assert_eq!(plan(&Observed { has_pool_key: false, ..running() }).unwrap(), [Action::CreatePoolKey]);
}

#[test]
fn a_paused_or_rolling_cluster_keeps_its_capacity() {
    assert_converges(changed(running().record, [0; 3]), [0; 3]);
    for phase in [Phase::Draining, Phase::Stopping, Phase::Paused, Phase::Resuming] {
        assert_converges(changed(paused(phase), [0, 1, 0]), [0, 1, 0]);
    }
    let current = Some(Replacement { group: "b".into(), instance: "i-1".into(), is_retry: false });
    let rolling = Record { roll: Some(Roll { current, ..Roll::default() }), ..running().record };
    assert_converges(changed(rolling, [1, 0, 1]), [1, 0, 1]);
}

#[test]
fn the_record_of_a_deleted_stack_does_not_pause_a_new_one() {
    for state in [Absent, Broken] {
        assert_converges(
            Observed { stacks: [Ready, Ready, state], ..changed(paused(Phase::Stopping), [0; 3]) },
            [1; 3],
        );
    }
}

#[test]
fn secrets_are_never_generated_over_existing_data() {
    let lost = Observed { missing_secrets: empty().missing_secrets, ..running() };
    assert_eq!(refusal(&Observed { has_backups: false, ..lost.clone() }), Code::SecretNotFound);
    assert_eq!(refusal(&Observed { stacks: [Ready, Ready, Absent], ..lost }), Code::SecretNotFound);
}

#[test]
fn unusable_storage_is_refused() {
    assert_eq!(refusal(&Observed { has_bucket: true, ..empty() }), Code::BucketNotManaged);
    assert_eq!(refusal(&Observed { has_bucket: false, ..running() }), Code::BucketNotManaged);
    assert_eq!(refusal(&Observed { key_problem: Some("disabled".into()), ..running() }), Code::ClusterKeyUnusable);
}

#[test]
fn a_failed_stack_with_instances_is_not_deleted() {
    let mut world = Observed { stacks: [Ready, Ready, Broken], ..running() };
    world.groups[0].instances.push(GroupInstance::default());
    assert_eq!(refusal(&world), Code::StackDeleteFailed);
}

#[test]
fn routes_are_removed_only_after_the_roll_that_turns_routing_off() {
    let mut world = Observed { has_unwanted_routes: true, ..running() };
    assert_eq!(plan(&world).unwrap(), [Action::RemoveRoutes]);
    world.groups[0].template_version = Some("2".into());
    world.groups[0].instances.push(GroupInstance { template_version: Some("1".into()), ..GroupInstance::default() });
    assert_eq!(plan(&world).unwrap(), []);
}
