//! Compares templates that are rendered from real cluster files.

use super::*;
use crate::cluster::ClusterFile;
use control_plane_stack::{Facts, Features, cluster_template_with};
use serde_json::{Value, json};

const RELEASED: &str = include_str!("../../../../../../tests/cli/tests/netns/data/release-6294357/template.json");
const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";

/// A cluster file, and what discovery found.
#[derive(Clone)]
pub(in crate::deploy::up) struct Fixture {
    file: Value,
    pub(in crate::deploy::up) facts: Facts,
    edit_features: fn(&mut Features),
}

impl Fixture {
    fn new() -> Self {
        let cluster =
            json!({"service_cidr": "10.96.0.0/16", "kubernetes_version": "1.36.3", "instance_type": "t3.large"});
        let file =
            json!({"sysenv": "dev", "region": "us-east-1", "public_base_domain": "internal", "clusters": [cluster]});
        let parsed: ClusterFile = serde_json::from_value(file.clone()).unwrap();
        let mut facts = parsed.placeholder_stack_facts(&parsed.stack(&parsed.clusters[0]).unwrap());
        facts.vpc_cidrs = vec!["10.0.0.0/16".parse().unwrap()];
        Self { file, facts, edit_features: |_| () }
    }

    pub(in crate::deploy::up) fn with_workers() -> Self {
        Self::new().with(&json!({"node_groups": [{"name": "web", "max_size": 5}, {"name": "batch", "max_size": 5}]}))
    }

    /// Sets fields of the cluster.
    pub(in crate::deploy::up) fn with(&self, fields: &Value) -> Self {
        self.edit(|file| file["clusters"][0].as_object_mut().unwrap().extend(fields.as_object().unwrap().clone()))
    }

    fn edit(&self, edit: impl FnOnce(&mut Value)) -> Self {
        let mut edited = self.clone();
        edit(&mut edited.file);
        edited
    }

    pub(in crate::deploy::up) fn render(&self) -> (Template, BTreeMap<String, String>) {
        let file: ClusterFile = serde_json::from_value(self.file.clone()).unwrap();
        let config = file.stack(&file.clusters[0]).unwrap();
        let mut features = file.features(&file.clusters[0], &config).unwrap();
        features.uploads_settings = true;
        (self.edit_features)(&mut features);
        let template = cluster_template_with(&config, &self.facts, &features).unwrap();
        (Template::parse(&template.to_json()).unwrap(), template.settings().clone())
    }
}

fn between(old: &Fixture, new: &Fixture) -> Vec<Change> {
    let ((old, mut scripts), (new, more)) = (old.render(), new.render());
    scripts.extend(more);
    changes(&old, &new, &scripts)
}

fn lines(old: &Fixture, new: &Fixture) -> Vec<String> {
    between(old, new).iter().flat_map(Change::lines).collect()
}

#[test]
fn a_change_to_all_controllers_is_listed_once_with_its_values() {
    let old = Fixture::new().with(&json!({"rootfs_size_gb": 20}));
    assert_eq!(between(&old, &old), []);
    let new = old.with(&json!({"instance_type": "m7i.large", "rootfs_size_gb": 40, "cluster_domain": "corp.internal"}));
    let expected = [
        "~ cluster_domain: dev.thunder -> corp.internal  # needs a roll of the controllers",
        "~ instance_type: t3.large -> m7i.large  # needs a roll of the controllers",
        "~ rootfs_size_gb: 20 -> 40  # needs a roll of the controllers",
    ];
    assert_eq!(lines(&old, &new), expected);
    let expected = json!({
        "setting": "instance_type", "old": "t3.large", "new": "m7i.large", "removed": [], "added": [],
        "roll": {"controllers": true, "node_groups": []},
        "resources": ["LaunchTemplateA", "LaunchTemplateB", "LaunchTemplateC"],
    });
    assert_eq!(json!(between(&old, &new)[1]), expected);
}

#[test]
fn a_new_version_is_one_line_for_all_binaries_and_machines() {
    let new = Fixture::with_workers();
    let expected =
        "~ kubernetes_version: 1.35.4 -> 1.36.3  # needs a roll of the controllers and node groups batch, web";
    assert_eq!(lines(&new.with(&json!({"kubernetes_version": "1.35.4"})), &new), [expected]);
}

#[test]
fn component_settings_roll_only_the_machines_that_read_them() {
    let components = json!({"api_server": {"flags": {"v": 4}}, "kubelet": {"config": {"evictionHard": null}}});
    let expected = [
        "+ components.api_server.flags.v: 4  # needs a roll of the controllers",
        "+ components.kubelet.config.evictionHard: null  # needs a roll of the controllers and node groups batch, web",
    ];
    let old = Fixture::with_workers();
    assert_eq!(lines(&old, &old.with(&json!({"components": components}))), expected);
}

#[test]
fn a_reordered_list_shows_both_orders() {
    let [a, b] = ["https://first.issuer.example.com", "https://second.issuer.example.com"];
    let with = |issuers| Fixture::new().with(&json!({"service_account_issuers": issuers}));
    let expected = format!("~ service_account_issuers: [{a}, {b}] -> [{b}, {a}]  # needs a roll of the controllers");
    assert_eq!(lines(&with([a, b]), &with([b, a])), [expected]);
}

#[test]
fn opening_the_api_shows_the_rules_and_needs_no_roll() {
    let expected = [
        "~ ControllerSecurityGroup ingress:",
        "    - tcp 443 from 10.0.0.0/16 (Kubernetes API)",
        "    - tcp 7981 from 10.0.0.0/16 (e2d admin API)",
        "    + tcp 443 from 0.0.0.0/0 (Kubernetes API)",
        "    + tcp 7981 from 0.0.0.0/0 (e2d admin API)",
    ];
    assert_eq!(lines(&Fixture::new(), &Fixture::new().with(&json!({"api_access_cidrs": ["0.0.0.0/0"]}))), expected);
}

#[test]
fn a_node_group_rolls_alone_and_its_size_needs_no_roll() {
    let old = Fixture::with_workers();
    let new = old.edit(|file| {
        file["clusters"][0]["node_groups"][0] = json!({
            "name": "web", "max_size": 9, "spot": true, "instance_types": ["m7i.large", "m6i.large"],
            "labels": {"tier": "front"}, "taints": ["edge:NoSchedule"], "rootfs_size_gb": 80,
        });
    });
    let expected = [
        "~ node_groups[web].instance_types: [t3.large] -> [m7i.large, m6i.large]  # needs a roll of node group web",
        "+ node_groups[web].labels: [tier=front]  # needs a roll of node group web",
        "~ node_groups[web].max_size: 5 -> 9",
        "~ node_groups[web].rootfs_size_gb: 50 -> 80  # needs a roll of node group web",
        "~ node_groups[web].spot: false -> true  # needs a roll of node group web",
        "+ node_groups[web].taints: [edge:NoSchedule]  # needs a roll of node group web",
    ];
    assert_eq!(lines(&old, &new), expected);
}

#[test]
fn a_pause_and_a_held_version_do_not_look_like_edits_of_the_file() {
    let running = Fixture::with_workers();
    let paused = Fixture { edit_features: |features| features.is_paused = true, ..running.clone() };
    assert!(lines(&running, &paused).iter().all(|line| line.ends_with("stays at 0 until `resume`: true")));
    let held = Fixture {
        edit_features: |features| features.held_versions = [("web".into(), "3".into())].into(),
        ..running.clone()
    };
    let expected = "~ node_groups[web] launch template version: latest -> 3, until the controllers are upgraded";
    assert_eq!(lines(&running, &held), [expected]);
    assert_eq!(between(&held, &running)[0].roll.to_string(), "node group web");
}

#[test]
fn a_removed_group_and_a_new_load_balancer_are_outlined() {
    let old = Fixture::with_workers();
    let new = old.with(
        &json!({"node_groups": [{"name": "web", "max_size": 5}], "load_balancer": {"access_cidrs": ["0.0.0.0/0"]}}),
    );
    let lines = lines(&old, &new);
    for expected in [
        "- node_groups[batch].max_size: 5",
        "+ load_balancer.scheme: internet-facing",
        "    + tcp 80 from 0.0.0.0/0 (Load balancer)",
    ] {
        assert!(lines.iter().any(|line| line == expected), "{expected} is not in {lines:#?}");
    }
    assert!(lines.iter().all(|line| !line.contains("roll of") && !line.contains("downloads")), "{lines:#?}");
    let deleted =
        resources(&old.render().0, &new.render().0).into_iter().filter(|one| one.action == ChangeAction::Delete);
    assert_eq!(deleted.map(|one| one.logical_id).collect::<Vec<_>>(), ["NodeGroupBatch", "WorkerTemplateBatch"]);
}

#[test]
fn settings_are_compared_by_key_also_when_they_move_out_of_user_data() {
    let with_keys = |count: usize| {
        let keys: Vec<String> = (0..count).map(|number| format!("{KEY} l'été-{number}")).collect();
        Fixture::new().edit(|file| file["ssh_users"] = json!([{"name": "alice", "ssh_authorized_keys": keys}]))
    };
    let (small, large) = (with_keys(1), with_keys(200));
    assert_eq!([small.render().1.len(), large.render().1.len()], [0, 1]);
    let expected = [
        "~ ssh_users[alice].ssh_authorized_keys:  # needs a roll of the controllers",
        "    + ssh-ed25519 ...C9okWi0dh2l9GKJl l'été-200",
    ];
    assert_eq!(lines(&large, &with_keys(201)), expected);
    let names: Vec<String> = between(&small, &large).into_iter().map(|change| change.setting).collect();
    assert_eq!(names, ["first-boot script", "ssh_users[alice].ssh_authorized_keys"]);
    assert!(lines(&small, &large).last().unwrap().starts_with("    + 187 more"));
}

#[test]
fn secrets_and_file_contents_are_never_printed() {
    let with = |secret: &str| {
        let mut template: Value = serde_json::from_str(RELEASED).unwrap();
        let components = json!({"api_server": {
            "flags": {"v": secret.len().to_string(), "client-secret": secret, "url": format!("https://u:{secret}@h/p?s={secret}")},
            "files": {"tokens.csv": secret},
        }});
        let file = json!({"clusters": [{"components": components}]});
        let script = format!("write /etc/kubernetes/clusters.yaml $'{file}'\n");
        template["Resources"]["LaunchTemplateA"]["Properties"]["LaunchTemplateData"]["UserData"] = script.into();
        Template::parse(&template.to_string()).unwrap()
    };
    let changes = changes(&with("hunter2"), &with("hunter42"), &BTreeMap::new());
    assert!(!json!(changes).to_string().contains("hunter"));
    let expected = [
        "~ components.api_server.files.tokens.csv: (1 line, 7 bytes) -> (1 line, 8 bytes)",
        "~ components.api_server.flags.client-secret: (hidden), with different content",
        "~ components.api_server.flags.url: https://(hidden)@h/p?(hidden), with different content",
        "~ components.api_server.flags.v: 7 -> 8",
    ];
    let lines: Vec<String> = changes.iter().flat_map(Change::lines).collect();
    assert_eq!(lines, expected.map(|line| format!("{line}  # needs a roll of the controllers")));
}

#[test]
fn the_user_data_of_the_release_is_decoded() {
    let edited = (RELEASED.replace(r#"\"key_type\":\"rsa\""#, r#"\"key_type\":\"ecdsa\""#))
        .replace("[1;32m", "[1;31m")
        .replace("--secrets=ssm:/Infrastructure/", "--secrets=ssm:/")
        .replace("runc 177df879", "runc 00000000");
    let changes = changes(&Template::parse(RELEASED).unwrap(), &Template::parse(&edited).unwrap(), &BTreeMap::new());
    let names: Vec<&str> = changes.iter().map(|change| change.setting.as_str()).collect();
    assert_eq!(names, ["boot.env --secrets", "downloads.runc", "key_type", "prompt_color"]);
    assert_eq!(changes[3].lines(), ["~ prompt_color: green -> red  # needs a roll of the controllers"]);
}

#[test]
fn the_user_data_of_a_release_with_workers_is_decoded() {
    let released = include_str!("../../../../../../tests/cli/tests/netns/data/release-8f091764/template.json");
    let edited = released.replace(r#"\"key_type\":\"rsa\""#, r#"\"key_type\":\"ecdsa\""#);

    let changes = changes(&Template::parse(released).unwrap(), &Template::parse(&edited).unwrap(), &BTreeMap::new());
    let names: Vec<&str> = changes.iter().map(|change| change.setting.as_str()).collect();
    assert_eq!(names, ["key_type"]);
}

#[test]
fn settings_without_a_name_are_listed_by_resource_and_path() {
    let edited = (RELEASED.replace(r#""HttpPutResponseHopLimit": 1"#, r#""HttpPutResponseHopLimit": 2"#))
        .replace(r#""platform""#, r#""a\rb""#)
        .replace("s3:GetLifecycleConfiguration", "s3:*");
    let changes = changes(&Template::parse(RELEASED).unwrap(), &Template::parse(&edited).unwrap(), &BTreeMap::new());
    let text = changes.iter().flat_map(Change::lines).collect::<Vec<_>>().join("\n");
    for expected in [
        "~ {LaunchTemplateA,LaunchTemplateB,LaunchTemplateC}.LaunchTemplateData.MetadataOptions.HttpPutResponseHopLimit: \
         1 -> 2  # needs a roll of the controllers",
        " more}.Tags[thunder:team]: platform -> a\\rb\n",
        "~ ControllerRole.Policies[permissions].PolicyDocument.Statement:\n    - Allow s3:GetLifecycleConfiguration on ",
        "    + Allow s3:* on arn:aws:s3:::shop-prod-b5d0d-k8s-controllers-backups\n",
    ] {
        assert!(text.contains(expected), "{expected} is not in\n{text}");
    }
}

#[test]
fn no_changed_value_of_any_resource_is_hidden() {
    fn leaves(value: &Value, pointer: &str, into: &mut Vec<String>) {
        match value {
            Value::Object(object) => {
                object.iter().for_each(|(key, value)| leaves(value, &format!("{pointer}/{key}"), into));
            }
            Value::Array(list) => list.iter().take(1).for_each(|value| leaves(value, &format!("{pointer}/0"), into)),
            _ => into.push(pointer.into()),
        }
    }
    let (full, scripts) = Fixture::with_workers().with(&json!({"load_balancer": {}})).render();
    for resource in full.resources() {
        let template = |body: &Value| Template(json!({"Resources": {resource.id: body}}));
        let mut pointers = Vec::new();
        leaves(resource.properties(), "/Properties", &mut pointers);
        for pointer in pointers {
            let mut body = resource.body.clone();
            let Some(value) = body.pointer_mut(&pointer) else { continue };
            *value = "1234".into();
            let changes = changes(&template(resource.body), &template(&body), &scripts);
            let is_explained = changes.iter().any(|change| change.difference != Difference::rearranged());
            assert!(is_explained, "{}{pointer}: {changes:?}", resource.id);
        }
    }
}

#[test]
fn user_data_in_another_order_still_needs_a_roll() {
    let template = |script: &str| {
        let resource =
            json!({"Type": settings::LAUNCH_TEMPLATE, "Properties": {"LaunchTemplateData": {"UserData": script}}});
        Template(json!({"Resources": {"T": resource}}))
    };
    let changes = changes(&template("write /a $'1'\nrun"), &template("run\nwrite /a $'1'"), &BTreeMap::new());
    let expected = "~ T.Properties: (the same values) -> (in another order or form)  # needs a roll of the controllers";
    assert_eq!(changes.iter().flat_map(Change::lines).collect::<Vec<_>>(), [expected]);
}

#[test]
fn each_company_setting_is_one_change_under_its_field() {
    let policy = "arn:aws:iam::aws:policy/A";
    let web = json!({"name": "web", "max_size": 5, "ami_id": "ami-1", "sysctls": {"vm.swappiness": "1"}, "iam_policies": [policy]});
    let groups = json!([web, {"name": "batch", "max_size": 5}]);
    let old = Fixture::with_workers();
    let new = old.with(&json!({"tags": {"a.b": "1"}, "permissions_boundary": policy, "node_groups": groups}));

    for found in [between(&old, &new), between(&new, &old)] {
        let summary: Vec<String> = found.iter().map(|change| format!("{}: {}", change.setting, change.roll)).collect();
        let expected = [
            "node_groups[web].ami_id: node group web",
            "node_groups[web].iam_policies: node group web",
            "node_groups[web].sysctls: node group web",
            "permissions_boundary: ",
            "tags[a.b]: the controllers and node groups batch, web",
        ];
        assert_eq!(summary, expected);
    }
}
