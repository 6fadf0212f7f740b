//! Follows the agent's guide on kubeadm, destroys etcd, and executes the runbook.

mod plugin;

use anyhow::{Context, Result, bail, ensure};
use e2d_testkit::{Parts, S3Server, blocks, wait_for, wait_for_text};
use e2d_tests_kube::Machine;
use e2d_tests_kube::kubeadm::{Cluster, shell};
use jiff::Timestamp;
use std::time::Duration;

const GUIDE: &str = include_str!("../../../../../docs/e2d/agent.md");
const CHART_GUIDE: &str = include_str!("../../../../../docs/e2d/agent-chart.md");
const RUNBOOK: &str = include_str!("../../../../../docs/runbooks/kubeadm-restore.md");
const TIMEOUT: Duration = Duration::from_mins(2);

const ETCDCTL: &str =
    "cd /etc/kubernetes/pki/etcd; etcdctl --cacert ca.crt --cert healthcheck-client.crt --key healthcheck-client.key";
const IN_POD: &str = "kubectl --namespace kube-system exec daemonset/e2d-agent --";
/// Prints the application's UIDs and its decrypted Secret.
const SHOP: &str = "kubectl --namespace shop get namespace/shop secret/database deployment/web \
    --output jsonpath='{.items[*].metadata.uid} {.items[*].data.password}'";

#[test]
fn one_kubeadm_node_undoes_a_delete_and_is_restored_by_the_runbook() -> Result<()> {
    let cluster = Cluster::start(1)?;
    let node = &cluster.nodes[0];
    install_chart(&cluster, "/root", &cluster.present_image()?)?;
    check_pod(node)?;
    let shop = create_shop(node)?;

    delete_and_undo(&cluster)?;
    assert_eq!(shell(node, SHOP)?, shop);

    let time = mark_restore_point(node)?;
    destroy_etcd(&cluster)?;
    // The kubelet restarts etcd without data, which then becomes the latest backup.
    wait_for(TIMEOUT, "an empty etcd", || shell(node, &format!("{ETCDCTL} put /empty yes")))?;
    wait_for_backup_of(node, "/empty")?;

    follow_runbook(&cluster, time)?;
    check_restored(node, &shop)?;
    check_backups_continue(&cluster, "restored")?;

    label_like_k3s(node)?;
    shell(node, block(CHART_GUIDE, "runAsNonRoot=true")?)?;
    check_non_root_pod(node)?;

    replace_chart_with_unit(&cluster)?;
    check_backups_continue(&cluster, "unit")?;
    shell(node, "e2d snapshot verify --drill; e2d doctor")?;
    check_history_of_first_epoch(node)?;
    cluster.finish()
}

#[test]
fn three_kubeadm_nodes_upgrade_the_last_release_undo_a_delete_and_are_restored_by_the_runbook() -> Result<()> {
    let cluster = Cluster::start(3)?;
    let node = &cluster.nodes[0];
    cluster.add_last_release()?;
    install_chart(&cluster, "/root/released", Cluster::RELEASED_IMAGE)?;
    let shop = create_shop(node)?;
    upgrade_release(&cluster)?;

    delete_and_undo(&cluster)?;
    assert_eq!(shell(node, SHOP)?, shop);

    let time = mark_restore_point(node)?;
    destroy_etcd(&cluster)?;

    let cluster_id = follow_runbook(&cluster, time)?;
    check_restored(node, &shop)?;
    let health =
        wait_for(TIMEOUT, "all members", || shell(node, &format!("{ETCDCTL} endpoint health --cluster 2>&1")))?;
    assert_eq!(health.matches("is healthy").count(), 3, "{health}");

    let logs = "kubectl --namespace kube-system logs daemonset/e2d-agent";
    wait_for_text(TIMEOUT, "StoreOfOtherCluster", || shell(node, logs))?;
    shell(node, "! e2d status --check")?;

    shell(node, &format!("CLUSTER_ID={cluster_id}\n{}", block(RUNBOOK, "$CLUSTER_ID")?))?;
    check_backups_continue(&cluster, "restored")?;
    check_history_of_first_epoch(node)?;
    shell(node, "e2d doctor")?;
    cluster.finish()
}

/// Returns the first block of a page that contains `text`.
fn block(page: &'static str, text: &str) -> Result<&'static str> {
    blocks(page).into_iter().find(|block| block.contains(text)).with_context(|| format!("no block has {text:?}"))
}

fn in_pod(node: &Machine, script: &str) -> Result<String> {
    shell(node, &format!("{IN_POD} sh -euc '{script}'"))
}

fn wait_for_backup_of(node: &Machine, key: &str) -> Result<()> {
    let get = format!("e2d keys get {key} >/dev/null");
    wait_for(TIMEOUT, &format!("a backup of {key}"), || shell(node, &get)).map(drop)
}

fn wait_for_healthy_agents(cluster: &Cluster) -> Result<()> {
    for node in &cluster.nodes {
        wait_for(TIMEOUT, "a healthy agent", || shell(node, "e2d status --check"))?;
    }
    Ok(())
}

/// Installs the chart below `directory` with the guide's commands.
fn install_chart(cluster: &Cluster, directory: &str, image: &str) -> Result<()> {
    let node = &cluster.nodes[0];
    let store = format!("STORE=s3://{}/prod/", S3Server::BUCKET);
    shell(node, &format!("{store}\n{}", block(GUIDE, "/dev/urandom")?))?;

    let mut variables = cluster.s3.environment().to_vec();
    variables.push(("AWS_EC2_METADATA_DISABLED", "true".into()));
    for (name, value) in variables {
        shell(node, &format!("echo {name}={value} >>/etc/e2d/agent.env"))?;
    }

    cluster.on_all("mkdir -p /etc/e2d")?;
    cluster.distribute("/etc/e2d/agent.env")?;
    cluster.distribute("/etc/e2d/backup.key")?;

    let settings = format!("cd {directory}; {store} IMAGE={image} ENDPOINTS={}", cluster.endpoints());
    let install = block(GUIDE, "helm install")?;
    shell(node, &format!("{settings}\n{install}"))?;
    wait_for_healthy_agents(cluster)
}

/// Fails unless the present chart and image continue the epoch of the last release's agents.
fn upgrade_release(cluster: &Cluster) -> Result<()> {
    let node = &cluster.nodes[0];
    let version = in_pod(node, "e2d --version")?;
    ensure!(version.contains(Parts::LAST_RELEASE), "the release began with {version}");
    write_and_back_up(node, "released")?;

    let upgrade = format!(
        "helm upgrade e2d-agent deploy/helm/e2d-agent --namespace kube-system --reuse-values --set image={}
        kubectl --namespace kube-system rollout status daemonset/e2d-agent",
        cluster.present_image()?
    );
    shell(node, &upgrade)?;
    assert_eq!(in_pod(node, "e2d --version")?, shell(node, "e2d --version")?);

    check_backups_continue(cluster, "upgraded")?;
    for name in ["released", "upgraded"] {
        shell(node, &format!("e2d keys get --epoch 1 /registry/configmaps/default/{name} >/dev/null"))?;
    }
    Ok(())
}

/// Checks that the Pod has no more than the guide says, and that this is enough for a drill and a renewal.
fn check_pod(node: &Machine) -> Result<()> {
    assert_eq!(in_pod(node, "grep CapBnd /proc/1/status")?, "CapBnd:\t0000000000000000");
    assert_eq!(in_pod(node, "ls /etc/kubernetes/pki/etcd")?, "ca.crt\nhealthcheck-client.crt\nhealthcheck-client.key");
    in_pod(node, "test ! -e /var/run/secrets; ! touch /file")?;
    in_pod(node, "e2d snapshot verify --drill")?;

    let read = "cat /etc/kubernetes/pki/etcd/healthcheck-client.crt";
    shell(node, "kubeadm certs renew etcd-healthcheck-client")?;
    assert_eq!(in_pod(node, read)?, shell(node, read)?);
    Ok(())
}

fn label_like_k3s(node: &Machine) -> Result<()> {
    let labels = "node-role.kubernetes.io/control-plane=true node-role.kubernetes.io/etcd=true";
    shell(node, &format!("kubectl label nodes --all --overwrite {labels}")).map(drop)
}

/// Checks that a Pod without root and without the node's files takes snapshots and deltas, and runs a drill.
fn check_non_root_pod(node: &Machine) -> Result<()> {
    wait_for(TIMEOUT, "a healthy agent", || in_pod(node, "e2d status --check"))?;
    assert_eq!(in_pod(node, "grep ^Uid /proc/1/status")?, "Uid:\t65532\t65532\t65532\t65532");
    // The directory inherits the setgid bit that `fsGroup` gives the volume.
    assert_eq!(in_pod(node, "stat -c %u:%a $E2D_DATA_DIR")?, "65532:2700");
    in_pod(node, "test ! -e /etc/kubernetes")?;

    // A delta needs this agent to be the writer, and so does the snapshot after it.
    write_and_back_up(node, "non-root")?;
    in_pod(node, "e2d snapshot save")?;
    in_pod(node, "e2d snapshot verify --drill").map(drop)
}

fn create_shop(node: &Machine) -> Result<String> {
    node.write("/root/shop.yaml", include_str!("shop.yaml"))?;
    shell(node, "kubectl apply --filename shop.yaml")?;
    wait_for_shop(node)?;
    shell(node, SHOP)
}

/// Waits until a Pod runs with the Secret, and checks that etcd has that Secret encrypted.
fn wait_for_shop(node: &Machine) -> Result<()> {
    let environment = "kubectl --namespace shop exec deployment/web -- /bin/busybox env";
    wait_for_text(TIMEOUT, "password=hunter2", || shell(node, environment))?;

    let stored = shell(node, &format!("{ETCDCTL} get /registry/secrets/shop/database --print-value-only"))?;
    ensure!(stored.starts_with("k8s:enc:aescbc:v1:key1:"), "{stored}");
    Ok(())
}

fn delete_and_undo(cluster: &Cluster) -> Result<()> {
    let node = &cluster.nodes[0];
    let undo = format!("ENCRYPTION_CONFIG=/etc/kubernetes/encryption/config.yaml\n{}", block(GUIDE, "undo namespace")?);
    shell(node, "kubectl delete namespace shop")?;
    write_and_back_up(node, "deleted")?;

    let refusal = shell(node, &undo).err().context("undo wrote through a read-only agent")?;
    ensure!(refusal.to_string().contains("--allow-writes"), "{refusal}");
    assert_eq!(shell(node, "kubectl get namespace shop --ignore-not-found")?, "");

    shell(node, block(GUIDE, "allowWrites=true")?)?;
    wait_for_healthy_agents(cluster)?;
    shell(node, &undo)?;
    wait_for_shop(node)
}

fn write_and_back_up(node: &Machine, name: &str) -> Result<()> {
    shell(node, &format!("kubectl create configmap {name}"))?;
    wait_for_backup_of(node, &format!("/registry/configmaps/default/{name}"))
}

/// Returns a time between two writes, which are both backed up.
fn mark_restore_point(node: &Machine) -> Result<Timestamp> {
    write_and_back_up(node, "before")?;

    // A delta's time is rounded up to a whole second.
    std::thread::sleep(Duration::from_secs(1));
    let time = Timestamp::now();

    write_and_back_up(node, "after")?;
    Ok(time)
}

fn destroy_etcd(cluster: &Cluster) -> Result<()> {
    cluster.on_all("etcd=$(pidof etcd); kill -STOP $etcd; rm -r /var/lib/etcd/member; kill -KILL $etcd").map(drop)
}

/// Executes steps 1 to 5, and returns the cluster ID that etcdutl logged.
fn follow_runbook(cluster: &Cluster, time: Timestamp) -> Result<String> {
    let [export, stop, print_member, restore, start, verify, _] = blocks(RUNBOOK)[..] else {
        bail!("the runbook has other blocks than this test executes");
    };

    shell(&cluster.nodes[0], &format!("TIME={time}\n{export}"))?;
    cluster.distribute("/root/restore.db")?;
    cluster.on_all(stop)?;

    let members = cluster.on_all(print_member)?.concat().trim().replace('\n', ",");
    let logs = cluster.on_all(&format!("exec 2>&1\n{print_member}MEMBERS={members}\n{restore}"))?;
    cluster.on_all(start)?;
    cluster.on_all(verify)?;

    let (_, rest) = logs[0].split_once(r#""cluster-id": ""#).context("etcdutl logged no cluster ID")?;
    Ok(rest.chars().take_while(char::is_ascii_hexdigit).collect())
}

fn check_restored(node: &Machine, shop: &str) -> Result<()> {
    assert_eq!(shell(node, SHOP)?, shop);
    assert_eq!(shell(node, "kubectl get configmap before after --ignore-not-found --output name")?, "configmap/before");

    let revision = shell(node, "kubectl create configmap bumped --output jsonpath={.metadata.resourceVersion}")?;
    ensure!(revision.parse::<u64>()? > 1_000_000_000, "the revision is {revision}");

    // A new Pod needs the controller manager, the scheduler and a kubelet.
    shell(node, "kubectl --namespace shop delete pods --all")?;
    wait_for_shop(node)
}

fn check_backups_continue(cluster: &Cluster, marker: &str) -> Result<()> {
    write_and_back_up(&cluster.nodes[0], marker)?;
    wait_for_healthy_agents(cluster)
}

fn check_history_of_first_epoch(node: &Machine) -> Result<()> {
    let flags = "--epoch 1 --encryption-config /etc/kubernetes/encryption/config.yaml";
    let history = shell(node, &format!("control-plane history namespace/shop {flags}"))?;
    ensure!(history.contains("deleted"), "{history}");
    Ok(())
}

fn replace_chart_with_unit(cluster: &Cluster) -> Result<()> {
    let node = &cluster.nodes[0];
    let script = "helm uninstall e2d-agent --namespace kube-system
        while pidof e2d; do sleep 1; done
        systemd-sysusers - <deploy/systemd/e2d.sysusers
        cp deploy/systemd/e2d-agent.service /etc/systemd/system/";
    shell(node, script)?;

    shell(node, &format!("ENDPOINTS={}\n{}", cluster.endpoints(), block(GUIDE, "systemctl enable")?)).map(drop)
}
