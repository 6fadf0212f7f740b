//! Network policies for [`WEB`], which the enforcer on the virtual machine applies.

use super::servers::{NEIGHBOR, PEERS, REMOTE, STRANGER, Server, VISITOR, WEB};
use super::{POD_TIMEOUT, on_worker, read_data};
use anyhow::{Result, ensure};
use e2d_testkit::{run_command, wait_for};
use e2d_tests_cloud::Cloud;
use e2d_tests_stack::Account;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug)]
enum Direction {
    Ingress,
    Egress,
}

pub(super) fn doctor_warns_without_an_enforcer(account: &Account) -> Result<()> {
    apply_policy(account, Direction::Ingress, None)?;
    wait_for_connectivity(account, Direction::Ingress, &PEERS)?;
    expect_policy_check(&account.run(&["doctor"])?.stdout, "WARN")
}

pub(super) fn enable(account: &Account) -> Result<()> {
    account.set_cluster_fields(&json!({"network_policy": true}))?;
    account.succeed(&["up", "--yes"])?;

    let doctor = account.run(&["doctor"])?;
    account.kubectl(&["delete", "networkpolicy", WEB.name])?;
    expect_policy_check(&doctor.stdout, "pass")
}

/// Follows the manual, after which no rule may be left that drops connections.
pub(super) fn disable(account: &Account) -> Result<()> {
    let enforcer = "daemonset/kube-network-policies";
    account.kubectl(&["delete", "networkpolicy", WEB.name])?;
    account.kubectl(&["--namespace=kube-system", "rollout", "restart", enforcer])?;
    account.kubectl(&["--namespace=kube-system", "rollout", "status", "--timeout=10m", enforcer])?;

    account.set_cluster_fields(&json!({"network_policy": false}))?;
    account.succeed(&["up", "--yes"])?;
    wait_for(POD_TIMEOUT, "the enforcer's Pods to be deleted", || {
        let pods = account.kubectl(&["get", "pods", "--namespace=kube-system"])?;
        ensure!(!pods.contains("kube-network-policies"), "{pods}");
        Ok(())
    })?;

    wait_for_connectivity(account, Direction::Ingress, &PEERS)
}

pub(super) fn ingress_is_filtered(account: &Account) -> Result<()> {
    check_each_kind_of_peer(account, Direction::Ingress)
}

pub(super) fn egress_is_filtered(account: &Account) -> Result<()> {
    check_each_kind_of_peer(account, Direction::Egress)
}

/// kube-prometheus ships such a policy for a Pod on the host network.
pub(super) fn a_hung_enforcer_blocks_pods_but_not_their_node(account: &Account) -> Result<()> {
    let policy = json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": "host", "namespace": "kube-system"},
        "spec": {"podSelector": {"matchLabels": {"app": "host"}}, "policyTypes": ["Ingress", "Egress"]},
    });
    account.apply(&policy.to_string())?;

    // The enforcer has seen that policy once it enforces a later one.
    apply_policy(account, Direction::Ingress, Some(&friends()))?;
    wait_for_connectivity(account, Direction::Ingress, &[NEIGHBOR, REMOTE])?;

    // Root's packets always bypass the enforcer, but etcd does not run as root.
    let request = format!("setpriv --reuid=65534 curl -sSm 30 http://{}:8080/", REMOTE.pod_ip(account)?);
    signal_enforcer(account, "STOP")?;
    let from_node = on_worker(account, &request);
    let to_pod = probe(account, REMOTE, WEB, "dropped");

    signal_enforcer(account, "CONT")?;
    account.kubectl(&["delete", "networkpolicy", "--namespace=kube-system", "host"])?;
    from_node.and(to_pod)
}

/// The signal comes from a service, because the enforcer's `AppArmor` profile accepts it only from unconfined processes.
fn signal_enforcer(account: &Account, signal: &str) -> Result<()> {
    let kill = format!("kill -{signal} $(busybox pidof netpol)");
    on_worker(account, &format!("systemd-run --wait --quiet sh -c \"{kill}\"")).map(drop)
}

pub(super) fn verify_confirms_enforcement(account: &Account) -> Result<()> {
    // On an emulated CPU, pulling the image and starting the Pods can outlast the time limit of `Account::run`.
    let report = run_command(&mut account.cli(&["verify", "--only=network-policy", "--timeout=30m"]))?;
    expect_policy_check(&report, "pass")
}

pub(super) fn stay_enforced_after(account: &Account, event: fn(&Account) -> Result<()>) -> Result<()> {
    apply_policy(account, Direction::Ingress, Some(&friends()))?;
    event(account)?;
    wait_for_connectivity(account, Direction::Ingress, &[NEIGHBOR, REMOTE])
}

fn expect_policy_check(report: &str, status: &str) -> Result<()> {
    let is_reported = report.lines().any(|line| line.starts_with(status) && line.contains("network-policy"));
    ensure!(is_reported, "network-policy is not {status}: {report}");
    Ok(())
}

fn friends() -> Value {
    json!({"podSelector": {"matchLabels": {"role": NEIGHBOR.role}}})
}

/// Each peer is denied by one policy and allowed by another, so a broken path cannot pass for a denial.
fn check_each_kind_of_peer(account: &Account, direction: Direction) -> Result<()> {
    let namespace = json!({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": VISITOR.namespace}}});
    let block = json!({"ipBlock": {"cidr": Cloud::POD_CIDR, "except": [format!("{}/32", REMOTE.pod_ip(account)?)]}});

    for (peer, allowed) in [
        (None, vec![]),
        (Some(friends()), vec![NEIGHBOR, REMOTE]),
        (Some(namespace), vec![VISITOR]),
        (Some(block), vec![NEIGHBOR, STRANGER, VISITOR]),
    ] {
        apply_policy(account, direction, peer.as_ref())?;
        wait_for_connectivity(account, direction, &allowed)?;
    }
    Ok(())
}

/// Replaces the policy with one that allows only `peer`, if any, in one direction.
fn apply_policy(account: &Account, direction: Direction, peer: Option<&Value>) -> Result<()> {
    let (kind, rules, peers) = match direction {
        Direction::Ingress => ("Ingress", "ingress", "from"),
        Direction::Egress => ("Egress", "egress", "to"),
    };

    let mut policy = json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": WEB.name},
        "spec": {"podSelector": {"matchLabels": {"app": WEB.name}}, "policyTypes": [kind]},
    });
    if let Some(peer) = peer {
        policy["spec"][rules] = json!([{peers: [peer]}]);
    }
    account.apply(&policy.to_string()).map(drop)
}

/// Waits for one round of probes in which exactly the `allowed` peers connect.
fn wait_for_connectivity(account: &Account, direction: Direction, allowed: &[Server]) -> Result<()> {
    let probe_peer = |peer: Server| {
        let expected = if allowed.contains(&peer) { "open" } else { "dropped" };
        match direction {
            Direction::Ingress => probe(account, peer, WEB, expected),
            Direction::Egress => probe(account, WEB, peer, expected),
        }
    };

    let names: Vec<_> = allowed.iter().map(|peer| peer.name).collect();
    wait_for(POD_TIMEOUT, &format!("{direction:?} to be open to exactly {names:?}"), || {
        std::thread::scope(|scope| {
            let probes = PEERS.map(|peer| scope.spawn(move || probe_peer(peer)));
            probes.into_iter().try_for_each(|thread| thread.join().unwrap())
        })
    })
}

/// Connects directly and through the server's Service.
fn probe(account: &Account, client: Server, server: Server, expected: &str) -> Result<()> {
    let addresses = [server.pod_ip(account)?, server.cluster_ip(account)?];
    let report = client.exec(account, &format!("set -- {}\n{}", addresses.join(" "), read_data("probe.sh")?))?;

    let is_as_expected = addresses.iter().all(|address| report.contains(&format!("{address} {expected}")));
    ensure!(is_as_expected, "{} to {} should be {expected}:\n{report}", client.name, server.name);
    Ok(())
}
