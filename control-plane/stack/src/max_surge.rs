//! How many extra workers a roll may add to a node group. The setting is not part of any template.

use serde::de::{Error, Unexpected, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::str::FromStr;

const EXPECTED: &str = "a number of workers from 1 to 65535, or a percentage from 1% to 100%";

/// A number of workers, or a percentage of a node group's size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MaxSurge {
    value: u16,
    is_percentage: bool,
}

impl MaxSurge {
    /// Returns the limit for a group of this size. A percentage is rounded up, to at least one worker.
    #[must_use]
    pub fn of(self, size: usize) -> usize {
        let value = usize::from(self.value);
        if self.is_percentage { (size * value).div_ceil(100).max(1) } else { value }
    }
}

impl FromStr for MaxSurge {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let percentage = text.trim().strip_suffix('%');
        let is_percentage = percentage.is_some();
        let highest = if is_percentage { 100 } else { u16::MAX };

        match percentage.unwrap_or(text).trim().parse() {
            Ok(value) if (1..=highest).contains(&value) => Ok(Self { value, is_percentage }),
            _ => Err(format!("expected {EXPECTED}")),
        }
    }
}

impl Serialize for MaxSurge {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.is_percentage {
            serializer.serialize_str(&format!("{}%", self.value))
        } else {
            serializer.serialize_u16(self.value)
        }
    }
}

impl<'de> Deserialize<'de> for MaxSurge {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(NumberOrText)
    }
}

struct NumberOrText;

impl Visitor<'_> for NumberOrText {
    type Value = MaxSurge;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(EXPECTED)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<MaxSurge, E> {
        text.parse().map_err(|_| E::invalid_value(Unexpected::Str(text), &self))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<MaxSurge, E> {
        self.visit_str(&number.to_string())
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<MaxSurge, E> {
        self.visit_str(&number.to_string())
    }
}
