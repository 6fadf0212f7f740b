//! Creates, updates and deletes one resource in moto. Types that no client reads back only get an id and an ARN.

use super::bucket;
use crate::api::Api;
use crate::autoscaling::{self, GROUP_NAME};
use crate::query::Query;
use crate::resource::{GROUP, INTERFACE, LAUNCH_TEMPLATE, Resource, items, scalar};
use crate::state::{ACCOUNT, REGION, arn};
use crate::{Element, InstanceState, lock};
use anyhow::{Context as _, Result, bail, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use std::net::Ipv4Addr;

/// Creates the resource if it has no id yet, and updates it otherwise.
pub(super) fn apply(api: &Api, resource: &mut Resource) -> Result<()> {
    match resource.kind.as_str() {
        GROUP => apply_group(api, resource),
        INTERFACE => apply_interface(api, resource),
        LAUNCH_TEMPLATE => apply_launch_template(api, resource),
        "AWS::S3::Bucket" => bucket::apply(&lock(&api.moto), resource),
        _ if resource.id.is_empty() => {
            (resource.id, resource.arn) = create(api, resource)?;
            Ok(())
        }
        _ => Ok(()),
    }
}

fn call(api: &Api, operation: &str, params: &Value) -> Result<Element> {
    api.send(&Query::from_json(operation, params))
}

/// Creates a resource, and returns its physical ID and ARN.
fn create(api: &Api, resource: &Resource) -> Result<(String, String)> {
    let properties = &resource.properties;
    let generated = format!("{:.25}-{:.25}-{}", resource.stack, resource.logical_id, lock(&api.state).log.len());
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
            let key = &lock(&api.moto).call_json("kms:CreateKey", &json!({"Description": name("Description")}))?["KeyMetadata"];
            (scalar(&key["KeyId"]), scalar(&key["Arn"]))
        }
        "AWS::KMS::Alias" => {
            lock(&api.moto).call_json("kms:CreateAlias", properties)?;
            (name("AliasName"), arn("kms", &name("AliasName")))
        }
        "AWS::Route53::HostedZone" => (create_private_zone(api, resource, &generated)?, String::new()),
        "AWS::Route53::RecordSet" => (name("Name"), String::new()),
        "AWS::IAM::Role" => iam("role", name("RoleName")),
        "AWS::IAM::InstanceProfile" => iam("instance-profile", name("InstanceProfileName")),
        "AWS::SQS::Queue" => {
            let name = name("QueueName");
            (format!("https://sqs.{REGION}.amazonaws.com/{ACCOUNT}/{name}"), arn("sqs", &name))
        }
        "AWS::Events::Rule" => (name("Name"), arn("events", &format!("rule/{}", name("Name")))),
        "AWS::EC2::SecurityGroupIngress" | "AWS::S3::BucketPolicy" | "AWS::SQS::QueuePolicy" => {
            (generated, String::new())
        }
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
        let address = free_address(api, interface.text("SubnetId"))?;
        let mut params = tagged(interface, "network-interface");
        params["PrivateIpAddress"] = address.as_str().into();
        params["SecurityGroupIds"] = params["GroupSet"].take();
        interface.id =
            call(api, "ec2:CreateNetworkInterface", &params)?.text("networkInterface/networkInterfaceId").into();
        interface.attributes.insert("PrimaryPrivateIpAddress", address);
    }
    let check = json!({"Value": interface.properties["SourceDestCheck"] != false});
    call(
        api,
        "ec2:ModifyNetworkInterfaceAttribute",
        &json!({"NetworkInterfaceId": interface.id, "SourceDestCheck": check}),
    )
    .map(drop)
}

/// Returns an unused address in the subnet. moto would pick one at random, including reserved and used ones.
fn free_address(api: &Api, subnet: &str) -> Result<String> {
    let subnets = call(api, "ec2:DescribeSubnets", &json!({"SubnetIds": [subnet]}))?;
    let (network, _) = subnets.text("subnetSet/item/cidrBlock").split_once('/').context("the subnet has no CIDR")?;
    let network = network.parse::<Ipv4Addr>()?.to_bits();
    let resources = &lock(&api.state).resources;
    let is_free =
        |address: &String| resources.iter().all(|other| other.attribute("PrimaryPrivateIpAddress") != address);
    (4..15).map(|offset| Ipv4Addr::from(network + offset).to_string()).find(is_free).context("the subnet is full")
}

fn apply_launch_template(api: &Api, template: &mut Resource) -> Result<()> {
    let mut data = template.properties["LaunchTemplateData"].clone();
    // moto cannot launch from a second version that has user data, so instances get it from the stack.
    let user_data = BASE64_STANDARD.decode(data["UserData"].take().as_str().unwrap_or_default()).ok();
    ensure!(
        user_data.context("Invalid BASE64 encoding of user data")?.len() <= 16_384,
        "User data is limited to 16384 bytes"
    );
    let version = if template.id.is_empty() {
        let params = json!({"LaunchTemplateName": format!("{}-{}", template.stack, template.logical_id), "LaunchTemplateData": data});
        template.id = call(api, "ec2:CreateLaunchTemplate", &params)?.text("launchTemplate/launchTemplateId").into();
        "1".into()
    } else {
        let params = json!({"LaunchTemplateId": template.id, "LaunchTemplateData": data});
        call(api, "ec2:CreateLaunchTemplateVersion", &params)?.text("launchTemplateVersion/versionNumber").into()
    };
    template.attributes.insert("LatestVersionNumber", version);
    Ok(())
}

fn apply_group(api: &Api, group: &mut Resource) -> Result<()> {
    let verb = if group.id.is_empty() { "Create" } else { "Update" };
    call(api, &format!("autoscaling:{verb}AutoScalingGroup"), &group.properties)?;
    group.id = group.text(GROUP_NAME).into();
    for mut hook in items(&group.properties["LifecycleHookSpecificationList"]).iter().cloned() {
        hook[GROUP_NAME] = group.id.as_str().into();
        call(api, "autoscaling:PutLifecycleHook", &hook)?;
    }
    Ok(())
}

/// Returns false while the resource is still being deleted.
pub(super) fn delete(api: &Api, resource: &Resource) -> Result<bool> {
    let id = &resource.id;
    match resource.kind.as_str() {
        GROUP => return delete_group(api, id),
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
            lock(&api.moto).call_json("kms:ScheduleKeyDeletion", &json!({"KeyId": id, "PendingWindowInDays": 30}))?;
        }
        "AWS::KMS::Alias" => drop(lock(&api.moto).call_json("kms:DeleteAlias", &json!({"AliasName": id}))?),
        "AWS::Route53::HostedZone" => {
            drop(lock(&api.moto).send("route53", &format!("DELETE /2013-04-01/hostedzone/{id}"), "")?);
        }
        "AWS::S3::Bucket" => drop(lock(&api.moto).send("s3", &format!("DELETE /{id}"), "")?),
        _ => {}
    }
    Ok(true)
}

/// Scales the group to zero, which runs its termination hooks, and deletes it once it is empty.
fn delete_group(api: &Api, name: &str) -> Result<bool> {
    let mut members = lock(&api.state).instances.clone();
    members.retain(|instance| instance.group == name && instance.state != InstanceState::Terminated);
    if members.is_empty() {
        call(api, "autoscaling:DeleteAutoScalingGroup", &json!({GROUP_NAME: name}))?;
    } else if members.iter().any(crate::Instance::is_active) {
        api.send(&autoscaling::set_capacity(name, 0))?;
    }
    Ok(members.is_empty())
}
