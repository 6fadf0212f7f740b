//! The namespaces that Traefik watches.

use crate::error::Result;
use crate::{Features, syntax};
use std::collections::BTreeSet;

/// Holds the route of `/ping`. Traefik can read the Secrets of every namespace that it watches, and this one has none.
pub(super) const PING_NAMESPACE: &str = "kube-public";

/// Empty if Traefik watches all namespaces.
pub(super) fn namespaces(features: &Features) -> Result<BTreeSet<&str>> {
    let (field, mut names) = ("ingress_namespaces", BTreeSet::new());
    for name in &features.ingress_namespaces {
        let expected = "allowed, because every worker could then read its Secrets";
        syntax::require(name != "kube-system", field, name, expected)?;
        names.extend([syntax::label(field, name)?, PING_NAMESPACE]);
    }
    Ok(names)
}
