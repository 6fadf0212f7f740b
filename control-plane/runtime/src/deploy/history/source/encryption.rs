//! Reads the file of an API server's `EncryptionConfiguration`. Errors never have a part of a key.

use super::invalid_settings;
use crate::support::input::{self, yaml::Node};
use anyhow::Result;
use camino::Utf8Path;
use control_plane_undo::Keyring;
use zeroize::Zeroizing;

/// The length of the shortest key in base64, without padding.
const MIN_KEY_CHARACTERS: usize = 22;

pub(super) fn load(path: &Utf8Path, etcd_prefix: &str) -> Result<Keyring> {
    read(path, etcd_prefix).map_err(|problem| {
        let hint = "run as a user who may read the API server's --encryption-provider-config, and pass that file; \
                    to find it on a controller, run `pgrep -a kube-apiserver`";
        invalid_settings(format!("cannot read the encryption configuration {path}: {problem}"), hint)
    })
}

fn read(path: &Utf8Path, etcd_prefix: &str) -> Result<Keyring, String> {
    let text = Zeroizing::new(input::load(path).map_err(|error| error.to_string())?);
    let document = input::json::parse(&text).or_else(|_| Node::parse(&text)?.to_json(&mut Vec::new()));
    let document = document.map_err(|problem| without_keys(&problem))?;

    Keyring::from_configuration(&document, path, etcd_prefix)
}

/// The YAML reader's errors name fields, and a typo can make a key part of a field's name.
fn without_keys(problem: &str) -> String {
    let words = problem.split(' ').map(|word| if word.len() < MIN_KEY_CHARACTERS { word } else { "(hidden)" });
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    const SECRET: &str = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";

    fn load_content(content: impl AsRef<[u8]>) -> Result<Keyring> {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs_err::write(file.path(), content).unwrap();
        load(file.path().try_into().unwrap(), "/registry/")
    }

    #[test]
    fn a_file_is_read_as_people_save_it() {
        let yaml = format!(
            "\u{feff}---\nkind: EncryptionConfiguration # keys\nresources:\n- resources: [secrets]\n  providers: &all\n  \
             - aescbc:\n      keys:\n      - name: one\n        secret: |\n          {SECRET}\n\
             - resources: [pods]\n  providers: *all\n"
        );
        let utf16: Vec<u8> = yaml.encode_utf16().flat_map(u16::to_le_bytes).collect();

        let provider = json!({"aescbc": {"keys": [{"name": "one", "secret": SECRET}]}});
        let rule = json!({"resources": ["pods"], "providers": [provider]});
        let tabs = format!("{:#}", json!({"kind": "EncryptionConfiguration", "resources": [rule]})).replace("  ", "\t");

        for content in [utf16, yaml.replace('\n', "\r\n").into(), tabs.into()] {
            assert!(load_content(content).unwrap().reading_configuration().contains(SECRET));
        }
    }

    #[test]
    fn a_bad_file_is_explained_without_quoting_it() {
        for (content, expected) in [
            (SECRET.to_owned(), "expected `kind: EncryptionConfiguration`"),
            (format!("{SECRET}: 1\n{SECRET}: 2\n"), "set twice"),
        ] {
            let error = format!("{:#}", load_content(content).err().unwrap());
            assert!(error.contains(expected), "{error}");
            assert!(!error.contains(&SECRET[..8]), "{error}");
        }
    }
}
