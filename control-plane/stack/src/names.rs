//! Names, paths and tags of a cluster's AWS resources. Commands find resources by them, so they must never change.

use md5::{Digest, Md5};
use std::collections::BTreeMap;

/// The termination lifecycle hook of each controller group. e2d recognizes it by name.
pub const TERMINATION_HOOK: &str = "e2d-terminate";
/// The termination lifecycle hook of each node group. The node termination handler completes it.
pub const WORKER_TERMINATION_HOOK: &str = "drain";
/// The key prefix of operation locks in the backup bucket. Controllers have no access to it.
pub const OPERATIONS_PREFIX: &str = "_operations/";
/// The Pulumi module's stack name, which is part of SSM paths, tags and the controllers' Node names.
pub(crate) const SERVICE: &str = "k8s-controllers";
/// The same for workers.
pub(crate) const WORKER_SERVICE: &str = "k8s-agents";
pub(crate) const CREATED_BY: &str = "control-plane";
/// Leaves room for a prefix within the 128 characters of a stack name.
const MAX_ID_LENGTH: usize = 100;

/// The values from which all names derive.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    /// Environment name, a DNS label.
    pub environment: String,
    /// Cluster name, a DNS label.
    pub cluster: String,
    /// AWS region.
    pub region: String,
    /// Tag namespace and separator, such as `thunder:`.
    pub tag_prefix: String,
    /// Owning team.
    pub team: Option<String>,
    /// Purpose of the environment.
    pub purpose: Option<String>,
    /// Deployment stage.
    pub phase: Option<String>,
    /// Bucket name that overrides the derived one.
    pub custom_bucket: Option<String>,
}

impl Names {
    /// The names of the cluster's backup replica. It is an environment of its own, with only a bucket, a key and secrets.
    #[must_use]
    pub fn replica(&self, region: &str) -> Self {
        let environment = format!("{}-replica-of-{}", self.environment, self.region);
        // Bucket names are global, and the one from a purpose and a phase would be the same in every region.
        let unique = hash(&format!("{environment}/{region}"), 5);
        let custom_bucket = self
            .purpose
            .as_ref()
            .zip(self.phase.as_ref())
            .map(|(purpose, phase)| format!("{purpose}-{phase}-{unique}-{SERVICE}-replica"));
        Self { environment, region: region.into(), custom_bucket, ..self.clone() }
    }

    /// The stack with the controllers.
    #[must_use]
    pub fn stack(&self) -> String {
        format!("{SERVICE}-{}", self.id())
    }

    /// The stack with the cluster's KMS key.
    #[must_use]
    pub fn key_stack(&self) -> String {
        format!("k8s-key-{}", self.id())
    }

    /// The stack with the environment's backup bucket.
    #[must_use]
    pub fn backups_stack(&self) -> String {
        format!("k8s-backups-{}", self.environment)
    }

    /// The stack with the cluster's public service account issuer.
    #[must_use]
    pub fn issuer_stack(&self) -> String {
        format!("k8s-issuer-{}", self.id())
    }

    /// The bucket with the issuer's discovery document and public keys.
    #[must_use]
    pub fn issuer_bucket(&self, account: &str) -> String {
        format!("k8s-issuer-{account}-{}-{}", self.region, hash(&format!("{}/{}", self.environment, self.cluster), 12))
    }

    /// The Auto Scaling group of a node group. No name contains the separator, so clusters cannot collide.
    #[must_use]
    pub fn node_group(&self, name: &str) -> String {
        format!("{WORKER_SERVICE}-{}.{name}", self.id())
    }

    /// The Auto Scaling group of the controller in `zone`.
    #[must_use]
    pub fn group(&self, zone: &str) -> String {
        format!("{}-{zone}", self.stack())
    }

    /// The region's ARN partition.
    #[must_use]
    pub fn partition(&self) -> &'static str {
        partition(&self.region)
    }

    /// The SSM path of the CAs and shared keys.
    #[must_use]
    pub fn secrets_path(&self) -> String {
        format!("/Infrastructure/{}/{SERVICE}/{}", self.environment, self.cluster)
    }

    /// The alias of the cluster's KMS key.
    #[must_use]
    pub fn key_alias(&self) -> String {
        format!("alias/{SERVICE}/{}/{}", self.environment, self.cluster)
    }

    /// The ARN of that alias.
    #[must_use]
    pub fn key_alias_arn(&self, account: &str) -> String {
        self.arn("kms", account, &self.key_alias())
    }

    /// The backup bucket. With a purpose and a phase, the name is the one that the Pulumi module derives.
    #[must_use]
    pub fn bucket(&self, account: &str) -> String {
        match (&self.custom_bucket, &self.purpose, &self.phase) {
            (Some(bucket), ..) => bucket.clone(),
            (None, Some(purpose), Some(phase)) => {
                format!("{purpose}-{phase}-{}-{SERVICE}-backups", hash(&self.environment, 5))
            }
            _ => format!("k8s-backups-{account}-{}-{}", self.region, hash(&self.environment, 8)),
        }
    }

    /// The key prefix of the cluster's backups, with a trailing slash.
    #[must_use]
    pub fn backup_prefix(&self) -> String {
        format!("{}/", self.cluster)
    }

    /// The URL of the cluster's backup store.
    #[must_use]
    pub fn backup_url(&self, account: &str) -> String {
        format!("s3://{}/{}", self.bucket(account), self.backup_prefix())
    }

    /// The key prefix of packages and templates. No cluster name starts with `_`, so no controller can write here.
    #[must_use]
    pub fn artifact_prefix(&self) -> String {
        format!("_artifacts/{}/", self.cluster)
    }

    /// A tag key, such as `thunder:service`.
    #[must_use]
    pub fn tag(&self, name: &str) -> String {
        format!("{}{name}", self.tag_prefix)
    }

    /// All tags of one of the cluster's resources.
    #[must_use]
    pub fn tags(&self, role: &str) -> BTreeMap<String, String> {
        self.tags_in_group(role, &self.cluster)
    }

    /// The tags that select the controllers' groups and instances. The VPC CNI overwrites some of them on ENIs.
    #[must_use]
    pub fn controller_tags(&self) -> BTreeMap<String, String> {
        self.selector(&[("service", SERVICE), ("group", &self.cluster), ("createdby", CREATED_BY)])
    }

    /// The tags that select the cluster's node groups.
    #[must_use]
    pub fn agent_tags(&self) -> BTreeMap<String, String> {
        self.selector(&[("service", WORKER_SERVICE), ("role", &self.cluster)])
    }

    /// All tags of a node group's resources.
    pub(crate) fn worker_tags(&self, group: &str) -> BTreeMap<String, String> {
        let mut tags = self.tags_in_group(&self.cluster, group);
        tags.extend(self.agent_tags());
        tags.extend(self.selector(&[("stack", WORKER_SERVICE), ("k8s-nodegroup", "true")]));
        tags.insert("Name".into(), format!("{WORKER_SERVICE}-{}-{group}", self.cluster));
        tags
    }

    pub(crate) fn tags_in_group(&self, role: &str, group: &str) -> BTreeMap<String, String> {
        let mut tags = self.controller_tags();
        tags.extend(self.selector(&[("stack", SERVICE), ("role", role), ("group", group)]));
        let optional = [("team", &self.team), ("purpose", &self.purpose), ("phase", &self.phase)];
        tags.extend(optional.into_iter().filter_map(|(key, value)| Some((self.tag(key), value.clone()?))));
        tags.insert("Name".into(), format!("{SERVICE}-{role}-{group}"));
        tags
    }

    pub(crate) fn arn(&self, service: &str, account: &str, resource: &str) -> String {
        let region = if matches!(service, "iam" | "s3") { "" } else { &self.region };
        format!("arn:{}:{service}:{region}:{account}:{resource}", self.partition())
    }

    pub(crate) fn bucket_arn(&self, account: &str) -> String {
        self.arn("s3", "", &self.bucket(account))
    }

    /// Expands a zone's letter to its name.
    pub(crate) fn zone(&self, zone: &str) -> String {
        if zone.len() == 1 { format!("{}{zone}", self.region) } else { zone.into() }
    }

    fn selector(&self, tags: &[(&str, &str)]) -> BTreeMap<String, String> {
        let tags = tags.iter().copied().chain([("sysenv", self.environment.as_str())]);
        tags.map(|(key, value)| (self.tag(key), value.into())).collect()
    }

    fn id(&self) -> String {
        let Self { environment, cluster, .. } = self;
        let id = if environment == cluster { cluster.clone() } else { format!("{environment}--{cluster}") };
        // A name that contains the separator could otherwise select another cluster's stack.
        let is_ambiguous = environment.contains("--") || cluster.contains("--");
        if id.len() <= MAX_ID_LENGTH && !is_ambiguous {
            return id;
        }
        format!("{id:.MAX_ID_LENGTH$}-{}", hash(&format!("{environment}/{cluster}"), 8))
    }
}

/// The last hex digits of an MD5 sum, as in the Pulumi module's names. Not for security.
pub(crate) fn hash(text: &str, digits: usize) -> String {
    let mut sum = hex::encode(Md5::digest(text));
    sum.split_off(sum.len() - digits)
}

/// Returns the ARN partition of a region.
#[must_use]
pub fn partition(region: &str) -> &'static str {
    match region {
        _ if region.starts_with("cn-") => "aws-cn",
        _ if region.starts_with("us-gov-") => "aws-us-gov",
        _ => "aws",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(environment: &str, cluster: &str) -> Names {
        Names { environment: environment.into(), cluster: cluster.into(), ..Names::default() }
    }

    #[test]
    fn bucket_name_matches_the_pulumi_module() {
        let base = names("co-aws-us-west-2-sandbox-dev", "tools");
        let names = Names { purpose: Some("sandbox".into()), phase: Some("dev".into()), ..base };
        assert_eq!(names.backup_url("123456789012"), "s3://sandbox-dev-8e4d7-k8s-controllers-backups/tools/");
    }

    #[test]
    fn stack_names_are_distinct_and_within_the_limit() {
        assert_eq!(names("prod", "prod").stack(), "k8s-controllers-prod");
        assert_eq!(names("prod", "tools").stack(), "k8s-controllers-prod--tools");
        assert_ne!(names("a--b", "c").stack(), names("a", "b--c").stack());
        let [first, second] = ["1", "2"].map(|end| names(&"e".repeat(63), &("c".repeat(62) + end)).stack());
        assert_ne!(first, second);
        assert!(first.len() <= 128, "{first}");
    }
}
