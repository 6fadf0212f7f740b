//! Load balancers, their target groups and listeners, and ACM certificates. Only the balancer's network
//! interfaces are in moto.

use crate::api::Api;
use crate::lock;
use crate::network::{self, Interface};
use crate::resource::{Resource, items, scalar};
use crate::state::{REGION, arn};
use anyhow::{Result, ensure};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The zone that alias records of the region's load balancers name.
const HOSTED_ZONE: &str = "Z35SXDOTRQ7X7K";
const MAX_NAME_LENGTH: usize = 32;

/// Returns `NAME/SERIAL`, with which the resource's ARN ends.
fn full_name(api: &Api, resource: &Resource) -> Result<String> {
    let name = resource.properties["Name"].as_str().unwrap_or(&resource.logical_id);
    ensure!(name.len() <= MAX_NAME_LENGTH, "The name '{name}' cannot be longer than '{MAX_NAME_LENGTH}' characters");
    Ok(format!("{name}/{:016x}", lock(&api.state).next_serial()))
}

pub(crate) fn apply(api: &Api, balancer: &mut Resource) -> Result<()> {
    let subnets = network::subnets(&mut lock(&api.moto), &balancer.properties["Subnets"])?;
    let zones: BTreeSet<_> = subnets.iter().map(|subnet| subnet.text("availabilityZone")).collect();
    let is_network = balancer.text("Type") == "network";
    ensure!(
        is_network || zones.len() >= 2,
        "At least two subnets in two different Availability Zones must be specified"
    );
    ensure!(zones.len() == subnets.len(), "A load balancer cannot be attached to multiple subnets in the same zone");
    let is_public = balancer.text("Scheme") != "internal";
    if balancer.id.is_empty() {
        let kind = if is_network { "net" } else { "app" };
        let name = full_name(api, balancer)?;
        balancer.id = arn("elasticloadbalancing", &format!("loadbalancer/{kind}/{name}"));
        let (prefix, label) = (if is_public { "" } else { "internal-" }, name.replace('/', "-"));
        balancer.attributes.extend([
            ("DNSName", format!("{prefix}{label}.{REGION}.elb.amazonaws.com")),
            ("CanonicalHostedZoneID", HOSTED_ZONE.into()),
            ("LoadBalancerArn", balancer.id.clone()),
            ("LoadBalancerFullName", format!("{kind}/{name}")),
        ]);
    }
    delete(api, balancer)?;
    balancer.interfaces.clear();
    for subnet in &subnets {
        let params = json!({
            "SubnetId": subnet.text("subnetId"),
            "SecurityGroupIds": balancer.properties["SecurityGroups"],
            "Description": format!("ELB {}", balancer.attribute("LoadBalancerFullName")),
        });
        let interface = Interface::create(&mut lock(&api.moto), params, 28..31)?;
        balancer.interfaces.push(interface.with_public_address(is_public));
    }
    Ok(())
}

pub(crate) fn delete(api: &Api, balancer: &Resource) -> Result<()> {
    balancer.interfaces.iter().try_for_each(|one| network::delete_interface(&mut lock(&api.moto), &one.id))
}

pub(crate) fn apply_target_group(api: &Api, group: &mut Resource) -> Result<()> {
    if group.id.is_empty() {
        group.id = arn("elasticloadbalancing", &format!("targetgroup/{}", full_name(api, group)?));
        group.attributes.insert("TargetGroupArn", group.id.clone());

        for target in items(&group.properties["Targets"]) {
            let id = scalar(&target["Id"]);
            lock(&api.state).ip_targets.entry(group.id.clone()).or_default().register(&id, id.parse()?);
        }
    }
    Ok(())
}

pub(crate) fn apply_listener(api: &Api, listener: &mut Resource) -> Result<()> {
    let (is_https, certificates) = (listener.text("Protocol") == "HTTPS", items(&listener.properties["Certificates"]));
    ensure!(certificates.len() == usize::from(is_https), "An HTTPS listener needs one certificate, and others none");
    let target_group =
        |one: &Resource| one.properties["DefaultActions"][0]["TargetGroupArn"].as_str().map(String::from);
    let is_shared = lock(&api.state).resources.iter().any(|other| {
        other.text("LoadBalancerArn") != listener.text("LoadBalancerArn")
            && target_group(other).is_some_and(|arn| Some(arn) == target_group(listener))
    });
    ensure!(!is_shared, "A target group cannot be associated with more than one load balancer");
    if listener.id.is_empty() {
        let balancer = listener.text("LoadBalancerArn").replace(":loadbalancer/", ":listener/");
        listener.id = format!("{balancer}/{:016x}", lock(&api.state).next_serial());
    }
    Ok(())
}

/// Fails where CloudFormation would wait for hours, because nobody creates a validation record.
pub(super) fn create_certificate(api: &Api, certificate: &Resource) -> Result<String> {
    let properties = &certificate.properties;
    let has_own_name =
        items(&properties["DomainValidationOptions"]).iter().any(|one| one["DomainName"] == properties["DomainName"]);
    ensure!(has_own_name, "DomainValidationOptions lacks the DomainName");

    for domain in items(&properties["SubjectAlternativeNames"]).iter().chain([&properties["DomainName"]]) {
        // A wildcard has the same validation record as its parent.
        let record = |name: &Value| scalar(name).trim_start_matches("*.").to_owned();
        let mut options = items(&properties["DomainValidationOptions"]).iter();
        let has_zone =
            options.any(|one| record(&one["DomainName"]) == record(domain) && one["HostedZoneId"].is_string());
        ensure!(properties["ValidationMethod"] == "DNS" && has_zone, "{} is pending validation", scalar(domain));
    }
    Ok(arn("acm", &format!("certificate/{}", lock(&api.state).next_serial())))
}
