//! Admin access to the API servers by IP address, which also works where the cluster's private zone does not resolve.

use crate::code::Code;
use crate::deploy::kubeconfig::CA_BUNDLE;
use crate::node::controller::SharedSecrets;
use crate::support::kube_client;
use anyhow::{Context as _, Result};
use control_plane_stack::Outputs;
use e2d_pki::cluster::{ClusterCa, MASTERS_GROUP};
use e2d_pki::kubeconfig::{CaBundle, Credential, Kubeconfig};
use e2d_pki::{Attribute, KeyType, Leaf, Name, Usage};
use e2d_support::error::sources;
use e2d_terminal::exit::Exit;
use jiff::{SignedDuration, Timestamp};
use kube::{Client, Config};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::task::JoinSet;

const USER: &str = "control-plane-operator";
/// Long enough for the slowest roll. The key never leaves this process.
const CERTIFICATE_LIFETIME: SignedDuration = SignedDuration::from_hours(24);
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// Creates cluster-admin clients. Controllers are identified by their private addresses.
#[derive(Clone)]
pub(crate) struct Admin {
    config: Config,
    port: u16,
    /// Each controller's private address, and its Elastic IP if it is in a public subnet.
    addresses: BTreeMap<IpAddr, Option<IpAddr>>,
    /// Whether this machine reaches the controllers by their Elastic IPs. The first successful probe decides.
    uses_public: Arc<OnceLock<bool>>,
}

impl Admin {
    /// A name in every API server's certificate, which lacks the Elastic IP.
    pub(crate) const SERVER_NAME: &str = "kubernetes";

    pub(crate) async fn new(outputs: &Outputs, secrets: &SharedSecrets) -> Result<Self> {
        let ca = secrets.ca(ClusterCa::Kubernetes);
        let ca = ca.context(Code::InvalidClusterCa.error("cannot load the cluster CA"))?;
        let subject = Name::new(USER).with(Attribute::Organization, MASTERS_GROUP);
        let leaf = Leaf::new("operator", subject, Usage::Client).with_key_type(KeyType::EcdsaP256);
        let (certificate, key) = ca.issue_in_memory(&Leaf { life: CERTIFICATE_LIFETIME, ..leaf }, Timestamp::now())?;
        let kubeconfig = Kubeconfig {
            cluster: &outputs.name,
            server: &format!("https://{}", outputs.endpoint),
            authority: CaBundle::Inline(&secrets.get(CA_BUNDLE)),
            user: USER,
            credential: Credential::Inline { certificate: &certificate, key: &key },
        };
        let mut config = kube_client::config(kube::config::Kubeconfig::from_yaml(&kubeconfig.to_yaml()), None).await?;
        config.connect_timeout = Some(PROBE_TIMEOUT);
        config.tls_server_name = Some(Self::SERVER_NAME.into());
        let addresses = outputs.controllers.iter().map(|one| (one.address, one.public_address)).collect();
        Ok(Self { config, port: outputs.api_port, addresses, uses_public: Arc::default() })
    }

    /// Returns a client of the first API server to report ready. Call it again after a failed request.
    pub(crate) async fn client(&self) -> Result<Client> {
        let controller = self.first_ready(self.addresses.keys().copied()).await.map_err(|reasons| {
            Code::ApiUnreachable.error(format!("no API server is ready: {reasons}")).exit(Exit::TryAgain).hint(
                "check that this machine has a route to the controllers and is in `api_access_cidrs`, then run \
                 `control-plane status`",
            )
        })?;
        self.client_at(controller)
    }

    /// Returns a client of one controller's API server.
    pub(crate) fn client_at(&self, controller: IpAddr) -> Result<Client> {
        self.connect(self.socket(controller))
    }

    /// Returns the address at which this machine reaches a controller's API server.
    pub(crate) fn socket(&self, controller: IpAddr) -> SocketAddr {
        let public = self.public_address(controller).filter(|_| self.uses_public.get() == Some(&true));
        SocketAddr::new(public.unwrap_or(controller), self.port)
    }

    /// Checks `/readyz` of one controller. The error is a one-line reason.
    pub(crate) async fn probe(&self, controller: IpAddr) -> Result<(), String> {
        self.first_ready([controller]).await.map(drop)
    }

    fn public_address(&self, controller: IpAddr) -> Option<IpAddr> {
        self.addresses.get(&controller).copied().flatten()
    }

    fn connect(&self, socket: SocketAddr) -> Result<Client> {
        let mut config = self.config.clone();
        config.cluster_url = format!("https://{socket}").parse()?;
        Ok(Client::try_from(config)?)
    }

    async fn first_ready(&self, controllers: impl IntoIterator<Item = IpAddr>) -> Result<IpAddr, String> {
        let mut probes = JoinSet::new();
        for controller in controllers {
            for address in [Some(controller), self.public_address(controller)].into_iter().flatten() {
                let client = self.connect(SocketAddr::new(address, self.port)).map_err(|error| error.to_string())?;
                probes.spawn(async move { (controller, address, readiness(client).await) });
            }
        }
        let mut reasons = Vec::new();
        while let Some(Ok((controller, address, result))) = probes.join_next().await {
            let Err(reason) = result else {
                self.uses_public.get_or_init(|| address != controller);
                return Ok(controller);
            };
            reasons.push(format!("{address}: {reason}"));
        }
        reasons.sort();
        Err(reasons.join("; "))
    }
}

async fn readiness(client: Client) -> Result<(), String> {
    let request = http::Request::get("/readyz").body(Vec::new()).map_err(|error| error.to_string())?;
    match tokio::time::timeout(PROBE_TIMEOUT, client.request_text(request)).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(kube::Error::Api(status))) => {
            // Failed checks are listed as `[-]etcd failed: reason withheld`.
            let check = status.message.split("[-]").nth(1).and_then(|line| line.split(':').next());
            Err(check.map_or_else(|| format!("HTTP {}", status.code), |check| format!("readiness check {check}")))
        }
        Ok(Err(error)) => Err(sources(&error).last().map_or_else(|| error.to_string(), ToString::to_string)),
        Err(_) => Err("timed out".into()),
    }
}
