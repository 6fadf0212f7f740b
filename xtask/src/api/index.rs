//! Finds every public path in rustdoc's JSON output, through re-exports within and between crates.

use super::rustdoc::Crates;
use anyhow::{Context as _, Result};
use serde_json::Value;
use std::collections::BTreeMap;

/// The keywords that can be names, as raw identifiers.
const KEYWORDS: &str = "abstract as async await become box break const continue do dyn else enum extern false final fn \
    for gen if impl in let loop macro match mod move mut override priv pub ref return static struct trait true try type \
    typeof unsafe unsized use virtual where while yield";

/// An item's kind and the path of its definition. Unlike its ID, this is the same in the output of every crate.
type Definition<'a> = (&'a str, Vec<&'a str>);

#[derive(Clone, Copy)]
pub(super) struct Item<'a> {
    /// The output for the item's crate, in which its IDs are valid.
    pub(super) document: &'a Value,
    pub(super) json: &'a Value,
}

/// The public items of the released crates, including those that they re-export from internal crates.
#[derive(Default)]
pub(super) struct Index<'a> {
    /// The names that each public module exports.
    pub(super) modules: BTreeMap<String, Vec<String>>,
    definitions: BTreeMap<Definition<'a>, Item<'a>>,
    /// Each item's public paths, the preferred one first.
    paths: BTreeMap<Definition<'a>, Vec<String>>,
}

/// A name in a module. A re-export from a third-party crate has no item.
type Export<'a> = (String, Option<Item<'a>>);

impl<'a> Item<'a> {
    pub(super) fn name(self) -> String {
        identifier(text(&self.json["name"]))
    }

    pub(super) fn kind(self) -> &'a str {
        tagged(&self.json["inner"]).0
    }

    pub(super) fn inner(self) -> &'a Value {
        tagged(&self.json["inner"]).1
    }

    pub(super) fn is_non_exhaustive(self) -> bool {
        list(&self.json["attrs"]).iter().any(|attribute| attribute == "non_exhaustive")
    }

    /// Returns the public fields of a struct or a variant.
    pub(super) fn fields(self) -> Vec<Self> {
        self.children(self.field_ids())
    }

    pub(super) fn has_private_fields(self) -> bool {
        let shape = tagged(&self.inner()["kind"]).1;
        shape["has_stripped_fields"] == true || self.fields().len() < list(self.field_ids()).len()
    }

    fn field_ids(self) -> &'a Value {
        let (kind, shape) = tagged(&self.inner()["kind"]);
        if kind == "tuple" { shape } else { &shape["fields"] }
    }

    /// Returns the public items among a list of IDs.
    pub(super) fn children(self, ids: &Value) -> Vec<Self> {
        list(ids).iter().filter_map(|id| Self::find(self.document, id)).collect()
    }

    pub(super) fn find(document: &'a Value, id: &Value) -> Option<Self> {
        let json = document["index"].get(id.to_string())?;
        Some(Self { document, json })
    }
}

impl<'a> Index<'a> {
    pub(super) fn new(crates: &'a Crates) -> Result<Self> {
        let mut index = Self::default();
        for document in crates.released.iter().chain(&crates.internal) {
            let items = document["index"].as_object().context("rustdoc's output has no index")?;
            for json in items.values().filter(|json| json["crate_id"] == 0) {
                if let Some(definition) = definition(document, &json["id"]) {
                    index.definitions.insert(definition, Item { document, json });
                }
            }
        }

        for document in &crates.released {
            let root = Item::find(document, &document["root"]).context("rustdoc's output has no root module")?;
            index.visit(root, &root.name())?;
        }

        // Prefer the path that is closest to the definition, over one that is kept for compatibility.
        for ((_, defined), paths) in &mut index.paths {
            let foreign_segments = |path: &str| path.split("::").filter(|segment| !defined.contains(segment)).count();
            paths.sort_by_key(|path| (foreign_segments(path), std::cmp::Reverse(path.len()), path.clone()));
            paths.dedup();
        }
        Ok(index)
    }

    /// Returns each public item with its paths, the preferred one first.
    pub(super) fn items(&self) -> Vec<(Item<'a>, &[String])> {
        let mut items: Vec<_> = self.paths.iter().map(|(key, paths)| (self.definitions[key], &paths[..])).collect();
        items.sort_by_key(|(_, paths)| *paths);
        items
    }

    pub(super) fn public_path(&self, definition: &Definition<'a>) -> Option<&String> {
        self.paths.get(definition)?.first()
    }

    /// Finds an item in the crate that defines it, unless that is a third-party crate.
    pub(super) fn resolve(&self, document: &'a Value, id: &Value) -> Option<Item<'a>> {
        match Item::find(document, id) {
            Some(item) if item.json["crate_id"] == 0 => Some(item),
            _ => self.definitions.get(&definition(document, id)?).copied(),
        }
    }

    /// Returns the public fields of the struct in a field, if that struct has no public path.
    pub(super) fn unexported_fields(&self, holder: Item<'a>) -> Vec<Item<'a>> {
        let mut path = &holder.inner()["resolved_path"];
        while path["path"] == "Box" {
            path = &path["args"]["angle_bracketed"]["args"][0]["type"]["resolved_path"];
        }

        match self.unexported(holder.document, &path["id"]) {
            Some(item) => item.children(&item.inner()["kind"]["plain"]["fields"]),
            None => Vec::new(),
        }
    }

    /// Finds an item of the workspace to which no released crate has a public path.
    pub(super) fn unexported(&self, document: &'a Value, id: &Value) -> Option<Item<'a>> {
        let is_exported = definition(document, id).is_some_and(|definition| self.paths.contains_key(&definition));
        self.resolve(document, id).filter(|_| !is_exported)
    }

    fn visit(&mut self, module: Item<'a>, path: &str) -> Result<()> {
        let mut names = Vec::new();
        for (name, item) in self.exports(module)? {
            let path = format!("{path}::{name}");
            names.push(name);

            let Some(item) = item else { continue };
            if item.kind() == "module" {
                self.visit(item, &path)?;
            } else {
                let definition = definition(item.document, &item.json["id"]);
                let definition = definition.with_context(|| {
                    format!("cannot find the definition of {path}; export items by name, not with `extern crate`")
                })?;
                self.paths.entry(definition).or_default().push(path);
            }
        }

        names.sort();
        names.dedup();
        self.modules.insert(path.to_owned(), names);
        Ok(())
    }

    /// Lists the names in a module, or in an enum whose variants are re-exported.
    fn exports(&self, parent: Item<'a>) -> Result<Vec<Export<'a>>> {
        let members = if parent.kind() == "enum" { "variants" } else { "items" };
        let mut named = Vec::new();
        let mut globbed = Vec::new();

        for child in parent.children(&parent.inner()[members]) {
            let inner = child.inner();
            match child.kind() {
                "use" if inner["is_glob"] == true => {
                    let source = self.target(child).with_context(|| {
                        let (module, source) = (parent.name(), text(&inner["source"]));
                        format!(
                            "cannot list the items of `pub use {source}::*` in module {module}; export them by name"
                        )
                    })?;
                    globbed.extend(self.exports(source)?);
                }
                "use" => named.push((identifier(text(&inner["name"])), self.target(child))),
                _ => named.push((child.name(), Some(child))),
            }
        }

        // An explicit name shadows a glob's, but a module and a function can share a name.
        let is_function = |export: &Export<'_>| export.1.is_some_and(|item| item.kind() == "function");
        globbed.retain(|glob| !named.iter().any(|name| name.0 == glob.0 && is_function(name) == is_function(glob)));
        named.extend(globbed);
        Ok(named)
    }

    fn target(&self, reexport: Item<'a>) -> Option<Item<'a>> {
        self.resolve(reexport.document, &reexport.inner()["id"])
    }
}

pub(super) fn definition<'a>(document: &'a Value, id: &Value) -> Option<Definition<'a>> {
    let summary = document["paths"].get(id.to_string())?;
    Some((text(&summary["kind"]), list(&summary["path"]).iter().map(text).collect()))
}

/// Splits a serialized enum into its variant's name and content.
pub(super) fn tagged(value: &Value) -> (&str, &Value) {
    match value.as_object().and_then(|object| object.iter().next()) {
        Some((tag, content)) => (tag, content),
        None => (text(value), &Value::Null),
    }
}

pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn identifier(name: &str) -> String {
    if KEYWORDS.split(' ').any(|keyword| keyword == name) { format!("r#{name}") } else { name.to_owned() }
}
