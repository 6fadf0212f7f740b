//! Prints any number of rows as they are produced, as a table or as one JSON object.

use crate::exit::Failure;
use crate::output::{Format, print};
use base64ct::{Base64, Encoding as _};
use e2d_backup::database::Change;
use e2d_history::key::escape;
use serde_json::{Value, json};
use std::fmt::Write as _;

const BUFFER_BYTES: usize = 64 << 10;

/// The JSON form has one row per line, so that a program can also read it as a stream. It is left unterminated if the
/// command fails midway.
pub(super) struct Rows {
    format: Format,
    buffer: String,
    is_empty: bool,
    failure: Option<Failure>,
}

impl Rows {
    /// `field` is the name of the JSON array, and `heading` the table's first line.
    pub(super) fn new(format: Format, field: &str, heading: &str) -> Self {
        let buffer = if format == Format::Json { format!("{{\"{field}\":[") } else { format!("{heading}\n") };
        Self { format, buffer, is_empty: true, failure: None }
    }

    pub(super) fn push(&mut self, line: impl FnOnce() -> String, object: impl FnOnce() -> Value) {
        let _ = match self.format {
            Format::Table => writeln!(self.buffer, "{}", line()),
            Format::Json => write!(self.buffer, "{}\n{}", if self.is_empty { "" } else { "," }, object()),
        };
        self.is_empty = false;
        if self.buffer.len() >= BUFFER_BYTES {
            self.flush();
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.is_empty
    }

    /// Prints the rows so far. [`Self::finish`] reports a failure.
    pub(super) fn flush(&mut self) {
        if !self.is_empty {
            self.failure = self.failure.take().or_else(|| print(&self.buffer).err());
            self.buffer.clear();
        }
    }

    /// `fields` are the other fields of the JSON object. A table without rows prints nothing.
    pub(super) fn finish(mut self, fields: &Value) -> Result<(), Failure> {
        if self.format == Format::Json {
            let _ = writeln!(self.buffer, "\n],{}", &fields.to_string()[1..]);
            self.is_empty = false;
        }
        self.flush();
        self.failure.map_or(Ok(()), Err)
    }
}

/// Adds a key to a JSON object, both as printable text and as exact bytes.
pub(super) fn with_key(mut object: Value, key: &[u8]) -> Value {
    object["key"] = escape(key).into();
    object["key_base64"] = Base64::encode_string(key).into();
    object
}

/// Describes a put with etcd's field names.
pub(super) fn put_json(put: &Change, value: Option<&[u8]>) -> Value {
    let mut object = json!({
        "create_revision": put.create_revision,
        "mod_revision": put.revision,
        "version": put.version,
        "lease": lease(put.lease),
        "value_bytes": put.value_bytes,
    });
    if let Some(value) = value {
        object["value_base64"] = Base64::encode_string(value).into();
    }
    object
}

/// Formats a lease ID as etcdctl accepts it.
pub(super) fn lease(id: i64) -> Option<String> {
    (id != 0).then(|| format!("{id:016x}"))
}

/// Formats the last column of a table, with the value on a line of its own.
pub(super) fn key_and_value(key: &[u8], value: Option<&[u8]>) -> String {
    value.map_or_else(|| escape(key), |value| format!("{}\n    {}", escape(key), escape(value)))
}
