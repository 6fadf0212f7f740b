//! A cluster without a cluster file: any Kubernetes whose etcd is run or backed up by e2d.

use super::{controller, encryption, invalid_settings};
use crate::deploy::backups::E2dCli;
use crate::support::{input, kube_client};
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use control_plane_undo::{Keyring, PREFIX, shell_command};
use e2d_terminal::installed;
use std::collections::BTreeMap;

const CONFIG: &str = "E2D_CONFIG";
const DATA_DIR: &str = "E2D_DATA_DIR";
const SNAPSHOT_URL: &str = "E2D_SNAPSHOT_URL";
/// Where the Helm chart mounts the API server's file, if it has one.
const PLUGIN_ENCRYPTION_CONFIG: &str = "/etc/e2d-undo/encryption.yaml";
const DEFAULT_DATA_DIR: &str = "data";
const FIND_SETTINGS: &str = "run as root on a machine with e2d, and pass its settings with --e2d-config or \
    --e2d-data-dir; to find them, run `systemctl cat e2d`";

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Any cluster on e2d")]
#[group(id = "standalone", multiple = true, conflicts_with_all = ["file", "cluster", "local", "state_dir"])]
pub struct Settings {
    /// Kubeconfig of a cluster administrator; only `undo` needs one [default: $KUBECONFIG, then ~/.kube/config]
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<Utf8PathBuf>,
    /// Kubeconfig context [default: the current context]
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
    /// Configuration file of e2d; with any flag of this group, e2d's environment variables also apply
    #[arg(long, value_name = "FILE")]
    e2d_config: Option<Utf8PathBuf>,
    /// Data directory of the e2d on this machine
    #[arg(long, value_name = "DIR")]
    e2d_data_dir: Option<Utf8PathBuf>,
    /// Backup store [default: that of e2d]
    #[arg(long, value_name = "URL")]
    snapshot_url: Option<String>,
    /// Epoch of an agent's backups [default: the latest; `undo` and a summary also search earlier ones]
    #[arg(long, value_name = "EPOCH")]
    epoch: Option<String>,
    /// File that the API server gets as --encryption-provider-config
    #[arg(long, value_name = "FILE")]
    encryption_config: Option<Utf8PathBuf>,
    /// Prefix of the API server's keys in etcd [default: /registry]
    #[arg(long, value_name = "PREFIX", value_parser = parse_prefix)]
    etcd_prefix: Option<String>,
    /// Run for `kubectl e2d`, in the agent's Pod
    #[arg(long, hide = true)]
    plugin: bool,
    /// A word of the kubectl flags that the operator gave the plugin, for suggested commands; repeatable
    #[arg(long, hide = true, requires = "plugin", allow_hyphen_values = true)]
    plugin_flag: Vec<String>,
}

impl Settings {
    pub fn is_given(&self) -> bool {
        self.plugin || self.epoch.is_some() || !self.flags().is_empty()
    }

    pub fn is_plugin(&self) -> bool {
        self.plugin
    }

    pub fn earlier_epoch(&self) -> Option<String> {
        self.epoch.clone().filter(|epoch| epoch != "latest")
    }

    /// Returns the flags that were given, for another command, except for the epoch.
    pub fn flags(&self) -> Vec<String> {
        let others = given_flags(&[
            ("--e2d-config", self.e2d_config.as_deref().map(Utf8Path::as_str)),
            ("--e2d-data-dir", self.e2d_data_dir.as_deref().map(Utf8Path::as_str)),
            ("--snapshot-url", self.snapshot_url.as_deref()),
            ("--encryption-config", self.encryption_config.as_deref().map(Utf8Path::as_str)),
            ("--etcd-prefix", self.etcd_prefix.as_deref()),
        ]);
        [self.kubectl_flags(), others].concat()
    }

    pub fn kubectl_flags(&self) -> Vec<String> {
        if self.plugin {
            return self.plugin_flag.clone();
        }

        given_flags(&[
            ("--kubeconfig", self.kubeconfig.as_deref().map(Utf8Path::as_str)),
            ("--context", self.context.as_deref()),
        ])
    }

    /// People pass kubectl's flags out of habit, unaware that these turn off the cluster file.
    fn connection_hint(&self) -> String {
        let has_only_kubectl_flags = self.is_given() && !self.plugin && self.flags() == self.kubectl_flags();
        if has_only_kubectl_flags {
            format!(
                "for a cluster from `control-plane up`, leave out --kubeconfig and --context, so that its cluster file \
                 is used; for any other, {FIND_SETTINGS}"
            )
        } else {
            FIND_SETTINGS.to_owned()
        }
    }

    pub(super) fn prefix(&self) -> &str {
        self.etcd_prefix.as_deref().unwrap_or(PREFIX)
    }

    /// Returns e2d's settings from this process's environment and from the flags, which take precedence.
    fn e2d_environment(&self) -> BTreeMap<String, String> {
        let mut environment = BTreeMap::new();
        for (name, value) in std::env::vars_os() {
            let name = name.to_string_lossy();
            if name.starts_with("E2D_") && !value.is_empty() {
                environment.insert(name.into_owned(), value.to_string_lossy().into_owned());
            }
        }

        environment.extend(self.e2d_config.iter().map(|path| (CONFIG.to_owned(), path.to_string())));
        environment.extend(self.e2d_data_dir.iter().map(|path| (DATA_DIR.to_owned(), path.to_string())));
        environment.extend(self.snapshot_url.iter().map(|url| (SNAPSHOT_URL.to_owned(), url.clone())));
        environment
    }
}

/// Completes the user's settings with those of the packaged service on this machine, as `e2d` does.
fn with_installed_service(mut given: BTreeMap<String, String>) -> Result<BTreeMap<String, String>> {
    let selection = if given.contains_key(CONFIG) || given.contains_key(DATA_DIR) {
        installed::Selection::Node
    } else if given.contains_key(SNAPSHOT_URL) {
        installed::Selection::Settings
    } else {
        installed::Selection::Nothing
    };

    let found = installed::find(selection).map_err(|error| invalid_settings(error.to_string(), error.hint()))?;
    let Some(mut service) = found else { return Ok(given) };
    service.announce();

    given.remove(installed::UNIT_VARIABLE);
    service.variables.extend(given);
    Ok(service.variables)
}

fn given_flags(flags: &[(&str, Option<&str>)]) -> Vec<String> {
    flags.iter().filter_map(|&(flag, value)| Some([flag.to_owned(), value?.to_owned()])).flatten().collect()
}

/// Normalizes a prefix as the API server does, with `path.Join("/", prefix)` and a final slash.
fn parse_prefix(text: &str) -> Result<String, &'static str> {
    if text.is_empty() || text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        return Err("expected a path without spaces, such as /registry");
    }

    let mut parts = Vec::new();
    for part in text.split('/') {
        match part {
            "" | "." => {}
            ".." => parts.truncate(parts.len().saturating_sub(1)),
            _ => parts.push(format!("{part}/")),
        }
    }
    Ok(format!("/{}", parts.concat()))
}

pub struct Standalone {
    pub(super) settings: Settings,
    pub(super) keyring: Keyring,
    /// e2d's settings, which can include credentials.
    environment: BTreeMap<String, String>,
    /// Whether this machine's files from `boot` supply what the flags do not.
    is_own_cluster: bool,
}

impl Standalone {
    /// Reads the settings and the keys. Sends no request.
    pub fn open(settings: Settings) -> Result<Self> {
        let given = settings.e2d_environment();
        let has_selection = [CONFIG, DATA_DIR, SNAPSHOT_URL].into_iter().any(|name| given.contains_key(name));
        let selects_e2d = settings.is_given() && has_selection;
        let is_own_cluster = !selects_e2d && controller::is_controller();
        let environment = if is_own_cluster { controller::e2d_environment()? } else { with_installed_service(given)? };

        let mounted = Utf8Path::new(PLUGIN_ENCRYPTION_CONFIG);
        let keyring = match &settings.encryption_config {
            Some(path) => encryption::load(path, settings.prefix())?,
            None if settings.plugin && mounted.exists() => encryption::load(mounted, settings.prefix())?,
            None if is_own_cluster => {
                encryption::load(Utf8Path::new(controller::ENCRYPTION_CONFIG), settings.prefix())?
            }
            None => Keyring::default(),
        };
        Ok(Self { settings, keyring, environment, is_own_cluster })
    }

    pub(super) fn e2d(&self) -> Result<E2dCli> {
        Ok(E2dCli::with_environment(self.environment.clone())?.with_epoch(self.settings.epoch.as_deref()))
    }

    pub(super) async fn connect(&self) -> Result<E2dCli> {
        let e2d = self.e2d()?.with_data_dir(&self.data_dir()?);
        let socket = e2d.socket()?;
        match e2d_etcd::socket::connect(&socket).await {
            Ok(_) => Ok(e2d),
            Err(error) => {
                let hint = self.settings.connection_hint();
                Err(invalid_settings(format!("cannot connect to e2d at {socket}: {error}"), &hint))
            }
        }
    }

    pub(super) async fn api(&self) -> Result<kube::Client> {
        let flags = self.settings.kubectl_flags();
        if self.is_own_cluster && flags.is_empty() {
            return Box::pin(controller::admin_client()).await;
        }

        let kubeconfig = addons::kubeconfig::read(self.settings.kubeconfig.as_deref());
        kube_client::with_long_timeout(kubeconfig, self.settings.context.clone()).await.map_err(|error| {
            let command = shell_command(&["kubectl", "config", "get-contexts"], &flags);
            let hint = format!("pass an administrator's --kubeconfig and --context; to check them, run `{command}`");
            invalid_settings(format!("cannot load the kubeconfig: {error}"), &hint)
        })
    }

    /// Resolves the directory with the admin socket in the same order as e2d.
    fn data_dir(&self) -> Result<Utf8PathBuf> {
        if let Some(directory) = self.environment.get(DATA_DIR) {
            return Ok(directory.into());
        }
        let Some(path) = self.environment.get(CONFIG) else { return Ok(DEFAULT_DATA_DIR.into()) };

        let invalid = |problem: &str| invalid_settings(format!("cannot read {path}: {problem}"), FIND_SETTINGS);
        let text = input::load(Utf8Path::new(path)).map_err(|error| invalid(&error.to_string()))?;
        // The parser's message quotes the file, which can hold credentials.
        let table: toml::Table = toml::from_str(&text).map_err(|_| invalid("it is not valid TOML"))?;
        Ok(table.get("data-dir").and_then(toml::Value::as_str).unwrap_or(DEFAULT_DATA_DIR).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_is_normalized_as_in_the_api_server() {
        for (given, expected) in [("registry", "/registry/"), ("/a//b/", "/a/b/"), ("/", "/"), ("../a/./b/..", "/a/")] {
            assert_eq!(parse_prefix(given).unwrap(), expected);
        }
        assert!(parse_prefix("").is_err() && parse_prefix("/registry\r").is_err());
    }
}
