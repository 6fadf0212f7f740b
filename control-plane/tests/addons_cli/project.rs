//! A directory with a cluster file and facts, in which tests run `control-plane addons`.

use e2d_testkit::binary_under_test;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::Command;
use std::rc::Rc;
use tempfile::TempDir;

/// Text that breaks naive YAML, template or shell quoting.
pub(crate) const AWKWARD: &str = "a \"b\" 'c': #d\n---\n{{ .e }} ${cluster} $(F), \\ é\n";
pub(crate) const PASSWORD: &str = "hunter2-s3cr3t!";
pub(crate) const PASSWORD_BASE64: &str = "aHVudGVyMi1zM2NyM3Qh";

/// Clones share the directory; each command writes its own configuration first.
#[derive(Clone)]
pub(crate) struct Project {
    directory: Rc<TempDir>,
    config: Value,
}

impl Project {
    /// Enables every add-on.
    pub(crate) fn new() -> Self {
        let facts: Value = serde_json::from_str(include_str!("../../../docs/reference/facts.json")).unwrap();
        let arn = |name: &str| format!("arn:aws:iam::123456789012:role/{name}");
        let config = json!({
            "facts": facts,
            "name": "tools",
            "service_cidr": "10.96.0.0/16",
            "enable_sealed_secrets": true,
            "network_policy": true,
            "load_balancer_services": true,
            "extra_namespaces": ["search"],
            "extra_secrets": [{
                "namespace": "search", "name": "login", "string_data": {"password": PASSWORD, "old": "unused"},
                "annotations": {"note": AWKWARD, "bool": "on", "octal": "0123", "indented": "  a\n\n", "empty": ""},
            }],
            "node_termination_webhook_url": format!("https://example.com/{PASSWORD}"),
            "node_termination_webhook_template": AWKWARD,
            "addons": {
                "enabled": {"datadog": true, "ebs-retain": true, "kube-dns": true, "kube-state-metrics": true, "pod-identity-webhook": true},
                "ebs_snapshots": true,
                "pod_iam_roles": {"search": [arn("services/search-*")]},
                "iam_roles": [
                    {"name": "readers", "arn": arn("readers"), "cluster_role": "view"},
                    {"name": "web", "arn": arn("teams/web"), "cluster_role": "edit", "namespaces": ["frontend"]},
                ],
            },
        });
        Self { directory: Rc::new(tempfile::tempdir().unwrap()), config }
    }

    /// Sets a dotted path of the cluster, or of the facts if it starts with `facts.`.
    pub(crate) fn with(&self, path: &str, value: impl Into<Value>) -> Self {
        let mut copy = self.clone();
        let field = path.split('.').fold(&mut copy.config, |parent, key| match key.parse::<usize>() {
            Ok(index) => &mut parent[index],
            Err(_) => &mut parent[key],
        });
        *field = value.into();
        copy
    }

    /// Disables all add-ons but one.
    pub(crate) fn only(&self, name: &str) -> Self {
        let all = addons::catalog(&addons::Settings::default()).unwrap();
        self.with("addons.enabled", all.iter().map(|addon| (addon.name, addon.name == name)).collect::<Value>())
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        fs_err::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs_err::write(self.path(name), text).unwrap();
    }

    /// A command that sees none of the developer's configuration. Arguments are split at whitespace.
    pub(crate) fn tool(&self, binary: &str, arguments: &str) -> Command {
        let mut command = Command::new(binary);
        command.args(arguments.split_whitespace()).current_dir(self.path("")).env_clear();
        command.env("HOME", self.path("")).env("KUBECONFIG", self.path("kubeconfig")).env("PATH", self.path("bin"));
        command.env("AWS_EC2_METADATA_DISABLED", "true");
        command
    }

    pub(crate) fn command(&self, arguments: &str) -> Command {
        let mut cluster = self.config.clone();
        self.write("facts.json", &cluster.as_object_mut().unwrap().remove("facts").unwrap().to_string());
        let file = json!({"sysenv": "prod", "region": "us-east-1", "public_base_domain": "example.com", "clusters": [cluster]});
        // YAML, unlike JSON, needs these escaped.
        self.write("clusters.yaml", &file.to_string().replace('\u{85}', "\\u0085").replace('\u{7f}', "\\u007f"));
        self.tool(binary_under_test("control-plane").as_str(), &format!("addons {arguments} --facts facts.json"))
    }

    /// Checks the exit code and that no secret was printed. Returns standard output and standard error.
    #[track_caller]
    pub(crate) fn run(&self, arguments: &str, exit: i32) -> [String; 2] {
        let output = self.command(arguments).output().unwrap();
        let streams = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        let text = streams.concat();
        assert_eq!(output.status.code(), Some(exit), "addons {arguments}:\n{text}");
        let leaks = text.contains(PASSWORD) || text.contains(PASSWORD_BASE64);
        assert!(!leaks || arguments.contains("--show-secrets"), "a secret was printed:\n{text}");
        streams
    }

    #[track_caller]
    pub(crate) fn check(&self, arguments: &str, exit: i32, expected: &[&str]) {
        let text = self.run(arguments, exit).concat();
        for part in expected {
            assert!(text.contains(part), "addons {arguments}: no {part:?} in:\n{text}");
        }
    }

    #[track_caller]
    pub(crate) fn render(&self, flags: &str) -> Vec<Value> {
        serde_saphyr::from_multiple(&self.run(&format!("render {flags}"), 0)[0]).unwrap()
    }
}

#[track_caller]
pub(crate) fn find<'a>(objects: &'a [Value], kind: &str, name: &str) -> &'a Value {
    objects.iter().find(|object| object["kind"] == kind && object["metadata"]["name"] == name).expect(name)
}

/// The Pod spec of a workload.
#[track_caller]
pub(crate) fn pod<'a>(objects: &'a [Value], kind: &str, name: &str) -> &'a Value {
    &find(objects, kind, name)["spec"]["template"]["spec"]
}

/// An environment variable of a Pod's first container.
pub(crate) fn variable<'a>(pod: &'a Value, name: &str) -> Option<&'a str> {
    pod["containers"][0]["env"].as_array()?.iter().find(|entry| entry["name"] == name)?["value"].as_str()
}

/// Whether a Pod's affinity keeps it off the controllers.
pub(crate) fn avoids_controllers(pod: &Value) -> bool {
    let labels = ["node-role.kubernetes.io/control-plane", "node.kubernetes.io/controller"];
    let is_worker = labels.map(|key| json!({"key": key, "operator": "DoesNotExist"}));
    let required = &pod["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
    required["nodeSelectorTerms"] == json!([{"matchExpressions": is_worker}])
}
