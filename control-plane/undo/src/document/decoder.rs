//! Converts protobuf to the JSON that Kubernetes' Go types produce.

use super::cbor;
use super::schema::{self, Field, Shape};
use crate::protobuf::Message;
use anyhow::{Result, ensure};
use base64ct::{Base64, Encoding as _};
use jiff::Timestamp;
use prost::encoding::{WireType, decode_key};
use serde_json::{Map, Value};

/// Some messages are recursive, so a corrupt value could overflow the stack.
const MAX_DEPTH: usize = 64;
const MALFORMED: &str = "its protobuf encoding is malformed";

#[derive(Default)]
pub(super) struct Decoder {
    pub(super) saw_unknown_field: bool,
    depth: usize,
}

impl Decoder {
    /// Decodes `body` as the kind that the envelope names. The result and its `metadata` are objects.
    pub(super) fn object(&mut self, envelope: Message<'_>, body: Message<'_>) -> Result<Value> {
        ensure!(envelope.is_well_formed() && body.has(1), "{MALFORMED}");

        let api_version = envelope.get(1).get(1).text();
        let kind = envelope.get(1).get(2).text();
        let fields = schema::kind(&api_version, &kind).unwrap_or(schema::ANY_KIND);

        let mut document = Value::Object(self.message(fields, body)?);
        ensure!(document["metadata"].is_object(), "{MALFORMED}");

        document["apiVersion"] = api_version.into();
        document["kind"] = kind.into();
        Ok(document)
    }

    fn message(&mut self, fields: &[Field], message: Message<'_>) -> Result<Map<String, Value>> {
        ensure!(message.is_well_formed() && self.depth < MAX_DEPTH, "{MALFORMED}");

        let nullable = fields.iter().filter(|field| field.is_null_if_absent);
        let mut object: Map<String, Value> = nullable.map(|field| (field.name.to_owned(), Value::Null)).collect();

        self.depth += 1;
        for (number, content, encoded) in message.fields() {
            if let Some(field) = fields.iter().find(|field| field.number == number) {
                self.add_field(&mut object, field, content)?;
            } else {
                // It may be repeated, so it becomes a list.
                self.saw_unknown_field = true;
                push(&mut object, &format!("#{number}"), unknown(content, encoded));
            }
        }
        self.depth -= 1;

        Ok(object)
    }

    fn add_field(&mut self, object: &mut Map<String, Value>, field: &Field, content: Message<'_>) -> Result<()> {
        match field.shape {
            Shape::Single => {
                let value = self.value(field.element, content)?;
                let is_zero = value.is_null() || value == "" || value == 0 || value.as_bool() == Some(false);
                if !(field.omits_zero && is_zero) {
                    object.insert(field.name.to_owned(), value);
                }
            }
            Shape::Inline => {
                for (name, value) in self.message(schema::message(field.element).unwrap_or_default(), content)? {
                    // The outer message may have an unknown field with the same number.
                    let name = if name.starts_with('#') { format!("#{}{name}", field.number) } else { name };
                    object.insert(name, value);
                }
            }
            Shape::List => push(object, field.name, self.value(field.element, content)?),
            Shape::Map => {
                let map = object.entry(field.name).or_insert(Value::Null);
                map[content.get(1).text()] = self.value(field.element, content.get(2))?;
            }
        }
        Ok(())
    }

    fn value(&mut self, element: &str, content: Message<'_>) -> Result<Value> {
        Ok(match element {
            "string" => content.text().into(),
            "bool" => (content.integer() != 0).into(),
            "int" => content.integer().cast_signed().into(),
            "bytes" => Base64::encode_string(content.0).into(),
            "strings" => content.all(1).map(Message::text).collect(),
            "quantity" => content.get(1).text().into(),
            "intstr" if content.get(1).integer() == 0 => content.get(2).integer().cast_signed().into(),
            "intstr" => content.get(3).text().into(),
            "time" => time(content, 0),
            "microtime" => time(content, 6),
            "raw" => embedded(content.get(1).0),
            name => self.message(schema::message(name).unwrap_or_default(), content)?.into(),
        })
    }
}

fn push(object: &mut Map<String, Value>, name: &str, item: Value) {
    match object.entry(name).or_insert(Value::Null) {
        Value::Array(list) => list.push(item),
        absent => *absent = Value::Array(vec![item]),
    }
}

fn time(content: Message<'_>, digits: usize) -> Value {
    if content.0.is_empty() {
        return Value::Null;
    }

    let seconds = content.get(1).integer().cast_signed();
    let nanoseconds = i32::try_from(content.get(2).integer()).unwrap_or_default();
    match Timestamp::new(seconds, nanoseconds) {
        Ok(time) => format!("{time:.digits$}").into(),
        Err(_) => seconds.into(),
    }
}

/// Decodes the content of a `RawExtension` or `FieldsV1`.
fn embedded(raw: &[u8]) -> Value {
    let value = match raw.strip_prefix(cbor::MAGIC) {
        Some(item) => cbor::decode(item),
        None if raw.is_empty() => Some(Value::Null),
        None => serde_json::from_slice(raw).ok(),
    };
    value.unwrap_or_else(|| Base64::encode_string(raw).into())
}

/// Shows a field of unknown type as a number, or as text with its other bytes escaped.
fn unknown(content: Message<'_>, mut encoded: &[u8]) -> Value {
    match decode_key(&mut encoded) {
        Ok((_, WireType::Varint)) => content.integer().cast_signed().into(),
        _ => content.0.escape_ascii().to_string().into(),
    }
}
