//! Which disks a prune deletes, and in which steps.

use super::*;
use serde_json::json;

const CUTOFF: Timestamp = Timestamp::constant(1000, 0);

type Change = fn(&mut World);

/// Each of these saves the disk, for a reason that contains the text.
const OBSTACLES: [(&str, Change); 9] = [
    ("StorageClass", |world| world.volumes[0].class = Some("ebs-sc".into())),
    ("is deleting", |world| world.volumes[0].is_retained = false),
    ("is deleting", |world| world.volumes[0].is_terminating = true),
    ("bound again", |world| world.volumes[0].is_released = false),
    ("bound again", |world| world.claimed_volumes = ["pv".to_owned()].into()),
    ("another", |world| world.volumes.push(Volume { disk: "vol-1".into(), ..Volume::default() })),
    ("attached", |world| world.disks.get_mut("vol-1").unwrap().is_available = false),
    ("unknown", |world| world.volumes[0].phase_since = None),
    ("within the history", |world| world.volumes[0].phase_since = Some(CUTOFF)),
];

/// Returns a cluster with one disk, which was released before the cutoff.
fn expired(claim_uid: &str) -> World {
    let mut disk = EbsVolume::default();
    disk.id = "vol-1".into();
    disk.size_gib = 8;
    disk.is_available = true;

    let volume = Volume {
        name: "pv".into(),
        disk: disk.id.clone(),
        class: Some(CLASS.into()),
        claim: Some("shop/data".into()),
        claim_uid: claim_uid.into(),
        is_released: true,
        is_retained: true,
        phase_since: Some(Timestamp::UNIX_EPOCH),
        ..Volume::default()
    };
    World { now: CUTOFF, disks: [(disk.id.clone(), disk)].into(), volumes: vec![volume], ..World::default() }
}

fn step(world: &World) -> Step {
    world.next_step(&world.volumes[0], CUTOFF)
}

#[test]
fn a_disk_is_deleted_only_after_its_fence_is_observed() {
    assert_eq!(step(&expired("a")), Step::SetClaimUid("pruning-a".into()));
    assert_eq!(step(&expired("pruning-a")), Step::DeleteDiskAndVolume);
}

#[test]
fn each_obstacle_keeps_the_disk() {
    for (expected, change) in OBSTACLES {
        let mut world = expired("a");
        change(&mut world);
        assert!(matches!(step(&world), Step::Keep(reason) if reason.contains(expected)), "{expected}");
        assert!(world.plan(CUTOFF).iter().all(|decision| decision.verdict != Verdict::Delete), "{expected}");
    }
}

#[test]
fn an_obstacle_that_races_with_the_fence_removes_it() {
    for (name, change) in OBSTACLES {
        let mut world = expired("pruning-a");
        change(&mut world);
        assert_eq!(step(&world), Step::SetClaimUid("a".into()), "{name}");
    }
}

#[test]
fn a_cleared_claim_ref_keeps_the_disk_before_the_phase_changes() {
    assert!(matches!(step(&expired("")), Step::Keep(_)));
}

#[test]
fn a_rerun_deletes_the_volume_of_a_deleted_disk() {
    let mut world = expired("pruning-a");
    world.disks.clear();
    assert_eq!(world.plan(CUTOFF)[0].verdict, Verdict::Delete);
    assert_eq!(step(&world), Step::DeleteVolume);
}

#[test]
fn the_disk_of_another_cluster_is_ignored() {
    let mut world = expired("a");
    world.disks.clear();
    assert!(world.released().is_empty());
    assert!(matches!(step(&world), Step::Keep(_)));
}

#[test]
fn a_disk_without_a_volume_is_listed_and_kept() {
    let mut world = expired("a");
    world.volumes.clear();
    assert!(matches!(world.plan(CUTOFF)[0].verdict, Verdict::Keep(_)));
}

#[test]
fn the_json_has_the_size_age_and_action() {
    let expected = json!([{
        "id": "vol-1", "size_gib": 8, "persistent_volume": "pv", "storage_class": "ebs-retain", "claim": "shop/data",
        "released_at": "1970-01-01T00:00:00Z", "age_seconds": 1000, "action": "delete",
    }]);
    assert_eq!(json!(expired("a").plan(CUTOFF)), expected);
}

#[test]
fn a_disk_that_became_due_after_the_preview_is_left_out() {
    let due = |id: &str| Decision {
        disk: ReleasedDisk { id: id.into(), ..ReleasedDisk::default() },
        verdict: Verdict::Delete,
    };

    for (only, expected) in [(vec!["vol-1".to_owned()], vec!["vol-1"]), (vec![], vec!["vol-1", "vol-2"])] {
        let decisions = limit(vec![due("vol-1"), due("vol-2")], &only);

        assert_eq!(decisions.iter().map(Decision::id).collect::<Vec<_>>(), expected);
    }
}
