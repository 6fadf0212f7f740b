//! Flags that select the local node, shared by all client commands.

use camino::Utf8PathBuf;
use clap::Args;
use e2d_runtime::config::{self, InvalidConfigError, RawConfig, Site, SiteConfig, keys};
use std::ffi::OsString;

/// Selects a node by its data directory.
#[derive(Debug, Clone, Args)]
pub struct SiteArgs {
    /// Data directory of the node [env: `E2D_DATA_DIR`, default: data, or the installed service's]
    #[arg(long, value_name = "DIR", global = true, help_heading = "Node selection")]
    data_dir: Option<OsString>,
    /// Daemon configuration file, read for the data directory and backup store [env: `E2D_CONFIG`]
    #[arg(long, value_name = "FILE", global = true, help_heading = "Node selection")]
    config: Option<OsString>,
    /// Admin socket of the daemon [default: e2d/e2d.sock in the data directory]
    #[arg(long, value_name = "FILE", global = true, help_heading = "Node selection")]
    socket: Option<Utf8PathBuf>,
}

impl SiteArgs {
    /// Combines these flags with the environment.
    pub fn raw_config(&self, environment: impl IntoIterator<Item = (OsString, OsString)>) -> RawConfig {
        let flags = [("data-dir", &self.data_dir), ("config", &self.config)];
        RawConfig::new(given_flags(flags), environment)
    }

    /// Resolves the data directory, backup store and etcd binaries. Reads the configuration file, if any.
    pub fn site(
        &self,
        environment: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Result<Site, InvalidConfigError> {
        self.read(environment)?.into_released()
    }

    pub(super) fn read(
        &self,
        environment: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Result<SiteConfig, InvalidConfigError> {
        let given = self.raw_config(environment).read_file()?;
        config::parse_site(&given).inspect(|_| super::print_warnings(&given))
    }

    /// Returns the path of the daemon's admin socket.
    #[must_use]
    pub fn socket(&self, site: &Site) -> Utf8PathBuf {
        self.socket.clone().unwrap_or_else(|| site.socket())
    }

    pub(super) fn socket_path(&self, site: &SiteConfig) -> Utf8PathBuf {
        self.socket.clone().unwrap_or_else(|| site.socket())
    }

    /// Appends these flags to a shell command, so that it selects the same node.
    pub(super) fn append_to(&self, command: &str) -> String {
        let socket = self.socket.as_ref().map(|socket| ("socket".to_owned(), socket.as_os_str().to_owned()));
        append_flags(command, self.flags().into_iter().chain(socket))
    }

    pub(super) fn flags(&self) -> Vec<(String, OsString)> {
        given_flags([("data-dir", &self.data_dir), ("config", &self.config)]).collect()
    }
}

/// Returns whether a flag, a variable or the file sets the backup store. Only the default store depends on the cluster
/// size, so this compares the stores for sizes 1 and 3.
pub(super) fn is_store_named(
    flags: &[(String, OsString)],
    environment: &[(OsString, OsString)],
) -> Result<bool, InvalidConfigError> {
    let of_size = |size: &str| {
        let size = (keys::REQUIRED_CLUSTER_SIZE.decl.name.to_owned(), OsString::from(size));
        let others = flags.iter().filter(|(name, _)| *name != size.0).cloned();
        let given = RawConfig::new(others.chain([size.clone()]), environment.iter().cloned());
        config::parse_site(&given.read_file()?).map(|site| site.store)
    };
    Ok(of_size("1")? == of_size("3")?)
}

/// Returns whether the backup store is the default of a single node, and no daemon has created it.
pub(super) fn lacks_default_store(site: &SiteConfig) -> bool {
    let default = site.data_dir.join("e2d/store");
    !default.exists() && site.store == config::store::Location::Directory(default)
}

/// Keeps the flags that have a value.
pub(super) fn given_flags<'a>(
    flags: impl IntoIterator<Item = (&'static str, &'a Option<OsString>)>,
) -> impl Iterator<Item = (String, OsString)> {
    flags.into_iter().filter_map(|(name, value)| value.clone().map(|value| (name.to_owned(), value)))
}

pub(super) fn append_flags(command: &str, flags: impl Iterator<Item = (String, OsString)>) -> String {
    flags.fold(command.to_owned(), |command, (name, value)| {
        format!("{command} --{name}={}", shlex::try_quote(&value.to_string_lossy()).unwrap_or_default())
    })
}
