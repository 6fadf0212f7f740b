//! Warns about values that are valid but probably a mistake, such as a path that ends in a comment.
//!
//! Such a value is still used unchanged, because a backup store or data directory may already exist under that name.

use super::error::{Origin, Warning, display_value};
use super::key::Decl;
use super::keys;
use e2d_terminal::stray;
use std::ffi::OsStr;

/// Checks one value of a key.
pub(super) fn setting(key: &Decl, text: &str, origin: &Origin) -> Option<Warning> {
    let is_store = key.name == keys::SNAPSHOT_URL.decl.name;
    let (problem, fix) = match stray::find(text) {
        Some(stray) => (stray.to_string(), stray.fix()),
        None if is_store && text.contains(['?', '#']) => {
            ("has a query or fragment".into(), "remove it, and set AWS options with AWS_* variables")
        }
        None => return None,
    };

    let caution = if is_store {
        "; that selects another backup store, so first copy any existing backups there"
    } else if key.name == keys::DATA_DIR.decl.name {
        "; that selects another directory, so first stop e2d and move any existing data there"
    } else {
        ""
    };

    let value = display_value(key, text);
    Some(Warning {
        message: format!("{} = {value} ({origin}) {problem}, which is used as part of the value", key.name),
        hint: format!("{fix}{caution}"),
    })
}

/// Checks a variable of a cloud, which is usually set in the same environment file. The warning omits the value, which
/// may be secret.
pub(super) fn cloud_variable(name: &OsStr, value: &OsStr) -> Option<Warning> {
    let is_of_cloud = |name: &&str| ["AWS_", "AZURE_", "GOOGLE_"].iter().any(|prefix| name.starts_with(prefix));
    let name = name.to_str().filter(is_of_cloud)?;
    // The SDK expands `~` in the paths of its configuration files.
    let stray = stray::find(value.to_str()?.trim_start_matches("~/"))?;
    Some(Warning {
        message: format!("variable {name} {stray}, which is used as part of the value"),
        hint: stray.fix().into(),
    })
}
