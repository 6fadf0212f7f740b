//! `control-plane disks`.

use super::target::TargetArgs;
use clap::{Args, Subcommand};
use control_plane_runtime::deploy::disks::{self, Decision, Verdict, report};
use e2d_terminal::conventions::{Flags as _, dry_run_by_default};
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format};

#[derive(Debug, Subcommand)]
pub enum DisksCommand {
    /// List the released disks with their size and age
    List(ListArgs),
    /// Delete the disks that were released before the backup history starts
    Prune(PruneArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "A disk is released when its claim is deleted. AWS charges for it until it is deleted too.\n\n\
    Examples:\n  control-plane disks list\n  control-plane disks list --output json")]
pub struct ListArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[arg(output_flag())]
    output: Format,
}

#[derive(Debug, Args)]
#[command(arg = dry_run_by_default())]
#[command(after_help = "Deletes only this cluster's unused disks of the StorageClass ebs-retain, and their \
    PersistentVolumes. No backup has their data. Safe to interrupt and run again.\n\n\
    Examples:\n  control-plane disks prune\n  control-plane disks prune --yes")]
pub struct PruneArgs {
    /// Delete no other disks than these, as the preview suggests
    #[arg(value_name = "DISK")]
    disks: Vec<String>,
    #[command(flatten)]
    target: TargetArgs,
    #[arg(output_flag())]
    output: Format,
    /// Delete the disks permanently
    #[arg(yes_flag())]
    yes: bool,
}

impl DisksCommand {
    pub(super) fn run(&self) -> Result<(), Failure> {
        match self {
            Self::List(args) => args.run(),
            Self::Prune(args) => args.run(),
        }
    }
}

impl ListArgs {
    fn run(&self) -> Result<(), Failure> {
        let released = self.target.run(async |target| Box::pin(disks::list(&target)).await)?;
        output::print(&if self.output == Format::Json { output::json(&released)? } else { report::disks(&released) })
    }
}

impl PruneArgs {
    fn run(&self) -> Result<(), Failure> {
        let decisions = self.target.run(async |target| Box::pin(disks::prune(&target, &self.disks, self.yes)).await)?;
        let text = if self.output == Format::Json { output::json(&decisions)? } else { report::decisions(&decisions) };
        output::print(&text)?;

        // More disks may be due by the time the operator confirms.
        let due = decisions.iter().filter(|decision| decision.verdict == Verdict::Delete);
        let ids: Vec<&str> = due.map(Decision::id).collect();
        if !ids.is_empty() {
            let flags = self.target.flags();
            let words = ["control-plane", "disks", "prune", "--yes"]
                .into_iter()
                .chain(ids)
                .chain(flags.iter().map(String::as_str));
            let command = shlex::try_join(words).map_err(Failure::failed)?;
            output::note(&format!("nothing was changed; to delete the disks permanently, run `{command}`"));
        }
        Ok(())
    }
}
