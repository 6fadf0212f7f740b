//! Copies the admin CA from the secret store to this controller, so that a revocation needs no roll.
//!
//! The store is the only source: nothing in etcd takes part, so a restore cannot bring a revoked CA back. While the
//! store is unreachable, the installed CA stays in use.

use crate::code::Code;
use crate::node::controller::CONFIG_DIR;
use crate::node::controller::admin_ca::CLIENT_CA;
use crate::node::systemd;
use crate::support::progress::Progress;
use crate::support::{admin_ca, bundle};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_pki::cluster::ClusterCa;
use e2d_pki::secret_store::SecretStore;
use e2d_pki::{Ca, CaFiles};
use std::time::Duration;

const LOG_TARGET: &str = "control_plane::daemons::admin_ca";

/// A poll reads one unencrypted parameter, which is free of charge.
const POLL_INTERVAL: Duration = Duration::from_secs(15);

/// Runs until the process is stopped.
pub async fn run(store: &dyn SecretStore) {
    let directory = Utf8Path::new("/").join(CONFIG_DIR);
    let mut progress = Progress::start().repeating_every(Duration::from_mins(10));
    systemd::notify_ready();

    loop {
        if let Err(error) = update(store, &directory).await {
            progress.warn(Code::AdminCaNotUpdated, &format!("cannot update the admin CA: {error:#}"));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn update(store: &dyn SecretStore, directory: &Utf8Path) -> Result<()> {
    let Some(stored) = store.read(admin_ca::BUNDLE).await? else { return Ok(()) };
    let admin_bundle = String::from_utf8_lossy(&stored);
    ensure!(!bundle::parse(&admin_bundle).is_empty(), "the secret {} has no certificate", admin_ca::BUNDLE);

    // The Kubernetes CA stays as it was installed, because the other components read it only when they start.
    let kubernetes_bundle = fs_err::read_to_string(ClusterCa::Kubernetes.files(directory).certificate)?;
    let client_bundle = admin_ca::client_bundle(&kubernetes_bundle, &admin_bundle);
    if write_if_different(&directory.join(CLIENT_CA), client_bundle.as_bytes(), 0o644)? {
        tracing::info!(target: LOG_TARGET, "updated the API server's client CAs");
    }

    // `control-plane kubeconfig --secrets /etc/kubernetes` signs with this copy.
    let files = CaFiles { certificate: directory.join(admin_ca::BUNDLE), key: directory.join(admin_ca::KEY) };
    write_if_different(&files.certificate, &stored, 0o644)?;
    let has_matching_key = Ca::load(&files).is_ok();
    if !has_matching_key && let Some(key) = store.read(admin_ca::KEY).await? {
        write_if_different(&files.key, &key, 0o600)?;
    }
    Ok(())
}

/// Returns whether the file has changed.
fn write_if_different(path: &Utf8Path, content: &[u8], mode: u32) -> Result<bool> {
    if fs_err::read(path).is_ok_and(|installed| installed == content) {
        return Ok(false);
    }
    e2d_pki::write_file(path, content, mode, None).with_context(|| format!("cannot write {path}"))?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use camino::Utf8PathBuf;
    use e2d_pki::secret_store::DirectorySecretStore;
    use e2d_pki::{KeyType, Name};
    use jiff::Timestamp;

    struct Controller {
        _guard: tempfile::TempDir,
        directory: Utf8PathBuf,
        store: DirectorySecretStore,
    }

    fn ca(name: &str) -> Ca {
        Ca::create(&Name::new(name), KeyType::EcdsaP256, Timestamp::now()).unwrap()
    }

    impl Controller {
        fn new() -> Self {
            let guard = tempfile::tempdir().unwrap();
            let directory = Utf8PathBuf::try_from(guard.path().to_owned()).unwrap();
            fs_err::create_dir(directory.join("pki")).unwrap();
            fs_err::write(directory.join("pki/ca.crt"), ca("kubernetes").certificate_pem()).unwrap();
            Self { _guard: guard, store: DirectorySecretStore(directory.join("store")), directory }
        }

        async fn follow_new_ca(&self, name: &str) {
            let ca = ca(name);
            self.store.replace(admin_ca::BUNDLE, ca.certificate_pem().as_bytes(), false).await.unwrap();
            self.store.replace(admin_ca::KEY, ca.key_pem().unwrap().as_bytes(), true).await.unwrap();
            update(&self.store, &self.directory).await.unwrap();
        }

        fn client_cas(&self) -> Vec<String> {
            let text = fs_err::read_to_string(self.directory.join(CLIENT_CA)).unwrap();
            bundle::parse(&text).iter().map(|ca| ca.subject.common_name().to_owned()).collect()
        }
    }

    #[tokio::test]
    async fn a_new_admin_ca_replaces_the_old_one_and_its_key() {
        let controller = Controller::new();
        controller.follow_new_ca("old").await;
        controller.follow_new_ca("new").await;

        assert_eq!(controller.client_cas(), ["kubernetes", "new"]);
        let [certificate, key] = [admin_ca::BUNDLE, admin_ca::KEY].map(|name| controller.directory.join(name));
        assert_eq!(Ca::load(&CaFiles { certificate, key }).unwrap().certificate().subject.common_name(), "new");
    }

    #[tokio::test]
    async fn a_damaged_secret_is_reported_and_locks_no_admin_out() {
        let controller = Controller::new();
        controller.follow_new_ca("admin").await;
        controller.store.replace(admin_ca::BUNDLE, b"typo", false).await.unwrap();

        let error = update(&controller.store, &controller.directory).await.unwrap_err();

        assert!(error.to_string().contains(admin_ca::BUNDLE), "{error}");
        assert_eq!(controller.client_cas(), ["kubernetes", "admin"]);
    }
}
