//! `control-plane local`: arguments and output of the local control plane commands.

use super::backups::{RestoreOptions, SnapshotOptions};
use super::failed;
use super::site::default_directory;
use camino::Utf8PathBuf;
use clap::{Args, Subcommand};
use control_plane_runtime::local::state_dir::{ClusterStatus, Options, STATUS_FILE, StateDir};
use control_plane_runtime::local::{commands, session, supervisor};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format, Table};

/// Arguments of `local`.
#[derive(Debug, Args)]
#[command(after_help = "To work with its backups, pass --local to snapshot, history, browse, undo or restore.\n\n\
    Examples:\n  control-plane local up --controllers 3\n  \
    export KUBECONFIG=$(control-plane local kubeconfig)\n  control-plane addons apply\n  control-plane local kill 2\n  \
    control-plane local down")]
pub struct LocalArgs {
    #[command(subcommand)]
    pub verb: LocalVerb,
    /// State directory [default: `$XDG_STATE_HOME/control-plane` or `~/.local/state/control-plane`]
    #[arg(long = "state-dir", alias = "folder", value_name = "DIR", global = true)]
    pub folder: Option<Utf8PathBuf>,
}

/// Subcommands of `local`.
#[derive(Debug, Subcommand)]
pub enum LocalVerb {
    /// Start the control plane and wait until it is ready
    #[command(after_help = "Example:\n  control-plane local up --controllers 3")]
    Up(UpArgs),
    /// Show the state of each controller's components
    #[command(after_help = "Example:\n  control-plane local status")]
    Status(StatusArgs),
    /// Write the admin kubeconfig and print its path
    #[command(after_help = "Example:\n  export KUBECONFIG=$(control-plane local kubeconfig)")]
    Kubeconfig,
    /// Simulate a machine failure: kill a controller and delete its disk; it is replaced automatically
    #[command(after_help = "Example:\n  control-plane local kill 2")]
    Kill {
        /// Controller number, as shown by `control-plane local status`
        #[arg(value_name = "N")]
        number: u8,
    },
    /// Save a final snapshot, stop all controllers and delete their disks
    #[command(after_help = "Example:\n  control-plane local pause")]
    Pause,
    /// Start a paused or stopped control plane with its previous options and data
    #[command(after_help = "Example:\n  control-plane local resume")]
    Resume,
    /// Same as `control-plane snapshot --local`
    #[command(hide = true)]
    Snapshot(SnapshotOptions),
    /// Same as `control-plane restore --local`
    #[command(hide = true)]
    Restore(RestoreOptions),
    /// Stop the control plane, keeping its data for the next start
    #[command(after_help = "Example:\n  control-plane local down")]
    Down {
        /// Delete the state directory, including all data, backups and secrets
        #[arg(long)]
        delete: bool,
    },
    /// Run the supervisor (started by `up`)
    #[command(name = "supervise", alias = "tend", hide = true)]
    Tend,
}

/// Arguments of `local up`.
#[derive(Debug, Args)]
pub struct UpArgs {
    /// Number of controllers; 3 requires root, to create network namespaces
    #[arg(long, value_name = "N", default_value = "1", value_parser = ["1", "3"])]
    pub controllers: String,
    /// Port for the Kubernetes API on 127.0.0.1
    #[arg(long, value_name = "PORT", default_value_t = 6443)]
    pub port: u16,
    /// Directory to search before PATH for the e2d, etcd and Kubernetes binaries; repeatable
    #[arg(long = "bin-dir", alias = "programs", value_name = "DIR")]
    pub programs: Vec<Utf8PathBuf>,
    /// Path to a cluster file, whose first cluster is used [default: a built-in cluster named `local`]
    #[arg(file_flag())]
    pub file: Option<Utf8PathBuf>,
}

/// Arguments of `local status`.
#[derive(Debug, Args)]
pub struct StatusArgs {
    #[arg(output_flag())]
    pub output: Format,
}

impl LocalArgs {
    /// Runs a `control-plane local` subcommand on the control plane in the state directory.
    pub(super) fn execute(self) -> Result<(), Failure> {
        let directory = self.folder.unwrap_or_else(default_directory);
        let state_dir = StateDir(camino::absolute_utf8(directory).map_err(Failure::failed)?);

        let outcome = match self.verb {
            LocalVerb::Up(args) => args.setting().and_then(|setting| commands::up(&state_dir, Some(&setting))),
            LocalVerb::Status(args) => return args.execute(&state_dir),
            LocalVerb::Kubeconfig => {
                // Print the path before writing the file. Otherwise a failure would leave `KUBECONFIG=$(...)` empty,
                // and kubectl would fall back to another cluster.
                output::print(&format!("{}\n", state_dir.kubeconfig()))?;
                commands::write_kubeconfig(&state_dir)
            }
            LocalVerb::Kill { number } => commands::kill(&state_dir, number),
            LocalVerb::Pause => commands::pause(&state_dir),
            // Without new options, `up` uses the saved ones.
            LocalVerb::Resume => commands::up(&state_dir, None),
            LocalVerb::Snapshot(options) => options.run_local(&state_dir),
            LocalVerb::Restore(options) => options.run_local(&state_dir),
            LocalVerb::Down { delete: true } => commands::delete(&state_dir),
            LocalVerb::Down { delete: false } => commands::down(&state_dir).map(|keeps_disks| {
                if keeps_disks {
                    output::note(
                        "no final snapshot was saved; the disks are kept for the next `control-plane local up`",
                    );
                }
            }),
            // The background process that `up` starts.
            LocalVerb::Tend => supervisor::run(&state_dir),
        };
        outcome.map_err(failed)
    }
}

impl UpArgs {
    fn setting(self) -> anyhow::Result<Options> {
        let absolute = |path: Utf8PathBuf| camino::absolute_utf8(path);
        Ok(Options {
            controllers: self.controllers.parse()?,
            port: self.port,
            programs: self.programs.into_iter().map(absolute).collect::<Result<_, _>>()?,
            file: self.file.map(absolute).transpose()?,
        })
    }
}

impl StatusArgs {
    /// Prints the status that the local supervisor last saved, as JSON or with one row per component. If the supervisor
    /// is not running, that status is stale, so an empty one is printed.
    fn execute(&self, state_dir: &StateDir) -> Result<(), Failure> {
        let is_running = commands::is_running(state_dir).map_err(failed)?;
        let saved: Option<ClusterStatus> = state_dir.read(STATUS_FILE).map_err(Failure::failed)?;
        let status = match saved {
            Some(status) if is_running => status,
            _ => ClusterStatus::default(),
        };
        if self.output == Format::Json {
            return output::print(&output::json(&status)?);
        }

        let mut table = Table::new(&["CONTROLLER", "ADDRESS", "COMPONENT", "STATE", "PID", "RESTARTS", "MEMORY"]);
        for controller in &status.controllers {
            let controller_cells = [controller.number.to_string(), controller.address.to_string()];
            if let Some(error) = &controller.trouble {
                table.row(controller_cells.clone().into_iter().chain(["-".into(), error.clone()]));
            }

            for component in &controller.programs {
                let state = match (component.is_ready, component.pid) {
                    (true, _) => "ready",
                    (false, Some(_)) => "starting",
                    (false, None) => "waiting",
                };
                let pid = component.pid.map_or_default(|pid| pid.to_string());
                let memory = component.pid.map_or_default(|pid| format!("{} MB", memory_megabytes(pid)));
                let component_cells =
                    [component.name.clone(), state.into(), pid, component.restarts.to_string(), memory];
                table.row(controller_cells.clone().into_iter().chain(component_cells));
            }
        }
        output::print(&table.text())
    }
}

/// Returns the total resident memory of a component and the processes that it started.
fn memory_megabytes(pid: u32) -> u64 {
    let pids = session::processes(&[pid]).into_iter();
    let kilobytes = pids.filter_map(|pid| {
        let status = fs_err::read_to_string(format!("/proc/{pid}/status")).ok()?;
        let line = status.lines().find(|line| line.starts_with("VmRSS:"))?;
        line.split_whitespace().nth(1)?.parse::<u64>().ok()
    });
    kilobytes.sum::<u64>() / 1024
}
