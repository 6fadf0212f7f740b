//! The logs of daemons and commands.

use crate::workspace::Workspace;
use e2d_testkit::{Proxy, ProxyAction, binary_under_test};
use serde_json::{Value, json};
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

/// Logs a warning of the `e2d-aws-http` crate, then exits because there is no kubeconfig.
const NODE_CONTROLLER: &str = "AWS_MAX_ATTEMPTS=many control-plane node-controller --kubeconfig missing --node c1 \
    --controllers 10.0.0.1 --service-cidr 10.96.0.0/16 --region us-west-2 --instance-id i-0000000a";

#[test]
fn a_daemon_logs_library_warnings_in_the_configured_format_and_level() {
    let log = |variables: &str| Workspace::new().shell(&format!("{variables} {NODE_CONTROLLER}")).stderr;
    let text = log("");
    assert!(text.contains(" WARN ") && text.contains("reason=AwsSettingInvalid") && text.contains(" INFO "), "{text}");

    let text = log("CONTROL_PLANE_LOG_FORMAT=json CONTROL_PLANE_LOG_LEVEL=warn");
    let lines: Vec<Value> = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    assert!(lines.iter().any(|line| line["reason"] == "AwsSettingInvalid"), "{text}");
    assert!(lines.iter().all(|line| line["level"] == "WARN"), "{text}");

    let text = log("CONTROL_PLANE_LOG_LEVEL=trace");
    assert!(text.contains("SuspiciousValue") && text.contains(" INFO ") && !text.contains("TRACE"), "{text}");
}

/// kube's own warning about a response that it cannot parse quotes the whole body.
#[test]
fn api_responses_and_tokens_are_not_logged() {
    let server = Proxy::mock().unwrap();
    server.set_handler(|_| ProxyAction::Respond(200, &[], "hunter2"));
    let kubeconfig = json!({
        "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "clusters": [{"name": "test", "cluster": {"server": server.endpoint()}}],
        "users": [{"name": "test", "user": {"token": "hunter2"}}],
    });
    let workspace = Workspace::new();
    workspace.write("kubeconfig", kubeconfig.to_string());
    let mut command = Command::new(binary_under_test("control-plane"));
    command.args("dns --listen 127.0.0.1:0 --domain a.test --kubeconfig".split(' ')).arg(workspace.path("kubeconfig"));
    let mut dns = command.env_clear().env("CONTROL_PLANE_LOG_LEVEL", "debug").stderr(Stdio::piped()).spawn().unwrap();
    let (mut stderr, mut log) = (BufReader::new(dns.stderr.take().unwrap()), String::new());
    while !log.contains("NodeWatchFailed") && stderr.read_line(&mut log).is_ok_and(|bytes| bytes > 0) {}
    dns.kill().unwrap();
    dns.wait().unwrap();
    assert!(log.contains("NodeWatchFailed") && log.contains("line 1 column 1") && !log.contains("hunter2"), "{log}");
}
