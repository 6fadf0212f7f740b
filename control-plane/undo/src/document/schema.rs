//! The protobuf messages of Kubernetes' stored kinds, from the table that `generate_schema.py` prints.
//!
//! Each line has a message's name, which for a kind is `APIVERSION.KIND`, and its fields as `NUMBER:JSON_NAME:TYPE`.
//! An inlined field has no name. A type starts with `[]` for a list or `{}` for a map, and may end with `?` or `!`.

use std::collections::HashMap;
use std::sync::LazyLock;

static MESSAGES: LazyLock<HashMap<&'static str, Vec<Field>>> = LazyLock::new(|| {
    let rows = include_str!("schema.txt").lines().filter(|line| !line.starts_with('#'));
    rows.map(|row| {
        let (name, fields) = row.split_once(' ').unwrap_or((row, ""));
        (name, fields.split(' ').filter_map(Field::parse).collect())
    })
    .collect()
});

/// The fields that even an unknown kind has.
pub(super) const ANY_KIND: &[Field] = &[Field {
    number: 1,
    name: "metadata",
    shape: Shape::Single,
    element: "ObjectMeta",
    omits_zero: false,
    is_null_if_absent: false,
}];

pub(super) struct Field {
    pub(super) number: u32,
    pub(super) name: &'static str,
    pub(super) shape: Shape,
    /// The name of a message, or of a type that the decoder knows.
    pub(super) element: &'static str,
    /// `?`: protobuf encodes the zero value, but JSON omits it.
    pub(super) omits_zero: bool,
    /// `!`: protobuf omits a nil value, but JSON encodes it.
    pub(super) is_null_if_absent: bool,
}

pub(super) enum Shape {
    Single,
    Inline,
    List,
    Map,
}

impl Field {
    fn parse(text: &'static str) -> Option<Self> {
        let (number, rest) = text.split_once(':')?;
        let (name, notation) = rest.split_once(':')?;
        let shape = match notation.get(..2) {
            Some("[]") => Shape::List,
            Some("{}") => Shape::Map,
            _ if name.is_empty() => Shape::Inline,
            _ => Shape::Single,
        };

        Some(Self {
            number: number.parse().ok()?,
            name,
            shape,
            element: notation.trim_matches(|c: char| c.is_ascii_punctuation()),
            omits_zero: notation.ends_with('?'),
            is_null_if_absent: notation.ends_with('!'),
        })
    }
}

pub(super) fn message(name: &str) -> Option<&'static [Field]> {
    MESSAGES.get(name).map(Vec::as_slice)
}

pub(super) fn kind(api_version: &str, kind: &str) -> Option<&'static [Field]> {
    message(&format!("{api_version}.{kind}"))
}
