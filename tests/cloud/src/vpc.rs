//! Makes the VPC's rules apply to packets. Without this, every namespace reaches every other.
//!
//! The hub is the VPC's router, its internet gateway and its load balancers. The operator's machine moves to a public
//! network, and each machine gets a routed `/24` for its Pods. Everything stays inside the cloud's own namespaces.

mod balancer;
mod dhcp;
mod firewall;
mod links;
pub(crate) mod registry;
pub(crate) mod sts;
mod tls;
mod volumes;

use crate::gateway::Gateway;
use crate::host::MTU;
use crate::{Cloud, lock};
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{Namespace, Network, run_command};
use std::net::{Ipv4Addr, TcpListener};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

/// The hub's address on the public networks.
const ROUTER: &str = "192.0.2.1";
/// The names at which the hub serves STS over HTTPS.
pub(crate) const STS_HOSTS: [&str; 2] = ["sts.amazonaws.com", "sts.us-east-1.amazonaws.com"];

/// How often the background tasks apply changes.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The same for ENIs, routes and volumes, which take seconds on AWS too. Each poll costs requests to moto.
const SLOW_POLL_INTERVAL: Duration = Duration::from_millis(500);

impl Cloud {
    /// The operator's public address, once the VPC is enforced.
    pub const OPERATOR: &str = "192.0.2.10";
    /// A second address of the operator's machine, in an unrelated public network.
    pub const STRANGER: &str = "198.18.0.10";
    /// The block with the addresses of the instances.
    pub const VPC_CIDR: &str = "10.77.0.0/24";
    /// The block with every machine's Pod addresses. Add it to the VPC, because the VPC CNI would use addresses of the VPC.
    pub const POD_CIDR: &str = "10.88.0.0/16";
    /// The file in the scratch directory with the CA of STS and `CloudFront`.
    pub const CA_FILE: &str = "aws-ca.pem";

    /// The Pod addresses of the machine at `address`.
    #[must_use]
    pub fn pod_cidr(address: Ipv4Addr) -> String {
        format!("10.88.{}.0/24", address.octets()[3])
    }

    /// From now on, enforces security groups and egress routes, and serves load balancers, STS and `CloudFront`.
    pub fn enforce_vpc(&mut self, directory: &Utf8Path) -> Result<()> {
        let hub = self.network.node(Network::HUB);
        route(hub, self.client(), directory)?;
        let (gateway, acceptor) = (self.gateway.clone(), tls::acceptor(&directory.join(Self::CA_FILE))?);
        let listener = hub.inside(|| TcpListener::bind((Self::RESOLVER, 443)))??;
        self.runtime.spawn(async move { gateway.api.report(tls::serve(&gateway, listener, acceptor).await) });
        lock(&self.api.state).is_vpc_enforced = true;
        let threads = [firewall::run, balancer::run, links::run, volumes::run].map(|task| self.spawn(directory, task));
        self.threads.extend(threads);
        Ok(())
    }

    /// Connects a machine that is not an instance at `10.77.0.number`. It has no security group.
    pub fn attach(&self, number: u8) -> Result<Namespace> {
        Ok(self.network.attach(number)?)
    }

    /// Whether [`Cloud::enforce_vpc`] was called.
    #[must_use]
    pub fn is_vpc_enforced(&self) -> bool {
        lock(&self.api.state).is_vpc_enforced
    }

    /// Runs a task that returns when the cloud is closed.
    fn spawn(&self, directory: &Utf8Path, task: fn(&Fabric) -> Result<()>) -> JoinHandle<()> {
        let fabric =
            Fabric { gateway: self.gateway.clone(), network: self.network.clone(), directory: directory.into() };
        std::thread::spawn(move || fabric.gateway.api.report(task(&fabric)))
    }
}

/// What the background tasks work with.
struct Fabric {
    gateway: Gateway,
    network: Arc<Network>,
    directory: Utf8PathBuf,
}

/// Moves the operator's machine to the public networks, and lets the hub route to it and to the Pods.
fn route(hub: &Namespace, operator: &Namespace, directory: &Utf8Path) -> Result<()> {
    // All namespaces share one bridge. A redirect would let packets bypass the hub's address translation.
    let settings = [
        "net.ipv4.ip_forward=1",
        "net.ipv4.conf.all.send_redirects=0",
        "net.ipv4.conf.wire.send_redirects=0",
        // Reverse path filtering on each new link is the source check of a secondary ENI.
        "net.ipv4.conf.all.rp_filter=0",
        "net.ipv4.conf.default.rp_filter=1",
        "net.ipv4.conf.wire.rp_filter=0",
        "net.bridge.bridge-nf-call-iptables=0",
    ];
    run_command(hub.command("sysctl").args(["--ignore", "--write"]).args(settings))?;
    hub.ip(&["link", "set", "wire", "mtu", MTU])?;
    operator.ip(&["address", "flush", "dev", "eth0"])?;
    operator.ip(&["address", "add", &format!("{}/24", Cloud::OPERATOR), "dev", "eth0"])?;
    operator.ip(&["address", "add", &format!("{}/32", Cloud::STRANGER), "dev", "eth0"])?;
    operator.ip(&["route", "replace", "default", "via", ROUTER])?;
    hub.ip(&["address", "add", &format!("{ROUTER}/24"), "dev", "wire"])?;
    hub.ip(&["route", "add", Cloud::STRANGER, "via", Cloud::OPERATOR])?;
    // A VPC sends no ICMP error for a cluster IP. The VPC CNI, which can start before kube-proxy, retries only timeouts.
    hub.ip(&["route", "add", "blackhole", "10.0.0.0/8"])?;

    let machines = (2..Network::HUB).map(|number| Ipv4Addr::new(10, 77, 0, number));
    let routes: Vec<_> = machines.map(|one| format!("route add {} via {one}\n", Cloud::pod_cidr(one))).collect();
    let batch = directory.join("pod-routes");
    fs_err::write(&batch, routes.concat())?;
    Ok(hub.ip(&["-batch", batch.as_str()])?)
}
