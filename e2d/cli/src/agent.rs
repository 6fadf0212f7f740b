//! `e2d agent`: its flags, and the check that its data directory is its own.

use super::exit::{Exit, Failure};
use super::{RunArgs, logging, run};
use camino::Utf8Path;
use clap::{ArgMatches, Args, Command, FromArgMatches};
use e2d_core::base::code::Code as CoreCode;
use e2d_runtime::config::key::{Decl, Sources};
use e2d_runtime::config::{self, InvalidConfigError, keys};

const HELP: &str = "\
Each flag has an environment variable and a file key, such as --cacert, E2D_CACERT and cacert.

Examples:
  e2d agent --kubeadm --data-dir /var/lib/e2d-agent --snapshot-url s3://bucket/prod/
  e2d agent --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key \\
    --snapshot-url s3://bucket/prod/";

fn settings() -> impl Iterator<Item = Decl> {
    keys::agent::all().filter(|key| key.places != Sources::FlagOnly)
}

/// The flags of `e2d agent`, which are built from the configuration keys like those of `e2d run`.
#[derive(Debug)]
pub struct AgentArgs(RunArgs);

impl Args for AgentArgs {
    fn augment_args(command: Command) -> Command {
        let flags = settings().map(|key| {
            let flag = run::flag(&key, key.name);
            match keys::agent::etcdctl_variable(&key) {
                Some(variable) => flag.long_help(format!("{}\n[env: {variable}]", key.long_help())),
                None => flag,
            }
        });
        command.args(flags).after_help(HELP)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for AgentArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut flags = Vec::new();
        for key in settings() {
            flags.extend(run::value(matches, key.name).map(|value| (key.name.to_owned(), value.clone())));
        }
        Ok(Self(RunArgs { flags }))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl AgentArgs {
    pub(super) fn execute(&self, verbose: bool) -> Result<(), Failure> {
        let given = self.0.raw_config(verbose, std::env::vars_os()).read_file().map_err(InvalidConfigError::from)?;
        let (mut config, warnings) = config::parse_agent(&given)?;
        logging::start(config.log);
        super::log_each(&warnings);

        let site = &mut config.site;
        site.data_dir = camino::absolute_utf8(&site.data_dir).map_err(Failure::failed)?;
        check_data_dir(&site.data_dir)?;
        let (_, _lock) = e2d_runtime::supervisor::prepare_state_dir(
            &site.data_dir,
            e2d_runtime::node::disk::store_dir(&site.store),
        )?;

        e2d_runtime::agent::run(config)
    }
}

/// Refuses the data directory of etcd or `e2d run`, and any directory inside one.
fn check_data_dir(data_dir: &Utf8Path) -> Result<(), Failure> {
    const MARKERS: [(&str, &str); 3] = [("e2d/identity", "`e2d run`"), ("member/snap", "etcd"), ("member/wal", "etcd")];

    // The directory may not exist yet, and may be behind a symlink.
    let existing = data_dir.ancestors().find_map(|dir| dir.canonicalize_utf8().ok()).unwrap_or_default();
    for dir in existing.ancestors() {
        if let Some((_, owner)) = MARKERS.iter().find(|(marker, _)| dir.join(marker).exists()) {
            let error = format!("refusing to use --data-dir {data_dir}: {dir} is the data directory of {owner}");
            let hint = "give the agent its own, such as --data-dir /var/lib/e2d-agent; nothing was changed";
            let failure = Failure::boxed(Exit::BadConfiguration, error.into(), Some(hint.into()));
            return Err(failure.reason(CoreCode::DataDirWrongOwner));
        }
    }
    Ok(())
}
