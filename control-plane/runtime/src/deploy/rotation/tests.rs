//! Runs the steps against a model of the machines, with kills, pauses, replacements and revocations in between.

mod model;
mod preconditions;

use super::credential::{self, Credential};
use super::plan::{self, Action, Phase};
use super::{Rotation, RotationStatus, preview, summary};
use crate::deploy::operation::Record;
use model::{Cluster, Keys};
use rand::{Rng as _, RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::json;
use std::collections::BTreeSet;

const GUIDE: &str = include_str!("../../../../../docs/kubernetes/rotate-keys.md");
const SEEDS: u64 = 60;

fn all() -> BTreeSet<Credential> {
    Credential::all().collect()
}

fn subsets() -> impl Iterator<Item = BTreeSet<Credential>> {
    let subset = |bits: u32| Credential::all().filter(|one| bits & (1 << *one as u32) != 0).collect();
    (1..1 << all().len()).map(subset)
}

fn rolls(credentials: &BTreeSet<Credential>) -> [usize; 2] {
    let steps = plan::steps(credentials);
    let count = |action| steps.iter().filter(|step| step.action == action).count();
    [Action::RollControllers, Action::RollWorkers].map(count)
}

#[test]
fn a_rotation_takes_at_most_three_rolls_of_the_controllers_and_two_of_the_workers() {
    assert_eq!(rolls(&all()), [3, 2]);
    assert_eq!(rolls(&[Credential::ServiceAccountKey].into()), [3, 1]);
    assert_eq!(rolls(&[Credential::EtcdCa].into()), [3, 0]);
    assert_eq!(rolls(&[Credential::EncryptionKey].into()), [2, 0]);
    assert_eq!(rolls(&[Credential::AdminCa].into()), [0, 0]);
}

#[test]
fn no_selection_repeats_a_step_or_ends_before_the_staged_keys_are_deleted() {
    for credentials in subsets() {
        let steps = plan::steps(&credentials);

        assert!(steps.is_sorted_by(|one, next| one < next), "{credentials:?}");
        assert_eq!(steps.last().unwrap().action, Action::DeleteStaged, "{credentials:?}");
    }
}

/// S35.
#[tokio::test]
async fn a_rotation_that_is_killed_at_any_step_ends_on_the_new_keys() {
    let mut start = Cluster::new(true).await;
    start.begin(all());

    let mut killed = start.clone();
    let mut kills = 0;
    while killed.record.rotation.is_some() {
        // Each run makes one change, and a machine boots with what it has left.
        killed.run(1);
        killed.replace_machine(kills);
        kills += 1;
    }

    assert!(kills > 40, "only {kills} points were tried");
    killed.assert_rotated(&start);
}

/// S35.
#[tokio::test]
async fn any_selection_ends_on_the_new_keys_despite_kills_pauses_and_revocations() {
    let clusters = [Cluster::new(true).await, Cluster::new(false).await];

    for seed in 0..SEEDS {
        println!("seed {seed}");
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut start = clusters[usize::from(random.random_bool(0.3))].clone();
        let only = Credential::all().filter(|_| random.random_bool(0.5)).collect();
        let Ok(credentials) = plan::select(&only, start.store.admin_ca().is_some()) else { continue };
        start.begin(credentials);

        let mut cluster = start.clone();
        while cluster.record.rotation.is_some() {
            cluster.run(random.random_range(1..8));
            match random.random_range(0..8) {
                0 => cluster.pause_and_resume(),
                1 => cluster.cancel_pause(),
                2 => cluster.revoke_admins(),
                3 => cluster.restore(),
                _ => cluster.replace_machine(random.next_u32() as usize),
            }
        }
        cluster.assert_rotated(&start);
    }
}

#[tokio::test]
async fn a_rotation_whose_record_is_lost_is_reported_and_superseded_by_the_next() {
    let original = Cluster::new(true).await;

    for phase in [Phase::Issue, Phase::Withdraw] {
        let mut cluster = original.clone();
        cluster.begin(all());
        while cluster.record.rotation.as_ref().unwrap().phase() < phase {
            cluster.run(1);
        }
        cluster.record.rotation = None;

        let status = json!(RotationStatus::new(None, &cluster.store));
        assert!(status["credentials"].as_array().unwrap().contains(&json!("kubernetes-ca")), "{status}");
        assert!(plan::finish(&cluster.record, &[], &cluster.store).is_err());

        cluster.begin(all());
        let start = cluster.clone();
        cluster.run(usize::MAX);
        cluster.assert_rotated(&start);
        assert_eq!(RotationStatus::new(None, &cluster.store), None);
    }
}

#[tokio::test]
async fn an_unrelated_ca_in_the_bundle_is_kept() {
    let mut cluster = Cluster::new(true).await;
    let unrelated = cluster.store.get("etcd/pki/ca.crt");
    cluster.store.set("pki/ca.crt", &format!("{}{}", *cluster.store.get("pki/ca.crt"), *unrelated));
    cluster.begin([Credential::KubernetesCa].into());

    cluster.run(usize::MAX);

    assert!(cluster.store.get("pki/ca.crt").contains(unrelated.as_str()));
    assert_eq!(Keys::of(Credential::KubernetesCa, &cluster.store).accepted.len(), 2);
}

#[tokio::test]
async fn a_repeated_earlier_phase_writes_nothing() {
    let mut cluster = Cluster::new(true).await;
    cluster.begin(all());
    cluster.run(usize::MAX);

    for (credential, new) in &cluster.staged {
        for phase in [Phase::Trust, Phase::Issue, Phase::Withdraw, Phase::Drop] {
            let writes = credential::writes(*credential, phase, new, &cluster.store);
            assert_eq!(writes.len(), 0, "{credential} in {phase}");
        }
    }
}

#[test]
fn a_cluster_without_an_admin_ca_gets_one_only_with_a_new_kubernetes_ca() {
    use Credential::{AdminCa, EtcdCa, KubernetesCa};

    assert_eq!(plan::select(&[KubernetesCa].into(), false), Ok([AdminCa, KubernetesCa].into()));
    assert_eq!(plan::select(&[KubernetesCa].into(), true), Ok([KubernetesCa].into()));
    assert_eq!(plan::select(&[EtcdCa].into(), false), Ok([EtcdCa].into()));
    assert_eq!(plan::select(&[AdminCa].into(), false), Err(plan::no_admin_ca()));
    assert_eq!(plan::select(&BTreeSet::new(), false), Ok(all()));
}

#[test]
fn the_guide_shows_what_the_commands_print() {
    let rotation = Rotation { credentials: all(), ..Rotation::default() };
    let summaries = [Phase::Trust, Phase::Issue, Phase::Drop].map(|phase| summary(&rotation, phase, "dev"));

    for output in summaries.into_iter().chain([preview(&rotation, Phase::Issue)]) {
        assert!(GUIDE.contains(output.trim()), "the guide lacks:\n{output}");
    }
}

#[test]
fn the_record_of_a_rotation_keeps_its_format_and_outlives_the_stack() {
    let stored = json!({
        "credentials": ["admin-ca", "gossip-key"],
        "staged": {"gossip-key": "00"},
        "completed": {"phase": "trust", "action": "list-controllers"},
        "stale": ["i-1"],
        "trusted_at": "2027-01-02T03:04:05Z",
        "issued_at": null,
    });
    let rotation: Rotation = serde_json::from_value(stored.clone()).unwrap();
    assert_eq!(rotation.remaining().next().unwrap().action, Action::RollControllers);

    let mut record = Record { rotation: Some(rotation), ..Record::default() };
    record.reset();
    assert_eq!(json!(record.rotation), stored);
}
