//! The top-level fields of `KubeletConfiguration` and their types, from `k8s.io/kubelet/config/v1beta1` up to 1.37.

use super::units::seconds;
use e2d_terminal::spelling::nearest;
use serde_json::Value;

#[derive(Clone, Copy)]
enum Kind {
    Boolean,
    Duration,
    Integer,
    List,
    Mapping,
    Number,
    Text,
    TextList,
    TextMap,
}

/// Whitespace-separated names, by type.
const FIELDS: &[(Kind, &str)] = &[
    (
        Kind::Boolean,
        "cgroupsPerQOS cpuCFSQuota enableContentionProfiling enableControllerAttachDetach enableDebugFlagsHandler
        enableDebuggingHandlers enableProfilingHandler enableServer enableSystemLogHandler enableSystemLogQuery
        failCgroupV1 failSwapOn kernelMemcgNotification localStorageCapacityIsolation makeIPTablesUtilChains
        mergeDefaultEvictionSettings protectKernelDefaults registerNode rotateCertificates runOnce seccompDefault
        serializeImagePulls serverTLSBootstrap singleProcessOOMKill",
    ),
    (
        Kind::Duration,
        "containerLogMonitorInterval cpuCFSQuotaPeriod cpuManagerReconcilePeriod evictionPressureTransitionPeriod
        fileCheckFrequency httpCheckFrequency imageMaximumGCAge imageMinimumGCAge nodeStatusReportFrequency
        nodeStatusUpdateFrequency runtimeRequestTimeout shutdownGracePeriod shutdownGracePeriodCriticalPods
        streamingConnectionIdleTimeout syncFrequency volumeStatsAggPeriod",
    ),
    (
        Kind::Integer,
        "containerLogMaxFiles containerLogMaxWorkers eventBurst eventRecordQPS evictionMaxPodGracePeriod healthzPort
        imageGCHighThresholdPercent imageGCLowThresholdPercent iptablesDropBit iptablesMasqueradeBit kubeAPIBurst
        kubeAPIQPS maxOpenFiles maxParallelImagePulls maxPods nodeLeaseDurationSeconds nodeStatusMaxImages
        oomScoreAdj podPidsLimit podsPerCore port readOnlyPort registryBurst registryPullQPS",
    ),
    (Kind::List, "registerWithTaints reservedMemory shutdownGracePeriodByPodPriority tlsCurvePreferences"),
    (
        Kind::Mapping,
        "authentication authorization crashLoopBackOff featureGates logging memorySwap staticPodURLHeader tracing
        userNamespaces",
    ),
    (Kind::Number, "memoryThrottlingFactor"),
    (
        Kind::Text,
        "address cgroupDriver cgroupRoot clusterDomain configMapAndSecretChangeDetectionStrategy containerLogMaxSize
        containerRuntimeEndpoint contentType cpuManagerPolicy hairpinMode healthzBindAddress
        imagePullCredentialsVerificationPolicy imageServiceEndpoint kubeReservedCgroup kubeletCgroups
        memoryManagerPolicy memoryReservationPolicy podCIDR podLogsDir providerID reservedSystemCPUs resolvConf
        showHiddenMetricsForVersion staticPodPath staticPodURL systemCgroups systemReservedCgroup tlsCertFile
        tlsMinVersion tlsPrivateKeyFile topologyManagerPolicy topologyManagerScope volumePluginDir",
    ),
    (
        Kind::TextList,
        "allowedUnsafeSysctls clusterDNS enforceNodeAllocatable preloadedImagesVerificationAllowlist tlsCipherSuites",
    ),
    (
        Kind::TextMap,
        "cpuManagerPolicyOptions defaultPodSysctls evictionHard evictionMinimumReclaim evictionSoft
        evictionSoftGracePeriod kubeReserved qosReserved systemReserved topologyManagerPolicyOptions",
    ),
];

/// Explains why the kubelet would ignore a field, or fail to decode it.
pub(super) fn problem(name: &str, value: &Value) -> Option<String> {
    // Null removes a generated field.
    if value.is_null() {
        return None;
    }

    let row = FIELDS.iter().find(|(_, names)| names.split_whitespace().any(|known| known == name));
    let Some((kind, _)) = row else {
        let known = FIELDS.iter().flat_map(|(_, names)| names.split_whitespace());
        let suggestion = nearest(name, known).map_or_default(|meant| format!("; did you mean `{meant}`?"));
        return Some(format!("is not a field of Kubernetes 1.37's kubelet, which ignores it{suggestion}"));
    };

    let is_text = |value: &Value| value.is_string() || value.is_null();
    let (is_valid, expected) = match kind {
        Kind::Boolean => (value.is_boolean(), "true or false, without quotes"),
        Kind::Duration => (seconds(value).is_some(), "a duration in h, m, s or ms, such as 90s"),
        Kind::Integer => (value.is_i64(), "a whole number, without quotes"),
        Kind::List => (value.is_array(), "a list"),
        Kind::Mapping => (value.is_object(), "a mapping"),
        Kind::Number => (value.is_number(), "a number, without quotes"),
        Kind::Text => (value.is_string(), "text; quote it"),
        Kind::TextList => (value.as_array().is_some_and(|items| items.iter().all(is_text)), "a list of text"),
        Kind::TextMap => {
            (value.as_object().is_some_and(|map| map.values().all(is_text)), "a mapping to text; quote its numbers")
        }
    };
    (!is_valid).then(|| format!("must be {expected}"))
}
