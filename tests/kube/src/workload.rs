//! A Deployment and a fake Node, to exercise the controller manager and the scheduler.

use crate::Laptop;
use anyhow::{Result, ensure};

const NODE: &str = r#"{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "object"}}"#;
const POD_CAPACITY: &str = r#"{"status": {"capacity": {"pods": "50"}, "allocatable": {"pods": "50"}}}"#;
/// A Deployment whose Pods tolerate every taint.
const DEPLOYMENT: &str = r#"{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {
    "replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}},
    "spec": {"tolerations": [{"operator": "Exists"}], "containers": [{"name": "web", "image": "web"}]}}}}"#;

impl Laptop {
    /// Creates a Deployment with two replicas, and a fake Node to schedule them on.
    pub fn deploy(&self) -> Result<()> {
        self.apply(NODE)?;
        self.kubectl(&["patch", "node", "object", "--subresource=status", "--patch", POD_CAPACITY])?;
        self.apply(DEPLOYMENT).map(drop)
    }

    pub fn scale(&self, pods: usize) -> Result<()> {
        self.kubectl(&["scale", "deployment", "web", &format!("--replicas={pods}")]).map(drop)
    }

    /// Fails unless exactly `pods` Pods are bound to a Node, which shows that the controller manager and the scheduler
    /// work.
    pub fn ensure_bound(&self, pods: usize) -> Result<()> {
        let nodes = self.kubectl(&["get", "pods", "-o", "jsonpath={.items[*].spec.nodeName}"])?;
        ensure!(nodes.split_whitespace().count() == pods, "Pods are bound to {nodes:?}");
        Ok(())
    }
}
