//! The inputs of `plan` and `up`, and the templates rendered from them.

use super::origin::{self, Origin};
use super::platforms::{self, Artifact, Selection};
use crate::cluster::versions;
use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackClient};
use crate::deploy::deployed::Target;
use crate::deploy::discovery::{self, Network};
use crate::deploy::outputs;
use crate::deploy::releases::{self, Resolved};
use anyhow::Result;
use camino::Utf8PathBuf;
use control_plane_stack::{
    Config, Facts, Features, InstanceArchitectures, Names, Outputs, Subnet, cluster_template_with, controller_subnets,
    worker_subnets,
};
use e2d_terminal::exit::Exit;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The operator's choices besides the cluster file.
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Options {
    pub package: Option<Utf8PathBuf>,
    pub update_image: bool,
    pub check_version: bool,
    pub allow_untested_version: bool,
    pub start: bool,
    pub applies_addons: bool,
    pub timeout: Duration,
    /// The names of the replica that `--restore-from` selects.
    pub restore_from: Option<Names>,
}

/// The inputs that stay the same during a run.
pub struct Request {
    pub target: Target,
    pub options: Options,
    pub(super) config: Config,
    pub(super) artifacts: Vec<Artifact>,
    pub(super) architectures: InstanceArchitectures,
    pub(super) replica: Option<Target>,
    pub(super) origin: Option<Origin>,
}

/// The templates, and what they were rendered from.
pub(super) struct Desired {
    pub(super) facts: Facts,
    pub(super) features: Features,
    /// One for each architecture.
    pub(super) releases: Vec<Resolved>,
    /// The scripts that the user data downloads, by URL.
    pub(super) settings: BTreeMap<String, String>,
    pub(super) image_labels: Vec<String>,
    pub(super) subnets: Vec<Subnet>,
    /// IDs of subnets without a default route.
    pub(super) isolated: BTreeSet<String>,
    templates: [String; 3],
    /// During a pause, the cluster's template as it would be without one.
    unpaused: Option<String>,
}

impl Request {
    /// Resolves and validates the inputs of `plan` and `up`, without changing anything in AWS.
    ///
    /// If the cluster file has no Kubernetes version, it defaults to the one last deployed, then to that of the cluster
    /// being restored with `--restore-from` (the origin), then to this release's.
    pub async fn new(mut target: Target, options: Options) -> Result<Self> {
        let origin = Box::pin(origin::find(&target, options.restore_from.as_ref())).await?;
        let previous_version = deployed_version(&target).await?;

        // Only the first deployment of a restored cluster must match the settings of its source.
        let source = match &origin {
            Some(origin) if previous_version.is_none() => Some(&origin.source),
            _ => None,
        };
        let previous_version = previous_version.or_else(|| source.map(|source| source.kubernetes_version.clone()));
        let default_version = previous_version.as_deref().unwrap_or(addons::KUBERNETES_VERSION);
        target.cluster.kubernetes_version.get_or_insert_with(|| default_version.into());

        let config = target.file.stack(&target.cluster)?;
        if let Some(source) = source {
            let cluster = &target.cluster;
            // With workload identity, the cluster's own public issuer signs tokens instead of a configured one.
            let signing_issuer = if cluster.workload_identity { None } else { cluster.service_account_issuers.first() };
            origin::check_settings(source, &config, signing_issuer)?;
        }

        // An untested minor version that is already in use needs no flag.
        let version = &config.kubernetes_version;
        let is_new_minor = previous_version
            .is_none_or(|previous_version| versions::minor(&previous_version) != versions::minor(version));
        if versions::is_untested(version) && is_new_minor && !options.allow_untested_version {
            let message = format!("kubernetes_version {version} is newer than this release supports");
            let hint = "upgrade control-plane, or pass --allow-untested-version";
            return Err(Code::VersionUntested.error(message).hint(hint).exit(Exit::BadConfiguration).into());
        }

        let architectures = Box::pin(discovery::architectures(&target)).await?;
        let artifacts = platforms::assemble(&target, &architectures, options.package.as_deref())?;
        let replica = Box::pin(target.replica()).await;
        Ok(Self { target, options, config, artifacts, architectures, replica, origin })
    }

    /// Returns the service account issuers of the cluster that this one was restored from.
    pub(super) fn inherited_issuers(&self) -> &[String] {
        self.origin.as_ref().map_or(&[], |origin| &origin.source.issuers)
    }

    pub(super) fn stack(&self, layer: Layer) -> StackClient<'_> {
        StackClient::new(&self.target, layer, self.options.timeout)
    }

    /// Looks up the Kubernetes release, the network, the AMI and the DNS zones, and renders the backups, key and
    /// cluster templates from them. `current` has the outputs of the deployed stack, whose choices are kept where
    /// possible.
    pub(super) async fn render(&self, current: Option<&Outputs>, mut features: Features) -> Result<Desired> {
        let target = &self.target;
        let mut config = self.config.clone();
        let mut releases = Vec::new();
        for Artifact { platform, .. } in &self.artifacts {
            let version = &config.kubernetes_version;
            let release = Box::pin(releases::downloads(target, version, platform.architecture, platform.role)).await?;
            config.downloads.extend(releases::as_overrides(release.architecture, &release.downloads));
            releases.push(release);
        }

        // `source` is the backup replica that `--restore-from` named. Ignore it if this cluster's own replica now has
        // its URL, which happens if it was deleted and its name reused.
        let own_replica_url = features.replica.as_ref().map(|names| names.backup_url(&target.account));
        let source = self.origin.as_ref().map(|origin| origin.source.replica_names());
        features.restore_source = source.filter(|names| Some(names.backup_url(&target.account)) != own_replica_url);
        config.cluster_file =
            target.file.for_boot_in(&target.account, &target.cluster, &features, self.inherited_issuers());
        let config = &config;

        let network = Network::find(target, current).await?;
        let Selection { image, package, image_labels } =
            Box::pin(platforms::select(self, current, &network.current, &mut features)).await?;

        let facts = Facts {
            account_id: target.account.clone(),
            hosted_zone_id: discovery::hosted_zone(target, &network.vpc_id, current).await?,
            vpc_id: network.vpc_id.clone(),
            vpc_cidrs: network.vpc_cidrs.clone(),
            subnets: network.placement.candidates.clone(),
            current_subnets: network.placement.in_use.clone(),
            route_tables: network.placement.route_tables.clone(),
            default_security_groups: network.default_security_groups.clone(),
            prefix_lists: network.prefix_lists.clone(),
            prefix_list_cidrs: network.prefix_list_cidrs.clone(),
            image,
            package,
        };

        let account = &target.account;
        Box::pin(discovery::features(target, &network, &worker_subnets(config, &facts)?, &mut features)).await?;
        let cluster = cluster_template_with(config, &facts, &features)?;

        // During a pause, also render the template as it would be without one. A stack that matches either needs no
        // update.
        let mut unpaused_features = features.clone();
        unpaused_features.is_paused = false;
        let unpaused =
            if features.is_paused { Some(cluster_template_with(config, &facts, &unpaused_features)?) } else { None };

        Ok(Desired {
            settings: cluster.settings().clone(),
            templates: [
                target.file.backups_template(config, account),
                target.cluster.key_template(config, account),
                cluster,
            ]
            .map(|one| one.to_json()),
            unpaused: unpaused.map(|template| template.to_json()),
            features,
            releases,
            subnets: controller_subnets(config, &facts)?,
            isolated: network.placement.isolated,
            image_labels,
            facts,
        })
    }
}

impl Desired {
    pub(super) fn template(&self, layer: Layer) -> &str {
        &self.templates[layer as usize]
    }

    /// Returns whether a stack with this template needs no update. A pause alone is no reason for one.
    pub(super) fn is_met_by(&self, layer: Layer, deployed: &str) -> bool {
        let parse = |template: &str| serde_json::from_str::<serde_json::Value>(template).ok();
        let deployed = parse(deployed);
        [self.template(layer)].into_iter().chain(self.unpaused.as_deref()).any(|desired| parse(desired) == deployed)
    }
}

/// Returns the key of an `s3://BUCKET/KEY` URL.
pub(super) fn object_key(url: &str) -> &str {
    url.splitn(4, '/').last().unwrap_or_default()
}

/// Returns the Kubernetes version of the cluster's stack, or else the one that wrote its backups.
async fn deployed_version(target: &Target) -> Result<Option<String>> {
    match target.aws.stack(&target.names.stack()).await?.and_then(|mut stack| stack.outputs.remove("KubernetesVersion"))
    {
        Some(version) => Ok(Some(version)),
        None => outputs::last_version(target).await,
    }
}
