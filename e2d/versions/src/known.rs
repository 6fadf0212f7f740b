//! Remembers what a view has found. The past does not change, and readers list the same deltas several times.

use super::Content;
use e2d_backup::store::{Entry, Key, Page, Prefix, Stamp};
use std::collections::BTreeMap;
use std::ops::Bound;

#[derive(Default)]
pub(super) struct Known {
    /// `None` means absent.
    objects: BTreeMap<Key, Option<Content>>,
    /// By prefix, the range in which `objects` lacks no existing object.
    ranges: BTreeMap<String, Range>,
}

struct Range {
    after: Option<Key>,
    /// Inclusive. `None` if the range extends to the end of the prefix.
    until: Option<Key>,
}

impl Range {
    fn starts_by(&self, after: Option<&Key>) -> bool {
        self.after.as_ref() <= after
    }
}

impl Known {
    /// Returns `None` if the key has not been looked up or listed.
    pub(super) fn object(&self, key: &Key) -> Option<&Option<Content>> {
        self.objects.get(key)
    }

    pub(super) fn add_object(&mut self, key: Key, content: Option<Content>) {
        self.objects.insert(key, content);
    }

    /// Adds all objects that follow `after`, up to the last of them or, unless there are `more`, to the end.
    pub(super) fn add_listing(&mut self, prefix: &Prefix, after: Option<&Key>, found: Vec<(Key, Content)>, more: bool) {
        let until = found.last().filter(|_| more).map(|(key, _)| key.clone());
        self.objects.extend(found.into_iter().map(|(key, content)| (key, Some(content))));

        let continued = self.ranges.remove(prefix.as_str()).filter(|range| {
            let leaves_no_gap = range.until.as_ref().is_none_or(|end| after <= Some(end));
            range.starts_by(after) && leaves_no_gap
        });
        let after = continued.map_or_else(|| after.cloned(), |range| range.after);
        self.ranges.insert(prefix.as_str().to_owned(), Range { after, until });
    }

    /// Returns `None` if the page has to be listed first.
    pub(super) fn page(&self, prefix: &Prefix, after: Option<&Key>, limit: usize) -> Option<Page> {
        let range = self.ranges.get(prefix.as_str()).filter(|range| range.starts_by(after))?;
        let until = range.until.as_ref();
        if until.is_some_and(|end| after >= Some(end)) {
            return None;
        }

        let bounds = (after.map_or(Bound::Unbounded, Bound::Excluded), until.map_or(Bound::Unbounded, Bound::Included));
        let objects = self.objects.range::<Key, _>(bounds).skip_while(|(key, _)| key.as_str() < prefix.as_str());
        let objects = objects.take_while(|(key, _)| key.as_str().starts_with(prefix.as_str()));
        let mut entries = objects.filter_map(|(key, content)| {
            let Content { id, size_bytes } = content.as_ref()?;
            Some(Entry { key: key.clone(), size_bytes: *size_bytes, stamp: Stamp::of(id.as_bytes()) })
        });

        let page = entries.by_ref().take(limit).collect();
        Some(Page { entries: page, more: entries.next().is_some() || until.is_some() })
    }
}
