//! What people who know kops, kubectl and Terraform type, and our way to do it.

use e2d_terminal::habits::Habit;

pub(super) const HABITS: &[Habit] = &[
    Habit::new(&["create", "new"], "`control-plane init` writes a cluster file, and `control-plane up` deploys it"),
    Habit::new(&["apply", "update", "deploy", "edit", "scale"], "edit the cluster file, and run `control-plane up`"),
    Habit::new(&["diff", "preview"], "use `control-plane plan`"),
    Habit::new(&["destroy", "delete"], "`control-plane down` deletes the cluster, and keeps its backups"),
    Habit::new(
        &["upgrade"],
        "set the new version in the cluster file, and run `control-plane up` and then `control-plane roll`",
    ),
    Habit::new(&["restart", "reboot"], "`control-plane roll --dry-run` shows which machines are outdated"),
    Habit::new(&["rolling-update"], "use `control-plane roll`"),
    Habit::new(
        &["rollout"],
        "`control-plane roll` replaces machines, and `control-plane undo --revert` reverts an edit",
    ),
    Habit::new(
        &["validate", "config validate"],
        "`control-plane config check` checks the file, and `control-plane doctor` the cluster",
    ),
    Habit::new(&["get", "describe"], "use `control-plane status` or `control-plane outputs`"),
    Habit::new(&["export", "login"], "use `control-plane kubeconfig`"),
    Habit::new(
        &["certs", "renew", "promote", "distrust"],
        "certificates are renewed automatically, and `control-plane rotate start` replaces the CAs and keys",
    ),
    Habit::new(&["stop", "start"], "use `control-plane pause` and `control-plane resume`"),
    Habit::new(&["backup"], "backups are continuous; `control-plane snapshot save` takes a snapshot now"),
    Habit::new(
        &["rollback", "snapshot restore"],
        "`control-plane undo` restores some objects, and `control-plane restore` the whole cluster",
    ),
    Habit::new(
        &["addons enable", "addons disable", "addons install", "addons uninstall"],
        "set `addons.enabled.NAME` or `extra_helm_charts` in the cluster file, and run `control-plane addons apply`",
    ),
    Habit::new(&["-A", "--all-namespaces"], "without `--namespace`, this command shows all namespaces")
        .only_with("summary"),
    Habit::new(
        &["-A", "--all-namespaces"],
        "`control-plane history --summary` covers all namespaces, and prints the command that undoes each change",
    )
    .only_with("namespace"),
    Habit::new(
        &["--to-revision"],
        "`--revert` undoes the last edit, and `kubectl rollout undo` returns to a Deployment's revision",
    ),
    Habit::new(&["--name", "--stack"], "use `--cluster NAME`").only_with("cluster"),
    Habit::new(
        &["VALUE", "--token", "--discovery-token-ca-cert-hash"],
        "use `--server https://HOST:PORT --ca-file FILE --token-file FILE`",
    )
    .only_with("token-file"),
    Habit::new(&["--fix", "--repair"], "leave this flag out: `control-plane doctor` prints each fix for you to run"),
    Habit::new(&["VALUE"], "to select a cluster, use `--cluster NAME`").only_with("cluster"),
    Habit::new(&["--cluster"], "leave this flag out: the command covers every cluster in the file").only_with("file"),
    Habit::new(&["--config", "--filename", "--state"], "for the cluster file, use `--file FILE`").only_with("file"),
    Habit::new(&["--profile"], "set the variable AWS_PROFILE"),
    Habit::new(&["--region"], "the cluster file sets the region").only_with("file"),
];
