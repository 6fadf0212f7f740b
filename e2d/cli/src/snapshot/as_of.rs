//! `--as-of`: reads a versioned backup store as it was at an earlier time.

use super::catalog::{open, store_failure};
use crate::code::Code;
use crate::exit::{Exit, Failure};
use crate::output::note;
use crate::time;
use clap::Args;
use e2d_backup::keys::Keys;
use e2d_backup::store::{Store, StoreError};
use e2d_runtime::config::SiteConfig;
use e2d_runtime::store::remedy;
use e2d_runtime::store::versions::{self, ViewError};
use e2d_versions::AsOfError;
use jiff::Timestamp;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, Default, Args)]
pub struct AsOfFlag {
    /// Read a versioned bucket as it was at this time, before its objects were deleted or overwritten
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, global = true, value_parser = parse)]
    pub(crate) as_of: Option<Timestamp>,
}

fn parse(text: &str) -> Result<Timestamp, String> {
    let now = Timestamp::now();
    time::parse(text, now).map(|time| if time == time::LATEST { now } else { time })
}

impl AsOfFlag {
    pub(crate) fn apply(self, site: SiteConfig) -> SiteConfig {
        SiteConfig { as_of: self.as_of, ..site }
    }

    /// Appends this flag to a shell command.
    pub(crate) fn append_to(self, command: &str) -> String {
        self.as_of.map_or_else(|| command.to_owned(), |time| format!("{command} --as-of {time}"))
    }
}

/// Opens the backup store for a command that only reads it.
pub(crate) async fn open_for_reading(site: &SiteConfig) -> Result<(Arc<dyn Store>, Keys), Failure> {
    let (store, keys) = open(site)?;
    let Some(time) = site.as_of else { return Ok((store, keys)) };

    let old_versions = versions::of_site(site).map_err(view_failure)?;
    let view = versions::view(old_versions, time, |warning| note(&format!("warning: {warning}"))).await;
    Ok((view.map_err(view_failure)?, keys))
}

pub(super) fn view_failure(error: ViewError) -> Failure {
    let (exit, hint) = match error {
        ViewError::AsOf(AsOfError::Store(cause)) => return unlisted(cause),
        ViewError::NotABucket(_) => (Exit::BadConfiguration, "pass the bucket as --snapshot-url"),
        ViewError::AsOf(AsOfError::Future(_)) => (Exit::Failed, "check the date and UTC offset of --as-of"),
        ViewError::AsOf(AsOfError::NoVersions(_)) => (Exit::Failed, "check --snapshot-url, or use a replica"),
        ViewError::AsOf(_) => (Exit::Failed, "`e2d snapshot versions` shows when the store was last whole"),
    };
    Failure::with_hint(exit, error, hint).reason(Code::OldVersionsUnavailable)
}

pub(super) fn unlisted(error: StoreError) -> Failure {
    let usual_hint = match &error {
        StoreError::Denied { .. } => "use credentials that may list and read old versions",
        _ => "check that the bucket is reachable, and that its server supports versioning",
    };
    let hint = remedy::of(&error).unwrap_or(usual_hint);
    store_failure(error, AsOfError::Store, hint)
}
