//! Tests of the kubelet's defaults and warnings.

use super::*;
use serde_json::json;

fn settings(yaml: &str) -> KubeletSettings {
    serde_saphyr::from_str(yaml).unwrap()
}

#[test]
fn only_conflicting_defaults_yield() {
    let generated = json!({GRACE_PERIOD: "30s", CRITICAL_PERIOD: "10s", "evictionHard": {"memory.available": "100Mi"}});
    let removed = json!({GRACE_PERIOD: null, CRITICAL_PERIOD: null});
    let reserving = |memory: &str| {
        format!(
            "config: {{memoryManagerPolicy: Static, kubeReserved: {{memory: 1Gi}}, \
             reservedMemory: [{{numaNode: 0, limits: {{memory: {memory}}}}}]}}"
        )
    };

    for (yaml, expected) in [
        ("config: {shutdownGracePeriod: 1m30s}", json!({})),
        ("config: {shutdownGracePeriod: 10s}", json!({})),
        ("config: {shutdownGracePeriod: 6s}", json!({CRITICAL_PERIOD: "2s"})),
        ("config: {shutdownGracePeriod: 0s}", json!({CRITICAL_PERIOD: "0s"})),
        ("config: {shutdownGracePeriodCriticalPods: 1m}", json!({GRACE_PERIOD: "80s"})),
        ("config: {shutdownGracePeriod: null}", removed.clone()),
        ("config: {shutdownGracePeriodByPodPriority: [{priority: 0}]}", removed.clone()),
        ("feature_gates: {GracefulNodeShutdown: false}", removed),
        (&reserving("1124Mi"), json!({"systemReserved": {"memory": null}})),
        (&reserving("2148Mi"), json!({})),
    ] {
        let settings = settings(yaml);
        assert_eq!(json!(settings.adjusted_defaults(&generated)), expected, "{yaml}");
        assert!(settings.warnings().is_empty(), "{yaml}: {:?}", settings.warnings());
    }
}

#[test]
fn a_refused_setting_causes_one_warning_that_names_it() {
    for fields in [
        "podPidsLimit: '8192'",
        "podPidLimit: 8192",
        "failSwapOn: 'true'",
        "imageMaximumGCAge: 7d",
        "shutdownGracePeriod: 90",
        "kubeReserved: {cpu: 1}",
        "systemReserved: {memory: 1GiB}",
        "containerLogMaxSize: 50MB",
        "containerLogMaxFiles: 1",
        "cpuManagerPolicy: Static",
        "allowedUnsafeSysctls: net.core.somaxconn",
        "imageGCHighThresholdPercent: 70",
        "evictionSoft: {memory.available: 5%}",
        "enforceNodeAllocatable: [pods, kube-reserved]",
        "maxParallelImagePulls: 2, serializeImagePulls: true",
        "shutdownGracePeriodCriticalPods: 1m, shutdownGracePeriod: 30s",
        "shutdownGracePeriod: 1m, shutdownGracePeriodByPodPriority: [{priority: 0}]",
    ] {
        let warnings = settings(&format!("config: {{{fields}}}")).warnings();
        let path = format!("components.kubelet.config.{} ", fields.split_once(':').unwrap().0);
        assert!(matches!(&warnings[..], [warning] if warning.starts_with(&path)), "{fields}: {warnings:?}");
    }
}
