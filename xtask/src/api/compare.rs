//! Compares the public items of the released crates with those that the releases recorded.

use super::index::{Index, Item, definition, list};
use super::recorded::{Namespace, Recorded, Signature};
use super::rustdoc::Crates;
use anyhow::Result;
use serde_json::Value;
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct Changes {
    pub(crate) additions: Vec<Addition>,
    pub(crate) leaks: Vec<Leak>,
}

/// A public path or member that no release has.
pub(crate) struct Addition {
    /// The preferred one first.
    pub(crate) paths: Vec<String>,
    /// Whether it is a type that could never gain a variant or a field.
    pub(crate) is_closed_type: bool,
}

/// A signature with a type or trait of the workspace that no released crate exports.
pub(crate) struct Leak {
    pub(crate) path: String,
    /// The path of the type's definition.
    pub(crate) internal: String,
}

struct Comparison<'a> {
    index: &'a Index<'a>,
    recorded: Recorded,
    changes: Changes,
}

/// `releases` are the texts of the files in `tests/api/src`.
pub(crate) fn changes(crates: &Crates, releases: &[String]) -> Result<Changes> {
    let index = Index::new(crates)?;
    let mut comparison = Comparison { index: &index, recorded: Recorded::parse(releases), changes: Changes::default() };

    for (module, names) in &index.modules {
        comparison.export(module);
        for name in names {
            comparison.export(&format!("{module}::{name}"));
        }
    }

    for (item, paths) in index.items() {
        // The releases record these two by name only.
        if !["macro", "variant"].contains(&item.kind()) {
            comparison.item(item, paths, &Value::Null);
        }
    }
    Ok(comparison.changes)
}

impl<'a> Comparison<'a> {
    fn export(&mut self, path: &str) {
        self.look_up(Namespace::Export, &[path.to_owned()], false);
    }

    /// Compares an item and its members. `block_generics` are those of a method's `impl` block.
    fn item(&mut self, item: Item<'a>, paths: &[String], block_generics: &'a Value) {
        let namespace = if item.kind() == "struct_field" { Namespace::Field } else { Namespace::Item };
        let recorded = self.look_up(namespace, paths, is_closed_type(item));

        if recorded != Some(Signature::HasUnnameableType) {
            let mut internal = BTreeSet::new();
            self.find_internal_types(item.document, item.inner(), &mut internal);
            self.find_internal_types(item.document, block_generics, &mut internal);
            self.changes.leaks.extend(internal.into_iter().map(|internal| Leak { path: paths[0].clone(), internal }));
        }

        for member in members(item) {
            self.item(member, &member_paths(paths, member), &Value::Null);
        }

        let blocks = item.children(&item.inner()["impls"]);
        for block in blocks.into_iter().filter(|block| block.inner()["trait"].is_null()) {
            for member in block.children(&block.inner()["items"]) {
                self.item(member, &member_paths(paths, member), &block.inner()["generics"]);
            }
        }

        // Elsewhere, an unexported struct is reported as a whole.
        if namespace == Namespace::Field && recorded == Some(Signature::HasUnnameableType) {
            self.unexported_fields(item, paths);
        }
    }

    /// Compares the fields that callers reach through `holder`, and that the next release would therefore record.
    fn unexported_fields(&mut self, holder: Item<'a>, paths: &[String]) {
        for field in self.index.unexported_fields(holder) {
            let paths = member_paths(paths, field);
            self.look_up(Namespace::Field, &paths, false);
            self.unexported_fields(field, &paths);
        }
    }

    /// Returns what a release recorded under any of the paths. If there is nothing, notes an addition.
    fn look_up(&mut self, namespace: Namespace, paths: &[String], is_closed_type: bool) -> Option<Signature> {
        let recorded = paths.iter().find_map(|path| self.recorded.get(namespace, path));
        if recorded.is_none() {
            self.changes.additions.push(Addition { paths: paths.to_vec(), is_closed_type });
        }
        recorded
    }

    /// Searches a part of an item's JSON. Its members are only IDs there, so they are not searched.
    fn find_internal_types(&self, document: &'a Value, json: &'a Value, found: &mut BTreeSet<String>) {
        let is_reference = json["path"].is_string();
        if is_reference && let Some(item) = self.index.unexported(document, &json["id"]) {
            if item.kind() == "type_alias" {
                self.find_internal_types(item.document, item.inner(), found);
            } else {
                found.insert(definition(document, &json["id"]).map_or_else(|| item.name(), |(_, at)| at.join("::")));
            }
        }

        for child in json.as_object().into_iter().flat_map(|object| object.values()).chain(list(json)) {
            self.find_internal_types(document, child, found);
        }
    }
}

/// Returns the public fields of a struct or variant, the variants of an enum, or the items of a trait.
fn members(item: Item<'_>) -> Vec<Item<'_>> {
    match item.kind() {
        "struct" | "variant" => item.fields(),
        "enum" => item.children(&item.inner()["variants"]),
        "trait" => item.children(&item.inner()["items"]),
        _ => Vec::new(),
    }
}

fn member_paths(owner: &[String], member: Item<'_>) -> Vec<String> {
    owner.iter().map(|path| format!("{path}::{}", member.name())).collect()
}

fn is_closed_type(item: Item<'_>) -> bool {
    match item.kind() {
        "enum" => !item.is_non_exhaustive(),
        "struct" => !item.is_non_exhaustive() && !item.has_private_fields(),
        _ => false,
    }
}
