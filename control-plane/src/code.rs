//! Stable reason codes for every wait and failure. `docs/troubleshooting.md` says what to do about each.

use std::fmt;

/// A reason code. Scripts may match on the names, so they never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Code {
    /// The cluster file cannot be read or parsed, or has invalid values.
    InvalidClusterFile,
    /// The cluster file has several clusters, or none with the requested name.
    ClusterNotSelected,
    /// The machine file cannot be read or parsed.
    InvalidMachineFile,
    /// There is no machine file, and EC2 instance metadata returned no valid identity.
    InstanceIdentityUnavailable,
    /// The machine, `--controllers` and the cluster file do not form a valid controller.
    InvalidControllerConfig,
    /// A component's system user does not exist or cannot be looked up.
    SystemUserNotFound,
    /// A read from or write to the secret store failed.
    SecretStoreUnavailable,
    /// A required secret is missing from the secret store.
    SecretNotFound,
    /// The destination already has the secret with different content.
    SecretConflict,
    /// A secret is malformed, cannot be generated, or does not match its certificate.
    InvalidSecret,
    /// A CA certificate or key cannot be loaded.
    InvalidClusterCa,
    /// The CA on this machine is not among those in the secret store.
    ClusterCaMismatch,
    /// A certificate could not be signed or written.
    CertificateNotIssued,
    /// A certificate's path holds a file that is unreadable or unsafe to overwrite.
    CertificatePathConflict,
    /// A systemd unit is not installed, or is masked.
    UnitNotFound,
    /// `systemctl` or `journalctl` could not be run, or `systemctl` reported an error.
    SystemctlFailed,
    /// A unit override drops the generated arguments.
    UnitArgumentsIgnored,
    /// A component has failed, or has restarted five times without becoming ready.
    ComponentCrashLooping,
    /// A component has not passed its readiness check yet.
    ComponentNotReady,
    /// A request to this controller's API server failed.
    ApiRequestFailed,
    /// The kubelet has not registered its Node yet.
    NodeNotRegistered,
    /// Another controller holds the restart Lease.
    RestartLeaseHeld,
    /// The restart Lease cannot be read or written.
    RestartLeaseUnavailable,
    /// Boot could not release the restart Lease.
    RestartLeaseNotReleased,
    /// A restart is waiting for another controller's API server.
    PeerApiServerNotReady,
    /// A restart is waiting for another etcd member to serve clients.
    PeerEtcdNotReady,
    /// etcd has two members, so restarting either would lose quorum.
    RestartWouldLoseQuorum,
    /// A restart is waiting because `e2d status` returned no member list.
    EtcdMembersUnknown,
    /// `kubeconfig --aws` was used for a cluster without IAM authentication.
    IamAuthenticatorDisabled,
    /// The cluster has no public DNS name to put in the kubeconfig.
    ApiEndpointUnknown,
    /// `kubeconfig --aws` does not merge into an existing file, which may hold private keys.
    KubeconfigExists,
    /// The output file exists and cannot be read as a kubeconfig.
    InvalidKubeconfig,
    /// The directory for a new local control plane contains other files.
    StateDirectoryNotEmpty,
    /// The state directory has no local control plane.
    LocalClusterNotFound,
    /// A local control plane is already running in the state directory.
    LocalClusterAlreadyRunning,
    /// The local control plane is stopped or paused.
    LocalClusterNotRunning,
    /// The state directory has disks from a different number of controllers.
    ControllerCountMismatch,
    /// No local controller has that number.
    ControllerNotFound,
    /// Local controllers have not stopped yet.
    ControllersStopping,
    /// The local control plane is waiting for `e2d pause` to save the final snapshot.
    EtcdPausing,
    /// An `e2d` command on the first local controller failed or timed out.
    E2dCommandFailed,
    /// e2d or a Kubernetes binary was not found.
    ComponentBinaryNotFound,
    /// The local control plane could not set up its namespaces, address or port.
    LocalNetworkFailed,
    /// The local supervisor could not start, or exited.
    LocalSupervisorFailed,
    /// A file, process or output operation failed.
    SystemError,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
