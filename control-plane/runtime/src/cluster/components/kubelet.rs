//! Reconciles the kubelet's custom settings with the generated defaults, and finds those that it would refuse. Pure.
//!
//! The findings are warnings, because the rules depend on the kubelet's version. Messages never quote a value.

mod fields;
#[cfg(test)]
mod tests;
mod units;

use super::{KubeletSettings, flags};
use serde_json::{Map, Value};
use units::{quantity, seconds};

const GRACE_PERIOD: &str = "shutdownGracePeriod";
/// The part of [`GRACE_PERIOD`] that is reserved for critical Pods.
const CRITICAL_PERIOD: &str = "shutdownGracePeriodCriticalPods";
/// Replaces both other periods.
const PERIODS_BY_PRIORITY: &str = "shutdownGracePeriodByPodPriority";

/// Integer fields, with their smallest and largest value.
const RANGES: [(&str, i64, i64); 7] = [
    ("containerLogMaxFiles", 2, i32::MAX as i64),
    ("eventRecordQPS", 0, i32::MAX as i64),
    ("imageGCHighThresholdPercent", 0, 100),
    ("imageGCLowThresholdPercent", 0, 100),
    ("maxParallelImagePulls", 1, i32::MAX as i64),
    ("maxPods", 0, i32::MAX as i64),
    ("oomScoreAdj", -1000, 1000),
];
/// Text fields, with their allowed values.
const CHOICES: [(&str, &[&str]); 5] = [
    ("cpuManagerPolicy", &["none", "static"]),
    ("memoryManagerPolicy", &["None", "Static"]),
    ("tlsMinVersion", &["VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"]),
    ("topologyManagerPolicy", &["none", "best-effort", "restricted", "single-numa-node"]),
    ("topologyManagerScope", &["container", "pod"]),
];

/// A field of the `KubeletConfiguration`, and what is wrong with it.
type Finding = (String, String);

impl KubeletSettings {
    /// Returns a merge patch for the `generated` configuration. It changes only the defaults that the kubelet would
    /// refuse beside these settings.
    pub(crate) fn adjusted_defaults(&self, generated: &Value) -> Map<String, Value> {
        let mut patch = self.adjusted_shutdown_periods(generated);
        if self.accounts_for_all_reserved_memory(generated) {
            patch.insert("systemReserved".into(), serde_json::json!({"memory": null}));
        }
        patch
    }

    fn adjusted_shutdown_periods(&self, generated: &Value) -> Map<String, Value> {
        let mut patch = Map::new();
        let is_removed = self.config.get(GRACE_PERIOD).is_some_and(Value::is_null);
        if is_removed || self.excludes_shutdown_periods() {
            patch.insert(GRACE_PERIOD.into(), Value::Null);
            patch.insert(CRITICAL_PERIOD.into(), Value::Null);
            return patch;
        }

        let default = |name: &str| seconds(&generated[name]).unwrap_or_default();
        match (seconds(self.field(GRACE_PERIOD)), seconds(self.field(CRITICAL_PERIOD))) {
            (Some(total), None) if total < default(CRITICAL_PERIOD) => {
                // Critical Pods keep their share.
                let critical = total * default(CRITICAL_PERIOD) / default(GRACE_PERIOD);
                patch.insert(CRITICAL_PERIOD.into(), format!("{}s", critical.floor()).into());
            }
            (None, Some(critical)) if critical > default(GRACE_PERIOD) => {
                // The other Pods keep their time.
                let total = critical + default(GRACE_PERIOD) - default(CRITICAL_PERIOD);
                patch.insert(GRACE_PERIOD.into(), format!("{}s", total.ceil()).into());
            }
            _ => {}
        }

        patch
    }

    fn excludes_shutdown_periods(&self) -> bool {
        !self.items(PERIODS_BY_PRIORITY).is_empty() || self.disables_beta_gate("GracefulNodeShutdown")
    }

    /// The static memory manager requires `reservedMemory` to equal the sum of all reservations. Returns whether it
    /// does so without the generated `systemReserved`.
    fn accounts_for_all_reserved_memory(&self, generated: &Value) -> bool {
        let numa_nodes = self.items("reservedMemory").iter();
        let reserved: f64 = numa_nodes.filter_map(|node| quantity(&node["limits"]["memory"])).sum();

        let threshold = |thresholds: &Value| quantity(&thresholds["memory.available"]);
        let eviction = threshold(self.field("evictionHard")).or_else(|| threshold(&generated["evictionHard"]));
        let kube = quantity(&self.field("kubeReserved")["memory"]);
        let remainder = reserved - eviction.unwrap_or_default() - kube.unwrap_or_default();

        self.field("memoryManagerPolicy") == "Static" && remainder.abs() < 1.0
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let mut findings = Vec::new();
        for (name, value) in &self.config {
            let problem = fields::problem(name, value).or_else(|| value_problem(name, value));
            findings.extend(problem.map(|problem| (name.clone(), problem)));
        }
        findings.extend(self.shutdown_conflict());
        findings.extend(self.conflicts());

        let describe = |(name, problem): Finding| format!("components.kubelet.config.{name} {problem}");
        let mut warnings: Vec<String> = findings.into_iter().map(describe).collect();
        let gate = "RotateKubeletServerCertificate";
        if self.disables_beta_gate(gate) {
            warnings
                .push(format!("components.kubelet.feature_gates must leave {gate} on, for its serving certificate"));
        }
        warnings
    }

    fn shutdown_conflict(&self) -> Option<Finding> {
        let total = seconds(self.field(GRACE_PERIOD));
        let critical = seconds(self.field(CRITICAL_PERIOD));

        let has_period = total > Some(0.0) || critical > Some(0.0);
        if has_period && self.excludes_shutdown_periods() {
            let name = if total > Some(0.0) { GRACE_PERIOD } else { CRITICAL_PERIOD };
            return Some((name.into(), format!("requires GracefulNodeShutdown, and no `{PERIODS_BY_PRIORITY}`")));
        }

        let exceeds_total = self.config.contains_key(GRACE_PERIOD) && critical > Some(total.unwrap_or_default());
        exceeds_total.then(|| (CRITICAL_PERIOD.into(), format!("must not exceed `{GRACE_PERIOD}`")))
    }

    /// Finds fields that contradict each other, or the kubelet's own defaults. A flag may supply the missing half.
    fn conflicts(&self) -> Vec<Finding> {
        let has_flag = |prefix: &str| flags::entries(&self.flags).any(|(name, _)| name.starts_with(prefix));
        let mut findings = Vec::new();
        let mut add = |name: &str, problem: &str| findings.push((name.to_owned(), problem.to_owned()));

        let high = self.field("imageGCHighThresholdPercent").as_i64().unwrap_or(85);
        let low = self.field("imageGCLowThresholdPercent").as_i64().unwrap_or(80);
        if low >= high && !has_flag("image-gc-") {
            add("imageGCHighThresholdPercent", "(default 85) must exceed `imageGCLowThresholdPercent` (default 80)");
        }

        let pulls_in_parallel = self.field("maxParallelImagePulls").as_i64() > Some(1);
        if pulls_in_parallel && self.field("serializeImagePulls").as_bool() == Some(true) {
            add("maxParallelImagePulls", "requires `serializeImagePulls: false`");
        }

        let mut signals = self.field("evictionSoft").as_object().into_iter().flat_map(Map::keys);
        let lacks_grace_period = signals.any(|signal| self.field("evictionSoftGracePeriod")[signal].is_null());
        if lacks_grace_period && !has_flag("eviction-soft") {
            add("evictionSoft", "requires an `evictionSoftGracePeriod` for each signal");
        }

        for (reservation, cgroup) in
            [("kube-reserved", "kubeReservedCgroup"), ("system-reserved", "systemReservedCgroup")]
        {
            let is_enforced = self.items("enforceNodeAllocatable").iter().any(|item| item == reservation);
            let has_cgroup = self.field(cgroup).is_string() || has_flag(&format!("{reservation}-cgroup"));
            if is_enforced && !has_cgroup {
                add("enforceNodeAllocatable", &format!("requires `{cgroup}`"));
            }
        }

        findings
    }

    fn disables_beta_gate(&self, name: &str) -> bool {
        self.feature_gates.get(name).or(self.feature_gates.get("AllBeta")) == Some(&false)
    }

    fn field(&self, name: &str) -> &Value {
        self.config.get(name).unwrap_or(&Value::Null)
    }

    fn items(&self, name: &str) -> &[Value] {
        self.field(name).as_array().map_or(&[], Vec::as_slice)
    }
}

/// Checks a value that has the right type.
fn value_problem(name: &str, value: &Value) -> Option<String> {
    if let Some((_, min, max)) = RANGES.into_iter().find(|(field, ..)| *field == name) {
        let is_in_range = (min..=max).contains(&value.as_i64()?);
        return (!is_in_range).then(|| format!("must be from {min} to {max}"));
    }

    if let Some((_, choices)) = CHOICES.into_iter().find(|(field, _)| *field == name) {
        let text = value.as_str()?;
        let is_known = text.is_empty() || choices.contains(&text);
        return (!is_known).then(|| format!("must be one of: {}", choices.join(", ")));
    }

    let is_quantity = |value: &Value| value.is_null() || quantity(value).is_some();
    let is_percentage = |value: &Value| value.as_str().is_some_and(|text| text.ends_with('%'));
    let is_valid = match name {
        "containerLogMaxSize" => is_quantity(value),
        "kubeReserved" | "systemReserved" => value.as_object()?.values().all(is_quantity),
        "evictionHard" | "evictionMinimumReclaim" | "evictionSoft" => {
            value.as_object()?.values().all(|value| is_quantity(value) || is_percentage(value))
        }
        _ => true,
    };
    (!is_valid).then(|| "must use Kubernetes quantities, such as 500Mi or 1G".into())
}
