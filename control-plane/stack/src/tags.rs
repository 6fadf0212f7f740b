//! The `tags` of the cluster file: which ones every AWS service and add-on accepts, and where a template holds them.
//!
//! They are properties of each resource, and not only stack tags, so that a printed template is complete.

use crate::check::{count, is_word, plain_text};
use crate::error::require;
use crate::resources::launch_template::group_tags;
use crate::template::tag_list;
use crate::{Error, Names, Template};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// AWS allows 50 on a resource. The rest is left for ours, the VPC CNI's and the EBS driver's.
const MAX_TAGS: usize = 30;
/// `up` records the tags in one standard SSM parameter.
const MAX_BYTES: usize = 4096;
/// What follows the tag prefix in the keys that commands and IAM conditions rely on.
const BUILT_IN: [&str; 11] =
    ["createdby", "group", "k8s-nodegroup", "market", "phase", "purpose", "role", "service", "stack", "sysenv", "team"];
/// The lowercase prefixes of AWS, the EBS driver, the cluster autoscaler and the VPC CNI.
const RESERVED_PREFIXES: [&str; 7] = [
    "aws:",
    "csivolume",
    "ebs.csi.aws.com/",
    "kubernetes.io",
    "k8s.io/cluster-autoscaler/",
    "cluster.k8s.amazonaws.com/",
    "node.k8s.amazonaws.com/",
];
/// A type that is not listed gets tags, so cfn-lint notices a new one that has none.
const UNTAGGABLE: [&str; 9] = [
    "AWS::CloudFront::OriginAccessControl",
    "AWS::EC2::EIPAssociation",
    "AWS::EC2::SecurityGroupEgress",
    "AWS::EC2::SecurityGroupIngress",
    "AWS::IAM::InstanceProfile",
    "AWS::KMS::Alias",
    "AWS::Route53::RecordSet",
    "AWS::S3::BucketPolicy",
    "AWS::SQS::QueuePolicy",
];

pub(crate) fn check(tags: &BTreeMap<String, String>, names: &Names) -> Result<(), Error> {
    count("tags", tags.len(), 0, MAX_TAGS)?;

    let mut seen = BTreeSet::new();
    for (key, value) in tags {
        check_key(key, names)?;
        require(seen.insert(key.to_lowercase()), "tags: key", key, "listed once; IAM ignores the case of keys")?;
        check_text(&format!("tags[{key}]"), value, 256)?;
    }

    let size = json!(tags).to_string().len();
    if size > MAX_BYTES {
        return Err(Error::Invalid(format!("tags has {size} bytes, and must have at most {MAX_BYTES}")));
    }
    Ok(())
}

fn check_key(key: &str, names: &Names) -> Result<(), Error> {
    let field = "tags: key";
    check_text(field, key, 128)?;
    require(!key.contains('='), field, key, "without `=`, at which the EBS driver splits a tag")?;

    // IAM conditions ignore the case of a key.
    let lowercase = key.to_lowercase();
    for prefix in RESERVED_PREFIXES {
        require(!lowercase.starts_with(prefix), field, key, &format!("without the reserved prefix {prefix}"))?;
    }

    let is_built_in = lowercase == "name" || BUILT_IN.iter().any(|name| names.tag(name).to_lowercase() == lowercase);
    require(!is_built_in, field, key, "different from the tags that control-plane sets")
}

fn check_text(field: &str, text: &str, limit: usize) -> Result<(), Error> {
    plain_text(field, text, limit)?;
    require(text.trim() == text, field, text, "without a space at either end")
}

/// With tags in the instance metadata, EC2 refuses to launch an instance that has any other key.
pub(crate) fn fits_instance_metadata(key: &str) -> bool {
    is_word(key, "+-=._:@") && !matches!(key, "." | ".." | "_index")
}

impl Template {
    /// Adds `tags` to each resource that can have them, and lists their keys in the output `TagKeys`. They must have
    /// passed [`Features::check`](crate::Features::check).
    #[must_use]
    pub fn with_tags(mut self, tags: &BTreeMap<String, String>) -> Self {
        if tags.is_empty() {
            return self;
        }

        let list = tag_list(tags.clone());
        for resource in self.resources.values_mut() {
            let kind = resource["Type"].as_str().unwrap_or_default().to_owned();
            let properties = &mut resource["Properties"];
            match kind.as_str() {
                "AWS::AutoScaling::AutoScalingGroup" => append(&mut properties["Tags"], &group_tags(list.clone())),
                "AWS::EC2::LaunchTemplate" => tag_launch_template(properties, &list),
                "AWS::Route53::HostedZone" => append(&mut properties["HostedZoneTags"], &list),
                kind if UNTAGGABLE.contains(&kind) => {}
                _ => append(&mut properties["Tags"], &list),
            }
        }

        let keys: Vec<&str> = tags.keys().map(String::as_str).collect();
        self.output("TagKeys", keys.join(","));
        self
    }
}

fn tag_launch_template(properties: &mut Value, tags: &[Value]) {
    append(&mut properties["TagSpecifications"][0]["Tags"], tags);

    // A launch with ENI tags fails unless it creates an ENI. A worker's ENI must not get our own tags, because the
    // worker role may not change an ENI that has them.
    let data = &mut properties["LaunchTemplateData"];
    let creates_interface = data.pointer("/NetworkInterfaces/0/NetworkInterfaceId").is_none();
    if creates_interface {
        append(&mut data["TagSpecifications"], &[json!({"ResourceType": "network-interface"})]);
    }

    for specification in data["TagSpecifications"].as_array_mut().into_iter().flatten() {
        append(&mut specification["Tags"], tags);
    }
}

fn append(list: &mut Value, items: &[Value]) {
    match list {
        Value::Array(existing) => existing.extend_from_slice(items),
        absent => *absent = items.into(),
    }
}
