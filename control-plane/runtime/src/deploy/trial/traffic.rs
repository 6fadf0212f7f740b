//! Clients that use the cluster once a second while it is rolled.

use super::assumptions::{Assumption, Outcome, Requests};
use super::experiments::Outcomes;
use crate::deploy::api_address::active_load_balancer;
use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::releases::web;
use crate::deploy::verify::api::Kube;
use anyhow::Result;
use jiff::Timestamp;
use serde_json::json;
use std::cell::Cell;
use std::time::{Duration, Instant};

const NAME: &str = "control-plane-trial";
const CONFIG_MAPS: &str = "/api/v1/namespaces/default/configmaps";
const INTERVAL: Duration = Duration::from_secs(1);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const SINGLE_CONTROLLER: &str = "the API is down while a single controller is replaced";

pub(super) struct Traffic<'a> {
    deployed: &'a Deployed,
    admin: &'a Admin,
    /// Each is a URL that has answered this machine, or the reason why there is none.
    ingress: Result<String, String>,
    api_balancer: Result<String, String>,
}

impl<'a> Traffic<'a> {
    /// Tries each target once, so that one which this machine cannot reach does not count as an outage.
    pub(super) async fn prepare(deployed: &'a Deployed, admin: &'a Admin) -> Result<Self> {
        let config_map = json!({"metadata": {"name": NAME}});
        Kube::connect(admin).await?.ensure(CONFIG_MAPS, &config_map).await?;

        let ingress = deployed.features.load_balancer.as_ref().map(|balancer| balancer.url.replace('*', NAME));
        let api_balancer = active_load_balancer(deployed).await?.map(|balancer| balancer.url.clone());

        Ok(Self {
            deployed,
            admin,
            ingress: reachable(ingress, "load_balancer", async |url| request_ingress(deployed, url).await).await,
            api_balancer: reachable(api_balancer, "api_load_balancer", async |url| admin.probe_url(url).await).await,
        })
    }

    /// Sends requests until `operation` ends, and returns its result with what they show.
    pub(super) async fn during<T>(&self, operation: impl Future<Output = T>) -> (T, Outcomes) {
        let has_ended = &Cell::new(false);
        let operation = async {
            let result = operation.await;
            has_ended.set(true);
            result
        };

        let (result, writes, ingress, api_balancer) = tokio::join!(
            operation,
            Box::pin(repeat(has_ended, async || self.write().await.map_err(|error| format!("{error:#}")))),
            Box::pin(watch(&self.ingress, has_ended, async |url| request_ingress(self.deployed, url).await)),
            Box::pin(watch(&self.api_balancer, has_ended, async |url| self.admin.probe_url(url).await)),
        );

        let has_one_controller = self.deployed.outputs.controllers.len() == 1;
        let if_replicated = |outcome| match outcome {
            Outcome::Refuted(figures) if has_one_controller => {
                Outcome::NotChecked(format!("{SINGLE_CONTROLLER} ({figures})"))
            }
            outcome => outcome,
        };
        let outcomes = vec![
            (Assumption::WritesDuringRoll, if_replicated(writes.judge_gaps())),
            (Assumption::IngressDuringRoll, ingress),
            (Assumption::ApiBalancerDuringRoll, if_replicated(api_balancer)),
        ];
        (result, outcomes)
    }

    async fn write(&self) -> Result<()> {
        let change = json!({"data": {"written": Timestamp::now().to_string()}});
        Kube::connect(self.admin).await?.patch(&format!("{CONFIG_MAPS}/{NAME}"), &change).await
    }
}

/// No Ingress has this path, so Traefik itself answers with 404. The load balancer's own errors are 502 to 504.
async fn request_ingress(deployed: &Deployed, url: &str) -> Result<(), String> {
    match Box::pin(web::status(&deployed.target.aws, &format!("{url}/{NAME}"))).await {
        Ok(..500) => Ok(()),
        Ok(status) => Err(format!("HTTP status {status}")),
        Err(error) => Err(error.root_cause().to_string()),
    }
}

async fn reachable(
    url: Option<String>,
    setting: &str,
    request: impl AsyncFn(&str) -> Result<(), String>,
) -> Result<String, String> {
    let url = url.ok_or_else(|| format!("the cluster has no `{setting}`"))?;

    let result = limit(request(&url)).await;
    result.map_err(|error| format!("{url} does not answer this machine: {error}"))?;
    Ok(url)
}

async fn watch(
    url: &Result<String, String>,
    has_ended: &Cell<bool>,
    request: impl AsyncFn(&str) -> Result<(), String>,
) -> Outcome {
    match url {
        Ok(url) => repeat(has_ended, async || request(url).await).await.judge_failures(),
        Err(reason) => Outcome::not_checked(reason),
    }
}

async fn repeat(has_ended: &Cell<bool>, request: impl AsyncFn() -> Result<(), String>) -> Requests {
    let (started, mut requests) = (Instant::now(), Requests::default());
    loop {
        let result = limit(request()).await;
        requests.add(started.elapsed(), result);

        if has_ended.get() {
            return requests;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn limit(request: impl Future<Output = Result<(), String>>) -> Result<(), String> {
    let result = tokio::time::timeout(REQUEST_TIMEOUT, Box::pin(request)).await;
    result.unwrap_or_else(|_| Err(format!("no response within {} s", REQUEST_TIMEOUT.as_secs())))
}
