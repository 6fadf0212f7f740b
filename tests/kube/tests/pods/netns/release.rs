//! A release of the chart, named `etcd`, and the cluster's local volumes.

use anyhow::{Context, Result, ensure};
use e2d_testkit::{S3Server, blocks, wait_for};
use e2d_tests_kube::Machine;
use e2d_tests_kube::kubeadm::{Cluster, shell};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

pub(super) const GUIDE: &str = include_str!("../../../../../docs/e2d/chart.md");
pub(super) const TIMEOUT: Duration = Duration::from_mins(4);
pub(super) const MEMBER_PODS: &str = "pods --selector app.kubernetes.io/component=member";
pub(super) const WORKERS: [&str; 2] = ["n2", "n3"];
/// A secret access key in base64.
pub(super) const WRONG_KEY: &str = "d3Jvbmc=";
/// A volume is never reused, so this limits the claims of a test.
const VOLUMES_PER_WORKER: usize = 12;

/// Stops a worker's kubelet, so that no member restarts, and then kills the members.
pub(super) const KILL_MEMBERS: &str = r#"[ -d /volumes ] || exit 0
    systemctl stop kubelet
    for id in $(ctr -n k8s.io containers list -q 'labels."io.kubernetes.container.name"==e2d'); do
        ctr -n k8s.io tasks kill --all --signal KILL $id &
    done
    wait"#;

pub(super) fn start_cluster() -> Result<Cluster> {
    let cluster = Cluster::start_with_workers()?;

    let mut objects = vec![json!({
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
        "provisioner": "kubernetes.io/no-provisioner",
        "volumeBindingMode": "WaitForFirstConsumer",
    })];
    for worker in WORKERS {
        for number in 0..VOLUMES_PER_WORKER {
            objects.push(create_volume(&cluster, worker, &format!("{worker}-{number}"))?);
        }
    }

    apply(&cluster, &objects)?;
    Ok(cluster)
}

pub(super) fn machine<'a>(cluster: &'a Cluster, node: &str) -> Result<&'a Machine> {
    let number: usize = node.trim_start_matches('n').parse()?;
    Ok(&cluster.nodes[number - 1])
}

/// Creates the directory `/volumes/NAME` on a node, and returns its `PersistentVolume`.
pub(super) fn create_volume(cluster: &Cluster, node: &str, name: &str) -> Result<Value> {
    let path = format!("/volumes/{name}");
    fs_err::create_dir_all(machine(cluster, node)?.file(&path))?;

    let on_node = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": [node]});
    Ok(json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": {
        "storageClassName": "local",
        "capacity": {"storage": "20Gi"},
        "accessModes": ["ReadWriteOnce"],
        "local": {"path": path},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
    }}))
}

pub(super) fn apply(cluster: &Cluster, objects: &[Value]) -> Result<()> {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    cluster.nodes[0].write("/root/objects.json", &list.to_string())?;
    shell(&cluster.nodes[0], "kubectl apply --filename objects.json").map(drop)
}

/// Returns the first block of a page that contains `text`.
pub(super) fn block(page: &'static str, text: &str) -> Result<&'static str> {
    blocks(page).into_iter().find(|block| block.contains(text)).with_context(|| format!("no block has {text:?}"))
}

/// Checks an invariant throughout this time.
pub(super) fn hold(duration: Duration, mut check: impl FnMut() -> Result<()>) -> Result<()> {
    let end = Instant::now() + duration;
    while Instant::now() < end {
        check()?;
        std::thread::sleep(Duration::from_secs(1));
    }
    Ok(())
}

#[derive(Clone, Copy)]
pub(super) struct Release<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) namespace: &'static str,
}

impl<'a> Release<'a> {
    /// Creates a restricted namespace with the store's credentials, and a kubeconfig that selects it.
    pub(super) fn prepare(cluster: &'a Cluster, namespace: &'static str) -> Result<Self> {
        let variables = cluster.s3.environment().map(|(name, value)| format!("--from-literal={name}={value}"));
        let release = Self { cluster, namespace };

        release.run(&format!(
            "cp /etc/kubernetes/admin.conf $KUBECONFIG
            kubectl config set-context --current --namespace {namespace}
            kubectl create namespace {namespace}
            kubectl label namespace {namespace} pod-security.kubernetes.io/enforce=restricted
            kubectl create secret generic store --from-literal=AWS_EC2_METADATA_DISABLED=true {}",
            variables.join(" ")
        ))?;
        Ok(release)
    }

    /// Runs a script on the control plane node, with this namespace as the default.
    pub(super) fn run(&self, script: &str) -> Result<String> {
        let settings = format!("export KUBECONFIG=/root/{}.conf STORE=s3://{}/etcd/", self.namespace, S3Server::BUCKET);
        shell(&self.cluster.nodes[0], &format!("{settings}\n{script}"))
    }

    /// Installs the chart with the guide's command, and these further flags.
    pub(super) fn install(&self, flags: &str) -> Result<()> {
        self.run(&format!("{} {flags}", block(GUIDE, "helm install")?.trim_end())).map(drop)
    }

    /// Like [`Self::install`], with the chart and the image of the last release.
    pub(super) fn install_last_release(&self, flags: &str) -> Result<()> {
        self.cluster.add_last_release()?;

        let install = block(GUIDE, "helm install")?.trim_end();
        self.run(&format!("cd released; {install} --set image={} {flags}", Cluster::RELEASED_IMAGE)).map(drop)
    }

    pub(super) fn upgrade(&self, flags: &str) -> Result<String> {
        self.run(&format!("helm upgrade etcd deploy/helm/e2d --reuse-values {flags}"))
    }

    /// Returns the commands in the message with which Helm refuses an upgrade.
    pub(super) fn refusal(&self, flags: &str) -> Result<Vec<String>> {
        let message = format!("{:#}", self.upgrade(flags).err().context("the upgrade was accepted")?);
        Ok(message.lines().filter(|line| line.starts_with("  kubectl")).map(str::to_owned).collect())
    }

    /// Replaces the store's secret access key, and returns the previous one. Both are in base64.
    pub(super) fn swap_secret_key(&self, key: &str) -> Result<String> {
        let patch = json!({"data": {"AWS_SECRET_ACCESS_KEY": key}});
        self.run(&format!(
            "kubectl get secret store --output jsonpath={{.data.AWS_SECRET_ACCESS_KEY}}
            kubectl patch secret store --patch '{patch}' >/dev/null"
        ))
    }

    pub(super) fn exec(&self, ordinal: usize, command: &str) -> Result<String> {
        self.run(&format!("kubectl exec etcd-{ordinal} -- {command}"))
    }

    /// Returns a field of each member's Pod, as a JSON path selects it.
    pub(super) fn pod_fields(&self, path: &str) -> Result<Vec<String>> {
        let lines = self.run(&format!(
            r#"kubectl get {MEMBER_PODS} --output 'jsonpath={{range .items[*]}}{{{path}}}{{"\n"}}{{end}}'"#
        ))?;
        Ok(lines.lines().map(str::to_owned).collect())
    }

    pub(super) fn ready_pods(&self) -> Result<usize> {
        Ok(self.pod_fields(".status.containerStatuses[0].ready")?.iter().filter(|ready| *ready == "true").count())
    }

    pub(super) fn status(&self, ordinal: usize) -> Result<Value> {
        Ok(serde_json::from_str(&self.exec(ordinal, "e2d status --output json")?)?)
    }

    /// Waits until this many Pods are ready, and each reports a healthy cluster. Returns the member IDs.
    pub(super) fn wait_healthy(&self, size: usize) -> Result<BTreeSet<String>> {
        let healthy = wait_for(TIMEOUT, "a healthy cluster", || {
            std::thread::sleep(Duration::from_secs(1));
            let ready = self.ready_pods()?;
            ensure!(ready == size, "{ready} Pods are ready");

            for ordinal in 0..size {
                self.exec(ordinal, "e2d status --check")?;
            }
            let members = self.member_ids()?;
            ensure!(members.len() == size, "the members are {members:?}");
            Ok(members)
        });
        healthy.with_context(|| self.describe())
    }

    fn member_ids(&self) -> Result<BTreeSet<String>> {
        let status = self.status(0)?;
        let members = status["members"].as_array().context("the status has no members")?;
        Ok(members.iter().map(|member| member["id"].to_string()).collect())
    }

    /// Returns the CA file of a Secret.
    pub(super) fn ca_of(&self, secret: &str) -> Result<String> {
        self.run(&format!(r"kubectl get secret {secret} --output 'jsonpath={{.data.ca\.crt}}' | base64 -d"))
    }

    /// Waits until the etcd of each member trusts only this CA.
    pub(super) fn wait_until_trusted(&self, size: usize, ca: &str) -> Result<()> {
        (0..size).try_for_each(|ordinal| {
            wait_for(TIMEOUT, "etcd to trust only the new CA", || {
                let loaded = self.exec(ordinal, "sh -c 'sleep 1; cat $E2D_DATA_DIR/e2d/tls/ca.crt'")?;
                ensure!(loaded == ca, "etcd-{ordinal} trusts {loaded}");
                Ok(())
            })
        })
    }

    pub(super) fn wait_until_pods_are_gone(&self) -> Result<()> {
        wait_for(TIMEOUT, "the Pods to stop", || {
            let left = self.pod_fields(".metadata.name")?;
            ensure!(left.is_empty(), "{left:?} are left");
            Ok(())
        })
    }

    /// Returns what helps to explain a failure.
    pub(super) fn describe(&self) -> String {
        let script = "kubectl get pods --output wide
            for pod in $(kubectl get pods --output name); do
                kubectl logs --tail=25 $pod || kubectl describe $pod | tail
                kubectl exec $pod -- e2d status || true
            done 2>&1";
        self.run(script).unwrap_or_else(|error| format!("{error:#}"))
    }
}
