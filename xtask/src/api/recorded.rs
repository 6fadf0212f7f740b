//! Reads back which items the generated files in `tests/api` name. This is the inverse of `guard.rs`.

use super::syntax::is_complete;
use std::collections::BTreeMap;

/// In the first line of each file that `cargo xtask api` wrote.
const GENERATED: &str = "`cargo xtask api` generated this file";

/// Separates what can share a path: a module and a function, or a field and a method.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Namespace {
    /// A name in a module.
    Export,
    /// A type, trait, function, constant, variant or method, under one of its paths.
    Item,
    Field,
}

/// Whether a release file could spell every type in an item's signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Signature {
    Complete,
    HasUnnameableType,
}

/// The items of the releases.
#[derive(Default)]
pub(super) struct Recorded(BTreeMap<(Namespace, String), Signature>);

impl Recorded {
    /// Reads the files, and skips those that are not generated.
    pub(super) fn parse(files: &[String]) -> Self {
        let mut recorded = Self::default();
        for file in files.iter().filter(|file| file.lines().next().is_some_and(|line| line.contains(GENERATED))) {
            let mut owner = "";
            for line in file.lines() {
                recorded.line(line.trim(), &mut owner);
            }
        }
        recorded
    }

    pub(super) fn get(&self, namespace: Namespace, path: &str) -> Option<Signature> {
        self.0.get(&(namespace, path.to_owned())).copied()
    }

    /// `owner` is the type or trait whose block the line is in. Returns `None` for a line that names nothing.
    fn line<'a>(&mut self, line: &'a str, owner: &mut &'a str) -> Option<()> {
        if let Some(import) = line.strip_prefix("{ use ") {
            let (module, names) = import.strip_suffix("}; }")?.split_once("::{")?;
            self.insert(Namespace::Export, module, "");
            for name in names.split(", ") {
                self.insert(Namespace::Export, &format!("{module}::{name}"), "");
            }
        } else if line.starts_with("{ fn shape") {
            *owner = leading_path(line.split_once("(value: &")?.1);
            self.insert(Namespace::Item, owner, "");
        } else if let Some(aliased) = line.strip_prefix("let _: *const ") {
            self.insert(Namespace::Item, owner, aliased);
        } else if let Some((pattern, checks)) = line.split_once(" => {") {
            self.arm(pattern, checks)?;
        } else if line.starts_with("{ struct Caller") {
            *owner = line.split_once(" for Caller")?.0.rsplit(' ').next()?;
            self.insert(Namespace::Item, owner, "");
        } else if let Some(member) = trait_member(line) {
            self.insert(Namespace::Item, &format!("{owner}::{member}"), "");
        } else if let Some(link) = line.strip_prefix("/// * [`") {
            self.insert(Namespace::Item, leading_path(link), "_");
        } else {
            self.function_or_constant(line)?;
        }
        Some(())
    }

    /// Reads `Path { name: ref f0 }` or `Path(ref f0)`, and the statements that check each binding.
    fn arm(&mut self, pattern: &str, checks: &str) -> Option<()> {
        let path = leading_path(pattern);
        self.insert(Namespace::Item, path, "");

        let names: Vec<_> = pattern.split([' ', ',']).filter_map(|word| word.strip_suffix(':')).collect();
        for check in checks.split("let _: *const ").skip(1) {
            let (field_type, place) = check.rsplit_once(" = ")?;
            let mut segments = place.split_once(';')?.0.trim_start_matches(['&', 'f']).split('.');

            let position = segments.next()?;
            let field = names.get(position.parse::<usize>().ok()?).unwrap_or(&position);
            let segments: Vec<_> = [path, field].into_iter().chain(segments).collect();
            self.insert(Namespace::Field, &segments.join("::"), field_type);
        }
        Some(())
    }

    /// Reads `let _: Type = path(…)` or `let _: Type = <Owner<T>>::name(…)`, with or without the call.
    fn function_or_constant(&mut self, line: &str) -> Option<()> {
        let (_, statement) = line.split_once("let _: ")?;
        let expression = after_brackets(statement, " = ")?;

        let path = match expression.strip_prefix('<') {
            Some(owner) => format!("{}::{}", leading_path(owner), leading_path(after_brackets(owner, ">::")?)),
            None => leading_path(expression).to_owned(),
        };
        self.insert(Namespace::Item, &path, statement);
        Some(())
    }

    fn insert(&mut self, namespace: Namespace, path: &str, types: &str) {
        let signature = self.0.entry((namespace, path.to_owned())).or_insert(Signature::Complete);
        if !is_complete(types) {
            *signature = Signature::HasUnnameableType;
        }
    }
}

fn trait_member(line: &str) -> Option<&str> {
    ["fn ", "async fn ", "type "].iter().find_map(|keyword| line.strip_prefix(keyword)).map(leading_path)
}

fn leading_path(code: &str) -> &str {
    let is_in_path = |character: char| character.is_alphanumeric() || "_:#".contains(character);
    code.split(|character| !is_in_path(character)).next().unwrap_or_default().trim_end_matches(':')
}

/// Returns what follows the first `separator` outside of angle brackets.
fn after_brackets<'a>(code: &'a str, separator: &str) -> Option<&'a str> {
    let mut depth = 0;
    for (offset, character) in code.char_indices() {
        let (before, rest) = code.split_at(offset);
        match character {
            _ if depth == 0 && rest.starts_with(separator) => return rest.strip_prefix(separator),
            '<' => depth += 1,
            '>' if !before.ends_with('-') => depth -= 1,
            _ => {}
        }
    }
    None
}
