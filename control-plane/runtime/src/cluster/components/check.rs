//! Validates `components`. Pure.
//!
//! Whether a flag exists, and whether its value is valid, depends on the component's version. The component decides
//! that when the first controller boots. Messages quote names but never values.

use super::flags::{self, FlagMap};
use super::metrics::{self, Listener};
use super::owned::{self, Table};
use super::{Components, Extras, FILES_DIR};
use crate::support::input::{unknown, yaml};
use serde_json::{Map, Value};

/// The longest file name that Linux accepts is 255 bytes, and a temporary file adds a prefix and a suffix.
const MAX_FILE_NAME_LENGTH: usize = 128;

/// Collects messages about the entries of maps.
#[derive(Default)]
struct Problems(Vec<String>);

pub(super) fn problems(components: &Components) -> Vec<String> {
    let mut problems = Problems::default();
    problems.component(components.api_server(), owned::API_SERVER_FLAGS, None);
    problems.admission(components.api_server());
    problems.component(
        components.controller_manager(),
        owned::CONTROLLER_MANAGER_FLAGS,
        Some(metrics::CONTROLLER_MANAGER),
    );
    problems.component(components.scheduler(), owned::SCHEDULER_FLAGS, Some(metrics::SCHEDULER));
    problems.component(components.kubelet(), owned::KUBELET_FLAGS, None);
    problems.kubelet_config(&components.kubelet.config);
    problems.flags("etcd.flags", &components.etcd.flags, etcd_flag);
    problems.flags("e2d", &components.e2d, e2d_setting);
    problems.0
}

/// Finds a scheduler configuration with which the scheduler cannot reach the API server.
pub(super) fn warnings(components: &Components) -> Vec<String> {
    let scheduler = components.scheduler();
    let config_flag = flags::entries(scheduler.flags).find(|(name, _)| *name == "config");
    let path = config_flag.map_or_default(|(_, items)| items.concat());
    let Some(name) = path.strip_prefix(&format!("{FILES_DIR}/scheduler/")) else { return Vec::new() };
    let Some(text) = scheduler.files.get(name) else { return Vec::new() };

    let problem = match yaml::parse::<Value>(text) {
        Ok(config) if config["clientConnection"]["kubeconfig"].is_string() => return Vec::new(),
        Ok(_) => "must set `clientConnection.kubeconfig` to /etc/kubernetes/kube-scheduler.yaml".into(),
        Err(error) => format!("is not valid YAML: {error}"),
    };
    vec![format!("components.scheduler.files: {name:?} {problem}")]
}

impl Problems {
    fn add(&mut self, field: &str, key: &str, problem: Option<String>) {
        self.0.extend(problem.map(|problem| format!("components.{field}: {key:?} {problem}")));
    }

    fn component(&mut self, extras: Extras<'_>, table: Table, listener: Option<Listener>) {
        let Extras { component, flags, feature_gates, files } = extras;
        self.flags(&format!("{component}.flags"), flags, |name, items| {
            if let Some(listener) = listener
                && listener.flag == name
            {
                return listener.refusal(items);
            }

            let refusal = owned::refusal(table, name).or_else(|| owned::refusal(owned::COMMON_FLAGS, name));
            refusal.or_else(|| items.iter().find_map(|item| missing_file(extras, item)))
        });
        for name in feature_gates.keys().filter(|name| !is_word(name, |c| c.is_ascii_uppercase(), "")) {
            let problem = "must be the name of a feature gate, such as MutatingAdmissionPolicy";
            self.add(&format!("{component}.feature_gates"), name, Some(problem.into()));
        }
        for (name, text) in files {
            self.add(&format!("{component}.files"), name, file(name, text));
        }
    }

    /// Checks the syntax of each flag, and then applies `check` to its name and items.
    fn flags(&mut self, field: &str, map: &FlagMap, check: impl Fn(&str, &[String]) -> Option<String>) {
        for (index, (key, value)) in map.iter().enumerate() {
            let name = flags::name(key);
            // Kubernetes also accepts `_` for `-`, which would bypass the check for managed flags.
            let is_name = is_word(name, |c| c.is_ascii_lowercase(), "-") && name == name.to_ascii_lowercase();
            let problem = match flags::items(value) {
                _ if !is_name => {
                    Some("must have only lowercase letters, digits and dashes; write `NAME: VALUE`".into())
                }
                _ if map.keys().take(index).any(|other| flags::name(other) == name) => Some("is set twice".into()),
                None => Some("must be text, a number, true, false, or a list of those".into()),
                Some(items) if items.iter().any(|item| item.contains(char::is_control)) => {
                    Some("must not contain line breaks or other control characters".into())
                }
                Some(items) => check(name, &items),
            };
            self.add(field, key, problem);
        }
    }

    fn admission(&mut self, api_server: Extras<'_>) {
        for (name, items) in flags::entries(api_server.flags).filter(|(name, _)| *name == "disable-admission-plugins") {
            let plugin =
                owned::ADMISSION_PLUGINS.iter().find(|plugin| items.iter().any(|item| item.contains(**plugin)));
            let problem = plugin.map(|plugin| format!("must not list {plugin}, which protects the controllers"));
            self.add("api_server.flags", name, problem);
        }
        for (_, name) in api_server.admission_files().filter(|(plugin, _)| *plugin == "PodSecurity") {
            self.add("api_server.files", name, Some("is managed by control-plane; use `pod_security` instead".into()));
        }
    }

    fn kubelet_config(&mut self, config: &Map<String, Value>) {
        for name in config.keys() {
            let is_field = is_word(name, |c| c.is_ascii_lowercase(), "");
            let syntax = (!is_field).then(|| "must be a KubeletConfiguration field, such as maxPods".into());
            self.add("kubelet.config", name, syntax.or_else(|| owned::refusal(owned::KUBELET_CONFIG, name)));
        }
    }
}

/// Whether `text` has a valid first character, and only ASCII letters, digits and `punctuation`.
fn is_word(text: &str, is_first: fn(char) -> bool, punctuation: &str) -> bool {
    text.starts_with(is_first) && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

/// A file that was dropped from `files` stays on a running machine, so a stale reference would fail only on a new one.
fn missing_file(extras: Extras<'_>, value: &str) -> Option<String> {
    let path = value.strip_prefix(FILES_DIR)?.strip_prefix('/')?;
    let component = extras.component;
    let name = path.strip_prefix(component).and_then(|rest| rest.strip_prefix('/'));
    // Some flags take several comma-separated paths, or a directory.
    let name = name.and_then(|name| name.split(',').next());
    let exists = path == component || name.is_some_and(|name| name.is_empty() || extras.files.contains_key(name));
    (!exists).then(|| format!("refers to a file in {FILES_DIR} that `components.{component}.files` does not define"))
}

fn file(name: &str, text: &str) -> Option<String> {
    if !is_word(name, |c| c.is_ascii_alphanumeric(), "-_.") || name.len() > MAX_FILE_NAME_LENGTH {
        Some(format!(
            "must be a file name of up to {MAX_FILE_NAME_LENGTH} letters, digits, '-', '_' or '.', starting with a \
             letter or digit"
        ))
    } else if has_private_key(text) {
        Some("contains a private key, but user data is not secret; put the key in the machine image instead".into())
    } else if text.contains(|c: char| c.is_control() && !"\t\r\n".contains(c)) {
        Some("must be text without control characters".into())
    } else {
        None
    }
}

/// Finds a PEM or PGP private key, or one that is embedded in a kubeconfig.
pub(super) fn has_private_key(text: &str) -> bool {
    ["PRIVATE KEY-----", "PRIVATE KEY BLOCK-----", "client-key-data"].iter().any(|marker| text.contains(marker))
}

fn etcd_flag(name: &str, items: &[String]) -> Option<String> {
    if name == metrics::ETCD.flag {
        return metrics::ETCD.refusal(items);
    }

    let value = items.join(",");
    if value.contains(char::is_whitespace) {
        return Some("must not contain whitespace, which e2d uses to separate etcd flags".into());
    }
    owned::refusal(owned::ETCD_FLAGS, name).or_else(|| {
        let error = e2d_etcd::launch::Extra::parse([format!("{name}={value}")]).err()?;
        Some(format!("is refused by e2d: {error}"))
    })
}

fn e2d_setting(name: &str, items: &[String]) -> Option<String> {
    if owned::TUNABLE_E2D_SETTINGS.contains(&name) {
        // e2d would ignore an empty variable.
        return items.concat().is_empty().then(|| "must not be empty".into());
    }
    let unknown =
        || format!("cannot be set in a cluster file: {}", unknown("setting", name, &owned::TUNABLE_E2D_SETTINGS));
    Some(owned::refusal(owned::E2D_SETTINGS, name).unwrap_or_else(unknown))
}
