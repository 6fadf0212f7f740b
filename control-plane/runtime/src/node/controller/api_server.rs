//! kube-apiserver flags, and its admission, authentication, audit and encryption configuration.

use super::authenticator::WEBHOOK;
use super::{CIPHER_SUITES, CONFIG_DIR, Controller, yaml};
use crate::cluster::OidcProvider;
use crate::cluster::components::{built_in_issuer, flags, pod_security};
use crate::node::service::{Flags, Ready, Service};
use crate::node::tree::{File, Private};
use e2d_pki::cluster::secrets::{ENCRYPTION_KEYS, parse_encryption_keys};
use e2d_pki::cluster::{AGGREGATOR_NAME, ClusterCa, Component, SERVICE_ACCOUNT_KEY_FILES};
use serde_json::{Map, Value, json};
use zeroize::Zeroizing;

const ADMISSION: &str = "admission.yaml";
const AUDIT_POLICY: &str = "audit-policies/policy.yaml";
const AUTHENTICATION: &str = "authentication.yaml";
const ENCRYPTION: &str = "encryption.yaml";
/// The service account token issuer of a cluster without a public endpoint.
const ISSUER: &str = "https://kubernetes.default.svc.cluster.local";
/// The client URL of the local etcd member.
const ETCD: &str = "https://127.0.0.1:2379";

impl Controller {
    /// Describes the kube-apiserver service: its arguments, its readiness probe, and the files whose change requires a
    /// restart. Includes the cluster file's extra flags and files. Writes nothing.
    pub(super) fn api_server(&self) -> Service {
        let extras = self.cluster.components.api_server();
        let public_file = |name: &str, text| File::public(format!("{CONFIG_DIR}/{name}"), text);

        let mut configuration = self.ca_files(&ClusterCa::ALL);
        configuration.extend([
            public_file(ADMISSION, self.admission()),
            public_file(AUDIT_POLICY, audit_policy(&self.cluster.audit_rules)),
            // The API server reloads this file, but silently keeps the old settings if it is invalid. Listing it here
            // forces a restart, which exposes the error.
            public_file(AUTHENTICATION, authentication(&self.cluster.oidc_providers)),
            self.service_account_public_key(),
        ]);
        configuration.extend(self.webhook());

        // No automatic reload: new keys take effect by a rolling restart, so a bad key stops at one API server.
        configuration.push(File {
            path: format!("{CONFIG_DIR}/{ENCRYPTION}").into(),
            text: encryption_configuration(&self.secrets.get(ENCRYPTION_KEYS)),
            private: Private::To(Component::ApiServer),
        });
        configuration.extend(extras.to_files(Private::To(Component::ApiServer)));

        Service {
            name: "kube-apiserver",
            binary: "kube-apiserver",
            program: Component::ApiServer,
            arguments: extras.arguments(self.api_server_flags(), &self.root),
            environment: [].into(),
            configuration,
            ready: Ready::Https { port: self.cluster.api_port, path: "/readyz" },
        }
    }

    /// Returns the flags of kube-apiserver, before the cluster file's custom flags are merged in.
    fn api_server_flags(&self) -> Flags {
        let with_key_pair = |flags: Flags, [certificate, key]: [&str; 2], stem: &str| {
            flags.set(certificate, self.path(&format!("{stem}.crt"))).set(key, self.path(&format!("{stem}.key")))
        };
        let log = self.root.join("var/log/kubernetes/apiserver.audit.log");
        let [signing_key, verifying_key] = SERVICE_ACCOUNT_KEY_FILES;

        let flags = Flags::default()
            .set("advertise-address", self.machine.address)
            .set("secure-port", self.cluster.api_port)
            .set("admission-control-config-file", self.path(ADMISSION))
            .set("allow-privileged", true)
            .set("audit-log-path", log)
            .set("audit-log-maxage", 30)
            .set("audit-log-maxbackup", 10)
            .set("audit-log-maxsize", 100)
            .set("audit-policy-file", self.path(AUDIT_POLICY))
            .set("authentication-config", self.path(AUTHENTICATION))
            .set("authorization-mode", "Node,RBAC")
            .set("client-ca-file", self.client_ca_path())
            .set("enable-admission-plugins", "NodeRestriction")
            // Webhooks must be reachable before kube-proxy runs on a new controller.
            .set("enable-aggregator-routing", true)
            .set("enable-bootstrap-token-auth", true)
            .set("encryption-provider-config", self.path(ENCRYPTION))
            .set("etcd-servers", ETCD)
            .set("etcd-cafile", self.ca_path(ClusterCa::Etcd));

        let flags = with_key_pair(flags, ["etcd-certfile", "etcd-keyfile"], "pki/etcd-apiserver")
            .set("goaway-chance", "0.001")
            .set("kubelet-certificate-authority", self.ca_path(ClusterCa::Kubernetes))
            .set("kubelet-preferred-address-types", "InternalIP,InternalDNS,Hostname,ExternalIP");
        let flags =
            with_key_pair(flags, ["kubelet-client-certificate", "kubelet-client-key"], "pki/apiserver-kubelet-client")
                .set("profiling", false);

        let flags = with_key_pair(flags, ["proxy-client-cert-file", "proxy-client-key-file"], "pki/proxy")
            .set("requestheader-allowed-names", AGGREGATOR_NAME)
            .set("requestheader-client-ca-file", self.ca_path(ClusterCa::Aggregation))
            .set("requestheader-extra-headers-prefix", "X-Remote-Extra-")
            .set("requestheader-group-headers", "X-Remote-Group")
            .set("requestheader-username-headers", "X-Remote-User")
            .set("service-account-key-file", self.path(verifying_key))
            .set("service-account-signing-key-file", self.path(signing_key))
            .set("service-cluster-ip-range", self.cluster.service_cidr)
            // Keep serving after `/readyz` starts to fail, until clients have noticed.
            .set("shutdown-delay-duration", "5s")
            // Otherwise an open exec or log stream delays the shutdown, and e2d's final delta, by a minute.
            .set("shutdown-send-retry-after", true)
            // Otherwise the shutdown waits a minute for watches, which never end on their own.
            .set("shutdown-watch-termination-grace-period", "5s");

        let flags = with_key_pair(flags, ["tls-cert-file", "tls-private-key-file"], "pki/apiserver")
            .set("tls-cipher-suites", CIPHER_SUITES.join(","))
            .set("tls-min-version", "VersionTLS12");

        // `set` appends, so the flag is repeated for each issuer.
        let issuers = self.service_account_issuers();
        let mut flags = issuers.iter().fold(flags, |flags, issuer| flags.set("service-account-issuer", issuer));

        // Custom audiences are appended to this flag later. Start with its default, so that existing tokens stay valid.
        let has_custom_audiences =
            flags::entries(&self.cluster.components.api_server.flags).any(|(name, _)| name == "api-audiences");
        if has_custom_audiences {
            flags = flags.set("api-audiences", issuers.join(","));
        }

        if self.cluster.enable_iam_authenticator {
            flags = flags
                .set("authentication-token-webhook-config-file", self.path(WEBHOOK))
                .set("authentication-token-webhook-version", "v1");
        }

        flags
    }

    /// The first issuer is used for new tokens. All are accepted, so existing tokens stay valid when the first changes.
    fn service_account_issuers(&self) -> Vec<String> {
        let own = self.endpoint.as_deref().map(built_in_issuer).into_iter().chain([ISSUER.into()]);
        let given = &self.cluster.service_account_issuers;
        given.iter().cloned().chain(own.filter(|issuer| !given.contains(issuer))).collect()
    }

    /// Returns the admission configuration: Pod Security, and the plugins that `files` configures.
    fn admission(&self) -> String {
        let extras = self.cluster.components.api_server();
        let mut plugins =
            vec![json!({"name": "PodSecurity", "configuration": pod_security::configuration(&self.cluster)})];
        for (plugin, file) in extras.admission_files() {
            plugins.push(json!({"name": plugin, "path": self.root.join(extras.file_path(file))}));
        }
        yaml(&json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": plugins}))
    }
}

/// Returns the authentication configuration: the OIDC providers, and anonymous access to the health endpoints only.
fn authentication(providers: &[OidcProvider]) -> String {
    let conditions = ["/livez", "/readyz", "/healthz"].map(|path| json!({"path": path}));
    let mut configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "AuthenticationConfiguration",
        "anonymous": {"enabled": true, "conditions": conditions},
    });
    if !providers.is_empty() {
        configuration["jwt"] = providers.iter().map(OidcProvider::authenticator).collect();
    }
    yaml(&configuration)
}

fn audit_policy(custom_rules: &[Map<String, Value>]) -> String {
    let rules = if custom_rules.is_empty() { built_in_audit_rules() } else { json!(custom_rules) };
    yaml(&json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"], "rules": rules}))
}

/// Logs request metadata, with bodies only for Pod changes and `SubjectAccessReview` requests. The body of a Secret is
/// never logged.
fn built_in_audit_rules() -> Value {
    let resources = |group: &str, names: &[&str]| json!([{"group": group, "resources": names}]);
    let leases = resources("coordination.k8s.io", &["leases"]);
    json!([
        {"level": "None", "nonResourceURLs": ["/healthz*", "/livez*", "/readyz*", "/logs", "/metrics", "/swagger*", "/openapi*", "/version"]},
        // Lease renewals occur every two seconds, and would flood the log.
        {"level": "None", "resources": leases, "users": ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]},
        {"level": "None", "resources": leases, "userGroups": ["system:nodes", "cloud-lifecycle-controller"]},
        // The node controller polls.
        {"level": "None", "verbs": ["get", "list"], "userGroups": ["cloud-lifecycle-controller"]},
        // The DNS server renews its watch every few seconds.
        {"level": "None", "verbs": ["watch"], "userGroups": ["control-plane:dns"]},
        {"level": "Metadata", "resources": resources("authentication.k8s.io", &["tokenreviews"])},
        {"level": "RequestResponse", "resources": resources("authorization.k8s.io", &["subjectaccessreviews"])},
        {"level": "RequestResponse", "resources": resources("", &["pods"]), "verbs": ["create", "update", "patch", "delete", "deletecollection"]},
        {"level": "Metadata"},
    ])
}

/// Returns the encryption configuration. Secrets are encrypted with the first key and decrypted with any key. Secrets
/// stored unencrypted remain readable.
fn encryption_configuration(keys: &str) -> Zeroizing<String> {
    let mut text = Zeroizing::new(String::with_capacity(keys.len() * 2 + 1024));
    text.push_str("apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n");
    text.push_str("- resources: [secrets]\n  providers:\n  - secretbox:\n      keys:\n");
    // The keys were validated when they were read from the secret store.
    for (name, key) in parse_encryption_keys(keys).unwrap_or_default() {
        // Quote the name, or YAML would parse an all-digit name as a number.
        for part in ["      - name: \"", name, "\"\n        secret: ", key, "\n"] {
            text.push_str(part);
        }
    }
    text.push_str("  - identity: {}\n");
    text
}
