//! Semantic validation of a parsed cluster file. Pure.

use super::{Cluster, ClusterFile, components, versions, workers};
use std::collections::BTreeSet;
use std::fmt;

/// The allowed number of host bits in `service_cidr`: 64 to about a million addresses (the API server's bounds).
const HOST_BITS: std::ops::RangeInclusive<u8> = 6..=20;

/// The syntax of a lowercase DNS label (RFC 1123), for error messages.
const LABEL_SYNTAX: &str = "1-63 characters of a-z, 0-9 and '-', alphanumeric at both ends";
/// A DNS name has at most 253 characters, and `kubernetes.default.svc.` or a zone is prepended to these domains.
const MAX_DOMAIN_LENGTH: usize = 253 - "kubernetes.default.svc.".len();
/// The longest backup retention that e2d supports.
const MAX_RETENTION_DAYS: u32 = 365;
const MAX_ADMIN_HOURS: u32 = 365 * 24;

/// A validation error in a cluster file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The affected cluster; empty if the problem is in a top-level field.
    pub cluster: String,
    /// The message: what is invalid, and what is expected.
    pub what: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.cluster.is_empty() { f.write_str(&self.what) } else { write!(f, "{}: {}", self.cluster, self.what) }
    }
}

/// Returns all validation errors, in file order.
pub(super) fn problems(file: &ClusterFile) -> Vec<Problem> {
    let mut problems = Vec::new();
    if file.clusters.is_empty() {
        problems
            .push(Problem { cluster: String::new(), what: "`clusters` is empty; define at least one cluster".into() });
    }
    problems.extend(environment_problems(file).into_iter().map(|what| Problem { cluster: String::new(), what }));

    let mut names = BTreeSet::new();
    for (index, cluster) in file.clusters.iter().enumerate() {
        let name = file.name(cluster).unwrap_or_else(|| format!("cluster {}", index + 1));
        let mut messages = cluster_problems(file, cluster);
        messages.extend(controller_problems(cluster));
        messages.extend(workers::problems(cluster));
        messages.extend(components::problems(cluster));
        messages.extend(super::customization::problem(file, cluster));
        messages.extend(super::backup_lock::problem(file, cluster));
        messages.extend(cluster.datadog_problem());

        let is_duplicate = !names.insert(name.clone());
        if is_duplicate {
            messages.push("duplicate cluster name".into());
        }
        for other in &file.clusters[..index] {
            let cidr = cluster.service_cidr;
            let other_cidr = other.service_cidr;
            let overlaps = cidr.contains(&other_cidr) || other_cidr.contains(&cidr);
            if overlaps {
                messages.push(format!("service_cidr {cidr} overlaps {other_cidr} of another cluster"));
            }
        }

        problems.extend(messages.into_iter().map(|what| Problem { cluster: name.clone(), what }));
    }

    problems
}

fn environment_problems(file: &ClusterFile) -> Vec<String> {
    let environment = file.environment();
    let mut messages = Vec::new();
    if let Some(name) = environment.filter(|name| !is_label(name)) {
        messages.push(format!("environment name {name:?} must be a DNS label ({LABEL_SYNTAX})"));
    }
    if !is_domain(&file.tag_namespace) {
        messages
            .push(format!("tag_namespace {:?} must be a DNS name (each label: {LABEL_SYNTAX})", file.tag_namespace));
    }
    if file.e2d_snapshot_retention_time.is_some_and(|days| !(1..=MAX_RETENTION_DAYS).contains(&days)) {
        messages.push(format!("e2d_snapshot_retention_time must be between 1 and {MAX_RETENTION_DAYS} days"));
    }
    messages
}

/// Validates one cluster's names, URLs, add-on settings and Service CIDR. Returns a message for each error.
fn cluster_problems(file: &ClusterFile, cluster: &Cluster) -> Vec<String> {
    let mut messages = Vec::new();
    let endpoint = file.endpoint(cluster);
    for (field, name) in [("cluster_domain", &cluster.cluster_domain), ("API endpoint", &endpoint)] {
        if let Some(name) = name.as_ref().filter(|name| !is_domain(name)) {
            messages.push(format!(
                "{field} {name:?} must be a DNS name of at most {MAX_DOMAIN_LENGTH} characters (each label: {LABEL_SYNTAX})"
            ));
        }
    }

    match file.name(cluster) {
        None => {
            let ClusterFile { namespace, region, purpose, phase, .. } = file;
            let parts = [("namespace", namespace), ("region", region), ("purpose", purpose), ("phase", phase)];
            let missing: Vec<_> = parts.iter().filter(|(_, value)| value.is_none()).map(|(key, _)| *key).collect();
            messages.push(format!("`name` is required, because the default name needs `{}`", missing.join("`, `")));
        }
        Some(name) if !is_label(&name) => {
            messages.push(format!("name {name:?} must be a DNS label ({LABEL_SYNTAX})"));
        }
        Some(_) => {}
    }

    if let Some(mirror) = cluster.mirror().filter(|mirror| !is_url(mirror)) {
        messages.push(format!("docker_registry_cache {mirror:?} must be an http or https URL"));
    }

    for (index, issuer) in cluster.service_account_issuers.iter().enumerate() {
        if !is_url(issuer) && !is_plain_issuer(issuer) {
            messages.push(format!(
                "service_account_issuers entry {issuer:?} must be an http or https URL, or a plain name"
            ));
        }
        if cluster.service_account_issuers[..index].contains(issuer) {
            messages.push(format!("service_account_issuers lists {issuer} twice"));
        }
    }

    if !cluster.addons.is_default() {
        messages.extend(addons::catalog(&cluster.addons).err().map(|error| error.to_string()));
    }

    let cidr = cluster.service_cidr;
    if cidr.trunc() != cidr {
        messages.push(format!("service_cidr {cidr} has host bits set; did you mean {}?", cidr.trunc()));
    }

    let host_bits = cidr.max_prefix_len() - cidr.prefix_len();
    if !HOST_BITS.contains(&host_bits) {
        let [smallest, largest] = [HOST_BITS.start(), HOST_BITS.end()].map(|bits| cidr.max_prefix_len() - bits);
        messages.push(format!("service_cidr {cidr} must be between /{largest} and /{smallest}"));
    } else if cluster.coredns_clusterip_index < 2 || cluster.dns_address().is_none() {
        // Index 0 is the network address, and index 1 belongs to the `kubernetes` Service.
        let index = cluster.coredns_clusterip_index;
        messages.push(format!("coredns_clusterip_index {index} must be at least 2 and within {cidr}"));
    }

    messages
}

fn controller_problems(cluster: &Cluster) -> Vec<String> {
    let mut messages = Vec::new();
    let count = cluster.controller_count;
    if ![1, 3, 5].contains(&count) {
        messages.push(format!("controller_count {count} must be 1, 3 or 5"));
    }
    let invalid_sans = cluster.api_sans.iter().filter_map(|name| name.parse::<e2d_pki::Host>().err());
    messages.extend(invalid_sans.map(|error| format!("api_sans: {error}")));
    messages.extend(versions::problem(cluster.kubernetes_version()));
    if let Some(hours) = cluster.admin_certificate_hours.filter(|hours| !(1..=MAX_ADMIN_HOURS).contains(hours)) {
        messages.push(format!("admin_certificate_hours {hours} must be between 1 and {MAX_ADMIN_HOURS}"));
    }
    messages
}

/// Returns whether `name` is a lowercase DNS name that is short enough to have subdomains.
pub(crate) fn is_domain(name: &str) -> bool {
    name.len() <= MAX_DOMAIN_LENGTH && name.split('.').all(is_label)
}

pub(super) fn is_url(text: &str) -> bool {
    let url = text.parse::<http::Uri>();
    url.is_ok_and(|url| {
        matches!(url.scheme_str(), Some("http" | "https")) && url.host().is_some_and(|host| !host.is_empty())
    })
}

/// Returns whether `text` is a valid non-URL service account issuer, like the legacy issuer name. The API server
/// accepts those only without a colon.
fn is_plain_issuer(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._/".contains(&byte))
}

fn is_label(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=63).contains(&name.len()) && name.bytes().all(is_allowed) && !name.starts_with('-') && !name.ends_with('-')
}
