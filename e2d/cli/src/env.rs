//! `e2d env`: environment variables that point etcdctl at the cluster.
//!
//! Endpoints come from the daemon, then from the member list on disk, then from this node's configuration.
//! Certificate paths come from this command's configuration, then from the daemon. No key is read, and etcd is not
//! contacted.

use super::exit::{Exit, Failure};
use super::output::{Format, json, print};
use super::rpc;
use super::site::SiteArgs;
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use e2d_core::state::local_state::SavedClusterState;
use e2d_runtime::config::{self, ClientConfig, KeyPair};
use e2d_runtime::proto::StatusReply;
use e2d_runtime::proto::conventions::DaemonStatus as _;
use e2d_runtime::status::code::Code;
use e2d_runtime::status::disk;
use e2d_terminal::conventions::Flags as _;
use std::fmt::Write as _;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The variables, in the order in which they are printed.
type Variables = Vec<(&'static str, String)>;

/// The API version variable. etcdctl 3.4 and later default to version 3, and 3.6 warns if it is set.
const API: &str = "ETCDCTL_API";
/// The TLS variables of etcdctl.
const TLS: [&str; 3] = ["ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"];

/// Why the variables cannot be printed.
#[derive(Debug, thiserror::Error)]
enum EnvError {
    /// etcd uses TLS, and no certificate is configured.
    #[error("etcd requires a client certificate, but ca-cert, server-cert or server-key is not set")]
    NoCertificates,
    /// A value contains a NUL byte.
    #[error("cannot quote {0:?} for a shell")]
    Unquotable(String),
}

/// Arguments of `e2d env`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  eval \"$(e2d env)\" && etcdctl member list")]
pub struct EnvArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    #[arg(output_flag(), help = "Output format; `table` prints shell commands")]
    pub output: Format,
}

impl EnvArgs {
    /// Prints the environment variables that connect etcdctl to this cluster, for a shell or as JSON.
    ///
    /// The endpoints come from the daemon, or from the state saved on disk if it does not respond. If there are none,
    /// the local endpoint is used.
    pub fn execute(&self) -> Result<(), Failure> {
        let raw_config =
            self.site.raw_config(std::env::vars_os()).read_file().map_err(config::InvalidConfigError::from)?;
        let mut access = config::parse_client(&raw_config)?;
        super::print_warnings(&raw_config);

        let socket = self.site.socket_path(&access.site);
        let endpoints = match rpc::block_on(rpc::status(&socket)) {
            Ok(reply) if reply.daemon().is_agent() => {
                return Err(rpc::unsupported_by_agent(
                    "give etcdctl the endpoints and certificates that the agent has",
                ));
            }
            Ok(reply) => {
                // If this command was given no CA, use the daemon's TLS files.
                if let (None, Some(files)) = (&access.authority, &reply.client_files) {
                    access.authority = Some(files.authority.clone().into());
                    let cert = files.certificate.clone().into();
                    let key = files.key.clone().into();
                    access.server = Some(KeyPair { cert, key });
                }
                endpoints_from_daemon(&reply, &access)
            }
            // Fall back to the disk, because etcdctl is needed most when the daemon is broken.
            Err(_) => endpoints_from_disk(&disk::recall(&access.site.data_dir)?, &access),
        };
        let endpoints = if endpoints.is_empty() { vec![local_endpoint(&access)] } else { endpoints };

        let variables = variables(&endpoints, &access).map_err(|error| {
            let hint = "pass the daemon's configuration with --config FILE or E2D_CONFIG";
            Failure::with_hint(Exit::BadConfiguration, error, hint).reason(Code::ClientCertificateMissing)
        })?;

        print(&match self.output {
            Format::Table => for_shell(&variables).map_err(|error| Failure::failed(error).reason("OutputFailed"))?,
            Format::Json => {
                let object: serde_json::Map<_, _> =
                    variables.into_iter().map(|(name, value)| (name.to_owned(), value.into())).collect();
                json(&object)?
            }
        })
    }
}

/// Returns the client URLs of the started voters. A learner rejects most etcdctl requests.
fn endpoints_from_daemon(reply: &StatusReply, access: &ClientConfig) -> Vec<String> {
    let voters = reply.members.iter().filter(|member| member.started && !member.learner);
    let url = |member: &e2d_runtime::proto::Member| match member.client_url.as_str() {
        "" => client_url(&member.peer_url, access),
        url => Some(url.to_owned()),
    };
    voters.filter_map(url).collect()
}

fn endpoints_from_disk(saved: &SavedClusterState, access: &ClientConfig) -> Vec<String> {
    saved.last_members().iter().filter_map(|member| client_url(&member.peer_url, access)).collect()
}

/// Derives a client URL from a peer URL, assuming the same client port as on this node.
fn client_url(peer_url: &str, access: &ClientConfig) -> Option<String> {
    let url: e2d_etcd::launch::Url = peer_url.parse().ok()?;
    let scheme = if url.is_tls() { "https" } else { "http" };
    let host = url.authority().rsplit_once(':').map_or(url.host(), |(host, _)| host);
    Some(format!("{scheme}://{host}:{}", access.client_port))
}

/// Returns this node's configured client URL. Defaults to loopback, where etcd always listens.
fn local_endpoint(access: &ClientConfig) -> String {
    let scheme = if access.authority.is_some() { "https" } else { "http" };
    let address = SocketAddr::new(access.host.unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST)), access.client_port);
    format!("{scheme}://{address}")
}

fn variables(endpoints: &[String], access: &ClientConfig) -> Result<Variables, EnvError> {
    let mut variables = vec![(API, "3".to_owned()), ("ETCDCTL_ENDPOINTS", endpoints.join(","))];
    if endpoints.iter().any(|endpoint| endpoint.starts_with("https:")) {
        let (ca_cert, server) =
            access.authority.as_ref().zip(access.server.as_ref()).ok_or(EnvError::NoCertificates)?;
        let (cert, key) = find_client_pair(&server.cert).unwrap_or_else(|| (server.cert.clone(), server.key.clone()));
        let absolute = |path: &Utf8Path| camino::absolute_utf8(path).unwrap_or_else(|_| path.to_owned()).into_string();
        variables.extend(TLS.into_iter().zip([absolute(ca_cert), absolute(&cert), absolute(&key)]));
    }
    Ok(variables)
}

/// Finds the client certificate that `e2d pki gencerts` writes next to the server certificate. If there is none, the
/// caller uses the server certificate, which also allows client authentication.
fn find_client_pair(server_cert: &Utf8Path) -> Option<(Utf8PathBuf, Utf8PathBuf)> {
    let pair = (server_cert.with_file_name("client.crt"), server_cert.with_file_name("client.key"));
    (pair.0.is_file() && pair.1.is_file()).then_some(pair)
}

/// Renders POSIX shell commands. Unsets the API version, and TLS variables left over from another cluster.
fn for_shell(variables: &Variables) -> Result<String, EnvError> {
    // Without the semicolon, an unquoted `eval $(e2d env)` would be one long `unset`.
    let mut text = format!("unset {API};\n");
    for (name, value) in variables.iter().filter(|(name, _)| *name != API) {
        let value = shlex::try_quote(value).map_err(|_| EnvError::Unquotable(value.clone()))?;
        let _ = writeln!(text, "export {name}={value}");
    }
    if !variables.iter().any(|(name, _)| TLS.contains(name)) {
        let _ = writeln!(text, "unset {}", TLS.join(" "));
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::MemberId;
    use e2d_core::state::lineage::StoredMember;
    use e2d_runtime::config::RawConfig;
    use e2d_runtime::proto::Member;

    fn plain_access() -> ClientConfig {
        config::parse_client(&RawConfig::new([], [])).unwrap()
    }

    fn tls_access() -> ClientConfig {
        let server = KeyPair { cert: "/k/it's/s.crt".into(), key: "/k/$(id)/s.key".into() };
        ClientConfig { authority: Some("/k/ca crt".into()), server: Some(server), ..plain_access() }
    }

    #[test]
    fn local_endpoint_follows_host_port_and_tls() {
        assert_eq!(local_endpoint(&plain_access()), "http://127.0.0.1:2379");
        let reach = ClientConfig { host: Some("::1".parse().unwrap()), client_port: 9, ..tls_access() };
        assert_eq!(local_endpoint(&reach), "https://[::1]:9");
    }

    #[test]
    fn endpoints_are_the_client_urls_of_started_voters() {
        let member = |peer: &str, client: &str, learner, started| Member {
            peer_url: peer.into(),
            client_url: client.into(),
            learner,
            started,
            ..Member::default()
        };
        let members = vec![
            member("http://10.0.0.1:2380", "http://10.0.0.1:4001", false, true),
            member("http://[fd00::2]:2380", "", false, true),
            member("http://10.0.0.3:2380", "", true, true),
            member("http://10.0.0.4:2380", "", false, false),
        ];
        let reply = StatusReply { members, ..StatusReply::default() };
        assert_eq!(endpoints_from_daemon(&reply, &plain_access()), ["http://10.0.0.1:4001", "http://[fd00::2]:2379"]);
    }

    #[test]
    fn endpoints_fall_back_to_the_member_list_on_disk() {
        let member = StoredMember {
            node: None,
            member: MemberId(1),
            peer_url: "https://10.0.0.1:2380".into(),
            instance: None,
            launch: None,
            machine: None,
            mounted: false,
            learner: false,
            started: true,
        };
        let saved = SavedClusterState { members: vec![member], ..SavedClusterState::default() };
        assert_eq!(endpoints_from_disk(&saved, &plain_access()), ["https://10.0.0.1:2379"]);
        assert_eq!(endpoints_from_disk(&SavedClusterState::default(), &plain_access()), Vec::<String>::new());
    }

    /// Shell metacharacters in a path are quoted, never executed.
    #[test]
    fn shell_output_quotes_metacharacters() {
        let variables = variables(&["https://10.0.0.1:2379".into()], &tls_access()).unwrap();
        let script = for_shell(&variables).unwrap() + "env";
        let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
        let seen = String::from_utf8(output.stdout).unwrap();
        for (name, value) in [("CACERT", "/k/ca crt"), ("CERT", "/k/it's/s.crt"), ("KEY", "/k/$(id)/s.key")] {
            assert!(seen.lines().any(|line| line == format!("ETCDCTL_{name}={value}")), "{seen}");
        }
        let plain = for_shell(&vec![("ETCDCTL_API", "3".into())]).unwrap();
        assert_eq!(plain, "unset ETCDCTL_API;\nunset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY\n");
    }

    #[test]
    fn https_endpoints_require_a_client_certificate() {
        assert!(matches!(variables(&["https://a:1".into()], &plain_access()), Err(EnvError::NoCertificates)));
    }
}
