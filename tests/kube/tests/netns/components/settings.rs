//! The real components accept the cluster file's settings, and enforce them.

use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{LogGate, Process, repository_path, run_command, wait_for};
use e2d_tests_kube::Laptop;
use serde_json::{Value, json};
use std::process::Command;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(1);

/// Returns a script that starts a local control plane whose cluster has these fields.
fn up(mut cluster: Value, dir: &Utf8Path) -> Result<String> {
    cluster["name"] = "local".into();
    cluster["service_cidr"] = "10.96.0.0/16".into();
    fs_err::write(dir.join("clusters.yaml"), json!({"clusters": [cluster]}).to_string())?;
    Ok(format!("control-plane local up --file {dir}/clusters.yaml"))
}

#[test]
fn custom_settings_and_pod_security_take_effect() -> Result<()> {
    let (laptop, guard) = (Laptop::new("settings")?, tempfile::tempdir()?);
    let dir = <&Utf8Path>::try_from(guard.path())?;
    let script = repository_path("tests/kube/tests/netns/components/issuer.sh");
    run_command(Command::new("sh").arg(script).current_dir(dir))?;
    let disk = laptop.state_dir().disk(1);
    let scheduler = json!({
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "clientConnection": {"kubeconfig": disk.join("etc/kubernetes/kube-scheduler.yaml")},
    });
    let rate_limit = json!({
        "apiVersion": "eventratelimit.admission.k8s.io/v1alpha1",
        "kind": "Configuration",
        "limits": [{"type": "Server", "qps": 50, "burst": 100}],
    });
    let cluster = json!({
        "pod_security": "baseline",
        "pod_security_exempt_namespaces": ["agents"],
        "audit_rules": [{"level": "Metadata", "resources": [{"group": "", "resources": ["pods"]}]}],
        "oidc_providers": [{
            "issuer_url": "https://127.0.0.1:8444",
            "client_id": "kubernetes",
            "groups_claim": "groups",
            "groups_prefix": "",
            "certificate_authority": fs_err::read_to_string(dir.join("issuer.crt"))?,
        }],
        "components": {
            // The API server does not start if `EventRateLimit` has no configuration.
            "api_server": {
                "flags": {"service-node-port-range": "20000-20009", "enable-admission-plugins": ["EventRateLimit"]},
                "feature_gates": {"APIResponseCompression": false},
                "files": {"admission-EventRateLimit.yaml": rate_limit.to_string()},
            },
            "controller_manager": {"flags": {"v": 2, "controllers": ["-ttl"]}},
            "scheduler": {
                "flags": {"config": "/etc/kubernetes/files/scheduler/config.yaml"},
                "files": {"config.yaml": scheduler.to_string()},
            },
            "etcd": {"flags": {"max-txn-ops": 256}},
            "e2d": {"etcd-compaction": "off"},
        },
    });
    laptop.shell(&up(cluster, dir)?)?;

    let mut server = laptop.on_controller(1, "openssl")?;
    server.args("s_server -WWW -accept 127.0.0.1:8444 -cert issuer.crt -key issuer.key".split(' ')).current_dir(dir);
    let mut issuer = Process::spawn("issuer", &mut server, &dir.join("issuer.log"))?;
    check_pod_security(&laptop)?;
    check_oidc(&laptop, dir)?;
    issuer.kill()?;

    let port =
        laptop.kubectl(&["create", "service", "nodeport", "web", "--tcp=80", "--output=jsonpath={..nodePort}"])?;
    ensure!((20000..=20009).contains(&port.parse::<u16>()?), "{port}");
    let metrics = laptop.kubectl(&["get", "--raw=/metrics"])?;
    let gate =
        metrics.lines().find(|line| line.starts_with("kubernetes_feature_enabled{name=\"APIResponseCompression\""));
    ensure!(gate.is_some_and(|line| line.ends_with(" 0")), "{gate:?}");
    let audit = fs_err::read_to_string(disk.join("var/log/kubernetes/apiserver.audit.log"))?;
    ensure!(!audit.is_empty() && audit.lines().all(|line| line.contains(r#""resource":"pods""#)), "{audit}");

    laptop.local(&["down", "--delete"])?;
    laptop.passed(&LogGate::new())
}

/// Neither `edit` nor `admin` gives access to a host, or lets a user lower the level of their namespace.
fn check_pod_security(laptop: &Laptop) -> Result<()> {
    let run = |user: &str, namespace: &str, spec: &Value| {
        let overrides = format!("--overrides={}", json!({"spec": spec}));
        laptop.kubectl(&["run", "pod", "--image=none", "--dry-run=server", "--as", user, "-n", namespace, &overrides])
    };
    for namespace in ["team", "agents"] {
        laptop.kubectl(&["create", "namespace", namespace])?;
        // Each user is named after their role.
        for role in ["edit", "admin"] {
            laptop.kubectl(&["create", "rolebinding", role, "--clusterrole", role, "--user", role, "-n", namespace])?;
            wait_for(TIMEOUT, "an ordinary Pod to be admitted", || run(role, namespace, &json!({})))?;
        }
    }
    let container = json!({"name": "pod", "image": "none", "securityContext": {"privileged": true}});
    for (violation, spec) in [
        ("hostPath", json!({"volumes": [{"name": "data", "hostPath": {"path": "/srv"}}]})),
        ("hostNetwork", json!({"hostNetwork": true})),
        ("privileged", json!({"containers": [container]})),
    ] {
        for user in ["edit", "admin"] {
            let error = format!("{:#}", run(user, "team", &spec).err().context(violation)?);
            let (_, reason) = error.split_once("violates PodSecurity").with_context(|| error.clone())?;
            ensure!(reason.contains(violation), "{error}");
        }
        run("edit", "agents", &spec)?;
    }
    for user in ["edit", "admin"] {
        let label = "pod-security.kubernetes.io/enforce=privileged";
        let error = laptop.kubectl(&["label", "namespace/team", label, "--as", user]).err().context(user)?;
        ensure!(format!("{error:#}").contains("Forbidden"), "{error:#}");
    }
    Ok(())
}

fn check_oidc(laptop: &Laptop, dir: &Utf8Path) -> Result<()> {
    let review = |token: &str| -> Result<Value> {
        let spec = json!({"token": fs_err::read_to_string(dir.join(token))?});
        let review = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": spec});
        let file = dir.join("review.json");
        fs_err::write(&file, review.to_string())?;
        let reply = laptop.kubectl(&["create", "--filename", file.as_str(), "--output=json"])?;
        Ok(serde_json::from_str::<Value>(&reply)?["status"].take())
    };
    // The API server retries the provider's discovery every 10 s.
    wait_for(TIMEOUT, "the provider's token to be accepted", || {
        let status = review("alice.jwt")?;
        ensure!(status["user"]["username"] == "oidc:alice" && status["user"]["groups"][0] == "developers", "{status}");
        Ok(())
    })?;
    let status = review("reserved.jwt")?;
    ensure!(status["error"].as_str().is_some_and(|error| error.contains("must not start with system:")), "{status}");
    Ok(())
}

#[test]
fn a_bad_setting_fails_with_the_components_own_error() -> Result<()> {
    let (laptop, guard) = (Laptop::new("bad-settings")?, tempfile::tempdir()?);
    for (components, expected) in [
        (json!({"api_server": {"flags": {"max-requests": 800}}}), "unknown flag: --max-requests"),
        (json!({"e2d": {"snapshot-interval": "often"}}), "often"),
    ] {
        let up = up(json!({"components": components}), guard.path().try_into()?)?;
        let [_, errors] = laptop.shell(&format!("if {up}; then exit 1; fi; control-plane local down --delete"))?;
        let error = errors.split_once("error: ComponentCrashLooping: ").map(|(_, error)| error);
        ensure!(error.is_some_and(|error| error.contains(expected)), "{errors}");
    }
    laptop.passed(&LogGate::new())
}
