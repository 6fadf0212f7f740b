//! A Deployment and a fake Node, to exercise the controller manager and the scheduler.

use crate::Laptop;
use anyhow::{Result, ensure};

const NODE: &str = r#"{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "object"}}"#;
const ROOM: &str = r#"{"status": {"capacity": {"pods": "50"}, "allocatable": {"pods": "50"}}}"#;
/// Its Pods take any Node as it is.
const DEPLOYMENT: &str = r#"{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {
    "replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}},
    "spec": {"tolerations": [{"operator": "Exists"}], "containers": [{"name": "web", "image": "web"}]}}}}"#;

impl Laptop {
    /// Asks for a Deployment of two Pods, and a Node for them.
    ///
    /// # Errors
    ///
    /// As [`Laptop::kubectl`].
    pub fn deploy(&self) -> Result<()> {
        self.apply(NODE)?;
        self.kubectl(&["patch", "node", "object", "--subresource=status", "--patch", ROOM])?;
        self.apply(DEPLOYMENT).map(drop)
    }

    /// Asks for another number of Pods.
    ///
    /// # Errors
    ///
    /// As [`Laptop::kubectl`].
    pub fn scale(&self, pods: usize) -> Result<()> {
        self.kubectl(&["scale", "deployment", "web", &format!("--replicas={pods}")]).map(drop)
    }

    /// Whether that many Pods exist and have a Node: the controller manager and the scheduler did their work.
    ///
    /// # Errors
    ///
    /// There are more or fewer: says where they are.
    pub fn has_bound(&self, pods: usize) -> Result<()> {
        let said = self.kubectl(&["get", "pods", "-o", "jsonpath={.items[*].spec.nodeName}"])?;
        ensure!(said.split_whitespace().count() == pods, "Pods are bound to {said:?}");
        Ok(())
    }
}
