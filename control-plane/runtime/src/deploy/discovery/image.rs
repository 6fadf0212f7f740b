//! Chooses an architecture's AMI: the configured one, a baked one found by name, or stock Debian. Checks those of node groups.

use super::architectures::ec2_name;
use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::deploy::package::Debian;
use anyhow::Result;
use control_plane_aws::Image;
use control_plane_stack::InstanceArchitectures;
use control_plane_stack::components::Architecture;
use e2d_terminal::exit::Exit;

/// The account of Debian's official images in the commercial partition.
const DEBIAN_OWNER: &str = "136693071363";
/// The Debian releases that machines can run. New clusters get the first.
const RELEASES: [Debian; 2] = [Debian { version: 13, glibc: 41 }, Debian { version: 12, glibc: 36 }];
/// The defaults of `ami_owner` and `ami_name_prefix`. Any other values must match an image.
const DEFAULT_SEARCH: (&str, &str) = ("self", "ivy-kubernetes");

pub(crate) struct Choice {
    pub(crate) image: Image,
    pub(crate) architecture: Architecture,
    /// The release, if this is a stock Debian image.
    pub(crate) stock: Option<Debian>,
}

/// Chooses the AMI. The candidates are `ami_id` if it is set, or else the images that match `ami_owner` and
/// `ami_name_prefix`. If those have their defaults, stock Debian is the fallback in the commercial partition.
///
/// `current` has the IDs of the deployed AMIs, at most one for each architecture. Such an AMI is kept while it is a
/// candidate, unless `update` is set. Otherwise, the newest image of the first search with results wins.
/// If there is none, the error recommends setting `field`.
pub(crate) async fn find(
    target: &Target,
    architecture: Architecture,
    field: &str,
    current: &[&str],
    update: bool,
) -> Result<Choice> {
    let Target { aws, file, names, .. } = target;
    let mut deployed = Vec::new();
    for id in current {
        deployed.extend(aws.images(None, &[("image-id", id)]).await?);
    }
    // A cluster on stock Debian stays on its release, even with `update`. Any other gets the newest release.
    let Debian { version, .. } = deployed.iter().find_map(release).unwrap_or(RELEASES[0]);

    let custom_pattern = format!("{}*", file.ami_name_prefix);
    let debian_pattern = format!("debian-{version}-{architecture}-*");
    // Each search is an owner, and the name and value of an EC2 filter.
    let mut searches = match &file.ami_id {
        Some(id) => vec![(None, "image-id", id)],
        None => vec![(Some(file.ami_owner.as_str()), "name", &custom_pattern)],
    };
    let is_default = file.ami_id.is_none() && (&*file.ami_owner, &*file.ami_name_prefix) == DEFAULT_SEARCH;
    if is_default && names.partition() == "aws" {
        searches.push((Some(DEBIAN_OWNER), "name", &debian_pattern));
    }

    let mut results = Vec::new();
    for &(owner, key, value) in &searches {
        results.push(aws.images(owner, &[(key, value), ("architecture", ec2_name(architecture))]).await?);
    }

    let preferred = if update { &[] } else { current };
    let Some(image) = choose(&results, preferred) else {
        let wanted: Vec<&str> = searches.iter().map(|(.., value)| value.as_str()).collect();
        let message = format!("no available {architecture} AMI in {} matches {}", names.region, wanted.join(" or "));
        let hint =
            format!("set `{field}` to a Debian image for {architecture}, or fix `ami_owner` and `ami_name_prefix`");
        return Err(Code::ImageNotFound.error(message).hint(hint).exit(Exit::BadConfiguration).into());
    };
    Ok(Choice { stock: release(image), image: image.clone(), architecture })
}

/// Looks up the `ami_id` of each node group that has one.
pub(crate) async fn node_group_images(target: &Target, architectures: &InstanceArchitectures) -> Result<Vec<Choice>> {
    let mut choices = Vec::new();
    for group in &target.cluster.node_groups {
        let Some(id) = group.ami_id.as_deref() else { continue };

        let architecture = architectures.of_group(group);
        let filters = [("image-id", id), ("architecture", ec2_name(architecture))];
        if let Some(image) = target.aws.images(None, &filters).await?.pop()
            && !image.root_device.is_empty()
        {
            choices.push(Choice { stock: release(&image), image, architecture });
            continue;
        }

        let region = &target.names.region;
        let problem = if target.aws.images(None, &[("image-id", id)]).await?.is_empty() {
            format!("is not available to this account in {region}")
        } else {
            format!(
                "must have a root device and the architecture of the group's instance types, {}",
                ec2_name(architecture)
            )
        };
        let error = Code::ImageNotFound.error(format!("node_groups[{}].ami_id {id} {problem}", group.name));
        let hint = format!("check it with `aws ec2 describe-images --region {region} --image-ids {id}`");
        return Err(error.hint(hint).exit(Exit::BadConfiguration).into());
    }
    Ok(choices)
}

/// Returns the release of a stock Debian image.
fn release(image: &Image) -> Option<Debian> {
    RELEASES.into_iter().find(|Debian { version, .. }| image.name.starts_with(&format!("debian-{version}-")))
}

/// Returns the current image, or else the newest one of the first search with results.
fn choose<'a>(results: &'a [Vec<Image>], current: &[&str]) -> Option<&'a Image> {
    let kept = results.iter().flatten().find(|image| current.contains(&image.id.as_str()));
    kept.or_else(|| results.iter().find_map(|images| images.iter().max_by_key(|image| (&image.created, &image.id))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::ClusterFile;

    #[test]
    fn the_current_image_is_kept_until_it_is_no_longer_a_candidate() {
        let image = |id: &str, created: &str| Image { id: id.into(), created: created.into(), ..Image::default() };
        let results = [vec![], vec![image("new", "2025"), image("old", "2024")], vec![image("stock", "2026")]];
        for (current, expected) in [(None, "new"), (Some("old"), "old"), (Some("stock"), "stock"), (Some("x"), "new")] {
            assert_eq!(choose(&results, current.as_slice()).unwrap().id, expected);
        }
    }

    #[test]
    fn the_default_search_matches_the_cluster_file() {
        let file = ClusterFile::local(443);
        assert_eq!((&*file.ami_owner, &*file.ami_name_prefix), DEFAULT_SEARCH);
    }
}
