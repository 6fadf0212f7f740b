//! The JSON reader.

use super::expected;
use e2d_terminal::stray;
use serde::de::{self, DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt;

/// Parses a document in which no object repeats a key.
pub fn parse(text: &str) -> Result<Value, String> {
    let parsed = serde_json::from_str(text).and_then(|UniqueKeys| serde_json::from_str(text));
    parsed.map_err(|error| {
        let line = text.lines().nth(error.line().saturating_sub(1)).unwrap_or_default();
        let rest = line.get(error.column().saturating_sub(1)..).unwrap_or_default();
        let advice = match rest.chars().next() {
            _ if text.trim().is_empty() => return "the file is empty".into(),
            _ if error.is_eof() => return "the file ends inside a string, list or object".into(),
            Some('/' | '#') => "; JSON has no comments",
            Some('\'') => "; JSON needs double quotes",
            _ => "",
        };
        match stray::in_source_line(line) {
            Some(problem) => format!("{error}; that line {problem}"),
            None => format!("{error}{advice}"),
        }
    })
}

/// Converts a parsed document to a type. An error starts with the path of the value.
pub fn convert<T: DeserializeOwned>(document: Value) -> Result<T, String> {
    serde_path_to_error::deserialize(document).map_err(|error| {
        let message = error.inner().to_string();
        let wanted = message.rsplit_once(", expected ").filter(|_| message.starts_with("invalid "));
        let problem = wanted.map_or_else(|| message.clone(), |(_, what)| expected(what));
        if error.path().iter().len() == 0 { problem } else { format!("{}: {problem}", error.path()) }
    })
}

/// Any JSON value without a repeated key. [`Value`] would silently keep the last one.
struct UniqueKeys;

impl<'de> Deserialize<'de> for UniqueKeys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self)
    }
}

impl<'de> Visitor<'de> for UniqueKeys {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self, A::Error> {
        let mut keys = BTreeSet::new();
        while let Some(key) = map.next_key::<String>()? {
            if let Some(key) = keys.replace(key) {
                return Err(de::Error::custom(format!("`{key}` is set twice")));
            }
            map.next_value::<Self>()?;
        }
        Ok(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self, A::Error> {
        while items.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_str<E>(self, _: &str) -> Result<Self, E> {
        Ok(self)
    }
}
