//! The inputs of `plan` and `up`, and the templates rendered from them.

use crate::deploy::cloudformation::{Layer, StackClient};
use crate::deploy::deployed::Target;
use crate::deploy::discovery::{self, Network};
use crate::deploy::package::Package;
use crate::error::Reported;
use anyhow::Result;
use camino::Utf8PathBuf;
use control_plane_stack::components::{Architecture, Download};
use control_plane_stack::{
    Config, Facts, Image, Outputs, Subnet, backups_template, cluster_template, controller_subnets, key_template,
};
use std::collections::BTreeSet;
use std::time::Duration;

/// The operator's choices besides the cluster file.
pub(crate) struct Options {
    pub(crate) package: Option<Utf8PathBuf>,
    pub(crate) update_image: bool,
    pub(crate) check_version: bool,
    pub(crate) start: bool,
    pub(crate) timeout: Duration,
}

/// The inputs that stay the same during a run.
pub(crate) struct Request {
    pub(crate) target: Target,
    pub(super) options: Options,
    pub(super) config: Config,
    pub(super) package: Package,
    architecture: Architecture,
}

/// The templates, and what they were rendered from.
pub(super) struct Desired {
    pub(super) facts: Facts,
    pub(super) image_name: String,
    pub(super) subnets: Vec<Subnet>,
    /// IDs of subnets without a default route.
    pub(super) isolated: BTreeSet<String>,
    templates: [String; 3],
}

impl Request {
    pub(crate) async fn new(target: Target, options: Options) -> Result<Self> {
        let config = target.file.stack(&target.cluster)?;
        let architecture = discovery::architecture(&target).await?;
        let package = Package::assemble(options.package.as_deref(), architecture).map_err(Reported)?;
        Ok(Self { target, options, config, package, architecture })
    }

    pub(super) fn stack(&self, layer: Layer) -> StackClient<'_> {
        StackClient::new(&self.target, layer, self.options.timeout)
    }

    pub(super) fn package_key(&self) -> String {
        format!("{}package-{}.tar", self.target.names.artifact_prefix(), self.package.sha256)
    }

    /// Looks up the facts and renders the templates. `current` are the outputs of the existing stack.
    pub(super) async fn render(&self, current: Option<&Outputs>) -> Result<Desired> {
        let Self { target, config, options, package, architecture } = self;
        let network = Network::find(target, current).await?;
        let current_image = current.filter(|_| !options.update_image).map(|outputs| outputs.image_id.as_str());
        let choice = discovery::image(target, *architecture, current_image).await?;
        if choice.is_stock {
            package.check_stock_image().map_err(Reported)?;
        }
        let url = format!("s3://{}/{}", target.bucket(), self.package_key());
        let facts = Facts {
            account_id: target.account.clone(),
            hosted_zone_id: discovery::hosted_zone(target, &network.vpc_id, current).await?,
            vpc_id: network.vpc_id,
            vpc_cidrs: network.vpc_cidrs,
            subnets: network.placement.candidates,
            current_subnets: network.placement.in_use,
            route_tables: network.placement.route_tables,
            default_security_groups: network.default_security_groups,
            prefix_lists: network.prefix_lists,
            prefix_list_cidrs: network.prefix_list_cidrs,
            image: Image { id: choice.image.id, root_device: choice.image.root_device, architecture: *architecture },
            package: Download { url, sha256: package.sha256.clone() },
        };
        let account = &target.account;
        let templates =
            [backups_template(config, account), key_template(config, account), cluster_template(config, &facts)?];
        Ok(Desired {
            templates: templates.map(|template| template.to_json()),
            subnets: controller_subnets(config, &facts)?,
            isolated: network.placement.isolated,
            image_name: choice.image.name,
            facts,
        })
    }
}

impl Desired {
    pub(super) fn template(&self, layer: Layer) -> &str {
        &self.templates[layer as usize]
    }
}
