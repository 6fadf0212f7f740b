//! What `up` picks for each CPU architecture of a cluster: the package and the AMI.

use super::desired::Request;
use crate::cluster::Platform;
use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::deploy::discovery::{self, Choice, Current};
use crate::deploy::package::Package;
use crate::error::Reported;
use anyhow::{Context as _, Result};
use camino::Utf8Path;
use control_plane_stack::components::{Architecture, Download};
use control_plane_stack::{Features, Image, InstanceArchitectures, Outputs};
use e2d_terminal::exit::Exit;

/// The package of one architecture, and its key in the backup bucket.
pub(super) struct Artifact {
    pub(super) platform: Platform,
    pub(super) package: Package,
    pub(super) key: String,
}

/// What the controllers boot and install.
pub(super) struct Selection {
    pub(super) image: Image,
    pub(super) package: Download,
    /// The default AMI of each architecture, as `ID (NAME)`.
    pub(super) image_labels: Vec<String>,
}

/// Assembles the package of each architecture that the cluster has. `directory` is the value of `--package`.
pub(super) fn assemble(
    target: &Target,
    architectures: &InstanceArchitectures,
    directory: Option<&Utf8Path>,
) -> Result<Vec<Artifact>> {
    let mut artifacts = Vec::new();
    for platform in target.cluster.platforms(architectures) {
        let package = Package::assemble(directory, platform.architecture, &platform.field).map_err(Reported)?;
        let key = format!("{}package-{}.tar", target.names.artifact_prefix(), package.sha256);
        artifacts.push(Artifact { platform, package, key });
    }
    Ok(artifacts)
}

/// Chooses the AMIs, and checks that the packages run on them. Adds what the node groups need to `features`.
pub(super) async fn select(
    request: &Request,
    outputs: Option<&Outputs>,
    current: &Current,
    features: &mut Features,
) -> Result<Selection> {
    let Request { target, options, architectures, .. } = request;
    let architecture = architectures.of(&target.cluster.instance_type);
    features.architectures.clone_from(architectures);
    check_held_groups(target, current, features)?;

    // Each search gets both, so that the workers keep their AMI when the controllers change architecture.
    let controllers_image = outputs.map(|outputs| outputs.image_id.as_str());
    let deployed: Vec<&str> = controllers_image.into_iter().chain(current.other_image.as_deref()).collect();

    let choice = discovery::image(target, architecture, "ami_id", &deployed, options.update_image).await?;
    let mut image_labels = vec![label(&choice)];
    let image = checked(request, choice)?;

    if let Some(group) = target.file.group_needing_other_image(&target.cluster, architectures)? {
        let field = format!("node_groups[{}].ami_id", group.name);
        let choice = discovery::image(target, architecture.other(), &field, &deployed, options.update_image).await?;
        image_labels.push(label(&choice));
        features.other_image = Some(checked(request, choice)?);
    }

    for choice in Box::pin(discovery::node_group_images(target, architectures)).await? {
        let own = checked(request, choice)?;
        features.root_devices.insert(own.id, own.root_device);
    }

    features.other_package = download(request, architecture.other());
    let package = download(request, architecture).context("the controllers have no package")?;
    Ok(Selection { image, package, image_labels })
}

/// A group that is held on its old launch template keeps that template's AMI, which the new types could not boot.
fn check_held_groups(target: &Target, current: &Current, features: &Features) -> Result<()> {
    let Features { node_groups, held_versions, architectures, .. } = features;
    for group in node_groups.iter().filter(|group| held_versions.contains_key(&group.name)) {
        let desired = architectures.of_group(group);
        let deployed_type = current.preferred_types.get(&target.names.node_group(&group.name));
        let changes_architecture = deployed_type.is_some_and(|name| architectures.of(name) != desired);

        if changes_architecture {
            let message = format!(
                "cannot change node_groups[{}].instance_types to {desired} until all controllers run {}",
                group.name,
                target.cluster.kubernetes_version()
            );
            let hint = "change them before the upgrade, or after `control-plane roll`";
            return Err(Code::VersionSkew.error(message).hint(hint).exit(Exit::BadConfiguration).into());
        }
    }
    Ok(())
}

fn checked(request: &Request, Choice { image, architecture, stock }: Choice) -> Result<Image> {
    if let Some(release) = stock
        && let Some(artifact) = artifact(request, architecture)
    {
        artifact.package.check_stock_image(release).map_err(Reported)?;
    }
    Ok(Image { id: image.id, root_device: image.root_device, architecture })
}

fn artifact(request: &Request, architecture: Architecture) -> Option<&Artifact> {
    request.artifacts.iter().find(|artifact| artifact.platform.architecture == architecture)
}

fn download(request: &Request, architecture: Architecture) -> Option<Download> {
    let Artifact { package, key, .. } = artifact(request, architecture)?;
    Some(Download { url: format!("s3://{}/{key}", request.target.bucket()), sha256: package.sha256.clone() })
}

fn label(Choice { image, .. }: &Choice) -> String {
    format!("{} ({})", image.id, image.name)
}
