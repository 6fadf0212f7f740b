//! Whole-process tests of the commands that need no systemd or running cluster.

use crate::workspace::{Run, Workspace};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{LogGate, S3Server, Scratch, set_mode};

const CLUSTERS: &str = "clusters: [{name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]";
const MACHINE: &str = "{node: n1, address: 10.1.2.3, zone: a, region: here}";
const BOOT: &str = "boot --file clusters.yaml --machine machine.yaml --root disk";

/// A workspace with the files that [`BOOT`] reads.
fn controller() -> Workspace {
    let workspace = Workspace::new();
    workspace.write("clusters.yaml", CLUSTERS).write("machine.yaml", MACHINE);
    workspace
}

/// S22: `config check` reports an invalid file through its exit code, and the output of `config show` is a valid
/// cluster file.
#[test]
fn config_commands_check_and_print_the_cluster_file() -> Result<()> {
    let workspace = Workspace::new();
    workspace.write("clusters.yaml", "clusters: [{name: prod, service_cidr: 10.96.0.0/16}]");
    let Run { stdout, stderr, .. } = workspace.run("config check", 0);
    assert_eq!([stdout, stderr], ["prod: valid\n", ""]);
    let shown = workspace.run("config show", 0).stdout;
    ensure!(shown.contains("api_port: 443"), "{shown}");
    ensure!(workspace.write("clusters.yaml", &shown).run("config show", 0).stdout == shown);
    let schema: serde_json::Value = serde_json::from_str(&workspace.run("config schema", 0).stdout)?;
    ensure!(schema["properties"]["clusters"]["type"] == "array", "{schema}");
    for (command, committed) in [
        ("config schema", include_str!("../../../docs/reference/clusters.schema.json")),
        ("config reference", include_str!("../../../docs/reference/clusters.md")),
        ("generate cli", include_str!("../../../docs/reference/control-plane.md")),
    ] {
        ensure!(
            workspace.run(command, 0).stdout == committed,
            "`{command}` prints something else now: cargo xtask fix"
        );
    }

    workspace.write("clusters.yaml", "clusters: [{name: prod, service_cdir: 10.96.0.0/16}]");
    let Run { stdout, stderr, .. } = workspace.run("config check", 78);
    ensure!(stdout.is_empty() && stderr.starts_with("error: InvalidClusterFile: "), "{stderr}");
    ensure!(stderr.contains("did you mean `service_cidr`?"), "{stderr}");
    Ok(())
}

#[test]
fn a_bad_time_is_refused_before_the_cluster_is_looked_up() {
    let workspace = Workspace::new();

    for command in [
        "history --since",
        "browse --at",
        "undo --since",
        "undo --since 1h --until",
        "undo secret/a --at",
        "restore --at",
    ] {
        let run = workspace.run(&format!("{command} yesterday"), 2);
        assert!(run.stderr.contains("expected a time such as 10m"), "{command}: {run:#?}");
    }
}

#[test]
fn config_commands_take_the_file_as_a_flag_or_an_argument() {
    let workspace = Workspace::new();
    workspace.write("other.yaml", CLUSTERS);
    for command in ["config check", "config show"] {
        let with_flag = workspace.run(&format!("{command} --file other.yaml"), 0);
        assert_eq!(with_flag, workspace.run(&format!("{command} other.yaml"), 0));
        workspace.run(&format!("{command} other.yaml --file other.yaml"), 2);
    }
}

#[test]
fn a_dry_run_of_boot_writes_nothing() {
    let workspace = controller();
    workspace.run("secrets vault", 0);
    for flag in ["--dry-run", "--plan"] {
        let preview = workspace.run(&format!("{BOOT} --secrets vault --controllers 10.1.2.3 {flag}"), 0).stdout;
        assert!(preview.contains("WOULD CHANGE") && !workspace.path("disk").exists(), "{preview}");
    }
}

/// S22: boot names the invalid setting before it writes anything.
#[test]
fn boot_refuses_an_invalid_controller_config() -> Result<()> {
    let workspace = controller();
    workspace.run("secrets vault", 0);
    let keys = workspace.read("vault/pki/encryption.keys");
    let good = (CLUSTERS, MACHINE, "10.1.2.3", keys.as_str());
    let invalid = |detail| ["InvalidControllerConfig", detail];
    let cases = [
        ((CLUSTERS, MACHINE, "10.1.2.3,10.1.2.4", keys.as_str()), invalid("1, 3 or 5 addresses, got 2")),
        ((CLUSTERS, MACHINE, "10.1.2.4", &keys), invalid("10.1.2.3 is not in --controllers")),
        ((CLUSTERS, &MACHINE.replace("n1", "Node_1"), "10.1.2.3", &keys), invalid("node name \"Node_1\"")),
        ((CLUSTERS, &MACHINE.replace("zone: a", "zone: a b"), "10.1.2.3", &keys), invalid("zone \"a b\"")),
        (
            (&CLUSTERS.replace("key_type", "api_port: 2379, key_type"), MACHINE, "10.1.2.3", &keys),
            invalid("api_port 2379"),
        ),
        ((&CLUSTERS.replace("10.96.0.0/16", "fd00::/112"), MACHINE, "10.1.2.3", &keys), invalid("same IP family")),
        ((&CLUSTERS.replace("10.96", "10.1"), MACHINE, "10.1.2.3", &keys), invalid("controller address 10.1.2.3")),
        (
            (CLUSTERS, &MACHINE.replace("zone", "labels: {a: b}, zone"), "10.1.2.3", &keys),
            ["InvalidMachineFile", "unknown field `labels`"],
        ),
        ((CLUSTERS, MACHINE, "10.1.2.3", &keys.replace(' ', ":")), ["InvalidSecret", "line 1 of pki/encryption.keys"]),
        ((CLUSTERS, MACHINE, "10.1.2.3", &keys.repeat(2)), ["InvalidSecret", "line 2 of pki/encryption.keys"]),
        ((CLUSTERS, MACHINE, "10.1.2.3", ""), ["InvalidSecret", "line 1 of pki/encryption.keys"]),
        (good, ["", ""]),
    ];
    for ((clusters, machine, controllers, keys), [reason, expected]) in cases {
        workspace
            .write("clusters.yaml", clusters)
            .write("machine.yaml", machine)
            .write("vault/pki/encryption.keys", keys);
        let Run { code, stderr, .. } =
            workspace.shell(&format!("exec control-plane {BOOT} --secrets vault --controllers {controllers}"));
        let code = code.context("it was killed")?;
        let is_explained = stderr.contains(reason) && stderr.contains(expected);
        let is_refused = code != 0 && is_explained && !workspace.path("disk").exists();
        ensure!(if expected.is_empty() { code == 0 } else { is_refused }, "{expected}: {code}, {stderr}");
    }
    Ok(())
}

/// S19: an admin key never ends up in the IAM kubeconfig, which is meant to be shared.
#[test]
fn an_iam_kubeconfig_never_contains_an_admin_key() -> Result<()> {
    let workspace = Workspace::new();
    workspace.write(
"clusters.yaml",
        "clusters: [{name: other, service_cidr: 10.97.0.0/16}, {name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]",
    );
    let stderr = workspace.run("secrets vault", 78).stderr;
    ensure!(stderr.contains("ClusterNotSelected") && stderr.contains("--cluster"), "{stderr}");
    workspace.run("secrets vault --cluster prod", 0);
    let kubeconfig = "kubeconfig --secrets vault --cluster prod --server https://10.1.2.3";
    let key = || -> Result<String> {
        workspace.run(kubeconfig, 0);
        let config: serde_json::Value = serde_saphyr::from_str(&workspace.read("kubeconfig"))?;
        Ok(config["users"][0]["user"]["client-key-data"].as_str().context("there is no key")?.to_owned())
    };
    let first = key()?;
    ensure!(key()? == first, "it did not stay");
    // Any local user may have read the key, so it must be replaced.
    set_mode(workspace.path("kubeconfig"), 0o644)?;
    ensure!(key()? != first, "it stayed");
    let stderr = workspace.run(&format!("{kubeconfig} --aws"), 1).stderr;
    ensure!(stderr.contains("KubeconfigExists"), "{stderr}");
    let role = "arn:aws:iam::123456789012:role/admins";
    workspace.run(&format!("{kubeconfig} --aws --role {role} --profile work --output new/everybody"), 0);
    let shared = workspace.read("new/everybody");
    let exec_args = format!(r#"["token", "-i", "prod", "-r", "{role}"]"#);
    ensure!(!shared.contains("client-key") && shared.contains(&exec_args), "{shared}");
    ensure!(shared.contains(r#"{name: AWS_PROFILE, value: "work"}"#), "{shared}");
    Ok(())
}

/// Secrets in Parameter Store are created once, and boot installs them on a controller.
#[test]
fn boot_reads_secrets_from_parameter_store_on_moto() -> Result<()> {
    let (scratch, workspace) = (Scratch::new("ssm")?, controller());
    let moto = S3Server::moto(&scratch)?;
    let keys = format!("AWS_ACCESS_KEY_ID={} AWS_SECRET_ACCESS_KEY={}", S3Server::KEY, S3Server::SECRET);
    let aws = format!("AWS_ENDPOINT_URL={} AWS_REGION=us-west-2 {keys}", moto.endpoint());
    let run = |arguments: &str, code| workspace.check(&format!("{aws} control-plane {arguments}"), code);
    let boot = format!("{BOOT} --controllers 10.1.2.3 --secrets ssm:/prod");

    let stderr = run(&boot, 1).stderr;
    ensure!(stderr.contains("SecretNotFound"), "{stderr}");
    let stdout = run("secrets ssm:/prod", 0).stdout;
    ensure!(stdout.contains("pki/ca.key") && stdout.contains("created"), "{stdout}");
    ensure!(!run("secrets ssm:/prod", 0).stdout.contains("pki/ca.key"));
    run(&boot, 0);
    run("secrets copy --from ssm:/prod", 0);
    for name in ["pki/ca.key", "pki/service_account.key", "pki/encryption.keys"] {
        let [kept, written] = ["copy", "disk/etc/kubernetes"].map(|dir| workspace.read(&format!("{dir}/{name}")));
        ensure!(kept == written, "{name}");
    }
    drop(moto);
    scratch.passed(&LogGate::new())
}

#[test]
fn an_invalid_pool_key_stops_neither_boot_nor_kubeconfig() {
    let workspace = controller();
    let installed = || workspace.read("disk/etc/kubernetes/services/gossip.key");
    let boot = format!("{BOOT} --secrets vault --controllers 10.1.2.3");
    workspace.run("secrets vault", 0);
    workspace.run(&boot, 0);
    let before = installed();
    let warning = workspace.write("vault/services/gossip.key", "typo").run(&boot, 0).stderr;
    assert!(warning.contains("InvalidPoolKey") && !warning.contains("typo"), "{warning}");
    assert_eq!(installed(), before);
    workspace.run("kubeconfig --file clusters.yaml --secrets vault --server https://10.1.2.3 --output admin.yaml", 0);
}

#[test]
fn kubeconfig_prints_its_path_and_notes_how_to_use_it() {
    let workspace = controller();
    workspace.run("secrets vault", 0);

    let Run { stdout, stderr, .. } = workspace.run("kubeconfig --secrets vault --server https://10.1.2.3", 0);

    assert_eq!(stdout, "kubeconfig\n");
    assert!(stderr.contains("kubectl --kubeconfig kubeconfig --context prod get nodes"), "{stderr}");
}

#[test]
fn a_mistaken_command_line_is_told_the_next_step() {
    for (script, code, expected) in [
        ("control-plane template", 2, "--placeholders to review the template, or --facts FILE"),
        ("control-plane addons enable dashboard", 2, "`addons.enabled.NAME`"),
        ("control-plane init --allow 2001:db8::5", 2, "checkip.amazonaws.com"),
        ("control-plane init --allow 0.0.0.0", 0, "warning: --allow 0.0.0.0 matches no machine"),
        ("control-plane init --allow 192.168.1.23", 0, "\nwarning: --allow has only private addresses"),
        ("E2D_DATA_DIR=missing control-plane undo namespace/shop --context prod", 78, "leave out --kubeconfig"),
    ] {
        let stderr = Workspace::new().check(script, code).stderr;

        assert!(stderr.contains(expected), "{script}: {stderr}");
    }
}
