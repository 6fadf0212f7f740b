//! Reads the state of the account for the planner. Changes nothing.

use super::compatibility;
use super::desired::{Desired, Request};
use super::plan::Observed;
use crate::deploy::cloudformation::{GROUP, Layer, StackState, physical_ids};
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::outputs;
use crate::support::pool_key;
use anyhow::Result;
use e2d_pki::cluster::secrets;
use serde_json::Value;

/// The desired and the actual state.
pub(super) struct Survey {
    pub(super) desired: Desired,
    pub(super) observed: Observed,
}

impl Survey {
    /// Waits for stack operations in progress, then reads the account.
    pub(super) async fn take(request: &Request) -> Result<Self> {
        let target = &request.target;
        let (bucket, start) = (target.bucket(), request.options.start);
        let (mut observed, mut deployed) = (Observed { bucket, start, ..Observed::default() }, None);
        for layer in Layer::ALL {
            let stack = request.stack(layer).wait_until_settled().await?;
            observed.stacks[layer as usize] = StackState::of(stack.as_ref());
            if layer == Layer::Controllers && observed.state(layer).is_deployed() {
                deployed = stack.map(|stack| Deployed::new(target, stack)).transpose()?;
            }
        }
        let current = deployed.as_ref().map(|deployed| &deployed.outputs);
        current.map_or(Ok(()), |current| compatibility::check_immutable(&request.config, current))?;
        Box::pin(bucket_contents(request, &mut observed)).await?;
        if request.options.check_version {
            Box::pin(compatibility::check_version(request, deployed.as_ref(), observed.has_backups)).await?;
        }
        let desired = Box::pin(request.render(current)).await?;
        Box::pin(stacks(target, &desired, &mut observed)).await?;
        Box::pin(secret_store(target, &mut observed)).await?;
        if let Some(deployed) = &deployed {
            observed.is_published = outputs::unpublished(target, &deployed.outputs).await?.is_empty();
            observed.has_unwanted_routes = !request.config.clusterip_routes && has_routes(deployed, &desired).await?;
        }
        Ok(Self { desired, observed })
    }
}

async fn stacks(Target { aws, names, .. }: &Target, desired: &Desired, observed: &mut Observed) -> Result<()> {
    let parse = |template: &str| serde_json::from_str::<Value>(template).ok();
    for layer in Layer::ALL {
        observed.is_current[layer as usize] = observed.state(layer) == StackState::Ready
            && parse(&aws.stack_template(&layer.stack(names)).await?) == parse(desired.template(layer));
    }
    if !matches!(observed.state(Layer::Controllers), StackState::Absent | StackState::Draft) {
        observed.groups = aws.groups(&physical_ids(&aws.stack_resources(&names.stack()).await?, GROUP)).await?;
    }
    Ok(())
}

async fn bucket_contents(request: &Request, observed: &mut Observed) -> Result<()> {
    let Target { aws, names, account, .. } = &request.target;
    observed.has_bucket = aws.bucket_exists(&observed.bucket, account).await?;
    if observed.has_bucket {
        observed.has_backups = aws.has_objects(&observed.bucket, &names.backup_prefix()).await?;
        observed.has_package = aws.has_objects(&observed.bucket, &request.package_key()).await?;
        observed.record = request.target.operations().read().await?.record;
    }
    Ok(())
}

async fn secret_store(target: &Target, observed: &mut Observed) -> Result<()> {
    let (path, alias) = (target.names.secrets_path(), target.names.key_alias());
    let (stored, keys) = (target.aws.parameters(&path).await?, target.secret_store().keys().await?);
    for (name, is_private) in secrets::names() {
        let parameter = format!("{path}/{name}");
        observed.has_foreign_key |= is_private && keys.get(&parameter).is_some_and(|key| *key != alias);
        if !stored.contains_key(&parameter) {
            observed.missing_secrets.push(name);
        }
    }
    let parameter = format!("{path}/{}", pool_key::NAME);
    observed.has_pool_key = stored.contains_key(&parameter);
    observed.has_foreign_key |= keys.get(&parameter).is_some_and(|key| *key != alias);
    if observed.state(Layer::Key).is_deployed() {
        let state = target.aws.kms_key_state(&alias).await?.unwrap_or_else(|| "missing".into());
        observed.key_problem = (state != "Enabled").then(|| format!("KMS key {alias} is {state}"));
    }
    Ok(())
}

async fn has_routes(deployed: &Deployed, desired: &Desired) -> Result<bool> {
    let tables: Vec<String> = desired.facts.route_tables.values().flatten().cloned().collect();
    let routes = deployed.target.aws.routes_to(&deployed.outputs.service_cidr, &tables).await?;
    let interfaces = deployed.interfaces();
    Ok(routes.into_values().filter_map(|route| route?.interface).any(|id| interfaces.contains(&id)))
}
