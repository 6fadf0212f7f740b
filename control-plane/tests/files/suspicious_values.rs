//! Warnings about values that are accepted but are probably mistakes.

use crate::workspace::Workspace;

const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";
const HEADER: &str = "sysenv: prod\nregion: us-east-1\npublic_base_domain: internal\n";

const LARGE_VOLUME: &str = "  rootfs_size_gb: 40\n";

fn file(environment: &str, cluster: &str) -> String {
    format!("{HEADER}{environment}\nclusters:\n- service_cidr: 10.96.0.0/16\n{LARGE_VOLUME}  {cluster}\n")
}

fn ssh(key: &str) -> String {
    file(&format!("ssh_users: [{{name: me, ssh_authorized_keys: [{key:?}]}}]"), "")
}

fn secret(fields: &str) -> String {
    file("", &format!("extra_secrets: [{{name: a, namespace: default, string_data: {{k: ' # x '}}, {fields}}}]"))
}

fn chart(name: &str, values: &str) -> String {
    let fields = "namespace: web, repo: 'https://example.com', version: 1.2.3";
    file("", &format!("extra_helm_charts: [{{chart: {name}, {fields}, values: {values}}}]"))
}

fn patch(pod: &str) -> String {
    let patch = format!("{{object: Deployment kube-system/coredns, merge: {{spec: {{template: {pod}}}}}}}");
    file("", &format!("addons: {{patches: [{patch}]}}"))
}

#[test]
fn each_mistake_is_named_and_fails_only_a_strict_check() {
    let workspace = Workspace::new();
    for (text, expected) in [
        (ssh("not a key"), "ssh_users[0].ssh_authorized_keys[0] is not an OpenSSH public key"),
        (ssh("~/.ssh/hunter2.pub"), "is not an OpenSSH public key"),
        (ssh(&KEY[..KEY.len() - 4]), "truncated or damaged"),
        (ssh(&KEY.replace("ssh-ed25519", "ssh-rsa")), "truncated or damaged"),
        (ssh(&KEY.replace("SdG6", "\nSdG6")), "truncated or damaged"),
        (file("ssh_users: [{name: me}]", ""), "ssh_users[0] has no `ssh_authorized_keys`"),
        (secret("labels: {'a b': c}"), "extra_secrets[0].labels.a b has an invalid key"),
        (secret("labels: {a: 'hunter2 b'}"), "extra_secrets[0].labels.a has an invalid label value"),
        (secret("annotations: {'a/b/c': d}"), "annotations.a/b/c has an invalid key"),
        (patch("{metadata: {labels: {version: 1}}}"), "metadata.labels.version has a value that is not text"),
        (patch("{spec: {nodeSelector: {'a=b': c}}}"), "nodeSelector.a=b has an invalid key"),
        (patch("{spec: {tolerations: [{key: a, effect: noschedule}]}}"), "tolerations[0] has an effect other than"),
        (patch("{spec: {tolerations: [{key: 'a=b:NoSchedule'}]}}"), "tolerations[0] has an invalid key"),
        (file("team: 'platform '", ""), "team starts or ends with whitespace"),
        (file("ami_name_prefix: 'golden # ours'", ""), "ami_name_prefix contains a comment"),
        (file("ami_owner: 1234-5678-9012", ""), "ami_owner is neither"),
        (file("pod_subnet_ids: ['subnet-1,subnet-2']", ""), "pod_subnet_ids[0] is not one ID"),
        (file("", "node_termination_webhook_url: ${hunter2}"), "node_termination_webhook_url contains an unexpanded"),
        (file("", "node_termination_webhook_url: example.com/hunter2"), "is not an http or https URL"),
        (file("", "addons: {pod_iam_roles: {web: ['a/* b/*']}}"), "pod_iam_roles.web needs one ARN or glob"),
        (file("", "network_policy: true\n  addons: {enabled: {kube-network-policies: false}}"), "enforces nothing"),
        (file("", "network_policy: true\n  addons: {enabled: {aws-vpc-cni: false}}"), "without the VPC CNI"),
        (file("", "addons: {enabled: {kube-dns: true, coredns: false}}"), "kube-dns creates a Service"),
        (secret("labels: {}").replace(" # x ", "${hunter2}"), "string_data.k contains an unexpanded"),
        (file("key_pair: hunter2.pem", ""), "key_pair looks like a file or a key"),
        (file("key_pair: ssh-ed25519 AAAAhunter2", ""), "key_pair looks like a file or a key"),
        (chart("bitnami/redis", "{}"), "write `chart: redis`"),
        (file("backups_bucket: s3://state/prod", ""), "write `backups_bucket: state`"),
        (file("sso_admin_role_arn: arn:aws:sts::123456789012:assumed-role/Admin/me", ""), "--role-name Admin "),
        (file("", "instance_type: large"), "prod: `up` would fail: instance_type"),
        (file("", "extra_namespaces: ['a b']"), "prod: the add-ons would fail"),
    ] {
        let run = workspace.write("clusters.yaml", text).run("config check", 0);
        assert_eq!(run.stdout, "prod: valid, with 1 warning\n", "{run:#?}");
        assert!(run.stderr.contains(expected) && !run.stderr.contains("hunter2"), "{expected:?}: {run:#?}");
        assert!(workspace.run("config check --strict", 78).stderr.contains("error: SuspiciousValue: "));
    }
}

#[test]
fn legitimate_values_cause_no_warning() {
    let workspace = Workspace::new();
    for text in [
        ssh(&format!("# laptop\nfrom=\"10.0.0.0/8\",command=\"echo a b\" {KEY} me # work\n")),
        secret("labels: {app.kubernetes.io/name: '', b: A_1.x}, annotations: {Example.com/note: '\"a b\" # c'}"),
        patch("{metadata: {labels: {old: null}}, spec: {tolerations: [{operator: Exists}, {key: a/b, value: c}]}}"),
        chart("web", "{script: 'echo ${HOME} # a', token: '${TOKEN}'}"),
        secret("labels: {}").replace(" # x ", "echo ${HOME}"),
        file("key_pair: ada.laptop", ""),
        file("team: Data Platform\nami_owner: 012345678901", "node_termination_webhook_url: ''"),
    ] {
        assert_eq!(workspace.write("clusters.yaml", text).run("config check --strict", 0).stderr, "");
    }
}

#[test]
fn a_deployed_mistake_neither_changes_the_template_nor_stops_a_command() {
    let workspace = Workspace::new();
    let run = workspace.write("clusters.yaml", ssh("not a key")).run("template --placeholders", 0);
    assert!(
        run.stdout.contains("add_user me $'not a key'") && run.stderr.contains("SuspiciousValue"),
        "{}",
        run.stderr
    );
    for command in ["status", "roll --yes", "down --yes"] {
        // Each gets as far as AWS.
        let stderr = workspace.run(command, 78).stderr;
        assert!(stderr.contains("SuspiciousValue") && stderr.contains("error: AwsCredentialsMissing"), "{stderr}");
    }
}

#[test]
fn a_mistyped_secret_store_is_reported() {
    let workspace = Workspace::new();
    workspace.write("clusters.yaml", file("", "key_type: ecdsa"));
    for (store, expected) in [("SSM:/prod", "is used as a local directory"), ("keys ", "ends with whitespace")] {
        let stderr = workspace.run(&format!("secrets '{store}'"), 0).stderr;
        assert_eq!(stderr.matches(expected).count(), 1, "{stderr}");
        assert!(workspace.path(store).join("pki/ca.crt").exists());
    }
}

#[test]
fn a_strict_check_finds_what_would_fail_later() {
    let component = |settings: &str| file("", &format!("components: {{{settings}}}"));
    let audit = |fields: &str| file("", &format!("audit_rules: [{{level: None, {fields}}}]"));
    let without = |line: &str, environment: &str| file(environment, "name: prod").replace(line, "");
    let scheduler = "scheduler: {flags: {config: /etc/kubernetes/files/scheduler/a}, files: {a: 'profiles: []'}}";

    let workspace = Workspace::new();
    for (text, expected) in [
        (component("kubelet: {config: {podPidsLimit: '8192'}}"), "components.kubelet.config.podPidsLimit"),
        (component("e2d: {etcd-quota-bytes: 8Gi}"), "etcd-quota-bytes"),
        (component("e2d: {etcd-heartbeat-ms: 500}"), "etcd-election-ms"),
        (component(scheduler), "clientConnection.kubeconfig"),
        (audit("omitStages: [Received]"), "audit_rules[0].omitStages"),
        (audit("nonResourceURLs: [healthz]"), "audit_rules[0].nonResourceURLs"),
        (audit("resources: [{group: apps/v1}]"), "audit_rules[0].resources[0].group"),
        (without("sysenv: prod", ""), "`sysenv`"),
        (without("sysenv: prod", "vpc_id: default"), "`sysenv` is required"),
        (without("region: us-east-1", "vpc_id: default"), "`region` is required"),
        (without(HEADER, "") + "  api_port: 2379\n", "api_port 2379"),
    ] {
        let stderr = workspace.write("clusters.yaml", text).run("config check --strict", 78).stderr;
        assert!(stderr.contains(expected) && stderr.contains("has 1 warning"), "{expected}: {stderr}");
    }
}

#[test]
fn e2d_settings_may_rely_on_the_stores_that_up_adds() {
    let settings = "etcd-quota-bytes: 8GiB, etcd-defrag: off, snapshot-replica-keep: 48h, restore-revision: 7";
    let cluster = format!("backup_replica: {{region: eu-west-1}}\n  components: {{e2d: {{{settings}}}}}");
    assert_eq!(Workspace::new().write("clusters.yaml", file("", &cluster)).run("config check --strict", 0).stderr, "");
}

#[test]
fn a_volume_that_is_too_small_for_the_quota_is_named_but_passes_a_strict_check() {
    let workspace = Workspace::new();
    let check = |fields: &str| {
        let text = file("", fields).replace(LARGE_VOLUME, "");
        workspace.write("clusters.yaml", text).run("config check --strict", 0).stderr
    };

    let by_default = check("name: prod");
    assert!(by_default.contains("VolumeTooSmall") && by_default.contains("is 20, but"), "{by_default}");
    assert!(check("rootfs_size_gb: 25").contains("need 26;"));
    assert_eq!(check("rootfs_size_gb: 26"), "");
    assert_eq!(check("components: {e2d: {etcd-quota-bytes: 4GiB}}"), "");
}
