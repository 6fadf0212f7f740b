//! The local control plane: API availability while controllers fail, pause and resume, and Secret protection.

use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{LogGate, Signal, blocks, longest_gap, run_command, wait_for};
use e2d_tests_kube::{Laptop, print_measurement};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::process::Stdio;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_mins(1);
const FAILURE_DETECTION_DELAY: Duration = Duration::from_secs(10);

const GUIDE: &str = include_str!("../../../../docs/kubernetes/controllers.md");

/// The guide's local control plane example works, and reports progress although standard error is a pipe.
#[test]
fn the_guides_local_example_works() -> Result<()> {
    let laptop = Laptop::new("readme")?;
    let up = "control-plane local up --controllers 3";
    let block = blocks(GUIDE)
        .into_iter()
        .find(|block| block.contains(up))
        .context("the guide has no `control-plane local up` example")?;
    let [output, progress] = laptop.shell(&block[block.find(up).context("the block lacks the `up` command")?..])?;
    ensure!(output.lines().any(|line| line.starts_with("kept ")), "{output}");
    let start = ["starting the control plane", "ComponentNotReady: ", "control plane is ready"];
    let pause = ["EtcdPausing: ", "ControllersStopping: ", "control plane is paused"];
    let mut notes = progress.lines().filter_map(|line| line.strip_prefix("note: "));
    for expected in [start, pause, start].concat() {
        ensure!(notes.any(|note| note.starts_with(expected)), "{expected:?} is missing or out of order: {progress}");
    }
    ensure!(!output.contains("note: "), "{output}");
    ensure!(!laptop.state_dir().0.exists());
    laptop.passed(&LogGate::new())
}

/// S13, S7: the API stays available when one of three controllers is killed with its disk and replaced. The objects
/// then survive stopping and starting the whole control plane.
#[test]
fn objects_survive_controller_replacement_and_shutdown() -> Result<()> {
    let laptop = Laptop::new("controllers")?;
    laptop.up(3)?;
    laptop.kubectl(&["get", "namespaces"])?;
    let status = laptop.local(&["status"])?;
    let servers: Vec<&str> = status.lines().filter(|line| line.contains("kube-apiserver")).collect();
    ensure!(servers.len() == 3 && servers.iter().all(|line| line.contains("ready")), "{status}");

    laptop.deploy()?;
    wait_for(TIMEOUT, "two Pods to be bound", || laptop.ensure_bound(2))?;

    laptop.local(&["kill", "1"])?;
    // Kill the replacement too, right after it starts.
    laptop.local(&["kill", "1"])?;
    // A request can fail while etcd has no leader, so retry.
    wait_for(TIMEOUT, "the API to accept a write", || laptop.scale(3))?;
    wait_for(TIMEOUT, "a third Pod to be bound", || laptop.ensure_bound(3))?;
    let all_ready = || if laptop.status()?.is_ready() { Ok(()) } else { anyhow::bail!("{:?}", laptop.status()?) };
    wait_for(2 * TIMEOUT, "the replacement controller to be ready", all_ready)?;

    // Restart with a different number of controllers, at a different address.
    laptop.local(&["down"])?;
    ensure!(!laptop.state_dir().disks().exists() && laptop.kubectl(&["get", "namespaces"]).is_err());
    laptop.up(1)?;
    wait_for(TIMEOUT, "three bound Pods", || laptop.ensure_bound(3))?;
    // Simulate a `down` that was interrupted after pausing etcd.
    laptop.run_e2d(&["pause", "--yes"])?;
    laptop.up(1)?;

    // All components exit with the supervisor. No final snapshot can be taken, so `down` keeps the disk.
    laptop.kill_supervisor()?;
    laptop.local(&["down"])?;
    ensure!(laptop.kubectl(&["get", "--raw=/readyz"]).is_err());
    let refused = laptop.up(3).err().context("three controllers started on the disk of a one-controller cluster")?;
    let refused = format!("{refused:#}");
    ensure!(refused.contains("ControllerCountMismatch") && refused.contains("1-controller"), "{refused}");
    laptop.up(1)?;
    wait_for(TIMEOUT, "three bound Pods", || laptop.ensure_bound(3))?;
    laptop.local(&["down"])?;
    ensure!(!laptop.state_dir().disks().exists());
    laptop.passed(&LogGate::new().allow("LeadershipTransferFailed", "all members stop at once"))
}

/// S13, S18: controllers are killed one at a time and then two at once, one is frozen, and one is partitioned. Writes
/// succeed after each fault, and every controller recovers automatically.
#[test]
fn the_api_survives_killed_frozen_and_partitioned_controllers() -> Result<()> {
    let laptop = Laptop::new("disturbed")?;
    laptop.up(3)?;
    let writer = laptop.start_writing()?;
    // Index of the last acknowledgement that a printed gap has covered.
    let measured = Cell::new(0);
    let all_ready = || {
        let status = laptop.status()?;
        ensure!(status.is_ready(), "{status:?}");
        Ok(())
    };
    // Waits for a write that starts at least `after` from now, which gives the cluster time to detect the fault.
    let wait_for_write = |what: &str, after: Duration| {
        let moment = Instant::now() + after;
        wait_for(TIMEOUT, what, || writer.history().first_ack_since(moment))
    };
    let wait_for_recovery = |what: &str| {
        // Allow extra time for the restart delay of processes that exited during the outage.
        wait_for(2 * TIMEOUT, "all controllers to be ready again", all_ready)?;
        let acks = writer.history().acks();
        let gap = longest_gap(acks[measured.replace(acks.len() - 1)..].iter().map(|ack| ack.sent_at));
        print_measurement(&format!("longest gap between writes, {what}"), &gap);
        Ok::<_, anyhow::Error>(())
    };
    wait_for_write("the first write", Duration::ZERO)?;
    wait_for_recovery("undisturbed")?;
    for numbers in [&[1][..], &[2], &[3], &[1, 2]] {
        let killed = component_pids(&laptop, numbers)?;
        laptop.signal(numbers, Signal::KILL)?;

        // Until the supervisor notices, its status file shows the killed components as ready.
        wait_for(TIMEOUT, "the status to drop the killed components", || {
            let listed = component_pids(&laptop, numbers)?;
            ensure!(listed.is_disjoint(&killed), "it lists {listed:?}");
            Ok(())
        })?;
        wait_for_write("a write after a controller was killed", Duration::ZERO)?;
        wait_for_recovery(&format!("{numbers:?} killed"))?;
    }
    laptop.signal(&[1], Signal::STOP)?;
    wait_for_write("a write while a controller is frozen", FAILURE_DETECTION_DELAY)?;
    laptop.signal(&[1], Signal::CONT)?;
    wait_for_recovery("1 hung")?;

    let link = |state: &str| run_command(laptop.on_controller(2, "ip")?.args(["link", "set", "eth0", state]));
    link("down")?;
    wait_for_write("a write while a controller is partitioned", FAILURE_DETECTION_DELAY)?;
    link("up")?;
    wait_for_recovery("2 cut off")?;
    laptop.local(&["down"])?;
    laptop.passed(&LogGate::new().allow("LeadershipTransferFailed", "all members stop at once"))
}

fn component_pids(laptop: &Laptop, numbers: &[u8]) -> Result<BTreeSet<u32>> {
    let controllers = laptop.status()?.controllers;
    let selected = controllers.iter().filter(|controller| numbers.contains(&controller.number));
    let components = selected.flat_map(|controller| &controller.programs);
    Ok(components.filter_map(|component| component.pid).collect())
}

/// Sends a GET request to the first API server, and returns the response. The client is anonymous, or presents the
/// front proxy certificate if `as_proxy` is set.
fn http_get(laptop: &Laptop, dir: &Utf8Path, request: &str, as_proxy: bool) -> Result<String> {
    let mut client = laptop.on_controller(1, "openssl")?;
    let [ca, certificate, key] = ["pki/ca.crt", "pki/proxy.crt", "pki/proxy.key"].map(|file| dir.join(file));
    client.args(["s_client", "-quiet", "-verify_return_error", "-connect", "127.0.0.1:6443", "-CAfile", ca.as_str()]);
    if as_proxy {
        client.args(["-cert", certificate.as_str(), "-key", key.as_str()]);
    }
    let mut client = client.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
    let mut input = client.stdin.take().context("no standard input")?;
    write!(input, "GET {request}\r\n\r\n")?;
    // `openssl s_client` exits when its input closes, so keep that open until the response has arrived.
    let mut response = String::new();
    client.stdout.take().context("no standard output")?.read_to_string(&mut response)?;
    drop(input);
    client.wait()?;
    Ok(response)
}

/// `addons` finds the local control plane with or without `KUBECONFIG`, and with the AWS cluster file from `init`.
#[test]
fn addons_apply_to_a_local_control_plane() -> Result<()> {
    let laptop = Laptop::new("local-addons")?;
    laptop.up(1)?;
    let script = "cd \"$XDG_STATE_HOME\"; unset KUBECONFIG; export AWS_EC2_METADATA_DISABLED=true
        control-plane addons apply
        export KUBECONFIG=$(control-plane local kubeconfig)
        kubectl --namespace kube-system get deployment coredns
        control-plane init --cluster local
        sed -i /ingress_metrics_port/d clusters.yaml  # it differs from the default, and so changes Traefik
        control-plane addons apply";
    let [output, _] = laptop.shell(script)?;
    let lines: Vec<&str> = output.lines().collect();
    ensure!(lines[0].contains(" changed, 0 unchanged") && output.contains("\ncoredns "), "{output}");
    ensure!(lines.last().is_some_and(|line| line.starts_with("0 changed, ")), "{output}");
    laptop.local(&["down", "--delete"])?;
    laptop.passed(&LogGate::new())
}

#[test]
fn a_crash_loop_is_reported_with_its_cause() -> Result<()> {
    let laptop = Laptop::new("local-crash")?;
    let script = r#"cd "$XDG_STATE_HOME"; mkdir broken
        printf '#!/bin/sh\nexec %s --no-such-flag\n' "$(command -v kube-apiserver)" > broken/kube-apiserver
        chmod +x broken/kube-apiserver
        if control-plane local up --bin-dir broken; then exit 1; fi
        control-plane local down --delete"#;
    let [_, errors] = laptop.shell(script)?;
    let error =
        errors.lines().find(|line| line.starts_with("error: ComponentCrashLooping: ")).context(errors.clone())?;
    ensure!(error.contains("exit status: 1; ") && error.contains("unknown flag: --no-such-flag"), "{error}");
    laptop.passed(&LogGate::new())
}

mod smoke {
    use super::*;

    /// S19: a Secret is encrypted in etcd, its value is not in the audit log, and anonymous clients can read only the
    /// health endpoint. After an undo of its deletion, it is encrypted again.
    #[test]
    fn secrets_are_encrypted_unlogged_and_need_authentication() -> Result<()> {
        let laptop = Laptop::new("secrets")?.unprivileged()?;
        laptop.up(1)?;
        laptop.kubectl(&["create", "secret", "generic", "quiet", "--from-literal=word=abracadabra"])?;
        let dir = laptop.state_dir().disk(1).join("etc/kubernetes");
        let mut etcdctl = laptop.on_controller(1, "etcdctl")?;
        etcdctl.args([
            "--endpoints=https://127.0.0.1:2379",
            "get",
            "/registry/secrets/default/quiet",
            "--print-value-only",
        ]);
        for (flag, file) in [("cacert", "etcd/pki/ca.crt"), ("cert", "etcd/pki/peer.crt"), ("key", "etcd/pki/peer.key")]
        {
            etcdctl.arg(format!("--{flag}={}", dir.join(file)));
        }
        // The ciphertext is not UTF-8.
        let value = etcdctl.output()?.stdout;
        ensure!(value.starts_with(b"k8s:enc:secretbox:v1:key1:"), "{:?}", String::from_utf8_lossy(&value));

        laptop.kubectl(&["get", "pods"])?;
        let audit = laptop.state_dir().disk(1).join("var/log/kubernetes/apiserver.audit.log");
        let audit = fs_err::read_to_string(audit)?;
        ensure!(audit.contains("\"quiet\"") && !audit.contains("abracadabra") && !audit.contains("YWJyYWNhZGFicmE"));
        // Reads of Pods are audited at the `Metadata` level.
        let reads: Vec<&str> =
            audit.lines().filter(|line| line.contains(r#""requestURI":"/api/v1/namespaces/default/pods"#)).collect();
        ensure!(!reads.is_empty() && reads.iter().all(|line| line.contains(r#""level":"Metadata""#)), "{reads:?}");

        for (path, status) in [("/readyz", "200 OK"), ("/api", "401"), ("/version", "401"), ("/api/v1/secrets", "401")]
        {
            let response = http_get(&laptop, &dir, &format!("{path} HTTP/1.0"), false)?;
            ensure!(response.starts_with(&format!("HTTP/1.0 {status}")), "{path}: {response}");
        }
        // The `X-Remote-*` headers are trusted only with the front proxy certificate.
        let proxied = "/api/v1/secrets HTTP/1.0\r\nX-Remote-User: ada\r\nX-Remote-Group: system:masters";
        for (as_proxy, status) in [(true, "200 OK"), (false, "401")] {
            let response = http_get(&laptop, &dir, proxied, as_proxy)?;
            ensure!(response.starts_with(&format!("HTTP/1.0 {status}")), "{response}");
        }

        crate::undo::a_secret_comes_back(&laptop, "quiet")?;
        let restored = etcdctl.output()?.stdout;
        ensure!(restored.starts_with(b"k8s:enc:secretbox:v1:key1:") && restored != value);

        laptop.local(&["down"])?;
        laptop.passed(&LogGate::new())
    }
}
