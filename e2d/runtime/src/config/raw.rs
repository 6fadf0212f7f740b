//! Raw configuration input: flags, environment variables and the file.
//!
//! The first of these sources that sets a key wins, and lists are not merged. An empty variable counts as unset,
//! because environment files often contain `E2D_X=`. An unknown `E2D_*` variable is only a warning, so that a node
//! still starts after an upgrade or a rollback.

use super::error::{ConfigError, InvalidConfigError, Origin, ValueError, Warning};
use super::file::{ConfigFile, Entry};
use super::key::{Decl, Key, Shape};
use super::keys;
use super::mounted::DIRECTORIES_VARIABLE;
use super::suspicious;
use e2d_terminal::spelling;
use std::ffi::{OsStr, OsString};
use std::path::Path;

const PREFIX: &str = "E2D_";

/// The unparsed flags, environment variables and configuration file. They may contain secrets, so this type does not
/// implement `Debug`.
#[derive(Clone, Default)]
pub struct RawConfig {
    flags: Vec<(String, OsString)>,
    variables: Vec<(OsString, OsString)>,
    /// The `ETCDCTL_*` variables, which only the agent reads.
    etcdctl: Vec<(OsString, OsString)>,
    file: Option<ConfigFile>,
    aws_warnings: Vec<Warning>,
    /// About etcd's own variables, which matter only to `e2d run`.
    pub(super) etcd_warnings: Vec<Warning>,
}

/// The unparsed values of one key, each with its origin. Never empty.
pub(super) type RawValues = Vec<(String, Origin)>;

impl RawConfig {
    /// Collects the flags, each under the name or alias that was used and without dashes, and the `E2D_*` variables.
    pub fn new(
        flags: impl IntoIterator<Item = (String, OsString)>,
        environment: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Self {
        let ours = |name: &OsStr| name.as_encoded_bytes().starts_with(PREFIX.as_bytes());
        let (mut variables, others): (Vec<_>, Vec<_>) =
            environment.into_iter().partition(|(name, value)| ours(name) && !value.is_empty());
        variables.sort();
        let cloud_warnings = others.iter().filter_map(|(name, value)| suspicious::cloud_variable(name, value));
        let aws_warnings = cloud_warnings.chain(suspicious::missing_aws_secret(&others)).collect();
        let etcd_warnings = others.iter().filter_map(|(name, value)| suspicious::etcd_variable(name, value)).collect();

        let mut etcdctl = others;
        etcdctl.retain(|(name, value)| name.as_encoded_bytes().starts_with(b"ETCDCTL_") && !value.is_empty());
        Self { flags: flags.into_iter().collect(), variables, etcdctl, file: None, aws_warnings, etcd_warnings }
    }

    /// Adds a configuration file.
    #[must_use]
    pub fn with_file(self, file: ConfigFile) -> Self {
        Self { file: Some(file), ..self }
    }

    /// Reads the configuration file that `--config` or `E2D_CONFIG` names, if any.
    pub fn read_file(self) -> Result<Self, ConfigError> {
        match self.parse_outside_file(&keys::CONFIG)? {
            None => Ok(self),
            Some((path, _)) => Ok(self.with_file(ConfigFile::read(Path::new(path.as_str()))?)),
        }
    }

    /// Warns about a configuration file in the working directory, which is read only on request.
    pub(super) fn unread_file(&self) -> Option<Warning> {
        (self.file.is_none() && Path::new("e2d.toml").is_file()).then(|| Warning {
            message: "e2d.toml in the working directory is not read".into(),
            hint: "to use it, pass --config e2d.toml".into(),
        })
    }

    /// Parses one key from the flags and the environment only.
    fn parse_outside_file<T>(&self, key: &'static Key<T>) -> Result<Option<(T, Origin)>, ConfigError> {
        let Some((text, origin)) =
            self.flag_or_variable_values(&key.decl)?.and_then(|values| values.into_iter().next())
        else {
            return Ok(None);
        };
        match (key.parse)(&text) {
            Ok(value) => Ok(Some((value, origin))),
            Err(fault) => Err(ConfigError::of(&key.decl, origin, &text, fault)),
        }
    }

    /// Returns the values of `key` from the highest-precedence source that sets it.
    pub(super) fn raw_values(&self, key: &'static Decl, entries: &[Entry]) -> Result<Option<RawValues>, ConfigError> {
        if let Some(raw) = self.flag_or_variable_values(key)? {
            return Ok(Some(raw));
        }
        let Some(entry) = entries.iter().find(|entry| entry.key.name == key.name) else {
            return Ok(None);
        };
        match &entry.values {
            Ok(values) => {
                let raw = values.iter().map(|text| (text.clone(), entry.origin.clone())).collect();
                Ok(Some(split(key, &raw)))
            }
            Err((shown, reason)) => Err(ConfigError::of(key, entry.origin.clone(), shown, ValueError::new(*reason))),
        }
    }

    /// Returns the file's entries, and an error for each unknown key. Both are empty without a file.
    pub(super) fn entries(&self) -> Result<(Vec<Entry>, Vec<ConfigError>), ConfigError> {
        self.file.as_ref().map_or(Ok((Vec::new(), Vec::new())), ConfigFile::entries)
    }

    /// Returns a warning for each `E2D_*` variable that matches no key.
    pub(super) fn unknown_variables(&self) -> Vec<Warning> {
        let known: Vec<String> = keys::known().flat_map(Decl::variables).chain([DIRECTORIES_VARIABLE.into()]).collect();
        // The shared prefix would make any two short names look alike.
        let suffixes = || known.iter().filter_map(|variable| variable.strip_prefix(PREFIX));

        let names = self.variables.iter().map(|(name, _)| name.to_string_lossy());
        names
            .filter(|name| !known.iter().any(|variable| variable == name))
            .map(|name| Warning {
                message: format!(
                    "unknown environment variable {:?} is ignored",
                    name.chars().take(80).collect::<String>()
                ),
                hint: match spelling::nearest(name.trim_start_matches(PREFIX), suffixes()) {
                    Some(near) => format!("did you mean {PREFIX}{near}?"),
                    None => "unset it if it was meant for e2d".into(),
                },
            })
            .collect()
    }

    /// Returns a warning for each variable that is one typo away from that of a key, while that one is not set. Unlike
    /// other unknown variables, it can hardly belong to another version or program.
    #[must_use]
    pub fn misspelled_variables(&self) -> Vec<Warning> {
        let known: Vec<String> = keys::known().flat_map(Decl::variables).collect();
        let given: Vec<_> = self.variables.iter().map(|(name, _)| name.to_string_lossy().into_owned()).collect();

        let typo = |name: &String| {
            let meant = known.iter().find(|variable| spelling::is_typo(name, variable) && !given.contains(variable))?;
            let message = format!("unknown environment variable {name:?} is ignored");
            Some(Warning { message, hint: format!("did you mean {meant}?") })
        };
        given.iter().filter(|name| !known.contains(name)).filter_map(typo).collect()
    }

    /// Returns a warning for each `ETCDCTL_*` variable that would change how etcdctl connects, but not the agent.
    pub(super) fn ignored_etcdctl_variables(&self) -> Vec<Warning> {
        const PREFIXES: [&str; 4] = ["ETCDCTL_INSECURE", "ETCDCTL_DISCOVERY", "ETCDCTL_KEEPALIVE", "ETCDCTL_AUTH"];
        let hint = "unset it; `e2d agent --help` lists the supported variables";

        let names = self.etcdctl.iter().map(|(name, _)| name.to_string_lossy());
        let ignored = names.filter(|name| PREFIXES.iter().any(|prefix| name.starts_with(prefix)));
        ignored.map(|name| Warning { message: format!("variable {name} is ignored"), hint: hint.into() }).collect()
    }

    fn flag_or_variable_values(&self, key: &'static Decl) -> Result<Option<RawValues>, ConfigError> {
        let mut found = Vec::new();
        for name in key.flags() {
            for (_, value) in self.flags.iter().filter(|(flag, _)| flag == name) {
                found.push((text(key, value, Origin::Flag(name.to_owned()))?, Origin::Flag(name.to_owned())));
            }
        }
        if !found.is_empty() {
            return check_conflicts(key, found).map(|values| Some(split(key, &values)));
        }
        for name in key.variables() {
            if let Some((_, value)) = self.variables.iter().find(|(variable, _)| variable == name.as_str()) {
                found.push((text(key, value, Origin::Variable(name.clone()))?, Origin::Variable(name)));
            }
        }

        if found.is_empty()
            && let Some(name) = keys::agent::etcdctl_variable(key)
            && let Some((_, value)) = self.etcdctl.iter().find(|(variable, _)| variable == name.as_str())
        {
            found.push((text(key, value, Origin::Variable(name.clone()))?, Origin::Variable(name)));
        }

        if found.is_empty() { Ok(None) } else { check_conflicts(key, found).map(|values| Some(split(key, &values))) }
    }
}

/// Returns a warning for each effective value that is probably a mistake.
pub fn suspicious_values(raw: &RawConfig) -> Vec<Warning> {
    let (entries, _) = raw.entries().unwrap_or_default();
    let mut warnings = Vec::new();
    for key in keys::known() {
        let mut values = raw.raw_values(key, &entries).ok().flatten().unwrap_or_default();
        // Every command prints these warnings, and etcdctl's variables may not be meant for e2d.
        values.retain(|(_, origin)| !matches!(origin, Origin::Variable(name) if !name.starts_with(PREFIX)));
        warnings.extend(values.iter().filter_map(|(text, origin)| suspicious::setting(key, text, origin)));
    }
    warnings.extend_from_slice(&raw.aws_warnings);

    let text_of = |key: &'static Decl| Some(raw.raw_values(key, &entries).ok()??.pop()?.0);
    if let Some(store) = text_of(&keys::SNAPSHOT_URL.decl) {
        let data_dir = text_of(&keys::DATA_DIR.decl).unwrap_or_else(|| "data".into());
        warnings.extend(suspicious::store_in_data_dir(&store, &data_dir));
    }

    warnings.extend(overridden_store(raw, &entries));

    let seeds = raw.raw_values(&keys::BOOTSTRAP_ADDRS.decl, &entries).ok().flatten().unwrap_or_default();
    for own in [&keys::CLIENT_ADDR.decl, &keys::PEER_ADDR.decl] {
        let Some(address) = text_of(own) else { continue };
        warnings.extend(seeds.iter().find_map(|(seed, _)| suspicious::seed_with_etcd_port(seed, own, &address)));
    }

    let is_set = |key: &'static Decl| matches!(raw.raw_values(key, &entries), Ok(Some(_)));
    if is_set(&keys::BOOTSTRAP_ADDRS.decl) && !is_set(&keys::REQUIRED_CLUSTER_SIZE.decl) {
        warnings.push(Warning {
            message: "bootstrap-addrs names other nodes, but required-cluster-size is 1 by default".into(),
            hint: "set --required-cluster-size to 3 or 5, or to 1 if this node is meant to serve alone".into(),
        });
    }
    warnings
}

/// Warns if a variable replaces the file's backup store. Unlike a flag, a leftover variable is easily overlooked.
fn overridden_store(raw: &RawConfig, entries: &[Entry]) -> Option<Warning> {
    let key = &keys::SNAPSHOT_URL.decl;
    let (used, Origin::Variable(name)) = raw.raw_values(key, entries).ok()??.pop()? else { return None };
    let entry = entries.iter().find(|entry| entry.key.name == key.name)?;

    let is_same_store = entry.values.as_ref().is_ok_and(|values| values.contains(&used));
    (!is_same_store).then(|| Warning {
        message: format!("{} ({}) is ignored, because {name} is set", key.name, entry.origin),
        hint: format!("unset {name} to use the file's backup store, or remove the setting from the file"),
    })
}

/// Treats keys that only the command `owner` has as unknown: an error in the file, and a warning as a variable.
pub fn check_unused(
    raw: &RawConfig,
    unused: impl Iterator<Item = &'static Decl>,
    owner: &str,
) -> Result<Vec<Warning>, InvalidConfigError> {
    let (entries, _) = raw.entries()?;
    let hint = || format!("remove it; only `{owner}` has this setting");

    let mut problems = Vec::new();
    let mut warnings = Vec::new();
    for key in unused {
        if let Some(entry) = entries.iter().find(|entry| entry.key.name == key.name) {
            let name = format!("{:?}", key.name);
            problems.push(ConfigError::UnknownKey { name, origin: entry.origin.clone(), hint: hint() });
        }
        for name in key.variables().filter(|name| raw.variables.iter().any(|(set, _)| set == name.as_str())) {
            warnings.push(Warning { message: format!("variable {name} is ignored"), hint: hint() });
        }
    }

    if problems.is_empty() { Ok(warnings) } else { Err(InvalidConfigError { problems }) }
}

/// Returns whether a flag, an `E2D_*` variable or the file sets one of these keys.
pub fn sets_any(raw: &RawConfig, mut keys: impl Iterator<Item = &'static Decl>) -> bool {
    let own = RawConfig { etcdctl: Vec::new(), ..raw.clone() };
    let (entries, _) = own.entries().unwrap_or_default();
    keys.any(|key| !matches!(own.raw_values(key, &entries), Ok(None)))
}

fn text(key: &'static Decl, value: &OsStr, origin: Origin) -> Result<String, ConfigError> {
    match value.to_str() {
        Some(text) => Ok(text.to_owned()),
        None => Err(ConfigError::of(key, origin, &value.to_string_lossy(), ValueError::new("not UTF-8"))),
    }
}

/// Rejects a single-valued key that is set more than once with different values, for example through an alias.
fn check_conflicts(key: &'static Decl, values: RawValues) -> Result<RawValues, ConfigError> {
    let differs = values.iter().find(|(text, _)| *text != values[0].0);
    match differs {
        Some((_, second)) if !key.is_list() => {
            Err(ConfigError::Conflict { key, first: values[0].1.clone(), second: second.clone() })
        }
        _ => Ok(values),
    }
}

/// Splits list values into items. Empty items are dropped, so that a trailing comma is harmless. If all items are
/// empty, they are kept, so that the key's parser rejects them.
fn split(key: &'static Decl, values: &RawValues) -> RawValues {
    let separate = |(text, origin): &(String, Origin)| -> RawValues {
        let items: Vec<&str> = match (key.shape, origin) {
            (Shape::Commas, _) => text.split(',').map(str::trim).collect(),
            (Shape::Words, Origin::Variable(_)) => text.split_whitespace().collect(),
            _ => vec![text.as_str()],
        };
        items.into_iter().map(|item| (item.to_owned(), origin.clone())).collect()
    };
    let items: RawValues = values.iter().flat_map(separate).collect();
    if !key.is_list() || items.iter().all(|(text, _)| text.is_empty()) {
        return items;
    }
    items.into_iter().filter(|(text, _)| !text.is_empty()).collect()
}
