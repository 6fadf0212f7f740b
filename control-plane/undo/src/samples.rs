//! Values that a real API server stored in etcd, for known-answer tests. The scripts in `samples/` record them.

use super::Name;
use super::encryption::Keyring;
use super::object::Object;
use super::protobuf::{MAGIC, Message};
use base64ct::{Base64, Encoding as _};
use serde_json::Value;

fn encoded(sample: &str) -> &'static str {
    let mut lines = include_str!("samples/stored.txt").lines().chain(include_str!("samples/formats.txt").lines());
    lines.find_map(|line| line.strip_prefix(sample)?.strip_prefix(' ')).unwrap()
}

pub(crate) fn stored(sample: &str) -> Vec<u8> {
    Base64::decode_vec(encoded(sample)).unwrap()
}

pub(crate) fn parsed(sample: &str) -> Value {
    super::document::parse(&stored(sample)).unwrap()
}

pub(crate) fn keyring() -> Keyring {
    Keyring::parse(&format!("key1 {}\n", encoded("key1")))
}

pub(crate) fn decoded(resource: &str, sample: &str) -> Object {
    let object = Object::decode(&Name::global(resource, sample), 1, &stored(sample), &keyring());
    assert_eq!(object.problem, None);
    object
}

/// Returns the object inside a stored value's envelope.
pub(crate) fn body(stored: &[u8]) -> Message<'_> {
    Message(stored.strip_prefix(MAGIC).unwrap()).get(2)
}
