//! Gives a command the settings of the packaged service on this machine.
//!
//! The binary executes itself again with the service's environment, from which the cloud SDKs read their credentials.

use super::Cli;
use super::code::Code;
use super::exit::{Exit, Failure};
use super::output::note;
use clap::ArgMatches;
use clap::CommandFactory as _;
use e2d_runtime::config::key::Decl;
use e2d_runtime::config::keys;
use e2d_runtime::config::mounted::Mounted;
use e2d_terminal::installed::{self, SUPERVISOR_UNIT, Selection, Service};
use std::convert::Infallible;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;

/// The IDs of the flags that select a node.
const NODE_FLAGS: [&str; 4] = ["config", "data-dir", "data_dir", "socket"];
const LOG_FLAGS: [&str; 3] = ["log-format", "log-level", "verbose"];
/// These commands also work where no daemon has been set up.
const STANDALONE_COMMANDS: [&str; 3] = ["doctor", "env", "generate"];

const SERVICE_USER: &str = "etcd";
const RUNUSER: &str = "/usr/sbin/runuser";

/// Replaces this process if the command is to use an installed service. Only the `e2d` binary may call this.
pub fn adopt_installed_service(arguments: &[OsString]) -> Result<(), Failure> {
    adopt_renewed_credentials(arguments)?;

    // `execute` reports a usage error.
    let mut root = Cli::command();
    let Ok(matches) = root.try_get_matches_from_mut(arguments) else { return Ok(()) };
    let name = matches.subcommand_name().unwrap_or_default();
    let (command, flags) = innermost(&root, &matches);

    let is_daemon = matches!(name, "run" | "agent");
    let works_on_node = command.get_arguments().any(|argument| argument.get_long() == Some("data-dir"));
    if is_daemon || !works_on_node {
        return Ok(());
    }

    let selection = flags.ids().map(|id| selection_by_flag(id.as_str())).fold(selection_by_variables(), Selection::max);
    if selection == Selection::Nothing {
        installed::warn_about_ignored_lines();
    }

    match installed::find(selection) {
        Ok(None) => Ok(()),
        Ok(Some(service)) => {
            let Err(error) = execute_with(&service, name, &arguments[1..]);
            let hint = "cannot apply the service's settings; pass its --data-dir or --config";
            Err(Failure::failed_with_hint(error, hint).reason(Code::ServiceUnknown))
        }
        Err(error) if STANDALONE_COMMANDS.contains(&name) => {
            note(&format!("warning: {}: {error}; using the defaults\nhint: {}", Code::ServiceUnknown, error.hint()));
            Ok(())
        }
        Err(error) => {
            let hint = error.hint();
            Err(Failure::with_hint(Exit::TryAgain, error, hint).reason(Code::ServiceUnknown))
        }
    }
}

/// In a Pod, the environment has the credentials with which the container started.
fn adopt_renewed_credentials(arguments: &[OsString]) -> Result<(), Failure> {
    let mounted = Mounted::read().unwrap_or_else(|error| {
        note(&format!("warning: cannot read E2D_ENV_DIRS: {error}; changes of these settings need a restart"));
        Mounted::default()
    });
    let renewed = mounted.renewed_credentials();
    if renewed.is_empty() {
        return Ok(());
    }

    let failed = |error| Failure::failed(error).reason(e2d_runtime::code::Code::ReexecFailed);
    let mut command = Command::new(std::env::current_exe().map_err(failed)?);
    for (name, value) in renewed {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    Err(failed(command.args(&arguments[1..]).exec()))
}

fn innermost<'a>(command: &'a clap::Command, matches: &'a ArgMatches) -> (&'a clap::Command, &'a ArgMatches) {
    let Some((name, inner)) = matches.subcommand() else { return (command, matches) };
    command.find_subcommand(name).map_or((command, matches), |child| innermost(child, inner))
}

fn is_in_environment(key: &Decl) -> bool {
    key.variables().any(|name| std::env::var_os(name).is_some_and(|value| !value.is_empty()))
}

fn selection_by_variables() -> Selection {
    if is_in_environment(&keys::CONFIG.decl) || is_in_environment(&keys::DATA_DIR.decl) {
        Selection::Node
    } else if is_in_environment(&keys::SNAPSHOT_URL.decl) {
        Selection::Settings
    } else {
        Selection::Nothing
    }
}

/// `doctor` takes the flags of `run`, which describe a daemon other than the service.
fn selection_by_flag(id: &str) -> Selection {
    let is_daemon_flag = !LOG_FLAGS.contains(&id) && keys::all().flat_map(Decl::flags).any(|flag| flag == id);

    if NODE_FLAGS.contains(&id) {
        Selection::Node
    } else if is_daemon_flag || id == "snapshot_url" {
        Selection::Settings
    } else {
        Selection::Nothing
    }
}

fn execute_with(service: &Service, name: &str, arguments: &[OsString]) -> io::Result<Infallible> {
    let binary = std::env::current_exe()?;

    // Root would pass the checks of file permissions that the daemon fails.
    let checks_permissions = name == "doctor" && service.unit == SUPERVISOR_UNIT;
    let mut command = if checks_permissions && can_switch_user() {
        note(&format!("checking as the service's user, {SERVICE_USER}"));
        let mut runuser = Command::new(RUNUSER);
        runuser.args(["-u", SERVICE_USER, "--"]).arg(binary).current_dir("/");
        runuser
    } else {
        Command::new(binary)
    };

    service.hand_over(&mut command);
    Err(command.args(arguments).exec())
}

fn can_switch_user() -> bool {
    let has_user = nix::unistd::User::from_name(SERVICE_USER).is_ok_and(|user| user.is_some());
    nix::unistd::geteuid().is_root() && has_user && Path::new(RUNUSER).exists()
}
