//! `history`, `browse` and `undo` on a real local control plane. It has no kubelet, so Pods are created but do not run.

mod any_cluster;
mod collector;
mod generated;
mod guide;
mod remedies;
mod scenarios;
mod smoke;
mod twins;
mod volumes;

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{LogGate, wait_for, wait_for_text};
use e2d_tests_kube::Laptop;
use e2d_tests_kube::Random;
use serde_json::{Value, json};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(2);
/// Prints every restorable object of the namespace with its UID and its owners' UIDs.
const IDENTITIES: &str = "kubectl get -n shop deployments,replicasets,services,secrets,pvc,configmaps,serviceaccounts,widgets \
    -o custom-columns=:.kind,:.metadata.name,:.metadata.uid,:.metadata.ownerReferences[*].uid";
const PASSWORD: &str = "kubectl get -n shop secret/login -o jsonpath={.data.password} | base64 -d";
const PHASES: &str = "kubectl get -n shop pvc/data pv/disk -o jsonpath={.items[*].status.phase}";

struct Shop(Laptop);

impl Shop {
    /// Starts a control plane whose controllers are hardly rate-limited. At Kubernetes' default rate, each undo of an
    /// owner waits about 25 seconds for the garbage collector.
    fn empty(test: &str, controllers: u8) -> Result<Self> {
        let laptop = Laptop::new(test)?;
        let flags = json!({"kube-api-qps": 500, "kube-api-burst": 500, "horizontal-pod-autoscaler-sync-period": "1s"});
        laptop.up_with_components(controllers, &json!({"controller_manager": {"flags": flags}}))?;
        Ok(Self(laptop))
    }

    fn start(test: &str) -> Result<Self> {
        Self::empty(test, 1)?.install()
    }

    /// Like [`Shop::start`], with the default rate limits, for a test of how an undo races the garbage collector.
    fn start_at_default_rate(test: &str) -> Result<Self> {
        let laptop = Laptop::new(test)?;
        laptop.up(1)?;
        Self(laptop).install()
    }

    fn install(self) -> Result<Self> {
        self.0.apply(include_str!("undo/shop.yaml"))?;
        self.wait(PHASES, "Bound Bound")?;
        self.wait("kubectl get pods -n shop", "web-")?;
        Ok(self)
    }

    /// Runs a script in a directory where `etcdctl` reaches the controller's etcd, if the controller has a disk.
    fn sh(&self, script: &str) -> Result<String> {
        let directory = self.0.state_dir();
        let (kubeconfig, sockets) = (directory.kubeconfig(), directory.disk(1).join("var/lib/etcd/data/e2d"));
        let setup = format!(
            "export KUBECONFIG={kubeconfig} ETCDCTL_ENDPOINTS=unix://{}; cd {sockets} || true",
            e2d_etcd::socket::CLIENT
        );
        let [stdout, _] = self.0.shell(&format!("{setup}; {script}"))?;
        Ok(stdout)
    }

    fn wait(&self, script: &str, expected: &str) -> Result<()> {
        wait_for_text(TIMEOUT, expected, || self.sh(script).inspect(|_| std::thread::sleep(Duration::from_millis(200))))
    }

    fn undo(&self, arguments: &str) -> Result<String> {
        self.sh(&format!("control-plane undo --local --yes -n shop {arguments}"))
    }

    /// Checks that an undo fails for this cause, and returns its output.
    fn refuses(&self, object: &str, cause: &str) -> Result<String> {
        let output = self.sh(&format!("! control-plane undo --local --yes -n shop {object} 2>&1"))?;
        ensure!(output.contains("UndoRefused") && output.contains(cause), "{output}");
        Ok(output)
    }

    fn field(&self, object: &str, path: &str) -> Result<String> {
        self.sh(&format!("kubectl get -n shop {object} -o 'jsonpath={{{path}}}'"))
    }

    fn wait_until_gone(&self, objects: &str) -> Result<()> {
        self.wait(&format!("found=$(kubectl get -n shop --ignore-not-found {objects}); echo \"[$found]\""), "[]")
    }

    /// Creates a widget, and returns an owner reference to it.
    fn widget(&self, name: &str, owners: &[Value]) -> Result<Value> {
        let metadata = json!({"name": name, "namespace": "shop", "ownerReferences": owners});
        self.0.apply(&json!({"apiVersion": "example.com/v1", "kind": "Widget", "metadata": metadata}).to_string())?;
        let uid = self.sh(&format!("kubectl get -n shop widget/{name} -o jsonpath={{.metadata.uid}}"))?;
        Ok(json!({"apiVersion": "example.com/v1", "kind": "Widget", "name": name, "uid": uid}))
    }

    fn finish(self) -> Result<()> {
        self.0.local(&["down"])?;
        self.0.passed(&LogGate::new())
    }
}

/// Returns the first command with this prefix that the output suggests.
fn suggested<'a>(output: &'a str, prefix: &str) -> Result<&'a str> {
    let mut quoted = output.split('`').skip(1).step_by(2);
    quoted.find(|command| command.starts_with(prefix)).with_context(|| format!("no `{prefix}` in {output}"))
}

/// Undoes a deletion on another test's control plane. The API server must be able to read what was written.
pub(crate) fn a_secret_comes_back(laptop: &Laptop, name: &str) -> Result<()> {
    let read = || laptop.kubectl(&["get", "secret", name, "--output=jsonpath={.metadata.uid} {.data}"]);
    let before = read()?;

    laptop.kubectl(&["delete", "secret", name])?;
    laptop.shell(&format!("control-plane undo --local --yes --dry-run secret/{name}"))?;
    ensure!(read().is_err(), "the dry run restored the Secret");
    let [history, _] = laptop.shell(&format!("control-plane history --local --deleted secret {name}"))?;
    ensure!(history.contains(name), "{history}");

    laptop.shell(&format!("control-plane undo --local -y secret {name}"))?;
    assert_eq!(read()?, before);

    a_window_is_undone(laptop)
}

/// Neither object is an owner, so the undo does not wait for the garbage collector.
fn a_window_is_undone(laptop: &Laptop) -> Result<()> {
    for name in ["edited", "deleted"] {
        laptop.kubectl(&["create", "configmap", name, "--from-literal=mode=right"])?;
    }
    let since = scenarios::mark(laptop)?;

    laptop.kubectl(&["patch", "configmap/edited", "--patch", r#"{"data": {"mode": "wrong"}}"#])?;
    laptop.kubectl(&["delete", "configmap/deleted"])?;

    laptop.shell(&format!("control-plane undo --local --yes configmaps -n default --since {since} --revert"))?;
    let modes =
        laptop.kubectl(&["get", "configmaps", "edited", "deleted", "--output=jsonpath={.items[*].data.mode}"])?;
    assert_eq!(modes, "right right");
    Ok(())
}

#[test]
fn a_namespace_and_a_crd_come_back_with_their_uids_under_load() -> Result<()> {
    let shop = Shop::start_at_default_rate("undo")?;
    // The garbage collector lists these dependents before their owners, and then checks the owners' owners.
    let owner = shop.widget("a", &[shop.widget("b", &[shop.widget("c", &[])?])?])?;
    shop.sh(&format!(
        "kubectl patch -n shop deployment/web -p '{}'",
        json!({"metadata": {"ownerReferences": [owner]}})
    ))?;
    let before = shop.sh(IDENTITIES)?;
    let (writer, watch) = (shop.0.start_writing()?, shop.0.watch("namespaces")?);

    shop.sh("kubectl create -n shop job unfinished --image=job; kubectl delete namespace shop")?;
    shop.wait("kubectl get pv/disk", "Released")?;
    let preview = shop.sh("control-plane undo --local namespace/shop; ! kubectl get namespace shop")?;
    ensure!(preview.contains("bypasses admission") && preview.contains("secrets/login"), "{preview}");
    let seen = watch.log()?;
    shop.undo("namespace/shop")?;
    wait_for_text(TIMEOUT, &format!("{seen}namespace/shop\n"), || watch.log())?;
    shop.wait(PHASES, "Bound Bound")?;
    ensure!(shop.sh(PASSWORD)? == "made-up" && shop.sh("kubectl get -n shop jobs")?.is_empty());

    let stays_restored = || {
        shop.wait("kubectl get pods -n shop", "web-")?;
        std::thread::sleep(Duration::from_mins(1));
        assert_eq!(shop.sh(IDENTITIES)?, before);
        anyhow::Ok(())
    };
    stays_restored()?;
    for object in ["widget/c", "crd/widgets.example.com"] {
        shop.sh(&format!("kubectl delete -n shop {object}"))?;
        shop.wait("kubectl get deployments,replicasets,pods -n shop 2>&1", "No resources")?;
        shop.undo(object)?;
        stays_restored()?;
    }

    let acks = writer.finish()?;
    let last = acks.last().context("no write succeeded")?;
    ensure!(shop.sh("kubectl get configmap/turn -o jsonpath={.data.turn}")?.parse::<u64>()? >= last.number);
    wait_for(TIMEOUT, "every acknowledged write to be in the history", || {
        let history: Vec<Value> = serde_json::from_str(&shop.sh("control-plane history --local cm/turn -o json")?)?;
        ensure!(acks.iter().all(|ack| history.iter().any(|change| change["revision"] == ack.revision)));
        Ok(())
    })?;
    shop.finish()
}

#[test]
fn an_undo_refuses_what_would_harm_the_cluster() -> Result<()> {
    let shop = Shop::start("undo-refusals")?;
    allocations_are_checked_and_recorded(&shop)?;
    a_volume_needs_its_disk(&shop)?;

    shop.sh("kubectl delete -n shop secret/login; kubectl create -n shop secret generic login")?;
    shop.refuses("secret/login", "a newer object has its name; --replace")?;
    // These stand for objects from before an encryption key or an API version was retired.
    for (object, key, edit, cause) in [
        ("secret/old", "secrets/shop/login", "s/secretbox:v1:/&retired-/", "encryption key \"retired-"),
        ("deployment/old", "deployments/shop/web", "s,apps/v1,apps/v0,", "cannot decode"),
    ] {
        let old = format!("/registry/{}/old", key.rsplit_once('/').context("no name")?.0);
        shop.sh(&format!("etcdctl get /registry/{key} --print-value-only | head -c -1 | sed '{edit}' | etcdctl put {old}; etcdctl del {old}"))?;
        shop.refuses(object, cause)?;
        ensure!(shop.sh(&format!("etcdctl get {old}"))?.is_empty());
    }

    shop.sh(r#"kubectl patch -n shop secret/login -p '{"metadata": {"finalizers": ["example.com/keep"]}}'"#)?;
    shop.sh("kubectl delete -n shop service/web; kubectl delete namespace shop --wait=false")?;
    for object in ["namespace/shop", "service/web"] {
        shop.refuses(object, "namespaces/shop is still terminating")?;
    }
    shop.finish()
}

fn allocations_are_checked_and_recorded(shop: &Shop) -> Result<()> {
    let address = shop.sh("kubectl get -n shop service/web -o jsonpath={.spec.clusterIP}")?;
    let rivals = [
        (format!("kubectl create service clusterip rival --tcp=80 --clusterip={address}"), address.as_str()),
        ("kubectl create service nodeport rival --tcp=80 --node-port=30077".into(), "30077"),
    ];
    shop.sh("kubectl delete -n shop service/web")?;
    for (create, taken) in &rivals {
        shop.sh(create)?;
        shop.refuses("service/web", taken)?;
        shop.sh("kubectl delete service/rival")?;
    }
    shop.undo("service/web")?;
    for (create, _) in rivals {
        let error = shop.sh(&format!("! {create} 2>&1"))?;
        ensure!(error.contains("already allocated"), "{error}");
    }
    Ok(())
}

fn a_volume_needs_its_disk(shop: &Shop) -> Result<()> {
    let delete = "kubectl delete -n shop pvc/data; kubectl delete pv/disk";
    shop.sh(delete)?;
    shop.refuses("pvc/data", "--disk-exists disk")?;
    shop.undo("pvc/data --disk-exists disk")?;
    shop.wait(PHASES, "Bound Bound")?;
    shop.sh(delete)?;
    shop.undo("pvc/data --empty-volumes")?;
    let found =
        shop.sh("kubectl get -n shop pvc,pv -o jsonpath={.items[*].status.phase}{.items[*].spec.volumeName}")?;
    ensure!(found == "Pending", "{found}");
    Ok(())
}

#[test]
fn the_past_of_a_stopped_cluster_is_served_read_only() -> Result<()> {
    let shop = Shop::start("browse")?;
    shop.widget("a", &[])?;
    let before = shop.sh(IDENTITIES)?;
    shop.sh("kubectl delete -n shop secret/login; kubectl delete crd/widgets.example.com; control-plane local down")?;
    let deleted: Vec<Value> =
        serde_json::from_str(&shop.sh("control-plane history --local --deleted -n shop -o json")?)?;
    ensure!(deleted.iter().map(|change| &change["resource"]).eq(["secrets", "widgets.example.com"]), "{deleted:?}");
    let revision = deleted[0]["revision"].as_i64().context("no revision")? - 1;
    let seen = shop.sh(&format!(
        "coproc {{ exec control-plane browse --local --revision {revision}; }}; trap 'kill $!' EXIT
        eval \"$(grep --max-count=1 export <&${{COPROC[0]}})\"
        {IDENTITIES}; {PASSWORD}
        kubectl delete -n shop secret/login 2>&1 | grep --only-matching Forbidden
        trap - EXIT; kill $!; wait $!; test ! -e $KUBECONFIG"
    ))?;
    assert_eq!(seen, format!("{before}made-upForbidden\n"));
    shop.0.passed(&LogGate::new())
}

#[test]
fn a_killed_undo_of_50_000_objects_completes_when_run_again() -> Result<()> {
    let shop = Shop::start("undo-killed")?;
    // Creating and deleting this many objects through the API would take minutes.
    let prefix = "/registry/example.com/widgets/shop/";
    let widget = json!({"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w&", "namespace": "shop", "uid": "&"}});
    let put = format!("put {prefix}w& {:?}", widget.to_string()).replace('\\', r"\\");
    shop.sh(&format!(
        "seq 50000 | sed 's|.*|{put}|' | split --lines=128 --filter='(echo; cat; echo; echo) | etcdctl txn >/dev/null'"
    ))?;
    let stored = || shop.sh(&format!("etcdctl get --command-timeout=1m --prefix {prefix}"));
    let before = stored()?;
    ensure!(before.lines().count() == 100_000);
    let deleted: Value =
        serde_json::from_str(&shop.sh(&format!("etcdctl del --command-timeout=1m --prefix {prefix} -w json"))?)?;
    let revision = deleted["header"]["revision"].as_i64().context("no revision")? - 1;
    shop.sh("kubectl delete crd/widgets.example.com; control-plane local snapshot")?;

    let arguments = format!("crd/widgets.example.com --revision {revision}");
    shop.sh(&format!(
        "control-plane undo --local --yes {arguments} &
        until etcdctl get {prefix}w20000 | grep --quiet .; do kill -0 $!; sleep 0.2; done; kill -KILL $!"
    ))?;
    ensure!(stored()?.len() < before.len(), "the undo finished before it was killed");
    shop.undo(&arguments)?;
    ensure!(stored()? == before);
    shop.sh("kubectl get -n shop widget/w50000")?;
    shop.finish()
}
