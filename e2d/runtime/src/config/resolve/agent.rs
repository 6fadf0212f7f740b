//! Builds the configuration of `e2d agent` from its keys.

use super::reader::{Read, Reader};
use super::sections::values;
use crate::config::address::{Listen, Seed, SeedHost};
use crate::config::agent::{AgentConfig, CLIENT_PORT, Endpoint, Password, SourceConfig, kubeadm};
use crate::config::key::{Decl, Key};
use crate::config::keys::{self, agent as own};
use crate::config::store::Location;
use crate::config::value::Size;
use crate::config::{
    ConfigError, InvalidConfigError, KeyPair, Origin, RawConfig, Schedule, SiteConfig, ValueError, Warning,
};
use secrecy::ExposeSecret as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::LazyLock;

/// Parses and validates the agent's settings. With `--kubeadm`, it reads kubeadm's manifests.
pub fn parse_agent(raw: &RawConfig) -> Result<(AgentConfig, Vec<Warning>), InvalidConfigError> {
    let unused = crate::config::check_unused(raw, keys::all().filter(|key| own::shared(key).is_none()), "e2d run")?;
    let mut warnings =
        [unused, raw.unknown_variables(), raw.ignored_etcdctl_variables(), crate::config::suspicious_values(raw)]
            .concat();
    warnings.extend(raw.unread_file());

    let mut reader = Reader::new(raw)?;
    let config = reader.agent();
    let config = reader.finish(config).map_err(with_agent_keys)?;

    warnings.extend(unused_tls_files(&config.source));
    Ok((config, warnings))
}

/// Makes each error list the values that the agent allows, which can be fewer than those of `e2d run`.
fn with_agent_keys(mut error: InvalidConfigError) -> InvalidConfigError {
    static KEYS: LazyLock<Vec<Decl>> = LazyLock::new(|| own::all().collect());

    for problem in &mut error.problems {
        if let ConfigError::BadValue { key, .. } = problem
            && let Some(agent_key) = KEYS.iter().find(|agent_key| agent_key.name == key.name)
        {
            *key = agent_key;
        }
    }
    error
}

/// Without TLS, the agent never opens these files, so not even a wrong path would show.
fn unused_tls_files(source: &SourceConfig) -> Option<Warning> {
    let has_files = !source.has_kubeadm_files && (source.ca_cert.is_some() || source.client.is_some());
    let uses_tls = source.endpoints.iter().any(Endpoint::uses_tls);

    (has_files && !uses_tls).then(|| Warning {
        message: "cacert, cert and key are ignored, because every endpoint starts with http://".into(),
        hint: "use https:// in --endpoints, or remove those settings".into(),
    })
}

impl Reader<'_> {
    fn agent(&mut self) -> Read<AgentConfig> {
        // Read every key before returning on an error, so that all errors are reported.
        let site = self.agent_site();
        let source = self.source();
        let snapshots = self.agent_snapshots();
        let label = self.optional(&keys::NAME);
        let log = self.log();
        let metrics_addr = self.listener(&keys::METRICS_ADDR);
        let probe_addr = self.listener(&keys::PROBE_ADDR);
        let allow_writes = self.one(&own::ALLOW_WRITES);
        let accepted_cluster = self.optional(&own::ACCEPT_CLUSTER_ID);
        let replaced_epoch = self.optional(&own::REPLACE_EPOCH);

        let site = site?;
        let replica = self.replica(&site)?;
        self.check_store_settings(&site, replica.as_ref())?;

        Ok(AgentConfig {
            replica,
            site,
            label: label?.map(|(label, _)| label),
            snapshots: snapshots?,
            log: log?,
            metrics_addr: metrics_addr?,
            probe_addr: probe_addr?,
            source: source?,
            allow_writes: allow_writes?.0,
            accepted_cluster: accepted_cluster?.map(|(cluster, _)| cluster),
            replaced_epoch: replaced_epoch?.map(|(epoch, _)| epoch),
        })
    }

    fn agent_site(&mut self) -> Read<SiteConfig> {
        // Only a single node has a default store.
        let site = self.site(Size::Three)?;
        if site.store == Location::None {
            let hint = "pass --snapshot-url s3://BUCKET/PREFIX/ or file:///DIRECTORY/";
            return self.refuse(&keys::SNAPSHOT_URL.decl, "the agent needs a backup store", hint);
        }
        Ok(site)
    }

    fn agent_snapshots(&mut self) -> Read<Schedule> {
        let snapshots = self.snapshots()?;
        let hint = "set a positive interval, or leave it unset";

        if snapshots.delta_interval.is_zero() {
            return self.refuse(&keys::DELTA_INTERVAL.decl, "the agent needs deltas", hint);
        }
        Ok(snapshots)
    }

    fn listener(&mut self, key: &'static Key<Listen>) -> Read<Option<SocketAddr>> {
        Ok(self.optional(key)?.map(|(listen, _)| listen.resolve(Ipv4Addr::UNSPECIFIED.into())))
    }

    fn source(&mut self) -> Read<SourceConfig> {
        let endpoints = self.many(&own::ENDPOINTS);
        let ca_cert = self.path(&own::CACERT);
        let client = self.client_certificate();
        let user = self.user();
        let dial_timeout = self.one(&own::DIAL_TIMEOUT);
        let command_timeout = self.one(&own::COMMAND_TIMEOUT);

        let defaults = self.default_access()?;
        let (ca_cert, client) = (ca_cert?, client?);
        let has_kubeadm_files = defaults.ca_cert.is_some() && ca_cert.is_none() && client.is_none();
        let ca_cert = ca_cert.or(defaults.ca_cert);
        let client = client.or(defaults.client);

        let mut endpoints = values(endpoints?);
        if endpoints.is_empty() {
            endpoints = defaults.endpoints;
        }
        for endpoint in &mut endpoints {
            endpoint.tls.get_or_insert(ca_cert.is_some() || client.is_some());
        }

        Ok(SourceConfig {
            endpoints,
            ca_cert,
            client,
            has_kubeadm_files,
            user: user?,
            dial_timeout: dial_timeout?.0,
            command_timeout: command_timeout?.0,
        })
    }

    fn default_access(&mut self) -> Read<kubeadm::Access> {
        let (is_kubeadm, origin) = self.one(&own::KUBEADM)?;
        if !is_kubeadm {
            self.reject(&own::KUBEADM_DIR.decl, "kubeadm is not set", "add --kubeadm")?;
            let address = Seed { host: SeedHost::Ip(Ipv4Addr::LOCALHOST.into()), port: CLIENT_PORT };
            return Ok(kubeadm::Access {
                endpoints: vec![Endpoint { address, tls: None }],
                ca_cert: None,
                client: None,
            });
        }

        let (dir, _) = self.one(&own::KUBEADM_DIR)?;
        kubeadm::discover(&dir).or_else(|error| self.fail(ConfigError::of(&own::KUBEADM.decl, origin, "true", error)))
    }

    fn client_certificate(&mut self) -> Read<Option<KeyPair>> {
        match (self.path(&own::CERT)?, self.path(&own::KEY)?) {
            (Some(cert), Some(key)) => Ok(Some(KeyPair { cert, key })),
            (None, None) => Ok(None),
            (Some(_), None) => self.refuse(&own::CERT.decl, "key is not set", "add --key"),
            (None, Some(_)) => {
                let hint =
                    "add --cert if this is the TLS key for etcd; to encrypt the backups, use --snapshot-key-file";
                self.refuse(&own::KEY.decl, "cert is not set", hint)
            }
        }
    }

    fn user(&mut self) -> Read<Option<(String, Password)>> {
        let password = match (self.optional(&own::PASSWORD)?, self.path(&own::PASSWORD_FILE)?) {
            (Some(_), Some(_)) => return self.refuse(&own::PASSWORD.decl, "password-file is set too", "set only one"),
            (Some((text, _)), None) => Some(Password::Text(text)),
            (None, file) => file.map(Password::File),
        };

        let Some((user, _)) = self.optional(&own::USER)? else {
            self.reject(&own::PASSWORD.decl, "user is not set", "add --user")?;
            self.reject(&own::PASSWORD_FILE.decl, "user is not set", "add --user")?;
            return Ok(None);
        };

        // As in etcdctl, a colon is part of the name if the password is given separately.
        let user = user.expose_secret();
        match (password, user.split_once(':')) {
            (Some(password), _) => Ok(Some((user.to_owned(), password))),
            (None, Some((name, password))) => Ok(Some((name.to_owned(), Password::Text(password.into())))),
            (None, None) => {
                self.refuse(&own::USER.decl, "no password is set", "add --password-file, or set ETCDCTL_PASSWORD")
            }
        }
    }

    /// Fails on a key's value, or on its absence.
    fn refuse<T>(&mut self, key: &'static Decl, reason: &str, hint: &str) -> Read<T> {
        self.reject(key, reason, hint)?;
        self.fail(ConfigError::of(key, Origin::Default, "", ValueError::with_hint(reason, hint)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::ConfigFile;

    fn raw(flags: &[(&str, &str)], variables: &[(&str, &str)]) -> RawConfig {
        let flags = flags.iter().map(|&(name, value)| (name.into(), value.into()));
        let variables = variables.iter().map(|&(name, value)| (name.into(), value.into()));
        let file = ConfigFile::new("agent.toml", "snapshot-url = 'file:///store/'\nendpoints = ['file']");
        RawConfig::new(flags, variables).with_file(file)
    }

    fn endpoint(flags: &[(&str, &str)], variables: &[(&str, &str)]) -> String {
        parse_agent(&raw(flags, variables)).unwrap().0.source.endpoints[0].to_string()
    }

    #[test]
    fn etcdctl_variables_rank_between_e2d_variables_and_the_file() {
        let variables = [("ETCDCTL_ENDPOINTS", "etcdctl,other"), ("E2D_ENDPOINTS", "e2d")];
        assert_eq!(endpoint(&[], &[("ETCDCTL_ENDPOINTS", "")]), "http://file:2379");
        assert_eq!(endpoint(&[], &variables[..1]), "http://etcdctl:2379");
        assert_eq!(endpoint(&[], &variables), "http://e2d:2379");
        assert_eq!(endpoint(&[("endpoints", "https://[::1]:1/")], &variables), "https://[::1]:1");
    }

    #[test]
    fn ca_implies_tls_only_without_a_scheme() {
        assert_eq!(endpoint(&[("cacert", "ca.crt")], &[]), "https://file:2379");
        assert_eq!(endpoint(&[("cacert", "ca.crt"), ("endpoints", "http://a")], &[]), "http://a:2379");
    }

    #[test]
    fn invalid_settings_are_named_without_their_secrets() {
        for (name, value) in [
            ("endpoints", "https://root:hunter2@a"),
            ("endpoints", "unix://a"),
            ("cert", "a.crt"),
            ("key", "a.key"),
            ("user", "hunter2"),
            ("password", "hunter2"),
            ("password-file", "a"),
            ("kubeadm-dir", "a"),
            ("command-timeout", "0"),
            ("accept-cluster-id", "xyz"),
            ("snapshot-url", "none"),
            ("snapshot-interval", "0"),
            ("delta-interval", "0"),
        ] {
            let message = parse_agent(&raw(&[(name, value)], &[])).unwrap_err().problems[0].to_string();
            assert!(message.starts_with(&format!("{name} = ")) && !message.contains("hunter2"), "{message}");
        }
    }

    #[test]
    fn an_error_offers_only_values_that_the_agent_accepts() {
        let message_for = |name, value| parse_agent(&raw(&[(name, value)], &[])).unwrap_err().problems[0].to_string();

        let store = message_for("snapshot-url", "ftp://backups/");
        assert!(store.ends_with("az://CONTAINER/PREFIX/ or gs://BUCKET/PREFIX/"), "{store}");

        let interval = message_for("delta-interval", "0");
        assert!(interval.ends_with("allowed: a duration from 100ms to 365d"), "{interval}");
    }

    #[test]
    fn other_daemons_keys_fail_in_the_file_and_warn_in_the_environment() {
        let variables = [("E2D_CA_CERT", "a"), ("ETCDCTL_DISCOVERY_SRV", "a"), ("ETCDCTL_API", "3")];
        let given = raw(&[], &variables);
        assert_eq!(parse_agent(&given).unwrap().1.len(), 2);
        assert!(crate::config::parse_site(&given).is_ok(), "client commands read the agent's file");
        assert!(crate::config::check_unused(&given, own::own(), "e2d agent").is_err());

        let given = given.with_file(ConfigFile::new("e2d.toml", "snapshot-url = 'file:///store/'\nhost = '::1'"));
        assert!(matches!(parse_agent(&given).unwrap_err().problems[..], [ConfigError::UnknownKey { .. }]));
    }

    #[test]
    fn tls_files_with_only_http_endpoints_are_a_warning() {
        for (endpoints, expected) in [("http://a", 1), ("http://a,https://b", 0), ("a", 0)] {
            let (_, warnings) = parse_agent(&raw(&[("cacert", "ca.crt"), ("endpoints", endpoints)], &[])).unwrap();
            assert_eq!(warnings.len(), expected, "{endpoints}: {warnings:?}");
        }
    }
}
