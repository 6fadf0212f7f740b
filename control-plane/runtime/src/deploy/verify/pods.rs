//! Runs the checks' Pods, and explains why one does not start.
//!
//! A server answers every request with its Pod's name. A probe runs a function of `probe.sh`, and reports through its
//! termination message. Neither accepts commands: agnhost's `netexec` would offer a shell to the VPC and the Ingress.

use super::api::{is_ready, name_of, one_line, text};
use super::sandbox::Sandbox;
use super::{GRACE_PERIOD, failure};
use anyhow::Result;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) const PORT: u16 = 9376;
/// The label that has a Pod's name, for selectors.
pub(super) const NAME_LABEL: &str = "app.kubernetes.io/instance";
pub(super) const SCRIPT: &str = include_str!("probe.sh");
const NOBODY: u32 = 65534;
/// A probe repeats a failed attempt for the timeout divided by this. The rest is for pulling the image and starting Pods.
const RETRY_DIVISOR: u64 = 6;

/// Returns the name of the server that all checks share on the Node with this index.
pub(super) fn shared_server(node: usize) -> String {
    format!("server-{node}")
}

impl Sandbox<'_> {
    /// Starts a server unless it exists, and returns its URL once it is ready. `node` is an index into [`Self::nodes`].
    pub(super) async fn serve(&self, name: &str, node: usize) -> Result<String> {
        let command = ["/agnhost", "serve-hostname", "--port", &PORT.to_string()];
        let mut pod = manifest(name, &self.nodes()?[node], &self.options.image, &command);
        pod["spec"]["containers"][0]["readinessProbe"] =
            json!({"tcpSocket": {"port": PORT}, "periodSeconds": 2, "timeoutSeconds": 5});

        let pod =
            self.run_until(&pod, is_ready, "check that --image is agnhost, and run `control-plane doctor`").await?;
        Ok(format!("http://{}:{PORT}/", text(&pod["status"]["podIP"])))
    }

    /// Creates a Service for the first shared server, and returns its cluster IP.
    pub(super) async fn expose(&self, name: &str) -> Result<String> {
        let spec = json!({"selector": {NAME_LABEL: shared_server(0)}, "ports": [{"port": PORT}]});
        let service = json!({"metadata": {"name": name}, "spec": spec});

        let service = self.kube.create(&self.core("services"), &service).await?;
        Ok(text(&service["spec"]["clusterIP"]).into())
    }

    /// Returns the manifest of a probe. `call` is the function and its arguments.
    pub(super) fn probe(&self, name: &str, node: usize, call: &[&str]) -> Result<Value> {
        let seconds = (self.options.timeout.as_secs() / RETRY_DIVISOR).to_string();
        let mut command = vec!["sh", "-c", SCRIPT, "probe", &seconds];
        command.extend(call);
        Ok(manifest(name, &self.nodes()?[node], &self.options.image, &command))
    }

    /// Runs a probe to its end. `hint` is the advice for its failure.
    pub(super) async fn run(&self, probe: &Value, hint: &str) -> Result<()> {
        self.run_to_end(probe, hint).await.map(drop)
    }

    /// Like [`Self::run`], and returns the Pod.
    pub(super) async fn run_to_end(&self, probe: &Value, hint: &str) -> Result<Value> {
        self.run_until(probe, |pod| pod["status"]["phase"] == "Succeeded", hint).await
    }

    async fn run_until(&self, pod: &Value, is_done: fn(&Value) -> bool, hint: &str) -> Result<Value> {
        // A new namespace does not have its default service account yet.
        let account = json!({"metadata": {"name": "default"}});
        self.kube.ensure(&self.core("serviceaccounts"), &account).await?;

        // A killed run's server would otherwise keep the cluster autoscaler from removing its Node.
        let mut limited = pod.clone();
        limited["spec"]["activeDeadlineSeconds"] = (self.options.timeout + GRACE_PERIOD).as_secs().into();
        self.kube.ensure(&self.core("pods"), &limited).await?;

        let name = name_of(pod);
        let warnings = self.core(&format!("events?fieldSelector=type=Warning,involvedObject.name={name}"));
        loop {
            let pod = self.kube.get(&self.core(&format!("pods/{name}"))).await?;
            if is_done(&pod) {
                return Ok(pod);
            }

            let obstacle = diagnose(&pod, &self.kube.list(&warnings).await?);
            let error = failure(obstacle.message, obstacle.hint.unwrap_or(hint));
            if obstacle.is_final {
                return Err(error);
            }
            self.wait(error).await?;
        }
    }
}

/// Returns a Pod that meets the restricted Pod Security level.
fn manifest(name: &str, node: &str, image: &str, command: &[&str]) -> Value {
    // The kubelet would expand `$(NAME)`.
    let command: Vec<String> = command.iter().map(|word| word.replace('$', "$$")).collect();
    // Unlike `nodeName`, this goes through the scheduler, which binds volumes and waits for room on the Node.
    let on_node = json!({"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]});

    json!({
        "metadata": {"name": name, "labels": {NAME_LABEL: name}},
        "spec": {
            "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [on_node]}}},
            "tolerations": [{"operator": "Exists", "effect": "NoSchedule"}],
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "automountServiceAccountToken": false,
            "securityContext": {
                "runAsNonRoot": true,
                "runAsUser": NOBODY,
                "runAsGroup": NOBODY,
                "fsGroup": NOBODY,
                "seccompProfile": {"type": "RuntimeDefault"},
            },
            "containers": [{
                "name": "main",
                "image": image,
                "command": command,
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"memory": "128Mi"}},
                "securityContext": {
                    "allowPrivilegeEscalation": false,
                    "readOnlyRootFilesystem": true,
                    "capabilities": {"drop": ["ALL"]},
                },
            }],
        },
    })
}

/// Why a Pod is not done.
struct Obstacle {
    message: String,
    /// Replaces the check's own hint, if the cause is not what the check is about.
    hint: Option<&'static str>,
    /// Whether waiting is pointless.
    is_final: bool,
}

fn diagnose(pod: &Value, warnings: &[Value]) -> Obstacle {
    if pod.is_null() {
        let hint = Some("run `control-plane verify` again when no Node is being drained");
        return Obstacle { message: "a Pod was deleted during the check".into(), hint, is_final: true };
    }

    let subject = pod["spec"]["nodeName"].as_str().map_or_else(|| "a Pod".into(), |node| format!("a Pod on {node}"));
    let status = &pod["status"];
    let container = &status["containerStatuses"][0]["state"];
    if status["phase"] == "Failed" {
        let ended = &container["terminated"];
        let is_probe_result = ended["exitCode"] == 1;
        let message = if is_probe_result {
            format!("{subject} {}", text(&ended["message"]))
        } else {
            let causes = [&status["message"], &ended["reason"], &ended["message"]].map(text);
            format!("{subject} failed: {}", causes.join(" "))
        };
        return Obstacle { message: one_line(&message), hint: None, is_final: true };
    }

    let state = format!("{subject} is still {}", text(&status["phase"]));
    if warnings.is_empty() || container["running"].is_object() {
        return Obstacle {
            message: state,
            hint: Some("raise --timeout, or run `control-plane doctor`"),
            is_final: false,
        };
    }

    let causes = summarize(warnings);
    let has = |reason: &str| warnings.iter().any(|warning| warning["reason"] == reason);
    let hint = if text(&container["waiting"]["reason"]).contains("Image") {
        Some("if the Nodes cannot reach the registry, mirror the image and pass --image")
    } else if has("FailedCreatePodSandBox") {
        Some("check the VPC CNI with `control-plane addons status`, and that the Pod subnets have free addresses")
    } else if has("FailedScheduling") && !has("ProvisioningFailed") && pod["spec"]["nodeName"].is_null() {
        Some("pass --node to choose Nodes that have room")
    } else {
        None
    };
    let is_denied = causes.contains("UnauthorizedOperation") || causes.contains("AccessDenied");
    Obstacle { message: format!("{state}: {causes}"), hint, is_final: is_denied }
}

/// Joins the most detailed message of each reason.
pub(super) fn summarize(warnings: &[Value]) -> String {
    let mut messages = BTreeMap::<&str, &str>::new();
    for warning in warnings {
        // EC2 ends a denial with hundreds of encrypted characters.
        let message = text(&warning["message"]).split("Encoded authorization failure").next().unwrap_or_default();
        let longest = messages.entry(text(&warning["reason"])).or_default();
        if message.len() > longest.len() {
            *longest = message;
        }
    }
    messages.into_values().map(one_line).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(phase: &str, state: &Value) -> Value {
        json!({"spec": {"nodeName": "a"}, "status": {"phase": phase, "containerStatuses": [{"state": state}]}})
    }

    #[test]
    fn a_failed_probe_is_reported_in_one_line() {
        let state = json!({"terminated": {"exitCode": 1, "message": "cannot reach b:\n\u{1b}timeout\n"}});
        let obstacle = diagnose(&pod("Failed", &state), &[]);
        assert_eq!(obstacle.message, "a Pod on a cannot reach b: timeout");
        assert!(obstacle.is_final);
    }

    #[test]
    fn a_failed_pull_names_the_cause_and_the_image_flag() {
        let messages = ["Failed to pull image: no such host", "Error: ErrImagePull"];
        let warnings = messages.map(|message| json!({"reason": "Failed", "message": message}));
        let obstacle = diagnose(&pod("Pending", &json!({"waiting": {"reason": "ImagePullBackOff"}})), &warnings);
        assert!(obstacle.message.ends_with("no such host"));
        assert!(obstacle.hint.unwrap().contains("--image") && !obstacle.is_final);
    }

    #[test]
    fn a_denial_ends_the_wait() {
        let message = "CreateVolume: UnauthorizedOperation. Encoded authorization failure message: abc";
        let warning = json!({"reason": "ProvisioningFailed", "message": message});
        let obstacle = diagnose(&pod("Pending", &Value::Null), &[warning]);
        assert!(obstacle.is_final && obstacle.message.ends_with("UnauthorizedOperation."));
    }

    #[test]
    fn the_kubelet_does_not_expand_arguments() {
        let pod = manifest("a", "b", "c", &["$(HOME)"]);
        assert_eq!(pod["spec"]["containers"][0]["command"], json!(["$$(HOME)"]));
    }
}
