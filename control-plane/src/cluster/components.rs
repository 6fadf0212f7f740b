//! The only opaque field of the released `Cluster`, which carries every setting that the other fields cannot hold.

use control_plane_runtime::cluster as internal;
use serde_json::{Map, Value, json};
use std::fmt;
use std::sync::LazyLock;

pub(super) static DEFAULT_CLUSTER: LazyLock<internal::Cluster> = LazyLock::new(|| {
    // Only `service_cidr` is required. Every test that reads a cluster file runs this.
    serde_json::from_value(json!({"service_cidr": "0.0.0.0/0"})).unwrap_or_else(|_| unreachable!())
});

/// Settings for each component. See `docs/kubernetes/components.md`.
#[derive(Clone)]
#[non_exhaustive]
pub struct Components {
    /// Holds `components`, and the fields that the released `Cluster` lacks. The others are as in [`DEFAULT_CLUSTER`].
    pub(super) rest: Box<internal::Cluster>,
}

impl Components {
    /// Whether nothing is customized.
    #[must_use]
    pub fn is_default(&self) -> bool {
        self.rest.components.is_default()
    }

    /// Returns only the settings that a worker uses, so that changing the others does not replace workers.
    #[must_use]
    pub fn for_workers(&self) -> Self {
        let mut rest = self.rest.clone();
        rest.components = rest.components.for_workers();
        Self { rest }
    }

    /// Returns the carried fields that differ from their defaults, by name.
    fn settings(&self) -> Map<String, Value> {
        let default = json!(*DEFAULT_CLUSTER);
        let Value::Object(mut settings) = json!(self.rest) else { return Map::new() };

        settings.retain(|name, value| default.get(name) != Some(value));
        settings
    }
}

impl Default for Components {
    fn default() -> Self {
        Self { rest: Box::new(DEFAULT_CLUSTER.clone()) }
    }
}

impl PartialEq for Components {
    fn eq(&self, other: &Self) -> bool {
        self.settings() == other.settings()
    }
}

impl Eq for Components {}

impl fmt::Debug for Components {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Components").field(&self.settings()).finish()
    }
}
