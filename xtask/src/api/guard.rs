//! Writes the code that uses each public item as strictly as a caller can. `recorded.rs` reads that code back.

use super::index::{Index, Item, list, tagged, text};
use super::syntax::{Generics, Syntax, enclose, is_complete, is_lifetime};
use anyhow::{Result, ensure};
use serde_json::Value;

/// Traits that are unstable, or that follow from a type's private details.
const UNGUARDED_TRAITS: [&str; 7] =
    ["Drop", "Freeze", "RefUnwindSafe", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin", "UnwindSafe"];

const PREAMBLE: &str = "//!
//! An error in this file means that a change breaks the callers of that release. See `docs/reference/rust-api.md`.

#![allow(dead_code, deprecated, unreachable_code, unused_parens, reason = \"this code only has to compile\")]

fn any<T>() -> T {
    unreachable!()
}
";

#[derive(Default)]
struct Guard {
    /// Independent blocks of code.
    blocks: Vec<String>,
    /// The paths of the functions whose bounds `tests/api` cannot name.
    links: Vec<String>,
}

/// Returns the source of a release's module in `tests/api`.
pub(super) fn render(index: &Index<'_>, release: &str) -> Result<String> {
    let mut guard = Guard::default();
    for (item, paths) in index.items() {
        guard.item(Syntax { index, document: item.document, self_type: "Self" }, item, paths)?;
    }

    let mut lines = vec![
        format!("//! The public Rust API of release {release}. `cargo xtask api` generated this file; never edit it."),
        PREAMBLE.to_owned(),
        "#[rustfmt::skip]\nfn paths() {".to_owned(),
    ];
    lines.extend(
        index.modules.iter().map(|(module, names)| format!("    {{ use {module}::{{{}}}; }}", names.join(", "))),
    );

    lines.push("}\n\n#[rustfmt::skip]\nfn items() {".to_owned());
    lines.extend(guard.blocks.iter().map(|block| format!("    {{ {block} }}")));

    lines.push(
        "}\n\n/// Functions with bounds that this crate cannot name. Rustdoc checks that they exist.\n///".to_owned(),
    );
    lines.extend(guard.links.iter().map(|path| format!("/// * [`{path}()`]")));
    lines.push("pub fn generic_members() {}\n".to_owned());
    Ok(lines.join("\n"))
}

impl Guard {
    fn item(&mut self, syntax: Syntax<'_>, item: Item<'_>, paths: &[String]) -> Result<()> {
        let path = &paths[0];
        let inner = item.inner();
        match item.kind() {
            "struct" | "enum" | "type_alias" => self.data_type(syntax, item, paths),
            "function" => self.call(syntax, &Value::Null, inner, path, path),
            "constant" | "static" => self.blocks.push(format!("let _: {} = {path};", syntax.type_of(&inner["type"]))),
            "trait" => {
                let all = item.children(&inner["items"]);
                let required: Vec<_> =
                    all.iter().copied().filter(|member| member.inner()["has_body"] != true).collect();

                self.blocks.push(implementation(syntax, item, path, &required)?);
                if required.len() < all.len() {
                    self.blocks.push(implementation(syntax, item, path, &all)?);
                }
            }
            kind => ensure!(["macro", "variant"].contains(&kind), "cannot guard {path}, which is a {kind}"),
        }
        Ok(())
    }

    fn data_type(&mut self, syntax: Syntax<'_>, item: Item<'_>, paths: &[String]) {
        let path = &paths[0];
        let inner = item.inner();
        let Generics { parameters, arguments, clause, .. } = syntax.generics(&[inner]);
        let self_type = format!("{path}{arguments}");
        let syntax = Syntax { self_type: &self_type, ..syntax };

        // Every path must keep naming the same type.
        let mut body: Vec<_> =
            paths[1..].iter().map(|alias| format!("let _: *const {alias}{arguments} = value;")).collect();
        if item.kind() == "type_alias" {
            body.push(format!("let _: *const {} = value;", syntax.type_of(&inner["type"])));
        } else {
            body.push("match *value {".to_owned());
            body.extend(arms(syntax, item, path).iter().map(|arm| format!("    {arm}")));
            body.push("}".to_owned());
        }
        self.blocks.push(format!("fn shape{parameters}(value: &{self_type}){clause} {}", braces(&body)));

        let blocks = item.children(&inner["impls"]);
        if parameters.is_empty() && !blocks.is_empty() {
            let mut traits: Vec<_> =
                blocks.iter().filter_map(|block| implemented_trait(syntax, item, block.inner())).collect();
            traits.sort();
            self.blocks.push(format!("fn traits() where {path}: {} {{}}", traits.join(" + ")));
        }

        for block in blocks.into_iter().filter(|block| block.inner()["trait"].is_null()) {
            self.members(syntax, block, path);
        }
    }

    /// Uses the methods and constants of an inherent `impl` block.
    fn members(&mut self, syntax: Syntax<'_>, block: Item<'_>, path: &str) {
        let self_type = syntax.type_of(&block.inner()["for"]);
        let syntax = Syntax { self_type: &self_type, ..syntax };

        for member in block.children(&block.inner()["items"]) {
            let name = member.name();
            let expression = format!("<{self_type}>::{name}");
            if member.kind() == "function" {
                self.call(syntax, block.inner(), member.inner(), &expression, &format!("{path}::{name}"));
            } else {
                self.blocks.push(format!("let _: {} = {expression};", syntax.type_of(&member.inner()["type"])));
            }
        }
    }

    /// Calls a function from another with the same signature. `block` is the `impl` block of a method.
    fn call(&mut self, syntax: Syntax<'_>, block: &Value, function: &Value, callee: &str, link: &str) {
        let mut inputs = Vec::new();
        let mut arguments = Vec::new();
        for (position, input) in list(&function["sig"]["inputs"]).iter().enumerate() {
            let input = syntax.type_of(&input[1]);
            if is_complete(&input) || is_opaque(&input) {
                inputs.push(format!("a{position}: {input}"));
                arguments.push(format!("a{position}"));
            } else {
                arguments.push(format!("any::<{input}>()"));
            }
        }

        let Generics { parameters, clause, .. } = syntax.generics(&[block, function]);
        let signature = format!("fn call{parameters}({}){clause}", inputs.join(", "));
        if !is_complete(&signature) {
            self.links.push(link.to_owned());
            return;
        }

        let output = syntax.type_of(&function["sig"]["output"]);
        let output = if is_opaque(&output) { "_" } else { &output };
        let turbofish = syntax.generics(&[function]).turbofish;
        let call = format!("let _: {output} = {callee}{turbofish}({})", arguments.join(", "));

        self.blocks.push(if function["header"]["is_async"] == true {
            format!("async {signature} {{ {call}.await; }}")
        } else {
            format!("{signature} {{ {call}; }}")
        });
    }
}

/// Returns the arms that match a struct or an enum. There is a `_` only if callers need one.
fn arms(syntax: Syntax<'_>, item: Item<'_>, path: &str) -> Vec<String> {
    if item.kind() == "struct" {
        return vec![arm(syntax, item, path)];
    }

    let variants = item.children(&item.inner()["variants"]);
    let mut arms: Vec<_> =
        variants.iter().map(|variant| arm(syntax, *variant, &format!("{path}::{}", variant.name()))).collect();
    if item.is_non_exhaustive() {
        arms.push("_ => {}".to_owned());
    }
    arms
}

/// Matches a struct or a variant, and checks the types of its fields. There is a `..` only if callers need one.
fn arm(syntax: Syntax<'_>, item: Item<'_>, path: &str) -> String {
    let (kind, shape) = tagged(&item.inner()["kind"]);
    let fields = item.fields();

    let mut positional = Vec::new();
    let mut named = Vec::new();
    let mut checks = Vec::new();
    for (position, field) in fields.iter().enumerate() {
        positional.push(format!("ref f{position}"));
        named.push(format!("{}: ref f{position}", field.name()));
        // Unlike a reference, a pointer is not coerced through `Deref`.
        checks.push(format!("let _: *const {} = f{position};", syntax.type_of(field.inner())));
        checks.extend(unexported_fields(syntax, *field, &format!("f{position}")));
    }

    let pattern = if item.has_private_fields() || item.is_non_exhaustive() {
        format!("{path} {{ {}.. }}", enclose("", &named.join(", "), ", "))
    } else if kind == "tuple" {
        format!("{path}({})", positional.join(", "))
    } else if shape.is_null() {
        path.to_owned()
    } else {
        format!("{path} {{ {} }}", named.join(", "))
    };
    format!("{pattern} => {{{}}}", enclose(" ", &checks.join(" "), " "))
}

/// Reads the public fields of a struct that has no public path. Callers cannot match it, but reach it through `place`.
fn unexported_fields(syntax: Syntax<'_>, holder: Item<'_>, place: &str) -> Vec<String> {
    let mut checks = Vec::new();
    for field in syntax.index.unexported_fields(holder) {
        let syntax = Syntax { document: field.document, ..syntax };
        let place = format!("{place}.{}", field.name());
        checks.push(format!("let _: *const {} = &{place};", syntax.type_of(field.inner())));
        checks.extend(unexported_fields(syntax, field, &place));
    }
    checks
}

/// Returns the bound that an `impl` block lets `item` satisfy, if it can be named.
fn implemented_trait(syntax: Syntax<'_>, item: Item<'_>, block: &Value) -> Option<String> {
    let parameters = &block["generics"]["params"];
    let is_for_item = block["for"]["resolved_path"]["id"] == item.json["id"] && block["is_negative"] == false;
    let is_concrete = block["blanket_impl"].is_null() && list(parameters).iter().all(is_lifetime);
    if !is_for_item || !is_concrete || UNGUARDED_TRAITS.contains(&text(&block["trait"]["path"])) {
        return None;
    }

    // A `where` clause cannot elide lifetimes.
    let bound = syntax.path(&block["trait"]);
    let bound = bound.replace("'_", "'static").replace('&', "&'static ").replace("&'static '", "&'");
    is_complete(&bound).then(|| syntax.binder(parameters) + &bound)
}

/// Implements a trait with exactly these members.
fn implementation(syntax: Syntax<'_>, item: Item<'_>, path: &str, members: &[Item<'_>]) -> Result<String> {
    // With a type parameter, the compiler accepts any supertrait as a bound on `Self`.
    let mut types = vec!["Any".to_owned()];
    let mut predicates = vec![format!("Self: {}", syntax.bounds(&item.inner()["bounds"]))];
    let mut body = Vec::new();

    for member in members {
        let name = member.name();
        if member.kind() == "assoc_type" {
            predicates.push(format!("{name}: {}", syntax.bounds(&member.inner()["bounds"])));
            body.push(format!("type {name} = {name};"));
            types.push(name);
        } else {
            ensure!(member.kind() == "function", "cannot guard {path}::{name}, which is a {}", member.kind());
            body.push(method(syntax, &name, member.inner()));
        }
    }

    let types = types.join(", ");
    let parameters = enclose("<", &types, ">");
    let code = format!(
        "struct Caller{parameters}({types}); impl{parameters} {path} for Caller{parameters} where {} {}",
        predicates.join(", "),
        braces(&body)
    );
    ensure!(is_complete(&code), "cannot name every type in {path}; extend FOREIGN in xtask/src/api/syntax.rs:\n{code}");
    Ok(code)
}

fn method(syntax: Syntax<'_>, name: &str, function: &Value) -> String {
    let mut inputs = Vec::new();
    for (position, input) in list(&function["sig"]["inputs"]).iter().enumerate() {
        let binding = if input[0] == "self" { "self".to_owned() } else { format!("a{position}") };
        inputs.push(format!("{binding}: {}", syntax.type_of(&input[1])));
    }

    let Generics { parameters, clause, .. } = syntax.generics(&[function]);
    let keyword = if function["header"]["is_async"] == true { "async fn" } else { "fn" };
    let output = syntax.type_of(&function["sig"]["output"]);
    format!("{keyword} {name}{parameters}({}) -> {output}{clause} {{ any() }}", inputs.join(", "))
}

/// Returns whether a type contains `impl Trait`, which only a signature may.
fn is_opaque(code: &str) -> bool {
    code.contains("(impl ")
}

fn braces(lines: &[String]) -> String {
    format!("{{\n        {}\n    }}", lines.join("\n        "))
}
