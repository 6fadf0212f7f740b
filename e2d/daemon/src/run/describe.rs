//! From the words of one crate to those of another: only the binary introduces them to each other.

use super::context::Context;
use crate::config::{KeyPair, Security};
use camino::Utf8Path;
use e2d_backup::archive::{Archive, Manifest};
use e2d_backup::catalogue::{Contents, Listed, Unreadable};
use e2d_backup::store::StoreError;
use e2d_core::action::{Cluster, Launch};
use e2d_core::observe::{self, ArchiveSeen, ClosedArchive, DamagedArchive, DataDir, DiskData, ExitCause, Trouble};
use e2d_etcd::child::{Cause, Exit};
use e2d_etcd::datadir::Contents as Data;
use e2d_etcd::launch::{self, Start, Tls, Tuning, Url, UrlError, Urls};
use e2d_etcd::version::EtcdVersion;
use std::error::Error;

/// How many of the archives that cannot be opened are told.
const MOST_CLOSED: usize = 16;

/// An error and its sources in one line.
pub(crate) fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}

/// What the store's failure means to the core.
pub(crate) fn trouble(error: &StoreError) -> Trouble {
    let text = chain(error);
    match error {
        StoreError::Denied { .. } => Trouble::Denied(text),
        StoreError::Malformed { .. } | StoreError::TooLarge { .. } => Trouble::Malformed(text),
        _ => Trouble::Unreachable(text),
    }
}

/// The archives as the core sees them.
pub(crate) fn archives(contents: &Contents) -> Vec<ArchiveSeen> {
    let seen = |listed: &Listed| {
        let manifest = &listed.archive.manifest;
        ArchiveSeen {
            id: listed.archive.id,
            lineage: manifest.lineage,
            epoch: manifest.epoch,
            revision: listed.revision(),
            reaches: contents.reaches(listed),
            term: manifest.raft_term,
            index: manifest.raft_index,
            node: manifest.node_id,
            verified: listed.verified.is_some(),
            size_bytes: manifest.plain.size_bytes,
            sealed: manifest.sealed,
        }
    };
    contents.archives.iter().map(seen).collect()
}

/// The newest of those archives that cannot be opened here.
pub(crate) fn closed(contents: &Contents) -> Vec<ClosedArchive> {
    let seen = |closed: &Unreadable| ClosedArchive {
        lineage: closed.lineage,
        epoch: closed.name.epoch,
        revision: closed.name.revision,
        why: closed.reason.clone(),
    };
    let mut newest: Vec<&Unreadable> = contents.unreadable.iter().collect();
    newest.sort_by_key(|closed| std::cmp::Reverse(closed.name));
    newest.into_iter().take(MOST_CLOSED).map(seen).collect()
}

/// Lists the damaged snapshots whose manifest is readable.
pub(crate) fn damaged(contents: &Contents) -> Vec<DamagedArchive> {
    let archives = contents.damaged.iter().filter_map(|damaged| damaged.archive.as_deref());
    let convert = |Archive { id, manifest, .. }: &Archive| {
        let Manifest { lineage, epoch, revision, sealed, .. } = *manifest;
        DamagedArchive { id: *id, lineage, epoch, revision, sealed }
    };
    archives.map(convert).collect()
}

/// What the data directory holds.
pub(crate) fn data(contents: Data, program: EtcdVersion) -> DataDir {
    match contents {
        Data::Member(data) if data.is_newer_than(program) => {
            let (major, minor) = data.cluster_version.unwrap_or_default();
            DataDir::NewerData(format!("its cluster ran etcd {major}.{minor}, and the etcd here is {program}"))
        }
        Data::Absent | Data::Empty => DataDir::Empty,
        Data::Member(data) => DataDir::Member(DiskData {
            cluster: data.cluster,
            member: data.member,
            term: data.last.term.max(data.hard_state.term),
            index: data.last.index,
            last_term: data.last.term,
            voters: data.voters,
            electors: data.electors,
        }),
        Data::Unlogged { database_bytes } => {
            DataDir::Unlogged(format!("a database of {database_bytes} bytes and no log beside it"))
        }
        Data::Damaged(damage) => DataDir::Unreadable(damage.to_string()),
        strange @ (Data::Foreign { .. } | Data::OtherOwner { .. }) => {
            DataDir::ForeignOwner(stranger(&strange).unwrap_or_default())
        }
    }
}

/// Whose a data directory is, if not etcd's and ours.
pub(crate) fn stranger(contents: &Data) -> Option<String> {
    match contents {
        Data::Foreign { names } => Some(format!("it holds {}, which is not etcd's", names.join(", "))),
        Data::OtherOwner { path, uid } => {
            let me = rustix::process::getuid().as_raw();
            Some(format!("{path} belongs to user {uid}, and e2d runs as user {me}"))
        }
        _ => None,
    }
}

/// Why etcd ended.
pub(crate) fn exit(exit: &Exit) -> ExitCause {
    let said = exit.lines.last().cloned().unwrap_or_else(|| "it said nothing".to_owned());
    match exit.cause {
        Cause::Stopped => ExitCause::Stopped,
        Cause::RemovedFromCluster => ExitCause::Removed,
        Cause::DataCorrupt => ExitCause::Corrupt(said),
        Cause::NewerData => ExitCause::NewerData(said),
        cause if may_be_damage(exit) => ExitCause::Crashed(format!("{}: {said}", how(cause, exit))),
        cause => ExitCause::Failed(format!("{}: {said}", how(cause, exit))),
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

/// How it ended, in words.
fn how(cause: Cause, exit: &Exit) -> String {
    let by = match (exit.code, exit.signal) {
        (Some(code), _) => format!(" with code {code}"),
        (_, Some(signal)) => format!(" by signal {signal}"),
        _ => String::new(),
    };
    let what = match cause {
        Cause::DiskFull => "the disk is full",
        Cause::PortInUse => "a port is taken",
        Cause::Certificate => "a certificate or a key cannot be used",
        Cause::BadFlag => "it refuses a flag",
        Cause::Panicked => "it panicked",
        Cause::Killed => "it was killed",
        _ => "it ended",
    };
    what.to_owned() + &by
}

/// What etcd is started with.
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

/// What the configuration makes of it. Every address of ours is known to that.
pub(crate) fn configured(
    context: &Context,
    name: String,
    gate: launch::Gate,
    compares: bool,
    start: Start,
) -> Result<launch::Launch, UrlError> {
    let network = &context.config.network;
    let tls = match network.security() {
        Security::Keys(keys) => Some((tls(&keys.server, &keys.ca_cert), tls(&keys.peer, &keys.ca_cert))),
        Security::Loopback | Security::Insecure => None,
    };
    let scheme = if tls.is_some() { "https" } else { "http" };
    let url = |address: &std::net::SocketAddr| format!("{scheme}://{address}").parse::<Url>();
    let etcd = &context.config.etcd;
    Ok(launch::Launch {
        name,
        data_dir: context.data_dir.clone(),
        wal_dir: None,
        peer: Urls { listen: vec![url(&network.peer())?], advertise: vec![context.me.peer_url.parse()?] },
        client: Urls {
            listen: network.client_listen().iter().map(url).collect::<Result<_, _>>()?,
            advertise: vec![context.me.client_url.parse()?],
        },
        gate,
        compares,
        start,
        client_tls: tls.as_ref().map(|(server, _)| server.clone()),
        peer_tls: tls.map(|(_, peer)| peer),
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

fn tls(pair: &KeyPair, authority: &Utf8Path) -> Tls {
    let absolute = |path: &Utf8Path| camino::absolute_utf8(path).unwrap_or_else(|_| path.to_owned());
    Tls { certificate: absolute(&pair.cert), key: absolute(&pair.key), authority: absolute(authority) }
}
