//! Stable reason codes for every wait and failure. `docs/troubleshooting.md` says what to do about each.

use std::fmt;

/// A reason code. Scripts may match on the names, so they never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[non_exhaustive]
pub enum Code {
    /// The cluster file cannot be read or parsed, or has invalid values.
    InvalidClusterFile,
    /// A value in a file or flag is accepted, but is probably a mistake.
    SuspiciousValue,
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
    /// The flags of `join`, the machine and the cluster file do not form a valid worker.
    InvalidWorkerConfig,
    /// The API server is unreachable, does not match the CA, or rejects the join credential.
    JoinNotAuthenticated,
    /// A CSR asked for a name, address or usage that its requester may never have.
    KubeletCsrDenied,
    /// A CSR does not match its Node or EC2 instance.
    KubeletCsrPending,
    /// A Lease cannot be acquired or renewed.
    LeaderElectionFailed,
    /// The node controller cannot look up instances, so it approves no serving CSR and deletes no Node.
    NodeInstanceLookupFailed,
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
    /// The API server is kept down because the local etcd does not serve clients.
    ApiServerWithoutEtcd,
    /// The controller manager and the scheduler are restarted because etcd was restored.
    EtcdEpochChanged,
    /// containerd cannot load its configuration, or a drop-in erases a required setting.
    InvalidContainerdConfig,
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
    /// e2d has not saved the final snapshot of a pause yet.
    EtcdPausing,
    /// An `e2d` command on the first local controller failed or timed out.
    E2dCommandFailed,
    /// e2d or a Kubernetes binary was not found.
    ComponentBinaryNotFound,
    /// The local control plane could not set up its namespaces, address or port.
    LocalNetworkFailed,
    /// The local supervisor could not start, or exited.
    LocalSupervisorFailed,
    /// A download or the package does not have the expected SHA-256 checksum.
    ChecksumMismatch,
    /// The install script cannot download a component or a Debian package.
    DownloadFailed,
    /// The binaries do not match the machines' architecture or glibc.
    PackageIncompatible,
    /// The `e2d` or `control-plane` binary to install on the machines was not found.
    PackageNotFound,
    /// A route table sends the Service CIDR to a live target that is not a controller.
    RouteConflict,
    /// This controller cannot take over Service routes, because its kube-proxy or API server is down.
    RouteTargetUnhealthy,
    /// A controller cannot read or change a VPC route, and is retrying.
    RouteUpdateFailed,
    /// A file, process or output operation failed.
    SystemError,
    /// `down` is waiting for instances to terminate or interfaces to detach.
    TeardownPending,
    /// Workers or other resources still use the cluster's security groups.
    SecurityGroupInUse,
    /// `down` could not take its final snapshot, and deleted nothing.
    FinalSnapshotFailed,
    /// The cluster's KMS key is disabled or pending deletion, or has lost its alias.
    ClusterKeyUnusable,
    /// The cluster file selects a bucket that is not the backups stack's.
    BucketNotManaged,
    /// The region does not offer the instance type.
    InstanceTypeUnavailable,
    /// No available AMI matches the cluster file and the instance type's architecture.
    ImageNotFound,
    /// There is no single public hosted zone to use, and no private one can be created.
    HostedZoneUnusable,
    /// The VPC or a subnet does not exist, or its tags are ambiguous.
    NetworkNotFound,
    /// A stack to delete has termination protection.
    StackProtected,
    /// CloudFormation could not delete a resource.
    StackDeleteFailed,
    /// A resource failed, and CloudFormation rolled the stack back.
    StackRolledBack,
    /// A change would replace a controller, the bucket or the key, or disconnect clients.
    ChangeRefused,
    /// CloudFormation rejected a template before changing any resource.
    ChangeSetFailed,
    /// CloudFormation is still working on a stack or change set.
    StackInProgress,
    /// The cluster stack lacks an output, or has a malformed one.
    StackOutputInvalid,
    /// An IAM policy or security group would exceed an AWS limit.
    StackLimitExceeded,
    /// The cluster file would add, remove or move a controller of an existing stack.
    ControllersChanged,
    /// The subnets cover fewer availability zones than there are controllers.
    TooFewZones,
    /// `service_cidr` overlaps a CIDR block of the VPC.
    CidrOverlap,
    /// A value that the stack needs is missing, unsupported, or invalid on AWS.
    InvalidStackConfig,
    /// `template` cannot read or parse the facts file.
    InvalidFactsFile,
    /// `init` does not overwrite an existing file.
    ClusterFileExists,
    /// An API server is not ready, or this machine cannot reach it.
    ApiUnreachable,
    /// The cluster's stack does not exist, or was never completed.
    StackNotFound,
    /// A disruptive command was not confirmed.
    ConfirmationRequired,
    /// AWS rejected a request.
    AwsRequestFailed,
    /// An AWS endpoint did not respond, or reported an outage.
    AwsUnreachable,
    /// An AWS request was still rate-limited after all retries.
    AwsThrottled,
    /// An IAM, key or bucket policy denies an AWS action.
    AwsAccessDenied,
    /// AWS does not recognize the access key or the request signature.
    AwsCredentialsInvalid,
    /// The AWS session token or SSO session has expired.
    AwsCredentialsExpired,
    /// No AWS credentials were found, or their provider failed.
    AwsCredentialsMissing,
    /// Another run holds the cluster's lock, or a stack operation is still running.
    OperationInProgress,
    /// The run stopped because it could not renew its lock, or another run took it over.
    OperationLockLost,
    /// The command received SIGINT or SIGTERM.
    OperationInterrupted,
    /// The state object under `_operations/` in the backup bucket cannot be parsed.
    InvalidOperationRecord,
    /// A request to AWS, Kubernetes or e2d failed or has not taken effect, and is being retried.
    RequestRetrying,
    /// A controller's Auto Scaling group or network interface was deleted outside CloudFormation.
    StackResourceMissing,
    /// A controller's Auto Scaling group has no instance.
    ControllerMissing,
    /// A controller's etcd, API server or Node is not ready, or is unreachable from this machine.
    ControllerUnhealthy,
    /// e2d reports a problem on a controller.
    EtcdDegraded,
    /// The backups are failing, unverified or more than a minute behind.
    BackupNotCurrent,
    /// The `Launch` or `Terminate` process of an Auto Scaling group is suspended.
    ScalingSuspended,
    /// The Kubernetes version is incompatible with a running API server or kubelet.
    VersionSkew,
    /// Pods have not left a cordoned Node yet.
    DrainPending,
    /// The old instance still holds the controller's network interface.
    InterfaceInUse,
    /// A group that was scaled to zero still has instances.
    GroupNotEmpty,
    /// A roll is checking that the cluster stays healthy after a replacement.
    RollSoaking,
    /// A roll is running or was interrupted.
    RollUnfinished,
    /// The cluster is paused, or a pause or resume has not finished.
    ClusterPaused,
    /// An S3 lifecycle rule could expire or archive the final snapshot.
    PauseRefused,
    /// After a resume, etcd serves another lineage than the pause saved.
    PausedDataMissing,
    /// The account or the cluster failed a check of `control-plane doctor`.
    ClusterCheckFailed,
    /// The advertiser's configuration file cannot be read or parsed, or has invalid values.
    InvalidAdvertiseConfig,
    /// The service pool's key is unreadable, malformed or world-accessible.
    InvalidPoolKey,
    /// The service pool's gossip address cannot be bound.
    PoolListenFailed,
    /// No seed of the service pool can be resolved and reached.
    PoolUnreachable,
    /// A seed ignores this machine's gossip, or packets arrive under an unknown key.
    PoolKeyMismatch,
    /// An advertised service failed its health check.
    ServiceCheckFailed,
    /// The Datadog agent's configuration is missing, incomplete or outdated.
    DatadogNotConfigured,
    /// The DNS server or the host's relay cannot bind its port.
    DnsListenFailed,
    /// The DNS server cannot list or watch Nodes.
    NodeWatchFailed,
    /// The cluster domains could not be added to systemd-resolved.
    HostDnsNotConfigured,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
