//! Reads and writes RBAC objects and Node labels through the local API server.

pub use control_plane_runtime::node::registration::{RBAC_MANIFESTS, Registrar, RegistrationError, Update};
