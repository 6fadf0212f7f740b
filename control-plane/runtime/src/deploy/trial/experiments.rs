//! The steps of a trial that no command performs. Each provokes AWS or an add-on, and observes how it reacts.

use super::assumptions::{Assumption, Outcome};
use crate::code::Code;
use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::poll::Poll;
use crate::deploy::verify::api::{Kube, name_of, text};
use crate::support::kube_client;
use anyhow::{Context as _, Result};
use camino::Utf8Path;
use control_plane_aws::Group;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const AUTHENTICATOR: &str = "aws-iam-authenticator";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/kube-system/deployments";
const NODES: &str = "/api/v1/nodes";
const PODS: &str = "/api/v1/namespaces/default/pods";
const HOSTNAME_LABEL: &str = "kubernetes.io/hostname";
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The autoscaler looks for pending Pods every ten seconds.
const SCALE_UP_TIMEOUT: Duration = Duration::from_mins(3);

pub(super) type Outcomes = Vec<(Assumption, Outcome)>;

pub(super) struct Experiments<'a> {
    pub(super) deployed: &'a Deployed,
    pub(super) admin: &'a Admin,
    pub(super) timeout: Duration,
}

impl Experiments<'_> {
    pub(super) async fn connect(&self, iam_kubeconfig: &Utf8Path) -> Result<Outcomes> {
        Ok(vec![
            (Assumption::ElasticIps, Box::pin(self.reach_elastic_ips()).await),
            (Assumption::IamKubeconfig, Box::pin(self.log_in_with_iam(iam_kubeconfig)).await),
        ])
    }

    async fn reach_elastic_ips(&self) -> Outcome {
        for controller in &self.deployed.outputs.controllers {
            let Some(public) = controller.public_address else {
                return Outcome::not_checked("the controllers are in private subnets");
            };

            let probe = self.admin.probe(controller.address).await;
            if self.admin.socket(controller.address).ip() != public {
                return Outcome::not_checked("this machine reaches the controllers by their private addresses");
            }
            if let Err(reason) = probe {
                return Outcome::Refuted(reason);
            }
        }
        Outcome::Confirmed(None)
    }

    async fn log_in_with_iam(&self, kubeconfig: &Utf8Path) -> Outcome {
        if !self.deployed.target.cluster.enable_iam_authenticator {
            return Outcome::not_checked("`enable_iam_authenticator` is off");
        }
        let path = std::env::var_os("PATH").unwrap_or_default();
        if !std::env::split_paths(&path).any(|directory| directory.join(AUTHENTICATOR).is_file()) {
            return Outcome::NotChecked(format!("{AUTHENTICATOR} is not in PATH"));
        }

        let list_nodes = async { Kube(Box::pin(kube_client::connect(kubeconfig)).await?).list(NODES).await };
        match list_nodes.await {
            Ok(_) => Outcome::Confirmed(None),
            Err(error) => Outcome::Refuted(format!("{error:#}")),
        }
    }

    /// Terminates instances as the EC2 console would, without the help that `roll` gives them.
    pub(super) async fn terminate(&self) -> Result<Outcomes> {
        let queue = Box::pin(self.terminate_worker()).await?;
        Box::pin(self.terminate_controller()).await?;

        Ok(vec![(Assumption::TerminationQueue, queue)])
    }

    /// Only the termination handler cordons the Node, and it learns of the termination only from the queue.
    async fn terminate_worker(&self) -> Result<Outcome> {
        let kube = Kube::connect(self.admin).await?;
        if kube.get(&format!("{DEPLOYMENTS}/aws-node-termination-handler")).await?.is_null() {
            return Ok(Outcome::not_checked("the `node-termination-handler` add-on is not installed"));
        }
        let groups = self.deployed.node_groups().await?;
        let Some(worker) = groups.iter().find_map(Group::active).map(|instance| &instance.id) else {
            return Ok(Outcome::not_checked("the cluster has no worker"));
        };

        self.deployed.target.aws.terminate_and_replace(worker).await?;

        let mut poll = Poll::new(Code::GroupNotEmpty, self.timeout).at_least(POLL_INTERVAL);
        let mut was_cordoned = false;
        while has_instance(&self.deployed.node_groups().await?, worker) {
            was_cordoned |= kube.list(NODES).await?.iter().any(|node| is_cordoned(node, worker));
            poll.wait(&format!("waiting for worker {worker} to terminate")).await?;
        }

        let refuted = Outcome::Refuted(format!("worker {worker} was terminated without being drained"));
        Ok(if was_cordoned { Outcome::Confirmed(None) } else { refuted })
    }

    /// The old instance keeps its ENI through its termination hook, so Auto Scaling may have to retry its launch.
    async fn terminate_controller(&self) -> Result<()> {
        let Deployed { target, outputs, .. } = self.deployed;
        let controller = outputs.controllers.first().context("the stack has no controller")?;
        let observe = async || target.aws.groups(std::slice::from_ref(&controller.group)).await;

        let before = observe().await?;
        let old = &before.iter().find_map(Group::active).context("the first controller has no instance")?.id;
        target.aws.terminate_and_replace(old).await?;

        let mut poll = Poll::new(Code::ControllerBooting, self.timeout).at_least(POLL_INTERVAL);
        while has_instance(&observe().await?, old) {
            poll.wait(&format!("waiting for controller {old} to terminate")).await?;
        }
        while let Err(reason) = self.admin.probe(controller.address).await {
            poll.wait(&format!("waiting for the replacement of {old}: {reason}")).await?;
        }
        Ok(())
    }

    pub(super) async fn grow(&self) -> Result<Outcomes> {
        Ok(vec![(Assumption::AutoscalerRole, Box::pin(self.ask_for_a_worker()).await?)])
    }

    async fn ask_for_a_worker(&self) -> Result<Outcome> {
        let kube = Kube::connect(self.admin).await?;
        if kube.get(&format!("{DEPLOYMENTS}/cluster-autoscaler")).await?.is_null() {
            return Ok(Outcome::not_checked("the `cluster-autoscaler` add-on is not installed"));
        }
        let groups = self.deployed.node_groups().await?;
        if groups.iter().all(|group| group.size.desired >= group.size.max) {
            return Ok(Outcome::not_checked("every node group is at its `max_size`"));
        }

        // The Pod would otherwise fit the terminated worker's replacement, once that has joined.
        let nodes = Box::pin(self.wait_for_nodes(&kube)).await?;
        let pod = kube.create(PODS, &pod_for_a_new_node(&nodes)).await?;

        let started = Instant::now();
        let mut has_grown = false;
        while !has_grown && started.elapsed() < SCALE_UP_TIMEOUT {
            tokio::time::sleep(POLL_INTERVAL).await;
            has_grown = desired_total(&self.deployed.node_groups().await?) > desired_total(&groups);
        }
        kube.remove(PODS, name_of(&pod)).await?;

        let refuted = format!("no node group grew within {} s of a Pod that needs one", SCALE_UP_TIMEOUT.as_secs());
        Ok(if has_grown { Outcome::Confirmed(None) } else { Outcome::Refuted(refuted) })
    }

    /// Returns the Nodes once every worker that the groups want has one.
    async fn wait_for_nodes(&self, kube: &Kube) -> Result<Vec<Value>> {
        let mut poll = Poll::new(Code::WorkerNotReady, self.timeout).at_least(POLL_INTERVAL);
        loop {
            let groups = self.deployed.node_groups().await?;
            let nodes = kube.list(NODES).await?;

            let workers = groups.iter().flat_map(|group| &group.instances);
            let joined = workers.filter(|worker| nodes.iter().any(|node| is_node_of(node, &worker.id))).count();
            if i32::try_from(joined)? >= desired_total(&groups) {
                return Ok(nodes);
            }
            poll.wait("waiting for every worker to join").await?;
        }
    }
}

fn has_instance(groups: &[Group], id: &str) -> bool {
    groups.iter().flat_map(|group| &group.instances).any(|instance| instance.id == id)
}

fn desired_total(groups: &[Group]) -> i32 {
    groups.iter().map(|group| group.size.desired).sum()
}

fn is_node_of(node: &Value, instance: &str) -> bool {
    text(&node["spec"]["providerID"]).ends_with(instance)
}

fn is_cordoned(node: &Value, instance: &str) -> bool {
    is_node_of(node, instance) && node["spec"]["unschedulable"] == true
}

/// Returns a Pod that fits none of these Nodes, and any other. It meets the restricted Pod Security level.
fn pod_for_a_new_node(nodes: &[Value]) -> Value {
    let hostnames: Vec<&str> = nodes.iter().map(|node| text(&node["metadata"]["labels"][HOSTNAME_LABEL])).collect();
    let elsewhere = json!({"matchExpressions": [{"key": HOSTNAME_LABEL, "operator": "NotIn", "values": hostnames}]});

    json!({
        "metadata": {"name": "control-plane-trial"},
        "spec": {
            "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [elsewhere]}}},
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "pause",
                "image": "registry.k8s.io/pause:3.10",
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            }],
        },
    })
}
