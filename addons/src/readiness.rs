//! Reports whether objects are ready, and waits for them. Workloads follow the rules of `kubectl rollout status`.

use crate::api::concurrently;
use crate::error::Result;
use crate::inventory::Inventory;
use crate::object::{CRD, items, text};
use crate::text::join;
use crate::{Api, Code, Error, Id, Input, Object, Spec, chart, release};
use serde::Serialize;
use serde_json::Value;
use std::fmt;
use std::time::{Duration, Instant};

const INITIAL_POLL_INTERVAL: Duration = Duration::from_millis(50);
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(2);

/// The readiness of one object or release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Readiness {
    /// Name of the add-on.
    pub addon: String,
    /// The object or release.
    pub object: Id,
    /// Why it is not ready; `None` if it is.
    pub waiting: Option<String>,
}

impl fmt::Display for Readiness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}: {}", self.addon, self.object, self.waiting.as_deref().unwrap_or("ready"))
    }
}

impl Spec {
    /// Returns the readiness of every configured object and release.
    pub async fn status(&self, api: &Api) -> Result<Vec<Readiness>> {
        let desired = self.render()?;
        let mut states = concurrently(desired.objects.iter().map(|object| check(api, object))).await?;
        Inventory::parse(api.get(&Inventory::default().parent()).await?.as_ref(), &self.input.cluster)?;
        let releases = release::list(api).await?;
        for chart in &desired.charts {
            let state = releases.get(&chart.id()).map_or("not installed", release::Release::status);
            let waiting = (state != "deployed").then(|| state.into());
            states.push(Readiness { addon: chart::ADDON.into(), object: chart.id(), waiting });
        }
        Ok(states)
    }
}

/// Like [`Spec::status`], with the default features.
pub async fn status(api: &Api, input: &Input) -> Result<Vec<Readiness>> {
    Spec::from(input.clone()).status(api).await
}

/// Waits until all objects are ready. Reports those that are not, and each later change of their state.
pub async fn wait(api: &Api, objects: &[Object], timeout: Duration, progress: &dyn Fn(&Readiness)) -> Result<()> {
    let (start, mut delay) = (Instant::now(), INITIAL_POLL_INTERVAL);
    let mut pending: Vec<(&Object, Option<String>)> = objects.iter().map(|object| (object, None)).collect();
    loop {
        let states = concurrently(pending.iter().map(|(object, _)| check(api, object))).await?;
        for ((_, last), state) in pending.iter_mut().zip(&states) {
            if *last != state.waiting {
                progress(state);
                last.clone_from(&state.waiting);
            }
        }
        pending.retain(|(_, waiting)| waiting.is_some());
        if pending.is_empty() {
            return Ok(());
        }
        let Some(remaining) = timeout.checked_sub(start.elapsed()) else {
            let list = join(states.iter().filter(|state| state.waiting.is_some()), "\n  ");
            return Err(Error::new(Code::AddonNotReady, format!("not ready after {timeout:?}:\n  {list}")));
        };
        tokio::time::sleep(delay.min(remaining)).await;
        delay = MAX_POLL_INTERVAL.min(delay * 2);
    }
}

async fn check(api: &Api, object: &Object) -> Result<Readiness> {
    let mut waiting = api.get(object).await?.as_ref().map_or_else(|| Some("not installed".into()), waiting_for);
    if let (Some(reason), Some(labels)) = (&mut waiting, object.body["spec"]["selector"]["matchLabels"].as_object()) {
        let selector: Vec<String> = labels.iter().map(|(key, value)| format!("{key}={}", text(value))).collect();
        let pods = api.pods(object.id.namespace.as_deref(), &selector.join(",")).await;
        let pods = pods.map_err(|error| error.at(&object.addon, &object.id))?;
        reason.extend(items(&pods["items"]).iter().find_map(pod_problem));
    }
    Ok(Readiness { addon: object.addon.clone(), object: object.id.clone(), waiting })
}

/// Returns why a live object is not ready, or `None` if it is.
#[must_use]
pub fn waiting_for(live: &Value) -> Option<String> {
    let count = |field: &str| live["status"][field].as_u64().unwrap_or_default();
    let rollout = |desired: u64, [total, updated, available]: [u64; 3]| {
        let is_status_stale = Some(count("observedGeneration")) < live["metadata"]["generation"].as_u64();
        if is_status_stale {
            Some("waiting for kube-controller-manager to start the rollout".into())
        } else if updated < desired {
            Some(format!("{updated}/{desired} Pods updated"))
        } else if total > updated {
            Some(format!("{}/{total} Pods still on the old version", total - updated))
        } else if available < desired {
            Some(format!("{available}/{desired} Pods available"))
        } else {
            None
        }
    };

    match text(&live["kind"]) {
        _ if live["metadata"]["deletionTimestamp"].is_string() => Some("terminating".into()),
        "Deployment" => rollout(
            live["spec"]["replicas"].as_u64().unwrap_or(1),
            ["replicas", "updatedReplicas", "availableReplicas"].map(count),
        ),
        "DaemonSet" => rollout(
            count("desiredNumberScheduled"),
            ["currentNumberScheduled", "updatedNumberScheduled", "numberAvailable"].map(count),
        ),
        "APIService" => unmet_condition(live, "Available").map(|reason| format!("not available ({reason})")),
        CRD => unmet_condition(live, "Established").map(|reason| format!("not established ({reason})")),
        _ => None,
    }
}

/// The reason why a condition is not true.
fn unmet_condition<'a>(live: &'a Value, name: &str) -> Option<&'a str> {
    match items(&live["status"]["conditions"]).iter().find(|condition| condition["type"] == name) {
        Some(condition) => (condition["status"] != "True").then(|| text(&condition["reason"])),
        None => Some("Pending"),
    }
}

fn pod_problem(pod: &Value) -> Option<String> {
    let lists = ["initContainerStatuses", "containerStatuses"];
    let mut containers = lists.into_iter().flat_map(|list| items(&pod["status"][list]));
    let reason = containers.find_map(|container| container["state"]["waiting"]["reason"].as_str());
    Some(format!(
        "; Pod {}: {}",
        text(&pod["metadata"]["name"]),
        reason.or_else(|| unmet_condition(pod, "PodScheduled"))?
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn old_pods_do_not_make_a_rollout_ready() {
        let state = |[generation, total, updated, available]: [u8; 4]| {
            waiting_for(&json!({
                "kind": "Deployment", "metadata": {"generation": 2}, "spec": {"replicas": 2},
                "status": {"observedGeneration": generation, "replicas": total, "updatedReplicas": updated, "availableReplicas": available},
            }))
        };
        assert_eq!(state([2, 2, 2, 2]), None);
        for counts in [[1, 2, 2, 2], [2, 2, 1, 2], [2, 3, 2, 2], [2, 2, 2, 1]] {
            assert!(state(counts).is_some(), "{counts:?}");
        }
    }
}
