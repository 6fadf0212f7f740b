//! Reads the state of the account for the planner. Changes nothing.

use super::backup_lock;
use super::desired::{Desired, Request, object_key};
use super::plan::Observed;
use super::staging::{self, Controllers, Upgrade};
use super::{compatibility, issuer, min_sizes, origin, parameter_tags, preflight, replica};
use crate::cluster::{PLACEHOLDER_ISSUER, versions};
use crate::deploy::cloudformation::{GROUP, Layer, StackState, physical_ids};
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::emptied;
use crate::deploy::operation::Activity;
use crate::deploy::{outputs, service_balancers};
use crate::support::pool_key;
use anyhow::Result;
use control_plane_aws::Size;
use control_plane_stack::{Features, is_node_group, release_node_groups};
use e2d_pki::cluster::secrets;
use std::collections::BTreeMap;

/// The desired and the actual state.
pub(super) struct Survey {
    pub(super) desired: Desired,
    pub(super) observed: Observed,
    deployed: Option<Deployed>,
    /// The template of each stack of [`Layer::ALL`] that is deployed.
    pub(super) deployed_templates: [Option<String>; 3],
    /// The scripts that the deployed and the desired user data download, by URL.
    pub(super) settings: BTreeMap<String, String>,
    pub(super) warnings: Vec<String>,
}

impl Survey {
    /// Gathers the planner's input: reads what is deployed, renders the desired templates, and notes what is missing or
    /// outdated. Waits for stack operations in progress, and changes nothing.
    ///
    /// Fails if the cluster file changes an immutable setting, or asks for an incompatible Kubernetes version.
    pub(super) async fn take(request: &Request) -> Result<Self> {
        let Request { target, config, .. } = request;
        let mut observed = Observed { bucket: target.bucket(), start: request.options.start, ..Observed::default() };

        let (deployed, deployed_templates) = Box::pin(read_stacks(request, &mut observed)).await?;
        let submitted_template = deployed_templates[Layer::Controllers as usize].clone().unwrap_or_default();
        let deployed_templates = deployed_templates.map(|template| template.map(min_sizes::as_rendered));

        let outputs = deployed.as_ref().map(|deployed| &deployed.outputs);
        if let Some(outputs) = outputs {
            compatibility::check_immutable(config, outputs)?;
        }

        if let Some(deployed) = &deployed {
            service_balancers::check_removal(deployed).await?;
        }

        Box::pin(read_bucket_contents(request, &mut observed)).await?;
        if request.options.check_version {
            Box::pin(compatibility::check_version(request, deployed.as_ref(), observed.has_backups)).await?;
        }
        if target.cluster.workload_identity {
            observed.issuer = Some(Box::pin(issuer::observe(request)).await?);
        }
        if let Some(deployed) = &deployed
            && request.options.check_version
        {
            Box::pin(compatibility::check_new_node_groups(request, deployed, &observed.groups)).await?;
        }

        // The desired templates depend on what is deployed, because some changes must wait for a roll.
        let template = deployed_templates[Layer::Controllers as usize].as_deref().unwrap_or_default();
        let features = features(request, &observed, deployed.as_ref(), template)?;
        let desired = Box::pin(request.render(outputs, features)).await?;
        for (layer, template) in Layer::ALL.into_iter().zip(&deployed_templates) {
            observed.is_current[layer as usize] = observed.state(layer) == StackState::Ready
                && template.as_ref().is_some_and(|template| desired.is_met_by(layer, template));
        }
        observed.min_sizes = plan_min_sizes(&observed, &submitted_template, desired.template(Layer::Controllers));
        observed.lacks_release = desired.releases.iter().any(|release| !release.is_recorded);

        // Boot settings that do not fit into user data are scripts in S3. The diff needs the old and the new ones.
        let mut settings = Box::pin(stored_settings(target, template, &desired)).await?;
        observed.lacks_settings = desired.settings.iter().any(|(url, script)| settings.get(url) != Some(script));
        settings.extend(desired.settings.clone());

        Box::pin(read_secret_store(target, &mut observed)).await?;
        observed.replica = Box::pin(replica::observe(request, &desired.features)).await?;
        observed.outdated_tags = Box::pin(parameter_tags::outdated(request, &observed.replica)).await?;

        // With `--restore-from`, the secrets are copied from the source cluster. An interrupted copy is repeated,
        // unless this cluster already has backups of its own. The service pool's key is copied last.
        let lacks_secrets = !observed.missing_secrets.is_empty() || (!observed.has_pool_key && deployed.is_none());
        observed.imports_secrets = match &request.origin {
            Some(origin) if !observed.has_backups => !origin.is_recorded || lacks_secrets,
            _ => false,
        };

        if let Some(deployed) = &deployed {
            observed.is_published = outputs::unpublished(target, &deployed.outputs).await?.is_empty();
            observed.has_unwanted_routes = !config.clusterip_routes && has_routes(deployed, &desired).await?;
        }

        Ok(Self { desired, observed, deployed, deployed_templates, settings, warnings: Vec::new() })
    }

    /// Takes a survey, and refuses a cluster that could not work in this account.
    pub(super) async fn checked(request: &Request) -> Result<Self> {
        let Request { target, config, .. } = request;
        let survey = Box::pin(Self::take(request)).await?;
        if survey.deployed.is_none() {
            Box::pin(target.note_undefined_clusters()).await;
        }

        let (Desired { facts, features, .. }, deployed) = (&survey.desired, survey.deployed.as_ref());
        let mut warnings = Box::pin(preflight::check(target, config, facts, features, deployed)).await?;
        warnings.extend(versions::warning(&config.kubernetes_version));
        warnings.extend(certificate_warning(features));
        warnings.extend(label_warning(features));
        warnings.extend(survey.replica_warnings(request));
        warnings.extend(survey.lock_warning(request)?);

        if survey.observed.has_bucket && !survey.observed.has_backups && request.origin.is_none() {
            emptied::check(target).await?;
        }
        Ok(Self { warnings, ..survey })
    }

    fn lock_warning(&self, request: &Request) -> Result<Option<String>> {
        let mut buckets = self.observed.bucket.clone();
        if let Some(replica) = &request.replica {
            buckets = format!("{buckets} and {}", replica.bucket());
        }

        let deployed = self.deployed_templates[Layer::Backups as usize].as_deref();
        let lock = request.target.cluster.backup_lock;
        Ok(backup_lock::review(lock, &buckets, deployed, self.desired.template(Layer::Backups))?)
    }

    /// Returns the desired template, without the minimum sizes that `up` sets itself.
    pub(super) fn template_to_deploy(&self, layer: Layer) -> &str {
        match &self.observed.min_sizes.template {
            Some(template) if layer == Layer::Controllers => template,
            _ => self.desired.template(layer),
        }
    }

    fn replica_warnings(&self, Request { target, config, origin, .. }: &Request) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Some(origin) = origin.as_ref().filter(|_| !self.observed.has_backups) {
            warnings = origin::warnings(&origin.source, config);
            let host = target.cluster.addons.api_host.iter();
            warnings.extend(host.map(|host| format!("`addons.api_host` is {host}, which must not lead to the source")));
        }
        if let replica::Observed::Unreachable(cause) = &self.observed.replica {
            warnings.push(format!("the replica is unreachable and is not updated; run `up` again later: {cause}"));
        }
        let Desired { features, subnets, isolated, .. } = &self.desired;
        if features.replica.is_some() && subnets.iter().any(|subnet| isolated.contains(&subnet.id)) {
            warnings
                .push("a controller's subnet has no default route, so it may not reach the replica's region".into());
        }
        warnings
    }
}

/// Reads the stacks and the controllers' groups. Returns the cluster and the templates, as far as they are deployed.
async fn read_stacks(request: &Request, observed: &mut Observed) -> Result<(Option<Deployed>, [Option<String>; 3])> {
    let Target { aws, names, .. } = &request.target;
    let (mut deployed, mut templates) = (None, <[Option<String>; 3]>::default());
    for layer in Layer::ALL {
        let stack = request.stack(layer).wait_until_settled().await?;
        observed.stacks[layer as usize] = StackState::of(stack.as_ref());
        if observed.state(layer).is_deployed() {
            templates[layer as usize] = Some(aws.stack_template(&layer.stack(names)).await?);
            if layer == Layer::Controllers {
                deployed = stack.map(|stack| Deployed::new(&request.target, stack)).transpose()?;
            }
        }
    }
    if !matches!(observed.state(Layer::Controllers), StackState::Absent | StackState::Draft) {
        let resources = aws.stack_resources(&names.stack()).await?;
        let (workers, others): (Vec<_>, Vec<_>) = resources.into_iter().partition(|one| is_node_group(&one.logical_id));
        observed.groups = aws.groups(&physical_ids(&others, GROUP)).await?;
        observed.node_groups = aws.groups(&physical_ids(&workers, GROUP)).await?;
    }
    Ok((deployed, templates))
}

/// Returns the cluster file's features, as far as the running controllers allow them. `template` is the deployed one.
fn features(request: &Request, observed: &Observed, deployed: Option<&Deployed>, template: &str) -> Result<Features> {
    let Request { target, config, .. } = request;
    let mut features = target.file.features(&target.cluster, config)?;
    features.check_policy_owners(&target.names, &target.account)?;
    features.keep_group_roles(template);

    let controllers = Controllers::of(&observed.groups);
    let host = observed.issuer.as_ref().map(|issuer| issuer.host.as_deref().unwrap_or(PLACEHOLDER_ISSUER));
    let deployed_issuer = deployed.and_then(|deployed| deployed.features.issuer());
    features.issuer = staging::issuer(host, deployed_issuer, controllers, request.options.applies_addons);

    features.is_paused = observed.record.pause.is_some() && observed.activity() == Activity::Paused;
    features.uploads_settings = true;

    if let Some(deployed) = deployed {
        let is_running =
            |name: &str| observed.node_groups.iter().any(|group| group.name == name && group.size != Size::ZERO);
        let running = deployed.features.node_groups.iter().filter(|(_, outputs)| is_running(&outputs.group));
        features.running_groups = running.map(|(name, _)| name.clone()).collect();

        let upgrade = Upgrade {
            deployed: &deployed.outputs.kubernetes_version,
            desired: &config.kubernetes_version,
            is_held: release_node_groups(template).is_some(),
            controllers,
        };
        features.held_versions = upgrade.held_versions(&features.node_groups, &deployed.features)?;
    }

    Ok(features)
}

fn plan_min_sizes(observed: &Observed, deployed: &str, desired: &str) -> min_sizes::Plan {
    if !observed.state(Layer::Controllers).is_deployed() {
        min_sizes::for_change("", desired, &[])
    } else if observed.record.pause.is_some() {
        // The sizes belong to `pause` and `resume`.
        min_sizes::Plan::default()
    } else if observed.is_current[Layer::Controllers as usize] {
        min_sizes::for_current(deployed, &observed.node_groups)
    } else {
        min_sizes::for_change(deployed, desired, &observed.node_groups)
    }
}

fn label_warning(features: &Features) -> Option<String> {
    let key = features.tag_outside_metadata()?;
    Some(format!("tags: EC2 cannot put the key {key:?} into instance metadata, so new Nodes get no labels from tags"))
}

fn certificate_warning(features: &Features) -> Option<String> {
    let settings = features.load_balancer.as_ref()?;
    let domain = settings.domains.iter().find(|domain| !features.domain_zones.contains_key(*domain))?;
    let https = if settings.certificate_arn.is_some() { "" } else { ", and only HTTP is served" };
    Some(format!(
        "load_balancer.domains: {domain} is in no public hosted zone of this account, so it gets no DNS record{https}"
    ))
}

/// Downloads the settings scripts that the deployed template or the desired one names, as far as they exist.
async fn stored_settings(target: &Target, template: &str, desired: &Desired) -> Result<BTreeMap<String, String>> {
    let prefix = format!("s3://{}/{}settings-", target.bucket(), target.names.artifact_prefix());
    let deployed = template.split(&prefix).skip(1).filter_map(|rest| Some(format!("{prefix}{}.sh", rest.get(..64)?)));
    let mut urls: Vec<String> = deployed.chain(desired.settings.keys().cloned()).collect();
    urls.sort();
    urls.dedup();
    let mut scripts = BTreeMap::new();
    for url in urls {
        if let Some((content, _)) = target.aws.get_with_etag(&target.bucket(), object_key(&url)).await? {
            scripts.insert(url, String::from_utf8_lossy(&content).into_owned());
        }
    }
    Ok(scripts)
}

async fn read_bucket_contents(request: &Request, observed: &mut Observed) -> Result<()> {
    let Target { aws, names, account, .. } = &request.target;
    observed.has_bucket = aws.bucket_exists(&observed.bucket, account).await?;
    if observed.has_bucket {
        observed.has_backups = aws.has_objects(&observed.bucket, &names.backup_prefix()).await?;
        observed.record = request.target.operations().read().await?.record;

        observed.has_package = true;
        for artifact in &request.artifacts {
            observed.has_package &= aws.has_objects(&observed.bucket, &artifact.key).await?;
        }
    }
    Ok(())
}

async fn read_secret_store(target: &Target, observed: &mut Observed) -> Result<()> {
    let (path, alias) = (target.names.secrets_path(), target.names.key_alias());
    let (stored, keys) = (target.aws.parameters(&path).await?, target.secret_store().keys().await?);
    for (name, is_private) in secrets::names() {
        let parameter = format!("{path}/{name}");
        observed.has_foreign_key |= is_private && keys.get(&parameter).is_some_and(|key| *key != alias);
        if !stored.contains_key(&parameter) {
            observed.missing_secrets.push(name);
        }
    }
    for (name, is_private) in secrets::optional_names() {
        observed.has_foreign_key |= is_private && keys.get(&format!("{path}/{name}")).is_some_and(|key| *key != alias);
    }
    observed.has_pool_key = stored.contains_key(&format!("{path}/{}", pool_key::NAME));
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
