//! Finds etcd's endpoints and client certificate on a kubeadm control plane node.
//!
//! It reads the static Pod manifests in kubeadm's layout, with one `- --flag=value` on each line.

use super::Endpoint;
use crate::config::{KeyPair, ValueError};
use camino::{Utf8Path, Utf8PathBuf};
use std::io;

pub(crate) const DEFAULT_DIR: &str = "/etc/kubernetes";
const DEFAULT_ENDPOINT: &str = "https://127.0.0.1:2379";

pub(crate) struct Access {
    pub(crate) endpoints: Vec<Endpoint>,
    pub(crate) ca_cert: Option<Utf8PathBuf>,
    pub(crate) client: Option<KeyPair>,
}

/// Reads the manifests in `dir`. They are optional: a Pod may mount only the certificates, and a restore moves them away.
pub(crate) fn discover(dir: &Utf8Path) -> Result<Access, ValueError> {
    let read = |name| match fs_err::read_to_string(dir.join("manifests").join(name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        text => text.map_err(|error| ValueError::with_hint(error.to_string(), "run the agent as root")),
    };

    from_manifests(dir, &read("etcd.yaml")?, &read("kube-apiserver.yaml")?).map_err(|error| {
        let reason = format!("invalid etcd URL in {dir}/manifests: {}", error.reason);
        ValueError::with_hint(reason, "pass --endpoints, --cacert, --cert and --key instead")
    })
}

fn from_manifests(dir: &Utf8Path, etcd: &str, api_server: &str) -> Result<Access, ValueError> {
    let endpoints = |urls: &str| urls.split(',').map(Endpoint::parse).collect::<Result<Vec<_>, _>>();
    let path = |manifest: &str, name: &str| {
        let path = Utf8Path::new(flag(manifest, name)?);
        Some(path.strip_prefix(DEFAULT_DIR).map_or_else(|_| path.to_owned(), |inside| dir.join(inside)))
    };

    // An external etcd has no manifest here.
    if etcd.is_empty()
        && let Some(urls) = flag(api_server, "etcd-servers")
    {
        let client = path(api_server, "etcd-certfile").zip(path(api_server, "etcd-keyfile"));
        let client = client.map(|(cert, key)| KeyPair { cert, key });
        return Ok(Access { endpoints: endpoints(urls)?, ca_cert: path(api_server, "etcd-cafile"), client });
    }

    let urls = flag(etcd, "advertise-client-urls").unwrap_or(DEFAULT_ENDPOINT);
    let ca_cert = path(etcd, "trusted-ca-file").unwrap_or_else(|| dir.join("pki/etcd/ca.crt"));
    let cert = ca_cert.with_file_name("healthcheck-client.crt");
    let key = ca_cert.with_file_name("healthcheck-client.key");
    Ok(Access { endpoints: endpoints(urls)?, ca_cert: Some(ca_cert), client: Some(KeyPair { cert, key }) })
}

/// Returns the last value of a flag.
fn flag<'a>(manifest: &'a str, name: &str) -> Option<&'a str> {
    manifest.lines().rev().find_map(|line| {
        let item = line.trim().strip_prefix("- ")?.split_whitespace().next()?;
        item.trim_matches(['"', '\'']).strip_prefix("--")?.strip_prefix(name)?.strip_prefix('=')
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const API_SERVER: &str = "
    - --etcd-servers=https://a:2379,https://b:2379
    - --etcd-cafile=/etc/kubernetes/pki/ca.crt
    - --etcd-certfile=/tls/api.crt
    - --etcd-keyfile=/tls/api.key";

    fn found(etcd: &str, api_server: &str) -> String {
        let access = from_manifests("/host".into(), etcd, api_server).unwrap();
        format!("{} {} {}", access.endpoints.last().unwrap(), access.ca_cert.unwrap(), access.client.unwrap().key)
    }

    #[test]
    fn local_etcd_is_preferred_to_the_api_servers_settings() {
        let etcd = "
    - \"--advertise-client-urls=https://[fd00::1]:2379\" # edited
    - --trusted-ca-file=/certs/ca.crt
    # - --trusted-ca-file=/old/ca.crt
    - --peer-trusted-ca-file=/peer/ca.crt";
        assert_eq!(found(etcd, API_SERVER), "https://[fd00::1]:2379 /certs/ca.crt /certs/healthcheck-client.key");
    }

    #[test]
    fn external_etcd_is_reached_as_the_api_server_does() {
        assert_eq!(found("", API_SERVER), "https://b:2379 /host/pki/ca.crt /tls/api.key");
    }

    #[test]
    fn defaults_apply_without_manifests() {
        assert_eq!(found("", ""), "https://127.0.0.1:2379 /host/pki/etcd/ca.crt /host/pki/etcd/healthcheck-client.key");
    }
}
