//! The records and secrets of a cluster's backup replica. e2d copies the backups themselves.

use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::support::pool_key;
use anyhow::{Context as _, Result};
use control_plane_aws::{Aws, Parameters};
use control_plane_stack::Names;
use e2d_core::base::id::LineageId;
use e2d_core::state::lineage::Lineage;
use e2d_pki::cluster::secrets;
use e2d_pki::secret_store::SecretStore;
use serde::{Deserialize, Serialize};

/// The parameter that describes a cluster's replica, next to the secrets in both regions.
pub(crate) const DESCRIPTION: &str = "replica";
/// The parameter that describes the replica that a cluster was restored from.
pub(crate) const ORIGIN: &str = "restored_from";

/// Where a replica is, and what a restore must know about its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Description {
    pub(crate) environment: String,
    pub(crate) cluster: String,
    pub(crate) region: String,
    pub(crate) replica_region: String,
    pub(crate) replica_bucket: String,
    pub(crate) kubernetes_version: String,
    pub(crate) service_cidr: String,
    pub(crate) dns_address: String,
    pub(crate) cluster_domain: String,
    /// The service account issuers that the cluster accepts.
    pub(crate) issuers: Vec<String>,
}

impl Description {
    /// Reads the parameter `name` below the path of a secret store.
    pub(crate) async fn read(aws: &Aws, path: &str, name: &str) -> Result<Option<Self>> {
        let name = format!("{}/{name}", path.trim_end_matches('/'));
        let parsed = aws.parameter(&name).await?.map(|text| serde_json::from_str(&text)).transpose();
        parsed.with_context(|| Code::ReplicaUnusable.error(format!("cannot parse the parameter {name}")))
    }

    pub(crate) async fn write(&self, target: &Target, name: &str) -> Result<()> {
        let name = format!("{}/{name}", target.names.secrets_path());
        Ok(target.aws.set_parameter(&name, &serde_json::to_string(self)?).await?)
    }

    /// Returns the names of the replicated cluster's stacks.
    pub(crate) fn source_names(&self) -> Names {
        let Self { environment, cluster, region, .. } = self.clone();
        Names { environment, cluster, region, ..Names::default() }
    }

    pub(crate) fn replica_names(&self) -> Names {
        Names { custom_bucket: Some(self.replica_bucket.clone()), ..self.source_names().replica(&self.replica_region) }
    }
}

/// Copies the `current` secrets to the replica of the secret store at `path`, if it has one. Returns those that changed.
pub async fn sync_secrets(aws: &Aws, path: &str, current: &dyn SecretStore) -> Result<Vec<String>> {
    let Some(description) = Description::read(aws, path, DESCRIPTION).await? else { return Ok(Vec::new()) };
    let names = description.replica_names();
    let replica =
        Aws::connect(Some(&names.region)).await.secret_store(&names.secrets_path()).with_key(names.key_alias());
    let copied = pool_key::copy_with_secrets(current, &replica, true).await;
    let copied = copied.with_context(|| format!("cannot copy the secrets to the replica in {}", names.region))?;
    Ok(copied.into_iter().map(|(name, _)| name).collect())
}

/// Formats a failure of [`sync_secrets`] for a command that succeeds without it.
pub fn sync_warning(error: &anyhow::Error) -> String {
    let next = "with `backup_replica`, run `control-plane up` so that the replica gets the current secrets";
    format!("warning: {}: {error:#}; {next}", Code::ReplicaUnusable)
}

/// Returns the first secret of `source` that `other` lacks, or has with another value.
pub(crate) async fn first_difference(source: &Parameters, other: &Parameters) -> Result<Option<String>> {
    for (name, _) in secrets::names().chain(secrets::optional_names()) {
        if let Some(value) = source.read(&name).await?
            && other.read(&name).await? != Some(value)
        {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// Returns the lineage of a backup store, from its object `lineage` or, in a replica, `replica`.
pub(crate) async fn lineage(target: &Target, object: &str) -> Result<Option<LineageId>> {
    let stored =
        target.aws.get_with_etag(&target.bucket(), &format!("{}{object}", target.names.backup_prefix())).await?;
    let decoded = stored.map(|(bytes, _)| Lineage::decode(&bytes)).transpose();
    let error =
        || Code::ReplicaUnusable.error(format!("cannot read {}{object}", target.names.backup_url(&target.account)));
    Ok(decoded.with_context(error)?.map(|(lineage, _)| lineage.lineage))
}
