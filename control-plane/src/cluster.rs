//! The cluster file: the YAML description of an environment's control planes.

pub use control_plane_runtime::cluster::{
    BackupReplica, CgroupDriver, Cluster, ClusterFile, CniProvider, Components, FileError, HelmChart, Keys,
    LoadBalancer, NodeGroup, OidcProvider, PeerDomain, PodSecurity, Problem, Secret, SshUser, page, read,
};

/// The identity of a machine.
pub mod machine {
    pub use control_plane_runtime::cluster::machine::{Instance, Machine};
}
