//! The YAML reader.
//!
//! [`parse`] reads typed fields, where the type decides what a scalar means. `Node` reads values without a type,
//! such as Helm values, exactly as kubectl and helm do.

mod key;
mod node;
mod scalar;

pub(crate) use node::Node;

use super::{expected, unknown};
use e2d_terminal::stray;
use serde::de::DeserializeOwned;
use serde_saphyr::{Error, NonFiniteFloatPolicy, Options, RenderOptions, SnippetMode, UserMessageFormatter};

/// Parses one document.
pub fn parse<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    parse_sectioned(text, |_, _| None)
}

/// Like [`parse`]. `explain` gets an unknown field and those of its section, and may say what was meant.
pub(crate) fn parse_sectioned<T: DeserializeOwned>(
    text: &str,
    explain: fn(&str, &[&str]) -> Option<String>,
) -> Result<T, String> {
    deserialize(text).map_err(|error| match error.without_snippet() {
        Error::Eof { .. } if text.lines().all(|line| line.trim().is_empty() || line.starts_with('#')) => {
            "the file is empty".into()
        }
        Error::SerdeUnknownField { field, expected, .. } if let Some(advice) = explain(field, expected) => {
            format!("{}unknown field `{field}`; {advice}", locate(&error, text))
        }
        _ => locate(&error, text) + &describe(&error) + &advise(&error, text).unwrap_or_default(),
    })
}

/// Like [`parse`] for generated text, whose line numbers would be misleading.
pub(crate) fn parse_generated<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    deserialize(text).map_err(|error| describe(&error))
}

fn deserialize<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    let mut options = Options::default();
    // `Node` decides about these: `1e999` is a string to kubectl, and `.inf` an error.
    options.non_finite_float_policy = NonFiniteFloatPolicy::AsString;
    serde_saphyr::from_str_with_options(text, options)
}

/// Returns `line N (KEY): `.
fn locate(error: &Error, text: &str) -> String {
    let Some(at) = error.location() else { return String::new() };

    // A missing field is reported at one of its siblings.
    let is_missing = matches!(error.without_snippet(), Error::SerdeMissingField { .. });
    let key = if is_missing { None } else { key::at(text, at.line() as usize, at.column() as usize) };
    let key = key.unwrap_or_default();

    // Anything else before a colon may be part of a secret value.
    if (1..=64).contains(&key.len()) && key.chars().all(|c| c.is_ascii_alphanumeric() || "_-./".contains(c)) {
        format!("line {} ({key}): ", at.line())
    } else {
        format!("line {}: ", at.line())
    }
}

/// Looks for a copy-and-paste accident. The parser may notice one a line early or late.
fn advise(error: &Error, text: &str) -> Option<String> {
    let at = usize::try_from(error.location()?.line()).ok()?;
    (1..).zip(text.lines()).skip(at.saturating_sub(2)).take(3).find_map(|(number, line): (usize, _)| {
        let has_tab = line.trim_start_matches(' ').starts_with('\t');
        let problem = stray::in_source_line(line).or(has_tab.then_some("is indented with a tab; use spaces"))?;
        Some(format!("; line {number} {problem}"))
    })
}

/// Rewords a YAML parser error for the author of the file, without the position or a snippet of the source.
fn describe(error: &Error) -> String {
    match error.without_snippet() {
        Error::AliasError { error, .. } => describe(error),
        Error::SerdeUnknownField { field, expected, .. } => unknown("field", field, expected),
        Error::SerdeUnknownVariant { variant, expected, .. } => unknown("value", variant, expected),
        Error::SerdeInvalidType { expected: what, .. } | Error::SerdeInvalidValue { expected: what, .. } => {
            expected(what)
        }
        Error::Unexpected { expected: what, .. } | Error::InvalidScalar { ty: what, .. } => expected(what),
        Error::ExternallyTaggedEnumExpectedScalarOrMapping { .. }
        | Error::ExpectedStringKeyForExternallyTaggedEnum { .. }
        | Error::UnexpectedValueForUnitEnumVariant { .. } => expected("string scalar"),
        Error::DuplicateMappingKey { key: Some(key), .. } => format!("`{key}` is set twice; remove one of them"),
        Error::DuplicateMappingKey { key: None, .. } => "a key is set twice; remove one of them".into(),
        Error::MultipleDocuments { .. } => "the file has several YAML documents; combine them into one".into(),
        Error::NullIntoString { .. } => "a value or key is missing; to use the text `null` or `~`, quote it".into(),
        Error::UnknownAnchor { .. } => "no anchor has this name; quote a value that starts with `*`".into(),
        Error::RecursiveReferencesRequireWeakTypes { .. } => "an anchor contains an alias of itself".into(),
        Error::MergeValueNotMapOrSeqOfMaps { .. } => node::INVALID_MERGE.into(),
        Error::BinaryNotUtf8 { .. } => "a !!binary value must be UTF-8 text".into(),
        Error::TaggedScalarCannotDeserializeIntoString { .. } => "expected text; remove the `!!` tag".into(),
        Error::Budget { .. }
        | Error::AliasReplayCounterOverflow { .. }
        | Error::AliasReplayLimitExceeded { .. }
        | Error::AliasExpansionLimitExceeded { .. }
        | Error::AliasReplayStackDepthExceeded { .. } => {
            "the document is too large, too deeply nested or has too many aliases".into()
        }
        other => {
            let mut options = RenderOptions::new(&UserMessageFormatter);
            options.snippets = SnippetMode::Off;
            let message = other.render_with_options(options);
            message.split_once(" at line ").map_or(message.as_str(), |(message, _)| message).into()
        }
    }
}
