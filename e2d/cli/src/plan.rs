//! `e2d plan`: the daemon's current actions and waits.

use super::exit::Failure;
use super::output::{Format, json, print};
use super::rpc;
use super::site::SiteArgs;
use clap::Args;
use e2d_runtime::proto::StatusReply;
use e2d_runtime::status::render;
use e2d_terminal::conventions::Flags as _;

/// Arguments of `e2d plan`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Prints the daemon's latest plan and changes nothing.\n\nExample:\n  e2d plan")]
pub struct PlanArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    #[arg(output_flag())]
    pub output: Format,
}

impl PlanArgs {
    /// Prints the daemon's latest plan.
    pub fn execute(&self) -> Result<(), Failure> {
        let reply = rpc::block_on(rpc::status(&rpc::socket(&self.site)?))?;
        let StatusReply { acts, waits, waiting, age_seconds, .. } = &reply;
        print(&match self.output {
            Format::Json => json(
                &serde_json::json!({ "does": acts, "waits": waits, "waiting": waiting, "age_seconds": age_seconds }),
            )?,
            Format::Table => render::plan(&reply),
        })
    }
}
