//! Admin access to the API servers by IP address, which also works where the cluster's private zone does not resolve.

use crate::code::Code;
use crate::deploy::kubeconfig::{CA_BUNDLE, SERVER_NAME};
use crate::node::controller::SharedSecrets;
use crate::support::kube_client;
use anyhow::{Context as _, Result, ensure};
use base64ct::{Base64, Encoding as _};
use control_plane_stack::Outputs;
use e2d_pki::cluster::{ClusterCa, MASTERS_GROUP};
use e2d_pki::kubeconfig::{CaBundle, Credential, Kubeconfig};
use e2d_pki::{Attribute, Ca, KeyType, Leaf, Name, Usage};
use e2d_support::error::sources;
use e2d_terminal::exit::Exit;
use jiff::{SignedDuration, Timestamp};
use kube::{Client, Config};
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;

const USER: &str = "control-plane-operator";
const PROBE_USER: &str = "control-plane-probe";
/// Long enough for the slowest roll. The key never leaves this process.
const CERTIFICATE_LIFETIME: SignedDuration = SignedDuration::from_hours(24);
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// Creates cluster-admin clients. Controllers are identified by their private addresses.
#[derive(Clone)]
pub struct Admin {
    config: Config,
    port: u16,
    /// Each controller's private address, and its Elastic IP if it is in a public subnet.
    addresses: BTreeMap<IpAddr, Option<IpAddr>>,
    /// Whether this machine reaches the controllers by their Elastic IPs. The first HTTP response to a probe decides.
    uses_public: watch::Sender<Option<bool>>,
}

/// Why no probed API server is ready.
pub(crate) struct NotReady {
    /// The furthest that the probe of any address got.
    contact: Contact,
    /// Each address with its failure, on one line.
    pub(crate) reason: String,
}

impl NotReady {
    /// Returns whether no address was reachable: the instance is not up yet, or the network blocks this machine.
    pub(crate) fn is_unreachable(&self) -> bool {
        self.contact == Contact::None
    }

    /// Returns whether the connection was refused, as it is until the API server has started.
    pub(crate) fn is_refused(&self) -> bool {
        self.contact == Contact::Refused
    }
}

/// How far a probe got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Contact {
    None,
    Refused,
    /// Something accepted the connection, but sent no HTTP response.
    Connected,
    Responded,
}

impl Admin {
    pub async fn new(outputs: &Outputs, secrets: &SharedSecrets) -> Result<Self> {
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
        config.tls_server_name = Some(SERVER_NAME.into());
        let addresses = outputs.controllers.iter().map(|one| (one.address, one.public_address)).collect();
        Ok(Self { config, port: outputs.api_port, addresses, uses_public: watch::Sender::new(None) })
    }

    /// Returns a client of the first API server to report ready. Call it again after a failed request.
    pub(crate) async fn client(&self) -> Result<Client> {
        let controller =
            self.first_ready(self.addresses.keys().copied()).await.map_err(|NotReady { reason, .. }| {
                Code::ApiUnreachable.error(format!("no API server is ready: {reason}")).exit(Exit::TryAgain).hint(
                    "check that this machine has a route to the controllers and is in `api_access_cidrs`, then run \
                 `control-plane status`",
                )
            })?;

        // This server has just responded, so a slow connection means that it is busy.
        let mut admin = self.clone();
        admin.config.connect_timeout = Some(kube_client::LONG_CONNECT_TIMEOUT);
        admin.client_at(controller)
    }

    /// Returns the address at which this machine reaches the first API server to report ready.
    pub async fn ready_socket(&self) -> Option<SocketAddr> {
        self.first_ready(self.addresses.keys().copied()).await.ok().map(|controller| self.socket(controller))
    }

    /// Returns a client of one controller's API server. Until a probe has had a response, it uses the private address.
    pub(crate) fn client_at(&self, controller: IpAddr) -> Result<Client> {
        self.connect(self.socket(controller))
    }

    /// Returns the address at which this machine reaches a controller's API server.
    pub fn socket(&self, controller: IpAddr) -> SocketAddr {
        let public = self.public_address(controller).filter(|_| *self.uses_public.borrow() == Some(true));
        SocketAddr::new(public.unwrap_or(controller), self.port)
    }

    /// Checks `/readyz` of one controller. The error is a one-line reason.
    pub(crate) async fn probe(&self, controller: IpAddr) -> Result<(), String> {
        self.check(controller).await.map_err(|failure| failure.reason)
    }

    /// Like [`Self::probe`], but also reports how far the probe got.
    pub(crate) async fn check(&self, controller: IpAddr) -> Result<(), NotReady> {
        self.first_ready([controller]).await.map(drop)
    }

    /// Returns whether a controller serves a certificate that is valid for `name`, or `None` if its API server does not
    /// accept a connection.
    pub(crate) async fn serves_name(&self, controller: IpAddr, name: &str) -> Option<bool> {
        let mut admin = self.clone();
        admin.config.tls_server_name = Some(name.into());

        match admin.check(controller).await.map_err(|failure| failure.contact) {
            Ok(()) | Err(Contact::Responded) => Some(true),
            Err(Contact::Connected) => Some(false),
            Err(Contact::None | Contact::Refused) => None,
        }
    }

    /// Checks that an API server responds at `url`, with a certificate for its host. The error is a one-line reason.
    pub(crate) async fn probe_url(&self, url: &str) -> Result<(), String> {
        let mut config = self.config.clone();
        config.cluster_url = url.parse::<http::Uri>().map_err(|error| error.to_string())?;
        config.tls_server_name = None;

        match readiness(Client::try_from(config).map_err(Into::into)).await {
            Err(failure) if failure.contact != Contact::Responded => Err(failure.reason),
            _ => Ok(()),
        }
    }

    /// Returns whether a controller's API server authenticates a certificate from `ca`. That of the test has no group,
    /// and so no permission.
    pub(crate) async fn accepts(&self, controller: IpAddr, ca: &Ca) -> Result<bool> {
        // This also finds out whether the controller is reached by its private or its public address.
        if let Err(failure) = self.check(controller).await {
            ensure!(failure.contact == Contact::Responded, failure.reason);
        }

        let leaf = Leaf::new("probe", Name::new(PROBE_USER), Usage::Client).with_key_type(KeyType::EcdsaP256);
        let (certificate, key) = ca.issue_in_memory(&Leaf { life: CERTIFICATE_LIFETIME, ..leaf }, Timestamp::now())?;
        let mut probe = self.clone();
        probe.config.auth_info.client_certificate_data = Some(Base64::encode_string(certificate.as_bytes()));
        probe.config.auth_info.client_key_data = Some(Base64::encode_string(key.as_bytes()).into());

        // Unlike the health endpoints, this one allows no anonymous request.
        match probe.client_at(controller)?.apiserver_version().await {
            Ok(_) => Ok(true),
            Err(kube::Error::Api(status)) if status.code == 403 => Ok(true),
            Err(kube::Error::Api(status)) if status.code == 401 => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    fn public_address(&self, controller: IpAddr) -> Option<IpAddr> {
        self.addresses.get(&controller).copied().flatten()
    }

    fn connect(&self, socket: SocketAddr) -> Result<Client> {
        let mut config = self.config.clone();
        config.cluster_url = format!("https://{socket}").parse()?;
        Ok(Client::try_from(config)?)
    }

    /// Probes the controllers' API servers concurrently, and returns the private address of the first that is ready.
    ///
    /// This machine may be inside or outside the VPC, so both the private address and the Elastic IP are tried until
    /// one kind has responded. If no server is ready, the error lists each failure, and how far the best probe got.
    async fn first_ready(&self, controllers: impl IntoIterator<Item = IpAddr>) -> Result<IpAddr, NotReady> {
        let mut probes = JoinSet::new();
        for controller in controllers {
            let public = self.public_address(controller);
            for address in [Some(controller), public].into_iter().flatten() {
                let probe = readiness(self.connect(SocketAddr::new(address, self.port)));
                // `None` if the controller has only a private address, which is then always probed.
                let is_public = public.map(|public| public == address);
                let probe = probe_unless_ruled_out(self.uses_public.clone(), is_public, probe);
                probes.spawn(async move { (controller, address, Box::pin(probe).await) });
            }
        }

        let mut furthest_contact = Contact::None;
        let mut reasons = Vec::new();
        while let Some(Ok((controller, address, result))) = probes.join_next().await {
            match result {
                Some(Ok(())) => return Ok(controller),
                Some(Err(failure)) => {
                    furthest_contact = furthest_contact.max(failure.contact);
                    reasons.push(format!("{address}: {}", failure.reason));
                }
                // The probe was cancelled, because the other kind of address is the one that works.
                None => {}
            }
        }

        reasons.sort();
        Err(NotReady { contact: furthest_contact, reason: reasons.join("; ") })
    }
}

/// Awaits the probe of one address. Returns `None` as soon as the other kind of address is known to be the one that
/// works. `is_public` is `None` if the controller has only one address.
async fn probe_unless_ruled_out(
    uses_public: watch::Sender<Option<bool>>,
    is_public: Option<bool>,
    probe: impl Future<Output = Result<(), NotReady>>,
) -> Option<Result<(), NotReady>> {
    let Some(is_public) = is_public else { return Some(probe.await) };
    let mut changes = uses_public.subscribe();
    let result = tokio::select! {
        biased;
        _ = changes.wait_for(|known| *known == Some(!is_public)) => return None,
        result = probe => result,
    };
    // A refusal proves nothing: the private address may belong to another machine in the operator's own network.
    if result.as_ref().err().is_none_or(|failure| failure.contact == Contact::Responded) {
        uses_public.send_modify(|known| *known = known.or(Some(is_public)));
    }
    Some(result)
}

async fn readiness(client: Result<Client>) -> Result<(), NotReady> {
    let failed = |contact, reason| NotReady { contact, reason };
    let client = client.map_err(|error| failed(Contact::None, error.to_string()))?;
    let request = http::Request::get("/readyz").body(Vec::new());
    let request = request.map_err(|error| failed(Contact::None, error.to_string()))?;
    match tokio::time::timeout(PROBE_TIMEOUT, client.request_text(request)).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(kube::Error::Api(status))) => {
            // Failed checks are listed as `[-]etcd failed: reason withheld`.
            let check = status.message.split("[-]").nth(1).and_then(|line| line.split(':').next());
            let reason =
                check.map_or_else(|| format!("HTTP {}", status.code), |check| format!("readiness check {check}"));
            Err(failed(Contact::Responded, reason))
        }
        Ok(Err(error)) => {
            let reason = sources(&error).last().map_or_else(|| error.to_string(), ToString::to_string);
            Err(failed(contact(&error), reason))
        }
        Err(_) => Err(failed(Contact::None, "timed out".into())),
    }
}

fn contact(error: &kube::Error) -> Contact {
    use io::ErrorKind::{ConnectionRefused, HostUnreachable, NetworkUnreachable, PermissionDenied, TimedOut};
    let cause = sources(error).filter_map(|cause| cause.downcast_ref::<io::Error>()).last();
    match cause.map(io::Error::kind) {
        Some(ConnectionRefused) => Contact::Refused,
        Some(HostUnreachable | NetworkUnreachable | PermissionDenied | TimedOut) => Contact::None,
        _ => Contact::Connected,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::{pending, ready};

    fn failure(contact: Contact) -> Result<(), NotReady> {
        Err(NotReady { contact, reason: String::new() })
    }

    #[tokio::test]
    async fn a_response_on_one_route_ends_the_probes_on_the_other() {
        let route = watch::Sender::new(None);
        let (private, public) = tokio::join!(
            probe_unless_ruled_out(route.clone(), Some(false), pending()),
            probe_unless_ruled_out(route.clone(), Some(true), ready(failure(Contact::Responded))),
        );
        assert!(private.is_none() && public.is_some());
        assert_eq!(*route.borrow(), Some(true));
        assert!(
            probe_unless_ruled_out(route, None, ready(Ok(()))).await.is_some(),
            "a controller's only address is always probed"
        );
    }

    #[tokio::test]
    async fn a_refusal_does_not_choose_the_route() {
        let route = watch::Sender::new(None);
        probe_unless_ruled_out(route.clone(), Some(false), ready(failure(Contact::Refused))).await;
        assert_eq!(*route.borrow(), None);
    }

    #[tokio::test]
    async fn a_closed_port_counts_as_a_refusal() {
        // Bound but not listening, so that no other process can take the port.
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let kubeconfig = format!(
            "{{current-context: a, contexts: [{{name: a, context: {{cluster: a}}}}], \
             clusters: [{{name: a, cluster: {{server: 'https://{}', insecure-skip-tls-verify: true}}}}]}}",
            socket.local_addr().unwrap()
        );
        let config = kube_client::config(kube::config::Kubeconfig::from_yaml(&kubeconfig), None).await;
        let failure = readiness(Ok(Client::try_from(config.unwrap()).unwrap())).await.unwrap_err();
        assert_eq!(failure.contact, Contact::Refused, "{}", failure.reason);
    }
}
