//! Checks the load balancer's targets, and requests a new Ingress through it.

use super::failure;
use super::pods::{PORT, shared_server};
use super::sandbox::Sandbox;
use crate::deploy::deployed::Deployed;
use crate::deploy::doctor::Skipped;
use crate::deploy::releases::web;
use anyhow::{Result, ensure};
use control_plane_aws::ErrorKind;
use control_plane_stack::{LoadBalancerOutputs, Scheme};
use e2d_terminal::output::note;
use serde_json::json;
use std::collections::BTreeMap;

const NAME: &str = "web";

pub(super) async fn check(sandbox: &Sandbox<'_>) -> Result<()> {
    let Deployed { target, features, .. } = sandbox.deployed;
    let balancer = features.load_balancer.as_ref().ok_or(Skipped("the cluster has no load balancer"))?;
    wait_for_targets(sandbox, balancer).await?;

    let serves_all_namespaces = target.cluster.ingress_namespaces.is_empty();
    ensure!(serves_all_namespaces, Skipped("with `ingress_namespaces`, Traefik does not serve a temporary namespace"));
    let is_internal = target.cluster.load_balancer.as_ref().is_some_and(|settings| settings.scheme == Scheme::Internal);
    let lacks_domain = balancer.url == format!("https://{}", balancer.dns_name);
    ensure!(is_internal || !lacks_domain, Skipped("`load_balancer.domains` has no name for the certificate"));

    let server = shared_server(0);
    create_ingress(sandbox).await?;
    sandbox.serve(&server, 0).await?;

    // A Pod would reach a public load balancer from an address that `access_cidrs` rarely includes.
    let url = format!("{}/{}", balancer.url.replace('*', sandbox.namespace), sandbox.namespace);
    if is_internal {
        let probe = sandbox.probe("ingress", 0, &["fetch", "the Ingress", &url, &server])?;
        let hint = format!("`load_balancer.access_cidrs` must include the Pods, and {}", target_hint(sandbox));
        return sandbox.run(&probe, &hint).await;
    }
    while let Err(error) = request(sandbox, &url, &server).await {
        sandbox.wait(error).await?;
    }
    Ok(())
}

/// Routes one path, which is named after the namespace, on every host.
async fn create_ingress(sandbox: &Sandbox<'_>) -> Result<()> {
    sandbox.expose(NAME).await?;

    let backend = json!({"service": {"name": NAME, "port": {"number": PORT}}});
    let path = json!({"path": format!("/{}", sandbox.namespace), "pathType": "Exact", "backend": backend});
    // By default Traefik prefers the longest rule, which may be an application's rule for a whole host.
    let annotations = json!({"traefik.ingress.kubernetes.io/router.priority": "1000000"});
    let ingress = json!({
        "metadata": {"name": NAME, "annotations": annotations},
        "spec": {"ingressClassName": "traefik", "rules": [{"http": {"paths": [path]}}]},
    });
    sandbox.kube.create(&sandbox.networking("ingresses"), &ingress).await.map(drop)
}

async fn request(sandbox: &Sandbox<'_>, url: &str, server: &str) -> Result<()> {
    match Box::pin(web::get(&sandbox.deployed.target.aws, url)).await {
        Ok(Some(body)) if body == server => Ok(()),
        Ok(_) => {
            let hint = "check that the name resolves to the load balancer, and run `kubectl logs -n kube-system -l \
                        k8s-app=traefik`";
            Err(failure(format!("{url} answers, but not from the Ingress's Pod"), hint))
        }
        Err(error) => {
            let hint = format!(
                "this machine must be in `load_balancer.access_cidrs`; after status 502 or 504, {}",
                target_hint(sandbox)
            );
            Err(failure(format!("the request for {url} failed: {}", error.root_cause()), &hint))
        }
    }
}

/// A request alone would miss a bad target: the load balancer avoids it, or uses all targets if none is healthy.
async fn wait_for_targets(sandbox: &Sandbox<'_>, balancer: &LoadBalancerOutputs) -> Result<()> {
    loop {
        let targets = match Box::pin(sandbox.deployed.target.aws.target_health(&balancer.target_group_arn)).await {
            Err(error) if error.kind == ErrorKind::Denied => {
                note(&format!("the load balancer's targets are not checked: {error}"));
                return Ok(());
            }
            result => result?,
        };

        let Some(problem) = target_problem(&targets) else { return Ok(()) };
        sandbox.wait(failure(problem, &target_hint(sandbox))).await?;
    }
}

fn target_problem(targets: &BTreeMap<String, String>) -> Option<String> {
    let is_broken = |state: &str| !matches!(state, "healthy" | "initial" | "draining");
    let broken = targets.iter().filter(|(_, state)| is_broken(state));
    let broken: Vec<String> = broken.map(|(instance, state)| format!("target {instance} is {state}")).collect();
    if !broken.is_empty() {
        return Some(format!("the load balancer's {}", broken.join(", ")));
    }

    let has_healthy = targets.values().any(|state| state == "healthy");
    if has_healthy { None } else { Some("the load balancer has no healthy target".into()) }
}

fn target_hint(sandbox: &Sandbox<'_>) -> String {
    format!(
        "check that the target group reaches Traefik on TCP 8080 and 9000 through security group {}, and run `kubectl \
         get pods -n kube-system -l k8s-app=traefik -o wide`",
        sandbox.deployed.outputs.worker_security_group
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn problem(states: &[&str]) -> Option<String> {
        target_problem(&states.iter().enumerate().map(|(id, &state)| (format!("i-{id}"), state.into())).collect())
    }

    #[test]
    fn one_target_must_be_healthy_and_none_broken() {
        assert_eq!(problem(&["healthy", "initial", "draining"]), None);
        assert!(problem(&["healthy", "unused"]).unwrap().contains("i-1 is unused"));
        assert!(problem(&["draining"]).is_some());
        assert!(problem(&[]).is_some());
    }
}
