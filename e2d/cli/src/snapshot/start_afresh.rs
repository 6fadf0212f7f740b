//! `e2d snapshot start-afresh`: lets an empty cluster start in a backup store that was emptied.

use super::as_of::{unlisted, view_failure};
use super::{StoreArgs, open, store_failure};
use crate::code::Code;
use crate::exit::Failure;
use crate::output::{Format, json, print};
use clap::Args;
use e2d_backup::store::StoreError;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::store::versions;
use e2d_terminal::conventions::Flags as _;
use e2d_versions::Emptied;

#[derive(Debug, Clone, Args)]
pub struct StartAfreshArgs {
    /// Say whether the store was emptied, without changing anything
    #[arg(dry_run_flag(), conflicts_with = "yes")]
    dry_run: bool,
    /// Confirm that the nodes may start without the old data
    #[arg(yes_flag())]
    yes: bool,
}

#[derive(Debug, thiserror::Error)]
enum AfreshError {
    #[error("{0} has a cluster's backups as old versions, and the nodes would start without that data")]
    Unconfirmed(String),
    #[error("cannot record the decision in the backup store")]
    Store(#[source] StoreError),
}

impl StartAfreshArgs {
    pub(super) async fn run(&self, args: &StoreArgs, site: &SiteConfig, format: Format) -> Result<(), Failure> {
        let (store, _) = open(site)?;
        let url = store.describe();
        let emptied = Emptied::find(&*versions::of_site(site).map_err(view_failure)?).await.map_err(unlisted)?;

        let summary = match emptied {
            None => format!("{url} was not emptied, so nothing was changed"),
            Some(_) if self.dry_run => format!("{url} was emptied; with --yes, an empty cluster could start in it"),
            Some(emptied) if self.yes => {
                let accepted = emptied.accept(&*store).await;
                accepted.map_err(|error| store_failure(error, AfreshError::Store, "use the daemon's credentials"))?;
                format!("an empty cluster may now start in {url}; the old versions stay until they expire")
            }
            Some(_) => {
                let hint = format!("add --yes, or recover the data with `{}`", args.append_to("e2d snapshot versions"));
                return Err(
                    Failure::failed_with_hint(AfreshError::Unconfirmed(url), hint).reason(Code::ConfirmationRequired)
                );
            }
        };

        let is_emptied = emptied.is_some();
        print(&match format {
            Format::Json => {
                json(&serde_json::json!({"store": url, "emptied": is_emptied, "accepted": is_emptied && self.yes}))?
            }
            Format::Table => summary + "\n",
        })
    }
}
