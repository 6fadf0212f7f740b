//! Checks which changes count as an incident, and the times that are suggested for each.

use super::{Bucket, Cloud, time};
use crate::{Incident, Survey};
use e2d_core::base::id::Revision;

const HOUR: i64 = 3600;

fn snapshot(hour: i64, suffix: &str) -> String {
    format!("archives/{:020}/{hour:020}-{:032x}.{suffix}", 1, 0xab)
}

fn delta(number: i64) -> String {
    format!("segments/{:020}/{:016x}/{:020}-{number:020}-{:012}-{:032x}.zst", 1, 0xc, number + 1, 0, 0xab)
}

/// Takes a snapshot and a delta every hour, and prunes those that are four hours old.
fn store_after_ten_hours(cloud: Cloud) -> Bucket {
    let mut bucket = Bucket::new(cloud);
    for hour in 0..10 {
        let objects = |hour| [snapshot(hour, "db.zst"), snapshot(hour, "manifest"), delta(hour)];
        for name in objects(hour).iter().map(String::as_str).chain(["lineage", "writer"]) {
            bucket.change(name, hour * HOUR, Some("content"));
        }
        for name in objects(hour - 4).iter().filter(|_| hour >= 4) {
            bucket.change(name, hour * HOUR + 5, None);
        }
    }
    bucket
}

/// Changes one object a second, in the order of their keys.
fn change_all(bucket: &mut Bucket, prefix: &str, from: i64, content: Option<&str>) {
    let exists = |versions: &[crate::ListedVersion]| versions.iter().any(|one| one.is_current && one.content.is_some());
    let current = bucket.objects.iter().filter(|(key, versions)| key.as_str().starts_with(prefix) && exists(versions));
    let names: Vec<String> = current.map(|(key, _)| key.to_string()).collect();

    for (second, name) in (from..).zip(names) {
        bucket.change(&name, second, content);
    }
}

async fn incidents(bucket: &Bucket) -> Vec<Incident> {
    Survey::of(bucket).await.unwrap().incidents()
}

#[tokio::test]
async fn pruning_is_no_incident() {
    for cloud in [Cloud::S3, Cloud::Gcs, Cloud::Azure] {
        assert_eq!(incidents(&store_after_ten_hours(cloud)).await, [], "{cloud:?}");
    }
}

#[tokio::test]
async fn a_deletion_or_overwrite_of_any_part_is_dated_by_its_first_change() {
    let began = 10 * HOUR;
    for cloud in [Cloud::S3, Cloud::Gcs] {
        for (prefix, content, deleted, overwritten) in [
            ("", None, 13, 0),
            ("archives/", None, 8, 0),
            ("segments/", None, 4, 0),
            ("lineage", None, 1, 0),
            ("", Some("garbage"), 0, 12),
        ] {
            let mut bucket = store_after_ten_hours(cloud);
            change_all(&mut bucket, prefix, began, content);

            let found = incidents(&bucket).await;

            let [incident] = &found[..] else { panic!("{cloud:?} {prefix:?}: {found:?}") };
            assert_eq!(incident.likely_whole_at, [time(began)], "{cloud:?} {prefix:?}");
            assert_eq!((incident.deleted, incident.overwritten), (deleted, overwritten), "{cloud:?} {prefix:?}");
        }
    }
}

#[tokio::test]
async fn writes_between_a_prune_and_the_mistake_are_not_given_up() {
    let (pruned, written, emptied) = (9 * HOUR + 5, 9 * HOUR + 10, 9 * HOUR + 15);
    let mut bucket = store_after_ten_hours(Cloud::S3);
    bucket.change(&delta(10), written, Some("content"));
    change_all(&mut bucket, "", emptied, None);

    assert_eq!(incidents(&bucket).await[0].likely_whole_at, [time(pruned), time(emptied)]);
}

#[tokio::test]
async fn a_lineage_object_that_was_overwritten_first_offers_the_time_before_that() {
    let mut bucket = store_after_ten_hours(Cloud::S3);
    bucket.change("lineage", 10 * HOUR, Some("garbage"));
    change_all(&mut bucket, "archives/", 10 * HOUR + 1, Some("garbage"));

    assert_eq!(incidents(&bucket).await[0].earlier_times[0], time(10 * HOUR));
}

#[tokio::test]
async fn a_second_accident_soon_after_a_recovery_has_its_own_time() {
    let (first, recovered, second) = (10 * HOUR, 10 * HOUR + 20, 10 * HOUR + 25);
    let mut bucket = store_after_ten_hours(Cloud::S3);
    change_all(&mut bucket, "", first, None);
    for name in [&snapshot(10, "manifest"), "lineage"] {
        bucket.change(name, recovered, Some("content"));
    }
    change_all(&mut bucket, "", second, None);

    let times: Vec<_> = incidents(&bucket).await.into_iter().map(|incident| incident.likely_whole_at).collect();

    assert_eq!(times, [[time(first)], [time(second)]]);
}

#[tokio::test]
async fn the_loss_of_the_last_deltas_is_known_although_it_leaves_no_gap() {
    let (deleted, last) = (10 * HOUR, Some(Revision(10)));
    let mut bucket = store_after_ten_hours(Cloud::S3);
    change_all(&mut bucket, "segments/", deleted, None);

    let survey = Survey::of(&bucket).await.unwrap();
    assert_eq!(survey.missing_revision(time(deleted)), None);
    assert_eq!(survey.missing_revision(time(deleted + 60)), last);

    bucket.change(&snapshot(11, "manifest"), 11 * HOUR, Some("content"));
    assert_eq!(Survey::of(&bucket).await.unwrap().missing_revision(time(12 * HOUR)), None);
}

#[tokio::test]
async fn a_delta_whose_version_is_gone_is_missing_at_every_time_after_it_was_written() {
    let mut bucket = store_after_ten_hours(Cloud::S3);
    let written_at = format!("-{:012}-", 9 * HOUR + 60);
    bucket.change(&delta(10).replace(&format!("-{:012}-", 0), &written_at), 10 * HOUR, None);

    let survey = Survey::of(&bucket).await.unwrap();

    assert_eq!(survey.missing_revision(time(9 * HOUR + 30)), None);
    assert_eq!(survey.missing_revision(time(10 * HOUR)), Some(Revision(11)));
}

#[tokio::test]
async fn a_deletion_that_looks_like_pruning_still_offers_its_time() {
    let mut bucket = store_after_ten_hours(Cloud::S3);
    bucket.change(&delta(8), 10 * HOUR, None);

    assert_eq!(Survey::of(&bucket).await.unwrap().changes_until(time(11 * HOUR))[0], time(10 * HOUR));
}

#[tokio::test]
async fn an_undated_deletion_is_read_as_of_the_last_write() {
    let mut bucket = store_after_ten_hours(Cloud::Azure);
    change_all(&mut bucket, "", 10 * HOUR, None);

    let found = incidents(&bucket).await;

    assert_eq!(found[0].period, None);
    assert_eq!(found[0].likely_whole_at[0].as_millisecond(), 9 * HOUR * 1000 + 1);
}
