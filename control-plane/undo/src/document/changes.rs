//! Lists the fields in which two versions of an object differ.

use serde::Serialize;
use serde_json::{Map, Value};
use similar::{ChangeTag, TextDiff};
use std::collections::BTreeSet;
use std::fmt::{self, Write as _};
use std::time::Duration;

const HIDDEN: &str = "(hidden)";
const PUBLIC_METADATA: [&str; 3] = ["metadata.finalizers", "metadata.labels", "metadata.ownerReferences"];
/// kubectl's copy of the whole object.
pub(super) const LAST_APPLIED_PATH: &str =
    r#"metadata.annotations["kubectl.kubernetes.io/last-applied-configuration"]"#;
/// The length at which a preview cuts a value.
const MAX_BRIEF_CHARACTERS: usize = 200;
/// After this time, the comparison of two texts settles for a longer diff.
const TEXT_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct FieldChange {
    pub(crate) path: String,
    pub(crate) old: Option<Value>,
    pub(crate) new: Option<Value>,
}

/// Compares two results of `content`. `hide_values` hides annotations too, because kubectl copies a Secret into one.
pub(crate) fn diff(old: &Value, new: &Value, hide_values: bool) -> Vec<FieldChange> {
    let mut comparison = Comparison { hide_values, changes: Vec::new() };
    comparison.fields("", Some(old), Some(new));
    comparison.changes
}

struct Comparison {
    hide_values: bool,
    changes: Vec<FieldChange>,
}

impl Comparison {
    fn values(&mut self, path: &str, old: Option<&Value>, new: Option<&Value>) {
        if old == new {
            return;
        }

        match (old, new) {
            (Some(Value::Object(_)), Some(Value::Object(_))) => self.fields(path, old, new),
            (Some(Value::Object(only)), None) | (None, Some(Value::Object(only))) if !only.is_empty() => {
                self.fields(path, old, new);
            }
            // The path of an item would reveal its name.
            (Some(Value::Array(old)), Some(Value::Array(new))) if !self.hide_values => self.lists(path, old, new),
            _ => self.record(path, old, new),
        }
    }

    fn fields(&mut self, path: &str, old: Option<&Value>, new: Option<&Value>) {
        let objects = old.into_iter().chain(new).filter_map(Value::as_object);
        let keys: BTreeSet<&String> = objects.flat_map(Map::keys).collect();

        for key in keys {
            let path = field_path(path, key);
            self.values(&path, old.and_then(|old| old.get(key)), new.and_then(|new| new.get(key)));
        }
    }

    fn lists(&mut self, path: &str, old: &[Value], new: &[Value]) {
        let (Some(old_names), Some(new_names)) = (unique_names(old), unique_names(new)) else {
            self.unnamed_lists(path, old, new);
            return;
        };

        let added = new_names.iter().filter(|name| !old_names.contains(name));
        for name in old_names.iter().chain(added) {
            let is_named = |item: &&Value| item["name"] == *name;
            self.values(&format!("{path}[{name}]"), old.iter().find(is_named), new.iter().find(is_named));
        }

        // The order matters, for example that of init containers.
        let old_order = old_names.iter().filter(|name| new_names.contains(name));
        let new_order = new_names.iter().filter(|name| old_names.contains(name));
        if old_order.ne(new_order) {
            self.record(&format!("{path}[*].name"), Some(&Value::from(old_names)), Some(&Value::from(new_names)));
        }
    }

    /// Compares items by index, up to a common end, so that one insertion or removal is one change.
    fn unnamed_lists(&mut self, path: &str, old: &[Value], new: &[Value]) {
        let common_end = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
        let old = &old[..old.len() - common_end];
        let new = &new[..new.len() - common_end];

        for index in 0..old.len().max(new.len()) {
            self.values(&format!("{path}[{index}]"), old.get(index), new.get(index));
        }
    }

    fn record(&mut self, path: &str, old: Option<&Value>, new: Option<&Value>) {
        let is_public = path == "type" || PUBLIC_METADATA.iter().any(|public| path.starts_with(public));
        let is_hidden = self.hide_values && !is_public;
        let show = |value: &Value| if is_hidden { Value::from(HIDDEN) } else { value.clone() };

        self.changes.push(FieldChange { path: path.to_owned(), old: old.map(show), new: new.map(show) });
    }
}

pub(super) fn field_path(parent: &str, key: &str) -> String {
    if key.contains(['.', '[']) || key.is_empty() {
        format!("{parent}[{key:?}]")
    } else if parent.is_empty() {
        key.into()
    } else {
        format!("{parent}.{key}")
    }
}

fn unique_names(list: &[Value]) -> Option<Vec<&str>> {
    let names: Vec<&str> = list.iter().filter_map(|item| item["name"].as_str()).collect();
    let distinct: BTreeSet<&str> = names.iter().copied().collect();
    (distinct.len() == list.len()).then_some(names)
}

impl FieldChange {
    /// Returns whether the change only repeats the others.
    pub(crate) fn is_copy(&self) -> bool {
        self.path == LAST_APPLIED_PATH
    }

    /// Formats the change as `path: old -> new`, unless a value has several lines.
    pub(crate) fn brief(&self) -> String {
        if self.texts().is_some() {
            return self.to_string();
        }
        format!("    {}: {} -> {}\n", Printable(&self.path), brief(self.old.as_ref()), brief(self.new.as_ref()))
    }

    /// Returns both values if they are strings or absent, and one has several lines.
    fn texts(&self) -> Option<(&str, &str)> {
        let old = self.old.as_ref().map_or(Some(""), Value::as_str)?;
        let new = self.new.as_ref().map_or(Some(""), Value::as_str)?;

        let is_multiline = old.lines().count() > 1 || new.lines().count() > 1;
        is_multiline.then_some((old, new))
    }
}

fn brief(value: Option<&Value>) -> String {
    let text = match value {
        None => "(unset)".into(),
        Some(value) if value.as_str() == Some(HIDDEN) => HIDDEN.into(),
        Some(value) => Printable(&value.to_string()).to_string(),
    };

    match text.char_indices().nth(MAX_BRIEF_CHARACTERS) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

impl fmt::Display for FieldChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "    {}:", Printable(&self.path))?;

        if let Some((old, new)) = self.texts() {
            let lines = TextDiff::configure().timeout(TEXT_TIMEOUT).diff_lines(old, new);
            for line in lines.iter_all_changes().filter(|line| line.tag() != ChangeTag::Equal) {
                writeln!(f, "      {} {}", line.tag(), Printable(line.value().trim_end_matches('\n')))?;
            }
            return Ok(());
        }

        for (sign, value) in [('-', &self.old), ('+', &self.new)] {
            match value {
                Some(value) if value.as_str() == Some(HIDDEN) => writeln!(f, "      {sign} {HIDDEN}")?,
                Some(value) => writeln!(f, "      {sign} {}", Printable(&value.to_string()))?,
                None => {}
            }
        }
        Ok(())
    }
}

/// Escapes control characters and invisible ones.
struct Printable<'a>(&'a str);

impl fmt::Display for Printable<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.chars().try_for_each(|character| match character {
            '"' | '\'' | '\\' | '\t' => f.write_char(character),
            _ => write!(f, "{}", character.escape_debug()),
        })
    }
}
