//! Maps a request to any service but S3 to its IAM action, resource and condition keys.

use crate::api::Api;
use crate::autoscaling::GROUP_NAME;
use crate::iam::Access;
use crate::query::Query;
use crate::resource::{Resource, items, scalar};
use crate::state::Scope;
use crate::{Element, elb, lock};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// For each kind of EC2 resource: the prefix of its ID, its name in an ARN, and the call, filter and list that yield its VPC.
const EC2_RESOURCES: [(&str, &str, Option<[&str; 3]>); 6] = [
    ("vpc-", "vpc", None),
    ("i-", "instance", None),
    ("vol-", "volume", None),
    (
        "eni-",
        "network-interface",
        Some(["ec2:DescribeNetworkInterfaces", "network-interface-id", "networkInterfaceSet"]),
    ),
    ("sg-", "security-group", Some(["ec2:DescribeSecurityGroups", "group-id", "securityGroupInfo"])),
    ("subnet-", "subnet", Some(["ec2:DescribeSubnets", "subnet-id", "subnetSet"])),
];

/// Returns the IAM access that a request needs. `name` is the operation, and `body` is the request body if the service
/// uses a JSON protocol.
pub(crate) fn for_request(
    api: &Api,
    Scope { account, region }: &Scope,
    name: &str,
    query: &Query,
    body: &Value,
) -> Access {
    let service = query.service.as_str();
    let arn = |resource: String| format!("arn:aws:{service}:{region}:{account}:{resource}");
    let mut context = BTreeMap::new();
    let resource = match service {
        "autoscaling" if !name.starts_with("Describe") => {
            let state = lock(&api.state);
            let group = state.resources.iter().filter(|group| group.id == query.get(GROUP_NAME));
            for tag in group.flat_map(|group| items(&group.properties["Tags"])) {
                context.insert(format!("aws:ResourceTag/{}", scalar(&tag["Key"])), scalar(&tag["Value"]));
            }
            arn(format!("autoScalingGroup:id:autoScalingGroupName/{}", query.get(GROUP_NAME)))
        }
        "ec2" if name.ends_with("Route") => {
            let table = query.get("RouteTableId");
            if let Ok(tables) = api.send(&Query::new("ec2:DescribeRouteTables", &[("RouteTableId.1", table)])) {
                context.insert("ec2:Vpc".into(), arn(format!("vpc/{}", tables.text("routeTableSet/item/vpcId"))));
            }
            arn(format!("route-table/{table}"))
        }
        "cloudformation" if !query.get("StackName").starts_with("arn:") => {
            arn(format!("stack/{}/id", query.get("StackName")))
        }
        "sqs" => arn(scalar(&body["QueueUrl"]).rsplit('/').next().unwrap_or_default().into()),
        "ssm" => {
            let name = [&body["Name"], &body["Path"], &body["Names"][0]].into_iter().find_map(Value::as_str);
            name.map_or_else(|| "*".into(), |name| arn(format!("parameter{name}")))
        }
        "kms" => alias(&lock(&api.state).resources, body).map_or_else(
            || "*".into(),
            |alias| {
                context.insert("kms:ResourceAliases".into(), alias.id.clone());
                arn(format!("key/{}", alias.text("TargetKeyId")))
            },
        ),
        _ => "*".into(),
    };
    let action = format!("{service}:{name}");
    Access { operation: action.clone(), action, resource, context }
}

/// Returns one access for each resource that an EC2 request changes, uses or creates, because IAM authorizes each
/// separately. Returns none for the requests that [`for_request`] covers.
pub(crate) fn for_ec2(api: &Api, Scope { account, region }: &Scope, query: &Query) -> Vec<Access> {
    let name = query.get("Action");
    if query.service != "ec2" || name.starts_with("Describe") || name.ends_with("Route") {
        return Vec::new();
    }
    let arn = |kind: &str, id: &str| format!("arn:aws:ec2:{region}:{account}:{kind}/{id}");
    let access = |action: &str, resource, context| {
        let action = format!("ec2:{action}");
        Access { operation: action.clone(), action, resource, context }
    };
    let mut ids = BTreeSet::new();
    for (_, value) in query.params.iter().filter(|(name, _)| name.contains("Id")) {
        let attached = lock(&api.state).enis.values().find(|eni| eni.attachment_id() == *value).cloned();
        match attached {
            Some(eni) => ids.extend(eni.instance.into_iter().chain([eni.interface.id])),
            None => ids.extend([value.clone()]),
        }
    }
    let mut all = Vec::new();
    for id in ids {
        let Some((_, kind, vpc)) = EC2_RESOURCES.iter().find(|(prefix, ..)| id.starts_with(prefix)) else { continue };
        let describe = |operation: &str, filter: &str| {
            api.send(&Query::new(operation, &[("Filter.1.Name", filter), ("Filter.1.Value.1", &id)]))
                .unwrap_or_default()
        };
        let tag = |tag: &Element| (format!("aws:ResourceTag/{}", tag.text("key")), tag.text("value").to_owned());
        let mut context: BTreeMap<_, _> =
            describe("ec2:DescribeTags", "resource-id").list("tagSet").iter().map(tag).collect();
        context.extend(vpc.map(|[operation, filter, list]| {
            ("ec2:Vpc".into(), arn("vpc", describe(operation, filter).text(&format!("{list}/item/vpcId"))))
        }));
        all.push(access(name, arn(kind, &id), context));
    }
    if let Some(kind) = query.params.get("TagSpecification.1.ResourceType") {
        let field = |n: usize, field: &str| query.params.get(&format!("TagSpecification.1.Tag.{n}.{field}")).cloned();
        let tags = (1..=query.params.len()).map_while(|n| field(n, "Key").zip(field(n, "Value")));
        let mut context: BTreeMap<_, _> = tags.map(|(key, value)| (format!("aws:RequestTag/{key}"), value)).collect();
        all.push(access(name, arn(kind, "new"), context.clone()));
        context.insert("ec2:CreateAction".into(), name.into());
        all.push(access("CreateTags", arn(kind, "new"), context));
    }
    all
}

/// Like [`for_ec2`], for Elastic Load Balancing. Creating a resource with tags also needs `AddTags`.
pub(crate) fn for_load_balancers(api: &Api, query: &Query) -> Vec<Access> {
    let name = query.get("Action");
    if query.service != "elasticloadbalancing" || name.starts_with("Describe") {
        return Vec::new();
    }
    let access = |action: &str, resource, context| {
        let action = format!("elasticloadbalancing:{action}");
        Access { operation: action.clone(), action, resource, context }
    };

    let mut all = Vec::new();
    if let Some(existing) = lock(&api.state).resource(elb::resources::subject(query)) {
        all.push(access(name, existing.id.clone(), tag_context("aws:ResourceTag", &existing.properties)));
    }

    let path = match (name, query.get("Type")) {
        ("CreateLoadBalancer", "network") => "loadbalancer/net/name/id",
        ("CreateLoadBalancer", _) => "loadbalancer/app/name/id",
        ("CreateTargetGroup", _) => "targetgroup/name/id",
        ("CreateListener", _) => "listener/net/name/id/id",
        _ => return all,
    };
    let created = crate::state::arn("elasticloadbalancing", path);
    let mut context = tag_context("aws:RequestTag", &query.to_json());
    if all.is_empty() {
        all.push(access(name, created.clone(), context.clone()));
    }

    context.insert("elasticloadbalancing:CreateAction".into(), name.into());
    all.push(access("AddTags", created, context));
    all
}

fn tag_context(prefix: &str, properties: &Value) -> BTreeMap<String, String> {
    let tags = items(&properties["Tags"]).iter();
    tags.map(|tag| (format!("{prefix}/{}", scalar(&tag["Key"])), scalar(&tag["Value"]))).collect()
}

/// Returns the alias of the key that a KMS request uses.
fn alias<'a>(resources: &'a [Resource], body: &Value) -> Option<&'a Resource> {
    // moto's ciphertext starts with the key id.
    let ciphertext = BASE64_STANDARD.decode(body["CiphertextBlob"].as_str().unwrap_or_default()).ok()?;
    let key = body["KeyId"].as_str().map_or_else(|| String::from_utf8_lossy(&ciphertext), Into::into);
    let mut aliases = resources.iter().filter(|resource| resource.kind == "AWS::KMS::Alias");
    aliases.rfind(|alias| key.ends_with(&alias.id) || key.contains(alias.text("TargetKeyId")))
}
