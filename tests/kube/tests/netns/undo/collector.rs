//! The garbage collector accepts restored owners, and admission cannot get in the way of that.

use super::{IDENTITIES, PASSWORD, Shop};
use anyhow::{Result, ensure};
use serde_json::json;
use std::time::Duration;

/// How long the collector gets to delete what it wrongly takes for garbage.
const OBSERVATION: Duration = Duration::from_secs(10);

impl Shop {
    /// Runs `work` while a dead webhook rejects these operations, which must include DELETE, on all core resources.
    pub(super) fn with_dead_webhook(&self, operations: &str, work: impl FnOnce() -> Result<String>) -> Result<String> {
        let probe = "kubectl delete serviceaccount/default --dry-run=server 2>&1 || true";
        self.0.apply(&include_str!("gate.yaml").replace("OPERATIONS", operations))?;
        self.wait(probe, "gate.example.com")?;

        let output = work()?;

        self.sh("kubectl delete validatingwebhookconfiguration/gate")?;
        self.wait(probe, "server dry run")?;
        Ok(output)
    }

    /// Takes a Pod from its owner, which makes the collector check that owner, and checks that nothing else goes.
    fn survives_relabelling(&self) -> Result<()> {
        self.wait("kubectl get -n shop pods -l app=web -o name | wc -l", "3")?;
        let before = self.sh(IDENTITIES)?;
        let pods = self.field("pods -l app=web", ".items[*].metadata.name")?;
        let first = self.field("pods -l app=web", ".items[0].metadata.name")?;

        self.sh(&format!("kubectl label -n shop pod/{first} app=debug --overwrite"))?;
        std::thread::sleep(OBSERVATION);
        self.sh(&format!("kubectl get -n shop pods {pods}"))?;
        assert_eq!(self.sh(IDENTITIES)?, before);
        Ok(())
    }
}

#[test]
fn relabelling_a_pod_after_an_undo_deletes_nothing() -> Result<()> {
    let shop = Shop::start_at_default_rate("undo-relabel")?;
    shop.sh("kubectl scale -n shop deployment/web --replicas=3")?;
    shop.sh("kubectl delete -n shop deployment/web")?;
    shop.wait_until_gone("replicasets,pods")?;

    shop.undo("deployment/web")?;
    shop.survives_relabelling()?;

    // This owner gets its first dependent after the revision that is restored.
    let revision = shop.field("secret/login", ".metadata.resourceVersion")?;
    let uid = shop.field("secret/login", ".metadata.uid")?;
    let owner = json!({"apiVersion": "v1", "kind": "Secret", "name": "login", "uid": uid});
    let patch = json!({"metadata": {"ownerReferences": [owner]}});
    shop.sh(&format!("kubectl patch -n shop service/web -p '{patch}'"))?;
    shop.sh("kubectl delete -n shop secret/login")?;
    shop.wait_until_gone("service/web")?;
    shop.undo(&format!("secret/login --revision {revision}"))?;

    // A second owner that does not exist makes the collector check both, and drop that one.
    let absent = json!({"apiVersion": "v1", "kind": "Secret", "name": "absent", "uid": "absent"});
    let patch = json!({"metadata": {"ownerReferences": [owner, absent]}});
    shop.sh(&format!("kubectl patch -n shop deployment/web -p '{patch}'"))?;
    shop.wait("kubectl get -n shop deployment/web -o 'jsonpath=[{.metadata.ownerReferences[*].name}]'", "[login]")?;
    shop.finish()
}

#[test]
fn an_undo_completes_while_a_webhook_is_down() -> Result<()> {
    let shop = Shop::start_at_default_rate("undo-webhook")?;
    let before = shop.sh(IDENTITIES)?;

    for (object, operations) in [("namespace/shop", "CREATE, UPDATE, DELETE"), ("secret/login", "DELETE")] {
        shop.sh(&format!("kubectl delete -n shop {object}"))?;
        shop.with_dead_webhook(operations, || shop.undo(object))?;
        assert_eq!(shop.sh(IDENTITIES)?, before);
        assert_eq!(shop.sh(PASSWORD)?, "made-up");
    }

    // The webhook keeps the collector from deleting the Pods, so it retries them throughout the undo.
    shop.sh("kubectl scale -n shop deployment/web --replicas=3")?;
    shop.wait("kubectl get -n shop pods -o name | wc -l", "3")?;
    let output = shop.with_dead_webhook("DELETE", || {
        shop.sh("kubectl delete -n shop deployment/web")?;
        shop.undo("deployment/web 2>&1")
    })?;
    ensure!(output.contains("restart kube-controller-manager"), "{output}");
    shop.survives_relabelling()?;

    let remaining = shop.sh("kubectl get -A secrets,validatingadmissionpolicybindings")?;
    ensure!(!remaining.contains("control-plane-undo-"), "{remaining}");
    shop.finish()
}
