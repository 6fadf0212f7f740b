//! Finds values in a valid cluster file that are probably mistakes. Pure.
//!
//! These are warnings, because earlier releases deployed such files, and their stacks must remain operable. A warning
//! names the field and quotes only keys, since values may be secret.

use super::check::is_url;
use super::{Cluster, ClusterFile, ssh_key};
use crate::cluster::machine::{is_label_key, is_label_part};
use e2d_terminal::stray::{self, Stray};
use ipnet::{IpNet, Ipv4Net};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;

/// AWS gives every default VPC this range.
const DEFAULT_VPC: IpNet = IpNet::V4(Ipv4Net::new_assert(Ipv4Addr::new(172, 31, 0, 0), 16));
/// Fields that may hold any text.
const FREE_TEXT: [&str; 7] = [
    "annotations",
    "certificate_authority",
    "files",
    "merge",
    "node_termination_webhook_template",
    "ssh_authorized_keys",
    "values",
];
/// This field may hold any text too, but people expect its secrets to be filled in from the environment.
const SECRET_TEXT: &str = "string_data";
/// The fields of Kubernetes objects that hold labels.
const LABEL_FIELDS: [&str; 3] = ["labels", "matchLabels", "nodeSelector"];
const NAME_SYNTAX: &str = "up to 63 letters, digits, '-', '_' or '.', alphanumeric at both ends";

/// The problem of each suspicious field, by its path.
#[derive(Default)]
struct Warnings(Vec<(String, String)>);

pub(super) fn warnings(file: &ClusterFile) -> Vec<String> {
    let mut warnings = Warnings::default();
    warnings.stray_text("", &json!(file), stray::find);
    warnings.ids(file);
    warnings.key_pair(file);
    warnings.ssh_users(file);
    for (index, cluster) in file.clusters.iter().enumerate() {
        let path = format!("clusters[{index}]");
        warnings.cluster(&path, cluster);
        warnings.addon_switches(&path, cluster);
        warnings.service_range(&path, file, cluster);
    }
    let components = file.clusters.iter().flat_map(super::components::warnings);
    warnings.0.into_iter().map(|(path, problem)| format!("{path} {problem}")).chain(components).collect()
}

/// Finds a value that is only `${NAME}`. Within a longer text, such as a script, a variable is probably meant.
fn lone_variable(text: &str) -> Option<Stray> {
    let name = text.strip_prefix("${")?.strip_suffix('}')?;
    name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_').then_some(Stray::Unexpanded)
}

impl Warnings {
    /// Keeps only the first problem of a field.
    fn add(&mut self, path: &str, problem: impl Into<String>) {
        if self.0.iter().all(|(known, _)| known != path) {
            self.0.push((path.into(), problem.into()));
        }
    }

    fn stray_text(&mut self, path: &str, value: &Value, find: fn(&str) -> Option<Stray>) {
        match value {
            Value::String(text) => {
                if let Some(stray) = find(text) {
                    self.add(path, format!("{stray}; {}", stray.fix()));
                }
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.stray_text(&format!("{path}[{index}]"), item, find);
                }
            }
            Value::Object(fields) => {
                for (key, field) in fields.iter().filter(|(key, _)| !FREE_TEXT.contains(&key.as_str())) {
                    let path = format!("{path}.{}", key.escape_debug());
                    let find: fn(&str) -> Option<Stray> = if key == SECRET_TEXT { lone_variable } else { find };
                    self.stray_text(path.trim_start_matches('.'), field, find);
                }
            }
            _ => {}
        }
    }

    /// Adds a warning for each malformed VPC, AMI, subnet or AMI owner ID, and for each repeated subnet.
    fn ids(&mut self, file: &ClusterFile) {
        let is_id = |id: &str, prefix| {
            id.strip_prefix(prefix)
                .is_some_and(|rest| !rest.is_empty() && rest.chars().all(|c| c.is_ascii_alphanumeric()))
        };

        for (field, id, prefix) in [("vpc_id", &file.vpc_id, "vpc-"), ("ami_id", &file.ami_id, "ami-")] {
            let is_default_vpc = field == "vpc_id" && id.as_deref() == Some("default");
            let is_malformed = id.as_ref().is_some_and(|id| !is_id(id, prefix));
            if is_malformed && !is_default_vpc {
                self.add(field, format!("is not an ID of the form {prefix}0123abcd"));
            }
        }

        for (field, ids) in [("subnet_ids", &file.subnet_ids), ("pod_subnet_ids", &file.pod_subnet_ids)] {
            for (index, id) in ids.iter().enumerate() {
                if !is_id(id, "subnet-") {
                    self.add(&format!("{field}[{index}]"), "is not one ID of the form subnet-0123abcd");
                } else if ids[..index].contains(id) {
                    self.add(&format!("{field}[{index}]"), "repeats an earlier subnet");
                }
            }
        }

        let owner = file.ami_owner.as_str();
        let is_account = owner.len() == 12 && owner.bytes().all(|byte| byte.is_ascii_digit());
        let is_alias = ["self", "amazon", "aws-marketplace", "aws-backup-vault"].contains(&owner);
        if !is_account && !is_alias {
            self.add("ami_owner", "is neither `self` nor a 12-digit AWS account ID");
        }
    }

    fn key_pair(&mut self, file: &ClusterFile) {
        let Some(name) = &file.key_pair else { return };

        let has_extension = name.rsplit_once('.').is_some_and(|(_, end)| ["pem", "ppk", "pub"].contains(&end));
        let is_path = name.starts_with(['/', '.']);
        let is_public_key = name.contains(" AAAA");
        if has_extension || is_path || is_public_key {
            let problem = "looks like a file or a key; use a name from `aws ec2 describe-key-pairs`, or put a public \
                           key into `ssh_users`";
            self.add("key_pair", problem);
        }
    }

    fn ssh_users(&mut self, file: &ClusterFile) {
        let mut names = BTreeSet::new();
        for (index, user) in file.ssh_users.iter().enumerate() {
            let path = format!("ssh_users[{index}]");
            if !names.insert(&user.name) {
                self.add(&path, "repeats an earlier user; list all of its keys in one entry");
            } else if user.ssh_authorized_keys.iter().all(|key| key.trim().is_empty()) {
                self.add(&path, "has no `ssh_authorized_keys`, so it cannot log in");
            }
            for (index, key) in user.ssh_authorized_keys.iter().enumerate() {
                if let Some(problem) = ssh_key::problem(key) {
                    let path = format!("{path}.ssh_authorized_keys[{index}]");
                    self.add(&path, format!("{problem}; paste the whole line from the .pub file"));
                }
            }
        }
    }

    fn cluster(&mut self, path: &str, cluster: &Cluster) {
        if cluster.node_termination_webhook_url.as_ref().is_some_and(|url| !url.is_empty() && !is_url(url)) {
            self.add(&format!("{path}.node_termination_webhook_url"), "is not an http or https URL");
        }
        for (index, secret) in cluster.extra_secrets.iter().enumerate() {
            let metadata = json!({"labels": secret.labels, "annotations": secret.annotations});
            self.metadata(&format!("{path}.extra_secrets[{index}]"), &metadata);
        }
        let settings = &cluster.addons;
        for (index, patch) in settings.patches.iter().enumerate() {
            self.metadata(&format!("{path}.addons.patches[{index}].merge"), &json!(patch.merge));
        }
        for (namespace, roles) in &settings.pod_iam_roles {
            if roles.iter().any(|role| role.is_empty() || role.contains(' ')) {
                self.add(&format!("{path}.addons.pod_iam_roles.{namespace}"), "needs one ARN or glob per list item");
            }
        }
    }

    /// The range of any other VPC is known only to AWS, so `plan` checks that.
    fn service_range(&mut self, path: &str, file: &ClusterFile, cluster: &Cluster) {
        let services = cluster.service_cidr;
        let overlaps = DEFAULT_VPC.contains(&services) || services.contains(&DEFAULT_VPC);

        if file.vpc_id.as_deref() == Some("default") && overlaps {
            let problem =
                format!("overlaps the default VPC, {DEFAULT_VPC}; use a range outside it, such as 10.96.0.0/16");
            self.add(&format!("{path}.service_cidr"), problem);
        }
    }

    fn addon_switches(&mut self, path: &str, cluster: &Cluster) {
        let switch = |addon: &str| cluster.addons.enabled.get(addon).copied();

        if cluster.network_policy && switch("kube-network-policies") == Some(false) {
            let problem = "enforces nothing, because `addons.enabled.kube-network-policies` is false";
            self.add(&format!("{path}.network_policy"), problem);
        }

        if cluster.load_balancer_services && switch("aws-load-balancer-controller") == Some(false) {
            let problem = "serves no Service, because `addons.enabled.aws-load-balancer-controller` is false";
            self.add(&format!("{path}.load_balancer_services"), problem);
        }

        let has_vpc_cni = switch("aws-vpc-cni").unwrap_or(cluster.addons.aws);
        let has_own_prefix = json!(cluster.addons.patches).to_string().contains("--pod-interface-name-prefix");
        if cluster.network_policy && !has_vpc_cni && !has_own_prefix {
            let problem = "may deny Pods' traffic to Services without the VPC CNI; patch kube-proxy's \
                           --pod-interface-name-prefix to match your CNI";
            self.add(&format!("{path}.network_policy"), problem);
        }

        let has_coredns = switch("coredns").unwrap_or(cluster.enable_coredns);
        if switch("kube-dns") == Some(true) && !has_coredns {
            self.add(&format!("{path}.addons.enabled.kube-dns"), "creates a Service for `coredns`, which is off");
        }
    }

    /// Checks the labels, annotations and tolerations anywhere in a part of a Kubernetes object.
    fn metadata(&mut self, path: &str, object: &Value) {
        for (name, field) in object.as_object().into_iter().flatten() {
            let path = format!("{path}.{}", name.escape_debug());
            let is_labels = LABEL_FIELDS.contains(&name.as_str());
            match field {
                Value::Object(pairs) if is_labels || name == "annotations" => {
                    // In a patch, null removes the key.
                    for (key, value) in pairs.iter().filter(|(_, value)| !value.is_null()) {
                        self.pair(&format!("{path}.{}", key.escape_debug()), key, value, is_labels);
                    }
                }
                Value::Array(tolerations) if name == "tolerations" => {
                    for (index, toleration) in tolerations.iter().enumerate() {
                        self.toleration(&format!("{path}[{index}]"), toleration);
                    }
                }
                _ => self.metadata(&path, field),
            }
        }
    }

    fn toleration(&mut self, path: &str, toleration: &Value) {
        let text = |name| toleration[name].as_str().filter(|text| !text.is_empty());
        if text("effect").is_some_and(|effect| !["NoSchedule", "PreferNoSchedule", "NoExecute"].contains(&effect)) {
            self.add(path, "has an effect other than NoSchedule, PreferNoSchedule and NoExecute");
        }
        if let Some(key) = text("key") {
            let value = Some(&toleration["value"]).filter(|value| !value.is_null());
            self.pair(path, key, value.unwrap_or(&json!("")), true);
        }
    }

    fn pair(&mut self, path: &str, key: &str, value: &Value, is_label: bool) {
        // The API server ignores case in the prefix of an annotation, but not in that of a label.
        if !is_label_key(&if is_label { key.into() } else { key.to_ascii_lowercase() }) {
            self.add(path, format!("has an invalid key; use an optional DNS prefix and '/', then {NAME_SYNTAX}"));
        }
        match value.as_str() {
            None => self.add(path, "has a value that is not text; quote it"),
            Some(text) if is_label && !text.is_empty() && !is_label_part(text) => {
                self.add(path, format!("has an invalid label value; use {NAME_SYNTAX}"));
            }
            Some(_) => {}
        }
    }
}
