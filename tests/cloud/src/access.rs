//! Maps a request to any service but S3 to its IAM action, resource and condition keys.

use crate::api::Api;
use crate::autoscaling::GROUP_NAME;
use crate::iam::Access;
use crate::lock;
use crate::query::Query;
use crate::resource::{Resource, items, scalar};
use crate::state::Scope;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::Value;
use std::collections::BTreeMap;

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

/// Returns the alias of the key that a KMS request uses.
fn alias<'a>(resources: &'a [Resource], body: &Value) -> Option<&'a Resource> {
    // moto's ciphertext starts with the key id.
    let ciphertext = BASE64_STANDARD.decode(body["CiphertextBlob"].as_str().unwrap_or_default()).ok()?;
    let key = body["KeyId"].as_str().map_or_else(|| String::from_utf8_lossy(&ciphertext), Into::into);
    let mut aliases = resources.iter().filter(|resource| resource.kind == "AWS::KMS::Alias");
    aliases.rfind(|alias| key.ends_with(&alias.id) || key.contains(alias.text("TargetKeyId")))
}
