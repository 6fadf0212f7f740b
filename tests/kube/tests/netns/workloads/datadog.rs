//! Enables Datadog, requests every configured endpoint with the agent's user and credentials, and disables it again.
//!
//! A sleeping process stands in for the agent, so nothing is sent to Datadog.

use super::cluster::{Cluster, JOIN, TIMEOUT};
use anyhow::{Context, Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_kube::Machine;
use serde_json::Value;

const BOOT: &str = "control-plane boot $(sed -n s/^ARGUMENTS=//p /etc/kubernetes/boot.env)";
const CONFIGURE: &str = "systemctl stop configure-datadog.service
    timeout 50 systemctl start configure-datadog.service ||
        { journalctl --unit configure-datadog --output cat >&2; exit 1; }";
const UNIT: &str =
    "[Service]\nType=exec\nUser=dd-agent\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n";
const API_KEY: &str = "00000000000000000000000000000123";

pub(super) fn check(cluster: &Cluster) -> Result<()> {
    let machines = [(&cluster.controller, BOOT), (&cluster.worker, JOIN)];
    cluster.kubectl("--namespace kube-system create service clusterip datadog-cluster-agent --tcp 5005")?;
    for (machine, command) in machines {
        enable(machine, command)?;
        check_kubelet(machine)?;
        check_permissions(machine)?;
    }
    check_components(&cluster.controller)?;
    check_annotated_pods(cluster)?;
    check_cluster_agent(cluster)?;
    check_key_rotation(&cluster.worker)?;
    check_audit_log(cluster)?;
    for (machine, command) in machines {
        machine.shell(command, &[])?;
        let files = "find /etc/datadog-agent /etc/systemd/system/datadog-.service.d -type f";
        assert_eq!(machine.shell(files, &[])?.trim(), "");
        machine.shell("! systemctl is-active datadog-agent configure-datadog.timer", &[])?;
    }
    Ok(())
}

/// Enables Datadog. `boot` and `join` must succeed before the API key and the agent exist.
fn enable(machine: &Machine, command: &str) -> Result<()> {
    let file = fs_err::read_to_string(machine.file("/etc/kubernetes/clusters.yaml"))?
        .replace("enabled: {", "enabled: {datadog: true, ")
        .replace("  addons:", "  datadog_secrets: /root/keys\n  dd_forward_audit_logs: true\n  addons:");
    machine.write("/root/datadog.yaml", &file)?;
    machine.shell(&format!("{command} --file /root/datadog.yaml; systemctl is-active configure-datadog.timer"), &[])?;
    let error = machine.shell("! control-plane datadog 2>&1", &[])?;
    ensure!(error.contains("DatadogNotConfigured") && error.contains("DD_API_KEY does not exist"), "{error}");

    machine.write("/root/keys/DD_API_KEY", API_KEY)?;
    machine.write("/root/keys/DD_APP_KEY", "app")?;
    machine.write("/etc/systemd/system/datadog-agent.service", UNIT)?;
    machine.shell("systemd-sysusers --inline 'u dd-agent -'; systemctl daemon-reload", &[])?;
    machine.shell(CONFIGURE, &[])?;
    assert_eq!(read(machine, "datadog.yaml")?["api_key"], API_KEY);
    assert_eq!(read(machine, "datadog.yaml")?["dogstatsd_non_local_traffic"], true);
    assert_eq!(machine.shell("control-plane datadog 2>&1", &[])?.trim(), "", "a second run must change nothing");
    machine.shell(&format!("! journalctl --output cat | grep {API_KEY}"), &[]).map(drop)
}

fn check_kubelet(machine: &Machine) -> Result<()> {
    let settings = read(machine, "datadog.yaml")?;
    let options =
        [("kubelet_client_ca", "--cacert"), ("kubelet_client_crt", "--cert"), ("kubelet_client_key", "--key")];
    let token = settings["kubelet_auth_token_path"].as_str().map(|path| format!(" --oauth2-bearer $(cat {path})"));
    let curl = curl(&settings, options) + &token.unwrap_or_default();
    let (host, port) = (&settings["kubernetes_kubelet_host"], &settings["kubernetes_https_kubelet_port"]);
    let paths = "healthz,pods,metrics,metrics/cadvisor,metrics/probes,metrics/slis,stats/summary";
    let output = as_agent(machine, &format!("{curl} https://{host}:{port}/'{{{paths}}}'"))?;
    ensure!(output.contains("kubelet_running_pods"), "no kubelet metrics");
    ensure!(output.contains("ad.datadoghq.com/kube-proxy.instances"), "no autodiscovery annotations in the Pod list");
    Ok(())
}

fn check_components(machine: &Machine) -> Result<()> {
    for (check, metric) in [
        ("openmetrics", "e2d_ready 1"),
        ("etcd", "etcd_server_has_leader 1"),
        ("kube_apiserver_metrics", "apiserver_request_total"),
        ("kube_controller_manager", "node_collector_"),
        ("kube_scheduler", "scheduler_pending_pods"),
    ] {
        let instance = &read(machine, &format!("conf.d/{check}.d/control-plane.yaml"))?["instances"][0];
        let url = instance["prometheus_url"].as_str().or(instance["openmetrics_endpoint"].as_str()).context(check)?;
        let curl = curl(instance, [("ssl_ca_cert", "--cacert"), ("ssl_cert", "--cert"), ("ssl_private_key", "--key")]);
        ensure!(as_agent(machine, &format!("{curl} {url}"))?.contains(metric), "{url} lacks {metric}");
        // These checks derive further URLs from the configured one.
        if check.starts_with("kube_") {
            as_agent(machine, &format!("{curl} {url}/slis {}", url.replace("/metrics", "/healthz")))?;
        }
    }
    kubectl(machine, "get leases kube-controller-manager kube-scheduler").map(drop)
}

/// Requests the URLs in the autodiscovery annotations from each Pod's node.
fn check_annotated_pods(cluster: &Cluster) -> Result<()> {
    let pods: Value = serde_json::from_str(&cluster.kubectl("--namespace kube-system get pods --output json")?)?;
    for (container, metric) in [("kube-proxy", "kubeproxy_sync_proxy_rules"), ("coredns", "coredns_build_info")] {
        let key = format!("ad.datadoghq.com/{container}.instances");
        let mut running =
            pods["items"].as_array().into_iter().flatten().filter(|pod| pod["status"]["phase"] == "Running");
        let pod = running.find(|pod| pod["metadata"]["annotations"][&key].is_string()).context(container)?;
        let instances: Value = serde_json::from_str(pod["metadata"]["annotations"][&key].as_str().context(container)?)?;
        let host = pod["status"]["podIP"].as_str().context("no Pod address")?;
        let url = instances[0]["prometheus_url"].as_str().context("no URL")?.replace("%%host%%", host);
        let machine = if pod["spec"]["nodeName"] == "w1" { &cluster.worker } else { &cluster.controller };
        let output =
            as_agent(machine, &format!("curl --fail --silent --show-error --noproxy '*' --max-time 30 {url}"))?;
        ensure!(output.contains(metric), "{url} lacks {metric}");
    }
    Ok(())
}

fn check_permissions(machine: &Machine) -> Result<()> {
    kubectl(machine, "get node w1")?;
    for request in ["get secrets/datadog", "create pods", "get nodes --subresource proxy"] {
        assert_eq!(kubectl(machine, &format!("auth can-i {request} || true"))?.trim(), "no", "{request}");
    }
    let readable = as_agent(machine, "find /etc/kubernetes -name '*.key*' -readable || true")?;
    assert_eq!(readable.trim(), "");
    let denied = machine.shell("systemctl show --property IPAddressDeny datadog-agent", &[])?;
    ensure!(denied.contains("169.254.169.254/32"), "{denied}");
    Ok(())
}

fn check_cluster_agent(cluster: &Cluster) -> Result<()> {
    let get = |object: &str, field: &str| {
        cluster.kubectl(&format!("--namespace kube-system get {object} --template '{{{{{field}}}}}'"))
    };
    let settings = &read(&cluster.controller, "datadog.yaml")?["cluster_agent"];
    assert_eq!(settings["url"], format!("https://{}:5005", get("service/datadog-cluster-agent", ".spec.clusterIP")?));
    assert_eq!(settings["auth_token"], get("secret/datadog", ".data.token | base64decode")?);
    assert_eq!(get("secret/datadog", r#"index .data "api-key" | base64decode"#)?, API_KEY);
    assert_eq!(read(&cluster.worker, "datadog.yaml")?["cluster_agent"], Value::Null);
    Ok(())
}

fn check_key_rotation(machine: &Machine) -> Result<()> {
    let pid = || machine.shell("systemctl show --property MainPID datadog-agent", &[]);
    let before = pid()?;
    machine.write("/root/keys/DD_API_KEY", "rotated\n")?;
    machine.shell(CONFIGURE, &[])?;
    assert_eq!(read(machine, "datadog.yaml")?["api_key"], "rotated");
    assert_ne!(pid()?, before);
    Ok(())
}

/// The log stays readable after the API server has restarted and rotated it.
fn check_audit_log(cluster: &Cluster) -> Result<()> {
    let machine = &cluster.controller;
    let path = &read(machine, "conf.d/kubernetes_audit.d/control-plane.yaml")?["logs"][0]["path"];
    let read_log = || as_agent(machine, &format!("grep --quiet audit.k8s.io {path}"));
    read_log()?;
    machine.shell(&format!("truncate --size 100M {path}; systemctl kill --signal KILL kube-apiserver"), &[])?;
    wait_for(TIMEOUT, "the audit log to rotate", || {
        machine.shell("ls /var/log/kubernetes/apiserver.audit-*.log", &[])?;
        cluster.kubectl("get --raw /readyz")
    })?;
    let journal = machine.shell("journalctl --unit kube-apiserver --output cat", &[])?;
    assert!(!journal.contains("Error in audit plugin"), "the rotation dropped an audit event");
    read_log().map(drop)
}

/// Runs a shell command with the user and groups of the agent's process.
fn as_agent(machine: &Machine, command: &str) -> Result<String> {
    let script = r#"pid=$(systemctl show --value --property MainPID datadog-agent)
        groups=$(sed -n 's/^Groups:.//p' /proc/$pid/status | xargs | tr ' ' ,)
        setpriv --reuid dd-agent --regid dd-agent --groups "$groups" --reset-env sh -euc "$COMMAND""#;
    machine.shell(script, &[("COMMAND", command)]).with_context(|| format!("as dd-agent: {command}"))
}

fn read(machine: &Machine, name: &str) -> Result<Value> {
    Ok(serde_json::from_str(&as_agent(machine, &format!("grep -v '^#' /etc/datadog-agent/{name}"))?)?)
}

fn kubectl(machine: &Machine, arguments: &str) -> Result<String> {
    let kubeconfig = &read(machine, "datadog.yaml")?["kubernetes_kubeconfig_path"];
    as_agent(machine, &format!("kubectl --kubeconfig {kubeconfig} --namespace kube-system {arguments}"))
}

/// Builds a curl command with a flag for each option that is set.
fn curl(settings: &Value, options: [(&str, &str); 3]) -> String {
    let flags = options.iter().filter_map(|(option, flag)| Some(format!(" {flag} {}", settings.get(option)?)));
    format!("curl --fail --fail-early --silent --show-error --noproxy '*' --max-time 30{}", flags.collect::<String>())
}
