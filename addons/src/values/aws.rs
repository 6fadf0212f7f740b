//! Values derived from the AWS region, tags and facts.

use crate::error::Result;
use crate::{Error, Features, Input, syntax, template};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) fn missing_fact_error(fact: &str) -> Error {
    Error::invalid(format!(
        "fact `{fact}` is not set; pass it with --facts FILE, preview with `render --placeholders`, or set \
         `addons.aws: false` outside AWS"
    ))
}

/// Returns a required fact.
pub(super) fn fact(input: &Input, name: &str) -> Result<Value> {
    let value =
        Some(json!(input.facts)[name].take()).filter(template::is_set).ok_or_else(|| missing_fact_error(name))?;
    let items = value.as_array().map_or(std::slice::from_ref(&value), Vec::as_slice);
    for text in items.iter().filter_map(Value::as_str) {
        let (is_valid, expected) = match name {
            "account_id" => (syntax::is_account(text), "a 12-digit account ID"),
            "pod_security_groups" => (is_id(text, "sg-"), "a security group ID"),
            "termination_queue_url" => (text.starts_with("http") && syntax::is_word(text, ":/._-"), "a queue URL"),
            _ => continue,
        };
        syntax::require(is_valid, name, text, expected)?;
    }
    Ok(value)
}

fn is_id(text: &str, prefix: &str) -> bool {
    text.strip_prefix(prefix).is_some_and(|rest| syntax::is_word(rest, ""))
}

pub(super) fn region(input: &Input) -> Result<&str> {
    syntax::label("region", input.region.as_deref().ok_or_else(|| Error::invalid("`region` is not set"))?)
}

pub(super) fn partition(input: &Input) -> Result<&'static str> {
    Ok(match region(input)? {
        name if name.starts_with("cn-") => "aws-cn",
        name if name.starts_with("us-gov-") => "aws-us-gov",
        _ => "aws",
    })
}

pub(super) fn zones(input: &Input) -> Result<Value> {
    let field = "pod_subnets";
    fact(input, field)?;
    let region = region(input)?;
    let zones = input.facts.pod_subnets.iter().map(|(zone, subnet)| {
        syntax::require(zone.starts_with(region), field, zone, &format!("a zone of {region}"))?;
        syntax::require(is_id(subnet, "subnet-"), field, subnet, "a subnet ID")?;
        Ok(json!({"zone": zone, "subnet": subnet}))
    });
    zones.collect()
}

/// Opt-in regions each publish the images from a different account.
pub(super) fn cni_registry(input: &Input) -> Result<String> {
    if let Some(registry) = &input.facts.cni_registry {
        return syntax::registry("cni_registry", registry).map(Into::into);
    }

    let region = region(input)?;
    let account = match region {
        "us-east-1" | "us-east-2" | "us-west-1" | "us-west-2" | "ca-central-1" | "sa-east-1" | "eu-central-1"
        | "eu-north-1" | "eu-west-1" | "eu-west-2" | "eu-west-3" | "ap-south-1" | "ap-northeast-1"
        | "ap-northeast-2" | "ap-northeast-3" | "ap-southeast-1" | "ap-southeast-2" => "602401143452",
        "af-south-1" => "877085696533",
        "ap-east-1" => "800184023465",
        "ap-east-2" => "533267051163",
        "ap-south-2" => "900889452093",
        "ap-southeast-3" => "296578399912",
        "ap-southeast-4" => "491585149902",
        "ap-southeast-5" => "151610086707",
        "ap-southeast-6" => "333609536671",
        "ap-southeast-7" => "121268973566",
        "ca-west-1" => "761377655185",
        "cn-north-1" => "918309763551",
        "cn-northwest-1" => "961992271922",
        "eu-central-2" => "900612956339",
        "eu-south-1" => "590381155156",
        "eu-south-2" => "455263428931",
        "il-central-1" => "066635153087",
        "me-central-1" => "759879836304",
        "me-south-1" => "558608220178",
        "mx-central-1" => "730335286997",
        "us-gov-east-1" => "151742754352",
        "us-gov-west-1" => "013241004608",
        _ => {
            return Err(Error::invalid(format!(
                "the registry of the VPC CNI images in region {region} is unknown; check `region`, or set \
                 `cni_registry` to its entry in https://docs.aws.amazon.com/eks/latest/userguide/add-ons-images.html"
            )));
        }
    };

    let suffix = if partition(input)? == "aws-cn" { ".cn" } else { "" };
    Ok(format!("{account}.dkr.ecr.{region}.amazonaws.com{suffix}"))
}

pub(super) fn tag_prefix(input: &Input) -> Result<String> {
    let prefix = format!("{}{}", input.tag_namespace, input.tag_separator);
    syntax::require(syntax::is_word(&prefix, "+-._:/@"), "tag_separator", &prefix, "a valid tag prefix")?;
    Ok(prefix)
}

fn tags(input: &Input, features: &Features, role: &str) -> Result<BTreeMap<String, String>> {
    let prefix = tag_prefix(input)?;
    let common = input.tags.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    let all = common.chain([("service", "k8s"), ("role", role), ("group", input.cluster.as_str())]);
    let all = all.map(|(key, value)| (format!("{prefix}{key}"), value.to_owned()));

    // The kubelet expands $(NAME) in arguments and environment variables; $$ is a literal $.
    let all = features.tags.clone().into_iter().chain(all).map(|(key, value)| (key, value.replace('$', "$$")));
    Ok(all.chain([("Name".into(), format!("k8s-{role}-{}", input.cluster))]).collect())
}

/// Selects this cluster's node groups. Environments in one account may have clusters of the same name.
pub(super) fn agent_tags(input: &Input) -> Result<String> {
    let prefix = tag_prefix(input)?;
    let selector = format!("{prefix}service=k8s-agents,{prefix}role={}", syntax::label("name", &input.cluster)?);
    let Some(environment) = input.tags.get("sysenv") else { return Ok(selector) };
    syntax::require(syntax::is_word(environment, "-._"), "sysenv", environment, "a valid environment name")?;
    Ok(format!("{selector},{prefix}sysenv={environment}"))
}

pub(super) fn eni_tags(input: &Input, features: &Features) -> Result<String> {
    Ok(json!(tags(input, features, "eni")?).to_string())
}

/// Formats tags for a flag that is split at commas. The EBS driver also evaluates Go templates in it.
pub(super) fn tag_pairs(input: &Input, features: &Features, role: &str) -> Result<String> {
    let mut pairs = Vec::new();
    for (key, value) in tags(input, features, role)? {
        let is_valid = !value.contains(',') && !value.contains("{{");
        let expected = format!("a valid {role} tag (no comma or double brace)");
        syntax::require(is_valid, &format!("tag {key}"), &value, &expected)?;
        pairs.push(format!("{key}={value}"));
    }
    Ok(pairs.join(","))
}

pub(super) fn load_balancer_fact(features: &Features, key: &str) -> Result<String> {
    const FIELD: &str = "load_balancer_services";
    let Some(facts) = &features.load_balancer_services else {
        return Err(Error::invalid(format!(
            "fact `{FIELD}` is not set; set `{FIELD}: true` in the cluster file and run `control-plane up`, or pass \
             the fact with --facts FILE"
        )));
    };

    syntax::require(syntax::is_word(&facts.stack_name, "-"), FIELD, &facts.stack_name, "a stack name")?;
    syntax::require(is_id(&facts.vpc_id, "vpc-"), FIELD, &facts.vpc_id, "a VPC ID")?;
    for subnet in facts.internal_subnets.iter().chain(&facts.public_subnets) {
        syntax::require(is_id(subnet, "subnet-"), FIELD, subnet, "a subnet ID")?;
    }

    match key {
        "owner" => Ok(facts.stack_name.clone()),
        "vpc" => Ok(facts.vpc_id.clone()),
        "internal_subnets" => Ok(facts.internal_subnets.join(",")),
        "public_subnets" => Ok(facts.public_subnets.join(",")),
        _ => Err(template::unknown_placeholder_error(key)),
    }
}
