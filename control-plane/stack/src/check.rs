//! Rejects values that AWS would reject minutes into a stack operation, or would interpret.
//!
//! No value that passes contains `{` or `$`, and only a domain may contain `*`. So none can become a dynamic reference, a
//! policy variable or a wildcard in a policy.

use crate::error::require;
use crate::names::{SERVICE, WORKER_SERVICE};
use crate::ports::RESERVED_TCP;
use crate::resources::node_groups::id_suffix;
use crate::{Config, Error, Facts, Features, LoadBalancer, Names, NodeGroup};
use ipnet::IpNet;
use std::collections::BTreeMap;

/// IAM, KMS and S3 allow only these in tags, besides letters and digits.
const TAG_PUNCTUATION: &str = " _.:/=+-@";
/// An STS session name has at most 64 characters, and a worker's ends with its instance ID.
const MAX_AGENT_PREFIX: usize = 64 - "i-0123456789abcdef0".len();
/// A Node name has at most 63 characters.
const MAX_GROUP_NAME: usize = 63 - "k8s-agents--i-0123456789abcdef0".len();
/// Keeps the template below CloudFormation's limit of 1 MB.
const MAX_NODE_GROUPS: usize = 50;
/// Limits of Auto Scaling and ACM.
const MAX_INSTANCE_TYPES: usize = 40;
const MAX_DOMAINS: usize = 10;
const MAX_COMMON_NAME: usize = 64;

impl Config {
    /// Checks everything that does not depend on facts.
    pub fn check(&self) -> Result<(), Error> {
        region("region", &self.names.region)?;
        tags(&self.names)?;
        // All account IDs have the same length.
        bucket(&self.names.bucket("000000000000"))?;
        agent_prefixes(&self.agent_name_prefixes)?;
        self.check_instances()?;
        self.check_network()
    }

    fn check_instances(&self) -> Result<(), Error> {
        instance_type("instance_type", &self.instance_type)?;
        volume_size("rootfs_size_gb", self.root_volume_gib)?;
        self.key_pair.iter().try_for_each(|name| plain_text("key_pair", name, 255))
    }

    fn check_network(&self) -> Result<(), Error> {
        let is_free = !RESERVED_TCP.iter().any(|ports| ports.contains(&self.api_port));
        require(is_free, "api_port", &self.api_port.to_string(), &format!("outside the ranges {RESERVED_TCP:?}"))?;
        ipv4("service_cidr", &[self.service_cidr])?;
        ipv4("peered_cidrs", &self.peered_cidrs)?;
        ipv4("api_access_cidrs", &self.api_access_cidrs)?;
        ipv4("ssh_access_cidrs", &self.ssh_access_cidrs)
    }
}

impl Features {
    /// Checks the settings against each other and against `config`.
    pub fn check(&self, config: &Config) -> Result<(), Error> {
        count("node_groups", self.node_groups.len(), 0, MAX_NODE_GROUPS)?;
        let mut names_by_logical_id = BTreeMap::new();
        for group in &self.node_groups {
            node_group(group, config)?;
            // Logical IDs have no hyphens, so `gpu-1` and `gpu1` would collide.
            if let Some(other) = names_by_logical_id.insert(id_suffix(&group.name), &group.name) {
                let expected = format!("distinct from {other:?}, also without its hyphens");
                require(false, "node_groups: name", &group.name, &expected)?;
            }
        }

        self.check_customization(&config.names)?;
        volume_speed(self, config.root_volume_gib)?;
        ids("image", "ami-", self.other_image.iter().map(|image| &image.id))?;
        let other_device = self.other_image.iter().map(|image| &image.root_device);
        for device in self.root_devices.values().chain(other_device) {
            require(is_word(device, "/"), "root_device", device, "a device name")?;
        }

        if self.load_balancer.is_some() && self.node_groups.is_empty() {
            return Err(Error::Invalid("load_balancer forwards to workers, so it requires node_groups".into()));
        }
        if let Some(settings) = &self.load_balancer {
            load_balancer(settings, &config.names)?;
        }
        ids("load_balancer subnet", "subnet-", self.load_balancer_subnets.iter().map(|subnet| &subnet.id))?;

        let has_api_clients = config.api_access_cidrs.iter().any(|cidr| cidr.addr().is_ipv4());
        if self.api_load_balancer.is_some() && !has_api_clients {
            let message = "api_load_balancer admits only api_access_cidrs, so list an IPv4 network there";
            return Err(Error::Invalid(message.into()));
        }

        if self.load_balancer_services {
            let (key, _) = crate::resources::service_balancers::target_tag(&config.names);
            plain_text("load_balancer_services: the tag key with `sysenv` and `name`", &key, 128)?;
        }

        if let Some(replica) = &self.replica {
            let field = "backup_replica.region";
            let names = &config.names;
            region(field, &replica.region)?;
            let is_valid = replica.region != names.region && replica.partition() == names.partition();
            require(is_valid, field, &replica.region, &format!("another region in the partition of {}", names.region))?;
        }

        ids("hosted zone", "", self.domain_zones.values())?;
        if let Some(issuer) = &self.issuer {
            require(is_dns_name(&issuer.host), "issuer", &issuer.host, "a DNS name")?;
        }
        Ok(())
    }
}

fn node_group(group: &NodeGroup, config: &Config) -> Result<(), Error> {
    let NodeGroup { name, instance_types, min_size, max_size, labels, taints, .. } = group;
    let expected = format!("1-{MAX_GROUP_NAME} characters of a-z, 0-9 and '-', alphanumeric at both ends");
    require(is_dns_label(name) && name.len() <= MAX_GROUP_NAME, "node_groups: name", name, &expected)?;

    let field = |field: &str| format!("node_groups[{name}].{field}");
    count(&field("instance_types"), instance_types.len(), 1, MAX_INSTANCE_TYPES)?;
    instance_types.iter().try_for_each(|kind| instance_type(&field("instance_types"), kind))?;
    distinct(&field("instance_types"), instance_types)?;

    let expected = format!("at least min_size, {min_size}");
    require(min_size <= max_size, &field("max_size"), &max_size.to_string(), &expected)?;
    volume_size(&field("rootfs_size_gb"), group.rootfs_size_gb)?;

    // The cluster file checks the Kubernetes syntax. This keeps any other caller's text out of the command line.
    let labels = labels.iter().map(|(key, value)| (field("labels"), format!("{key}={value}")));
    let taints = taints.iter().map(|taint| (field("taints"), taint.clone()));
    for (field, text) in labels.chain(taints) {
        require(is_word(&text, "-_./=:"), &field, &text, "in Kubernetes label syntax")?;
    }

    let prefix = format!("{WORKER_SERVICE}-{name}-");
    let is_admitted = config.agent_name_prefixes.iter().any(|allowed| prefix.starts_with(allowed));
    if is_admitted {
        return Ok(());
    }
    Err(Error::Invalid(format!("agent_name_prefixes must admit {prefix}INSTANCE, the workers of node_groups[{name}]")))
}

fn load_balancer(settings: &LoadBalancer, names: &Names) -> Result<(), Error> {
    let LoadBalancer { domains, certificate_arn, .. } = settings;
    let field = "load_balancer.domains";
    for domain in domains {
        let name = domain.strip_prefix("*.").unwrap_or(domain);
        let expected = "a lowercase DNS name such as app.example.com or *.example.com";
        require(is_dns_name(name) && name.contains('.'), field, domain, expected)?;
    }
    distinct(field, domains)?;

    if let Some(arn) = certificate_arn {
        let prefix = format!("arn:{}:acm:{}:", names.partition(), names.region);
        let is_valid = arn.starts_with(&prefix) && arn.contains(":certificate/") && is_word(arn, ":/-");
        let expected = format!("of the form {prefix}ACCOUNT:certificate/ID");
        require(is_valid, "load_balancer.certificate_arn", arn, &expected)?;
    } else if let Some(first) = domains.first() {
        count(field, domains.len(), 1, MAX_DOMAINS)?;
        let expected = format!("at most {MAX_COMMON_NAME} characters, or not the first, which is the common name");
        require(first.len() <= MAX_COMMON_NAME, field, first, &expected)?;
    }

    ipv4("load_balancer.access_cidrs", &settings.access_cidrs)?;
    ids("load_balancer.subnet_ids", "subnet-", &settings.subnet_ids)
}

fn instance_type(field: &str, kind: &str) -> Result<(), Error> {
    require(is_word(kind, ".-") && kind.contains('.'), field, kind, "an EC2 type such as m6i.large")
}

fn volume_size(field: &str, gib: u32) -> Result<(), Error> {
    require((8..=16_384).contains(&gib), field, &gib.to_string(), "between 8 and 16384")
}

/// Applies gp3's limits. A launch template that exceeds them is accepted, and only the launch of a controller fails.
fn volume_speed(features: &Features, size_gib: u32) -> Result<(), Error> {
    const BASELINE_IOPS: u32 = 3000;
    const BASELINE_THROUGHPUT: u32 = 125;

    let iops = features.rootfs_iops.unwrap_or(BASELINE_IOPS);
    let max_iops = size_gib.saturating_mul(500).clamp(BASELINE_IOPS, 80_000);
    let expected = format!("between {BASELINE_IOPS} and {max_iops}; gp3 allows 500 for each GiB, up to 80000");
    require((BASELINE_IOPS..=max_iops).contains(&iops), "rootfs_iops", &iops.to_string(), &expected)?;

    let throughput = features.rootfs_throughput_mib.unwrap_or(BASELINE_THROUGHPUT);
    let max_throughput = (iops / 4).min(2000);
    let is_allowed = (BASELINE_THROUGHPUT..=max_throughput).contains(&throughput);
    let expected =
        format!("between {BASELINE_THROUGHPUT} and {max_throughput}; gp3 allows a quarter of the IOPS, up to 2000");
    require(is_allowed, "rootfs_throughput_mib", &throughput.to_string(), &expected)
}

pub(crate) fn count(field: &str, length: usize, min: usize, max: usize) -> Result<(), Error> {
    if (min..=max).contains(&length) {
        return Ok(());
    }
    Err(Error::Invalid(format!("{field} has {length} entries, and must have {min} to {max}")))
}

pub(crate) fn distinct(field: &str, values: &[String]) -> Result<(), Error> {
    values
        .iter()
        .enumerate()
        .try_for_each(|(at, value)| require(!values[..at].contains(value), field, value, "listed once"))
}

fn is_dns_label(label: &str) -> bool {
    is_lowercase_word(label, "-") && label.trim_matches('-') == label && label.len() <= 63
}

fn is_dns_name(name: &str) -> bool {
    name.len() <= 253 && name.split('.').all(is_dns_label)
}

impl Facts {
    /// Checks the syntax of all IDs, and that the cluster fits into the VPC.
    pub fn check(&self, config: &Config) -> Result<(), Error> {
        let account = &self.account_id;
        let is_account = account.len() == 12 && account.bytes().all(|byte| byte.is_ascii_digit());
        require(is_account, "account_id", account, "a 12-digit AWS account ID")?;
        ids("vpc_id", "vpc-", [&self.vpc_id])?;
        ids("subnet", "subnet-", self.subnets.iter().map(|subnet| &subnet.id))?;
        ids("default_security_groups", "sg-", &self.default_security_groups)?;
        ids("prefix_lists", "pl-", &self.prefix_lists)?;
        ids("hosted_zone_id", "", &self.hosted_zone_id)?;
        ids("route_tables", "rtb-", self.route_tables.values().flatten())?;
        ids("image", "ami-", [&self.image.id])?;
        require(is_word(&self.image.root_device, "/"), "root_device", &self.image.root_device, "a device name")?;
        if !self.vpc_cidrs.iter().any(|block| block.addr().is_ipv4()) {
            return Err(Error::Invalid("vpc_cidrs must list the VPC's IPv4 blocks".into()));
        }
        if config.clusterip_routes && self.route_tables.values().all(Vec::is_empty) {
            return Err(Error::Invalid("enable_clusterip_routes is set, but the facts have no route_tables".into()));
        }
        let service = config.service_cidr;
        match self.vpc_cidrs.iter().find(|block| block.contains(&service) || service.contains(*block)) {
            Some(&block) => Err(Error::CidrOverlap { service, block, vpc: self.vpc_id.clone() }),
            None => Ok(()),
        }
    }
}

/// Whether `text` is not empty and has only ASCII letters, digits and `punctuation`.
pub(crate) fn is_word(text: &str, punctuation: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

fn is_lowercase_word(text: &str, punctuation: &str) -> bool {
    is_word(text, punctuation) && !text.contains(char::is_uppercase)
}

pub(crate) fn ids<'a>(field: &str, prefix: &str, ids: impl IntoIterator<Item = &'a String>) -> Result<(), Error> {
    ids.into_iter().try_for_each(|id| {
        let is_valid = id.strip_prefix(prefix).is_some_and(|rest| is_word(rest, ""));
        require(is_valid, field, id, &format!("an ID of the form {prefix}[letters and digits]"))
    })
}

fn ipv4(field: &str, cidrs: &[IpNet]) -> Result<(), Error> {
    cidrs.iter().try_for_each(|cidr| {
        let is_valid = cidr.addr().is_ipv4() && cidr.trunc() == *cidr;
        require(is_valid, field, &cidr.to_string(), "an IPv4 CIDR without host bits")
    })
}

fn region(field: &str, name: &str) -> Result<(), Error> {
    let without_zone = name.trim_end_matches(|letter: char| letter.is_ascii_lowercase());
    let expected = if is_region(without_zone) {
        format!("a region, not an availability zone; use {without_zone}")
    } else {
        "a commercial, GovCloud or China region, such as us-east-1".to_owned()
    };
    require(is_region(name), field, name, &expected)
}

fn is_region(name: &str) -> bool {
    let has_form = match name.split('-').collect::<Vec<_>>()[..] {
        [area, _, number] | [area @ "us", "gov", _, number] => area.len() == 2 && number.parse::<u8>().is_ok(),
        _ => false,
    };
    has_form && is_lowercase_word(name, "-")
}

fn tags(names: &Names) -> Result<(), Error> {
    let (field, prefix) = ("tag_namespace with tag_separator", &names.tag_prefix);
    plain_text(field, prefix, 128 - "k8s-nodegroup".len())?;
    require(!prefix.starts_with("aws:"), field, prefix, "different from the reserved prefix aws:")?;
    for (field, value) in [("team", &names.team), ("purpose", &names.purpose), ("phase", &names.phase)] {
        value.iter().try_for_each(|value| plain_text(field, value, 256))?;
    }
    Ok(())
}

pub(crate) fn plain_text(field: &str, text: &str, limit: usize) -> Result<(), Error> {
    let is_plain = text.chars().all(|c| c.is_alphanumeric() || TAG_PUNCTUATION.contains(c));
    let expected = format!("1-{limit} letters, digits, spaces or{TAG_PUNCTUATION} (the characters of AWS tags)");
    require(is_plain && (1..=limit).contains(&text.chars().count()), field, text, &expected)
}

fn bucket(name: &str) -> Result<(), Error> {
    if let Some(location) = name.strip_prefix("s3://").or_else(|| name.strip_prefix("arn:aws:s3:::")) {
        let bucket = location.split_once('/').map_or(location, |(bucket, _)| bucket);
        return Err(Error::Invalid(format!("backups_bucket takes only a name; write `backups_bucket: {bucket}`")));
    }

    let is_valid = (3..=63).contains(&name.len()) && is_dns_name(name);
    require(is_valid, "bucket name", name, "3-63 characters of a-z, 0-9, '.' and '-'; set `backups_bucket`")
}

fn agent_prefixes(prefixes: &[String]) -> Result<(), Error> {
    let (field, controllers) = ("agent_name_prefixes", format!("{SERVICE}-"));
    if prefixes.is_empty() {
        return Err(Error::Invalid(format!("{field} must list at least one prefix")));
    }
    prefixes.iter().try_for_each(|prefix| {
        let is_valid = is_lowercase_word(prefix, ".-") && prefix.len() <= MAX_AGENT_PREFIX;
        require(is_valid, field, prefix, &format!("1-{MAX_AGENT_PREFIX} characters of a-z, 0-9, '.' and '-'"))?;
        let overlaps = controllers.starts_with(prefix) || prefix.starts_with(&controllers);
        require(!overlaps, field, prefix, &format!("unable to match a controller's name, {controllers}INSTANCE"))
    })
}
