//! The instance metadata service, version 2 only.

use crate::eni::Eni;
use crate::network::mac;
use crate::resource::{items, scalar};
use crate::state::State;
use crate::{Cloud, Instance};
use anyhow::Result;
use e2d_testkit::S3Server;
use hyper::body::Bytes;
use hyper::http::request::Parts;
use hyper::{Method, Response};
use jiff::Timestamp;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const TOKEN_TTL: &str = "x-aws-ec2-metadata-token-ttl-seconds";

pub(crate) fn respond(state: &State, instance: &Instance, head: &Parts) -> Result<Response<Bytes>> {
    let token = format!("token-{}", instance.id);
    let status = |status: u16| Response::builder().status(status).body(Bytes::new());
    let path = head.uri.path().trim_end_matches('/');
    if head.method == Method::PUT && path == "/latest/api/token" {
        let Some(ttl) = head.headers.get(TOKEN_TTL) else { return Ok(status(400)?) };
        return Ok(Response::builder().header(TOKEN_TTL, ttl).body(token.into())?);
    }
    if head.headers.get("x-aws-ec2-metadata-token").is_none_or(|given| *given != token) {
        return Ok(status(401)?);
    }
    Ok(lookup(state, instance, path).map_or_else(|| status(404), |body| Ok(Response::new(body)))?)
}

/// Returns the number of hops that the instance's launch template allows a response to make.
pub(crate) fn hop_limit(instance: &Instance) -> Option<u32> {
    scalar(&instance.launch.as_ref()?.data["MetadataOptions"]["HttpPutResponseHopLimit"]).parse().ok()
}

/// Returns a document, or the entries of a directory. Every API version has the same contents.
fn lookup(state: &State, instance: &Instance, path: &str) -> Option<Bytes> {
    let (_version, path) = path.trim_start_matches('/').split_once('/')?;
    if path == "user-data" {
        return (!instance.user_data.is_empty()).then(|| instance.user_data.clone().into());
    }
    let mut documents = BTreeMap::from([("dynamic/instance-identity/document".into(), identity(instance))]);
    let metadata = metadata(instance).chain(state.enis_of(instance).into_iter().flat_map(|eni| interface(&eni)));
    documents.extend(metadata.map(|(name, text)| (format!("meta-data/{name}"), text)));
    let below = documents.keys().filter_map(|name: &String| name.strip_prefix(path)?.strip_prefix('/'));
    let entries: BTreeSet<_> = below.filter_map(|name| name.split_inclusive('/').next()).collect();
    let listing = (!entries.is_empty()).then(|| Vec::from_iter(entries).join("\n"));
    documents.remove(path).or(listing).map(Bytes::from)
}

fn identity(instance: &Instance) -> String {
    let document = json!({
        "accountId": instance.account,
        "availabilityZone": instance.zone,
        "instanceId": instance.id,
        "instanceType": instance.kind,
        "pendingTime": format!("{:.0}", instance.launch_time),
        "privateIp": instance.address.to_string(),
        "region": instance.region,
    });
    document.to_string()
}

fn metadata(instance: &Instance) -> impl Iterator<Item = (String, String)> {
    let credentials = json!({
        "Code": "Success",
        "Type": "AWS-HMAC",
        "AccessKeyId": S3Server::KEY,
        "SecretAccessKey": S3Server::SECRET,
        // versitygw has only static keys, which take no session token.
        "Token": "",
        "Expiration": format!("{:.0}", Timestamp::now() + Duration::from_hours(6)),
    });
    let lifecycle = if instance.lifecycle.is_terminating() { "Terminated" } else { "InService" };
    let interruption = instance.interruption.map(|time| json!({"action": "terminate", "time": format!("{time:.0}")}));
    let documents = [
        ("autoscaling/target-lifecycle-state", (!instance.group.is_empty()).then(|| lifecycle.into())),
        ("iam/security-credentials/e2d", Some(credentials.to_string())),
        ("instance-id", Some(instance.id.clone())),
        ("instance-type", Some(instance.kind.clone())),
        ("local-hostname", Some(instance.dns_name())),
        ("local-ipv4", Some(instance.address.to_string())),
        ("mac", Some(mac(instance.address))),
        ("placement/availability-zone", Some(instance.zone.clone())),
        ("placement/region", Some(instance.region.clone())),
        ("public-ipv4", instance.public_address().map(|address| address.to_string())),
        ("spot/instance-action", interruption.map(|notice| notice.to_string())),
    ];
    documents.into_iter().filter_map(|(name, text)| Some((name.into(), text?)))
}

fn interface(eni: &Eni) -> [(String, String); 8] {
    let documents = [
        ("device-number", eni.device_index.to_string()),
        ("interface-id", eni.interface.id.clone()),
        ("local-ipv4s", eni.addresses().map(|address| address.to_string()).collect::<Vec<_>>().join("\n")),
        ("security-group-ids", items(&eni.groups).iter().map(scalar).collect::<Vec<_>>().join("\n")),
        ("subnet-id", eni.interface.subnet.clone()),
        ("subnet-ipv4-cidr-block", eni.interface.subnet_cidr.clone()),
        ("vpc-id", eni.interface.vpc.clone()),
        ("vpc-ipv4-cidr-blocks", [Cloud::VPC_CIDR, Cloud::POD_CIDR].join("\n")),
    ];
    documents.map(|(name, text)| (format!("network/interfaces/macs/{}/{name}", mac(eni.interface.address)), text))
}
