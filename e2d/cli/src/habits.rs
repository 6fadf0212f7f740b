//! What people who know etcd and etcdctl type, and e2d's way to do it.

use e2d_terminal::habits::Habit;

const CONNECTION_FLAGS: &[&str] = &["--endpoints", "--endpoint", "--cacert", "--cert", "--key", "--user"];

pub(super) const HABITS: &[Habit] = &[
    Habit::new(&["start", "serve", "server", "init"], "`e2d run` runs etcd, and `e2d agent` backs up an existing one"),
    Habit::new(&["stop"], "`systemctl stop e2d` stops this node, and `e2d pause` the whole cluster"),
    Habit::new(&["restart"], "`systemctl restart e2d` restarts this node"),
    Habit::new(&["reload"], "`systemctl reload e2d` reloads this node's certificates and gossip keys"),
    Habit::new(
        &["forget", "prune", "snapshot forget"],
        "--snapshot-keep expires backups by itself, and `e2d snapshot prune --dry-run` lists the expired ones",
    ),
    Habit::new(
        &["backup", "backups", "snapshot create"],
        "backups are continuous; `e2d snapshot save` takes a snapshot now, and `e2d snapshot list` lists them",
    ),
    Habit::new(
        &["snapshot restore"],
        "use `e2d restore --into DIR` or `e2d restore --cluster`; for a snapshot file, `etcdutl snapshot restore FILE --data-dir DIR`",
    ),
    Habit::new(
        &["snapshot status"],
        "use `e2d snapshot show` or `e2d snapshot verify`; for a file, `etcdutl snapshot status FILE`",
    ),
    Habit::new(&["snapshot delete", "snapshot rm"], "no command deletes a single snapshot; --snapshot-keep decides which ones expire, and e2d then deletes them"),
    Habit::new(&["endpoint", "health", "alarm", "check"], "use `e2d status` or `e2d doctor`"),
    Habit::new(&["member"], "use `e2d members`"),
    Habit::new(
        &["members add", "members promote"],
        "an empty node joins by itself while the cluster lacks a member; for more members, use `e2d resize`",
    ),
    Habit::new(&["move-leader"], "use `e2d step-down`, or `e2d take-over` on the new leader"),
    Habit::new(&["logs", "events"], "`e2d why` shows the daemon's decisions, and `journalctl -u e2d` its log"),
    Habit::new(
        &["get", "put", "del", "watch", "txn", "lease", "user", "role", "auth", "compact", "compaction"],
        "run `eval \"$(e2d env)\"`, and then use etcdctl; `e2d keys` reads past keys from the backups",
    ),
    Habit::new(
        CONNECTION_FLAGS,
        "this command uses the e2d on this machine, which --data-dir selects; only `e2d agent` takes etcdctl's flags",
    )
    .only_with("socket"),
    Habit::new(CONNECTION_FLAGS, "only `e2d agent`, which backs up an existing etcd, takes etcdctl's flags; `e2d doctor` checks its settings from variables such as E2D_ENDPOINTS, or from --config"),
    Habit::new(&["--initial-cluster"], "use `--required-cluster-size` and `--bootstrap-addrs`")
        .only_with("bootstrap-addrs"),
    Habit::new(
        &["--initial-cluster-state", "--initial-cluster-token", "--force-new-cluster"],
        "leave this flag out: e2d decides whether a node starts a cluster or joins one",
    ),
    Habit::new(&["--listen-client-urls", "--advertise-client-urls"], "use `--client-addr` and `--host`")
        .only_with("client-addr"),
    Habit::new(&["--listen-peer-urls", "--initial-advertise-peer-urls"], "use `--peer-addr` and `--host`")
        .only_with("peer-addr"),
    Habit::new(
        &["--cert-file", "--key-file", "--trusted-ca-file"],
        "use `--server-cert`, `--server-key` and `--ca-cert`",
    )
    .only_with("server-cert"),
    Habit::new(
        &["--peer-cert-file", "--peer-key-file", "--peer-trusted-ca-file"],
        "use `--peer-cert`, `--peer-key` and `--ca-cert`",
    )
    .only_with("peer-cert"),
    Habit::new(&["--auto-compaction-retention", "--auto-compaction-mode"], "use `--etcd-compaction`, with a unit such as `8h`; a bare number counts revisions")
        .only_with("etcd-compaction"),
    Habit::new(&["--election-timeout"], "use `--etcd-election-ms`").only_with("etcd-election-ms"),
    Habit::new(&["--heartbeat-interval"], "use `--etcd-heartbeat-ms`").only_with("etcd-heartbeat-ms"),
    Habit::new(&["--quota-backend-bytes"], "use `--etcd-quota-bytes`").only_with("etcd-quota-bytes"),
    Habit::new(&["--snapshot-count"], "leave this flag out, because e2d sets it").only_with("etcd-arg"),
    Habit::new(&["--max-request-bytes", "--max-txn-ops"], "pass etcd's own flags as `--etcd-arg --FLAG=VALUE`")
        .only_with("etcd-arg"),
    Habit::new(&["VALUE"], "each value belongs to a flag; separate a list with commas, and write one of etcd's own flags as `--etcd-arg --FLAG=VALUE`")
        .only_with("etcd-arg"),
    Habit::new(
        &["--insecure-skip-tls-verify"],
        "the agent always verifies etcd's certificate; pass its CA as `--cacert`, and use one of its names in `--endpoints`",
    )
    .only_with("cacert"),
    Habit::new(
        &["--s3-endpoint", "--endpoint-url", "--s3-region", "--s3-endpoint-ca"],
        "set the variables AWS_ENDPOINT_URL, AWS_REGION and AWS_CA_BUNDLE",
    ),
    Habit::new(&["--s3-bucket", "--bucket"], "use `--snapshot-url s3://BUCKET/PREFIX/`").only_with("snapshot-url"),
    Habit::new(&["--prefix"], "leave this flag out: the argument is always a prefix").only_with("values"),
    Habit::new(&["--prefix"], "for several keys, use `e2d keys list PREFIX --values`").only_with("revision"),
    Habit::new(&["--cluster"], "leave this flag out; `--help` says which members the command covers"),
    Habit::new(
        &["--once", "--oneshot", "--schedule", "--cron"],
        "backups are continuous; while e2d or its agent runs, `e2d snapshot save` takes a snapshot now",
    ),
    Habit::new(
        &["-d", "--detach", "--daemon", "--background"],
        "e2d stays in the foreground; use its systemd service, or end the command with `&`",
    )
    .only_with("log-level"),
    Habit::new(&["--fix", "--repair"], "leave this flag out: `e2d doctor` and `e2d status` print each fix for you to run"),
    Habit::new(&["--rev"], "use `--revision`").only_with("revision"),
    Habit::new(&["-f", "--follow"], "to follow the changes, use `--watch`; for a file of settings, `--config FILE`")
        .only_with("watch"),
    Habit::new(&["-f", "--file", "--config-file"], "for a file of settings, use `--config FILE`").only_with("config"),
];
