//! Reads a few metadata fields without building a document, because a scan does so for every value in the history.

use crate::document::cbor;
use crate::protobuf::{self, Message, meta};
use serde::de::{self, IgnoredAny, Visitor};
use serde::{Deserialize, Deserializer};
use std::fmt;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) uid: String,
    /// The UIDs of its owners.
    pub(crate) owners: Vec<String>,
    pub(crate) is_terminating: bool,
    /// Whether it is Helm's record of a release whose uninstall has begun.
    pub(crate) is_uninstalling: bool,
    /// The service account of a token Secret.
    pub(crate) service_account_uid: Option<String>,
}

impl Header {
    /// Returns `None` unless the decrypted value is an object with a UID.
    pub(crate) fn read(plain: &[u8]) -> Option<Self> {
        let header = if let Some(envelope) = protobuf::envelope(plain) {
            Self::from_protobuf(envelope.get(2).get(1))
        } else if let Some(item) = plain.strip_prefix(cbor::MAGIC) {
            Self::from_document(ciborium::from_reader(item).ok()?)
        } else {
            Self::from_document(serde_json::from_slice(plain).ok()?)
        };

        if header.uid.is_empty() { None } else { Some(header) }
    }

    fn from_protobuf(metadata: Message<'_>) -> Self {
        let label = |key: &str| metadata.entry(meta::LABELS, key).unwrap_or_default().0;
        let service_account = metadata.entry(meta::ANNOTATIONS, "kubernetes.io/service-account.uid");

        Self {
            uid: metadata.get(meta::UID).text(),
            owners: metadata.all(meta::OWNERS).map(|owner| owner.get(meta::OWNER_UID).text()).collect(),
            is_terminating: metadata.has(meta::DELETION_TIMESTAMP),
            is_uninstalling: is_uninstalling(label("owner"), label("status")),
            service_account_uid: service_account.map(Message::text),
        }
    }

    fn from_document(document: Document) -> Self {
        let metadata = document.metadata;
        let labels = metadata.labels.unwrap_or_default();
        let service_account = metadata.annotations.and_then(|annotations| annotations.service_account_uid);

        Self {
            uid: metadata.uid.0,
            owners: metadata.owner_references.into_iter().flatten().map(|owner| owner.uid.0).collect(),
            is_terminating: metadata.deletion_timestamp.is_some(),
            is_uninstalling: is_uninstalling(labels.owner.0.as_bytes(), labels.status.0.as_bytes()),
            service_account_uid: service_account.map(|uid| uid.0),
        }
    }
}

fn is_uninstalling(owner_label: &[u8], status_label: &[u8]) -> bool {
    owner_label == b"helm" && matches!(status_label, b"uninstalling" | b"uninstalled")
}

#[derive(Deserialize)]
struct Document {
    metadata: Metadata,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Metadata {
    uid: Text,
    owner_references: Option<Vec<Owner>>,
    deletion_timestamp: Option<IgnoredAny>,
    labels: Option<Labels>,
    annotations: Option<Annotations>,
}

#[derive(Deserialize)]
struct Owner {
    uid: Text,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Labels {
    owner: Text,
    status: Text,
}

#[derive(Deserialize)]
struct Annotations {
    #[serde(rename = "kubernetes.io/service-account.uid")]
    service_account_uid: Option<Text>,
}

/// A string that may be encoded as a CBOR byte string.
#[derive(Default)]
struct Text(String);

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TextVisitor).map(Self)
    }
}

struct TextVisitor;

impl Visitor<'_> for TextVisitor {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<String, E> {
        Ok(text.to_owned())
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<String, E> {
        Ok(String::from_utf8_lossy(bytes).into_owned())
    }
}
