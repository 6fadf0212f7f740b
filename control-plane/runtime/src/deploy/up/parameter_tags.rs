//! Keeps the cluster's `tags` on its SSM parameters, and on those of its replica.
//!
//! One parameter records the tags last applied. It saves a request per parameter in each `up`, and tells a tag that was
//! removed from the cluster file from one that another tool added.

use super::desired::Request;
use crate::code::Code;
use crate::deploy::deployed::Target;
use anyhow::Result;
use control_plane_aws::ErrorKind;
use std::collections::BTreeMap;

const LOG_TARGET: &str = "control_plane::deploy::up::parameter_tags";

/// Whose parameters to tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    Cluster,
    Replica,
}

impl Owner {
    pub(super) fn target(self, request: &Request) -> &Target {
        match (self, &request.replica) {
            (Self::Replica, Some(replica)) => replica,
            _ => &request.target,
        }
    }
}

/// Returns the owners whose parameters have other tags than the cluster file. An unreachable replica is left out.
pub(super) async fn outdated(request: &Request, replica: &super::replica::Observed) -> Result<Vec<Owner>> {
    let mut owners = vec![Owner::Cluster];
    if matches!(replica, super::replica::Observed::On { .. }) {
        owners.push(Owner::Replica);
    }

    let mut outdated = Vec::new();
    for owner in owners {
        let target = owner.target(request);
        if recorded(target).await? != target.cluster.tags {
            outdated.push(owner);
        }
    }
    Ok(outdated)
}

/// Without the permission to tag, this warns, and the next `up` tries again.
pub(super) async fn apply(target: &Target) -> Result<()> {
    let tags = &target.cluster.tags;
    let obsolete: Vec<String> = recorded(target).await?.into_keys().filter(|key| !tags.contains_key(key)).collect();

    for name in target.aws.parameters(&target.names.secrets_path()).await?.into_keys() {
        match target.aws.retag_parameter(&name, &obsolete).await {
            Err(error) if error.kind == ErrorKind::Denied => {
                let hint = "allow the action, and run `control-plane up` again";
                tracing::warn!(
                    target: LOG_TARGET,
                    reason = %Code::AwsAccessDenied,
                    %error,
                    hint,
                    "cannot tag the SSM parameters"
                );
                return Ok(());
            }
            result => result?,
        }
    }

    Ok(target.aws.set_parameter(&record(target), &serde_json::to_string(tags)?).await?)
}

/// A damaged record counts as empty, so that the tags are applied again.
async fn recorded(target: &Target) -> Result<BTreeMap<String, String>> {
    let text = target.aws.parameter(&record(target)).await?.unwrap_or_default();
    Ok(serde_json::from_str(&text).unwrap_or_default())
}

fn record(target: &Target) -> String {
    format!("{}/tags", target.names.secrets_path())
}
