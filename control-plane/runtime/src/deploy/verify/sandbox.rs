//! What the checks of one run share: the namespace, the Nodes and the deadline.

use super::api::Kube;
use super::{Options, POLL_INTERVAL, failure};
use crate::deploy::deployed::Deployed;
use anyhow::Result;
use std::time::Instant;

pub(super) struct Sandbox<'a> {
    pub(super) deployed: &'a Deployed,
    pub(super) options: &'a Options,
    pub(super) kube: &'a Kube,
    pub(super) namespace: &'a str,
    nodes: Vec<String>,
    deadline: Instant,
}

impl<'a> Sandbox<'a> {
    pub(super) fn new(
        deployed: &'a Deployed,
        options: &'a Options,
        kube: &'a Kube,
        namespace: &'a str,
        nodes: Vec<String>,
    ) -> Self {
        Self { deployed, options, kube, namespace, nodes, deadline: Instant::now() + options.timeout }
    }

    /// The deadline restarts.
    pub(super) fn with_options(&self, options: &'a Options) -> Self {
        Self::new(self.deployed, options, self.kube, self.namespace, self.nodes.clone())
    }

    /// Returns at least one Node. A check that needs only one uses the first.
    pub(super) fn nodes(&self) -> Result<&[String]> {
        if self.nodes.is_empty() {
            return Err(failure("no Node is Ready and schedulable", "run `control-plane status`"));
        }
        Ok(&self.nodes)
    }

    /// Returns the path of a resource of the core API group in the namespace.
    pub(super) fn core(&self, resource: &str) -> String {
        format!("/api/v1/namespaces/{}/{resource}", self.namespace)
    }

    pub(super) fn networking(&self, resource: &str) -> String {
        format!("/apis/networking.k8s.io/v1/namespaces/{}/{resource}", self.namespace)
    }

    /// Sleeps until the next attempt, or fails with `obstacle` once the deadline has passed.
    pub(super) async fn wait(&self, obstacle: anyhow::Error) -> Result<()> {
        if Instant::now() >= self.deadline {
            return Err(obstacle);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        Ok(())
    }
}
