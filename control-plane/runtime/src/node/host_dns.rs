//! Makes systemd-resolved send cluster domains, and only those, to cluster DNS.
//!
//! A global server would get every query and appear in the `resolv.conf` that cluster DNS forwards to. Before
//! systemd 258 the only other scope is a network link, so the domains get a link of their own. resolved reaches a
//! link's server through that link unless it is local, so the server is a relay on loopback.

use crate::cluster::{CgroupDriver, Cluster};
use crate::code::Code;
use crate::node::service::Service;
use crate::support::process;
use anyhow::{Context, Result, ensure};
use e2d_pki::cluster::Component;
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::Duration;
use tokio::process::Command;

pub const RELAY: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 7984);
/// The unit deletes the link by this name.
const LINK: &str = "kube-dns0";
const PEER: &str = "kube-dns1";
/// resolved ignores a link without a carrier or an address of global scope. No traffic uses this address.
const LINK_ADDRESS: &str = "169.254.53.53/32";
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);
const RESOLV_CONF: &str = "/etc/resolv.conf";
const UPLINK_RESOLV_CONF: &str = "/run/systemd/resolve/resolv.conf";
const STUB_RESOLV_CONF: &str = "/run/systemd/resolve/stub-resolv.conf";
/// Domains of AWS and the default image registries, which a tag namespace such as `dev` or `aws` would capture.
const INFRASTRUCTURE: [&str; 6] = ["amazonaws.com", "cloudfront.net", "ec2.internal", "ecr.aws", "k8s.io", "pkg.dev"];

/// The relay of a controller or a worker.
pub(crate) fn service(cluster: &Cluster, domains: &[String]) -> Option<Service> {
    let server = SocketAddr::new(cluster.dns_address()?, 53);
    let mut arguments =
        vec!["host-dns".into(), format!("--server={server}"), format!("--domains={}", domains.join(","))];
    // With cgroupfs the kubelet gives /etc/resolv.conf to Pods, which cannot reach the stub.
    if cluster.cgroup_driver == CgroupDriver::Systemd {
        arguments.push("--link-stub".into());
    }
    // Like the kubelet, the relay serves only its own machine and needs no restart lock.
    Some(Service { program: Component::Kubelet, ..Service::daemon("kube-host-dns", arguments) })
}

/// The domains that a host sends to cluster DNS. `api` is the API server's name or URL.
pub(crate) fn domains(cluster: &Cluster, domain: &str, tag_namespace: &str, api: Option<&str>) -> Vec<String> {
    let peers = cluster.coredns_domains.iter();
    let peers = peers.map(|peer| peer.domain.clone().unwrap_or_else(|| format!("{}.{tag_namespace}", peer.sysenv)));
    let needed: Vec<&str> = api.into_iter().chain(cluster.docker_registry_cache.as_deref()).collect();
    routed_domains(peers.chain([domain.into()]), tag_namespace, &needed)
}

/// Returns the domains to route to cluster DNS. Excludes what a machine must resolve before cluster DNS can start: the
/// `needed` names or URLs, and a tag namespace such as `example.com`, which may hold a private registry.
fn routed_domains(clusters: impl Iterator<Item = String>, tag_namespace: &str, needed: &[&str]) -> Vec<String> {
    let host = |url: &str| {
        Some(format!(".{}", url.parse::<http::Uri>().ok()?.host()?.trim_end_matches('.').to_ascii_lowercase()))
    };
    let needed: Vec<String> = needed.iter().copied().chain(INFRASTRUCTURE).filter_map(host).collect();
    let is_needed = |domain: &str| needed.iter().any(|host| host.ends_with(&format!(".{domain}")));
    let mut domains = BTreeSet::new();
    if !tag_namespace.contains('.') && !is_needed(tag_namespace) {
        domains.insert(tag_namespace.to_owned());
    }
    for domain in clusters.chain(["cluster.local".into()]) {
        if is_needed(&domain) {
            domains.extend(["node", "pod", "service", "svc"].map(|zone| format!("{zone}.{domain}")));
        } else {
            domains.insert(domain);
        }
    }
    Vec::from_iter(domains)
}

/// Makes systemd-resolved send queries for `domains`, and only those, to the local relay to cluster DNS.
///
/// resolved routes domains per network link, so this creates a link that carries no traffic. Fails if
/// `/etc/resolv.conf` bypasses resolved; `link_stub` allows repointing its symlink at resolved's stub first.
/// Idempotent. resolved keeps the settings across its own restarts.
pub async fn configure(domains: &[String], link_stub: bool) -> Result<()> {
    let error = || {
        let hint = "install iproute2 and start systemd-resolved, then run `systemctl restart kube-host-dns`";
        Code::HostDnsNotConfigured.error("cannot add the cluster domains to systemd-resolved").hint(hint)
    };

    let has_link = run(&format!("ip link show {LINK}")).await.is_ok();
    // Every kernel that runs Pods has veth, unlike the dummy driver.
    let create = if has_link { None } else { Some(format!("ip link add {LINK} type veth peer name {PEER}")) };
    let settings = [
        format!("ip address replace {LINK_ADDRESS} dev {LINK} scope global"),
        // Without multicast, LLMNR and mDNS skip the links.
        format!("ip link set {PEER} multicast off up"),
        format!("ip link set {LINK} multicast off up"),
        format!("resolvectl default-route {LINK} no"),
        format!("resolvectl dnssec {LINK} no"),
        format!("resolvectl dnsovertls {LINK} no"),
        format!("resolvectl domain {LINK} ~{}", domains.join(" ~")),
        // Last, so that the server never gets other names.
        format!("resolvectl dns {LINK} {RELAY}"),
    ];

    for line in create.into_iter().chain(settings) {
        run(&line).await.with_context(|| format!("`{line}` failed")).with_context(error)?;
    }

    let hint = format!("link {RESOLV_CONF} to {STUB_RESOLV_CONF}");
    use_stub(link_stub).context(Code::HostDnsNotConfigured.error("lookups bypass systemd-resolved").hint(hint))
}

/// Some images link `resolv.conf` to resolved's list of upstream servers. Only that link is ever replaced.
fn use_stub(may_link: bool) -> Result<()> {
    if may_link && has_stub(STUB_RESOLV_CONF) && fs_err::canonicalize(RESOLV_CONF)? == Path::new(UPLINK_RESOLV_CONF) {
        let link =
            tempfile::Builder::new().make_in("/etc", |path| std::os::unix::fs::symlink(STUB_RESOLV_CONF, path))?;
        link.persist(RESOLV_CONF)?;
        e2d_terminal::output::note(&format!("linked {RESOLV_CONF} to {STUB_RESOLV_CONF}"));
    }
    ensure!(has_stub(RESOLV_CONF), "{RESOLV_CONF} does not list 127.0.0.53");
    Ok(())
}

fn has_stub(path: &str) -> bool {
    let text = fs_err::read_to_string(path).unwrap_or_default();
    text.lines().any(|line| line.split_whitespace().eq(["nameserver", "127.0.0.53"]))
}

/// Warns if the relay runs but lookups do not reach it, which its unit only logs. A host with dnsmasq needs no relay.
pub async fn warn_if_bypassed() {
    let is_active = async |unit: &str| run(&format!("systemctl is-active --quiet {unit}")).await.is_ok();
    let servers = run(&format!("resolvectl dns {LINK}")).await.unwrap_or_default();
    let is_used = servers.contains(&RELAY.ip().to_string()) && has_stub(RESOLV_CONF);
    if !is_used && is_active("kube-host-dns").await && !is_active("dnsmasq").await {
        e2d_terminal::output::note(&format!(
            "warning: {}: this host cannot resolve cluster names; fix the cause in \
             `journalctl --unit kube-host-dns`, then run `systemctl restart kube-host-dns`",
            Code::HostDnsNotConfigured
        ));
    }
}

async fn run(line: &str) -> Result<String> {
    let mut words = line.split(' ');
    let output = process::output(Command::new(words.next().unwrap_or_default()).args(words), COMMAND_TIMEOUT).await?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_needed_to_start_cluster_dns_are_not_routed_to_it() {
        for (domain, tag_namespace, api_host, expected) in [
            ("a.corp", "corp", "api.megacorp", "a.corp,cluster.local,corp"),
            ("a.corp", "corp", "https://api.b.corp:6443", "a.corp,cluster.local"),
            ("a.dev", "dev", "10.0.0.1", "a.dev,cluster.local"),
            ("a.example.com", "example.com", "10.0.0.1", "a.example.com,cluster.local"),
            ("a.corp", "corp", "API.A.corp.", "cluster.local,node.a.corp,pod.a.corp,service.a.corp,svc.a.corp"),
        ] {
            assert_eq!(routed_domains([domain.into()].into_iter(), tag_namespace, &[api_host]).join(","), expected);
        }
    }
}
