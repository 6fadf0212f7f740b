//! `e2d restore`: restores a backup into a directory or the whole cluster.
//!
//! Both modes preview the state before and after, and the data that would be lost.

pub(super) mod auth;
mod cluster;
mod into;
mod preview;
pub(super) mod source;

use super::code::Code;
use super::exit::{Exit, Failure};
use super::member_names::MemberRef;
use super::output::Format;
use super::snapshot::{AsOfFlag, EpochFlag, SnapshotRef, StoreArgs, until_interrupted};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_core::base::id::Revision;
use e2d_terminal::conventions::Flags as _;
use jiff::Timestamp;
use std::time::Duration;

/// Arguments of `restore`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Previews the restore. Nothing changes without --yes.\n\n\
    --into makes a separate copy. A node that has lost its data needs no command: start e2d with an empty data \
    directory, and it rejoins or restores the latest backup.\n\n\
    Examples:\n  e2d restore --into /tmp/restored --dry-run\n  \
    e2d restore 4f2a91 --into /tmp/restored --yes\n  \
    e2d restore --at '1h30m ago' --into /tmp/before --yes\n  \
    e2d restore --at '5 minutes ago' --cluster --yes")]
pub struct RestoreArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// Snapshot ID or ID prefix, or `latest` for the latest snapshot and all its deltas [default: latest]
    #[arg(value_name = "SNAPSHOT", group = "source")]
    pub archive: Option<SnapshotRef>,
    /// Restore to this etcd revision, using a snapshot and deltas
    #[arg(long, value_name = "NUMBER", group = "source", value_parser = revision)]
    pub revision: Option<Revision>,
    /// Restore to this point in time, such as '5 minutes ago' or 2026-11-22T03:00:00Z (RFC 3339)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, group = "source", value_parser = point_in_time)]
    pub at: Option<Timestamp>,
    #[command(flatten)]
    pub target: RestoreTarget,
    /// Declare a member permanently lost, by name or ID, if e2d cannot prove it (with --cluster); repeatable
    #[arg(long, value_name = "MEMBER", conflicts_with = "into")]
    pub lost: Vec<MemberRef>,
    /// Allow a snapshot from before `etcdctl auth enable`; etcd then serves the data without authentication
    #[arg(long)]
    pub allow_auth_rollback: bool,
    /// Preview the restore without changing anything
    #[arg(dry_run_flag(), conflicts_with = "yes")]
    pub dry_run: bool,
    /// Confirm the restore
    #[arg(yes_flag())]
    pub yes: bool,
    /// Stop waiting after this long, with exit code 75; the request continues (with --cluster)
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = super::cluster_request::parse_timeout, conflicts_with = "into")]
    pub timeout: Duration,
    #[arg(output_flag())]
    pub output: Format,
    #[command(flatten)]
    pub history: EpochFlag,
    #[command(flatten)]
    pub as_of: AsOfFlag,
}

/// The restore target; exactly one field is set.
#[derive(Debug, Clone, Args)]
#[group(required = true, multiple = false)]
pub struct RestoreTarget {
    /// Restore a copy into this new or empty directory, without affecting the cluster
    #[arg(long, value_name = "DIR")]
    pub into: Option<Utf8PathBuf>,
    /// Roll back the whole cluster, after saving its current state as a snapshot
    #[arg(long)]
    pub cluster: bool,
}

#[derive(Debug, thiserror::Error)]
#[error("--as-of cannot be used with --cluster, because the nodes restore the store's current objects")]
struct OldVersionsError;

impl RestoreArgs {
    /// Prints the preview, and restores if `--yes` is set.
    pub fn execute(&self) -> Result<(), Failure> {
        if self.target.cluster && self.as_of.as_of.is_some() {
            let hint = "use --into for a copy, or start a new cluster with `e2d run --restore-as-of`";
            return Err(Failure::with_hint(Exit::Usage, OldVersionsError, hint).reason(Code::OldVersionsUnavailable));
        }
        let lost = MemberRef::resolve_all(&self.lost, &self.store.site)?;

        until_interrupted(async {
            let site = self.as_of.apply(self.store.site().await?);
            let catalog = Box::pin(self.selector().open(&site, self.history)).await?;
            match &self.target.into {
                Some(dir) => into::restore(self, &site, &catalog, dir).await,
                None => cluster::restore(self, &lost, &site, &catalog).await,
            }
        })
    }
}

pub fn revision(text: &str) -> Result<Revision, String> {
    match text.parse::<i64>() {
        Ok(number) if number > 0 => Ok(Revision(number)),
        _ => Err("expected a positive integer".into()),
    }
}

pub fn point_in_time(text: &str) -> Result<Timestamp, String> {
    super::time::parse(text, Timestamp::now())
}
