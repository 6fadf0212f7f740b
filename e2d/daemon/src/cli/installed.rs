//! Gives a command the settings of the packaged service on this machine.
//!
//! The binary executes itself again with the service's environment, from which the cloud SDKs read their credentials.

use super::code::Code;
use super::exit::{Exit, Failure};
use super::output::note;
use super::root::Root;
use crate::config::key::Decl;
use crate::config::keys;
use clap::ArgMatches;
use e2d_terminal::installed::{self, SUPERVISOR_UNIT, Service, UNIT_VARIABLE};
use std::convert::Infallible;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;

/// The settings that select a node or a backup store.
const SELECTORS: [&str; 3] = ["config", "data-dir", "snapshot-url"];
/// The IDs of the flags with which a client command selects them.
const SELECTOR_FLAGS: [&str; 4] = ["config", "data_dir", "snapshot_url", "socket"];
/// These commands also work where no daemon has been set up.
const STANDALONE_COMMANDS: [&str; 3] = ["doctor", "env", "generate"];

const SERVICE_USER: &str = "etcd";
const RUNUSER: &str = "/usr/sbin/runuser";

/// Replaces this process if the command is to use an installed service. Only the `e2d` binary may call this.
pub fn adopt_installed_service(arguments: &[OsString]) -> Result<(), Failure> {
    let is_selected_by_variable = keys::all().filter(|key| SELECTORS.contains(&key.name)).any(is_in_environment);
    if matches!(installed::find(is_selected_by_variable), Ok(None)) {
        return Ok(());
    }

    // `execute` reports a usage error.
    let mut root = Root::command();
    let Ok(matches) = root.try_get_matches_from_mut(arguments) else { return Ok(()) };
    let name = matches.subcommand_name().unwrap_or_default();
    let (command, flags) = innermost(&root, &matches);

    let is_daemon = matches!(name, "run" | "agent");
    let works_on_node = command.get_arguments().any(|argument| argument.get_long() == Some("data-dir"));
    if is_daemon || !works_on_node {
        return Ok(());
    }

    match installed::find(is_selected_by_variable || is_selected_by_flag(flags)) {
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

fn innermost<'a>(command: &'a clap::Command, matches: &'a ArgMatches) -> (&'a clap::Command, &'a ArgMatches) {
    let Some((name, inner)) = matches.subcommand() else { return (command, matches) };
    command.find_subcommand(name).map_or((command, matches), |child| innermost(child, inner))
}

fn is_in_environment(key: &Decl) -> bool {
    key.variables().any(|name| std::env::var_os(name).is_some_and(|value| !value.is_empty()))
}

/// `doctor` takes the flags of `run`, any of which describes a daemon other than the service.
fn is_selected_by_flag(flags: &ArgMatches) -> bool {
    let daemon_flags = keys::all().filter(|key| key.name != keys::VERBOSE.decl.name).flat_map(Decl::flags);
    daemon_flags.chain(SELECTOR_FLAGS).any(|selector| flags.ids().any(|id| id == selector))
}

fn execute_with(service: &Service, name: &str, arguments: &[OsString]) -> io::Result<Infallible> {
    service.announce();
    let binary = std::env::current_exe()?;

    // Root would pass the checks of file permissions that the daemon fails.
    let checks_permissions = name == "doctor" && service.unit == SUPERVISOR_UNIT;
    let mut command = if checks_permissions && can_switch_user() {
        note(&format!("checking as its user, {SERVICE_USER}"));
        let mut runuser = Command::new(RUNUSER);
        runuser.args(["-u", SERVICE_USER, "--"]).arg(binary).current_dir("/");
        runuser
    } else {
        Command::new(binary)
    };

    // The environment now has a data directory, so the new process does not look for a service again.
    Err(command.args(arguments).envs(&service.variables).env_remove(UNIT_VARIABLE).exec())
}

fn can_switch_user() -> bool {
    let has_user = nix::unistd::User::from_name(SERVICE_USER).is_ok_and(|user| user.is_some());
    nix::unistd::geteuid().is_root() && has_user && Path::new(RUNUSER).exists()
}
