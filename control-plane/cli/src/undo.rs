//! `control-plane undo`.

use super::source::{SourceArgs, SourceCommand};
use super::{print, usage};
use anyhow::Result;
use clap::Args;
use control_plane_runtime::deploy::history;
use control_plane_runtime::deploy::history::source::Source;
use control_plane_runtime::error::Reported;
use control_plane_undo::undo::Arguments;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format};

/// Arguments of `undo`.
#[derive(Debug, Args)]
#[command(
    after_help = "Restores deleted objects and everything that was deleted with them, with the same UIDs, by default \
    from just before the deletion began. It writes them to etcd directly, which bypasses admission. Without --yes, it \
    only previews. With --yes, it checks the result, and prints the command that takes it back. To finish an \
    interrupted undo, run it again.\n\n\
    If an unfinished deletion would destroy a disk, --yes first sets the volume's reclaim policy to Retain.\n\n\
    Examples:\n  control-plane undo namespace shop --dry-run\n  control-plane undo deployment/web -n shop --yes\n  \
    control-plane undo --since 10m -n shop --revert --delete-created\n  control-plane undo --helm-release web -n shop\n  \
    control-plane undo secret/login -n shop --revert"
)]
pub struct UndoArgs {
    #[command(flatten)]
    arguments: Arguments,
    #[arg(output_flag())]
    output: Format,
    #[command(flatten)]
    source: SourceArgs,
}

impl UndoArgs {
    pub(super) fn execute(self) -> Result<(), Failure> {
        // Usage errors come before any connection.
        self.arguments.request(self.source.commands()).map_err(|message| usage(&message))?;
        self.run()
    }
}

impl SourceCommand for UndoArgs {
    const NAME: &str = "undo";

    fn source(&self) -> &SourceArgs {
        &self.source
    }

    /// Plans the undo, and applies it only with `--yes`.
    ///
    /// Prints the action for each affected object even if the undo is refused or fails, and then returns that error.
    async fn run_on(&self, source: &impl Source) -> Result<()> {
        let request = self.arguments.request(self.source.commands()).map_err(anyhow::Error::msg)?;
        let mut undo = Box::pin(history::prepare_undo(source, request)).await?;
        let outcome = Box::pin(undo.run()).await;

        let report = match self.output {
            Format::Json => output::json(&undo.json(outcome.is_ok())).map_err(Reported)?,
            Format::Table => undo.text(outcome.is_ok()),
        };
        print(&report).and(outcome)
    }
}
