//! The Rust API of the etcd supervisor, and the `e2d` binary.
//!
//! This package holds what releases have promised, and nothing else. The code is in two internal crates: `e2d-runtime`,
//! and `e2d-cli` for the command line. Items are re-exported by name, so that those crates can grow freely.

pub mod admin;
pub mod cli;
pub mod config;

/// The health and metrics endpoints.
pub mod http {
    pub use e2d_runtime::status::http::ListenError;
}

/// Prometheus metrics: their definitions, their values and the text encoding.
pub mod metrics {
    pub use e2d_runtime::status::metrics::{
        ALL, DeltaCoverage, Kind, Metric, PublishedState, RecordedDrill, Stats, page, text,
    };

    #[doc(hidden)]
    pub use e2d_runtime::status::metrics::{
        DeltaCoverage as Covered, PublishedState as Picture, RecordedDrill as Drilled, Stats as Numbers,
    };
}

/// The admin API's messages, client and server.
pub mod proto {
    pub use e2d_runtime::proto::{
        Certificate, CheckLeaseReply, CheckLeaseRequest, ClientFiles, Condition, Database, Decision, DecisionsReply,
        DecisionsRequest, DefragmentReply, DefragmentRequest, Drill, EndReply, EndRequest, Failure, Fix, Health, Hold,
        HoldReply, HoldRequest, KeyAccess, KeyWrite, Lineage, Member, Pause, Peer, ReadKeysReply, ReadKeysRequest,
        Recovery, ReleaseReply, ReleaseRequest, RemoveMemberReply, RemoveMemberRequest, Replica, ResizeNode,
        ResizeReply, ResizeRequest, Restorable, SaveSnapshotReply, SaveSnapshotRequest, StatusReply, StatusRequest,
        StepDownReply, StepDownRequest, Store, StoredKey, TakeOverReply, TakeOverRequest, UpgradeNode, UpgradeReply,
        UpgradeRequest, UpgradeStatusRequest, WriteKeysReply, WriteKeysRequest, admin_client, admin_server,
        end_request, key_write, keys_client, keys_server, resize_request,
    };
}

/// The supervisor of `e2d run`.
pub mod run {
    pub use e2d_runtime::supervisor::run;
}
