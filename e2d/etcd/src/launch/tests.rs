//! Tests the flags for each etcd version and the rejection of invalid configurations.

use super::*;

fn urls(list: &[&str]) -> Vec<Url> {
    list.iter().map(|url| url.parse().unwrap()).collect()
}

fn tls(side: &str) -> Tls {
    let file = |name: &str| Utf8PathBuf::from(format!("/etc/e2d/{side}-{name}.pem"));
    Tls { certificate: file("cert"), key: file("key"), authority: file("ca") }
}

fn launch() -> Launch {
    Launch {
        name: "n1".to_owned(),
        data_dir: "/var/lib/etcd".into(),
        wal_dir: None,
        peer: Urls { listen: urls(&["https://10.0.0.1:2380"]), advertise: urls(&["https://10.0.0.1:2380"]) },
        client: Urls {
            listen: urls(&["https://10.0.0.1:2379", "https://127.0.0.1:2379"]),
            advertise: urls(&["https://10.0.0.1:2379"]),
        },
        gate: Gate::Open,
        compares: true,
        start: Start::Found {
            founders: vec![
                ("n1".to_owned(), urls(&["https://10.0.0.1:2380"])),
                ("n2".to_owned(), urls(&["https://10.0.0.2:2380"])),
            ],
            token: "e2d-1-1-1".to_owned(),
        },
        client_tls: Some(tls("client")),
        tls_socket: false,
        peer_tls: Some(tls("peer")),
        metrics: Vec::new(),
        tuning: Tuning::default(),
        extra: Extra::default(),
    }
}

fn args(launch: &Launch, version: &str) -> Vec<String> {
    launch.args(version.parse().unwrap()).unwrap()
}

const ALL: &str = "\
--name=n1
--data-dir=/var/lib/etcd
--listen-peer-urls=https://10.0.0.1:2380
--initial-advertise-peer-urls=https://10.0.0.1:2380
--listen-client-urls=unix://etcd-client:0,https://10.0.0.1:2379,https://127.0.0.1:2379
--advertise-client-urls=https://10.0.0.1:2379
--listen-metrics-urls=unix://etcd-metrics:0
--initial-cluster=n1=https://10.0.0.1:2380,n2=https://10.0.0.2:2380
--initial-cluster-state=new
--initial-cluster-token=e2d-1-1-1
--cert-file=/etc/e2d/client-cert.pem
--key-file=/etc/e2d/client-key.pem
--trusted-ca-file=/etc/e2d/client-ca.pem
--client-cert-auth=true
--peer-cert-file=/etc/e2d/peer-cert.pem
--peer-key-file=/etc/e2d/peer-key.pem
--peer-trusted-ca-file=/etc/e2d/peer-ca.pem
--peer-client-cert-auth=true
--pre-vote=true
--strict-reconfig-check=true
--quota-backend-bytes=8589934592
--snapshot-count=10000
--auto-compaction-mode=periodic
--auto-compaction-retention=3600s
CHECKS
--logger=zap
--log-outputs=stderr
--log-level=info";

#[test]
fn arguments_match_the_golden_list_for_each_version() {
    for (version, checks) in [
        ("3.4.23", "--experimental-initial-corrupt-check=true\n--experimental-corrupt-check-time=12h"),
        ("3.5.4", "--experimental-initial-corrupt-check=true\n--experimental-corrupt-check-time=12h"),
        (
            "3.5.35",
            "--experimental-initial-corrupt-check=true\n--experimental-compact-hash-check-enabled=true\n\
             --experimental-watch-progress-notify-interval=5s",
        ),
        (
            "3.6.16",
            "--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true\n--watch-progress-notify-interval=5s",
        ),
        (
            "3.7.3",
            "--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true\n--watch-progress-notify-interval=5s",
        ),
    ] {
        assert_eq!(args(&launch(), version).join("\n"), ALL.replace("CHECKS", checks), "{version}");
    }
}

#[test]
fn watch_progress_interval_can_be_overridden() {
    for (version, prefix) in [("3.5.35", "experimental-"), ("3.6.16", "")] {
        let flag = format!("--{prefix}watch-progress-notify-interval=1m");
        let mut args = args(&Launch { extra: Extra::parse([&flag]).unwrap(), ..launch() }, version);
        args.retain(|arg| arg.contains("watch-progress"));
        assert_eq!(args, [flag]);
    }
}

#[test]
fn initial_corrupt_check_follows_the_configuration() {
    for version in ["3.4.23", "3.5.35", "3.6.16", "3.7.3"] {
        for compares in [true, false] {
            let args = args(&Launch { compares, ..launch() }, version);
            let flag = |name: &str| {
                let start = format!("--{name}=");
                args.iter().find_map(|arg| arg.strip_prefix(&start).map(str::to_owned))
            };
            assert_eq!(extra::has_initial_corrupt_check(flag), compares, "{version}: {args:#?}");
        }
    }
}

#[test]
fn gated_etcd_listens_only_on_the_socket_but_advertises_its_url() {
    let gated = args(&Launch { gate: Gate::Gated, ..launch() }, "3.4.23");
    assert!(gated.contains(&"--listen-client-urls=unix://etcd-client:0".to_owned()));
    assert!(gated.contains(&"--advertise-client-urls=https://10.0.0.1:2379".to_owned()));
}

#[test]
fn join_and_resume_never_bootstrap_a_cluster() {
    let resumed = args(&Launch { start: Start::Resume, ..launch() }, "3.5.35");
    assert!(resumed.contains(&"--initial-cluster-state=existing".to_owned()));
    assert!(resumed.contains(&"--initial-cluster=n1=https://10.0.0.1:2380".to_owned()));
    let members =
        vec![("n0".to_owned(), urls(&["https://10.0.0.9:2380"])), ("n1".to_owned(), urls(&["https://10.0.0.1:2380"]))];
    let joined = args(&Launch { start: Start::Join { members }, ..launch() }, "3.5.35");
    assert!(joined.contains(&"--initial-cluster-state=existing".to_owned()));
    assert!(joined.contains(&"--initial-cluster=n0=https://10.0.0.9:2380,n1=https://10.0.0.1:2380".to_owned()));
    assert!(!joined.iter().any(|arg| arg.contains("token")));
}

#[test]
fn configured_options_become_flags() {
    let mut wanted = launch();
    wanted.wal_dir = Some("/wal".into());
    wanted.metrics = urls(&["http://127.0.0.1:2381"]);
    wanted.tuning = Tuning {
        quota_bytes: 1,
        heartbeat: Some(Duration::from_millis(50)),
        election: Some(Duration::from_millis(500)),
        compaction: Compaction::Off,
        snapshot_entries: 5,
        skip_fsync: true,
    };
    wanted.extra = Extra::parse(["max-txn-ops=512", "--feature-gates=LeaseCheckpoint=true"]).unwrap();
    let got = args(&wanted, "3.6.16");
    for expected in [
        "--wal-dir=/wal",
        "--listen-metrics-urls=unix://etcd-metrics:0,http://127.0.0.1:2381",
        "--quota-backend-bytes=1",
        "--heartbeat-interval=50",
        "--election-timeout=500",
        "--snapshot-count=5",
        "--auto-compaction-retention=0",
        "--unsafe-no-fsync=true",
        "--max-txn-ops=512",
        "--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true,LeaseCheckpoint=true",
    ] {
        assert!(got.contains(&expected.to_owned()), "{expected} is not in {got:#?}");
    }
    assert!(!got.iter().any(|arg| arg.contains("compaction-mode")));
    wanted.extra = Extra::default();
    wanted.tuning.compaction = Compaction::Revisions(1000);
    let got = args(&wanted, "3.4.23");
    assert!(got.contains(&"--auto-compaction-mode=revision".to_owned()));
    assert!(got.contains(&"--auto-compaction-retention=1000".to_owned()));
    assert!(!got.iter().any(|arg| arg.contains("fsync")), "3.4 has no such flag");
}

#[test]
fn flags_unsupported_by_the_version_are_rejected() {
    let with = |extra: &str, version: &str| {
        Launch { extra: Extra::parse([extra]).unwrap(), ..launch() }.args(version.parse().unwrap())
    };
    let prefixed = "experimental-watch-progress-notify-interval=1m";
    assert!(with(prefixed, "3.5.35").is_ok());
    assert!(matches!(with(prefixed, "3.6.16"), Err(LaunchError::Unknown { .. })));
    assert!(matches!(with("feature-gates=X=true", "3.5.35"), Err(LaunchError::Unknown { .. })));
    for version in ["3.6.16", "3.7.3"] {
        assert!(!args(&launch(), version).iter().any(|arg| arg.contains("experimental")));
    }
}

#[test]
fn invalid_configuration_is_rejected_before_starting_etcd() {
    let refused = |change: fn(&mut Launch)| {
        let mut wrong = launch();
        change(&mut wrong);
        wrong.args(EtcdVersion::new(Minor::V3_6, 16)).unwrap_err().to_string()
    };
    assert_eq!(
        refused(|l| l.name = "a,b".to_owned()),
        "invalid member name \"a,b\": must not be empty or contain `=` or `,`"
    );
    assert_eq!(refused(|l| l.data_dir = "data".into()), "path \"data\" is not absolute");
    assert_eq!(refused(|l| l.client.advertise.clear()), "no client URLs configured");
    assert!(refused(|l| l.peer.listen = urls(&["https://host:2380"])).contains("must be an IP address"));
    assert!(refused(|l| l.peer_tls = None).contains("requires a certificate"));
    assert!(refused(|l| l.name = "n3".to_owned()).contains("are not in the initial cluster"));
    assert!(
        refused(|l| l.tuning.heartbeat = Some(Duration::from_millis(300))).contains("5 times the heartbeat interval")
    );
    assert!(refused(|l| l.tuning.election = Some(Duration::from_secs(51))).contains("50s"));
}
