//! `e2d run`: builds the flags from the configuration key declarations.

use clap::builder::ValueParser;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use e2d_runtime::config::key::{Decl, Sources, Support};
use e2d_runtime::config::{self, DraftConfig, InvalidConfigError, RawConfig, keys};
use std::ffi::OsString;

/// The flags of `e2d run`, each under the name or alias that was used. Their values may be secret.
#[derive(Clone, Default)]
pub struct RunArgs {
    pub(super) flags: Vec<(String, OsString)>,
}

impl std::fmt::Debug for RunArgs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.flags.iter().map(|(name, _)| name)).finish()
    }
}

impl RunArgs {
    /// Combines these flags with the environment. Does not read the configuration file.
    pub fn raw_config(&self, verbose: bool, environment: impl IntoIterator<Item = (OsString, OsString)>) -> RawConfig {
        let verbose = verbose.then(|| (keys::VERBOSE.decl.name.to_owned(), OsString::from("true")));
        RawConfig::new(self.flags.iter().cloned().chain(verbose), environment)
    }

    /// Returns whether these flags, the environment or the configuration file set the backup store.
    pub(super) fn is_store_named(&self) -> Result<bool, InvalidConfigError> {
        let environment: Vec<_> = std::env::vars_os().collect();
        super::site::is_store_named(&self.flags, &environment)
    }

    /// Parses these flags, the environment and the configuration file.
    pub(super) fn draft(&self) -> Result<DraftConfig, InvalidConfigError> {
        let given = self.raw_config(false, std::env::vars_os()).read_file()?;
        config::parse(&given).inspect(|_| super::print_warnings(&given))
    }
}

/// Hides the flags of `run`, except `--config`, in the help of another command that accepts them.
pub fn hide_in_help(arg: Arg) -> Arg {
    let is_inherited = keys::all().any(|key| arg.get_id() == key.name && key.name != keys::CONFIG.decl.name);
    if is_inherited { arg.hide(true) } else { arg }
}

/// Builds the flag for a key's name or one of its aliases. It accepts any text: values are parsed later, together with
/// the environment and the file, so that all invalid values are reported in the same way.
pub(super) fn flag(key: &Decl, spelling: &'static str) -> Arg {
    let mut arg = Arg::new(spelling)
        .long(spelling)
        .value_parser(ValueParser::os_string())
        .help_heading(key.section.title())
        .help(key.help)
        .long_help(key.long_help())
        .action(if key.is_list() { ArgAction::Append } else { ArgAction::Set })
        .hide(spelling != key.name)
        .hide_short_help(key.effect != Support::Works);
    if key.is_switch() {
        arg = arg.num_args(0..=1).require_equals(true).default_missing_value("true").value_name("BOOL");
    } else {
        let may_begin_with_dash = key.value_name == "TIME" || key.name == keys::ETCD_ARG.decl.name;
        arg = arg.value_name(key.value_name).allow_hyphen_values(may_begin_with_dash);
    }
    if let Some(short) = key.short.filter(|_| spelling == key.name) {
        arg = arg.short(short);
    }
    arg
}

pub(super) fn value<'a>(matches: &'a ArgMatches, spelling: &str) -> impl Iterator<Item = &'a OsString> + use<'a> {
    let given = matches.value_source(spelling) == Some(ValueSource::CommandLine);
    given.then(|| matches.get_many::<OsString>(spelling)).flatten().into_iter().flatten()
}

impl Args for RunArgs {
    fn augment_args(command: Command) -> Command {
        let keys = keys::all().filter(|key| key.places != Sources::FlagOnly);
        let flags = keys.flat_map(|key| key.flags().map(move |spelling| flag(key, spelling)));
        command.args(flags).after_help(
            "Each flag has an environment variable and a file key, such as --host, E2D_HOST and host.\n\n\
             Examples:\n  \
             e2d run\n  \
             e2d run --config /etc/e2d/e2d.toml\n  \
             e2d run --required-cluster-size 3 --bootstrap-addrs 10.0.0.1,10.0.0.2,10.0.0.3 --config keys.toml",
        )
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for RunArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let spellings = keys::all().filter(|key| key.places != Sources::FlagOnly).flat_map(Decl::flags);
        let flags = spellings.flat_map(|name| value(matches, name).map(|value| (name.to_owned(), value.clone())));
        Ok(Self { flags: flags.collect() })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
