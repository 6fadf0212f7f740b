//! Renders admin and IAM kubeconfigs, and merges them into files that may describe other clusters.

use crate::cluster::{Cluster, ClusterFile};
use crate::code::Code;
use crate::error::Coded;
use crate::node::controller::SharedSecrets;
use crate::support::input::yaml::Node;
use crate::support::{admin_ca, bundle};
use anyhow::{Context as _, Result, bail, ensure};
use camino::Utf8Path;
use control_plane_stack::Outputs;
use e2d_pki::cluster::{ClusterCa, administrator};
use e2d_pki::issue::is_up_to_date;
use e2d_pki::kubeconfig::{CaBundle, Credential, Kubeconfig, inline_credential};
use e2d_pki::leaf::BACKDATED;
use e2d_pki::{Exposure, Owner};
use e2d_terminal::output;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Map, Value};
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt as _;
use std::time::Duration;
use zeroize::Zeroizing;

/// The name of the Kubernetes CA bundle in the secret store. It has two certificates during a CA rotation.
pub const CA_BUNDLE: &str = "pki/ca.crt";
/// A name in every API server's certificate. Controllers that run an older release lack their Elastic IP there.
pub const SERVER_NAME: &str = "kubernetes";
const DNS_TIMEOUT: Duration = Duration::from_secs(5);

/// The cluster entry of a kubeconfig.
pub struct Endpoint<'a> {
    pub file: &'a ClusterFile,
    pub cluster: &'a Cluster,
    pub name: &'a str,
    pub server: String,
    /// The name to verify, if the server's certificate does not cover the host in `server`.
    pub tls_server_name: Option<&'a str>,
}

impl Endpoint<'_> {
    /// Replaces the cluster's DNS name with a controller's address if the name does not work on this machine.
    /// `reached` is where an API server has responded.
    pub(crate) async fn choose_server(&mut self, outputs: &Outputs, reached: Option<SocketAddr>) {
        let name = &outputs.endpoint;
        let public = outputs.controllers.iter().find_map(|controller| controller.public_address);
        let public = public.filter(|_| !self.cluster.api_access_cidrs.is_empty());
        let Some(address) = reached.or(public.map(|address| SocketAddr::new(address, outputs.api_port))) else {
            return;
        };
        let resolved = resolve(name, outputs.api_port).await;
        if resolved.iter().any(|one| reached.is_none_or(|reached| reached == *one)) {
            return;
        }
        let mut controllers = outputs.controllers.iter();
        let controller = controllers.find(|one| [Some(one.address), one.public_address].contains(&Some(address.ip())));
        let zone = controller.map_or("", |controller| &controller.zone);
        output::note(&format!(
            "{name} does not resolve to a reachable controller here, so kubectl will use only the one in {zone}, at {address}"
        ));
        (self.server, self.tls_server_name) = (format!("https://{address}"), Some(SERVER_NAME));
    }

    /// Renders a cluster-admin kubeconfig. Reuses the certificate in the file `existing` until it is due for renewal.
    pub fn admin(&self, secrets: &SharedSecrets, existing: Option<&Utf8Path>) -> Result<Zeroizing<String>> {
        // No command could revoke a certificate that the Kubernetes CA has signed in its place.
        if let Some(damage) = secrets.admin_ca_damage() {
            return Err(Code::InvalidClusterCa.error(damage).hint(admin_ca::REPAIR).into());
        }

        // A cluster from an earlier release has no admin CA until its Kubernetes CA has been rotated.
        let ca = secrets.admin_ca().unwrap_or_else(|| secrets.ca(ClusterCa::Kubernetes));
        let ca = ca.map_err(|error| coded(Code::InvalidClusterCa, &error))?;

        let user = format!("kubernetes-admin@{}", self.name);
        let environment = self.file.environment().unwrap_or_else(|| self.name.into());
        let mut leaf = administrator(&environment, self.cluster.key_type.into());
        if let Some(hours) = self.cluster.admin_certificate_hours {
            leaf.life = SignedDuration::from_hours(hours.into());
        }

        let now = Timestamp::now();
        let mut kept = None;
        if let Some(path) = existing {
            let pair = read(path)?.and_then(|text| inline_credential(&parse(&text).ok()?.into(), &user));
            let exposure = Exposure::from_mode(path.metadata().map_or(0, |metadata| metadata.mode()));
            if exposure == Exposure::World {
                output::note(&format!(
                    "{path} was world-readable; issuing a new key. Also rotate any other credentials in the file"
                ));
            }
            kept = pair
                .filter(|pair| is_up_to_date(&leaf, pair, exposure, ca.certificate(), now))
                .filter(|(certificate, _)| !outlives(certificate, leaf.life));
        }
        let pair = kept.map_or_else(|| ca.issue_in_memory(&leaf, now), Ok);
        let (certificate, key) = &pair.map_err(|error| coded(Code::CertificateNotIssued, &error))?;
        self.render(&secrets.get(CA_BUNDLE), &user, Credential::Inline { certificate, key })
    }

    /// Renders a kubeconfig that authenticates with AWS IAM and contains no credentials.
    pub fn iam(&self, ca_bundle: &str, role: Option<&str>, profile: Option<&str>) -> Result<Zeroizing<String>> {
        self.render(ca_bundle, self.name, Credential::AwsIam { role, profile })
    }

    fn render(&self, ca_bundle: &str, user: &str, credential: Credential<'_>) -> Result<Zeroizing<String>> {
        let authority = CaBundle::Inline(ca_bundle);
        let text = Kubeconfig { cluster: self.name, server: &self.server, authority, user, credential }.to_yaml();
        let Some(name) = self.tls_server_name else { return Ok(text) };
        let mut config: Value = serde_saphyr::from_str(&text)?;
        config["clusters"][0]["cluster"]["tls-server-name"] = name.into();
        Ok(serde_saphyr::to_string(&config)?.into())
    }
}

/// Returns whether a certificate was issued for longer than `life`, as it is after the setting has been lowered.
fn outlives(certificate: &str, life: SignedDuration) -> bool {
    bundle::parse(certificate).iter().any(|certificate| certificate.validity.lifetime() > life + BACKDATED)
}

async fn resolve(name: &str, port: u16) -> Vec<SocketAddr> {
    let lookup = tokio::time::timeout(DNS_TIMEOUT, tokio::net::lookup_host((name, port))).await;
    lookup.into_iter().flatten().flatten().collect()
}

fn coded(code: Code, error: &dyn std::error::Error) -> Coded {
    code.error(e2d_support::error::chain(error))
}

/// Reads a kubeconfig. An empty file counts as missing.
pub fn read(path: &Utf8Path) -> Result<Option<Zeroizing<String>>> {
    match e2d_support::input::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).context(unreadable(path)),
        Ok(text) => Ok((!text.trim().is_empty()).then(|| text.into())),
    }
}

/// Merges a kubeconfig into the file at `path`, atomically and with mode 0600. Follows a symbolic link.
pub fn write(path: &Utf8Path, text: Zeroizing<String>) -> Result<()> {
    let path = &path.canonicalize_utf8().unwrap_or_else(|_| path.into());
    let text = match read(path)? {
        Some(existing) if existing != text => merge(&existing, &text).context(unreadable(path))?,
        _ => text,
    };
    let owner = path.metadata().ok().map(|existing| Owner { uid: existing.uid(), gid: existing.gid() });
    fs_err::create_dir_all(path.parent().unwrap_or(path))?;
    e2d_pki::write_file(path, text.as_bytes(), 0o600, owner).with_context(|| format!("cannot write {path}"))
}

fn unreadable(path: &Utf8Path) -> Coded {
    let error = Code::InvalidKubeconfig.error(format!("cannot read existing file {path} as a kubeconfig"));
    error.hint("choose another output file; this one was not changed")
}

fn parse(text: &str) -> Result<Map<String, Value>> {
    match Node::parse(text).and_then(|root| root.to_json(&mut Vec::new())) {
        Ok(Value::Object(fields)) => Ok(fields),
        Ok(_) => bail!("expected a YAML mapping"),
        Err(problem) => bail!(problem),
    }
}

/// Adds the entries of `new` to `existing`, replacing those with the same name.
fn merge(existing: &str, new: &str) -> Result<Zeroizing<String>> {
    let (mut all, new) = (parse(existing)?, parse(new)?);
    ensure!(all.get("kind") == new.get("kind"), "expected `kind: Config`");
    for (key, value) in new {
        let Value::Array(entries) = value else {
            all.insert(key, value);
            continue;
        };
        let known = all.entry(key).or_insert(Value::Null);
        let mut kept = known.as_array().cloned().unwrap_or_default();
        kept.retain(|one| entries.iter().all(|entry| entry["name"] != one["name"]));
        kept.extend(entries);
        *known = Value::Array(kept);
    }
    Ok(serde_saphyr::to_string(&all)?.into())
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use control_plane_stack::Controller;

    /// Returns a controller in zone `a` at 10.0.0.1. A public one also has the Elastic IP 203.0.113.1.
    pub(in crate::deploy) fn controller(is_public: bool) -> Controller {
        Controller {
            zone: "a".into(),
            subnet_id: String::new(),
            group: String::new(),
            network_interface_id: String::new(),
            launch_template_id: String::new(),
            address: [10, 0, 0, 1].into(),
            public_address: is_public.then(|| [203, 0, 113, 1].into()),
        }
    }

    fn kubeconfig(cluster: &str, token: &str) -> String {
        format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: {cluster}\nclusters: []\n\
             users:\n- name: {cluster}\n  user: {{token: {token}}}\n"
        )
    }

    #[test]
    fn a_server_given_by_address_is_verified_by_name() {
        let (file, server) = (&ClusterFile::local(443), "https://192.0.2.1:443".into());
        let endpoint =
            Endpoint { file, cluster: &file.clusters[0], name: "no", server, tls_server_name: Some("kubernetes") };
        let config = kube::config::Kubeconfig::from_yaml(&endpoint.iam("CA", None, None).unwrap()).unwrap();
        assert_eq!(config.current_context.as_deref(), Some("no"));
        assert_eq!(config.clusters[0].cluster.as_ref().unwrap().tls_server_name.as_deref(), Some("kubernetes"));
    }

    #[tokio::test]
    async fn a_name_that_does_not_lead_to_a_reachable_controller_is_replaced() {
        let mut file = ClusterFile::local(443);
        file.clusters[0].api_access_cidrs = vec!["192.0.2.0/24".parse().unwrap()];
        let (private, public) = ("10.0.0.1:443", "203.0.113.1:443");
        // An address resolves to itself and an empty name to nothing, both without a DNS query.
        for (name, reached, is_replaced) in [
            ("10.0.0.1", Some(private), false),
            ("10.0.0.1", None, false),
            ("10.0.0.1", Some(public), true),
            ("", None, true),
        ] {
            let controllers = vec![controller(true)];
            let outputs = Outputs { endpoint: name.into(), api_port: 443, controllers, ..Outputs::default() };
            let (file, cluster) = (&file, &file.clusters[0]);
            let mut endpoint = Endpoint { file, cluster, name: "a", server: "name".into(), tls_server_name: None };
            endpoint.choose_server(&outputs, reached.map(|address| address.parse().unwrap())).await;
            let expected = if is_replaced { ("https://203.0.113.1:443", Some(SERVER_NAME)) } else { ("name", None) };
            assert_eq!((endpoint.server.as_str(), endpoint.tls_server_name), expected, "{name:?} {reached:?}");
        }
    }

    /// Returns the certificate in the admin kubeconfig at `path`, after a renewal with this lifetime.
    fn renew(path: &Utf8Path, secrets: &SharedSecrets, hours: Option<u32>) -> e2d_pki::Certificate {
        let mut file = ClusterFile::local(443);
        file.clusters[0].admin_certificate_hours = hours;
        let server = "https://192.0.2.1".into();
        let endpoint = Endpoint { file: &file, cluster: &file.clusters[0], name: "a", server, tls_server_name: None };

        let text = endpoint.admin(secrets, Some(path)).unwrap();
        let (certificate, _) = inline_credential(&parse(&text).unwrap().into(), "kubernetes-admin@a").unwrap();
        write(path, text).unwrap();
        bundle::parse(&certificate).remove(0)
    }

    fn add_ca(secrets: &mut SharedSecrets, stem: &str) {
        let ca = e2d_pki::Ca::create(&e2d_pki::Name::new(stem), e2d_pki::KeyType::EcdsaP256, Timestamp::now()).unwrap();
        secrets.set(&format!("{stem}.crt"), &ca.certificate_pem());
        secrets.set(&format!("{stem}.key"), &ca.key_pem().unwrap());
    }

    #[test]
    fn an_admin_certificate_is_replaced_for_a_shorter_lifetime_or_an_admin_ca() {
        let directory = tempfile::tempdir().unwrap();
        let path = &Utf8Path::from_path(directory.path()).unwrap().join("kubeconfig");
        let mut secrets = SharedSecrets::default();
        add_ca(&mut secrets, "pki/ca");

        let released = renew(path, &secrets, None);
        assert_eq!(released.issuer.common_name(), "pki/ca");
        assert_eq!(released.validity.lifetime(), SignedDuration::from_hours(8760) + BACKDATED);
        assert_eq!(renew(path, &secrets, None).serial, released.serial);

        let short = renew(path, &secrets, Some(24));
        assert_eq!(short.validity.lifetime(), SignedDuration::from_hours(24) + BACKDATED);
        assert_eq!(renew(path, &secrets, Some(24)).serial, short.serial);

        add_ca(&mut secrets, "pki/admin-ca");
        assert_eq!(renew(path, &secrets, Some(24)).issuer.common_name(), "pki/admin-ca");
    }

    #[test]
    fn the_kubernetes_ca_does_not_sign_in_place_of_a_damaged_admin_ca() {
        let (file, server) = (&ClusterFile::local(443), "https://192.0.2.1".into());
        let endpoint = Endpoint { file, cluster: &file.clusters[0], name: "a", server, tls_server_name: None };
        let mut secrets = SharedSecrets::default();
        add_ca(&mut secrets, "pki/ca");

        secrets.set(admin_ca::BUNDLE, &secrets.get(CA_BUNDLE));
        let error = endpoint.admin(&secrets, None).unwrap_err();
        assert!(error.to_string().contains("pki/admin-ca.key is missing"), "{error}");

        secrets.set(admin_ca::KEY, "damaged");
        let error = endpoint.admin(&secrets, None).unwrap_err();
        assert!(error.to_string().contains("not a usable admin CA"), "{error}");
    }

    /// S22: merging replaces only the entries with the same name, and rejects a file that is not a kubeconfig.
    #[test]
    fn merging_keeps_the_entries_of_other_clusters() {
        let both = merge(
            &format!("{}preferences: {{colors: true}}\n", kubeconfig("other", "precious")),
            &kubeconfig("own", "1"),
        );
        let merged: Value = serde_saphyr::from_str(&merge(&both.unwrap(), &kubeconfig("own", "2")).unwrap()).unwrap();
        let users = serde_json::json!([
            {"name": "other", "user": {"token": "precious"}}, {"name": "own", "user": {"token": 2}}
        ]);
        assert_eq!((&merged["users"], &merged["current-context"]), (&users, &"own".into()));
        assert_eq!(merged["preferences"]["colors"], true);
        for other in ["", "nonsense", "kind: Pod", "- 1"] {
            assert!(merge(other, &kubeconfig("own", "1")).is_err(), "{other:?}");
        }
    }
}
