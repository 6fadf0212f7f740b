//! Finds the cluster's settings in the files that `control-plane boot` wrote on this machine.

use super::invalid_settings;
use crate::support::{input, kube_client};
use anyhow::{Context as _, Result};
use camino::Utf8Path;
use e2d_pki::cluster::{ClusterCa, MASTERS_GROUP};
use e2d_pki::kubeconfig::{CaBundle, Credential, Kubeconfig};
use e2d_pki::{Attribute, Ca, KeyType, Leaf, Name, Usage};
use e2d_terminal::installed::parse_environment;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

pub(super) const ENCRYPTION_CONFIG: &str = "/etc/kubernetes/encryption.yaml";
const DIRECTORY: &str = "/etc/kubernetes";
const CA_BUNDLE: &str = "/etc/kubernetes/pki/ca.crt";
const API_SERVER_ENVIRONMENT: &str = "/etc/kubernetes/kube-apiserver.env";
const E2D_ENVIRONMENT: &str = "/etc/kubernetes/e2d.env";
/// The operator's own settings, which `e2d.service` reads first.
const E2D_BASE_ENVIRONMENT: &str = "/etc/e2d/e2d.env";

/// The name in the API server's audit log.
const USER: &str = "control-plane-undo";
/// Outlasts a large undo.
const CERTIFICATE_LIFETIME: SignedDuration = SignedDuration::from_hours(12);

pub fn is_controller() -> bool {
    [E2D_ENVIRONMENT, API_SERVER_ENVIRONMENT].into_iter().all(|path| Utf8Path::new(path).exists())
}

/// Returns the environment of `e2d.service`.
pub(super) fn e2d_environment() -> Result<BTreeMap<String, String>> {
    let mut environment = BTreeMap::new();
    if Utf8Path::new(E2D_BASE_ENVIRONMENT).exists() {
        environment.extend(read_environment(E2D_BASE_ENVIRONMENT)?);
    }
    environment.extend(read_environment(E2D_ENVIRONMENT)?);
    Ok(environment)
}

/// Returns a client of this machine's API server. A controller has no admin kubeconfig, so this signs a certificate
/// whose key stays in memory.
pub(super) async fn admin_client() -> Result<kube::Client> {
    let arguments = read_environment(API_SERVER_ENVIRONMENT)?.remove("ARGUMENTS").unwrap_or_default();
    let port = arguments.split(' ').find_map(|argument| argument.strip_prefix("--secure-port="));
    let port = port.with_context(|| format!("{API_SERVER_ENVIRONMENT} has no --secure-port"))?;

    let ca = Ca::load(&ClusterCa::Kubernetes.files(Utf8Path::new(DIRECTORY)))?;
    let name = Name::new(USER).with(Attribute::Organization, MASTERS_GROUP);
    let leaf = Leaf::new("undo", name, Usage::Client).with_key_type(KeyType::EcdsaP256);
    let (certificate, key) = ca.issue_in_memory(&Leaf { life: CERTIFICATE_LIFETIME, ..leaf }, Timestamp::now())?;

    let text = Kubeconfig {
        cluster: "local",
        server: &format!("https://127.0.0.1:{port}"),
        authority: CaBundle::File(Utf8Path::new(CA_BUNDLE)),
        user: USER,
        credential: Credential::Inline { certificate: &certificate, key: &key },
    }
    .to_yaml();
    kube_client::with_long_timeout(kube::config::Kubeconfig::from_yaml(&text), None).await
}

fn read_environment(path: &str) -> Result<BTreeMap<String, String>> {
    match input::load(Utf8Path::new(path)) {
        Ok(text) => Ok(parse_environment(&text)),
        Err(error) => Err(invalid_settings(format!("cannot read {path}: {error}"), "become root with `sudo -i`")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::service::Service;

    #[test]
    fn an_environment_file_of_boot_is_read_back() {
        let environment = [("E2D_SNAPSHOT_URL".into(), r#"file:///a  b/$c/"d"/\e/`f`?g=#"#.into())].into();
        let service = Service { environment, ..Service::daemon("e2d", vec!["run".into()]) };
        let file = service.arguments_file();

        assert_eq!(format!("/{}", file.path), E2D_ENVIRONMENT);
        let expected: BTreeMap<_, _> = service.unit_environment().into_iter().collect();
        assert_eq!(parse_environment(&file.text), expected);
    }
}
