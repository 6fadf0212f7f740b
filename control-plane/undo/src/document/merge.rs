//! Takes edits out of an object by a three-way merge, as `git revert` does with a file.

#[cfg(test)]
mod tests;

use super::changes::{LAST_APPLIED_PATH, field_path};
use super::managed_fields::{Owners, entries};
use super::{Authors, content, finalizers, successor};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The keys of a list whose managers do not say them: those of named items, and those of taints and tolerations.
const USUAL_LIST_KEYS: [&[&str]; 2] = [&["name"], &["key", "effect"]];

/// The net effect of reverting some edits of one object.
#[derive(Debug)]
pub(crate) struct Inverse {
    /// The content after the last edit.
    base: Value,
    /// That content without the edits.
    target: Value,
    /// The `managedFields` of the object's versions, which name the keys of its lists.
    entries: Vec<Value>,
    /// The fields that stay, because a write that is not reverted has superseded the edit.
    kept: Vec<String>,
}

#[derive(Debug)]
pub(crate) struct Merged {
    pub(crate) content: Value,
    /// The fields that have been changed again. They have their live value in `content`.
    pub(crate) conflicts: Vec<String>,
    /// The fields that keep a later value without a conflict, such as the replica count from an autoscaler.
    pub(crate) kept: Vec<String>,
}

impl Inverse {
    pub(crate) fn of_edit(before: Value, after: Value) -> Self {
        let entries = [entries(&before), entries(&after)].concat();
        Self { base: content(after), target: content(before), entries, kept: Vec::new() }
    }

    /// Returns to a past state, except for the fields that Kubernetes has set since.
    pub(crate) fn to_state(past: Value, live: &Value) -> Self {
        let mut inverse = Self::of_edit(finalizers::with_later(past, live), live.clone());

        let mut merge = Merge { keeps_system_fields: true, ..Merge::default() };
        let root = Position::root(&inverse.entries, entries(live));
        inverse.target = merge.document(&root, &inverse.base, &inverse.target, &inverse.base);
        inverse.kept = merge.kept;
        inverse
    }

    /// Adds what the authors had set on a deleted object to the one that has taken its place.
    pub(crate) fn to_successor(past: &Value, live: &Value, authors: Authors<'_>) -> Self {
        let target = successor::inherit(past, live, authors);
        Self { base: content(live.clone()), target, entries: entries(past).to_vec(), kept: Vec::new() }
    }

    /// Also reverts an earlier edit.
    pub(crate) fn add_earlier(&mut self, before: Value, after: Value) {
        let earlier = Self::of_edit(before, after);

        let mut merge = Merge::default();
        let root = Position::root(&earlier.entries, &[]);
        self.target = merge.document(&root, &earlier.base, &earlier.target, &self.target);
        self.kept.extend(merge.conflicts.into_iter().chain(merge.kept));
    }

    /// Puts back only the fields that the edits removed, and keeps what they added or changed.
    pub(crate) fn of_removals(self) -> Self {
        Self { target: with_removed(self.base.clone(), &self.target), ..self }
    }

    pub(crate) fn apply(&self, live: &Value) -> Merged {
        let mut merge = Merge::default();
        let root = Position::root(&self.entries, entries(live));
        let content = merge.document(&root, &self.base, &self.target, &content(live.clone()));

        let kept: BTreeSet<String> = merge.kept.into_iter().chain(self.kept.iter().cloned()).collect();
        Merged { content, conflicts: merge.conflicts, kept: kept.into_iter().collect() }
    }

    /// Returns the fields of an object that lack their reverted value.
    pub(crate) fn unreverted(&self, object: &Value) -> Vec<String> {
        let merged = self.apply(object);
        let changes = super::diff(&content(object.clone()), &merged.content, false);

        let paths = changes.into_iter().map(|change| change.path).chain(merged.conflicts);
        paths.filter(|path| path != LAST_APPLIED_PATH).collect()
    }

    /// Returns whether an object has nothing left to revert.
    pub(crate) fn is_applied(&self, object: &Value) -> bool {
        let merged = self.apply(object);
        merged.conflicts.is_empty() && merged.content == content(object.clone())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.base == self.target
    }
}

/// Adds the fields that only `before` has. A list whose length has changed stays, because its items may have moved.
fn with_removed(after: Value, before: &Value) -> Value {
    match (after, before) {
        (Value::Object(mut fields), Value::Object(earlier)) => {
            for (name, old) in earlier {
                let field = fields.entry(name).or_insert_with(|| old.clone());
                *field = with_removed(field.take(), old);
            }
            fields.into()
        }
        (Value::Array(items), Value::Array(earlier)) if items.len() == earlier.len() => {
            let restore = |(item, old): (Value, &Value)| if is_part_of(&item, old) { old.clone() } else { item };
            items.into_iter().zip(earlier).map(restore).collect()
        }
        (after, _) => after,
    }
}

/// Returns whether `part` differs from `whole` only in the fields that it lacks.
fn is_part_of(part: &Value, whole: &Value) -> bool {
    with_removed(part.clone(), whole) == *whole
}

/// The three values at one position, each of which may be absent.
#[derive(Clone, Copy)]
struct Sides<T> {
    base: Option<T>,
    target: Option<T>,
    live: Option<T>,
}

impl<T: Copy> Sides<T> {
    fn present(self) -> impl Iterator<Item = T> {
        [self.base, self.target, self.live].into_iter().flatten()
    }

    fn select<U>(self, select: impl Fn(T) -> Option<U>) -> Sides<U> {
        Sides {
            base: self.base.and_then(&select),
            target: self.target.and_then(&select),
            live: self.live.and_then(&select),
        }
    }
}

impl Sides<&Value> {
    fn needs_revert(self) -> bool {
        self.base != self.target && self.live != self.target
    }
}

struct Position<'a> {
    path: String,
    /// The managers of this position in any version.
    any: Owners<'a>,
    live: Owners<'a>,
}

impl<'a> Position<'a> {
    fn root(past: &'a [Value], live: &'a [Value]) -> Self {
        Self { path: String::new(), any: Owners::new(past.iter().chain(live)), live: Owners::new(live.iter()) }
    }

    fn field(&self, name: &str) -> Self {
        Self { path: field_path(&self.path, name), any: self.any.field(name), live: self.live.field(name) }
    }

    fn item(&self, label: &str, item: &Value) -> Self {
        Self { path: format!("{}[{label}]", self.path), any: self.any.item(item), live: self.live.item(item) }
    }
}

#[derive(Default)]
struct Merge {
    /// Whether a field that only Kubernetes manages is kept even if it has its base value.
    keeps_system_fields: bool,
    conflicts: Vec<String>,
    kept: Vec<String>,
}

impl Merge {
    fn document(&mut self, root: &Position<'_>, base: &Value, target: &Value, live: &Value) -> Value {
        let sides = Sides { base: Some(base), target: Some(target), live: Some(live) };
        self.fields(root, sides.select(Value::as_object)).into()
    }

    fn value(&mut self, at: &Position<'_>, sides: Sides<&Value>) -> Option<Value> {
        if sides.live == sides.base && !self.keeps_system_fields {
            return sides.target.cloned();
        }

        if has_mergeable_fields(sides) {
            let fields = self.fields(at, sides.select(Value::as_object));
            let is_unset = fields.is_empty() && !stays_when_empty(sides);
            return (!is_unset).then(|| fields.into());
        }
        if let Some(keys) = list_keys(at, sides) {
            let items = self.items(at, &keys, sides.select(Value::as_array));
            let is_unset = items.is_empty() && !stays_when_empty(sides);
            return (!is_unset).then(|| items.into());
        }
        self.whole(at, sides)
    }

    /// Merges a value that has no parts.
    fn whole(&mut self, at: &Position<'_>, sides: Sides<&Value>) -> Option<Value> {
        let is_changed_again = sides.live != sides.base;
        let is_from_system = sides.live.is_some() && at.live.are_kubernetes();

        if is_from_system && (is_changed_again || self.keeps_system_fields) {
            self.kept.push(at.path.clone());
            return sides.live.cloned();
        }
        if !is_changed_again {
            return sides.target.cloned();
        }

        // Each `kubectl apply` rewrites this, whichever fields it changes.
        if at.path != LAST_APPLIED_PATH {
            // A later write that sets a removed field again replaces the lost value.
            let is_set_again = sides.base.is_none();
            let paths = if is_set_again { &mut self.kept } else { &mut self.conflicts };
            paths.push(at.path.clone());
        }
        sides.live.cloned()
    }

    fn fields(&mut self, at: &Position<'_>, objects: Sides<&Map<String, Value>>) -> Map<String, Value> {
        let names: BTreeSet<&String> = objects.present().flat_map(Map::keys).collect();

        let mut merged = Map::new();
        for name in names {
            let sides = objects.select(|object| object.get(name));
            let value = if sides.needs_revert() { self.value(&at.field(name), sides) } else { sides.live.cloned() };
            merged.extend(value.map(|value| (name.clone(), value)));
        }
        merged
    }

    fn items(&mut self, at: &Position<'_>, keys: &[String], lists: Sides<&Vec<Value>>) -> Vec<Value> {
        let labels_of = |list: Option<&Vec<Value>>| list.map_or_default(|list| labels(list, keys));
        let (base, target, live) = (labels_of(lists.base), labels_of(lists.target), labels_of(lists.live));

        // A change of an item's key, such as a mount path, looks like a removal and an addition.
        let is_key_changed_again = has_own_item(&target, &base, &live)
            && has_own_item(&base, &target, &live)
            && has_own_item(&live, &base, &target);
        if is_key_changed_again {
            self.conflicts.push(at.path.clone());
            return lists.live.cloned().unwrap_or_default();
        }

        let mut merged = Vec::new();
        for wanted in self.order(at, &base, &target, &live) {
            let sides = Sides {
                base: find_item(lists.base, &base, &wanted),
                target: find_item(lists.target, &target, &wanted),
                live: find_item(lists.live, &live, &wanted),
            };
            let Some(item) = sides.present().next() else { continue };

            // Half of an item is no valid item.
            let is_in_all = sides.present().count() == 3;
            merged.extend(match sides.needs_revert() {
                true if is_in_all => self.value(&at.item(&wanted, item), sides),
                true => self.whole(&at.item(&wanted, item), sides),
                false => sides.live.cloned(),
            });
        }
        merged
    }

    /// Returns the labels of the live items in their order, with each missing one after its predecessor in the target.
    fn order(&mut self, at: &Position<'_>, base: &[String], target: &[String], live: &[String]) -> Vec<String> {
        let is_shared = |label: &&String| [base, target, live].iter().all(|labels| labels.contains(label));
        let shared = |labels: &[String]| -> Vec<String> { labels.iter().filter(is_shared).cloned().collect() };
        let mut order = live.to_vec();

        let needs_reordering = shared(base) != shared(target) && shared(live) != shared(target);
        if needs_reordering && shared(live) == shared(base) {
            let places = order.iter_mut().filter(|label| is_shared(&&**label));
            places.zip(shared(target)).for_each(|(place, label)| *place = label);
        } else if needs_reordering {
            self.conflicts.push(format!("the order of {}", at.path));
        }

        let mut next = 0;
        for label in target {
            if let Some(index) = order.iter().position(|other| other == label) {
                next = index + 1;
            } else {
                order.insert(next, label.clone());
                next += 1;
            }
        }
        order
    }
}

fn find_item<'a>(list: Option<&'a Vec<Value>>, labels: &[String], wanted: &str) -> Option<&'a Value> {
    list?.get(labels.iter().position(|label| label == wanted)?)
}

fn has_own_item(labels: &[String], one: &[String], other: &[String]) -> bool {
    labels.iter().any(|label| !one.contains(label) && !other.contains(label))
}

/// An absent object counts as an empty one, unless that would hide a change or create half of a structure.
fn has_mergeable_fields(sides: Sides<&Value>) -> bool {
    if !sides.present().all(Value::is_object) {
        return false;
    }

    let objects = sides.select(Value::as_object);
    match (objects.base, objects.target, objects.live) {
        // The edit has added an object that means something by itself, such as `emptyDir: {}`.
        (Some(base), None, _) => !base.is_empty(),
        // Removing its last entry removes a map of strings, such as the labels.
        (Some(_), Some(target), None) => target.values().all(Value::is_string),
        _ => true,
    }
}

fn stays_when_empty(sides: Sides<&Value>) -> bool {
    let was_removed_since = sides.base.is_some() && sides.live.is_none();
    sides.target.is_some() && !was_removed_since
}

/// Returns the fields that identify a list's items, which are none in a set. Returns `None` for an atomic list.
fn list_keys(at: &Position<'_>, sides: Sides<&Value>) -> Option<Vec<String>> {
    if !sides.present().all(Value::is_array) {
        return None;
    }
    let lists = sides.select(Value::as_array);

    let usual = USUAL_LIST_KEYS.map(|keys| keys.iter().map(ToString::to_string).collect());
    let is_in_all_items = |keys: &Vec<String>| {
        lists.present().flatten().all(|item| keys.first().is_none_or(|key| item.get(key).is_some()))
    };
    let candidates = at.any.list_keys().into_iter().chain(usual).filter(is_in_all_items);

    // Kubernetes accepts some duplicates, such as two environment variables of one name.
    let has_duplicates = |keys: &Vec<String>| {
        lists
            .present()
            .any(|list| list.iter().map(|item| label(item, keys)).collect::<BTreeSet<_>>().len() < list.len())
    };
    candidates.min_by_key(has_duplicates)
}

/// Identifies each item by its keys, and a duplicate also by its occurrence.
fn labels(list: &[Value], keys: &[String]) -> Vec<String> {
    let mut occurrences = BTreeMap::<String, usize>::new();
    let numbered = list.iter().map(|item| {
        let label = label(item, keys);
        let occurrence = occurrences.entry(label.clone()).or_default();
        *occurrence += 1;
        if *occurrence == 1 { label } else { format!("{label}#{occurrence}") }
    });
    numbered.collect()
}

fn label(item: &Value, keys: &[String]) -> String {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), Into::into);
    if keys.is_empty() {
        return text(item);
    }
    keys.iter().filter_map(|key| item.get(key)).map(text).collect::<Vec<_>>().join(",")
}
