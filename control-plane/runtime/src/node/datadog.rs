//! Configures the Datadog agent, in two stages so that Datadog can neither delay nor fail a boot.
//!
//! `boot` and `join` call [`setup`], which writes a [`Spec`] without secrets and enables a timer. The timer calls
//! [`configure`], which adds the inputs that arrive late or change: the API key, credentials and the cluster agent.

mod apply;
mod kubernetes;
mod observe;
mod plan;
mod render;
mod spec;
#[cfg(test)]
mod tests;

pub use spec::Spec;

use crate::code::Code;
use crate::node::tree::File;
use anyhow::{Result, anyhow};
use camino::Utf8Path;
use e2d_pki::secret_store::SecretStore;
use e2d_terminal::output;
use observe::Account;
use render::Credentials;

/// Enables the agent, or without a spec removes its configuration. Returns the changes, and only warns of a failure.
pub async fn setup(spec: Option<&Spec>, root: &Utf8Path, is_dry_run: bool) -> Vec<String> {
    let mut changes = Vec::new();
    let converge = async {
        for action in plan::setup(spec, &observe::host(spec, root).await?) {
            if !is_dry_run {
                apply::action(&action, root, Account::CURRENT).await?;
            }
            changes.push(action.to_string());
        }
        anyhow::Ok(())
    };
    if let Err(error) = converge.await {
        output::note(&format!("warning: {}: {error:#}; fix this and rerun the command", Code::DatadogNotConfigured));
    }
    changes
}

/// Writes the agent's configuration and restarts it if necessary. Fails while the configuration is incomplete.
pub async fn configure(spec: &Spec, store: &dyn SecretStore) -> Result<()> {
    let api_key = observe::key(store, "DD_API_KEY").await?;
    let api_key = api_key.ok_or_else(|| anyhow!("{}/DD_API_KEY does not exist", spec.secrets))?;
    let root = Utf8Path::new("/");
    let mut credentials = Credentials { api_key, ..observe::certificates(spec, root)? };
    let lookup = kubernetes::complete(spec, store, &mut credentials).await;
    let account = Account::agent()?;
    let desired = render::configuration(spec, &credentials);
    let agent = observe::agent(spec, &desired, account).await?;
    for action in plan::configure(&desired, agent, lookup.is_ok()) {
        apply::action(&action, root, account).await?;
        output::note(&action.to_string());
    }
    lookup?.map_or(Ok(()), |pending| Err(anyhow!("the agent is only partly configured: {pending}")))
}

/// Renders the agent's files from the certificates below `root`, without the credentials that Kubernetes holds. Tests
/// run these through Datadog's library.
pub fn local_files(spec: &Spec, root: &Utf8Path, api_key: &str) -> Result<Vec<File>> {
    let credentials = Credentials { api_key: api_key.to_owned().into(), ..observe::certificates(spec, root)? };
    Ok(render::configuration(spec, &credentials).files)
}
