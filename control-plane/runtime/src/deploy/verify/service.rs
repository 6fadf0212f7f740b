//! Creates a Service of type `LoadBalancer`, and connects to it through its internal load balancer.

use super::failure;
use super::pods::{NAME_LABEL, PORT, summarize};
use super::sandbox::Sandbox;
use crate::deploy::doctor::Skipped;
use crate::deploy::service_balancers::{self, LOGS};
use anyhow::{Result, ensure};
use serde_json::json;

/// Names the Service and its own server. The shared servers may stop before the load balancer is ready.
const NAME: &str = "balanced";
/// So many must succeed in a row. If client addresses are preserved, only those fail that return to the Pod's own Node.
const CONNECTIONS: usize = 20;

pub(super) async fn check(sandbox: &Sandbox<'_>) -> Result<()> {
    ensure!(service_balancers::is_deployed(&sandbox.deployed.outputs), Skipped("`load_balancer_services` is off"));

    sandbox.serve(NAME, 0).await?;
    create_service(sandbox).await?;
    let hostname = wait_for_hostname(sandbox).await?;
    wait_for_target(sandbox).await?;

    let url = format!("http://{hostname}:{PORT}/");
    let mut call = vec!["fetch"];
    call.extend(["the load balancer", &url, NAME].repeat(CONNECTIONS));
    let hint = "check that the subnets' network ACLs admit the Pods and the node ports, and run `control-plane status`: \
                outdated controllers may leave client IP preservation on";
    sandbox.run(&sandbox.probe("load-balancer", 0, &call)?, hint).await
}

/// The Service has no annotations, so that it gets the defaults.
async fn create_service(sandbox: &Sandbox<'_>) -> Result<()> {
    let service = json!({
        "metadata": {"name": NAME},
        "spec": {"type": "LoadBalancer", "selector": {NAME_LABEL: NAME}, "ports": [{"port": PORT}]},
    });
    sandbox.kube.create(&sandbox.core("services"), &service).await.map(drop)
}

async fn wait_for_hostname(sandbox: &Sandbox<'_>) -> Result<String> {
    let warnings = sandbox.core("events?fieldSelector=type=Warning,involvedObject.kind=Service");
    loop {
        let service = sandbox.kube.get(&sandbox.core(&format!("services/{NAME}"))).await?;
        if let Some(hostname) = service["status"]["loadBalancer"]["ingress"][0]["hostname"].as_str() {
            return Ok(hostname.into());
        }

        let causes = summarize(&sandbox.kube.list(&warnings).await?);
        let causes = if causes.is_empty() { "the controller has reported nothing" } else { &causes };
        let hint = format!("run `control-plane addons status` and `{LOGS}`");
        sandbox.wait(failure(format!("the Service has no address: {causes}"), &hint)).await?;
    }
}

async fn wait_for_target(sandbox: &Sandbox<'_>) -> Result<()> {
    let aws = &sandbox.deployed.target.aws;
    loop {
        let groups = service_balancers::targets(aws, &sandbox.kube.0, Some(sandbox.namespace)).await?;
        if groups.iter().any(|group| group.healthy().next().is_some()) {
            return Ok(());
        }

        let hint = format!("check that a worker runs in one of the load balancer's zones, and run `{LOGS}`");
        sandbox.wait(failure("the Service's load balancer has no healthy target", &hint)).await?;
    }
}
