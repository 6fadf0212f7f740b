//! Reads and writes the API server's `EncryptionConfiguration`. Errors give a position, and never a part of a key.

use super::provider::Provider;
use super::rule::Rule;
use super::{Key, Keyring, Origin, Scheme};
use base64ct::{Base64, Encoding as _};
use camino::Utf8Path;
use serde_json::{Value, json};
use zeroize::Zeroizing;

const KIND: &str = "EncryptionConfiguration";

impl Keyring {
    /// Reads the parsed content of the file at `path`.
    pub fn from_configuration(document: &Value, path: &Utf8Path, etcd_prefix: &str) -> Result<Self, String> {
        // The API server also accepts the kind's former name.
        if !matches!(document["kind"].as_str(), Some(KIND | "EncryptionConfig")) {
            return Err(format!("expected `kind: {KIND}`"));
        }

        let mut keyring =
            Self { origin: Origin::File(path.into()), etcd_prefix: etcd_prefix.into(), ..Self::default() };
        keyring.rules = read_list(document, "resources", |entry| keyring.read_rule(entry))?;
        Ok(keyring)
    }

    /// Returns a configuration with which an API server decrypts all that this keyring can. It calls no KMS plugin.
    pub fn reading_configuration(&self) -> Zeroizing<String> {
        let mut providers = vec![json!({"identity": {}})];
        for key in &self.keys {
            let provider = key.provider.name();
            providers
                .push(json!({provider: {"keys": [{"name": key.name, "secret": Base64::encode_string(&key.secret)}]}}));
        }

        let rule = json!({"resources": ["*.*"], "providers": providers});
        json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": KIND, "resources": [rule]}).to_string().into()
    }

    fn read_rule(&mut self, entry: &Value) -> Result<Rule, String> {
        let resources = read_list(entry, "resources", |resource| match resource.as_str() {
            Some(resource) => Ok(resource.to_owned()),
            None => Err("expected a resource, such as secrets".into()),
        })?;

        let schemes = read_list(entry, "providers", |provider| self.add_provider(provider))?;
        Ok(Rule { resources, scheme: schemes[0] })
    }

    /// Adds a provider's keys, and returns the scheme that it writes.
    fn add_provider(&mut self, entry: &Value) -> Result<Scheme, String> {
        const EXPECTED: &str = "expected exactly one of `identity: {}`, aescbc, aesgcm, secretbox and kms";

        let fields: Vec<_> = entry.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null()).collect();
        let [(name, settings)] = fields[..] else { return Err(EXPECTED.into()) };
        let provider = match name.as_str() {
            "identity" => return Ok(Scheme::Plain),
            "kms" => return Ok(Scheme::Kms),
            other => Provider::named(other).ok_or(EXPECTED)?,
        };

        let schemes = read_list(settings, "keys", |key| Ok(self.add_key(read_key(provider, key)?)))?;
        Ok(schemes[0])
    }

    fn add_key(&mut self, key: Key) -> Scheme {
        if let Some(index) = self.keys.iter().position(|known| *known == key) {
            return Scheme::Key(index);
        }

        self.keys.push(key);
        Scheme::Key(self.keys.len() - 1)
    }
}

fn read_key(provider: Provider, entry: &Value) -> Result<Key, String> {
    let name = entry["name"].as_str().filter(|name| !name.is_empty()).ok_or("`name` must be text; quote a number")?;

    // Go's decoder skips line breaks, such as the one that ends a block scalar.
    let encoded = entry["secret"].as_str().ok_or("`secret` is missing")?;
    let encoded = Zeroizing::new(encoded.replace(['\r', '\n'], ""));
    let secret = Zeroizing::new(Base64::decode_vec(&encoded).map_err(|_| "`secret` is not valid base64")?);

    let length = secret.len();
    let (is_valid, expected) = match provider {
        Provider::AesCbc | Provider::AesGcm => (matches!(length, 16 | 24 | 32), "16, 24 or 32"),
        Provider::Secretbox => (length == 32, "32"),
    };
    if !is_valid {
        return Err(format!("`secret` has {length} bytes, but {} needs {expected}", provider.name()));
    }

    Ok(Key { provider, name: name.into(), secret })
}

/// Reads a list that must not be empty. An error starts with the item's position.
fn read_list<T>(
    parent: &Value,
    field: &str,
    mut read: impl FnMut(&Value) -> Result<T, String>,
) -> Result<Vec<T>, String> {
    let Some(items) = parent[field].as_array().filter(|items| !items.is_empty()) else {
        return Err(format!("`{field}` must be a list with at least one item"));
    };

    let numbered = items.iter().enumerate();
    numbered.map(|(index, item)| read(item).map_err(|problem| format!("{field}[{index}]: {problem}"))).collect()
}
