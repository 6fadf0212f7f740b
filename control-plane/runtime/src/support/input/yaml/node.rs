//! A YAML document whose scalars are not yet resolved, and its conversion to JSON.

use super::scalar::Scalar;
use serde::de::IgnoredAny;
use serde_json::{Map, Value};
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle};
use std::collections::BTreeMap;
use std::rc::Rc;

pub(super) const INVALID_MERGE: &str = "`<<` takes a mapping or a list of mappings";

/// A node of a document. Clones, and the aliases of an anchor, share their content.
#[derive(Clone)]
pub(crate) struct Node {
    line: usize,
    content: Rc<Content>,
}

enum Content {
    Scalar { text: String, is_plain: bool, tag: Option<String> },
    List(Vec<Node>),
    Mapping(Vec<(Node, Node)>),
}

impl Node {
    /// Parses one YAML document into a tree with line numbers. Resolves aliases, and leaves scalars as text. An empty
    /// document is null.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        // This reports syntax errors and repeated keys, and bounds the depth and the expansion of aliases.
        super::parse::<IgnoredAny>(text)?;

        let mut anchors = BTreeMap::new();
        // The line, anchor and children of each unfinished collection.
        let mut open_collections: Vec<(usize, usize, Vec<Self>)> = Vec::new();
        for event in Parser::new_from_str(text) {
            let (event, span) = event.map_err(|error| error.to_string())?;
            let line = span.start.line();

            let (anchor, node) = match event {
                Event::Scalar(text, style, anchor, tag) => {
                    let tag =
                        tag.map(|tag| tag.suffix_in_namespace("tag:yaml.org,2002:").unwrap_or_default().into_owned());
                    let is_plain = style == ScalarStyle::Plain;
                    (anchor, Self::new(line, Content::Scalar { text: text.into_owned(), is_plain, tag }))
                }
                Event::Alias(anchor) => {
                    let node = anchors.get(&anchor).cloned();
                    (0, node.ok_or_else(|| format!("line {line}: an anchor contains an alias of itself"))?)
                }
                Event::SequenceStart(_, anchor, _) | Event::MappingStart(_, anchor, _) => {
                    open_collections.push((line, anchor, Vec::new()));
                    continue;
                }
                Event::SequenceEnd => {
                    let (line, anchor, items) = open_collections.pop().unwrap_or_default();
                    (anchor, Self::new(line, Content::List(items)))
                }
                Event::MappingEnd => {
                    let (line, anchor, items) = open_collections.pop().unwrap_or_default();
                    // A mapping's children alternate between keys and values.
                    let pairs = items.as_chunks().0.iter().map(|[key, value]| (key.clone(), value.clone()));
                    (anchor, Self::new(line, Content::Mapping(pairs.collect())))
                }
                _ => continue,
            };

            // Save the node for later aliases. The ID 0 means that it has no anchor.
            if anchor > 0 {
                anchors.insert(anchor, node.clone());
            }

            // A finished node belongs to the innermost open collection. If there is none, it is the root.
            match open_collections.last_mut() {
                Some((_, _, items)) => items.push(node),
                None => return Ok(node),
            }
        }

        Ok(Self::new(1, Content::Scalar { text: String::new(), is_plain: true, tag: None }))
    }

    fn new(line: usize, content: Content) -> Self {
        Self { line, content: Rc::new(content) }
    }

    /// Looks up a field as [`super::parse`] does: a mapping's own keys take precedence over merged ones.
    pub(crate) fn get(&self, name: &str) -> Option<&Self> {
        let own = self.entries().iter().find(|(key, _)| key.text() == Some(name)).map(|(_, value)| value);
        own.or_else(|| self.merged().find_map(|source| source.get(name)))
    }

    /// The items of a list; empty for any other node.
    pub(crate) fn items(&self) -> &[Self] {
        if let Content::List(items) = &*self.content { items } else { &[] }
    }

    /// The line of the first item that is itself a list or mapping.
    pub(crate) fn line_of_nested_item(&self) -> Option<usize> {
        self.items().iter().find(|item| item.text().is_none()).map(|item| item.line)
    }

    /// Converts to the JSON that kubectl and helm would read. Adds a warning where the author probably meant something
    /// else.
    pub(crate) fn to_json(&self, warnings: &mut Vec<String>) -> Result<Value, String> {
        match &*self.content {
            Content::Scalar { .. } => self.scalar()?.into_value().map_err(|problem| self.at(&problem)),
            Content::List(items) => items.iter().map(|item| item.to_json(warnings)).collect(),
            Content::Mapping(_) => self.to_map(warnings).map(Value::Object),
        }
    }

    /// Converts a YAML mapping to a JSON object, and expands `<<` merge keys as kubectl and helm do.
    ///
    /// Adds a warning where the result may surprise: a merge changes a key written before it, or an unquoted key is
    /// read as something else, such as `yes` as `true`.
    fn to_map(&self, warnings: &mut Vec<String>) -> Result<Map<String, Value>, String> {
        // The value of a `<<` key is passed here unchecked.
        let Content::Mapping(entries) = &*self.content else { return Err(self.at(INVALID_MERGE)) };

        let mut map = Map::new();
        for (key, value) in entries {
            if key.is_merge_key() {
                let mut merged = Map::new();
                // In reverse, so that the first source wins.
                for source in value.merge_sources().into_iter().rev() {
                    merged.extend(source.to_map(warnings)?);
                }

                let overridden =
                    merged.keys().filter(|name| map.get(*name).is_some_and(|earlier| *earlier != merged[*name]));
                for name in overridden {
                    let problem =
                        format!("`<<` overrides the earlier key `{name}`, as in kubectl and helm; put `<<` first");
                    warnings.push(key.at(&problem));
                }

                map.extend(merged);
                continue;
            }

            let name = key.scalar()?.into_key().map_err(|problem| key.at(&problem))?;
            if let Some(text) = key.text().filter(|text| *text != name) {
                warnings.push(key.at(&format!("the key `{text}` means `{name}`, as in kubectl and helm; quote it")));
            }
            map.insert(name, value.to_json(warnings)?);
        }

        Ok(map)
    }

    /// Converts to JSON for typed fields. A number that would lose its spelling, such as the account ID `012345678901`,
    /// becomes text, from which a numeric field can still parse it.
    pub(crate) fn to_settings(&self) -> Result<Value, String> {
        match &*self.content {
            Content::Scalar { text, .. } => Ok(match self.scalar()?.into_value() {
                Ok(Value::Number(number)) if number.to_string() == *text => number.into(),
                Ok(Value::Number(_)) | Err(_) => text.as_str().into(),
                Ok(other) => other,
            }),
            Content::List(items) => items.iter().map(Self::to_settings).collect(),
            Content::Mapping(entries) => {
                let mut map = Map::new();
                for (key, value) in entries.iter().filter(|(key, _)| !key.is_merge_key()) {
                    map.insert(key.key_text()?.into(), value.to_settings()?);
                }
                for source in self.merged() {
                    let Value::Object(fields) = source.to_settings()? else { return Err(source.at(INVALID_MERGE)) };
                    for (name, value) in fields {
                        map.entry(name).or_insert(value);
                    }
                }
                Ok(map.into())
            }
        }
    }

    fn entries(&self) -> &[(Self, Self)] {
        if let Content::Mapping(entries) = &*self.content { entries } else { &[] }
    }

    /// The mappings that this one merges, in order of precedence.
    fn merged(&self) -> impl Iterator<Item = &Self> {
        self.entries().iter().filter(|(key, _)| key.is_merge_key()).flat_map(|(_, value)| value.merge_sources())
    }

    /// Flattens the value of a `<<` key. kubectl rejects null and nested lists here; they are accepted for
    /// compatibility with earlier releases.
    fn merge_sources(&self) -> Vec<&Self> {
        match &*self.content {
            Content::List(items) => items.iter().flat_map(Self::merge_sources).collect(),
            _ if self.scalar() == Ok(Scalar::Null) => Vec::new(),
            _ => vec![self],
        }
    }

    fn is_merge_key(&self) -> bool {
        let Content::Scalar { text, is_plain, tag } = &*self.content else { return false };
        text == "<<" && tag.as_ref().map_or(*is_plain, |tag| tag == "merge")
    }

    fn text(&self) -> Option<&str> {
        if let Content::Scalar { text, .. } = &*self.content { Some(text) } else { None }
    }

    fn key_text(&self) -> Result<&str, String> {
        self.text().ok_or_else(|| self.at("a key cannot be a list or mapping; quote a value that starts with `{{`"))
    }

    fn scalar(&self) -> Result<Scalar, String> {
        let (is_plain, tag) = match &*self.content {
            Content::Scalar { is_plain, tag, .. } => (*is_plain, tag.as_deref()),
            _ => (false, None),
        };
        Scalar::resolve(self.key_text()?, is_plain, tag).map_err(|problem| self.at(&problem))
    }

    fn at(&self, problem: &str) -> String {
        format!("line {}: {problem}", self.line)
    }
}
