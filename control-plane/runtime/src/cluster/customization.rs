//! Validates the settings for company accounts, and applies `tags` to the stacks that outlive a cluster.

use super::{Cluster, ClusterFile};
use control_plane_stack::{Config, Features, Names, Template, backups_template, issuer_template, key_template};

impl ClusterFile {
    /// All clusters deploy this stack, so it gets only the tags on which they agree.
    pub fn backups_template(&self, config: &Config, account: &str) -> Template {
        let mut all = self.clusters.iter().map(|cluster| &cluster.tags);
        let mut shared = all.next().cloned().unwrap_or_default();
        for tags in all {
            shared.retain(|key, value| tags.get(key) == Some(&*value));
        }

        let template = backups_template(config, account).with_tags(&shared);
        match self.clusters.iter().find_map(|cluster| cluster.backup_lock) {
            Some(lock) => template.with_object_lock(lock.aws_mode(), lock.days),
            None => template,
        }
    }
}

impl Cluster {
    pub fn key_template(&self, config: &Config, account: &str) -> Template {
        key_template(config, account).with_tags(&self.tags)
    }

    pub fn issuer_template(&self, names: &Names, account: &str) -> Template {
        issuer_template(names, account).with_tags(&self.tags)
    }
}

/// Returns the features that hold the node groups, the tags and the permissions boundary.
pub(super) fn features(cluster: &Cluster) -> Features {
    let mut features = Features::default();
    features.node_groups.clone_from(&cluster.node_groups);
    features.tags.clone_from(&cluster.tags);
    features.permissions_boundary.clone_from(&cluster.permissions_boundary);
    features
}

/// Returns the first invalid tag, policy ARN, image ID or sysctl.
pub(super) fn problem(file: &ClusterFile, cluster: &Cluster) -> Option<String> {
    let names = Names {
        region: file.region.clone().unwrap_or_default(),
        tag_prefix: format!("{}{}", file.tag_namespace, file.tag_separator),
        ..Names::default()
    };
    features(cluster).check_customization(&names).err().map(|error| error.to_string())
}
