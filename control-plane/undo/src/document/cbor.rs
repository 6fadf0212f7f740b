//! Converts between JSON and Kubernetes' CBOR, which encodes strings and field names as byte strings.

use base64ct::{Base64, Encoding as _};
use ciborium::Value as Cbor;
use serde_json::Value;

/// The "self-described CBOR" tag, which starts each stored object.
pub(crate) const MAGIC: &[u8] = b"\xd9\xd9\xf7";
/// Marks a byte string as binary data, which is base64 in JSON.
const BASE64_TAG: u64 = 22;

/// Decodes what follows `MAGIC`.
pub(super) fn decode(item: &[u8]) -> Option<Value> {
    to_json(ciborium::from_reader(item).ok()?)
}

pub(super) fn encode(document: &Value) -> Vec<u8> {
    let mut encoded = MAGIC.to_vec();
    // Writing a value to a vector cannot fail.
    let _ = ciborium::into_writer(&from_json(document), &mut encoded);
    encoded
}

fn to_json(item: Cbor) -> Option<Value> {
    Some(match item {
        Cbor::Null => Value::Null,
        Cbor::Bool(flag) => flag.into(),
        Cbor::Integer(number) => i64::try_from(number).ok()?.into(),
        // Go prints a whole float as an integer.
        Cbor::Float(number) => match number.to_string().parse::<i64>() {
            Ok(whole) => whole.into(),
            Err(_) => number.into(),
        },
        Cbor::Text(text) => text.into(),
        Cbor::Bytes(text) => String::from_utf8_lossy(&text).into(),
        Cbor::Tag(BASE64_TAG, data) => Base64::encode_string(data.as_bytes()?).into(),
        Cbor::Tag(_, content) => to_json(*content)?,
        Cbor::Array(list) => list.into_iter().map(to_json).collect::<Option<Value>>()?,
        Cbor::Map(fields) => fields
            .into_iter()
            .map(|(key, value)| Some((to_json(key)?.as_str()?.to_owned(), to_json(value)?)))
            .collect::<Option<Value>>()?,
        _ => return None,
    })
}

/// Binary data stays base64, which is how the API server reads a byte string without `BASE64_TAG` into a binary field.
fn from_json(value: &Value) -> Cbor {
    let string = |text: &str| Cbor::Bytes(text.into());
    match value {
        Value::Null => Cbor::Null,
        Value::Bool(flag) => Cbor::Bool(*flag),
        Value::Number(number) => match number.as_i64() {
            Some(whole) => Cbor::Integer(whole.into()),
            None => Cbor::Float(number.as_f64().unwrap_or_default()),
        },
        Value::String(text) => string(text),
        Value::Array(list) => Cbor::Array(list.iter().map(from_json).collect()),
        Value::Object(fields) => Cbor::Map(fields.iter().map(|(key, value)| (string(key), from_json(value))).collect()),
    }
}
