//! Reads and writes RBAC objects and Node labels through the local API server.

pub use control_plane_runtime::node::registration::{RBAC_MANIFESTS, RegistrationError, Update};

use crate::node::controller::Controller;
use camino::Utf8Path;
use control_plane_runtime::node::registration as internal;
use jiff::Timestamp;

/// An admin client of the local API server.
pub struct Registrar(pub(crate) internal::Registrar);

impl Registrar {
    /// Creates a client from the CA under `root`.
    pub async fn new(controller: &Controller, root: &Utf8Path, now: Timestamp) -> Result<Self, RegistrationError> {
        internal::Registrar::new(&controller.to_internal(), root, now).await.map(Self)
    }
}
