//! Whole-process tests of the commands that need no systemd or running cluster.

use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{LogGate, S3Server, Scratch};
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

/// Runs `control-plane`, and returns its exit code, standard output and standard error.
fn control_plane(dir: &Utf8Path, arguments: &str, variables: &[(&str, &str)]) -> Result<(i32, String, String)> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_control-plane"));
    let command = command.args(arguments.split(' ')).current_dir(dir).env_clear().envs(variables.iter().copied());
    let output = command.output()?;
    let [stdout, stderr] = [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    Ok((output.status.code().context("it was killed")?, stdout, stderr))
}

/// S22: `config check` reports an invalid file through its exit code, and the output of `config show` is a valid
/// cluster file.
#[test]
fn config_commands_check_and_print_the_cluster_file() -> Result<()> {
    let scratch = Scratch::new("config")?;
    let call = |arguments: &str| control_plane(scratch.path(), arguments, &[]);
    let write = |text: &str| fs_err::write(scratch.path().join("clusters.yaml"), text);
    write("clusters: [{name: prod, service_cidr: 10.96.0.0/16}]")?;
    ensure!(call("config check")? == (0, "prod: valid\n".into(), String::new()));
    let (code, shown, _) = call("config show")?;
    ensure!(code == 0 && shown.contains("api_port: 443"), "{shown}");
    write(&shown)?;
    ensure!(call("config show")?.1 == shown);
    let schema: serde_json::Value = serde_json::from_str(&call("config schema")?.1)?;
    ensure!(schema["properties"]["clusters"]["type"] == "array", "{schema}");
    for (command, committed) in [
        ("config schema", include_str!("../../../docs/reference/clusters.schema.json")),
        ("config reference", include_str!("../../../docs/reference/clusters.md")),
        ("generate cli", include_str!("../../../docs/reference/control-plane.md")),
    ] {
        ensure!(call(command)?.1 == committed, "`{command}` prints something else now: cargo xtask fix");
    }

    write("clusters: [{name: prod, service_cdir: 10.96.0.0/16}]")?;
    let (code, stdout, stderr) = call("config check")?;
    ensure!(code == 78 && stdout.is_empty() && stderr.starts_with("error: InvalidClusterFile: "), "{stderr}");
    ensure!(stderr.contains("did you mean `service_cidr`?"), "{stderr}");
    scratch.passed(&LogGate::new())
}

/// S22: boot names the invalid setting before it writes anything.
#[test]
fn boot_refuses_an_invalid_controller_config() -> Result<()> {
    const CLUSTERS: &str = "clusters: [{name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]";
    const MACHINE: &str = "{node: n1, address: 10.1.2.3, zone: a, region: here}";
    let scratch = Scratch::new("impossible")?;
    let write = |name: &str, text: &str| fs_err::write(scratch.path().join(name), text);
    write("clusters.yaml", CLUSTERS)?;
    ensure!(control_plane(scratch.path(), "secrets vault", &[])?.0 == 0);
    let keys = fs_err::read_to_string(scratch.path().join("vault/pki/encryption.keys"))?;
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
        write("clusters.yaml", clusters)?;
        write("machine.yaml", machine)?;
        write("vault/pki/encryption.keys", keys)?;
        let boot = "boot --file clusters.yaml --machine machine.yaml --secrets vault --root disk --controllers";
        let (code, _, stderr) = control_plane(scratch.path(), &format!("{boot} {controllers}"), &[])?;
        let is_explained = stderr.contains(reason) && stderr.contains(expected);
        let is_refused = code != 0 && is_explained && !scratch.path().join("disk").exists();
        ensure!(if expected.is_empty() { code == 0 } else { is_refused }, "{expected}: {code}, {stderr}");
    }
    scratch.passed(&LogGate::new())
}

/// S19: an admin key never ends up in the IAM kubeconfig, which is meant to be shared.
#[test]
fn an_iam_kubeconfig_never_contains_an_admin_key() -> Result<()> {
    let scratch = Scratch::new("everybody")?;
    let call = |arguments: &str| control_plane(scratch.path(), arguments, &[]);
    fs_err::write(
        scratch.path().join("clusters.yaml"),
        "clusters: [{name: other, service_cidr: 10.97.0.0/16}, {name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]",
    )?;
    let (code, _, stderr) = call("secrets vault")?;
    ensure!(code == 78 && stderr.contains("ClusterNotSelected") && stderr.contains("--cluster"), "{code}: {stderr}");
    ensure!(call("secrets vault --cluster prod")?.0 == 0);
    let kubeconfig = "kubeconfig --secrets vault --cluster prod --server https://10.1.2.3";
    let file = scratch.path().join("kubeconfig");
    let key = || -> Result<String> {
        ensure!(call(kubeconfig)?.0 == 0);
        let config: serde_json::Value = serde_saphyr::from_str(&fs_err::read_to_string(&file)?)?;
        Ok(config["users"][0]["user"]["client-key-data"].as_str().context("there is no key")?.to_owned())
    };
    let first = key()?;
    ensure!(key()? == first, "it did not stay");
    // Any local user may have read the key, so it must be replaced.
    fs_err::set_permissions(&file, Permissions::from_mode(0o644))?;
    ensure!(key()? != first, "it stayed");
    let (code, _, stderr) = call(&format!("{kubeconfig} --aws"))?;
    ensure!(code == 1 && stderr.contains("KubeconfigExists"), "{code}: {stderr}");
    let role = "arn:aws:iam::123456789012:role/admins";
    ensure!(call(&format!("{kubeconfig} --aws --role {role} --profile work --output new/everybody"))?.0 == 0);
    let shared = fs_err::read_to_string(scratch.path().join("new/everybody"))?;
    let exec_args = format!(r#"["token", "-i", "prod", "-r", "{role}"]"#);
    ensure!(!shared.contains("client-key") && shared.contains(&exec_args), "{shared}");
    ensure!(shared.contains(r#"{name: AWS_PROFILE, value: "work"}"#), "{shared}");
    scratch.passed(&LogGate::new())
}

/// Secrets in Parameter Store are created once, and boot installs them on a controller.
#[test]
fn boot_reads_secrets_from_parameter_store_on_moto() -> Result<()> {
    let scratch = Scratch::new("ssm")?;
    let moto = S3Server::moto(&scratch)?;
    let endpoint = moto.endpoint();
    let variables = [
        ("AWS_ENDPOINT_URL", endpoint.as_str()),
        ("AWS_ACCESS_KEY_ID", S3Server::KEY),
        ("AWS_SECRET_ACCESS_KEY", S3Server::SECRET),
        ("AWS_REGION", "us-west-2"),
    ];
    let call = |arguments: &str| control_plane(scratch.path(), arguments, &variables);
    let write = |name: &str, text: &str| fs_err::write(scratch.path().join(name), text);
    write("clusters.yaml", "clusters: [{name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]")?;
    write("machine.yaml", "{node: n1, address: 10.1.2.3, zone: a, region: here}")?;
    let boot = "boot --file clusters.yaml --machine machine.yaml --controllers 10.1.2.3 --root disk --secrets";

    let (code, _, stderr) = call(&format!("{boot} ssm:/prod"))?;
    ensure!(code == 1 && stderr.contains("SecretNotFound"), "{code}: {stderr}");
    let (code, stdout, stderr) = call("secrets ssm:/prod")?;
    ensure!(code == 0 && stdout.contains("pki/ca.key") && stdout.contains("created"), "{code}: {stderr}");
    ensure!(!call("secrets ssm:/prod")?.1.contains("pki/ca.key"));
    let (code, _, stderr) = call(&format!("{boot} ssm:/prod"))?;
    ensure!(code == 0, "{code}: {stderr}");
    call("secrets copy --from ssm:/prod")?;
    for name in ["pki/ca.key", "pki/service_account.key", "pki/encryption.keys"] {
        let [kept, written] = ["copy", "disk/etc/kubernetes"].map(|dir| scratch.path().join(dir).join(name));
        ensure!(fs_err::read(kept)? == fs_err::read(written)?, "{name}");
    }
    drop(moto);
    scratch.passed(&LogGate::new())
}

#[test]
fn an_invalid_pool_key_stops_neither_boot_nor_kubeconfig() -> Result<()> {
    let scratch = Scratch::new("pool-key")?;
    let write = |name: &str, text: &str| fs_err::write(scratch.path().join(name), text);
    let installed = || fs_err::read(scratch.path().join("disk/etc/kubernetes/services/gossip.key"));
    let run = |arguments: &str| -> Result<String> {
        let (code, _, errors) = control_plane(scratch.path(), arguments, &[])?;
        ensure!(code == 0, "{arguments}: {errors}");
        Ok(errors)
    };
    write("clusters.yaml", "clusters: [{name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]")?;
    write("machine.yaml", "{node: n1, address: 10.1.2.3, zone: a, region: here}")?;
    let boot = "boot --file clusters.yaml --machine machine.yaml --secrets vault --controllers 10.1.2.3 --root disk";
    run("secrets vault")?;
    run(boot)?;
    let before = installed()?;
    write("vault/services/gossip.key", "typo")?;
    let warning = run(boot)?;
    ensure!(warning.contains("InvalidPoolKey") && !warning.contains("typo"), "{warning}");
    assert_eq!(installed()?, before);
    run("kubeconfig --file clusters.yaml --secrets vault --server https://10.1.2.3 --output admin.yaml")?;
    scratch.passed(&LogGate::new())
}
