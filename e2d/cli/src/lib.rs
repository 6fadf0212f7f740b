//! e2d's command line: one module per command, with its arguments, help and output. Internal: the package `e2d` has the
//! Rust API, and builds the public argument types here from its frozen copies.
//!
//! [`execute`] runs a command line, and `root` lists the commands. Only data goes to stdout; logs, progress, errors and
//! hints go to stderr. Colour never carries meaning, and `NO_COLOR` is honoured.

#![allow(clippy::must_use_candidate, reason = "only the package `e2d` calls this crate")]

mod agent;
mod cluster_request;
mod code;
mod compat;
mod completions;
mod defrag;
mod doctor;
mod env;
mod generate;
mod habits;
pub mod help;
mod hold;
mod installed;
mod keys;
pub mod logging;
mod member_names;
mod members;
mod pause;
mod pki;
mod plan;
mod progress;
mod recover;
mod report;
mod resize;
mod restore;
mod resume;
mod root;
mod rpc;
mod run;
mod site;
mod snapshot;
mod status;
mod step_down;
mod take_over;
mod ui;
mod upgrade;
mod version;
mod why;

pub use cluster_request::WaitArgs;
pub use completions::CompletionsArgs;
pub use defrag::DefragArgs;
pub use doctor::DoctorArgs;
pub use env::EnvArgs;
pub use generate::{GenerateArgs, GenerateVerb};
pub use hold::{HoldArgs, ReleaseArgs};
pub use installed::adopt_installed_service;
pub use keys::KeysArgs;
pub use member_names::MemberRef;
pub use members::{ListMembersArgs, MembersArgs, MembersVerb, RemoveMemberArgs};
pub use pause::PauseArgs;
pub use pki::{
    ClientRole, GencertsArgs, Hosts, InitArgs, InspectArgs, IssueArgs, IssuerArgs, KeyType, PkiArgs, PkiVerb,
    RenewArgs, RestoreSecretsArgs, RotateArgs, SecretsArgs, Step, VerifyArgs,
};
pub use plan::PlanArgs;
pub use recover::RecoverArgs;
pub use report::ReportArgs;
pub use resize::{DrainArgs, ResizeArgs};
pub use restore::{RestoreArgs, RestoreTarget};
pub use resume::ResumeArgs;
pub use root::{Cli, Command, execute};
pub use run::RunArgs;
pub use site::SiteArgs;
pub use snapshot::{
    CopyArgs, ExportArgs, ImportArgs, PruneArgs, SaveArgs, ShowArgs, SnapshotArgs, SnapshotRef, SnapshotVerb,
    StoreArgs, VerifySnapshotArgs,
};
pub use status::StatusArgs;
pub use step_down::StepDownArgs;
pub use take_over::TakeOverArgs;
pub use ui::UiArgs;
pub use upgrade::UpgradeArgs;
pub use version::VersionArgs;
pub use why::WhyArgs;

use e2d_terminal::{exit, output};

/// The value parsers that the frozen argument types share.
pub mod parsers {
    pub use crate::cluster_request::parse_timeout;
    pub use crate::hold::{parse_duration, parse_reason};
    pub use crate::pki::{file_name, hosts};
    pub use crate::restore::{point_in_time, revision};
}

use e2d_runtime::config::{self, DraftConfig, RawConfig, Warning};
use e2d_terminal::time;
use std::sync::Once;

/// Logs the warnings of a valid configuration. Call it after [`logging::start`].
pub fn log_warnings(draft: &DraftConfig) {
    log_each(draft.warnings());
}

fn log_each(warnings: &[Warning]) {
    let reason = e2d_runtime::status::code::Code::ConfigWarning;
    for warning in warnings {
        tracing::warn!(what = warning.message, hint = warning.hint, %reason, "configuration warning");
    }
}

/// Prints a client command's configuration warnings, once even if it reads the configuration several times.
fn print_warnings(given: &RawConfig) {
    static PRINTED: Once = Once::new();
    PRINTED.call_once(|| {
        for Warning { message, hint } in [given.misspelled_variables(), config::suspicious_values(given)].concat() {
            output::note(&format!("warning: {}: {message}; {hint}", e2d_runtime::status::code::Code::ConfigWarning));
        }
    });
}

#[cfg(test)]
mod tests;
