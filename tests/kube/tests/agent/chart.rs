//! Renders the chart with Helm, without a cluster.

use anyhow::{Context, Result, ensure};
use e2d_testkit::{Parts, repository_path, run_command};
use serde_json::{Value, json};
use std::process::Command;

const STORE: &str = "--set=snapshotUrl=s3://bucket/prod/";
const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";

fn helm(arguments: &[&str]) -> Result<String> {
    let mut helm = Command::new(Parts::locate()?.binary("helm")?);
    run_command(helm.args(arguments).arg(repository_path("deploy/helm/e2d-agent")))
}

fn render(values: &Value) -> Result<String> {
    let file = tempfile::NamedTempFile::new()?;
    fs_err::write(file.path(), values.to_string())?;
    helm(&["template", STORE, &format!("--values={}", file.path().display())])
}

/// Renders as `helm upgrade --reuse-values` does, which replaces the chart's defaults with the installed release's.
fn render_with_released_defaults(values: &Value) -> Result<String> {
    let scratch = tempfile::tempdir()?;
    let chart = scratch.path().join("chart");
    run_command(Command::new("cp").arg("--recursive").arg(repository_path("deploy/helm/e2d-agent")).arg(&chart))?;
    fs_err::write(chart.join("values.yaml"), include_str!("values-0.3.0.yaml"))?;

    let file = scratch.path().join("given.yaml");
    fs_err::write(&file, values.to_string())?;
    run_command(
        Command::new(Parts::locate()?.binary("helm")?).args(["template", STORE, "--values"]).arg(file).arg(chart),
    )
}

/// Returns the last field of this name, which the template writes as one line of JSON, or null if there is none.
fn field(manifest: &str, name: &str) -> Result<Value> {
    let prefix = format!("{name}: ");
    let text = manifest.lines().rev().find_map(|line| line.trim_start().strip_prefix(&prefix)).unwrap_or("null");
    serde_json::from_str(text).with_context(|| format!("{name} is not JSON: {text}"))
}

fn exists(label: &str) -> Value {
    json!({"key": label, "operator": "Exists"})
}

fn node_affinity(terms: &Value) -> Value {
    json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}})
}

#[test]
fn chart_and_default_image_have_the_versions_of_this_release() -> Result<()> {
    let version = env!("CARGO_PKG_VERSION");
    let modules = include_str!("../../../parts/etcd-3.6/go.mod");
    let (_, rest) = modules.split_once("go.etcd.io/etcd/server/v3 v").context("go.mod does not pin etcd")?;
    let etcd = rest.split_whitespace().next().context("etcd has no version")?;

    let chart = helm(&["show", "all"])?;

    for expected in [
        format!("version: {version}"),
        format!("appVersion: {version}"),
        format!("image: localhost/e2d:{version}-etcd-{etcd}"),
    ] {
        ensure!(chart.lines().any(|line| line == expected), "deploy/helm/e2d-agent lacks `{expected}`");
    }
    Ok(())
}

#[test]
fn values_stay_text_for_yaml_helm_and_the_kubelet() -> Result<()> {
    let manifest = helm(&["template", STORE, r#"--set-json=env.NOTE="$(HOME) {{ .Values }} \"\nkind: Pod""#])?;

    ensure!(manifest.contains(r#"value: "$$(HOME) {{ .Values }} \"\nkind: Pod""#), "{manifest}");
    Ok(())
}

#[test]
fn annotations_and_names_stay_text() -> Result<()> {
    let annotations = json!({"note": "{{ .Values }} \"\nkind: Pod", "scrape": "true"});

    let manifest =
        render(&json!({"podAnnotations": annotations, "serviceAccountName": "123", "etcd": {"tlsSecret": "no"}}))?;

    assert_eq!(field(&manifest, "annotations")?, annotations);
    assert_eq!(field(&manifest, "serviceAccountName")?, "123");
    assert_eq!(field(&manifest, "secretName")?, "no");
    Ok(())
}

#[test]
fn pod_labels_cannot_change_the_selector() -> Result<()> {
    let manifest = render(&json!({"podLabels": {"team": "sre", "app.kubernetes.io/name": "other"}}))?;

    let labels = field(&manifest, "labels")?;
    assert_eq!(labels["team"], "sre");
    assert_eq!(labels["app.kubernetes.io/name"], "e2d-agent");
    Ok(())
}

#[test]
fn each_distribution_gets_its_nodes_user_and_certificates() -> Result<()> {
    let etcd_nodes = json!({"node-role.kubernetes.io/etcd": "true"});
    let cases = [
        ("k3s", &etcd_nodes, 0, "/var/lib/rancher/k3s/server/tls/etcd/client.key"),
        ("rke2", &etcd_nodes, 0, "/var/lib/rancher/rke2/server/tls/etcd/client.key"),
        ("rke2-cis", &etcd_nodes, 65532, "/etc/etcd-tls/tls.key"),
        ("talos", &Value::Null, 65532, "/etc/etcd-tls/tls.key"),
    ];
    let directory = repository_path("deploy/helm/values");
    assert_eq!(fs_err::read_dir(&directory)?.count(), cases.len(), "a values file has no case");

    for (name, selector, user, key) in cases {
        let manifest = helm(&["template", STORE, &format!("--values={directory}/{name}.yaml")])?;

        assert_eq!(&field(&manifest, "nodeSelector")?, selector, "{name}");
        assert_eq!(field(&manifest, "affinity")?.is_null(), !selector.is_null(), "{name}");
        assert_eq!(field(&manifest, "securityContext")?["runAsUser"], user, "{name}");
        assert_eq!(manifest.contains("hostPath"), user == 0, "{manifest}");
        ensure!(manifest.contains(&format!("value: \"{key}\"")), "{manifest}");
    }
    Ok(())
}

#[test]
fn node_selectors_of_the_released_chart_keep_their_meaning() -> Result<()> {
    let control_plane = node_affinity(&json!([{"matchExpressions": [exists(CONTROL_PLANE)]}]));
    let cases = [
        (json!({}), Value::Null, &control_plane),
        (json!({"zone": "a"}), json!({"zone": "a"}), &control_plane),
        (json!({CONTROL_PLANE: null, "zone": "a"}), json!({"zone": "a"}), &Value::Null),
        (json!({CONTROL_PLANE: "true"}), json!({CONTROL_PLANE: "true"}), &Value::Null),
        (Value::Null, Value::Null, &Value::Null),
    ];

    for (given, selector, affinity) in cases {
        let values = json!({"nodeSelector": given});
        for manifest in [render(&values)?, render_with_released_defaults(&values)?] {
            assert_eq!(field(&manifest, "nodeSelector")?, selector, "{values}");
            assert_eq!(&field(&manifest, "affinity")?, affinity, "{values}");
        }
    }
    Ok(())
}

#[test]
fn each_term_of_an_affinity_also_requires_the_control_plane_label() -> Result<()> {
    let given = json!([{"matchExpressions": [exists("a")]}, {"matchExpressions": [exists("b")]}]);

    let manifest = render(&json!({"affinity": node_affinity(&given)}))?;

    let expected = json!([
        {"matchExpressions": [exists("a"), exists(CONTROL_PLANE)]},
        {"matchExpressions": [exists("b"), exists(CONTROL_PLANE)]},
    ]);
    assert_eq!(field(&manifest, "affinity")?, node_affinity(&expected));
    Ok(())
}

#[test]
fn reused_values_render_the_same_as_the_new_defaults() -> Result<()> {
    // The default image changes with each release.
    let root = json!({"image": "e2d", "keySecret": "key", "metricsPort": 9000});
    let non_root = json!({"image": "e2d", "etcd": {"tlsSecret": "tls"}, "podSecurityContext": {"runAsNonRoot": true}});
    let undo = json!({"image": "e2d", "undo": {"enabled": true, "image": "control-plane"}});

    for values in [root, non_root, undo] {
        assert_eq!(render_with_released_defaults(&values)?, render(&values)?);
    }
    Ok(())
}

#[test]
fn the_default_is_root_without_privileges_and_with_data_on_the_node() -> Result<()> {
    let manifest = render(&json!({}))?;

    let expected = json!({
        "runAsUser": 0,
        "runAsGroup": 0,
        "allowPrivilegeEscalation": false,
        "capabilities": {"drop": ["ALL"]},
        "readOnlyRootFilesystem": true,
        "seccompProfile": {"type": "RuntimeDefault"},
    });
    assert_eq!(field(&manifest, "securityContext")?, expected);
    ensure!(manifest.contains(r#"{path: "/var/lib/e2d-agent", type: DirectoryOrCreate}"#), "{manifest}");
    Ok(())
}

#[test]
fn a_user_in_either_security_context_can_read_secrets_and_write_data() -> Result<()> {
    for context in ["podSecurityContext", "securityContext"] {
        let manifest = render(&json!({context: {"runAsUser": 1000}, "keySecret": "key"}))?;

        assert_eq!(field(&manifest, "securityContext")?["runAsUser"], 1000, "{context}");
        for expected in [r#""fsGroup":1000"#, "defaultMode: 288", "emptyDir: {}", r#""/var/lib/e2d-agent/data""#] {
            ensure!(manifest.contains(expected), "{expected} is missing from {manifest}");
        }
    }
    Ok(())
}

#[test]
fn a_host_path_of_another_user_must_exist() -> Result<()> {
    let manifest = render(&json!({"podSecurityContext": {"runAsNonRoot": true}, "dataVolume": "hostPath"}))?;

    ensure!(manifest.contains(r#"{path: "/var/lib/e2d-agent", type: Directory}"#), "{manifest}");
    Ok(())
}

#[test]
fn only_undo_gives_the_pod_access_to_the_api() -> Result<()> {
    let default = render(&json!({}))?;
    let with_undo = render(&json!({"undo": {"enabled": true, "encryptionConfig": "/etc/keys.yaml"}}))?;

    for text in ["name: cluster-admin", "serviceAccountToken", r#"{path: "/etc/keys.yaml", type: File}"#] {
        ensure!(!default.contains(text), "{default}");
        ensure!(with_undo.contains(text), "{text} is missing from {with_undo}");
    }
    Ok(())
}

#[test]
fn undo_takes_its_image_from_the_agents_registry_and_version() -> Result<()> {
    let manifest = render(&json!({"image": "example.com:5000/org/e2d:1.2.3-etcd-3.5.35", "undo": {"enabled": true}}))?;

    assert_eq!(field(&manifest, "image")?, "example.com:5000/org/control-plane:1.2.3");
    Ok(())
}

#[test]
fn two_aliases_in_a_parent_chart_need_names_of_their_own() -> Result<()> {
    let parent = tempfile::tempdir()?;
    let charts = parent.path().join("charts");
    fs_err::create_dir(&charts)?;
    run_command(Command::new("cp").arg("--recursive").arg(repository_path("deploy/helm/e2d-agent")).arg(charts))?;

    let aliases = ["a", "b"].map(|alias| json!({"name": "e2d-agent", "version": "*", "alias": alias}));
    let chart = json!({"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": aliases});
    fs_err::write(parent.path().join("Chart.yaml"), chart.to_string())?;

    let render = |names: &[&str]| {
        let mut helm = Command::new(Parts::locate()?.binary("helm")?);
        helm.args(["template", "app", "--set=a.snapshotUrl=s3://a/,b.snapshotUrl=s3://b/"]).args(names);
        run_command(helm.arg(parent.path()))
    };

    let error = render(&[]).err().context("both aliases got one name")?;
    ensure!(format!("{error:#}").contains("its own fullnameOverride"), "{error:#}");

    let manifest = render(&["--set=b.fullnameOverride=events"])?;
    ensure!(manifest.contains(r#"name: "app""#), "{manifest}");
    ensure!(manifest.contains(r#"name: "events""#), "{manifest}");
    Ok(())
}

/// Released charts render all of these values, which can be right, so none is an error.
#[test]
fn the_notes_warn_only_about_values_that_are_probably_wrong() -> Result<()> {
    let file_store = "--set=snapshotUrl=file:///mnt/backups/";
    let mount = r#"--set-json=extraVolumeMounts=[{"name": "backups", "mountPath": "/mnt"}]"#;
    let service = "--set=etcd.endpoints=http://etcd:2379";
    let cluster_dns = "--set=dnsPolicy=ClusterFirstWithHostNet";
    let workers = r#"--set-json=nodeSelector={"node-role.kubernetes.io/control-plane": null, "e2d-agent": "true"}"#;

    let cases: [(&[&str], Option<&str>); 15] = [
        (&[], None),
        (&[file_store], Some("on none of the Pods' volumes")),
        (&[file_store, mount], None),
        (&["--set=snapshotUrl=file:///var/lib/e2d-agent/backups/"], Some("on each node's own disk")),
        (&["--set=image=localhost/e2d:1"], Some("no registry serves")),
        (&["--set=image=quay.io/coreos/etcd:v3.6.4"], Some("plain etcd image")),
        (&["--set=image=example.com/etcd:0.4.0-etcd-3.6.16"], None),
        (&["--set=keySecret=Made_Up"], Some("keySecret is not a valid name")),
        (&["--set=env.AWS_SECRET_ACCESS_KEY=abc"], Some("in plain text")),
        (&["--set=env.AWS_REGION=eu-west-1"], None),
        (&[service, workers], Some("dnsPolicy=ClusterFirstWithHostNet")),
        (&["--set=etcd.endpoints=https://etcd.shop.svc.cluster.local:2379", workers], Some("dnsPolicy=")),
        (&[service, cluster_dns], Some("only on control plane nodes")),
        (&[service, cluster_dns, workers], None),
        (&["--set=etcd.endpoints={https://localhost:2379,https://etcd.example.com:2379}"], None),
    ];
    for (values, expected) in cases {
        let install = ["install", "agent", "--dry-run=client", STORE, "--set=image=example.com/e2d:1"];
        let notes = helm(&[&install[..], values].concat())?;

        let warnings: Vec<&str> = notes.lines().filter(|line| line.starts_with("WARNING")).collect();
        assert_eq!(warnings.len(), usize::from(expected.is_some()), "{values:?}: {warnings:?}");
        assert!(expected.is_none_or(|text| warnings[0].contains(text)), "{values:?}: {warnings:?}");
    }
    Ok(())
}

#[test]
fn only_an_etcd_without_tls_needs_no_files_of_the_node() -> Result<()> {
    for (endpoints, variable, needs_files) in [
        (json!(["http://a:2379", "http://b:2379"]), "http://a:2379,http://b:2379", false),
        (json!("http://a:2379,https://b:2379"), "http://a:2379,https://b:2379", true),
        (json!("a:2379"), "a:2379", true),
    ] {
        let manifest = render(&json!({"etcd": {"endpoints": endpoints}}))?;

        assert!(manifest.contains(&format!("value: \"{variable}\"")), "{manifest}");
        assert_eq!(manifest.contains("/etc/kubernetes/pki"), needs_files, "{manifest}");
    }
    Ok(())
}

#[test]
fn a_placeholder_for_a_post_renderer_may_name_a_secret() -> Result<()> {
    for placeholder in ["${KEY_SECRET}", "KEY_SECRET_PLACEHOLDER"] {
        let manifest = render(&json!({"keySecret": placeholder}))?;

        assert!(manifest.contains(&format!("secretName: \"{placeholder}\"")), "{manifest}");
    }
    Ok(())
}

#[test]
fn a_key_in_place_of_its_secrets_name_is_refused_and_not_printed() {
    let error = format!("{:#}", render(&json!({"keySecret": "hunter2+RWeJq83vEjRWeJq80="})).unwrap_err());

    assert!(error.contains("keySecret is the name of a Secret"), "{error}");
    assert!(!error.contains("hunter2"), "{error}");
}

#[test]
fn missing_misspelt_and_mistyped_values_are_refused_by_name() -> Result<()> {
    let cases: [(&[&str], &str); 13] = [
        (&["template"], "snapshotUrl"),
        (&["template", "--set=snapshotUrl=bucket"], "snapshotUrl must be"),
        (&["template", STORE, "--set=allowWrite=true"], "allowWrite"),
        (&["template", STORE, "--set=env.E2D_ACCEPT_CLUSTER_ID=1234"], "env.E2D_ACCEPT_CLUSTER_ID must be text"),
        (&["template", "--set=snapshotURL=s3://bucket/etcd/"], "`snapshotUrl`"),
        (&["template", STORE, "--set=image="], "image=REPOSITORY:TAG"),
        (&["template", STORE, "--set=resources.limits.memory=512m"], "512Mi"),
        (&["template", STORE, "--set=undo.encryptionConfig=./keys.yaml"], "set undo.encryptionSecret"),
        (&["template", STORE, "--set=etcd.cacert=ca.crt"], "set etcd.tlsSecret"),
        (&["template", STORE, "--set=dataVolume=disk"], "dataVolume"),
        (&["template", STORE, "--set=updateStrategy.rollingUpdate.maxSurge=1"], "maxSurge"),
        (&["template", STORE, "--set=undo.enabled=true,image=mirror/agent"], "undo.image"),
        (&["template", STORE, "--set=undo.enabled=true,undo.encryptionConfig=/a,undo.encryptionSecret=b"], "not both"),
    ];

    for (arguments, name) in cases {
        let error = helm(arguments).err().with_context(|| format!("Helm accepted {arguments:?}"))?.to_string();
        // The text before Helm's message repeats the arguments.
        ensure!(error.split_once("Error: ").is_some_and(|(_, message)| message.contains(name)), "{error}");
    }
    Ok(())
}
