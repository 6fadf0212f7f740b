//! Tests of configuration precedence, validation and Go e2d compatibility.

use super::*;
use crate::config::key::{Default, Section, Sources, Support};
use e2d_aws::AwsOptions;
use e2d_pki::SecretSource;
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::net::IpAddr;

fn raw_config(flags: &[(&str, &str)], variables: &[(&str, &str)], file: &str) -> RawConfig {
    let flags = flags.iter().map(|(name, value)| ((*name).to_owned(), OsString::from(value)));
    let variables = variables.iter().map(|(name, value)| (OsString::from(name), OsString::from(value)));
    RawConfig::new(flags, variables).with_file(ConfigFile::new("e2d.toml", file))
}

fn flags(flags: &[(&str, &str)]) -> RawConfig {
    raw_config(flags, &[], "")
}

fn no_route() -> Result<IpAddr, RouteError> {
    panic!("the default route was asked for")
}

fn resolve(raw: &RawConfig) -> Result<RunConfig, Vec<String>> {
    let messages = |refused: InvalidConfigError| refused.problems.iter().map(ToString::to_string).collect::<Vec<_>>();
    parse(raw).map_err(messages)?.with_host(no_route).map_err(messages)
}

const KEYS: [(&str, &str); 6] = [
    ("ca-cert", "ca.crt"),
    ("ca-key", "ca.key"),
    ("peer-cert", "peer.crt"),
    ("peer-key", "peer.key"),
    ("server-cert", "server.crt"),
    ("server-key", "server.key"),
];

fn with_tls(more: &[(&str, &str)]) -> RawConfig {
    flags(&[&KEYS[..], more].concat())
}

#[test]
fn restore_at_accepts_an_unquoted_toml_time() {
    let file = "restore-from = 'file:///source/'\nrestore-at = 2026-11-22 04:00:00+01:00";
    let source = resolve(&raw_config(&[], &[], file)).unwrap().cluster.restore_from.unwrap();
    assert_eq!(source.point, secondary::RestorePoint::At("2026-11-22T03:00:00Z".parse().unwrap()));
}

/// By default, a single node serves on loopback and keeps its backups in the data directory.
#[test]
fn default_is_one_node_on_loopback() {
    let config = resolve(&flags(&[])).unwrap();
    assert_eq!(config.site.data_dir, "data");
    assert_eq!(config.site.store, Location::Directory("data/e2d/store".into()));
    assert_eq!(config.site.socket(), "data/e2d/e2d.sock");
    assert_eq!(config.cluster, Cluster::new(Size::One, vec![]).unwrap());
    let network = &config.network;
    let addresses = [network.client(), network.peer(), network.gossip(), network.admin(), network.metrics()];
    assert_eq!(
        addresses.map(|address| address.to_string()),
        ["127.0.0.1:2379", "127.0.0.1:2380", "127.0.0.1:7980", "127.0.0.1:7981", "127.0.0.1:7982"]
    );
    assert_eq!(network.client_listen(), [network.client()]);
    assert_eq!(network.security(), &Security::Loopback);
    assert_eq!(config.snapshots.interval, Duration::from_hours(1));
    assert_eq!(config.health.replace_after, Duration::from_mins(5));
    assert_eq!(config.etcd.quota_bytes, 8 << 30);
    assert_eq!(config.log, Log { format: None, level: LogLevel::Info });
    assert_eq!(config.label, None);
}

#[test]
fn precedence_is_flag_variable_file_default() {
    let name = |flag: Option<&str>, variable: Option<&str>, file: Option<&str>| {
        let flags: Vec<_> = flag.map(|value| ("name", value)).into_iter().collect();
        let variables: Vec<_> = variable.map(|value| ("E2D_NAME", value)).into_iter().collect();
        let file = file.map_or_default(|value| format!("name = {value:?}"));
        resolve(&raw_config(&flags, &variables, &file)).unwrap().label.map(|label| label.to_string())
    };
    assert_eq!(name(Some("a"), Some("b"), Some("c")).as_deref(), Some("a"));
    assert_eq!(name(None, Some("b"), Some("c")).as_deref(), Some("b"));
    assert_eq!(name(None, None, Some("c")).as_deref(), Some("c"));
    assert_eq!(name(None, None, None), None);
}

/// Go e2d stopped at the first empty variable, and ignored all later ones.
#[test]
fn empty_variable_counts_as_unset() {
    let input =
        raw_config(&[], &[("E2D_SNAPSHOT_INTERVAL", ""), ("E2D_SNAPSHOT_URL", ""), ("E2D_NAME", "b")], "name = 'c'");
    let config = resolve(&input).unwrap();
    assert_eq!(config.snapshots.interval, Duration::from_hours(1));
    assert_eq!(config.label.unwrap().as_str(), "b");
    assert!(resolve(&flags(&[("name", "")])).is_err());
}

#[test]
fn snapshot_url_alias_is_accepted_unless_it_conflicts() {
    let store = |raw: &RawConfig| resolve(raw).map(|config| config.site.store);
    let dir = |path: &str| Ok(Location::Directory(path.into()));
    for flag in ["snapshot-url", "snapshot-backup-url"] {
        assert_eq!(store(&flags(&[(flag, "file://b/")])), dir("b"));
    }
    for variable in ["E2D_SNAPSHOT_URL", "E2D_SNAPSHOT_BACKUP_URL"] {
        assert_eq!(store(&raw_config(&[], &[(variable, "file://b/")], "")), dir("b"));
    }
    let same = [("snapshot-url", "file://b/"), ("snapshot-backup-url", "file://b/")];
    assert_eq!(store(&flags(&same)), dir("b"));
    assert_eq!(
        store(&flags(&[("snapshot-url", "file://b/"), ("snapshot-backup-url", "file://c/")])),
        Err(vec!["snapshot-url has conflicting values from flag --snapshot-url and flag --snapshot-backup-url".into()])
    );
    let variables = [("E2D_SNAPSHOT_URL", "file://b/"), ("E2D_SNAPSHOT_BACKUP_URL", "file://c/")];
    assert!(store(&raw_config(&[], &variables, "")).is_err());
    // Across different sources, precedence applies and there is no conflict.
    assert_eq!(store(&raw_config(&[("snapshot-backup-url", "file://d/")], &variables[..1], "")), dir("d"));
}

#[test]
fn multi_node_cluster_requires_seeds() {
    let three = ("required-cluster-size", "3");
    assert_eq!(
        resolve(&flags(&[three])).unwrap_err(),
        ["required-cluster-size = 3 (flag --required-cluster-size) needs the addresses of the other nodes"]
    );
    let config = resolve(&flags(&[three, ("bootstrap-addrs", "127.0.0.2, 127.0.0.3:70,"), ("bootstrap-addrs", "b.c")]));
    let config = config.unwrap();
    let seeds: Vec<_> = config.cluster.seeds().iter().map(ToString::to_string).collect();
    assert_eq!(seeds, ["127.0.0.2:7980", "127.0.0.3:70", "b.c:7980"]);
    assert_eq!(config.site.store, Location::None);
    assert!(resolve(&flags(&[three, ("bootstrap-addrs", ",")])).is_err());
}

/// S18: a non-loopback address is rejected without TLS or `--insecure`.
#[test]
fn non_loopback_address_requires_tls_or_insecure() {
    for service in ["client-addr", "peer-addr", "gossip-addr", "admin-addr", "metrics-addr"] {
        let input = [(service, "10.0.0.1:99")];
        assert_eq!(
            resolve(&flags(&input)).unwrap_err(),
            [format!(
                "{service} = 10.0.0.1:99 (flag --{service}) is not a loopback address, and TLS is not configured"
            )]
        );
        let config = resolve(&flags(&[input[0], ("insecure", "true")])).unwrap();
        assert_eq!(config.network.security(), &Security::Insecure);
    }
    assert_eq!(
        resolve(&raw_config(&[], &[("E2D_HOST", "10.0.0.1")], "")).unwrap_err(),
        ["host = 10.0.0.1 (variable E2D_HOST) is not a loopback address, and TLS is not configured"]
    );
    for host in ["127.0.0.1", "127.8.8.8", "::1", "::ffff:127.0.0.1"] {
        assert!(resolve(&flags(&[("host", host)])).is_ok(), "{host}");
    }
}

#[test]
fn host_defaults_to_the_default_route_with_tls() {
    let address: IpAddr = "10.0.0.7".parse().unwrap();
    let config = parse(&with_tls(&[])).unwrap().with_host(|| Ok(address)).unwrap();
    assert_eq!(config.network.client().to_string(), "10.0.0.7:2379");
    let listen: Vec<_> = config.network.client_listen().iter().map(ToString::to_string).collect();
    assert_eq!(listen, ["10.0.0.7:2379", "127.0.0.1:2379"]);
    assert_eq!(config.network.metrics().to_string(), "127.0.0.1:7982");
    let refused = parse(&with_tls(&[])).unwrap().with_host(|| Err(RouteError::Unreachable(address))).unwrap_err();
    assert!(refused.problems.iter().all(ConfigError::is_transient));
    // The default route is not queried if the host is set.
    assert_eq!(resolve(&with_tls(&[("host", "10.0.0.8")])).unwrap().network.host().to_string(), "10.0.0.8");
}

#[test]
fn non_loopback_metrics_use_mutual_tls_unless_insecure() {
    let transport = |more: &[(&str, &str)]| {
        let input = [&[("host", "10.0.0.8")], more].concat();
        resolve(&with_tls(&input)).unwrap().network.metrics_transport()
    };
    assert_eq!(transport(&[]), MetricsTransport::Plain);
    assert_eq!(transport(&[("metrics-addr", "0.0.0.0:1")]), MetricsTransport::MutualTls);
    assert_eq!(transport(&[("metrics-addr", "0.0.0.0:1"), ("insecure", "true")]), MetricsTransport::Plain);
}

#[test]
fn tls_and_gossip_key_files_are_validated_together() {
    for omitted in KEYS {
        let rest: Vec<_> = KEYS.into_iter().filter(|pair| *pair != omitted).collect();
        let problems = resolve(&flags(&rest)).unwrap_err();
        assert!(problems.len() == 1 && problems[0].contains("incomplete"), "{problems:?}");
        assert!(problems[0].split("without").nth(1).unwrap().contains(omitted.0), "{problems:?}");
        // Even `--insecure` does not allow an incomplete TLS configuration.
        assert!(resolve(&flags(&[&rest[..], &[("insecure", "true")]].concat())).is_err());
    }
    let gossip = |more: &[(&str, &str)]| {
        let config = resolve(&with_tls(&[&[("host", "::1")], more].concat()));
        config.map(|config| match config.network.security() {
            Security::Keys(keys) => keys.gossip.clone(),
            other => panic!("{other:?}"),
        })
    };
    let (ca, a, b) = ("ca.key", "a", "b");
    let source = |path: &str| match path {
        "ca.key" => SecretSource::AuthorityKey(path.into()),
        _ => SecretSource::KeyFile(path.into()),
    };
    let keys = |seal: &str, open: Option<&str>| Ok(GossipKeys { seal: source(seal), open: open.map(source) });
    assert_eq!(gossip(&[]), keys(ca, None));
    assert_eq!(gossip(&[("gossip-key-file", "a")]), keys(a, None));
    assert_eq!(gossip(&[("gossip-key-file", "a,b")]), keys(a, Some(b)));
    assert_eq!(gossip(&[("gossip-key-file", "ca.key,a")]), keys(ca, Some(a)));
    assert!(gossip(&[("gossip-key-file", "a,a")]).is_err());
    assert!(gossip(&[("gossip-key-file", "a,b,c")]).is_err());
}

#[test]
fn probe_listener_is_opt_in_and_needs_no_tls() {
    let probe = |pairs: &[(&str, &str)]| resolve(&flags(pairs)).map(|config| config.network.probe());
    assert_eq!(probe(&[]), Ok(None));
    assert_eq!(probe(&[("probe-addr", "10.0.0.8")]), Ok("10.0.0.8:7979".parse().ok()));
    assert_eq!(
        probe(&[("probe-addr", ":7982")]).unwrap_err(),
        ["metrics-addr and probe-addr both listen on 127.0.0.1:7982"]
    );
}

#[test]
fn two_listeners_cannot_share_an_address() {
    assert_eq!(
        resolve(&flags(&[("peer-addr", ":2379")])).unwrap_err(),
        ["client-addr and peer-addr both listen on 127.0.0.1:2379"]
    );
    // etcd also listens for clients on 127.0.0.1.
    let input = [("host", "10.0.0.8"), ("insecure", "true"), ("metrics-addr", "127.0.0.1:2379")];
    assert_eq!(resolve(&flags(&input)).unwrap_err(), ["client-addr and metrics-addr both listen on 127.0.0.1:2379"]);
}

#[test]
fn election_timeout_is_at_least_five_heartbeats() {
    let resolve = |pairs: &[(&str, &str)]| resolve(&flags(pairs)).map(|config| config.etcd);
    assert!(resolve(&[("etcd-election-ms", "499")]).is_err());
    assert!(resolve(&[("etcd-heartbeat-ms", "201")]).is_err());
    let etcd = resolve(&[("etcd-heartbeat-ms", "10"), ("etcd-election-ms", "50")]).unwrap();
    assert_eq!((etcd.heartbeat, etcd.election), (Some(Duration::from_millis(10)), Some(Duration::from_millis(50))));
}

#[test]
fn etcd_args_are_split_according_to_their_source() {
    let extra = |raw: &RawConfig| resolve(raw).map(|config| config.etcd.extra);
    let both = Extra::parse(["cors=a,b", "metrics=extensive"]).unwrap();
    assert_eq!(extra(&flags(&[("etcd-arg", "cors=a,b"), ("etcd-arg", "metrics=extensive")])), Ok(both.clone()));
    assert_eq!(extra(&raw_config(&[], &[("E2D_ETCD_ARG", "cors=a,b  metrics=extensive")], "")), Ok(both.clone()));
    assert_eq!(extra(&raw_config(&[], &[], "etcd-arg = ['cors=a,b', 'metrics=extensive']")), Ok(both));
    let twice = extra(&flags(&[("etcd-arg", "cors=a"), ("etcd-arg", "cors=b")]));
    assert_eq!(twice, Err(vec!["etcd-arg has conflicting values".to_owned()]));
}

#[test]
fn verbose_means_debug() {
    let level = |raw: &RawConfig| resolve(raw).map(|config| config.log.level);
    assert_eq!(level(&flags(&[("verbose", "true")])), Ok(LogLevel::Debug));
    assert_eq!(level(&raw_config(&[("verbose", "true")], &[("E2D_LOG_LEVEL", "warn")], "")), Ok(LogLevel::Debug));
    assert_eq!(level(&flags(&[("verbose", "true"), ("log-level", "debug")])), Ok(LogLevel::Debug));
    assert!(level(&flags(&[("verbose", "true"), ("log-level", "info")])).is_err());
}

#[test]
fn a_wildcard_address_that_means_loopback_is_a_warning() {
    for (given, warnings) in [
        (&[("client-addr", "0.0.0.0:2379")][..], 1),
        (&[("client-addr", "0.0.0.0:2379"), ("host", "10.0.0.1")], 0),
        (&[("client-addr", ":3379")], 0),
        (&[], 0),
    ] {
        assert_eq!(parse(&flags(given)).unwrap().warnings().len(), warnings, "{given:?}");
    }
}

#[test]
fn peers_without_a_cluster_size_are_a_warning() {
    let warnings = |given: &[(&str, &str)]| crate::config::suspicious_values(&flags(given)).len();

    assert_eq!(warnings(&[("bootstrap-addrs", "10.0.0.2")]), 1);
    assert_eq!(warnings(&[("bootstrap-addrs", "10.0.0.2"), ("required-cluster-size", "1")]), 0);
}

fn suspicious_messages(raw: &RawConfig) -> Vec<String> {
    crate::config::suspicious_values(raw).into_iter().map(|warning| warning.message).collect()
}

#[test]
fn a_compaction_that_looks_like_hours_is_a_warning() {
    for (retention, warnings) in [("8", 1), ("720", 1), ("721", 0), ("8h", 0), ("off", 0)] {
        assert_eq!(suspicious_messages(&flags(&[("etcd-compaction", retention)])).len(), warnings, "{retention}");
    }
}

#[test]
fn a_seed_with_this_nodes_peer_port_is_one_warning() {
    let messages = |seeds, peer| {
        suspicious_messages(&flags(&[("bootstrap-addrs", seeds), ("peer-addr", peer), ("required-cluster-size", "3")]))
    };

    let expected = "bootstrap-addrs has 10.0.0.2:3380, but 3380 is etcd's port in peer-addr";
    assert_eq!(messages("10.0.0.2:3380,10.0.0.3:3380", ":3380"), [expected]);
    assert_eq!(messages("10.0.0.2:2380", ":2380").len(), 1);
    assert_eq!(messages("10.0.0.2:7980,10.0.0.3", ":3380").len(), 0);
}

#[test]
fn a_variable_that_replaces_the_files_store_is_a_warning() {
    const FILE: &str = "snapshot-url = \"s3://backups/file/\"";
    let with_variable = |url| suspicious_messages(&raw_config(&[], &[("E2D_SNAPSHOT_URL", url)], FILE));
    let with_flag = suspicious_messages(&raw_config(&[("snapshot-url", "s3://backups/flag/")], &[], FILE));

    let [message] = with_variable("s3://backups/variable/").try_into().unwrap();
    assert!(message.ends_with("is ignored, because E2D_SNAPSHOT_URL is set"), "{message}");
    assert_eq!(with_variable("s3://backups/file/").len(), 0);
    assert_eq!(with_flag.len(), 0);
}

#[test]
fn an_unknown_variable_is_a_warning() {
    let draft = parse(&raw_config(&[], &[("E2D_SNAPSHOT_URLL", "x"), ("E2D_ZZZ", "x"), ("OTHER", "x")], "")).unwrap();
    let messages: Vec<_> =
        draft.warnings().iter().map(|warning| format!("{}; {}", warning.message, warning.hint)).collect();
    assert_eq!(
        messages,
        [
            "unknown environment variable \"E2D_SNAPSHOT_URLL\" is ignored; did you mean E2D_SNAPSHOT_URL?",
            "unknown environment variable \"E2D_ZZZ\" is ignored; unset it if it was meant for e2d",
        ]
    );
}

#[test]
fn only_a_typo_of_a_variable_that_is_not_set_counts_as_misspelled() {
    for (names, expected) in [
        (&["E2D_SNAPSHOT_KEYFILE"][..], &["did you mean E2D_SNAPSHOT_KEY_FILE?"][..]),
        (&["E2D_SNAPHSOT_URL"], &["did you mean E2D_SNAPSHOT_URL?"]),
        (&["E2D_SNAPSHOT_KEYFILE", "E2D_SNAPSHOT_KEY_FILE"], &[]),
        (&["E2D_PORT", "E2D_SERVICE_HOST", "E2D_UNIT", "E2D_CACHE", "E2D_ENV_DIRS", "E2D_CACERT"], &[]),
    ] {
        let given = RawConfig::new([], names.iter().map(|name| (name.into(), "x".into())));

        let hints: Vec<String> = given.misspelled_variables().into_iter().map(|warning| warning.hint).collect();

        assert_eq!(hints, expected, "{names:?}");
    }
}

#[test]
fn all_errors_are_reported_at_once() {
    let input = raw_config(
        &[("host", "here")],
        &[("E2D_NAME", "a b"), ("E2D_DO_ACCESS_TOKEN", "t")],
        "hosts = 1\nlog-level = 'no'",
    );
    let problems = resolve(&input).unwrap_err();
    assert_eq!(problems.len(), 5, "{problems:#?}");
}

/// A client command resolves the data directory and the backup store even if the daemon's other settings are missing or
/// invalid.
#[test]
fn site_ignores_unrelated_settings() {
    let variables = [("E2D_DATA_DIR", "/d"), ("E2D_REQUIRED_CLUSTER_SIZE", "3"), ("E2D_HOST", "nonsense")];
    let found = parse_site(&raw_config(&[], &variables, "")).unwrap();
    assert_eq!((found.data_dir.as_str(), found.store), ("/d", Location::None));
    assert!(parse_site(&raw_config(&[], &[("E2D_SNAPSHOT_URL", "s3://b/")], "")).is_err());
}

#[test]
fn key_declarations_are_consistent() {
    let mut spellings = BTreeSet::new();
    for key in keys::all() {
        let name = key.name;
        for flag in key.flags() {
            assert!(spellings.insert(flag.to_owned()), "{flag} is declared twice");
        }
        assert!(key.short.is_none_or(|short| spellings.insert(short.to_string())), "{name}: short flag twice");
        assert!(!key.help.is_empty() && !key.help.ends_with('.') && !key.allowed.is_empty(), "{name}");
        assert_eq!(key.is_switch(), key.value_name.is_empty(), "{name}");
        assert_eq!(key.section == Section::Refused, name.starts_with("do-"), "{name}");
        assert!(key.effect != Support::Works || !key.example.is_empty(), "{name}");
    }
    let unsupported: BTreeSet<_> = keys::UNSUPPORTED.iter().map(|key| key.decl.name).collect();
    let refused: BTreeSet<_> = keys::all().filter(|key| key.effect != Support::Works).map(|key| key.name).collect();
    assert_eq!(unsupported, refused);
}

#[test]
fn all_go_e2d_flags_and_variables_are_declared() {
    let old = "name data-dir host client-addr peer-addr gossip-addr ca-cert ca-key peer-cert peer-key server-cert server-key \
        bootstrap-addrs required-cluster-size health-check-interval health-check-timeout peer-discovery \
        snapshot-backup-url snapshot-url snapshot-compression snapshot-encryption snapshot-interval \
        snapshot-retention-time aws-access-key aws-secret-key aws-role-session-name do-access-token do-spaces-key \
        do-spaces-secret";
    let flags: BTreeSet<_> = keys::all().flat_map(key::Decl::flags).collect();
    let variables: BTreeSet<_> = keys::all().flat_map(key::Decl::variables).collect();
    for name in old.split_whitespace() {
        assert!(flags.contains(name), "{name}");
        assert!(variables.contains(&format!("E2D_{}", name.to_uppercase().replace('-', "_"))), "{name}");
        let key = keys::all().find(|key| key.flags().any(|flag| flag == name)).unwrap();
        assert!(key.old_default.is_some(), "{name}");
    }
    assert!(keys::all().any(|key| key.short == Some('n')) && keys::all().any(|key| key.short == Some('v')));
}

/// The environment of the Go e2d machine image, unchanged except that a directory replaces the S3 bucket.
#[test]
fn go_e2d_image_environment_is_accepted() {
    let variables = [
        ("E2D_NAME", "k8s-controllers-i-0123456789abcdef0"),
        ("E2D_REQUIRED_CLUSTER_SIZE", "3"),
        ("E2D_BOOTSTRAP_ADDRS", "10.0.0.1,10.0.1.1,10.0.2.1"),
        ("E2D_DATA_DIR", "/var/lib/etcd/data"),
        ("E2D_SERVER_CERT", "/etc/kubernetes/etcd/pki/server.crt"),
        ("E2D_SERVER_KEY", "/etc/kubernetes/etcd/pki/server.key"),
        ("E2D_PEER_CERT", "/etc/kubernetes/etcd/pki/server.crt"),
        ("E2D_PEER_KEY", "/etc/kubernetes/etcd/pki/server.key"),
        ("E2D_SNAPSHOT_BACKUP_URL", "file:///mnt/backups/cluster/"),
        ("E2D_SNAPSHOT_COMPRESSION", "true"),
        ("E2D_SNAPSHOT_ENCRYPTION", "false"),
        ("E2D_SNAPSHOT_INTERVAL", "30m"),
        ("E2D_SNAPSHOT_RETENTION_TIME", "72h"),
    ];
    let input = raw_config(&[("ca-cert", "/ca.crt"), ("ca-key", "/ca.key"), ("host", "10.0.0.1")], &variables, "");
    let config = resolve(&input).unwrap();
    assert!(parse(&input).unwrap().warnings().is_empty());
    assert_eq!(config.snapshots.interval, Duration::from_mins(30));
    assert_eq!(config.site.store, Location::Directory("/mnt/backups/cluster".into()));
}

/// Go e2d's AWS flags become the credentials of the backup store.
#[test]
fn go_e2d_aws_flags_set_the_store_credentials() {
    let input = flags(&[
        ("snapshot-backup-url", "s3://bucket/prod/"),
        ("aws-access-key", "AKIA"),
        ("aws-secret-key", "secret"),
        ("aws-role-session-name", "e2d"),
    ]);
    let key = Some(("AKIA".to_owned(), "secret".into()));
    assert_eq!(resolve(&input).unwrap().site.aws, AwsOptions { endpoint: None, key, session: Some("e2d".to_owned()) });
}

/// Every key accepts its own default and example as a flag, as a variable and in the file.
#[test]
fn defaults_and_examples_are_valid() {
    for key in keys::all().filter(|key| key.effect == Support::Works && key.places == Sources::All) {
        let mut texts = vec![key.example];
        if let Default::Text(text) = key.default {
            texts.push(text);
        }
        for text in texts {
            // The other settings that this key requires.
            let companions: &[(&str, &str)] = match key.section {
                Section::Security if key.name != "insecure" => &KEYS,
                _ if key.name == "snapshot-encryption" => &[("snapshot-key-file", "k")],
                _ if key.name == "snapshot-upload-limit" => &[("snapshot-url", "s3://backups/")],
                _ if key.name.starts_with("restore-") => &[("restore-from", "s3://source/")],
                _ if key.name.starts_with("snapshot-replica-") => &[
                    ("snapshot-replica-url", "s3://replica/"),
                    ("snapshot-key-file", "k"),
                    ("snapshot-replica-key-file", "r"),
                ],
                _ if key.name == "advertise-host" => &[("insecure", "true"), ("gossip-pool", "a")],
                _ if key.name.starts_with("aws-") => &[("aws-access-key", "A"), ("aws-secret-key", "S")],
                _ => &[("insecure", "true"), ("bootstrap-addrs", "b")],
            };
            let others: Vec<_> = companions.iter().copied().filter(|(name, _)| *name != key.name).collect();
            let route = || Ok("10.0.0.7".parse().unwrap());
            let variable = key.variables().next().unwrap();
            let file = key.file_line(text);
            for input in [
                flags(&[&others[..], &[(key.name, text)]].concat()),
                raw_config(&others, &[(variable.as_str(), text)], ""),
                raw_config(&others, &[], &file),
            ] {
                let outcome = parse(&input).and_then(|draft| draft.with_host(route));
                assert!(outcome.is_ok(), "{} = {text}: {:?}", key.name, outcome.unwrap_err().problems);
            }
        }
    }
}

/// The sample file changes nothing, even with its fixed defaults uncommented.
#[test]
fn sample_file_matches_the_defaults() {
    let file = reference::default_file();
    let plain = resolve(&flags(&[])).unwrap();
    assert_eq!(resolve(&raw_config(&[], &[], &file)).unwrap(), plain);
    let lines: Vec<_> = file.lines().collect();
    let fixed = lines
        .windows(2)
        .filter(|pair| !pair[0].contains("Example:"))
        .filter_map(|pair| pair[1].strip_prefix('#').filter(|line| line.contains(" = ") && !line.starts_with(' ')));
    let uncommented: Vec<_> = fixed.collect();
    assert!(uncommented.len() >= 10, "{uncommented:?}");
    assert_eq!(resolve(&raw_config(&[], &[], &uncommented.join("\n"))).unwrap(), plain);
}

fn any_value() -> impl Strategy<Value = String> {
    prop_oneof![
        4 => "\\PC{0,24}",
        2 => "[0-9a-z.:/,=\\[\\]-]{0,24}",
        1 => prop::sample::select(keys::all().map(|key| key.example.to_owned()).collect::<Vec<_>>()),
    ]
}

fn any_key() -> impl Strategy<Value = &'static key::Decl> {
    prop::sample::select(keys::all().collect::<Vec<_>>())
}

fn any_address_key() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec!["host", "client-addr", "peer-addr", "gossip-addr", "admin-addr", "metrics-addr"])
}

fn any_address() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec![
        "127.0.0.1",
        "127.9.9.9",
        "::1",
        "::ffff:127.0.0.1",
        "10.0.0.1",
        "fd00::1",
        "0.0.0.0",
        "::",
    ])
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    /// S22: any input yields a configuration or a non-empty list of errors, each with a hint.
    #[test]
    fn arbitrary_input_yields_a_config_or_errors_with_hints(
        flags in prop::collection::vec((any_key(), any_value()), 0..4),
        variables in prop::collection::vec((any_key(), prop::collection::vec(any::<u8>(), 0..12), any_value()), 0..4),
        lines in prop::collection::vec((any_key(), any_value()), 0..4),
        noise in "\\PC{0,40}",
    ) {
        use std::os::unix::ffi::OsStringExt as _;
        let flags = flags.into_iter().map(|(key, value)| (key.name.to_owned(), OsString::from(value)));
        let variables = variables.into_iter().flat_map(|(key, bytes, text)| {
            let name = key.variables().next().unwrap_or_else(|| "E2D_X".into());
            let value = if bytes.len() % 3 == 0 { OsString::from_vec(bytes) } else { OsString::from(text) };
            [(OsString::from(name), value)]
        });
        let lines: Vec<_> = lines.iter().map(|(key, value)| format!("{} = {value:?}\n", key.name)).collect();
        let mut file = lines.concat();
        if noise.len() % 4 == 0 {
            file.push_str(&noise);
        }
        let raw = RawConfig::new(flags, variables).with_file(ConfigFile::new("e2d.toml", file));
        let _ = site(&raw);
        match parse(&raw).and_then(|draft| draft.with_host(|| Ok("10.0.0.7".parse().unwrap()))) {
            Ok(_) => {}
            Err(refused) => {
                prop_assert!(!refused.problems.is_empty());
                for problem in refused.problems {
                    prop_assert!(!problem.to_string().is_empty() && !problem.hint().is_empty());
                }
            }
        }
    }

    /// S18: no combination of addresses and sources exposes a listener without TLS or `--insecure`.
    #[test]
    fn no_listener_is_exposed_without_tls_or_insecure(
        settings in prop::collection::vec((any_address_key(), any_address(), 0..3u8), 0..6),
        insecure in any::<bool>(),
        keys in any::<bool>(),
    ) {
        let at = |source| settings.iter().filter(move |(_, _, at)| *at == source);
        let mut flags: Vec<_> = at(0).map(|(key, address, _)| (*key, *address)).collect();
        let variables: Vec<_> = at(1).map(|(key, address, _)| (format!("E2D_{}", key.replace('-', "_").to_uppercase()), *address)).collect();
        let variables: Vec<_> = variables.iter().map(|(name, address)| (name.as_str(), *address)).collect();
        let lines: std::collections::BTreeMap<_, _> = at(2).map(|(key, address, _)| (*key, *address)).collect();
        let lines: Vec<_> = lines.iter().map(|(key, address)| format!("{key} = {address:?}\n")).collect();
        flags.extend(insecure.then_some(("insecure", "true")));
        flags.extend(keys.then_some(KEYS).into_iter().flatten());
        let parsed = parse(&raw_config(&flags, &variables, &lines.concat()));
        if let Ok(config) = parsed.and_then(|draft| draft.with_host(|| Ok("10.0.0.7".parse().unwrap()))) {
            let network = &config.network;
            let protected = [network.client(), network.peer(), network.gossip(), network.admin()];
            let reachable = |address: &std::net::SocketAddr| !address.ip().is_loopback();
            match network.security() {
                Security::Keys(_) => prop_assert!(keys),
                Security::Insecure => prop_assert!(insecure && !keys),
                Security::Loopback => prop_assert!(!protected.iter().chain([&network.metrics()]).any(reachable)),
            }
            let plain = network.metrics_transport() == MetricsTransport::Plain;
            prop_assert!(insecure || !plain || !reachable(&network.metrics()));
        }
    }

    /// S22: no file content makes the parser panic.
    #[test]
    fn arbitrary_file_does_not_panic(text in "(\\PC|\n){0,200}|([a-z-]{1,12} ?= ?[0-9\"'\\[\\]{}a-z,.-]{0,12}\n){0,5}") {
        let _ = parse(&raw_config(&[], &[], &text));
    }
}
