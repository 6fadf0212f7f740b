//! Converts between the types of the core, backup and etcd crates.

use super::context::Context;
use crate::node::disk::foreign_owner;
use crate::node::key_files::staged;
use crate::status::full_disk::DISK_FULL;
use e2d_core::decision::action::{Cluster, Launch};
use e2d_core::observe::{self, DataDir, DiskData, ExitCause};
use e2d_etcd::child::{Cause, Exit};
use e2d_etcd::datadir::Contents as Data;
use e2d_etcd::launch::{self, Start, Tuning, Url, UrlError, Urls};
use e2d_etcd::version::EtcdVersion;

/// Converts an inspection of the data directory into the planner's type. `etcd_version` is that of the binary that
/// would be started, which cannot run on data of a newer cluster version.
pub(crate) fn data(contents: Data, etcd_version: EtcdVersion) -> DataDir {
    match contents {
        Data::Member(data) if data.is_newer_than(etcd_version) => {
            let (major, minor) = data.cluster_version.unwrap_or_default();
            DataDir::NewerData(format!("the cluster version is {major}.{minor}, but etcd {etcd_version} is installed"))
        }
        Data::Absent | Data::Empty => DataDir::Empty,
        Data::Member(data) => DataDir::Member(DiskData {
            cluster: data.cluster,
            member: data.member,
            // An election can raise the Raft term beyond that of the last log entry.
            term: data.last.term.max(data.hard_state.term),
            index: data.last.index,
            last_term: data.last.term,
            voters: data.voters,
            electors: data.electors,
        }),
        Data::Unlogged { database_bytes } => {
            DataDir::Unlogged(format!("found a database of {database_bytes} bytes without a WAL"))
        }
        Data::Damaged(damage) => DataDir::Unreadable(damage.to_string()),
        foreign @ (Data::Foreign { .. } | Data::OtherOwner { .. }) => {
            DataDir::ForeignOwner(foreign_owner(&foreign).unwrap_or_default())
        }
    }
}

/// Classifies an exit of etcd.
pub(crate) fn exit(exit: &Exit) -> ExitCause {
    let message = describe_exit(exit);
    match exit.cause {
        Cause::Stopped => ExitCause::Stopped,
        Cause::RemovedFromCluster => ExitCause::Removed,
        Cause::DataCorrupt => ExitCause::Corrupt(exit.error.clone().unwrap_or(message)),
        Cause::NewerData => ExitCause::NewerData(exit.error.clone().unwrap_or(message)),
        _ if may_be_damage(exit) => ExitCause::Crashed(message),
        _ => ExitCause::Failed(message),
    }
}

/// Whether damaged data could explain an exit. A panic can quote any key, so its text rules nothing out.
fn may_be_damage(exit: &Exit) -> bool {
    use nix::libc::{SIGABRT, SIGBUS, SIGSEGV};
    match exit.cause {
        Cause::Panicked | Cause::Other => true,
        Cause::Certificate => exit.lines.iter().any(|line| line.starts_with("panic: ")),
        _ => matches!(exit.signal, Some(SIGABRT | SIGBUS | SIGSEGV)),
    }
}

/// Describes the cause, the exit status and the error that etcd logged.
fn describe_exit(exit: &Exit) -> String {
    let status = match (exit.code, exit.signal) {
        (Some(code), _) => format!(" (exit code {code})"),
        (_, Some(signal)) => format!(" (signal {signal})"),
        _ => String::new(),
    };
    let what = match exit.cause {
        Cause::DiskFull => DISK_FULL,
        Cause::PortInUse => "a port is already in use",
        Cause::Certificate => "a certificate or key is invalid",
        Cause::BadFlag => "etcd rejected a flag",
        Cause::Panicked => "etcd panicked",
        Cause::Killed => "etcd was killed",
        _ => "etcd exited",
    };
    let detail = match (&exit.error, exit.cause, exit.signal) {
        (Some(error), ..) => format!(": {error}"),
        (None, Cause::Killed, Some(nix::libc::SIGKILL) | None) => "; check `dmesg` for the OOM killer".to_owned(),
        (None, Cause::Other, _) => " without logging an error".to_owned(),
        (None, ..) => String::new(),
    };
    format!("{what}{status}{detail}")
}

pub(super) fn gate(gate: launch::Gate) -> observe::Gate {
    match gate {
        launch::Gate::Gated => observe::Gate::Gated,
        launch::Gate::Open => observe::Gate::Open,
    }
}

/// Builds etcd's launch parameters for a planned start.
pub(crate) fn launch(context: &Context, launch: &Launch) -> Result<launch::Launch, UrlError> {
    let members = |list: &[(String, String)]| {
        list.iter()
            .map(|(name, peer)| Ok((name.clone(), vec![peer.parse::<Url>()?])))
            .collect::<Result<Vec<_>, UrlError>>()
    };
    let gate = match launch.gate {
        observe::Gate::Gated => launch::Gate::Gated,
        observe::Gate::Open => launch::Gate::Open,
    };
    let start = match launch.cluster {
        Cluster::New => Start::Found { founders: members(&launch.members)?, token: launch.token.clone() },
        Cluster::Existing if launch.members.len() > 1 => Start::Join { members: members(&launch.members)? },
        Cluster::Existing => Start::Resume,
    };
    configured(context, launch.name.clone(), gate, launch.compares, start)
}

/// Builds etcd's launch parameters, with URLs, TLS and tuning from the configuration.
///
/// The arguments are what differs between starts: the member's `name`, whether the client port is open (`gate`), and
/// whether etcd bootstraps, joins or resumes a cluster (`start`).
pub(crate) fn configured(
    context: &Context,
    name: String,
    gate: launch::Gate,
    initial_corruption_check: bool,
    start: Start,
) -> Result<launch::Launch, UrlError> {
    let network = &context.config.network;
    let has_tls = network.security().keys().is_some();
    let [client_tls, peer_tls] = staged::etcd_files(&context.state_dir).map(|files| has_tls.then_some(files));

    let scheme = if has_tls { "https" } else { "http" };
    let url = |address: &std::net::SocketAddr| format!("{scheme}://{address}").parse::<Url>();
    let peer = Urls { listen: vec![url(&network.peer())?], advertise: vec![context.me.peer_url.parse()?] };
    let client = Urls {
        listen: network.client_listen().iter().map(url).collect::<Result<_, _>>()?,
        advertise: vec![context.me.client_url.parse()?],
    };

    let etcd = &context.config.etcd;
    Ok(launch::Launch {
        name,
        data_dir: context.data_dir.clone(),
        wal_dir: None,
        peer,
        client,
        gate,
        compares: initial_corruption_check,
        start,
        client_tls,
        tls_socket: context.config.site.etcd_auth.certificate,
        peer_tls,
        metrics: vec![],
        tuning: Tuning {
            quota_bytes: etcd.quota_bytes,
            heartbeat: etcd.heartbeat,
            election: etcd.election,
            compaction: etcd.compaction,
            ..Tuning::default()
        },
        extra: etcd.extra.clone(),
    })
}
