//! Reads the agent's credentials from Kubernetes, and maintains the cluster agent's Secret.

use super::observe;
use super::render::Credentials;
use super::spec::{Role, Spec};
use crate::node::registration::Registrar;
use crate::support::kube_client;
use anyhow::{Context, Result, anyhow};
use e2d_pki::secret_store::SecretStore;
use jiff::Timestamp;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::{Secret, Service};
use kube::api::PostParams;
use kube::{Api, Client};
use std::net::SocketAddr;
use zeroize::Zeroizing;

const NAMESPACE: &str = "kube-system";
const SECRET: &str = "datadog";
const CLUSTER_AGENT_PORT: u16 = 5005;

/// Adds the credentials that the cluster holds. Returns a description of anything that does not exist yet.
pub(super) async fn complete(
    spec: &Spec,
    store: &dyn SecretStore,
    credentials: &mut Credentials,
) -> Result<Option<String>> {
    let missing = |object| format!("{object} is missing in {NAMESPACE}; run `control-plane addons apply`");
    if let Role::Worker { kubelet_kubeconfig } = &spec.role {
        let secrets = Api::<Secret>::namespaced(kube_client::connect(kubelet_kubeconfig).await?, NAMESPACE);
        let secret = secrets.get_opt("monitoring-secret").await.map_err(failed("get Secret monitoring-secret"))?;
        credentials.token = secret.and_then(|secret| field(&secret, "token"));
        return Ok(credentials.token.is_none().then(|| missing("the token of Secret monitoring-secret")));
    }
    let client = Registrar::connect(&spec.cluster, &spec.server, "/".into(), Timestamp::now()).await?.client();
    let application_key = observe::key(store, "DD_APP_KEY").await?;
    let secret =
        sync_secret(client.clone(), &credentials.api_key, application_key.as_deref().map(String::as_str)).await?;
    credentials.cluster_agent = cluster_agent_address(client).await?.zip(field(&secret, "token"));
    if field(&secret, "app-key").is_none() {
        return Ok(Some(format!("{}/DD_APP_KEY does not exist, and the cluster agent needs it", spec.secrets)));
    }
    Ok(credentials.cluster_agent.is_none().then(|| missing("Service datadog-cluster-agent")))
}

async fn cluster_agent_address(client: Client) -> Result<Option<SocketAddr>> {
    let service = Api::<Service>::namespaced(client, NAMESPACE).get_opt("datadog-cluster-agent").await;
    let service = service.map_err(failed("get Service datadog-cluster-agent"))?;
    let address = service.and_then(|service| service.spec?.cluster_ip?.parse().ok());
    Ok(address.map(|address| SocketAddr::new(address, CLUSTER_AGENT_PORT)))
}

/// Writes are conditional, so if controllers race, one token wins and the others retry.
async fn sync_secret(client: Client, api_key: &str, application_key: Option<&str>) -> Result<Secret> {
    let api = Api::<Secret>::namespaced(client, NAMESPACE);
    let observed = api.get_opt(SECRET).await.map_err(failed("get Secret datadog"))?;
    let mut random = [0; 32];
    aws_lc_rs::rand::fill(&mut random).context("cannot generate the cluster agent's token")?;
    let desired = with_keys(observed.clone().unwrap_or_default(), api_key, application_key, &hex::encode(random));
    let written = match observed {
        Some(observed) if observed == desired => Ok(observed),
        Some(_) => api.replace(SECRET, &PostParams::default(), &desired).await,
        None => api.create(&PostParams::default(), &desired).await,
    };
    written.map_err(failed("write Secret datadog"))
}

/// Sets the keys, and keeps an existing token and all other fields.
pub(super) fn with_keys(mut secret: Secret, api_key: &str, application_key: Option<&str>, new_token: &str) -> Secret {
    secret.metadata.name = Some(SECRET.into());
    let data = secret.data.get_or_insert_default();
    data.insert("api-key".into(), ByteString(api_key.into()));
    data.extend(application_key.map(|key| ("app-key".into(), ByteString(key.into()))));
    data.entry("token".into()).or_insert_with(|| ByteString(new_token.into()));
    secret
}

fn field(secret: &Secret, name: &str) -> Option<Zeroizing<String>> {
    String::from_utf8(secret.data.as_ref()?.get(name)?.0.clone()).ok().map(Zeroizing::new)
}

fn failed(request: &'static str) -> impl Fn(kube::Error) -> anyhow::Error {
    move |error| anyhow!("cannot {request} in {NAMESPACE}: {}", kube_client::describe(&error))
}
