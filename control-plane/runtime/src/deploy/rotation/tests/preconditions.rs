//! Tests of what must hold before a rotation takes a step.

use super::model::Cluster;
use crate::code::Code;
use crate::deploy::maintenance::{Controller, Etcd, EtcdState, Node, World};
use crate::deploy::operation::{Pause, Record, Roll};
use crate::deploy::rotation::plan::{self, Request};
use crate::deploy::rotation::{Credential, Rotation, Selection};
use crate::node::controller::SharedSecrets;
use control_plane_aws::{Group, GroupInstance, Interface, Size};
use std::collections::BTreeSet;

/// A healthy cluster with one controller, which has booted with `secrets`.
#[derive(Clone)]
struct Case {
    world: World,
    record: Record,
    secrets: SharedSecrets,
}

impl Case {
    async fn new() -> Self {
        let secrets = Cluster::new(true).await.store;
        let instance = GroupInstance { id: "i-1".into(), lifecycle: "InService".into(), ..GroupInstance::default() };
        let controller = Controller {
            zone: "a".into(),
            address: [10, 0, 0, 1].into(),
            group: Group { size: Size { min: 0, max: 1, desired: 1 }, instances: vec![instance], ..Group::default() },
            interface: Interface::default(),
            launch: None,
            is_new: false,
            lookup_failure: None,
            launch_failure: None,
            api: Ok("v1.37.3".into()),
            etcd: Ok(Etcd { state: EtcdState::Serving, is_leader: true, ..Etcd::default() }),
        };
        let node = Node {
            instance: Some("i-1".into()),
            is_ready: true,
            is_controller: true,
            secrets_digest: Some(secrets.digest()),
            ..Node::default()
        };

        let world = World {
            controllers: vec![controller],
            agents: Vec::new(),
            node_groups: Vec::new(),
            booting_workers: BTreeSet::new(),
            targets: None,
            api_targets: None,
            service_targets: Ok(Vec::new()),
            nodes: Ok(vec![node]),
            target_version: "1.37.3".into(),
        };
        Self { world, record: Record { started: true, ..Record::default() }, secrets }
    }

    fn start(&self, only: &[Credential], restart: bool) -> Result<Rotation, Code> {
        let request = Request { world: &self.world, record: &self.record, secrets: &self.secrets };
        let selection = Selection { only: only.iter().copied().collect(), restart };
        plan::start(&request, &selection).map_err(|problem| problem.code)
    }

    fn finish(&self) -> Result<Option<Rotation>, Code> {
        plan::finish(&self.record, &self.world.groups(), &self.secrets).map_err(|problem| problem.code)
    }
}

#[tokio::test]
async fn a_rotation_begins_only_on_a_settled_cluster_that_runs_the_stored_secrets() {
    let healthy = Case::new().await;
    assert_eq!(healthy.start(&[], false).unwrap().credentials, super::all());

    let assert_refused = |what: &str, change: fn(&mut Case), code: Code| {
        let mut case = healthy.clone();
        change(&mut case);
        assert_eq!(case.start(&[], false), Err(code), "{what}");
    };
    assert_refused("a pause", |case| case.record.pause = Some(Pause::default()), Code::ClusterPaused);
    assert_refused("a roll", |case| case.record.roll = Some(Roll::default()), Code::RollUnfinished);
    assert_refused("no API", |case| case.world.controllers[0].api = Err(String::new()), Code::ControllerUnhealthy);
    assert_refused(
        "an outdated controller",
        |case| case.world.controllers[0].group.template_version = Some("2".into()),
        Code::RotationRefused,
    );
    assert_refused("an edited secret", |case| case.secrets.set("etcd/gossip.key", "edited"), Code::RotationRefused);
    assert_refused(
        "an older release",
        |case| case.world.nodes.as_mut().unwrap()[0].secrets_digest = None,
        Code::RotationRefused,
    );
}

#[tokio::test]
async fn a_rotation_in_progress_is_continued_unless_it_is_restarted() {
    let mut case = Case::new().await;
    let staged = [(Credential::EtcdCa, "digest".into())].into();
    let rotation = Rotation { credentials: [Credential::EtcdCa].into(), staged, ..Rotation::default() };
    case.record.rotation = Some(rotation.clone());

    assert_eq!(case.start(&[], false), Ok(rotation.clone()));
    assert_eq!(case.start(&[Credential::EtcdCa], false), Ok(rotation));
    assert_eq!(case.start(&[Credential::GossipKey], false), Err(Code::RotationRefused));
    assert_eq!(case.start(&[Credential::EtcdCa], true).unwrap().staged.len(), 0);
}

#[tokio::test]
async fn a_restart_includes_the_credentials_of_the_abandoned_rotation() {
    let mut case = Case::new().await;
    case.record.rotation = Some(case.start(&[Credential::EtcdCa], false).unwrap());

    assert_eq!(case.start(&[], true).unwrap().credentials, [Credential::EtcdCa].into());

    let widened = case.start(&[Credential::AdminCa], true).unwrap();
    assert_eq!(widened.credentials, [Credential::AdminCa, Credential::EtcdCa].into());
}

#[tokio::test]
async fn a_rotation_is_finished_only_after_its_start() {
    let mut case = Case::new().await;
    assert_eq!(case.finish(), Ok(None));

    let mut rotation = case.start(&[], false).unwrap();
    case.record.rotation = Some(rotation.clone());
    assert_eq!(case.finish(), Err(Code::RotationRefused));

    rotation.completed = rotation.remaining().filter(|step| step.phase == plan::Phase::Issue).last();
    case.record.rotation = Some(rotation.clone());
    assert_eq!(case.finish(), Ok(Some(rotation)));
}

#[tokio::test]
async fn the_next_command_stops_after_trust_if_clients_need_the_new_keys() {
    let case = Case::new().await;
    let mut rotation = case.start(&[Credential::KubernetesCa], false).unwrap();
    assert_eq!(rotation.next_command_line(), "control-plane rotate start --trust-only");

    rotation.completed = rotation.remaining().filter(|step| step.phase == plan::Phase::Trust).last();
    assert_eq!(rotation.next_command_line(), "control-plane rotate start");

    let internal = case.start(&[Credential::EtcdCa], false).unwrap();
    assert_eq!(internal.next_command_line(), "control-plane rotate start");
}
