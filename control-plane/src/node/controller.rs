//! The desired state of a controller: certificates, files and components.

pub use control_plane_runtime::node::controller::{
    AwsResources, CONFIG_DIR, Controller, SecretReadError, SharedSecrets,
};
