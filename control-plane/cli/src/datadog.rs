//! The command behind `configure-datadog.service`.

use super::secret_store::SecretStoreLocation;
use anyhow::{Context, Result};
use control_plane_aws::{Aws, Parameters};
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::datadog::{self, Spec};
use e2d_pki::secret_store::{DirectorySecretStore, SecretStore};
use e2d_terminal::exit::Failure;

pub(super) fn run() -> Result<(), Failure> {
    let context = Coded::new(Code::DatadogNotConfigured, "cannot configure the Datadog agent");
    let context = context.hint("fix the cause; configure-datadog.service retries every minute");
    super::runtime()?.block_on(configure()).context(context).map_err(super::failed)
}

async fn configure() -> Result<()> {
    let spec = Spec::read()?;
    let store: Box<dyn SecretStore> = match spec.secrets.parse()? {
        SecretStoreLocation::Folder(directory) => Box::new(DirectorySecretStore(directory)),
        SecretStoreLocation::Parameters(path) => {
            Box::new(Parameters::from_config(Aws::connect(Some(&spec.machine.region)).await.config(), &path))
        }
    };
    Box::pin(datadog::configure(&spec, &*store)).await
}
