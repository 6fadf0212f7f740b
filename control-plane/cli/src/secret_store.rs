//! Parses and opens a secret store location: a directory or `ssm:/PATH`.

use camino::{Utf8Path, Utf8PathBuf};
use control_plane_aws::Parameters;
use control_plane_runtime::code::Code;
use control_plane_runtime::node::controller::{
    CONFIG_DIR, SecretReadError, SharedSecrets, add_pool_key, set_parameter_path,
};
use control_plane_runtime::support::pool_key;
use control_plane_services::PoolKey;
use e2d_pki::secret_store::{DirectorySecretStore, SecretStore};
use e2d_terminal::exit::Failure;
use e2d_terminal::{output, stray};
use std::convert::Infallible;
use std::str::FromStr;
use std::sync::Once;
use zeroize::Zeroizing;

/// The prefix of a Parameter Store location.
const SSM_PREFIX: &str = "ssm:";

const INVALID_POOL_KEY_HINT: &str = "store the previous key again, or a new one from `openssl rand -base64 32`";

/// The location of a secret store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretStoreLocation {
    /// A local directory.
    Folder(Utf8PathBuf),
    /// A Parameter Store path, such as `/Infrastructure/prod/k8s-controllers/prod`.
    Parameters(String),
}

impl FromStr for SecretStoreLocation {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        Ok(match text.strip_prefix(SSM_PREFIX) {
            Some(path) => Self::Parameters(path.into()),
            None => Self::Folder(text.into()),
        })
    }
}

impl SecretStoreLocation {
    /// Reads all of a cluster's secrets.
    pub(super) async fn read(&self) -> Result<SharedSecrets, Failure> {
        SharedSecrets::read(&*self.open().await).await.map_err(|error| {
            let code = error.code();
            let hint = if code == Code::SecretStoreUnavailable {
                "check --secrets and your access to the secret store"
            } else {
                "restore lost secrets with `e2d pki restore`; for a new cluster, run `control-plane secrets STORE`"
            };
            Failure::failed_with_hint(error, hint).reason(code)
        })
    }

    /// Reads the secrets of the controller under `root`. A bad pool key affects only service DNS, so it is a warning.
    pub(super) async fn read_for_boot(&self, root: &Utf8Path) -> Result<SharedSecrets, Failure> {
        let mut secrets = self.read().await?;
        if let Self::Parameters(path) = self {
            set_parameter_path(&mut secrets, path);
        }

        let path = root.join(CONFIG_DIR).join(pool_key::NAME);
        let installed = fs_err::read_to_string(path).ok().map(Zeroizing::new);
        let installed = installed.filter(|key| PoolKey::parse(key.as_bytes()).is_ok());
        let effect = if installed.is_some() { "keeping the installed key" } else { "service DNS is off on this node" };
        if let Err(error) = add_pool_key(&mut secrets, &*self.open().await, installed).await {
            let error = anyhow::Error::from(error);
            let next = format!("fix {} in the secret store and rerun `control-plane boot`", pool_key::NAME);
            output::note(&format!("warning: {}: {error:#}; {effect}; {next}", Code::InvalidPoolKey));
        }
        Ok(secrets)
    }

    /// Reads only the Kubernetes CA certificate, which is all that a worker may read.
    pub(super) async fn ca_certificate(&self) -> Result<String, Failure> {
        const NAME: &str = "pki/ca.crt";
        let error = match self.open().await.read(NAME).await {
            Ok(Some(pem)) => return Ok(String::from_utf8_lossy(&pem).into_owned()),
            Ok(None) => SecretReadError::NoSecret(NAME.into()),
            Err(error) => error.into(),
        };
        let code = error.code();
        Err(Failure::failed_with_hint(error, "check --secrets and your access to the secret store").reason(code))
    }

    /// Reads only the service pool's key, which is all that an advertiser may read.
    pub(super) async fn pool_key(&self) -> Result<PoolKey, Failure> {
        let (error, hint) = match self.open().await.read(pool_key::NAME).await {
            Ok(Some(text)) => match PoolKey::parse(&text) {
                Ok(key) => return Ok(key),
                Err(error) => (error.into(), INVALID_POOL_KEY_HINT),
            },
            Ok(None) => (
                SecretReadError::NoSecret(pool_key::NAME.into()),
                "check `secrets`; `control-plane up` or `control-plane secrets STORE` adds the key to an older store",
            ),
            Err(error) => (error.into(), "check `secrets` and your access to the secret store"),
        };
        let code = SecretReadError::code(&error);
        Err(Failure::failed_with_hint(error, hint).reason(code))
    }

    /// Returns a warning if the location is valid but probably a mistake. It is not an error, because CA keys may
    /// already be stored there.
    fn warning(&self) -> Option<String> {
        let (text, is_directory) = match self {
            Self::Folder(path) => (path.as_str(), true),
            Self::Parameters(path) => (path.as_str(), false),
        };
        if let Some(stray) = stray::find(text) {
            return Some(format!("secret store {text:?} {stray}; {}", stray.fix()));
        }
        let has_scheme =
            text.contains("://") || text.to_ascii_lowercase().starts_with(SSM_PREFIX) || text.starts_with("arn:");
        (is_directory && has_scheme)
            .then(|| format!("secret store {text:?} is used as a local directory; Parameter Store is `ssm:/PATH`"))
    }

    pub(super) async fn open(&self) -> Box<dyn SecretStore> {
        static WARNED: Once = Once::new();
        if let Some(warning) = self.warning() {
            WARNED.call_once(|| output::note(&format!("warning: {}: {warning}", Code::SuspiciousValue)));
        }
        match self {
            Self::Folder(directory) => Box::new(DirectorySecretStore(directory.clone())),
            Self::Parameters(path) => Box::new(Parameters::connect(path).await),
        }
    }
}
