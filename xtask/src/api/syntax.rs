//! Prints the types, bounds and generics of rustdoc's JSON output as Rust.
//!
//! A type that `tests/api` cannot name becomes `_`, which the compiler infers.

use super::index::{Index, definition, list, tagged, text};
use serde_json::Value;

const INFERRED: &str = "_";
const PRELUDE: [&str; 11] = [
    "alloc::boxed::Box",
    "alloc::string::String",
    "alloc::vec::Vec",
    "core::clone::Clone",
    "core::cmp::Eq",
    "core::cmp::PartialEq",
    "core::marker::Send",
    "core::marker::Sync",
    "core::marker::Unpin",
    "core::option::Option",
    "core::result::Result",
];

/// Where foreign items are defined, and the module that exports them to `tests/api`. The first match applies.
const FOREIGN: [(&str, &str); 19] = [
    ("bytes::", "bytes"),
    ("camino::", "camino"),
    ("clap_builder::builder::arg::", "clap"),
    ("clap_builder::builder::command::", "clap"),
    ("core::sync::atomic::", "std::sync::atomic"),
    ("futures_core::stream::", "tonic::codegen::tokio_stream"),
    ("http::", "tonic::codegen::http"),
    ("http_body::", "tonic::codegen"),
    ("jiff::", "jiff"),
    ("serde_core::de::", "serde::de"),
    ("serde_core::ser::", "serde"),
    ("tokio::io::", "tokio::io"),
    ("tonic::body::", "tonic::body"),
    ("tonic::client::", "tonic::client"),
    ("tonic::codegen::", "tonic::codegen"),
    ("tonic::request::", "tonic"),
    ("tonic::response::", "tonic"),
    ("tonic::status::", "tonic"),
    ("zeroize::", "zeroize"),
];

#[derive(Clone, Copy)]
pub(super) struct Syntax<'a> {
    pub(super) index: &'a Index<'a>,
    pub(super) document: &'a Value,
    /// What `Self` is printed as.
    pub(super) self_type: &'a str,
}

/// The generics of an item. Each part is empty if there are none.
pub(super) struct Generics {
    /// Such as `<'a, T: Clone>`.
    pub(super) parameters: String,
    /// Such as `<'a, T>`.
    pub(super) arguments: String,
    /// Such as `::<T>`.
    pub(super) turbofish: String,
    /// Such as ` where T: Send`.
    pub(super) clause: String,
}

impl Syntax<'_> {
    pub(super) fn type_of(self, value: &Value) -> String {
        let (kind, inner) = tagged(value);
        match kind {
            _ if value.is_null() => "()".to_owned(),
            "generic" if inner == "Self" => self.self_type.to_owned(),
            "generic" | "primitive" if inner != "never" => text(inner).to_owned(),
            "resolved_path" => self.path(inner),
            "tuple" if list(inner).len() == 1 => format!("({},)", self.types(inner)),
            "tuple" => format!("({})", self.types(inner)),
            "slice" => format!("[{}]", self.type_of(inner)),
            "array" => format!("[{}; {}]", self.type_of(&inner["type"]), text(&inner["len"])),
            "borrowed_ref" => {
                let lifetime = enclose("", text(&inner["lifetime"]), " ");
                let mutable = if inner["is_mutable"] == true { "mut " } else { "" };
                format!("&{lifetime}{mutable}{}", self.type_of(&inner["type"]))
            }
            "impl_trait" => format!("(impl {})", self.bounds(inner)),
            "dyn_trait" => {
                let mut bounds: Vec<_> = list(&inner["traits"]).iter().map(|bound| self.trait_bound(bound)).collect();
                bounds.extend(inner["lifetime"].as_str().map(str::to_owned));
                let object = format!("(dyn {})", bounds.join(" + "));
                if is_complete(&object) { object } else { INFERRED.to_owned() }
            }
            "function_pointer" => {
                let inputs = join(&inner["sig"]["inputs"], ", ", |input| self.type_of(&input[1]));
                let binder = self.binder(&inner["generic_params"]);
                format!("{binder}fn({inputs}) -> {}", self.type_of(&inner["sig"]["output"]))
            }
            "qualified_path" => {
                let base = self.type_of(&inner["self_type"]);
                let name = text(&inner["name"]);
                match text(&inner["trait"]["path"]) {
                    "" => format!("{base}::{name}"),
                    _ => format!("<{base} as {}>::{name}", self.path(&inner["trait"])),
                }
            }
            _ => INFERRED.to_owned(),
        }
    }

    /// Prints a reference to a type or trait, with its generic arguments.
    pub(super) fn path(self, path: &Value) -> String {
        let Some(definition) = definition(self.document, &path["id"]) else { return INFERRED.to_owned() };
        match self.index.public_path(&definition).cloned().or_else(|| foreign_path(&definition.1)) {
            Some(name) => name + &self.arguments(&path["args"]),
            None => INFERRED.to_owned(),
        }
    }

    pub(super) fn bounds(self, bounds: &Value) -> String {
        join(bounds, " + ", |bound| match tagged(bound) {
            ("trait_bound", bound) => self.trait_bound(bound),
            ("outlives", lifetime) => text(lifetime).to_owned(),
            _ => INFERRED.to_owned(),
        })
    }

    /// Merges the generics of nested items, such as an `impl` block and its method.
    pub(super) fn generics(self, owners: &[&Value]) -> Generics {
        let all = |part| owners.iter().flat_map(move |owner| list(&owner["generics"][part]));

        // An `impl Trait` argument is also listed as a parameter.
        let declared = all("params").filter(|parameter| parameter["kind"]["type"]["is_synthetic"] != true);
        let (lifetimes, types): (Vec<_>, Vec<_>) = declared.partition(|parameter| is_lifetime(parameter));
        let ordered = [&lifetimes[..], &types].concat();

        let names = |of: &[&Value]| of.iter().map(|one| text(&one["name"])).collect::<Vec<_>>().join(", ");
        let parameters: Vec<_> = ordered.iter().map(|parameter| self.parameter(parameter)).collect();
        let predicates: Vec<_> = all("where_predicates").map(|predicate| self.predicate(predicate)).collect();
        Generics {
            parameters: enclose("<", &parameters.join(", "), ">"),
            arguments: enclose("<", &names(&ordered), ">"),
            turbofish: enclose("::<", &names(&types), ">"),
            clause: enclose(" where ", &predicates.join(", "), ""),
        }
    }

    /// Prints `for<'a> `, or nothing.
    pub(super) fn binder(self, parameters: &Value) -> String {
        enclose("for<", &join(parameters, ", ", |parameter| self.parameter(parameter)), "> ")
    }

    fn types(self, types: &Value) -> String {
        join(types, ", ", |one| self.type_of(one))
    }

    fn arguments(self, arguments: &Value) -> String {
        let (kind, inner) = tagged(arguments);
        if kind == "parenthesized" {
            return format!("({}) -> {}", self.types(&inner["inputs"]), self.type_of(&inner["output"]));
        }

        let positional = list(&inner["args"]).iter().map(|argument| match tagged(argument) {
            ("lifetime", name) => text(name).to_owned(),
            ("type", value) => self.type_of(value),
            _ => INFERRED.to_owned(),
        });
        let named = list(&inner["constraints"]).iter().map(|constraint| {
            let name = text(&constraint["name"]);
            match tagged(&constraint["binding"]) {
                ("equality", term) => format!("{name} = {}", self.type_of(&term["type"])),
                (_, bounds) => format!("{name}: {}", self.bounds(bounds)),
            }
        });
        enclose("<", &positional.chain(named).collect::<Vec<_>>().join(", "), ">")
    }

    fn trait_bound(self, bound: &Value) -> String {
        let modifier = if bound["modifier"] == "maybe" { "?" } else { "" };
        format!("{}{modifier}{}", self.binder(&bound["generic_params"]), self.path(&bound["trait"]))
    }

    fn parameter(self, parameter: &Value) -> String {
        let name = text(&parameter["name"]);
        let bounds = match tagged(&parameter["kind"]) {
            ("const", inner) => return format!("const {name}: {}", self.type_of(&inner["type"])),
            ("lifetime", inner) => outlives(inner),
            (_, inner) => self.bounds(&inner["bounds"]),
        };
        format!("{name}{}", enclose(": ", &bounds, ""))
    }

    fn predicate(self, predicate: &Value) -> String {
        let (kind, inner) = tagged(predicate);
        if kind == "lifetime_predicate" {
            return format!("{}: {}", text(&inner["lifetime"]), outlives(inner));
        }

        let binder = self.binder(&inner["generic_params"]);
        format!("{binder}{}: {}", self.type_of(&inner["type"]), self.bounds(&inner["bounds"]))
    }
}

/// Returns whether code has no inferred type, and so can be part of a signature.
pub(super) fn is_complete(code: &str) -> bool {
    let is_separator = |character: char| !character.is_alphanumeric() && !"_'".contains(character);
    !code.split(is_separator).any(|token| token == INFERRED)
}

pub(super) fn is_lifetime(parameter: &Value) -> bool {
    tagged(&parameter["kind"]).0 == "lifetime"
}

/// Surrounds `content` unless it is empty.
pub(super) fn enclose(before: &str, content: &str, after: &str) -> String {
    if content.is_empty() { String::new() } else { format!("{before}{content}{after}") }
}

fn join(values: &Value, separator: &str, print: impl Fn(&Value) -> String) -> String {
    list(values).iter().map(print).collect::<Vec<_>>().join(separator)
}

fn outlives(lifetime: &Value) -> String {
    join(&lifetime["outlives"], " + ", |name| text(name).to_owned())
}

/// Rustdoc gives only the path of a foreign item's definition, which is often private.
fn foreign_path(segments: &[&str]) -> Option<String> {
    let defined = segments.join("::");
    let name = *segments.last()?;
    if PRELUDE.contains(&defined.as_str()) {
        return Some(name.to_owned());
    }

    if let Some((_, module)) = FOREIGN.iter().find(|(prefix, _)| defined.starts_with(prefix)) {
        return Some(format!("{module}::{name}"));
    }

    match segments {
        ["std" | "core" | "alloc", module, ..] => Some(format!("std::{module}::{name}")),
        _ => None,
    }
}
