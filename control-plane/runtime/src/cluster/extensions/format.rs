//! Reads and writes [`Extensions`] as if they were fields of [`Cluster`].
//!
//! `#[serde(flatten)]` cannot read them: it buffers the mapping, which loses line numbers, spelling suggestions and the
//! spelling of scalars. The inherent `Cluster::serialize` and `Cluster::deserialize` are the derived code, which covers
//! only the released fields.

use super::Extensions;
use crate::cluster::{Cluster, Components};
use schemars::JsonSchema;
use serde::de::value::StrDeserializer;
use serde::de::{DeserializeSeed, Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::sync::OnceLock;

/// What `Cluster::components` contributes to the JSON Schema of a cluster.
#[derive(Serialize, JsonSchema)]
pub(in crate::cluster) struct Schema {
    /// Extra flags, feature gates and files for the Kubernetes components, etcd and e2d.
    #[serde(default, skip_serializing_if = "Components::is_default")]
    components: Components,
    #[serde(flatten)]
    extensions: Extensions,
}

impl Serialize for Cluster {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct Flat<'a> {
            #[serde(flatten, serialize_with = "Cluster::serialize")]
            released: &'a Cluster,
            #[serde(flatten)]
            extensions: &'a Extensions,
        }

        Flat { released: self, extensions: self.extensions() }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Cluster {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct("Cluster", &[], ClusterVisitor)
    }
}

struct ClusterVisitor;

impl<'de> Visitor<'de> for ClusterVisitor {
    type Value = Cluster;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("struct Cluster")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Cluster, A::Error> {
        let mut splitter = Splitter { map, known: &[], extensions: Extensions::default() };
        let mut cluster = Cluster::deserialize(&mut splitter)?;

        cluster.components.extensions = splitter.extensions;
        Ok(cluster)
    }
}

/// Keeps the extensions of a cluster's mapping, and passes its other entries to the derived code.
struct Splitter<A> {
    map: A,
    known: &'static [&'static str],
    extensions: Extensions,
}

impl<'de, A: MapAccess<'de>> Deserializer<'de> for &mut Splitter<A> {
    type Error = A::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        released: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        static KNOWN: OnceLock<Vec<&str>> = OnceLock::new();

        self.known = KNOWN.get_or_init(|| [released, Extensions::FIELDS].concat());
        visitor.visit_map(self)
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, A::Error> {
        visitor.visit_map(self)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Splitter<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(name) = self.map.next_key_seed(FieldName(self.known))? {
            if !Extensions::FIELDS.contains(&name) {
                return seed.deserialize(StrDeserializer::new(name)).map(Some);
            }
            self.extensions.read_field(name, &mut self.map)?;
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// Accepts one of these names. It fails while the parser is at the key, so that the error has the key's line.
struct FieldName(&'static [&'static str]);

impl<'de> DeserializeSeed<'de> for FieldName {
    type Value = &'static str;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<&'static str, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for FieldName {
    type Value = &'static str;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("field identifier")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<&'static str, E> {
        self.0.iter().copied().find(|known| *known == name).ok_or_else(|| E::unknown_field(name, self.0))
    }
}
