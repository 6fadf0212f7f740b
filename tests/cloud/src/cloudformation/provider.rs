//! Creates, updates and deletes one resource in moto. Types that no client reads back only get an id and an ARN.

use super::{bucket, group, load_balancer};
use crate::api::Api;
use crate::autoscaling::GROUP_NAME;
use crate::network::{self, Interface};
use crate::query::Query;
use crate::resource::{ADDRESS, ASSOCIATION, DISTRIBUTION, GROUP, INTERFACE, LAUNCH_TEMPLATE, LISTENER};
use crate::resource::{LOAD_BALANCER, OIDC_PROVIDER, RECORD, Resource, TARGET_GROUP, scalar};
use crate::state::{ACCOUNT, REGION, arn};
use crate::{Element, cloudfront, events, lock};
use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

/// Creates the resource if it has no id yet, and updates it otherwise.
pub(super) fn apply(api: &Api, region: &str, resource: &mut Resource) -> Result<()> {
    check_unique(api, resource)?;
    match resource.kind.as_str() {
        GROUP => group::apply(api, resource),
        INTERFACE => apply_interface(api, resource),
        LAUNCH_TEMPLATE => group::apply_launch_template(api, resource),
        LOAD_BALANCER => load_balancer::apply(api, resource),
        TARGET_GROUP => load_balancer::apply_target_group(api, resource),
        LISTENER => load_balancer::apply_listener(api, resource),
        "AWS::S3::Bucket" => {
            let generated = generated_name(api, resource);
            bucket::apply(&lock(&api.moto), resource, &generated)
        }
        _ if resource.id.is_empty() => {
            (resource.id, resource.arn) = create(api, region, resource)?;
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Rejects a new resource with the name of an existing one. CloudFormation creates a replacement before it deletes the
/// original, so the two can collide.
fn check_unique(api: &Api, resource: &Resource) -> Result<()> {
    let key: &[&str] = match resource.kind.as_str() {
        GROUP => &[GROUP_NAME],
        LOAD_BALANCER | TARGET_GROUP => &["Name"],
        LISTENER => &["LoadBalancerArn", "Port"],
        OIDC_PROVIDER => &["Url"],
        RECORD => &["Name", "Type", "HostedZoneId"],
        _ => return Ok(()),
    };
    let (name, state) = (resource.text(key[0]), lock(&api.state));
    let mut others = state.resources.iter().filter(|other| other.kind == resource.kind);
    let exists = others.any(|other| key.iter().all(|field| other.properties[field] == resource.properties[field]));
    ensure!(!(exists && resource.id.is_empty()) || name.is_empty(), "{name} already exists");
    Ok(())
}

pub(super) fn call(api: &Api, operation: &str, params: &Value) -> Result<Element> {
    api.send(&Query::from_json(operation, params))
}

/// Returns a unique name for a resource whose template gives it none.
pub(super) fn generated_name(api: &Api, resource: &Resource) -> String {
    format!("{:.25}-{:.25}-{}", resource.stack, resource.logical_id, lock(&api.state).next_serial())
}

/// Creates a resource, and returns its physical ID and ARN.
fn create(api: &Api, region: &str, resource: &mut Resource) -> Result<(String, String)> {
    let (properties, generated) = (&resource.properties, generated_name(api, resource));
    let name = |property: &str| properties[property].as_str().unwrap_or(&generated).to_owned();
    let iam = |kind: &str, name: String| {
        let arn = format!("arn:aws:iam::{ACCOUNT}:{kind}{}{name}", properties["Path"].as_str().unwrap_or("/"));
        (name, arn)
    };
    Ok(match resource.kind.as_str() {
        "AWS::EC2::SecurityGroup" => {
            let mut params = tagged(resource, "security-group");
            params["GroupName"] = name("GroupName").into();
            (call(api, "ec2:CreateSecurityGroup", &params)?.text("groupId").into(), String::new())
        }
        "AWS::KMS::Key" => {
            let key = &lock(&api.moto)
                .in_region(region)
                .call_json("kms:CreateKey", &json!({"Description": name("Description")}))?["KeyMetadata"];
            (scalar(&key["KeyId"]), scalar(&key["Arn"]))
        }
        "AWS::KMS::Alias" => {
            lock(&api.moto).in_region(region).call_json("kms:CreateAlias", properties)?;
            (name("AliasName"), format!("arn:aws:kms:{region}:{ACCOUNT}:{}", name("AliasName")))
        }
        "AWS::Route53::HostedZone" => (create_private_zone(api, resource, &generated)?, String::new()),
        RECORD => (name("Name"), String::new()),
        ADDRESS => {
            let (mut params, address) =
                (tagged(resource, "elastic-ip"), network::free_elastic_address(&mut lock(&api.moto))?);
            params["Address"] = address.as_str().into();
            let allocation = call(api, "ec2:AllocateAddress", &params)?.text("allocationId").into();
            resource.attributes.extend([("AllocationId", allocation), ("PublicIp", address.clone())]);
            (address, String::new())
        }
        ASSOCIATION => (call(api, "ec2:AssociateAddress", properties)?.text("associationId").into(), String::new()),
        "AWS::CertificateManager::Certificate" => (load_balancer::create_certificate(api, resource)?, String::new()),
        "AWS::CloudFront::OriginAccessControl" | DISTRIBUTION => {
            let id = format!("E{:013}", lock(&api.state).next_serial());
            resource.attributes.extend([("Id", id.clone()), ("DomainName", format!("d{}.cloudfront.net", &id[1..]))]);
            let arn = format!("arn:aws:cloudfront::{ACCOUNT}:distribution/{id}");
            (id, arn)
        }
        OIDC_PROVIDER => {
            let host = resource.text("Url").trim_start_matches("https://");
            cloudfront::get(api, host, "/.well-known/openid-configuration")
                .context("Could not connect to the issuer")?;
            let (_, arn) = iam("oidc-provider", host.into());
            (arn.clone(), arn)
        }
        "AWS::IAM::Role" => iam("role", name("RoleName")),
        "AWS::IAM::InstanceProfile" => iam("instance-profile", name("InstanceProfileName")),
        "AWS::SQS::Queue" => {
            let name = name("QueueName");
            events::create_queue(api, &name)?;
            let region = lock(&api.state).conditions.scope().region;
            (format!("https://sqs.{region}.amazonaws.com/{ACCOUNT}/{name}"), arn("sqs", &name))
        }
        "AWS::Events::Rule" => {
            events::create_rule(api, &name("Name"), properties)?;
            (name("Name"), arn("events", &format!("rule/{}", name("Name"))))
        }
        "AWS::EC2::SecurityGroupIngress"
        | "AWS::EC2::SecurityGroupEgress"
        | "AWS::S3::BucketPolicy"
        | "AWS::SQS::QueuePolicy" => (generated, String::new()),
        kind => bail!("the test cloud does not support {kind}"),
    })
}

/// Returns the properties, with tags in the form that EC2's `Create` calls take.
fn tagged(resource: &Resource, kind: &str) -> Value {
    let mut params = resource.properties.clone();
    if params["Tags"].is_array() {
        params["TagSpecifications"] = json!([{"ResourceType": kind, "Tags": params["Tags"].take()}]);
    }
    params
}

fn create_private_zone(api: &Api, zone: &Resource, reference: &str) -> Result<String> {
    let fields = [
        ("Name", zone.text("Name")),
        ("CallerReference", reference),
        ("HostedZoneConfig/PrivateZone", "true"),
        ("VPC/VPCId", &scalar(&zone.properties["VPCs"][0]["VPCId"])),
        ("VPC/VPCRegion", REGION),
    ];
    let request = Element::new("CreateHostedZoneRequest", &fields).to_string();
    let response = Element::parse(&lock(&api.moto).send("route53", "POST /2013-04-01/hostedzone", &request)?)?;
    Ok(response.text("HostedZone/Id").trim_start_matches("/hostedzone/").into())
}

fn apply_interface(api: &Api, interface: &mut Resource) -> Result<()> {
    if interface.id.is_empty() {
        let mut params = tagged(interface, "network-interface");
        params["SecurityGroupIds"] = params["GroupSet"].take();
        let created = Interface::create(&mut lock(&api.moto), params, 4..12)?;
        interface.id.clone_from(&created.id);
        interface.attributes.insert("PrimaryPrivateIpAddress", created.address.to_string());
        interface.interfaces.push(created);
    }
    let check = json!({"Value": interface.properties["SourceDestCheck"] != false});
    call(
        api,
        "ec2:ModifyNetworkInterfaceAttribute",
        &json!({"NetworkInterfaceId": interface.id, "SourceDestCheck": check}),
    )
    .map(drop)
}

/// Returns false while the resource is still being deleted.
pub(super) fn delete(api: &Api, region: &str, resource: &Resource) -> Result<bool> {
    let id = &resource.id;
    match resource.kind.as_str() {
        GROUP => return group::delete(api, id),
        LOAD_BALANCER => load_balancer::delete(api, resource)?,
        ADDRESS => drop(call(api, "ec2:ReleaseAddress", &json!({"AllocationId": resource.attribute("AllocationId")}))?),
        ASSOCIATION => drop(call(api, "ec2:DisassociateAddress", &json!({"AssociationId": id}))?),
        INTERFACE => drop(call(api, "ec2:DeleteNetworkInterface", &json!({"NetworkInterfaceId": id}))?),
        LAUNCH_TEMPLATE => drop(call(api, "ec2:DeleteLaunchTemplate", &json!({"LaunchTemplateId": id}))?),
        "AWS::EC2::SecurityGroup" => {
            let users = call(
                api,
                "ec2:DescribeNetworkInterfaces",
                &json!({"Filters": [{"Name": "group-id", "Values": [id]}]}),
            )?;
            ensure!(users.list("networkInterfaceSet").is_empty(), "resource {id} has a dependent object");
            call(api, "ec2:DeleteSecurityGroup", &json!({"GroupId": id}))?;
        }
        "AWS::KMS::Key" => {
            lock(&api.moto)
                .in_region(region)
                .call_json("kms:ScheduleKeyDeletion", &json!({"KeyId": id, "PendingWindowInDays": 30}))?;
        }
        "AWS::KMS::Alias" => {
            drop(lock(&api.moto).in_region(region).call_json("kms:DeleteAlias", &json!({"AliasName": id}))?);
        }
        "AWS::Route53::HostedZone" => {
            drop(lock(&api.moto).send("route53", &format!("DELETE /2013-04-01/hostedzone/{id}"), "")?);
        }
        "AWS::S3::Bucket" => drop(lock(&api.moto).send("s3", &format!("DELETE /{id}"), "")?),
        _ => {}
    }
    Ok(true)
}
