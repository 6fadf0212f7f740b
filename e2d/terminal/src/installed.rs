//! Finds the packaged systemd service on this machine, so that a command needs none of its settings.

use e2d_support::input;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;

/// The variable that selects a service by the name of its unit.
pub const UNIT_VARIABLE: &str = "E2D_UNIT";
pub const SUPERVISOR_UNIT: &str = "e2d";

/// Is not a setting, and so lacks their prefix.
const ADOPTED_VARIABLE: &str = "_E2D_ADOPTED_UNIT";
static ANNOUNCED: OnceLock<&str> = OnceLock::new();

/// The package creates this directory, which only root and the service's group can search.
const PACKAGE_DIRECTORY: &str = "/etc/e2d/";

/// What a unit in `deploy/systemd` sets.
struct Unit {
    name: &'static str,
    data_dir: &'static str,
    environment_files: &'static [&'static str],
}

const UNITS: [Unit; 2] = [
    Unit {
        name: SUPERVISOR_UNIT,
        data_dir: "/var/lib/etcd/data",
        environment_files: &["/etc/e2d/e2d.env", "/etc/kubernetes/e2d.env"],
    },
    Unit { name: "e2d-agent", data_dir: "/var/lib/e2d-agent", environment_files: &["/etc/e2d/agent.env"] },
];

#[non_exhaustive]
pub struct Service {
    pub unit: &'static str,
    /// The service's variables that this process lacks. They can include credentials.
    pub variables: BTreeMap<String, String>,
}

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FindError {
    #[error("this machine has both e2d.service and e2d-agent.service")]
    Ambiguous,
    #[error("cannot read the service's settings in {path}: {error}")]
    Unreadable { path: &'static str, error: io::Error },
    #[error("{UNIT_VARIABLE} is {0:?}, which is not one of e2d's units")]
    UnknownUnit(String),
}

impl FindError {
    #[must_use]
    pub fn hint(&self) -> &'static str {
        match self {
            Self::Ambiguous | Self::UnknownUnit(_) => {
                "as root, run `export E2D_UNIT=e2d` or `export E2D_UNIT=e2d-agent`"
            }
            Self::Unreadable { error, .. } if error.kind() == ErrorKind::PermissionDenied => {
                "run this command with sudo"
            }
            Self::Unreadable { .. } => "save that file as UTF-8 text, with one NAME=value on each line",
        }
    }
}

impl Service {
    /// Makes an error of this process say where its settings come from, because the user did not pass them.
    pub fn announce(&self) {
        ANNOUNCED.get_or_init(|| self.unit);
    }

    /// Gives these settings to a process that takes the place of this one, and announces them there.
    pub fn hand_over(&self, command: &mut Command) {
        // The environment now has a data directory, so the new process does not look for a service again.
        command.envs(&self.variables).env_remove(UNIT_VARIABLE).env(ADOPTED_VARIABLE, self.unit);
    }
}

/// Names the service whose settings this process has taken, if any.
pub(crate) fn note_adopted_service() {
    let unit = ANNOUNCED.get().map(ToString::to_string).or_else(|| std::env::var(ADOPTED_VARIABLE).ok());
    if let Some(unit) = unit {
        crate::output::note(&format!("using the settings of {unit}.service"));
    }
}

/// What the user's flags and variables select.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Selection {
    Nothing,
    /// Other settings, such as a backup store. They can be combined with a service's, but only on request.
    Settings,
    /// A data directory, a socket or a configuration file. A service's variables could override the latter.
    Node,
}

/// Returns the service that [`UNIT_VARIABLE`] names, unless the user has selected a node. Otherwise returns the only one
/// that is configured or has run, unless the user has selected anything, or `./data` is a node's data directory.
pub fn find(selection: Selection) -> Result<Option<Service>, FindError> {
    if selection == Selection::Node {
        return Ok(None);
    }
    if let Some(name) = std::env::var(UNIT_VARIABLE).ok().filter(|name| !name.is_empty()) {
        let unit = UNITS.iter().find(|unit| unit.name == name.trim_end_matches(".service"));
        let unit = unit.ok_or(FindError::UnknownUnit(name))?;
        return Ok(Some(unit.service(unit.read_settings()?)));
    }
    if selection == Selection::Settings || is_data_dir("data") {
        return Ok(None);
    }

    let mut found = Vec::new();
    for unit in &UNITS {
        let settings = unit.read_settings()?;
        if !settings.is_empty() || is_data_dir(unit.data_dir) {
            found.push(unit.service(settings));
        }
    }
    if found.len() > 1 { Err(FindError::Ambiguous) } else { Ok(found.pop()) }
}

/// A failed start leaves only a lock file, which does not count.
fn is_data_dir(path: &str) -> bool {
    let path = Path::new(path);
    let has_state = match path.join("e2d").read_dir() {
        Ok(entries) => entries.flatten().any(|entry| entry.file_name() != "lock"),
        // Another user's node.
        Err(_) => path.join("e2d").is_dir(),
    };
    has_state || path.join("member").is_dir()
}

/// Warns about the first line in each of the services' files that looks like a setting, but that systemd ignores.
pub fn warn_about_ignored_lines() {
    for path in UNITS.iter().flat_map(|unit| unit.environment_files) {
        let text = input::read_to_string(path).unwrap_or_default();
        let ignored = text.lines().zip(1..).find_map(|(line, number)| Some((number, fix_for_ignored_line(line)?)));

        if let Some((number, fix)) = ignored {
            crate::output::note(&format!("warning: systemd ignores {path}:{number}; {fix}"));
        }
    }
}

/// Knows only the usual mistakes, because any other text could be part of a value with several lines.
fn fix_for_ignored_line(line: &str) -> Option<&'static str> {
    let line = line.trim_start();
    let (name, _) = line.split_once(['=', ':'])?;

    let is_yaml = line[name.len()..].starts_with(':') && ["E2D_", "AWS_"].iter().any(|prefix| name.starts_with(prefix));
    let is_flag = name.contains('-') && name.trim_end().chars().all(|c| c.is_ascii_lowercase() || c == '-');

    if line.starts_with("export ") {
        Some("remove `export`")
    } else if name.strip_prefix('\u{feff}').is_some_and(|name| !name.starts_with('#')) {
        Some("save the file without a byte order mark")
    } else if is_yaml || is_flag {
        Some("write a setting as a variable, such as E2D_SNAPSHOT_URL=s3://BUCKET/PREFIX/")
    } else {
        None
    }
}

impl Unit {
    fn read_settings(&self) -> Result<BTreeMap<String, String>, FindError> {
        let mut settings = BTreeMap::new();

        for &path in self.environment_files {
            // That another program's directory cannot be searched says nothing about e2d.
            let may_exist = Path::new(path).try_exists().unwrap_or_else(|_| path.starts_with(PACKAGE_DIRECTORY));
            if may_exist {
                let text = input::read_to_string(path).map_err(|error| FindError::Unreadable { path, error })?;
                settings.extend(parse_environment(&text));
            }
        }
        Ok(settings)
    }

    fn service(&self, mut variables: BTreeMap<String, String>) -> Service {
        variables.retain(|_, value| !value.is_empty());
        variables.entry("E2D_DATA_DIR".to_owned()).or_insert_with(|| self.data_dir.to_owned());
        variables.retain(|name, _| std::env::var_os(name).is_none_or(|value| value.is_empty()));
        Service { unit: self.name, variables }
    }
}

/// Parses a systemd environment file, and skips what is not an assignment.
#[must_use]
pub fn parse_environment(text: &str) -> BTreeMap<String, String> {
    let mut environment = BTreeMap::new();

    for line in text.replace("\\\n", "").split(['\n', '\r']) {
        let Some((name, value)) = line.split_once('=') else { continue };
        let name = name.trim();
        let is_variable = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        if is_variable {
            environment.insert(name.to_owned(), unquote(value.trim()));
        }
    }
    environment
}

/// Unlike a shell, systemd keeps the spaces, quotes and comments inside an unquoted value.
fn unquote(value: &str) -> String {
    if value.starts_with(['"', '\'']) {
        return shlex::split(value).map_or_else(|| value.to_owned(), |parts| parts.concat());
    }

    let between_backslashes: Vec<String> = value.split(r"\\").map(|part| part.replace('\\', "")).collect();
    between_backslashes.join(r"\")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_agrees_with_the_packaged_units() {
        let files = [
            include_str!("../../../deploy/systemd/e2d.service"),
            include_str!("../../../deploy/systemd/e2d-agent.service"),
        ];

        for (unit, file) in UNITS.iter().zip(files) {
            let listed = file.lines().filter_map(|line| line.strip_prefix("EnvironmentFile="));
            let paths: Vec<&str> = listed.map(|path| path.trim_start_matches('-')).collect();

            assert_eq!(paths, unit.environment_files);
            assert!(file.contains(&format!("\nEnvironment=E2D_DATA_DIR={}\n", unit.data_dir)), "{}", unit.name);
        }
    }

    #[test]
    fn only_lines_that_were_meant_as_settings_get_a_warning() {
        for line in ["export A=b", "\u{feff}E2D_NAME=a", "E2D_NAME: a", "snapshot-url = none", "--data-dir=a"] {
            assert!(fix_for_ignored_line(line).is_some(), "{line:?}");
        }
        for line in ["", "# data-dir: a", "\u{feff}# a=b", "E2D_SNAPSHOT_URL=s3://a-b/", "bm90/YQ=="] {
            assert_eq!(fix_for_ignored_line(line), None, "{line:?}");
        }
    }

    #[test]
    fn values_are_read_as_systemd_reads_them() {
        for (text, expected) in [
            (" A = b \r\n", Some("b")),
            ("A=old\nA=new", Some("new")),
            ("A=\"b  $c\"", Some("b  $c")),
            ("A=it's  $(id) # c", Some("it's  $(id) # c")),
            ("A=b\\\nc", Some("bc")),
            (r"A=b\ c\\d", Some(r"b c\d")),
            ("#A=b\n; A=b\nexport A=b", None),
        ] {
            let values: Vec<String> = parse_environment(text).into_values().collect();

            assert_eq!(values, Vec::from_iter(expected), "{text:?}");
        }
    }
}
