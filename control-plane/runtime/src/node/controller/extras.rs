//! Merges the cluster file's `components` into the generated flags and files. Validation has already refused the flags
//! that must not change.

use crate::cluster::components::{Extras, FILES_DIR, flags};
use crate::node::service::Flags;
use crate::node::tree::{File, Private};
use camino::{Utf8Path, Utf8PathBuf};
use serde_json::{Map, Value};

/// Flags whose items are added to the generated ones. Any other flag replaces a generated default.
const EXTENDED: [&str; 3] = ["api-audiences", "controllers", "enable-admission-plugins"];
/// A flag that is repeated for each item of a list, because an item contains commas.
const REPEATED: &str = "tls-sni-cert-key";

impl Extras<'_> {
    /// Adds the extra flags. Paths in [`FILES_DIR`] are moved under `root`.
    pub(super) fn add_flags(&self, mut generated: Flags, root: &Utf8Path) -> Flags {
        let files_dir = root.join(FILES_DIR.trim_start_matches('/'));
        for (name, items) in flags::entries(self.flags) {
            let own = match generated.remove(name) {
                Some(own) if name == "controllers" => Some(without_disabled_controllers(&own, &items)),
                Some(own) if EXTENDED.contains(&name) => Some(own),
                _ => None,
            };

            let items = items.iter().map(|item| item.replace(FILES_DIR, files_dir.as_str()));
            let items: Vec<String> = own.into_iter().chain(items).collect();
            let values = if name == REPEATED { items } else { vec![items.join(",")] };
            generated = values.iter().fold(generated, |flags, value| flags.set(name, value));
        }
        generated
    }

    /// Returns the arguments of a component that takes its feature gates as a flag.
    pub(super) fn arguments(&self, generated: Flags, root: &Utf8Path) -> Vec<String> {
        let flags = self.add_flags(generated, root);
        let gates: Vec<String> = self.feature_gates.iter().map(|(name, is_on)| format!("{name}={is_on}")).collect();
        if gates.is_empty() { flags } else { flags.set("feature-gates", gates.join(",")) }.into_arguments()
    }

    pub(super) fn to_files(self, private: Private) -> impl Iterator<Item = File> {
        self.files.iter().map(move |(name, text)| File {
            path: self.file_path(name),
            text: text.clone().into(),
            private,
        })
    }

    /// Returns the path of one of the `files`, relative to the root.
    pub(super) fn file_path(&self, name: &str) -> Utf8PathBuf {
        [FILES_DIR.trim_start_matches('/'), self.component, name].into_iter().collect()
    }
}

/// Drops the generated controllers that `custom` disables, because the first mention of a controller decides.
fn without_disabled_controllers(generated: &str, custom: &[String]) -> String {
    let custom = custom.join(",");
    let disabled = custom.split(',').filter_map(|item| item.strip_prefix('-'));
    // We use the short aliases, such as `tokencleaner` for `token-cleaner-controller`.
    let aliases: Vec<String> = disabled.map(|name| name.trim_end_matches("-controller").replace('-', "")).collect();

    let kept: Vec<&str> = generated.split(',').filter(|name| aliases.iter().all(|alias| alias != name)).collect();
    kept.join(",")
}

/// Applies a JSON merge patch (RFC 7386): mappings merge, `null` removes a field, and other values replace it.
pub(super) fn merge(target: &mut Value, patch: &Map<String, Value>) {
    let mut fields = if let Value::Object(fields) = target.take() { fields } else { Map::new() };
    for (name, value) in patch {
        match value {
            Value::Null => drop(fields.remove(name)),
            Value::Object(nested) => merge(fields.entry(name).or_insert(Value::Null), nested),
            value => drop(fields.insert(name.clone(), value.clone())),
        }
    }
    *target = fields.into();
}
