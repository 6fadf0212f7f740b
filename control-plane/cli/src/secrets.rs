//! `control-plane secrets`: generates the secrets that all controllers share, or copies them between stores.

use super::cluster_file::{read_cluster_file, select_cluster};
use super::secret_store::SecretStoreLocation;
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_aws::{Aws, Parameters};
use control_plane_runtime::deploy::replica;
use control_plane_runtime::error::classify_secrets;
use control_plane_runtime::support::pool_key;
use e2d_pki::cluster::secrets::{self, ClusterIdentity, SecretsError};
use e2d_pki::secret_store::SecretStore;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Table};
use jiff::Timestamp;

/// Arguments of `secrets`.
#[derive(Debug, Args)]
#[command(
    after_help = "Existing secrets are kept unless you pass --replace. Back them up with `e2d pki backup`: without the \
    CA keys no machine can join, and without pki/encryption.keys the cluster's Secrets cannot be decrypted.\n\n\
    Examples:\n  control-plane secrets ./secrets --file clusters.yaml\n  control-plane secrets ssm:/secrets/prod --from ./secrets --replace"
)]
pub struct SecretsArgs {
    /// Secret store to write to: a directory, or `ssm:/PATH` for AWS Systems Manager Parameter Store
    #[arg(value_name = "STORE")]
    pub vault: SecretStoreLocation,
    /// Copy the secrets from this store instead of generating them
    #[arg(long, value_name = "STORE")]
    pub from: Option<SecretStoreLocation>,
    /// Overwrite secrets that differ from the source
    #[arg(long, requires = "from")]
    pub replace: bool,
    /// KMS key for private values in Parameter Store; re-encrypts existing ones [default: the key already in use,
    /// otherwise alias/aws/ssm]
    #[arg(long, value_name = "KEY")]
    pub kms_key: Option<String>,
    /// Path to the cluster file
    #[arg(file_flag(), default_value = "clusters.yaml")]
    pub file: Utf8PathBuf,
    /// Cluster name; required if the file defines several
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
}

impl SecretsArgs {
    pub(super) fn execute(self) -> Result<(), Failure> {
        let mut table = Table::new(&["SECRET", "RESULT"]);
        for (name, result) in super::runtime()?.block_on(Box::pin(self.update_and_replicate()))? {
            table.row([name, result.into()]);
        }
        output::print(&table.text())
    }

    async fn update_and_replicate(&self) -> Result<Vec<(String, &'static str)>, Failure> {
        let mut results = self.update().await?;
        if let (SecretStoreLocation::Parameters(path), Some(from)) = (&self.vault, &self.from) {
            // Copy from the source, because Parameter Store may still return the replaced values.
            match replica::sync_secrets(&Aws::connect(None).await, path, &*from.open().await).await {
                Ok(names) => results.extend(names.into_iter().map(|name| (name, "replicated"))),
                Err(error) => output::note(&replica::sync_warning(&error)),
            }
        }
        Ok(results)
    }

    async fn update(&self) -> Result<Vec<(String, &'static str)>, Failure> {
        let Some(key) = &self.kms_key else {
            let results = self.populate(&*self.vault.open().await).await?;
            if let SecretStoreLocation::Parameters(path) = &self.vault
                && !results.is_empty()
                && let Err(error) = Parameters::connect(path).await.keys().await
            {
                output::note(&format!(
                    "private values may now be under alias/aws/ssm; pass --kms-key to choose their key ({error})"
                ));
            }
            return Ok(results);
        };
        let SecretStoreLocation::Parameters(path) = &self.vault else {
            return Err(super::usage("--kms-key requires a store of the form ssm:/PATH"));
        };
        let store = Parameters::connect(path).await.with_key(key);
        let mut results = self.populate(&store).await?;
        let reencrypted = store.reencrypt().await.map_err(|error| super::failed(error.into()))?;
        results.extend(reencrypted.into_iter().map(|name| (name, "re-encrypted")));
        Ok(results)
    }

    async fn populate(&self, store: &dyn SecretStore) -> Result<Vec<(String, &'static str)>, Failure> {
        if let Some(from) = &self.from {
            let copied = pool_key::copy_with_secrets(&*from.open().await, store, self.replace).await.map_err(failed)?;
            return Ok(copied
                .into_iter()
                .map(|(name, is_new)| (name, if is_new { "copied" } else { "replaced" }))
                .collect());
        }
        let file = read_cluster_file(&self.file)?;
        let (name, cluster) = select_cluster(&self.file, &file, self.cluster.as_deref())?;
        let environment = file.environment().unwrap_or_else(|| name.clone());
        let owner = ClusterIdentity { cluster: &name, environment: &environment, key_type: cluster.key_type.into() };
        let mut created = secrets::create_missing(store, owner, Timestamp::now()).await.map_err(failed)?;
        created.extend(pool_key::create(store).await.map_err(failed)?.then(|| pool_key::NAME.into()));
        Ok(created.into_iter().map(|name| (name, "created")).collect())
    }
}

fn failed(error: SecretsError) -> Failure {
    let code = classify_secrets(&error);
    let hint = match error {
        SecretsError::Differs(_) => "nothing was copied; if the source is current, overwrite with --replace",
        SecretsError::Lost(_) => "restore it with `e2d pki restore`",
        _ => return Failure::failed(error).reason(code),
    };
    Failure::failed_with_hint(error, hint).reason(code)
}
