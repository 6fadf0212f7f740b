//! Checks the view against a model of each cloud's versions.

mod incidents;

use super::*;
use e2d_backup::store::{Condition, Store as _};
use proptest::prelude::*;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

const KEYS: [&str; 5] = ["a", "a-b", "a/b", "lineage", "z"];
const MANIFEST: &str = "archives/00000000000000000001/00000000000000000007-000000000000000000000000000000ab.manifest";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cloud {
    S3,
    Gcs,
    Azure,
}

/// A versioned bucket. Each version's content is its ID.
#[derive(Debug)]
struct Bucket {
    cloud: Cloud,
    page_size: usize,
    /// Oldest first.
    objects: BTreeMap<Key, Vec<ListedVersion>>,
    expiry_days: Option<u32>,
}

thread_local! {
    static WARNINGS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

fn time(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

fn key(text: &str) -> Key {
    Key::new(text).unwrap()
}

impl Bucket {
    fn new(cloud: Cloud) -> Self {
        Self { cloud, page_size: 1000, objects: BTreeMap::new(), expiry_days: None }
    }

    /// Writes `content`, or deletes the object.
    fn change(&mut self, name: &str, second: i64, content: Option<&str>) {
        let versions = self.objects.entry(key(name)).or_default();
        if let Some(previous) = versions.last_mut().filter(|previous| previous.is_current) {
            previous.is_current = false;
            previous.ended_at = (self.cloud == Cloud::Gcs).then(|| time(second));
        }

        let content = content.map(|text| Content { id: text.to_owned(), size_bytes: text.len() as u64 });
        if content.is_some() || self.cloud == Cloud::S3 {
            let created_at = time(second);
            versions.push(ListedVersion { key: key(name), created_at, content, is_current: true, ended_at: None });
        }
    }

    fn into_view(self, second: i64) -> AsOf {
        AsOf::new(Arc::new(self), time(second), |text| WARNINGS.with_borrow_mut(|all| all.push(text.to_owned())))
    }
}

impl Versions for Bucket {
    fn store_url(&self) -> String {
        "s3://bucket/".into()
    }

    fn list_versions<'a>(
        &'a self,
        prefix: &'a Prefix,
        start: &'a Start,
    ) -> BoxFuture<'a, Result<VersionPage, StoreError>> {
        let mut all = Vec::new();
        for (_, versions) in self.objects.iter().filter(|(key, _)| key.as_str().starts_with(prefix.as_str())) {
            let mut versions = versions.clone();
            if self.lists_newest_first() {
                versions.reverse();
            }
            all.extend(versions);
        }

        let first = match start {
            Start::First => 0,
            Start::After(key) if self.cloud == Cloud::S3 => all.partition_point(|version| version.key <= *key),
            Start::After(key) => all.partition_point(|version| version.key < *key),
            Start::Token(token) => token[0].parse().unwrap(),
        };
        let end = all.len().min(first + self.page_size);

        let next = (end < all.len()).then(|| vec![end.to_string()]);
        Box::pin(async move { Ok(VersionPage { versions: all[first..end].to_vec(), next }) })
    }

    fn lists_newest_first(&self) -> bool {
        self.cloud == Cloud::S3
    }

    fn get_version<'a>(
        &'a self,
        _: &'a Key,
        id: &'a str,
        _: Span,
    ) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        let body = Box::new(std::io::Cursor::new(id.to_owned()));
        Box::pin(async move { Ok(Some(Download { size_bytes: id.len() as u64, body })) })
    }

    fn expiry_days(&self) -> BoxFuture<'_, Option<u32>> {
        Box::pin(async { self.expiry_days })
    }
}

async fn read(view: &AsOf, name: &str) -> Option<String> {
    view.get(&key(name), 100).await.unwrap().map(|object| String::from_utf8(object.bytes).unwrap())
}

async fn listed_keys(view: &AsOf, prefix: &str, after: Option<&str>) -> Vec<String> {
    let (prefix, after) = (Prefix::new(prefix).unwrap(), after.map(key));
    let mut keys = Vec::new();
    loop {
        let page = view.list(&prefix, keys.last().or(after.as_ref()), 2).await.unwrap();
        keys.extend(page.entries.into_iter().map(|entry| entry.key));
        if !page.more {
            return keys.iter().map(Key::to_string).collect();
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(36), ..ProptestConfig::default() })]

    /// S33.
    #[test]
    fn the_view_equals_the_store_at_that_time(
        cloud in prop::sample::select(vec![Cloud::S3, Cloud::Gcs, Cloud::Azure]),
        changes in prop::collection::vec((prop::sample::select(KEYS.to_vec()), any::<bool>()), 0..40),
        page_size in 1..8_usize,
        seen_changes in 0..40_i64,
        listings in prop::collection::vec((prop::sample::select(vec!["", "a", "a/"]), prop::option::of(0..KEYS.len())), 0..5),
    ) {
        // Changes are at even seconds, and the view is at an odd one.
        let mut bucket = Bucket { page_size, ..Bucket::new(cloud) };
        let mut expected = BTreeMap::new();
        for (number, (name, is_write)) in (0..).zip(changes) {
            let content = is_write.then(|| format!("version {number}"));
            bucket.change(name, 2 * number, content.as_deref());

            match content {
                _ if number >= seen_changes => {}
                Some(content) => drop(expected.insert(name, content)),
                None if cloud == Cloud::Azure => {}
                None => drop(expected.remove(name)),
            }
        }
        let view = bucket.into_view(2 * seen_changes - 1);

        tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
            for (prefix, after) in listings {
                let after = after.map(|index| KEYS[index]);
                let wanted = expected.keys().copied().filter(|name| name.starts_with(prefix) && Some(*name) > after);
                assert_eq!(listed_keys(&view, prefix, after).await, wanted.collect::<Vec<_>>(), "{prefix:?} {after:?}");
            }
            for name in KEYS {
                assert_eq!(read(&view, name).await.as_ref(), expected.get(name), "{name}");
            }
        });
    }
}

#[tokio::test]
async fn the_second_of_a_deletion_still_shows_what_was_written_in_it() {
    let mut bucket = Bucket::new(Cloud::S3);
    bucket.change("a", 1, Some("old"));
    bucket.change("z", 5, Some("last backup"));
    bucket.change("a", 5, Some("overwritten"));
    bucket.change("z", 5, None);

    let view = bucket.into_view(5);

    assert_eq!(read(&view, "a").await.as_deref(), Some("old"));
    assert_eq!(read(&view, "z").await.as_deref(), Some("last backup"));
}

#[tokio::test]
async fn every_write_is_refused() {
    let view = Bucket::new(Cloud::S3).into_view(5);

    let errors = [
        view.put(&key("a"), b"", Condition::Absent).await.unwrap_err(),
        view.put_sized_stream(&key("a"), &mut tokio::io::empty(), 0).await.unwrap_err(),
        view.delete(&key("a")).await.unwrap_err(),
    ];

    assert!(errors.iter().all(|error| matches!(error, StoreError::Denied { .. })), "{errors:?}");
    assert!(!view.delete_batch(&[key("a")]).await.unwrap());
}

#[tokio::test]
async fn a_time_without_a_lineage_object_is_refused_with_its_cause() {
    for (second, cause) in [(5, "the oldest is from"), (25, "had already been deleted"), (200, "in the future")] {
        let mut bucket = Bucket::new(Cloud::S3);
        bucket.change("lineage", 10, Some("lineage"));
        bucket.change("lineage", 20, None);

        let error = bucket.into_view(second).check(time(100)).await.unwrap_err().to_string();

        assert!(error.contains(cause), "{second}: {error}");
    }
}

#[tokio::test]
async fn a_backup_whose_version_has_expired_is_named() {
    for (second, warnings) in [(25, 0), (15, 1)] {
        let mut bucket = Bucket::new(Cloud::S3);
        bucket.change(MANIFEST, 20, None);
        // Pruning leaves such a marker for a part that the snapshot never had.
        bucket.change(&MANIFEST.replace(".manifest", ".key"), 30, None);

        assert_eq!(listed_keys(&bucket.into_view(second), "", None).await, [""; 0]);

        let found = WARNINGS.take();
        assert_eq!(found.len(), warnings, "{found:?}");
        assert!(found.iter().all(|warning| warning.ends_with(MANIFEST)), "{found:?}");
    }
}

#[tokio::test]
async fn a_time_before_the_lifecycle_rule_reaches_gets_a_warning() {
    const DAY: i64 = 86_400;

    for (age_days, warnings) in [(29, 0), (31, 1)] {
        let mut bucket = Bucket { expiry_days: Some(30), ..Bucket::new(Cloud::S3) };
        bucket.change("lineage", 0, Some("lineage"));

        bucket.into_view(1).check(time(age_days * DAY)).await.unwrap();

        assert_eq!(WARNINGS.take().len(), warnings, "{age_days} days");
    }
}

/// S2.
#[tokio::test]
async fn accepting_one_deletion_does_not_accept_the_next() {
    for cloud in [Cloud::S3, Cloud::Gcs, Cloud::Azure] {
        let (mut bucket, store) = (Bucket::new(cloud), e2d_backup::store::MemoryStore::new());
        bucket.change("lineage", 1, None);
        assert_eq!(Emptied::find(&bucket).await.unwrap(), None, "{cloud:?} never had a lineage object");

        bucket.change("lineage", 10, Some("first"));
        assert_eq!(Emptied::find(&bucket).await.unwrap(), None, "{cloud:?} has a lineage object");

        bucket.change("lineage", 20, None);
        let first = Emptied::find(&bucket).await.unwrap().unwrap();
        first.accept(&store).await.unwrap();
        assert_eq!(first.at, (cloud != Cloud::Azure).then(|| time(20)));
        assert!(first.is_accepted(&store).await.unwrap());

        bucket.change("lineage", 30, Some("second"));
        bucket.change("lineage", 40, None);
        let second = Emptied::find(&bucket).await.unwrap().unwrap();
        assert!(!second.is_accepted(&store).await.unwrap(), "{cloud:?}");
    }
}

#[tokio::test]
async fn a_time_before_an_earlier_deletion_is_recognized() {
    let mut bucket = Bucket::new(Cloud::S3);
    for (second, content) in [(10, Some("first")), (20, None), (30, Some("second")), (40, None)] {
        bucket.change("lineage", second, content);
    }

    assert!(Emptied::was_used_again(&bucket, time(20)).await.unwrap());
    assert!(!Emptied::was_used_again(&bucket, time(35)).await.unwrap());
}
