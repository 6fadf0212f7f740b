//! Configuration keys that only `e2d agent` has, and the keys that it shares with `e2d run`.

use crate::config::agent::{self, Endpoint};
use crate::config::key::{Decl, Default, Key, Section, Shape, Support};
use crate::config::{ValueError, duration, value};
use camino::Utf8PathBuf;
use e2d_core::base::id::{ClusterId, Epoch};
use secrecy::SecretString;
use std::time::Duration;

pub(crate) static ENDPOINTS: Key<Endpoint> = Decl::new(
    Section::Etcd,
    "endpoints",
    "URLS",
    "Client URLs of the members",
)
.shape(Shape::Commas)
.derived_default("127.0.0.1:2379")
.detail("The agent reads from the first one that has a leader. Without a scheme, `--cacert` or `--cert` implies TLS.")
.allowed("`[http[s]://]HOST[:PORT]`, comma-separated", "https://10.0.0.1:2379")
.parse_with(Endpoint::parse);

pub(crate) static CACERT: Key<Utf8PathBuf> = Decl::new(Section::Etcd, "cacert", "FILE", "CA bundle that verifies etcd")
    .derived_default("the system's CAs")
    .allowed("a PEM file", "/etc/etcd/ca.crt")
    .parse_with(value::path);

pub(crate) static CERT: Key<Utf8PathBuf> = Decl::new(Section::Etcd, "cert", "FILE", "Client certificate")
    .detail("The TLS files are read again for each connection.")
    .allowed("a PEM file", "/etc/etcd/client.crt")
    .parse_with(value::path);

pub(crate) static KEY: Key<Utf8PathBuf> =
    Decl::new(Section::Etcd, "key", "FILE", "Private key of the client certificate")
        .allowed("a PEM file", "/etc/etcd/client.key")
        .parse_with(value::path);

pub(crate) static USER: Key<SecretString> = Decl::new(Section::Etcd, "user", "NAME", "etcd user with the root role")
    .secret()
    .allowed("NAME or NAME:PASSWORD", "root")
    .parse_with(secret);

pub(crate) static PASSWORD: Key<SecretString> =
    Decl::new(Section::Etcd, "password", "PASSWORD", "Password of the user")
        .secret()
        .detail("Other users of the machine can read flags, so prefer the variable or `--password-file`.")
        .allowed("any text", "PASSWORD")
        .parse_with(secret);

pub(crate) static PASSWORD_FILE: Key<Utf8PathBuf> =
    Decl::new(Section::Etcd, "password-file", "FILE", "File with the password, read again at each login")
        .allowed("a file with one line that is not world-readable", "/etc/e2d/password")
        .parse_with(value::path);

pub(crate) static DIAL_TIMEOUT: Key<Duration> =
    Decl::new(Section::Etcd, "dial-timeout", "DURATION", "Timeout for connecting to an endpoint")
        .default("2s")
        .allowed("100ms to 1h", "5s")
        .parse_with(timeout);

pub(crate) static COMMAND_TIMEOUT: Key<Duration> =
    Decl::new(Section::Etcd, "command-timeout", "DURATION", "Timeout of a request to etcd")
        .default("5s")
        .detail("The agent leaves a member that answers no linearizable read for this long.")
        .allowed("100ms to 1h", "10s")
        .parse_with(timeout);

pub(crate) static KUBEADM: Key<bool> =
    Decl::new(Section::Etcd, "kubeadm", "BOOL", "Find the endpoint and certificates of a kubeadm control plane node")
        .shape(Shape::Switch)
        .default("false")
        .detail("Explicit settings take precedence.")
        .allowed("true or false", "true")
        .parse_with(value::boolean);

pub(crate) static KUBEADM_DIR: Key<Utf8PathBuf> =
    Decl::new(Section::Etcd, "kubeadm-dir", "DIR", "Directory with kubeadm's `manifests` and `pki`")
        .default(agent::kubeadm::DEFAULT_DIR)
        .allowed("a directory", "/host/etc/kubernetes")
        .parse_with(value::path);

pub(crate) static ALLOW_WRITES: Key<bool> =
    Decl::new(Section::Etcd, "allow-writes", "BOOL", "Let `e2d keys restore` and `control-plane undo` write to etcd")
        .shape(Shape::Switch)
        .default("false")
        .detail("They use the agent's socket and its etcd credentials. Their previews work without this.")
        .allowed("true or false", "true")
        .parse_with(value::boolean);

pub(crate) static ACCEPT_CLUSTER_ID: Key<ClusterId> = Decl::new(
    Section::Snapshots,
    "accept-cluster-id",
    "ID",
    "Keep the backup store after etcd's cluster ID changed to this",
)
.allowed("up to 16 hexadecimal digits", "cdf818194e3a8c32")
.parse_with(cluster_id);

pub(crate) static REPLACE_EPOCH: Key<Epoch> = Decl::new(
    Section::Snapshots,
    "replace-epoch",
    "NUMBER",
    "Take the store over from the other etcd that wrote this epoch",
)
.detail("It answers `StoreOfOtherHistory`, and has no effect once the store has a later epoch.")
.allowed("an epoch from `e2d snapshot list`", "3")
.parse_with(epoch);

/// The keys that also have an `ETCDCTL_*` variable.
static ETCDCTL: [&Decl; 8] = [
    &ENDPOINTS.decl,
    &CACERT.decl,
    &CERT.decl,
    &KEY.decl,
    &USER.decl,
    &PASSWORD.decl,
    &DIAL_TIMEOUT.decl,
    &COMMAND_TIMEOUT.decl,
];

/// Returns the keys that `e2d run` lacks.
pub fn own() -> impl Iterator<Item = &'static Decl> {
    let others = [
        &PASSWORD_FILE.decl,
        &KUBEADM.decl,
        &KUBEADM_DIR.decl,
        &ALLOW_WRITES.decl,
        &ACCEPT_CLUSTER_ID.decl,
        &REPLACE_EPOCH.decl,
    ];
    ETCDCTL.into_iter().chain(others)
}

/// Returns every key of `e2d agent`.
pub fn all() -> impl Iterator<Item = Decl> {
    own().copied().chain(super::all().filter_map(shared))
}

/// Returns a key of `e2d run` with the agent's help for it, or `None` if the agent lacks it.
pub fn shared(key: &Decl) -> Option<Decl> {
    const LISTENER: &str = "It serves plain HTTP to anyone. `0.0.0.0` means all interfaces.";
    let reword = |help, detail, default| Some(Decl { default, help, detail, ..*key });

    let is_backup_key = key.section == Section::Snapshots && !key.name.starts_with("restore-");
    match key.name {
        _ if key.effect != Support::Works => None,
        "data-dir" => reword("Directory for the admin socket and scratch files", "It must not be etcd's.", key.default),
        "name" => reword("Name of this agent", "", Default::Found("the hostname")),
        "metrics-addr" => reword("Listen address for `/metrics`, `/healthz` and `/readyz`", LISTENER, Default::None),
        "probe-addr" => reword(key.help, LISTENER, Default::None),
        "snapshot-url" => Some(Decl {
            default: Default::None,
            detail: "Required. All agents of a cluster use the same store.",
            allowed: "file://DIR/, s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/ or gs://BUCKET/PREFIX/",
            ..*key
        }),
        "delta-interval" => Some(key.detail("").allowed("a duration from 100ms to 365d", key.example)),
        "etcd-bin-dir" => reword("Directory of etcd and etcdutl, for restore drills", "", key.default),
        "etcd-versions-dir" => reword("Directory of etcd releases, for restore drills", "", key.default),
        "scratch-dir" => {
            reword(key.help, "The copies are not encrypted, and are in the private subdirectory `e2d`.", key.default)
        }
        name if name == "config" || is_backup_key || key.section == Section::Log => Some(*key),
        _ => None,
    }
}

/// Returns the name of etcdctl's variable for a key, if it has one.
pub fn etcdctl_variable(key: &Decl) -> Option<String> {
    let has_variable = ETCDCTL.iter().any(|other| other.name == key.name);
    has_variable.then(|| format!("ETCDCTL_{}", key.name.replace('-', "_").to_ascii_uppercase()))
}

fn secret(text: &str) -> Result<SecretString, ValueError> {
    if text.is_empty() { Err(ValueError::new("empty value")) } else { Ok(text.into()) }
}

fn timeout(text: &str) -> Result<Duration, ValueError> {
    let timeout = duration::at_least(Duration::from_millis(100), text)?;
    if timeout > Duration::from_hours(1) { Err(ValueError::new("longer than 1h")) } else { Ok(timeout) }
}

fn cluster_id(text: &str) -> Result<ClusterId, ValueError> {
    u64::from_str_radix(text, 16).map(ClusterId).map_err(|_| ValueError::new("not a hexadecimal cluster ID"))
}

fn epoch(text: &str) -> Result<Epoch, ValueError> {
    text.parse().ok().filter(|number| *number > 0).map(Epoch).ok_or_else(|| ValueError::new("not a positive number"))
}
