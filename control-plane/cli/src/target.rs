//! Arguments shared by the commands that operate on a cluster in AWS.

use super::cluster_file::{read_cluster_file, select_cluster};
use super::failed;
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_runtime::cluster::{Cluster, ClusterFile};
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::deployed::Target;
use control_plane_runtime::error::Coded;
use control_plane_runtime::support::progress;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output::Format;
use jiff::SignedDuration;
use std::io::{self, IsTerminal as _, Write as _};
use std::time::Duration;

const DEFAULT_FILE: &str = "clusters.yaml";

/// Selects a cluster.
#[derive(Debug, Args)]
pub(super) struct TargetArgs {
    /// Path to the cluster file
    #[arg(file_flag(), default_value = DEFAULT_FILE)]
    file: Utf8PathBuf,
    /// Cluster name; required if the file defines several
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    #[arg(verbose_flag(), help = super::VERBOSE_HELP, help_heading = None::<&str>)]
    verbose: bool,
}

impl TargetArgs {
    /// Returns the flags that select the same cluster in another command.
    pub(super) fn flags(&self) -> Vec<String> {
        let mut flags = Vec::new();
        if self.file != DEFAULT_FILE {
            flags.extend(["--file".into(), self.file.to_string()]);
        }
        if let Some(cluster) = &self.cluster {
            flags.extend(["--cluster".into(), cluster.clone()]);
        }
        flags
    }

    /// Returns whether a flag names a cluster, or the default cluster file exists.
    pub(super) fn selects_cluster(&self) -> bool {
        // The parsed value does not show whether the default was spelled out.
        let names_file =
            std::env::args_os().any(|word| word == "--file" || word.as_encoded_bytes().starts_with(b"--file="));
        names_file || !self.flags().is_empty() || self.file.exists()
    }

    pub(super) fn configure_progress(&self) {
        progress::configure(self.verbose);
    }

    /// Reads the cluster file and selects the cluster.
    pub(super) fn read(&self) -> Result<(ClusterFile, Cluster), Failure> {
        let file = read_cluster_file(&self.file)?;
        let cluster = select_cluster(&self.file, &file, self.cluster.as_deref())?.1.clone();
        Ok((file, cluster))
    }

    /// Reads the cluster file, connects to AWS and runs a command.
    pub(super) fn run<T>(&self, command: impl AsyncFnOnce(Target) -> anyhow::Result<T>) -> Result<T, Failure> {
        self.configure_progress();
        let (file, cluster) = self.read()?;
        let runtime = super::runtime()?;
        let target = runtime.block_on(Target::connect(file, cluster)).map_err(failed)?;
        let result = runtime.block_on(command(target));
        // Dropping the runtime would wait for an interrupted prompt or a stuck DNS lookup.
        runtime.shutdown_background();
        result.map_err(failed)
    }
}

/// `--output`, for the commands that were released with `--json`.
#[derive(Debug, Args)]
pub(super) struct FormatArgs {
    #[arg(output_flag())]
    output: Format,
    #[arg(long, hide = true, conflicts_with = "output")]
    json: bool,
}

impl FormatArgs {
    pub(super) fn is_json(&self) -> bool {
        self.json || self.output == Format::Json
    }
}

/// Confirms a disruptive command.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Confirm {
    /// Do not ask for confirmation
    #[arg(yes_flag())]
    pub(super) yes: bool,
}

impl Confirm {
    /// Succeeds with `--yes`, or if the operator agrees on a terminal.
    pub(crate) fn ask(self, question: &str) -> anyhow::Result<()> {
        if self.yes || (io::stdin().is_terminal() && prompt(question)?) {
            return Ok(());
        }
        let error = Coded::new(Code::ConfirmationRequired, format!("not confirmed: {question}"));
        Err(error.hint("answer `yes` on a terminal, or pass --yes").exit(Exit::Usage).into())
    }
}

fn prompt(question: &str) -> io::Result<bool> {
    progress::clear();
    write!(io::stderr(), "{question} [y/N] ")?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Parses a `--timeout` value.
pub(super) fn timeout(text: &str) -> Result<Duration, &'static str> {
    let duration = text.parse::<SignedDuration>().ok().filter(|duration| (1..=86_400).contains(&duration.as_secs()));
    duration.map(SignedDuration::unsigned_abs).ok_or("expected a duration from 1s to 24h, such as 90s or 5m")
}
