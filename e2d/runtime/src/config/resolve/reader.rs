//! Reads keys and collects their errors.
//!
//! A method that fails has recorded at least one error. Callers continue, so that all errors are reported at once.

use crate::config::error::{ConfigError, InvalidConfigError, Origin, ValueError};
use crate::config::file::Entry;
use crate::config::key::{Decl, Default, Key, Shape};
use crate::config::raw::{RawConfig, RawValues};
use camino::Utf8PathBuf;

/// Marks a failure whose errors are already recorded in the `Reader`.
pub(super) struct Reported;

pub(super) type Read<T> = Result<T, Reported>;

pub(super) struct Reader<'a> {
    given: &'a RawConfig,
    entries: Vec<Entry>,
    problems: Vec<ConfigError>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(given: &'a RawConfig) -> Result<Self, InvalidConfigError> {
        let (entries, problems) = given.entries()?;
        Ok(Self { given, entries, problems })
    }

    /// Returns the value, unless any error was recorded.
    pub(super) fn finish<T>(self, value: Read<T>) -> Result<T, InvalidConfigError> {
        match value {
            Ok(value) if self.problems.is_empty() => Ok(value),
            _ => Err(InvalidConfigError { problems: self.problems }),
        }
    }

    /// Returns a key's value, or else its fixed default.
    pub(super) fn one<T>(&mut self, key: &'static Key<T>) -> Read<(T, Origin)> {
        let raw = match (self.raw_values(&key.decl)?, key.decl.default) {
            (Some(raw), _) => raw,
            (None, Default::Text(text)) => vec![(text.to_owned(), Origin::Default)],
            (None, Default::Found(_) | Default::None) => Vec::new(),
        };
        self.parse_values(key, raw)?.into_iter().next().ok_or(Reported)
    }

    /// Returns a key's value, if it is set.
    pub(super) fn optional<T>(&mut self, key: &'static Key<T>) -> Read<Option<(T, Origin)>> {
        match self.raw_values(&key.decl)? {
            Some(raw) => self.parse_values(key, raw).map(|values| values.into_iter().next()),
            None => Ok(None),
        }
    }

    /// Returns a list key's values; empty if it is not set.
    pub(super) fn many<T>(&mut self, key: &'static Key<T>) -> Read<Vec<(T, Origin)>> {
        match self.raw_values(&key.decl)? {
            Some(raw) => self.parse_values(key, raw),
            None => Ok(Vec::new()),
        }
    }

    pub(super) fn path(&mut self, key: &'static Key<Utf8PathBuf>) -> Read<Option<Utf8PathBuf>> {
        self.optional(key).map(|value| value.map(|(path, _)| path))
    }

    /// Fails if the key is set, because it contradicts another one.
    pub(super) fn reject(&mut self, key: &'static Decl, reason: &str, hint: &str) -> Read<()> {
        match self.raw_values(key)?.into_iter().flatten().next() {
            Some((text, origin)) => self.fail(ConfigError::of(key, origin, &text, ValueError::with_hint(reason, hint))),
            None => Ok(()),
        }
    }

    fn raw_values(&mut self, key: &'static Decl) -> Read<Option<RawValues>> {
        match self.given.raw_values(key, &self.entries) {
            Ok(raw) => Ok(raw),
            Err(problem) => self.fail(problem),
        }
    }

    fn parse_values<T>(&mut self, key: &'static Key<T>, raw: RawValues) -> Read<Vec<(T, Origin)>> {
        let mut values = Vec::new();
        for (text, origin) in raw {
            match (key.parse)(&text) {
                Ok(value) => values.push((value, origin)),
                Err(fault) => {
                    let fault = missing_commas(key, &text).unwrap_or(fault);
                    return self.fail(ConfigError::of(&key.decl, origin, &text, fault));
                }
            }
        }
        Ok(values)
    }

    pub(super) fn fail<T>(&mut self, problem: ConfigError) -> Read<T> {
        self.problems.push(problem);
        Err(Reported)
    }
}

/// Recognizes valid items that a shell's habit has separated by spaces.
fn missing_commas<T>(key: &Key<T>, text: &str) -> Option<ValueError> {
    let items: Vec<&str> = text.split_whitespace().collect();
    let has_valid_items = items.len() > 1 && items.iter().all(|item| (key.parse)(item).is_ok());

    (matches!(key.decl.shape, Shape::Commas) && has_valid_items)
        .then(|| ValueError::with_hint("the items are separated by spaces", "separate them with commas"))
}
