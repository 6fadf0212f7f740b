//! Reason codes of the warnings and errors that library crates log.

use std::fmt;

/// A stable value of the `reason` log field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// A restore or drill skipped a corrupt, missing or undecryptable delta and is trying another chain.
    DeltaSkipped,
    /// The local etcd data was moved to quarantine.
    DataQuarantined,
    /// An incomplete upload could not be removed from the backup store.
    PartialUploadLeft,
    /// The etcd process state file, `<data-dir>/e2d/child`, could not be parsed, updated or removed.
    EtcdPidFileError,
    /// etcd did not stop gracefully in time and was killed.
    EtcdStopTimeout,
    /// Two running processes have the same node ID.
    GossipDuplicateNode,
    /// Gossip rejected a request from its own node, such as an oversized payload or invalid keys.
    GossipRequestRejected,
    /// The gossip listener could not accept a TCP connection.
    GossipAcceptFailed,
    /// `HTTPS_PROXY` is not a valid URL, so AWS requests use no proxy.
    ProxyUrlInvalid,
    /// An AWS SDK setting, such as `AWS_CA_BUNDLE` or `retry_mode`, has an unusable value and is ignored.
    AwsSettingInvalid,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
