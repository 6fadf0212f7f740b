//! Tests of the boot planner on plain data.

use super::*;
use crate::code::Code;
use crate::node::service::Ready;
use crate::node::systemd::Process;
use e2d_pki::{Ca, KeyType, Leaf, Name, Usage};
use serde_json::json;

fn component(program: Component) -> Service {
    Service {
        name: "unit",
        binary: "unit",
        program,
        arguments: vec!["--a=1".into()],
        environment: [].into(),
        configuration: Vec::new(),
        ready: Ready::Http { port: 1, path: "/" },
    }
}

/// An enabled unit whose process is up to date, except for `edit`.
fn running(edit: impl FnOnce(&mut Process)) -> UnitState {
    let mut process = Process {
        pid: 7,
        environment: vec!["ARGUMENTS=--a=1".into()],
        arguments: vec!["unit".into(), "--a=1".into()],
        age: Duration::from_secs(10),
        is_binary_replaced: false,
    };
    edit(&mut process);
    UnitState { process: Some(process), active_state: "active".into(), ..stopped() }
}

fn stopped() -> UnitState {
    UnitState {
        is_loaded: true,
        is_enabled: true,
        active_state: "inactive".into(),
        has_pending_job: false,
        restarts: 3,
        exec_start: "unit $ARGUMENTS".into(),
        process: None,
    }
}

#[test]
fn a_service_is_restarted_only_when_outdated() {
    use RestartReason::{BinaryReplaced, ConfigurationChanged};
    for (program, needs_lock) in [(Component::E2d, true), (Component::ApiServer, true), (Component::Kubelet, false)] {
        let desired = component(program);
        let change = |action| Change::Service { service: Box::new(desired.clone()), action, restarts: 3 };
        let restart = |reason| vec![change(ServiceAction::Restart { reason, pid: 7, needs_lock })];
        let disabled = |unit| UnitState { is_enabled: false, ..unit };
        let cases = [
            (running(|_| ()), true, vec![]),
            (running(|process| process.arguments.push("--v=1".into())), true, vec![]),
            (running(|_| ()), false, vec![change(ServiceAction::Wait)]),
            (disabled(running(|_| ())), true, vec![Change::EnableUnit("unit")]),
            (disabled(stopped()), false, vec![Change::EnableUnit("unit"), change(ServiceAction::Start)]),
            // Another process answers on its port.
            (stopped(), true, vec![change(ServiceAction::Start)]),
            (running(|process| process.environment.clear()), true, restart(ConfigurationChanged)),
            (running(|process| process.arguments.clear()), false, restart(ConfigurationChanged)),
            (running(|process| process.is_binary_replaced = true), true, restart(BinaryReplaced)),
        ];
        for (row, (unit, is_ready, expected)) in cases.into_iter().enumerate() {
            assert_eq!(service(&desired, &unit, is_ready).unwrap(), expected, "{program:?}, row {row}");
        }
    }
}

#[test]
fn a_missing_or_overridden_unit_is_refused() {
    let code = |unit| service(&component(Component::Scheduler), &unit, true).unwrap_err().code();
    assert_eq!(code(UnitState { is_loaded: false, ..stopped() }), Code::UnitNotFound);
    let overridden = UnitState { exec_start: "unit".into(), ..running(|process| process.arguments.clear()) };
    assert_eq!(code(overridden), Code::UnitArgumentsIgnored);
}

#[test]
fn a_timer_is_enabled_and_started_once() {
    let changes = timer("t", &UnitState { is_enabled: false, ..stopped() }).unwrap();
    assert_eq!(changes, [Change::EnableUnit("t"), Change::StartTimer("t")]);
    assert_eq!(timer("t", &UnitState { active_state: "active".into(), ..stopped() }).unwrap(), []);
}

#[test]
fn a_background_unit_is_not_started_again_while_it_retries() {
    let changes = background_unit("u", &UnitState { is_enabled: false, ..stopped() }).unwrap();
    assert_eq!(changes, [Change::EnableUnit("u"), Change::StartUnit("u")]);
    for (state, expected) in [("activating", vec![]), ("active", vec![]), ("failed", vec![Change::StartUnit("u")])] {
        assert_eq!(background_unit("u", &UnitState { active_state: state.into(), ..stopped() }).unwrap(), expected);
    }
}

#[test]
fn a_resolver_is_restarted_only_if_older_than_its_configuration() {
    let plan = |unit, seconds: Option<u64>| resolver("r", &unit, seconds.map(Duration::from_secs));
    assert_eq!(plan(running(|_| ()), Some(9)), Some(Change::RestartResolver("r")));
    assert_eq!(plan(running(|_| ()), Some(10)), None);
    assert_eq!(plan(running(|_| ()), None), None);
    assert_eq!(plan(stopped(), Some(0)), None);
}

#[test]
fn a_ca_is_replaced_only_through_an_overlapping_bundle() {
    let [old, new] = ["old", "new"].map(|body| format!("-----BEGIN CERTIFICATE-----\n{body}\n"));
    let both = format!("{old}{new}");
    let check = |desired, installed| check_ca("ca.crt".into(), desired, installed).map_err(|error| error.code());
    assert_eq!(check(&new, None), Ok(()));
    assert_eq!(check(&both, Some(&old)), Ok(()));
    assert_eq!(check(&new, Some(&both)), Ok(()));
    assert_eq!(check(&new, Some(&old)), Err(Code::ClusterCaMismatch));
}

#[test]
fn a_missing_certificate_is_issued_and_an_unreadable_one_is_kept() {
    let now = "2026-12-22T12:00:00Z".parse().unwrap();
    let ca = Ca::create(&Ca::default_name(), KeyType::EcdsaP256, now).unwrap();
    let leaf = Leaf::new("a", Name::new("a"), Usage::Client);
    let wanted = DesiredCertificate { leaf, issuer: ClusterCa::Etcd, program: Component::E2d };
    let plan = |found| certificate(&wanted, &[("a".to_owned(), found)].into(), ca.certificate(), now);
    let changes = plan(LeafState::Missing { file: "a.crt".into() }).unwrap();
    assert!(matches!(changes[..], [Change::IssueCertificate(_, issue::Action::Issue { .. })]), "{changes:?}");
    assert_eq!(plan(LeafState::Hidden { why: "denied".into() }).unwrap_err().code(), Code::CertificatePathConflict);
    let missing = [("a".to_owned(), LeafState::Missing { file: "a.crt".into() })].into();
    for now in ["2020-01-01T00:00:00Z", "2200-01-01T00:00:00Z"] {
        let error = certificate(&wanted, &missing, ca.certificate(), now.parse().unwrap()).unwrap_err();
        assert_eq!(error.code(), Code::InvalidClusterCa);
    }
}

#[test]
fn rbac_is_patched_only_if_a_desired_field_differs() {
    let observed = json!({"a": [{"b": 1, "c": 2}], "d": 3});
    let plan = |desired: &Value| rbac(vec![(desired.clone(), Some(observed.clone()))]);
    for desired in [json!({}), json!({"d": 3}), json!({"a": [{"b": 1}]})] {
        assert_eq!(plan(&desired), []);
    }
    for desired in [json!({"e": 3}), json!({"d": 4}), json!({"a": []}), json!({"a": [{"b": 2}]})] {
        assert_eq!(plan(&desired), [Change::Api(Update::PatchRbac(desired))]);
    }
    assert_eq!(rbac(vec![(json!({}), None)]), [Change::Api(Update::CreateRbac(json!({})))]);
}

#[test]
fn only_missing_and_changed_labels_are_set() {
    let label = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let mut observed = BTreeMap::from([label(ROLE_LABELS[0], ""), label("zone", "a"), label("other", "kept")]);
    let missing = BTreeMap::from([label(ROLE_LABELS[1], ""), label("zone", "b")]);
    let expected = Change::Api(Update::LabelNode("n1".into(), missing.clone()));
    assert_eq!(node_labels("n1", [label("zone", "b")], &observed), Some(expected));
    observed.extend(missing);
    assert_eq!(node_labels("n1", [label("zone", "b")], &observed), None);
}

#[test]
fn changes_never_show_file_contents() {
    let key = File::public("unit.key", "hunter2".into());
    let desired = Service { configuration: vec![key.clone()], ..component(Component::ApiServer) };
    let mut changes = service(&desired, &stopped(), false).unwrap();
    changes.extend(file(&key, Some(Difference::Missing)));
    changes.extend(file(&key, Some(Difference::Text)));
    let lines: Vec<String> = changes.iter().map(Change::to_string).collect();
    assert_eq!(lines, ["start unit", "create /unit.key", "update /unit.key (content differs)"]);
    let debug = format!("{changes:?}");
    assert!(debug.matches("unit.key").count() == 3 && !debug.contains("hunter2"), "{debug}");
}
