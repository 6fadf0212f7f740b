//! Lists every value in a template, under its name in the cluster file if it has one.

use super::content::{Content, flatten};
use super::template::{Resource, SECURITY_GROUP_RULE, Template, items, text};
use super::{Roll, user_data};
use crate::deploy::cloudformation::TAG_KEYS;
use control_plane_stack::{OTHER_IMAGE_OUTPUT, is_node_group};
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) const LAUNCH_TEMPLATE: &str = "AWS::EC2::LaunchTemplate";
const KUBERNETES_RELEASES: &str = "https://dl.k8s.io/release/";
const AUTOSCALER_TAG: &str = "Tags[k8s.io/cluster-autoscaler/node-template/";
/// Outputs that repeat a field of the cluster file, with its default filled in.
const OUTPUTS: [(&str, &str); 6] = [
    ("ApiPort", "api_port"),
    ("ClusterDomain", "cluster_domain"),
    ("ImageId", "ami_id"),
    ("KubernetesVersion", "kubernetes_version"),
    ("ServiceCidr", "service_cidr"),
    ("VpcId", "vpc_id"),
];

/// Settings by owner and path. The owner is a logical ID, or a section such as `Outputs`.
pub(super) type Settings = BTreeMap<(String, String), Setting>;

pub(super) struct Setting {
    pub(super) content: Content,
    /// Without a name, the setting is shown by its owner and path.
    pub(super) name: Option<String>,
    /// The name of the setting that this one is computed from. If both change, only that one is shown.
    pub(super) follows: Option<String>,
    /// The machines that only get a new value by being replaced.
    pub(super) roll: Roll,
    /// Whether the setting is also shown when its whole resource is created or deleted.
    pub(super) is_outline: bool,
}

impl Setting {
    fn new(content: Content) -> Self {
        Self { content, name: None, follows: None, roll: Roll::default(), is_outline: false }
    }

    fn named(self, name: impl Into<String>) -> Self {
        Self { name: Some(name.into()), ..self }
    }

    fn key_setting(self, name: impl Into<String>) -> Self {
        Self { is_outline: true, ..self.named(name) }
    }

    fn derived_from(self, name: impl Into<String>) -> Self {
        Self { follows: Some(name.into()), ..self }
    }
}

/// Flattens a CloudFormation template into the settings that `plan` compares, keyed by logical ID (or section) and
/// property path. `scripts` holds the boot settings that did not fit into user data, by URL.
pub(super) fn read(template: &Template, scripts: &BTreeMap<String, String>) -> Settings {
    let mut settings = Settings::new();
    for resource in template.resources().filter(|resource| resource.kind != SECURITY_GROUP_RULE) {
        let resource_settings = of_resource(template, &resource, scripts);
        settings.extend(resource_settings.into_iter().map(|(path, setting)| ((resource.id.to_owned(), path), setting)));
    }

    // A security group's rules form one setting, whether they are inline or separate resources.
    let mut rules = BTreeMap::<String, Vec<String>>::new();
    for rule in template.rules() {
        rules.entry(rule.group.clone()).or_default().push(rule.to_string());
    }
    for (group, lines) in rules {
        let setting = Setting::new(Content::Lines(lines)).key_setting(format!("{group} ingress"));
        settings.insert((group, "SecurityGroupIngress".into()), setting);
    }

    if let Some(domains) = domains(template) {
        let setting = Setting::new(domains).key_setting("load_balancer.domains");
        settings.insert(("LoadBalancer".into(), "Domains".into()), setting);
    }

    // Skip the outputs that only repeat a resource: those of node groups, and those with a `${...}` reference.
    for (key, value) in template.outputs().filter(|(key, value)| !is_node_group(key) && !value.contains("${")) {
        if key == TAG_KEYS || key == OTHER_IMAGE_OUTPUT {
            continue;
        }

        let name = OUTPUTS.iter().find(|(output, _)| output == key).map(|(_, name)| (*name).to_owned());
        settings.insert(("Outputs".into(), key.clone()), Setting { name, ..Setting::new(Content::Value(value)) });
    }

    let description = Setting::new(Content::Value(text(&template.0["Description"])));
    settings.insert(("Stack".into(), "Description".into()), description);
    settings
}

/// Returns the machines that are launched from a resource.
pub(super) fn machines(template: &Template, resource: &Resource<'_>) -> Roll {
    match (resource.kind, template.node_group(resource.id)) {
        (LAUNCH_TEMPLATE, Some(name)) => Roll { controllers: false, node_groups: [name].into() },
        (LAUNCH_TEMPLATE, None) => Roll { controllers: true, ..Roll::default() },
        _ => Roll::default(),
    }
}

/// Flattens one resource into settings by property path, including those inside its user data. Each gets its name in
/// the cluster file, if it has one, and the machines that must be replaced for a change to take effect.
fn of_resource(
    template: &Template,
    resource: &Resource<'_>,
    scripts: &BTreeMap<String, String>,
) -> Vec<(String, Setting)> {
    let node_group = template.node_group(resource.id);
    let machines_to_replace = machines(template, resource);

    let mut attributes = resource.body.as_object().cloned().unwrap_or_default();
    let mut properties = attributes.remove("Properties").unwrap_or_default();
    // Take the user data out, to decode it separately below.
    let script = properties.pointer_mut("/LaunchTemplateData/UserData").map(Value::take);
    // Drop the ingress rules, which the caller lists by security group.
    properties.pointer_mut("/SecurityGroupIngress").map(Value::take);

    // During a pause, a node group's sizes are 0, and those of the cluster file are in its metadata.
    if is_node_group(resource.id)
        && let (Some(properties), Some(Value::Object(sizes))) =
            (properties.as_object_mut(), attributes.remove("Metadata"))
    {
        properties.extend(sizes);
        properties.insert("Paused".into(), true.into());
    }

    let mut values = Vec::new();
    flatten("", &properties, &mut values);
    // `Type` is an attribute of every resource, and also a property of some.
    flatten("Attributes", &attributes.into(), &mut values);

    let mut settings = Vec::new();
    for (path, content) in values {
        let mut setting = Setting::new(content);
        if path.starts_with("LaunchTemplateData.") {
            setting.roll = machines_to_replace.clone();
        }
        setting = match (custom_tag(template, &path), &node_group) {
            (Some(field), _) if path.ends_with(".PropagateAtLaunch") => setting.derived_from(field),
            (Some(field), _) => setting.named(field),
            (None, Some(node_group)) if path.ends_with(".ImageId") => name_image(template, setting, node_group),
            (None, Some(node_group)) => name_in_node_group(&path, setting, node_group),
            (None, None) if path == "ManagedPolicyArns" => name_policies(template, setting, resource.id),
            (None, None) => name(resource.kind, resource.id, &path, setting),
        };
        settings.push((path, setting));
    }

    let boot_settings = script.map_or_default(|script| user_data::decode(&text(&script), scripts));
    for (name, content) in boot_settings {
        let setting = Setting { roll: machines_to_replace.clone(), ..Setting::new(content) };
        settings.push((format!("UserData.{name}"), name_in_user_data(&name, setting, node_group.as_deref())));
    }
    settings
}

/// Returns `tags[KEY]` if `path` leads to one of the cluster file's `tags`.
fn custom_tag(template: &Template, path: &str) -> Option<String> {
    let mut keys = template.output(TAG_KEYS)?.split(',');
    let key = keys.find(|key| path.contains(&format!("Tags[{key}]")))?;
    Some(format!("tags[{key}]"))
}

fn name_image(template: &Template, setting: Setting, group: &str) -> Setting {
    let field = format!("node_groups[{group}].ami_id");
    let is_inherited = template.output("ImageId").is_some_and(|id| setting.content == Content::Value(id.into()));
    if is_inherited { setting.named(field).derived_from("ami_id") } else { setting.key_setting(field) }
}

/// The role `WorkersWebRole` belongs to the Auto Scaling group `NodeGroupWeb`.
fn name_policies(template: &Template, setting: Setting, role: &str) -> Setting {
    let suffix = role.strip_prefix("Workers").and_then(|rest| rest.strip_suffix("Role"));
    match suffix.and_then(|suffix| template.node_group(&format!("NodeGroup{suffix}"))) {
        Some(group) => setting.key_setting(format!("node_groups[{group}].iam_policies")),
        None => setting,
    }
}

fn name(kind: &str, id: &str, path: &str, setting: Setting) -> Setting {
    let is_api_load_balancer = id == "ApiLoadBalancer";

    match (kind.rsplit("::").next().unwrap_or(kind), path) {
        ("LaunchTemplate", "LaunchTemplateData.ImageId") => setting.named("ami_id"),
        ("LaunchTemplate", "LaunchTemplateData.InstanceType") => setting.named("instance_type"),
        ("LaunchTemplate", "LaunchTemplateData.KeyName") => setting.named("key_pair"),
        ("LaunchTemplate", _) if path.ends_with(".Ebs.VolumeSize") => setting.named("rootfs_size_gb"),
        ("LaunchTemplate", _) if path.ends_with(".Ebs.Iops") => setting.named("rootfs_iops"),
        ("LaunchTemplate", _) if path.ends_with(".Ebs.Throughput") => setting.named("rootfs_throughput_mib"),
        ("LoadBalancer", "Scheme") if is_api_load_balancer => setting.key_setting("api_load_balancer"),
        ("LoadBalancer", "Scheme") => setting.key_setting("load_balancer.scheme"),
        ("LoadBalancer", "Subnets") if !is_api_load_balancer => setting.key_setting("load_balancer.subnet_ids"),
        ("Role", "PermissionsBoundary") => setting.named("permissions_boundary"),
        ("Listener", "Certificates") => setting.key_setting("load_balancer.certificate_arn"),
        ("Certificate", _) if path.starts_with("Domain") || path == "SubjectAlternativeNames" => {
            setting.derived_from("load_balancer.domains")
        }
        _ => setting,
    }
}

/// Labels a property of a node group's resources with the cluster file's field that sets it, for the output of `plan`.
///
/// A key setting is shown even when the whole group is created or deleted. A derived setting is hidden if the field
/// that it derives from has changed too.
fn name_in_node_group(path: &str, mut setting: Setting, group: &str) -> Setting {
    let field = |field: &str| format!("node_groups[{group}].{field}");
    let value = if let Content::Value(value) = &setting.content { value.clone() } else { String::new() };

    // These tags repeat the labels, taints and disk size for the cluster autoscaler.
    if let Some(tag) = path.strip_prefix(AUTOSCALER_TAG) {
        let source = match tag.split('/').next() {
            Some("label") => "labels",
            Some("taint") => "taints",
            _ => "rootfs_size_gb",
        };
        return setting.derived_from(field(source));
    }

    let property = path.rsplit('.').next().unwrap_or(path);
    match property {
        "MinSize" => setting.key_setting(field("min_size")),
        "MaxSize" => setting.key_setting(field("max_size")),
        "Overrides" => setting.key_setting(field("instance_types")),
        "VolumeSize" => setting.key_setting(field("rootfs_size_gb")),
        "InstanceType" => setting.derived_from(field("instance_types")),
        "OnDemandPercentageAboveBaseCapacity" => {
            let is_spot = value != "100";
            setting.content = Content::Value(is_spot.to_string());
            setting.key_setting(field("spot"))
        }
        "CapacityRebalance" | "SpotAllocationStrategy" => setting.derived_from(field("spot")),
        // The tag that says `spot` or `on-demand`.
        _ if path.ends_with("market]") => setting.derived_from(field("spot")),
        _ if path.ends_with(".IamInstanceProfile.Arn") => setting.derived_from(field("iam_policies")),
        "Paused" => setting.named(format!("node_groups[{group}] stays at 0 until `resume`")),
        // An upgrade pins the version to a number. Once it is the latest again, the workers need a roll.
        "Version" => {
            let is_latest = value.ends_with(".LatestVersionNumber}");
            if is_latest {
                setting.roll.node_groups.insert(group.to_owned());
            }

            let version =
                if is_latest { "latest".into() } else { format!("{value}, until the controllers are upgraded") };
            setting.content = Content::Value(version);
            setting.named(format!("node_groups[{group}] launch template version"))
        }
        _ => name(LAUNCH_TEMPLATE, group, path, setting),
    }
}

fn name_in_user_data(name: &str, setting: Setting, group: Option<&str>) -> Setting {
    let is_release = matches!(&setting.content, Content::Value(url) if url.starts_with(KUBERNETES_RELEASES));
    match (name, group) {
        ("boot.env --label", Some(group)) => setting.key_setting(format!("node_groups[{group}].labels")),
        ("boot.env --taint", Some(group)) => setting.key_setting(format!("node_groups[{group}].taints")),
        ("sysctls", Some(group)) => setting.key_setting(format!("node_groups[{group}].sysctls")),
        (_, Some(group)) if name.ends_with(".service.d/sysctls.conf") => {
            setting.named(name).derived_from(format!("node_groups[{group}].sysctls"))
        }
        _ if is_release && name.starts_with("downloads.") => setting.named(name).derived_from("kubernetes_version"),
        _ if OUTPUTS.iter().any(|(_, field)| *field == name) => setting.named(name).derived_from(name),
        _ => setting.named(name),
    }
}

/// Returns the load balancer's domains that have a DNS record or are in its own certificate.
fn domains(template: &Template) -> Option<Content> {
    let records = template.of_kind("AWS::Route53::RecordSet").map(|record| record.properties());
    let mut names: Vec<&Value> =
        records.filter(|record| record["AliasTarget"].is_object()).map(|record| &record["Name"]).collect();
    for certificate in template.of_kind("AWS::CertificateManager::Certificate") {
        names.extend(
            ["DomainName", "SubjectAlternativeNames"].iter().flat_map(|key| items(&certificate.properties()[key])),
        );
    }
    let mut names: Vec<String> = names.into_iter().map(|name| text(name).trim_end_matches('.').to_owned()).collect();
    names.sort();
    names.dedup();
    (!names.is_empty()).then_some(Content::List(names))
}
