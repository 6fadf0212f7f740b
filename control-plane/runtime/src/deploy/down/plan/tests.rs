//! Tests of the `down` planner, including reruns after an interruption.

use super::*;
use crate::deploy::down::apply::mark_stopping;
use control_plane_aws::{GroupInstance, Size};

const MODES: [Mode; 3] = [Mode::Snapshot, Mode::SkipSnapshot, Mode::DeleteBackups];
const WORKERS: Size = Size { min: 1, max: 3, desired: 1 };

/// A model of AWS: the observation, and the data and resources that the planner does not see.
#[derive(Clone, Debug)]
struct World {
    observed: Observed,
    unseen: BTreeSet<&'static str>,
}

fn stack(status: &str, outputs: &[&str]) -> Stack {
    let outputs = outputs.iter().map(|key| ((*key).into(), "value".into())).collect();
    Stack { status: status.into(), outputs, ..Stack::default() }
}

fn interface(description: &str, instance: Option<&str>) -> GroupMember {
    let is_available = instance.is_none();
    GroupMember {
        id: "eni-1".into(),
        description: description.into(),
        instance: instance.map(Into::into),
        is_available,
    }
}

fn service_resource(kind: ServiceResourceKind) -> ServiceResource {
    let mut resource = ServiceResource::default();
    resource.kind = kind;
    resource
}

fn running() -> Observed {
    let instances = vec![GroupInstance { id: "i-controller".into(), ..GroupInstance::default() }];
    let workers = vec![GroupInstance { id: "i-worker".into(), ..GroupInstance::default() }];
    Observed {
        stacks: ["Bucket", "KeyArn", "VpcId"].map(|output| Some(stack("CREATE_COMPLETE", &[output]))),
        issuer: Some(stack("CREATE_COMPLETE", &["Bucket"])),
        bucket: "value".into(),
        has_bucket: true,
        has_artifacts: true,
        published: vec!["endpoint".into()],
        releases: vec!["1.37.9".into()],
        node_groups: vec![Group { name: "web".into(), size: WORKERS, instances: workers, ..Group::default() }],
        groups: vec![Group { size: Size { min: 0, max: 1, desired: 1 }, instances, ..Group::default() }; 3],
        interfaces: vec![interface("aws-K8S-i-old", None)],
        has_balancer_controller: true,
        service_resources: [ServiceResourceKind::LoadBalancer, ServiceResourceKind::SecurityGroup]
            .map(service_resource)
            .into(),
        record: Record { started: true, ..Record::default() },
        ..Observed::default()
    }
}

/// Applies a plan. Returns the result, and every state that a kill or a failure can leave.
fn run(start: &World, mode: Mode) -> (World, Vec<World>) {
    let (World { mut observed, mut unseen }, mut stops) = (start.clone(), Vec::new());
    for action in plan(&observed, mode).unwrap() {
        let mut stop = |observed: &Observed| stops.push(World { observed: observed.clone(), unseen: unseen.clone() });
        stop(&observed);
        let live = observed.groups.iter().filter(|group| !group.instances.is_empty()).count();
        let has_cluster = observed.stack(Layer::Controllers).is_some();
        let has_workers = observed.node_groups.iter().any(|one| one.size != Size::ZERO || !one.instances.is_empty());
        let is_saved = mode != Mode::Snapshot || !unseen.contains("unsaved writes");
        let is_allowed = match action {
            Action::FinalSnapshot => live == 3,
            // `resume` must be able to undo this.
            Action::StopWorkers => is_saved && observed.record.pause.as_ref().unwrap().agents["web"] == WORKERS,
            Action::StopControllers => is_saved && !has_workers,
            Action::DeleteStack(Layer::Issuer) => !has_cluster && !unseen.contains("public keys"),
            Action::RemoveRoutes | Action::DeletePodInterfaces | Action::DeleteServiceBalancers => live == 0,
            Action::DeleteStack(Layer::Controllers) => live == 0 && observed.interfaces.is_empty(),
            Action::DeleteSecrets | Action::DeleteKey => !unseen.contains("backups"),
            Action::MarkStopping => true,
            _ => !has_cluster,
        };
        assert!(is_allowed, "{action:?} in {observed:?} with {unseen:?}");
        match action {
            Action::StopControllers => {
                for index in 0..3 {
                    observed.groups[index].size.desired = 0;
                    stop(&observed);
                    observed.groups[index].instances.clear();
                    stop(&observed);
                }
            }
            Action::StopWorkers => {
                observed.node_groups[0].size = Size::ZERO;
                stop(&observed);
                observed.node_groups[0].instances.clear();
            }
            Action::DeleteStack(Layer::Issuer) => {
                observed.issuer = Some(stack("DELETE_FAILED", &[]));
                stop(&observed);
                observed.issuer = None;
            }
            Action::DeleteStack(layer) => {
                (observed.stacks[layer as usize], observed.groups) = (Some(stack("DELETE_FAILED", &[])), Vec::new());
                observed.node_groups.clear();
                observed.has_balancer_controller = false;
                stop(&observed);
                observed.stacks[layer as usize] = None;
            }
            Action::ReleaseBucket => {
                observed.has_bucket = false;
                stop(&observed);
                observed.stacks[Layer::Backups as usize] = None;
            }
            Action::MarkStopping => mark_stopping(&mut observed.record, &observed.node_groups),
            Action::DeleteServiceBalancers | Action::DeleteServiceSecurityGroups => {
                let deleted = action.select(&observed.service_resources);
                observed.service_resources.retain(|resource| !deleted.contains(resource));
            }
            Action::DeleteReleases => observed.releases.clear(),
            Action::EmptyIssuerBucket => _ = unseen.remove("public keys"),
            Action::DeletePodInterfaces => observed.interfaces.clear(),
            Action::ResetRecord => observed.record.reset(),
            Action::UnpublishOutputs => observed.published.clear(),
            Action::DeleteArtifacts => observed.has_artifacts = false,
            Action::FinalSnapshot => _ = unseen.remove("unsaved writes"),
            Action::RemoveRoutes => _ = unseen.remove("routes"),
            Action::DeleteBackups => _ = unseen.remove("backups"),
            Action::DeleteSecrets => _ = unseen.remove("secrets"),
            Action::DeleteKey => _ = unseen.remove("key"),
        }
    }
    (World { observed, unseen }, stops)
}

/// Checks that a run completes after every sequence of interrupted runs.
fn assert_converges(start: World, mode: Mode) {
    let (mut queue, mut seen) = (vec![start], BTreeSet::new());
    let keeps = mode != Mode::DeleteBackups;
    while let Some(world) = queue.pop() {
        let (World { observed, unseen }, stops) = run(&world, mode);
        assert_eq!(Layer::ALL.map(|layer| observed.stack(layer).is_some()), [keeps, keeps, false], "{world:?}");
        assert_eq!(observed.service_resources, [], "{world:?}");
        let remaining = ["backups", "secrets", "key", "public keys", "routes"].map(|name| unseen.contains(name));
        assert_eq!(remaining, [keeps, keeps, keeps, keeps, false], "{world:?}");
        assert_eq!([observed.issuer.is_some(), !observed.releases.is_empty()], [keeps; 2], "{world:?}");
        assert_eq!((plan(&observed, mode).unwrap(), observed.record), (vec![], Record::default()), "{world:?}");
        queue.extend(stops.into_iter().filter(|stop| seen.insert(format!("{stop:?}"))));
    }
}

fn error_code(observed: &Observed, mode: Mode) -> Option<Code> {
    plan(observed, mode).err().map(|error| Code::of(&error.into()))
}

#[test]
fn deletion_completes_after_any_interruptions() {
    for mode in MODES {
        let unseen = ["backups", "secrets", "key", "public keys", "routes", "unsaved writes"].into();
        assert_converges(World { observed: running(), unseen }, mode);
        for status in ["REVIEW_IN_PROGRESS", "ROLLBACK_COMPLETE", "ROLLBACK_FAILED", "DELETE_FAILED"] {
            let mut observed =
                Observed { groups: Vec::new(), node_groups: Vec::new(), interfaces: Vec::new(), ..running() };
            observed.stacks[Layer::Controllers as usize] = Some(stack(status, &[]));
            assert_converges(World { observed, unseen: ["backups", "secrets", "key", "public keys"].into() }, mode);
        }
    }
}

#[test]
fn a_cluster_that_was_scaled_up_again_gets_a_new_snapshot() {
    let mut observed = running();
    mark_stopping(&mut observed.record, &[]);
    assert_eq!(plan(&observed, Mode::Snapshot).unwrap()[0], Action::FinalSnapshot);
}

#[test]
fn data_not_owned_by_the_stacks_is_never_deleted() {
    assert_eq!(plan(&Observed::default(), Mode::DeleteBackups).unwrap(), []);
    let renamed = Observed { bucket: "other".into(), has_bucket: false, ..running() };
    assert_eq!(error_code(&renamed, Mode::DeleteBackups), Some(Code::BucketNotManaged));
}

#[test]
fn termination_protection_is_checked_before_anything_stops() {
    for layer in Layer::ALL {
        let mut observed = running();
        observed.stacks[layer as usize].as_mut().unwrap().is_protected = true;
        assert_eq!(error_code(&observed, Mode::DeleteBackups), Some(Code::StackProtected));
        assert_eq!(error_code(&observed, Mode::Snapshot).is_some(), layer == Layer::Controllers);
    }
    let mut observed = running();
    observed.issuer.as_mut().unwrap().is_protected = true;
    assert_eq!(MODES.map(|mode| error_code(&observed, mode)), [None, None, Some(Code::StackProtected)]);
}

#[test]
fn locked_backups_are_refused_before_anything_stops() {
    for (days, expected) in [("7", Some(Code::BackupsLocked)), ("0", None)] {
        let mut observed = running();
        observed.stacks[Layer::Backups as usize].as_mut().unwrap().outputs.insert("LockDays".into(), days.into());

        assert_eq!(MODES.map(|mode| error_code(&observed, mode)), [None, None, expected], "{days} days");
    }
}

#[test]
fn other_users_of_the_security_groups_block_the_deletion() {
    for (description, instance, expected) in [
        ("aws-K8S-i-controller", Some("i-controller"), None),
        ("aws-K8S-i-worker", Some("i-worker"), None),
        ("", Some("i-worker"), None),
        ("aws-K8S-i-agent", Some("i-agent"), Some(Code::SecurityGroupInUse)),
        ("ELB app/web", None, Some(Code::SecurityGroupInUse)),
    ] {
        let observed = Observed { interfaces: vec![interface(description, instance)], ..running() };
        assert_eq!(error_code(&observed, Mode::Snapshot), expected, "{description}");
    }
}

#[test]
fn a_rule_that_names_a_security_group_blocks_the_deletion() {
    let observed = Observed { references: vec![GroupReference::default()], ..running() };
    assert_eq!(MODES.map(|mode| error_code(&observed, mode)), [Some(Code::SecurityGroupInUse); 3]);
}

#[test]
fn a_protected_load_balancer_stops_the_plan() {
    let observed = Observed { protected_balancers: vec![ServiceResource::default()], ..running() };

    let error = plan(&observed, Mode::Snapshot).unwrap_err().to_string();

    assert!(error.ends_with("has deletion protection"), "{error}");
}
