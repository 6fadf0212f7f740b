//! `e2d pki backup` and `e2d pki restore`: encrypted copies of the cluster's secrets in the backup store.

use crate::code::{Code, RunCode, failure};
use crate::exit::{Exit, Failure};
use crate::output::{self, Table};
use crate::snapshot::{AsOfFlag, StoreArgs, exit_of, open, open_for_reading, store_failure, until_interrupted};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_backup::secrets::{self, Secrets, SecretsBackup, SecretsError};
use e2d_core::base::id::Nonce;
use e2d_pki::cluster::secrets::{check_ca_pairs, names, optional_names};
use e2d_pki::secret_store::{DirectorySecretStore, SecretStore as _};
use jiff::Timestamp;
use zeroize::Zeroizing;

/// Arguments of `pki backup` and `pki restore`.
#[derive(Debug, Clone, Args)]
pub struct SecretsArgs {
    /// Secrets directory, such as `/etc/kubernetes` on a controller
    #[arg(value_name = "DIR")]
    pub folder: Utf8PathBuf,
    #[command(flatten)]
    pub store: StoreArgs,
}

/// Arguments of `pki restore`.
#[derive(Debug, Clone, Args)]
pub struct RestoreSecretsArgs {
    #[command(flatten)]
    pub secrets: SecretsArgs,
    #[command(flatten)]
    pub as_of: AsOfFlag,
}

#[derive(Debug, thiserror::Error)]
enum SecretsCommandError {
    #[error("secret {name} is missing from {folder}")]
    Missing { folder: Utf8PathBuf, name: String },
    #[error("{0} has no secrets backup")]
    Empty(String),
    #[error("secret {0} is not valid UTF-8")]
    NotUtf8(String),
}

impl SecretsArgs {
    pub(super) fn backup(&self, now: Timestamp) -> Result<(), Failure> {
        until_interrupted(async {
            let (store, keys) = open(&self.store.site().await?)?;
            let secrets = self.read().await?;
            let latest = match secrets::newest(&*store, &keys).await {
                // An unreadable backup must not block a new one.
                Err(SecretsError::Key(_) | SecretsError::Damaged { .. }) => None,
                latest => latest.map_err(failed)?,
            };
            if latest.is_some_and(|latest| latest.secrets == secrets) {
                return output::print(&format!("the secrets backup in {} is up to date\n", store.describe()));
            }
            let object = secrets::save(&*store, &keys, &secrets, Nonce(rand::random()), now).await.map_err(failed)?;
            output::print(&format!("{} secrets saved to {}{object}\n", secrets.len(), store.describe()))
        })
    }

    /// Runs `e2d pki restore`: writes the files of the newest secrets backup that the master keys can decrypt into the
    /// directory, and prints a row for each. Existing files are kept, never overwritten.
    pub(super) fn restore(&self, as_of: AsOfFlag) -> Result<(), Failure> {
        until_interrupted(async {
            let (store, keys) = open_for_reading(&as_of.apply(self.store.site().await?)).await?;
            let Some(SecretsBackup { secrets, passed_over }) = secrets::newest(&*store, &keys).await.map_err(failed)?
            else {
                let hint = "check --snapshot-url, or create a backup with `e2d pki backup DIR`; if a versioned bucket \
                            was emptied, `e2d snapshot versions` shows the time to pass as --as-of";
                return Err(Failure::failed_with_hint(SecretsCommandError::Empty(store.describe()), hint)
                    .reason(Code::SecretsNotFound));
            };
            for object in passed_over {
                output::note(&format!("skipping newer backup {object}: it is encrypted with another master key"));
            }

            // Mixing kept and restored files must not pair a CA certificate with another CA's key.
            check_ca_pairs(&self.secret_store(), &secrets).await.map_err(|error| {
                let hint = "restore into an empty directory, and compare it with the existing files";
                Failure::failed_with_hint(error, hint).reason(Code::SecretsMismatch)
            })?;

            let mut table = Table::new(&["FILE", "RESULT"]);
            for (name, text) in &secrets {
                // A file is private unless it is known to be public.
                let is_private =
                    names().chain(optional_names()).all(|(known, is_private)| known != *name || is_private);
                let written = self.secret_store().create(name, text.as_bytes(), is_private).await;
                let written = written.map_err(failure(RunCode::LocalWriteFailed))?;
                table.row([self.folder.join(name).into_string(), if written { "written" } else { "kept" }.into()]);
            }
            output::print(&table.wrapped())
        })
    }

    fn secret_store(&self) -> DirectorySecretStore {
        DirectorySecretStore(self.folder.clone())
    }

    async fn read(&self) -> Result<Secrets, Failure> {
        let mut secrets = Secrets::new();
        for (name, _) in names().chain(optional_names()) {
            let read = self.secret_store().read(&name).await.map_err(failure(Code::SecretsUnreadable))?;
            if read.is_none() && optional_names().any(|(optional, _)| optional == name) {
                continue;
            }

            let missing = || SecretsCommandError::Missing { folder: self.folder.clone(), name: name.clone() };
            let value = read.ok_or_else(|| {
                let hint =
                    "pass a controller's /etc/kubernetes, or the directory given to `control-plane` as --secrets";
                Failure::failed_with_hint(missing(), hint).reason(Code::SecretsNotFound)
            })?;
            let text = str::from_utf8(&value).map_err(|_| {
                Failure::failed(SecretsCommandError::NotUtf8(name.clone())).reason(Code::SecretsUnreadable)
            })?;
            secrets.insert(name, Zeroizing::new(text.to_owned()));
        }
        Ok(secrets)
    }
}

fn failed(error: SecretsError) -> Failure {
    let hint = match error {
        SecretsError::InClear => {
            let hint = "pass --snapshot-key-file, --snapshot-passphrase-file or --snapshot-kms-key";
            return Failure::with_hint(Exit::BadConfiguration, error, hint).reason(Code::MasterKeyRequired);
        }
        SecretsError::Store(error) => {
            return store_failure(error, SecretsError::Store, "check access to the backup store and retry");
        }
        SecretsError::Key(_) => "pass the master key that encrypted the secrets backup",
        SecretsError::Damaged { .. } => "delete the damaged object to fall back to the previous backup",
    };
    Failure::with_hint(exit_of(error.disposition()), error, hint).reason(Code::SecretsUnreadable)
}
