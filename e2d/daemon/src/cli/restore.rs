//! `e2d restore`: a backup into a folder, or for the whole cluster.
//!
//! Both show first what there is, what there would be, and what would be lost. The folder is made by the
//! code that a node restores with. What a whole cluster needs besides is said in [`cluster`].

mod cluster;
mod into;
mod preview;
mod source;

use super::exit::Failure;
use super::output::Format;
use super::snapshot::{ArchiveRef, Shelf, StoreArgs, until_interrupted};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_core::id::{MemberId, Revision};
use jiff::Timestamp;

/// Arguments of `restore`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Shows before and after and what would be lost, and changes nothing without --yes.\n\n\
    Examples:\n  e2d restore --into /var/lib/etcd/data --dry-run\n  \
    e2d restore 4f2a91 --into /tmp/look --yes\n  \
    e2d restore --at 2026-11-22T03:00:00Z --into /tmp/before --yes\n  \
    e2d restore --at 2026-11-22T03:00:00Z --cluster --yes")]
pub struct RestoreArgs {
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub store: StoreArgs,
    /// Which backup: the first digits of an archive's id, or `newest`, with all that was recorded since [default: newest]
    #[arg(value_name = "ARCHIVE", group = "source")]
    pub archive: Option<ArchiveRef>,
    /// Just this revision, by an archive and what was recorded after it
    #[arg(long, value_name = "NUMBER", group = "source", value_parser = revision)]
    pub revision: Option<Revision>,
    /// The last that is known to have been written by this instant, such as 2026-11-22T03:00:00Z
    #[arg(long, value_name = "INSTANT", group = "source")]
    pub at: Option<Timestamp>,
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub target: RestoreTarget,
    /// With --cluster: a member that is gone for good, on your word; may be repeated. Those that are proved gone need none
    #[arg(long, value_name = "MEMBER", conflicts_with = "into")]
    pub lost: Vec<MemberId>,
    /// Only show what would happen
    #[arg(long, conflicts_with = "yes")]
    pub dry_run: bool,
    /// Really do it
    #[arg(long)]
    pub yes: bool,
    /// How to print
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
    pub output: Format,
}

/// What is restored: exactly one of the two.
#[derive(Debug, Clone, Args)]
#[group(required = true, multiple = false)]
pub struct RestoreTarget {
    /// Restore into this folder, which must be empty or not exist; nothing else is touched
    #[arg(long, value_name = "DIR")]
    pub into: Option<Utf8PathBuf>,
    /// Have the whole cluster go back to it. What there is now is kept as another archive first
    #[arg(long)]
    pub cluster: bool,
}

impl RestoreArgs {
    /// Shows what would happen, and does it if it was told to.
    pub fn carry_out(&self) -> Result<(), Failure> {
        until_interrupted(async {
            let site = self.store.site().await?;
            let from = Shelf::open(&site).await?;
            match &self.target.into {
                Some(folder) => into::restore(self, &site, &from, folder).await,
                None => cluster::restore(self, &site, &from).await,
            }
        })
    }
}

fn revision(text: &str) -> Result<Revision, String> {
    match text.parse::<i64>() {
        Ok(number) if number > 0 => Ok(Revision(number)),
        _ => Err("expected a whole number above 0".into()),
    }
}
