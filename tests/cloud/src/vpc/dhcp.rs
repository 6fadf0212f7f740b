//! The VPC's DHCP server, for machines that configure their own network.

use super::{Fabric, SLOW_POLL_INTERVAL};
use crate::host::MTU;
use crate::network::mac;
use crate::{Cloud, lock};
use anyhow::{Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{Network, Process};
use std::net::Ipv4Addr;

impl Cloud {
    /// From now on, gives each instance its address, host name, resolver and MTU by DHCP. Needs dnsmasq.
    pub fn serve_dhcp(&mut self, directory: &Utf8Path) {
        let thread = self.spawn(directory, run);
        self.threads.push(thread);
    }
}

fn run(Fabric { gateway, network, directory }: &Fabric) -> Result<()> {
    let addresses = (2..Network::HUB).map(|number| Ipv4Addr::new(10, 77, 0, number));
    let host = |address: Ipv4Addr| {
        format!("--dhcp-host={},{address},ip-{}", mac(address), address.to_string().replace('.', "-"))
    };
    let mut dnsmasq = network.node(Network::HUB).command("dnsmasq");
    dnsmasq.args(["--no-daemon", "--conf-file=/dev/null", "--leasefile-ro", "--port=0", "--interface=wire"]);
    dnsmasq.args(["--dhcp-authoritative", "--dhcp-range=10.77.0.0,static", "--domain=ec2.internal"]);
    dnsmasq.args([
        format!("--dhcp-option=option:mtu,{MTU}"),
        format!("--dhcp-option=option:dns-server,{}", Cloud::RESOLVER),
    ]);
    let mut server = Process::spawn("dnsmasq", dnsmasq.args(addresses.map(host)), &directory.join("dnsmasq.log"))?;
    while !lock(&gateway.api.state).closed {
        ensure!(server.exit_status()?.is_none(), "dnsmasq exited: {}", server.last_line());
        std::thread::sleep(SLOW_POLL_INTERVAL);
    }
    Ok(())
}
