//! The verbs that keep a cluster's own secrets in the store of its backups, and bring them back.

use crate::cli::exit::{Exit, Failure};
use crate::cli::output::{self, Table};
use crate::cli::snapshot::{StoreArgs, exit_of, open, until_interrupted};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_backup::keys::Keys;
use e2d_backup::secrets::{self, Kept, Secrets, SecretsError};
use e2d_backup::store::Store;
use e2d_core::id::Nonce;
use e2d_pki::cluster::secrets::{check, names};
use e2d_pki::vault::{Folder, Vault as _, VaultError};
use jiff::Timestamp;
use std::sync::Arc;
use zeroize::Zeroizing;

/// Arguments of `pki backup` and `pki restore`.
#[derive(Debug, Clone, Args)]
pub struct SecretsArgs {
    /// Folder of the secrets: `/etc/kubernetes` on a controller
    #[arg(value_name = "DIR")]
    pub folder: Utf8PathBuf,
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub store: StoreArgs,
}

/// Why nothing was kept or written.
#[derive(Debug, thiserror::Error)]
enum RefusedError {
    #[error("{folder} has no {name}")]
    Missing { folder: Utf8PathBuf, name: String },
    #[error("{0} holds no secrets")]
    Empty(String),
    #[error("the secret {0} is no text")]
    NoText(String),
}

impl SecretsArgs {
    pub(super) fn backup(&self, now: Timestamp) -> Result<(), Failure> {
        until_interrupted(async {
            let (store, keys) = self.open().await?;
            let secrets = self.read().await?;
            let kept = match secrets::newest(&*store, &keys).await {
                // What cannot be opened is of no use, and must not keep another copy from being made.
                Err(SecretsError::Key(_) | SecretsError::Damaged { .. }) => None,
                kept => kept.map_err(failed)?,
            };
            if kept.is_some_and(|kept| kept.secrets == secrets) {
                return output::print(&format!("{} holds them already\n", store.describe()));
            }
            let object = secrets::keep(&*store, &keys, &secrets, Nonce(rand::random()), now).await.map_err(failed)?;
            output::print(&format!("{} secrets kept in {}{object}\n", secrets.len(), store.describe()))
        })
    }

    pub(super) fn restore(&self) -> Result<(), Failure> {
        until_interrupted(async {
            let (store, keys) = self.open().await?;
            let Some(Kept { secrets, passed_over }) = secrets::newest(&*store, &keys).await.map_err(failed)? else {
                return Err(Failure::advise(
                    RefusedError::Empty(store.describe()),
                    "`e2d pki backup` keeps them there",
                ));
            };
            for object in passed_over {
                output::note(&format!("{object} is newer, and under another master key: it is passed over"));
            }
            check(&self.vault(), &secrets).await.map_err(|error| {
                Failure::advise(
                    error,
                    "the copy is from before or after what is there: bring all of it to an empty folder, and compare",
                )
            })?;
            let mut table = Table::new(&["FILE", "WHAT"]);
            for (name, text) in &secrets {
                let is_private = names().all(|(known, is_private)| known != *name || is_private);
                let written = self.vault().create(name, text.as_bytes(), is_private).await.map_err(Failure::failed)?;
                table.row([self.folder.join(name).into_string(), if written { "written" } else { "kept" }.into()]);
            }
            output::print(&table.text())
        })
    }

    fn vault(&self) -> Folder {
        Folder(self.folder.clone())
    }

    async fn open(&self) -> Result<(Arc<dyn Store>, Keys), Failure> {
        open(&self.store.site().await?)
    }

    async fn read(&self) -> Result<Secrets, Failure> {
        let mut secrets = Secrets::new();
        for (name, _) in names() {
            let read = self.vault().read(&name).await.map_err(|error: VaultError| Failure::failed(error))?;
            let missing = || RefusedError::Missing { folder: self.folder.clone(), name: name.clone() };
            let value = read.ok_or_else(|| {
                Failure::advise(missing(), "name the folder of a controller, or the one that `control-plane` was given")
            })?;
            let text = str::from_utf8(&value).map_err(|_| Failure::failed(RefusedError::NoText(name.clone())))?;
            secrets.insert(name, Zeroizing::new(text.to_owned()));
        }
        Ok(secrets)
    }
}

fn failed(error: SecretsError) -> Failure {
    let hint = match &error {
        SecretsError::InClear => {
            "name a master key by --snapshot-key-file, --snapshot-passphrase-file or --snapshot-kms-key"
        }
        SecretsError::Key(_) => "name the master key that they were kept under",
        SecretsError::Damaged { .. } => "delete it, and the copy before it counts",
        SecretsError::Store(_) => "nothing was changed",
    };
    let exit =
        if matches!(error, SecretsError::InClear) { Exit::BadConfiguration } else { exit_of(error.disposition()) };
    Failure::with_hint(exit, error, hint)
}
