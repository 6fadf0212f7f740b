//! The writers that are no part of a mistake: an autoscaler, and a program that counts in an annotation.

use super::{Shop, TIMEOUT, TWIN, VICTIM};
use anyhow::{Context as _, Result};
use e2d_testkit::wait_until;
use serde_json::json;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

pub(super) const AUTOSCALED: &str = "worker";
/// There are no metrics, so this manager moves the autoscaler's limits instead.
pub(super) const LOAD_MANAGER: &str = "load";
/// An undo takes a manager with more edits of one object for a program.
const MAX_EDITS_OF_A_PERSON: u64 = 10;
const PAUSE: Duration = Duration::from_millis(300);

pub(super) fn install_autoscaler(shop: &Shop, namespace: &str) -> Result<()> {
    let metadata = json!({"name": AUTOSCALED, "namespace": namespace, "labels": {"app": AUTOSCALED}});
    let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": AUTOSCALED});
    let spec = json!({"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 2});

    let autoscaler =
        json!({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": metadata, "spec": spec});
    shop.0.apply(&autoscaler.to_string()).map(drop)
}

/// Makes Kubernetes scale the app in both namespaces.
pub(super) fn autoscale(shop: &Shop, replicas: usize) -> Result<()> {
    let patch = json!({"spec": {"minReplicas": replicas, "maxReplicas": replicas}});
    for namespace in [VICTIM, TWIN] {
        shop.sh(&format!("kubectl -n {namespace} patch hpa/{AUTOSCALED} --field-manager {LOAD_MANAGER} -p '{patch}'"))?;
    }

    let read = format!("kubectl -n {VICTIM} get deployment/{AUTOSCALED} -o jsonpath={{.spec.replicas}}");
    shop.wait(&read, &replicas.to_string())
}

/// Increments an annotation of an object that the mistakes edit and delete. Each write requires the value of the one
/// before, so the bystander stalls if an undo discards any.
#[derive(Default)]
pub(super) struct Bystander {
    count: AtomicU64,
    turn: Mutex<()>,
    is_stopped: AtomicBool,
}

impl Bystander {
    pub(super) fn beside(shop: &Shop, test: impl FnOnce(&Self) -> Result<()>) -> Result<()> {
        shop.sh(&format!("kubectl -n {VICTIM} annotate configmap/api --field-manager bystander count=0"))?;
        let bystander = Self::default();

        std::thread::scope(|scope| {
            scope.spawn(|| bystander.keep_writing(shop));

            let outcome = test(&bystander);
            bystander.is_stopped.store(true, Relaxed);
            outcome
        })
    }

    fn keep_writing(&self, shop: &Shop) {
        while !self.is_stopped.load(Relaxed) {
            std::thread::sleep(PAUSE);
            let _turn = self.pause();

            let count = self.count.load(Relaxed);
            let pointer = "/metadata/annotations/count";
            let patch = json!([
                {"op": "test", "path": pointer, "value": count.to_string()},
                {"op": "replace", "path": pointer, "value": (count + 1).to_string()},
            ]);

            // This fails while the object is deleted or recreated.
            let write = format!("kubectl -n {VICTIM} patch cm/api --field-manager bystander --type json -p '{patch}'");
            if shop.sh(&write).is_ok() {
                self.count.store(count + 1, Relaxed);
            }
        }
    }

    pub(super) fn pause(&self) -> MutexGuard<'_, ()> {
        self.turn.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn wait_until_it_counts_as_a_program(&self) -> Result<()> {
        // A write that is under way may precede the window.
        let enough = self.count.load(Relaxed) + 1 + MAX_EDITS_OF_A_PERSON;

        wait_until(TIMEOUT, "the bystander to write", || Ok(self.count.load(Relaxed) > enough))
            .context("an undo has discarded one of the bystander's writes")
    }
}
