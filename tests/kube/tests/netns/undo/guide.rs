//! Makes the mistake of the guide's example, and checks the output that the guide shows.

use super::Shop;
use super::scenarios::mark;
use anyhow::{Context as _, Result};
use e2d_testkit::{manual, wait_for_text};
use std::time::Duration;

const GUIDE: &str = "docs/kubernetes/undo.md";
const SHOWN_UNDO: &str = "control-plane undo -n shop --revisions 367..388 --revert --delete-created";

const PRODUCTION: &str = "
    kubectl create namespace shop
    kubectl -n shop create configmap settings --from-literal database=production
    kubectl -n shop create secret generic login --from-literal password=production
    kubectl -n shop create deployment web --image web:production --replicas 4
    kubectl -n shop wait --for jsonpath={.status.replicas}=4 --timeout 2m deployment/web";

const STAGING: &str = "kubectl -n shop apply --server-side --force-conflicts -f - << END
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {database: staging}}
- {apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {password: staging}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec:
    replicas: 1
    selector: {matchLabels: {app: web}}
    template: {spec: {containers: [{name: web, image: 'web:staging'}]}}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny-all}, spec: {podSelector: {}}}
- $(kubectl create cronjob reset-database --image reset --schedule @yearly --dry-run=client -o 'jsonpath={}')
END";

impl Shop {
    /// The guide's cluster is on AWS, so its commands lack `--local`.
    fn transcript(&self, command: &str) -> Result<String> {
        Ok(self.sh(&format!("{command} --local 2>&1"))?.replace(" --local", ""))
    }
}

#[test]
fn the_guide_shows_the_summary_and_the_preview_of_a_wrong_apply() -> Result<()> {
    let shop = Shop::empty("undo-guide", 1)?;
    shop.sh(PRODUCTION)?;
    let since = mark(&shop.0)?;
    shop.sh(STAGING)?;

    let history = format!("control-plane history --summary -n shop --since {since}");
    wait_for_text(Duration::from_mins(1), "reset-database", || shop.transcript(&history))?;
    let summary = shop.transcript(&history)?;
    manual::check_output(GUIDE, "control-plane history --summary", &summary)?;

    let undo =
        summary.split('`').find(|text| text.starts_with("control-plane undo")).context("no undo is suggested")?;
    manual::check_output(GUIDE, SHOWN_UNDO, &shop.transcript(undo)?)?;
    shop.finish()
}
