//! Renders the chart with Helm, without a cluster.

use anyhow::{Context, Result, ensure};
use e2d_testkit::{Parts, repository_path, run_command};
use serde_json::{Value, json};
use std::process::Command;

const CHART: &str = "deploy/helm/e2d";

/// The objects of a release.
pub(crate) struct Manifest(pub(crate) Vec<Value>);

impl Manifest {
    fn render(values: &Value) -> Result<Self> {
        Self::render_as("shop", "prod", values)
    }

    pub(crate) fn render_as(release: &str, namespace: &str, values: &Value) -> Result<Self> {
        let mut values = values.clone();
        values.as_object_mut().context("not an object")?.entry("snapshotUrl").or_insert("s3://bucket/etcd/".into());
        let file = tempfile::NamedTempFile::new()?;
        fs_err::write(file.path(), values.to_string())?;

        let mut helm = Command::new(Parts::locate()?.binary("helm")?);
        helm.args(["template", release, "--namespace", namespace, "--values"]).arg(file.path());
        let text = run_command(helm.arg(repository_path(CHART)))?;
        Ok(Self(serde_saphyr::from_multiple(&text)?))
    }

    pub(crate) fn all(&self, kind: &str) -> Vec<&Value> {
        self.0.iter().filter(|object| object["kind"] == kind).collect()
    }

    pub(crate) fn pod(&self) -> &Value {
        &self.all("StatefulSet")[0]["spec"]["template"]["spec"]
    }

    pub(crate) fn variable(&self, name: &str) -> &Value {
        let mut variables = self.pod()["containers"][0]["env"].as_array().into_iter().flatten();
        let of_pod = variables.find(|variable| variable["name"] == name).map(|variable| &variable["value"]);

        let of_config_map = self.all("ConfigMap").first().map(|settings| &settings["data"][name]);
        of_pod.or(of_config_map).unwrap_or(&Value::Null)
    }
}

#[test]
fn both_charts_have_one_version_and_image() -> Result<()> {
    for (file, field) in [("Chart.yaml", "version"), ("Chart.yaml", "appVersion"), ("values.yaml", "image")] {
        let [own, agent] = [CHART, "deploy/helm/e2d-agent"].map(|chart| read_yaml(&format!("{chart}/{file}")));

        assert_eq!(own?[field], agent?[field], "{field} in {file}");
    }
    Ok(())
}

fn read_yaml(path: &str) -> Result<Value> {
    Ok(serde_saphyr::from_str(&fs_err::read_to_string(repository_path(path))?)?)
}

#[test]
fn every_render_is_the_same_and_has_no_secret() -> Result<()> {
    let values = json!({"auth": {"secret": "root"}});

    let (first, second) = (Manifest::render(&values)?, Manifest::render(&values)?);

    assert_eq!(first.0, second.0);
    assert!(first.all("Secret").is_empty());
    Ok(())
}

#[test]
fn bad_values_fail_with_their_cause() -> Result<()> {
    for (values, expected) in [
        (json!({"snapshotUrl": ""}), "--set snapshotUrl="),
        (json!({"snapshotUrl": "bucket/etcd"}), "s3://BUCKET/PREFIX/"),
        (json!({"snapshotUrl": "file:///backups/"}), "extraVolumes"),
        (json!({"restoreFrom": "old.db"}), "restoreFrom=upload"),
        (json!({"restoreFrom": "s3://bucket/etcd"}), "own store"),
        (json!({"replicas": 2}), "replicas"),
        (json!({"replicaCount": 3}), "replicaCount `replicas`"),
        (json!({"serviceAccount": {"create": true}}), "`serviceAccountName`"),
        (json!({"storageClass": "gp3"}), "`persistence.storageClassName`"),
        (json!({"persistence": {"storageClass": "gp3"}}), "`persistence.storageClassName`"),
        (json!({"keySecret": "./backup.key"}), "keySecret is the name of a Secret"),
        (json!({"auth": {"rbac": {"create": false}}}), "auth.secret names a Secret"),
        (json!({"keySecret": "q83vEjRWeJq83vEjRWeJq80="}), "keySecret is the name of a Secret"),
        (json!({"snapshotURL": "s3://bucket/etcd/"}), "`snapshotUrl`"),
        (json!({"service": {"type": "LoadBalancer"}}), "`service.spec.type`"),
        (json!({"resources": {"limits": {"memory": "512m"}}}), "512Mi"),
        (json!({"env": {"E2D_SNAPSHOT_INTERVAL": 30}}), "env.E2D_SNAPSHOT_INTERVAL must be text"),
        (json!({"image": ""}), "image=REPOSITORY:TAG"),
        (json!({"image": {"repository": "e2d"}}), "image=REPOSITORY:TAG"),
        (json!({"env": [{"name": "A", "value": "b"}]}), "extraEnv"),
        (json!({"persistence": {"size": "8GB"}}), "20Gi"),
        (json!({"persistence": {"size": 20}}), "20Gi"),
        (json!({"networkPolicy": {"clients": ["10.0.0.0/8"]}}), "clients[0].ipBlock.cidr="),
        (json!({"fullnameOverride": "a".repeat(53)}), "at most 52"),
        (json!({"tls": {"secret": "a", "issuerRef": {"name": "b"}}}), "not both"),
        (json!({"tls": {"secret": "a", "enabled": false}}), "tls.enabled=true"),
        (json!({"metrics": {"podMonitor": true}}), "metrics.enabled=true"),
        (json!({"env": {"E2D_REQUIRED_CLUSTER_SIZE": "1"}}), "the chart decides E2D_REQUIRED_CLUSTER_SIZE"),
    ] {
        let error = Manifest::render(&values).err().with_context(|| format!("{values} is accepted"))?;

        ensure!(format!("{error:#}").contains(expected), "{values}: {error:#}");
    }
    Ok(())
}

#[test]
fn values_stay_text_for_yaml_helm_and_the_kubelet() -> Result<()> {
    let manifest = Manifest::render(&json!({"env": {"NOTE": "$(HOME) {{ .Values }} \"\nkind: Pod"}}))?;

    // The kubelet expands nothing in a ConfigMap.
    assert_eq!(manifest.variable("NOTE"), "$(HOME) {{ .Values }} \"\nkind: Pod");
    Ok(())
}

#[test]
fn a_pause_keeps_the_claim_template_and_a_resize_changes_it() -> Result<()> {
    let claims = |values| -> Result<Value> {
        Ok(Manifest::render(&values)?.all("StatefulSet")[0]["spec"]["volumeClaimTemplates"].clone())
    };
    let running = claims(json!({"replicas": 5}))?;

    assert_eq!(claims(json!({"replicas": 0, "pausedSize": 5}))?, running);
    assert_ne!(claims(json!({"replicas": 3}))?, running);
    Ok(())
}

/// Returns what Helm prints after an install with these flags.
fn notes(flags: &[&str]) -> Result<String> {
    let mut helm = Command::new(Parts::locate()?.binary("helm")?);
    helm.args(["install", "shop", "--dry-run=client", "--set=snapshotUrl=s3://bucket/etcd/"]);
    helm.args(flags).env("KUBECONFIG", "/dev/null");

    let output = run_command(helm.arg(repository_path(CHART)))?;
    let (_, notes) = output.split_once("\nNOTES:\n").context("Helm printed no notes")?;
    Ok(notes.to_owned())
}

#[test]
fn the_quota_that_the_notes_suggest_fits_the_volume() -> Result<()> {
    for size in ["1Gi", "3Gi", "4Gi", "8Gi", "15G"] {
        let size_flag = format!("--set=persistence.size={size}");

        let warned = notes(&[&size_flag])?;
        let hint = warned.lines().find_map(|line| line.split_once("lower the quota, as in: "));
        let (_, flags) = hint.with_context(|| format!("no warning for {size}"))?;

        let followed = notes(&[vec![size_flag.as_str()], flags.split(' ').collect()].concat())?;
        ensure!(!followed.contains("WARNING: persistence.size"), "{flags} does not fit {size}");
    }
    Ok(())
}

#[test]
fn the_notes_warn_only_about_values_that_are_probably_wrong() -> Result<()> {
    let global_class = "--set=global.storageClass=fast";
    let without_tls = "--set=tls.enabled=false";

    let cases: [(&[&str], Option<&str>); 11] = [
        (&[], None),
        (&["--set=image=localhost/e2d:1"], Some("no registry serves")),
        (&["--set=image=quay.io/coreos/etcd:v3.6.4"], Some("plain etcd image")),
        (&["--set=image=example.com/etcd:0.4.0-etcd-3.6.16"], None),
        (&["--set=auth.secret=Made_Up"], Some("auth.secret is not a valid name")),
        (&["--set=env.AWS_SECRET_ACCESS_KEY=abc"], Some("in plain text")),
        (&["--set=env.AWS_REGION=eu-west-1"], None),
        (&[global_class], Some("--set persistence.storageClassName=fast")),
        (&[global_class, "--set=persistence.storageClassName=fast"], None),
        (&[without_tls], Some("neither TLS nor a password")),
        (&[without_tls, "--set=auth.secret=root"], None),
    ];
    for (flags, expected) in cases {
        let notes = notes(&[&["--set=image=example.com/e2d:1"], flags].concat())?;

        let warnings: Vec<&str> = notes.lines().filter(|line| line.starts_with("WARNING")).collect();
        assert_eq!(warnings.len(), usize::from(expected.is_some()), "{flags:?}: {warnings:?}");
        assert!(expected.is_none_or(|text| warnings[0].contains(text)), "{flags:?}: {warnings:?}");
    }
    Ok(())
}

#[test]
fn the_notes_do_not_repeat_a_password_that_was_given_as_a_name() -> Result<()> {
    let notes = notes(&["--set=auth.secret=Made_Up"])?;

    assert!(!notes.contains("Made_Up"), "{notes}");
    Ok(())
}

/// With `minReadySeconds`, Kubernetes 1.37 updates all the Pods that have just become ready at once.
#[test]
fn restarts_are_spaced_out_by_a_hook() -> Result<()> {
    let manifest = Manifest::render(&json!({"dnsCacheSeconds": 45}))?;
    let command = &manifest.pod()["containers"][0]["lifecycle"]["preStop"]["exec"]["command"];
    let hook = command[2].as_str().context("the hook has no script")?;

    assert_eq!(manifest.all("StatefulSet")[0]["spec"]["minReadySeconds"], Value::Null);
    assert_eq!(seconds_slept(hook, "echo 5")?, "40");
    assert_eq!(seconds_slept(hook, "echo 45")?, "");
    assert_eq!(seconds_slept(hook, "false")?, "", "the hook waits although e2d does not answer");
    Ok(())
}

#[test]
fn a_running_resize_delays_a_restart_by_at_most_30_seconds() -> Result<()> {
    let manifest = Manifest::render(&json!({}))?;
    let command = &manifest.pod()["containers"][0]["lifecycle"]["preStop"]["exec"]["command"];
    let hook = command[2].as_str().context("the hook has no script")?;

    let slept = seconds_slept(&format!("ps() {{ echo 'e2d resize 5 --yes'; }}; {hook}"), "false")?;

    assert_eq!(slept.lines().map(str::parse::<u32>).sum::<Result<u32, _>>()?, 30);
    Ok(())
}

/// Runs the hook with a shell command in place of its request to e2d.
fn seconds_slept(hook: &str, response: &str) -> Result<String> {
    let script = format!("ps() {{ echo 'e2d run'; }}; wget() {{ {response}; }}; sleep() {{ echo \"$1\"; }}; {hook}");
    Ok(run_command(Command::new("sh").args(["-c", &script]))?.trim().to_owned())
}

#[test]
fn with_existing_secrets_nothing_has_access_to_kubernetes() -> Result<()> {
    let manifest = Manifest::render(&json!({"gossipSecret": "gossip", "tls": {"secret": "certificates"}}))?;

    for kind in ["ServiceAccount", "Role", "Job", "CronJob"] {
        assert!(manifest.all(kind).is_empty(), "there is a {kind}");
    }
    assert_eq!(manifest.pod()["automountServiceAccountToken"], false);
    Ok(())
}

#[test]
fn a_trust_bundle_replaces_the_ca_of_the_secret() -> Result<()> {
    for kind in ["configMap", "secret"] {
        let values = json!({"tls": {"secret": "own", "trustBundle": {kind: "roots", "key": "bundle.pem"}}});

        let manifest = Manifest::render(&values)?;

        let mut volumes = manifest.pod()["volumes"].as_array().into_iter().flatten();
        let tls = volumes.find(|volume| volume["name"] == "tls").context("no TLS volume")?;
        let pair = ["tls.crt", "tls.key"].map(|file| json!({"key": file, "path": file}));
        let expected = json!([
            {kind: {"name": "roots", "items": [{"key": "bundle.pem", "path": "ca.crt"}]}},
            {"secret": {"name": "own", "items": pair}},
        ]);
        assert_eq!(tls["projected"]["sources"], expected);
    }
    Ok(())
}

#[test]
fn cert_manager_issues_the_names_of_five_members() -> Result<()> {
    let tls = json!({"issuerRef": {"name": "ca"}, "extraHosts": ["10.0.0.1"]});

    let manifest = Manifest::render(&json!({"tls": tls}))?;

    let members = &manifest.all("Certificate")[0]["spec"];
    assert_eq!(members["secretName"], "shop-etcd-tls");
    assert_eq!(members["dnsNames"][4], "shop-etcd-4.shop-etcd-headless.prod.svc.cluster.local");
    assert_eq!(members["ipAddresses"], json!(["10.0.0.1"]));
    assert!(manifest.all("CronJob").is_empty());
    Ok(())
}

#[test]
fn the_alert_rules_are_those_of_the_repository() -> Result<()> {
    let manifest = Manifest::render(&json!({"metrics": {"rules": true}}))?;

    let is_same = manifest.all("PrometheusRule")[0]["spec"] == read_yaml("deploy/prometheus/e2d.rules.yml")?;
    ensure!(is_same, "copy deploy/prometheus/e2d.rules.yml to {CHART}/files");
    Ok(())
}

#[test]
fn the_examples_keep_bitnamis_user_and_scheme() -> Result<()> {
    for example in ["bitnami", "apisix", "milvus"] {
        let manifest = Manifest::render(&read_yaml(&format!("{CHART}/examples/{example}.yaml"))?)?;

        assert_eq!(manifest.pod()["securityContext"]["runAsUser"], 1001, "{example}");
        assert_eq!(manifest.variable("E2D_PEER_CERT"), &Value::Null, "{example}");
    }
    Ok(())
}

#[test]
fn a_changed_setting_reaches_outdated_pods_and_starts_a_rolling_update() -> Result<()> {
    let before = Manifest::render(&json!({}))?;
    let after = Manifest::render(&json!({"snapshotUrl": "s3://other/", "env": {"E2D_INSECURE": "true"}}))?;
    let annotations = |manifest: &Manifest| manifest.all("StatefulSet")[0]["spec"]["template"]["metadata"].clone();

    assert_eq!(after.pod(), before.pod());
    assert_eq!(after.variable("E2D_SNAPSHOT_URL"), "s3://other/");
    assert_ne!(annotations(&after), annotations(&before));
    Ok(())
}

#[test]
fn a_variable_in_env_overrides_the_charts() -> Result<()> {
    let manifest = Manifest::render(&json!({"env": {"E2D_GOSSIP_POOL": "own"}}))?;

    assert_eq!(manifest.variable("E2D_GOSSIP_POOL"), "own");
    Ok(())
}

#[test]
fn jobs_get_the_pods_metadata_and_no_ids_on_openshift() -> Result<()> {
    let manifest = Manifest::render(&json!({
        "openshift": true,
        "podLabels": {"team": "shop"},
        "podAnnotations": {"mesh": "on", "team": "shop"},
        "jobPodAnnotations": {"mesh": "off"},
    }))?;
    let job = &manifest.all("Job")[0]["spec"]["template"];

    assert_eq!(job["metadata"]["labels"]["team"], "shop");
    assert_eq!(job["metadata"]["annotations"], json!({"mesh": "off", "team": "shop"}));
    for pod in [&job["spec"], manifest.pod()] {
        assert_eq!(pod["securityContext"], json!({"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}}));
    }
    Ok(())
}

#[test]
fn two_aliases_in_a_parent_chart_need_names_of_their_own() -> Result<()> {
    let parent = tempfile::tempdir()?;
    fs_err::create_dir(parent.path().join("charts"))?;
    run_command(Command::new("cp").arg("-r").arg(repository_path(CHART)).arg(parent.path().join("charts")))?;

    let alias = |alias| json!({"name": "e2d", "version": "*", "alias": alias});
    let chart =
        json!({"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": [alias("a"), alias("b")]});
    fs_err::write(parent.path().join("Chart.yaml"), chart.to_string())?;

    let render = |names: &[&str]| {
        let mut helm = Command::new(Parts::locate()?.binary("helm")?);
        helm.args(["template", "app", "--set=a.snapshotUrl=s3://a/,b.snapshotUrl=s3://b/"]).args(names);
        run_command(helm.arg(parent.path()))
    };

    let error = render(&[]).err().context("both aliases got one name")?;
    ensure!(format!("{error:#}").contains(".fullnameOverride=app-"), "{error:#}");
    render(&["--set=b.fullnameOverride=app-b"]).map(drop)
}
