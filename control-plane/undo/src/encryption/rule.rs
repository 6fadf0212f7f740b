//! Matches resources against the entries of an `EncryptionConfiguration`.

use super::Scheme;

/// The API groups of the built-in resources, which their etcd keys omit.
const GROUPS: &[(&str, &str)] = &[
    (
        "",
        "configmaps endpoints events limitranges namespaces nodes persistentvolumeclaims persistentvolumes pods \
         podtemplates replicationcontrollers resourcequotas secrets serviceaccounts services",
    ),
    (
        "admissionregistration.k8s.io",
        "mutatingadmissionpolicies mutatingadmissionpolicybindings mutatingwebhookconfigurations \
         validatingadmissionpolicies validatingadmissionpolicybindings validatingwebhookconfigurations",
    ),
    ("apps", "controllerrevisions daemonsets deployments replicasets statefulsets"),
    ("autoscaling", "horizontalpodautoscalers"),
    ("batch", "cronjobs jobs"),
    ("certificates.k8s.io", "certificatesigningrequests clustertrustbundles podcertificaterequests"),
    ("coordination.k8s.io", "leasecandidates leases"),
    ("discovery.k8s.io", "endpointslices"),
    ("flowcontrol.apiserver.k8s.io", "flowschemas prioritylevelconfigurations"),
    ("networking.k8s.io", "ingressclasses ingresses ipaddresses networkpolicies servicecidrs"),
    ("node.k8s.io", "runtimeclasses"),
    ("policy", "poddisruptionbudgets"),
    ("rbac.authorization.k8s.io", "clusterrolebindings clusterroles rolebindings roles"),
    ("resource.k8s.io", "deviceclasses devicetaintrules resourceclaims resourceclaimtemplates resourceslices"),
    ("scheduling.k8s.io", "priorityclasses"),
    (
        "storage.k8s.io",
        "csidrivers csinodes csistoragecapacities storageclasses volumeattachments volumeattributesclasses",
    ),
];

/// An entry of `resources`. The first one that covers a resource applies.
#[derive(Clone)]
pub(super) struct Rule {
    /// Such as `secrets`, `deployments.apps`, `*.apps`, `*.` for the core group, or `*.*`.
    pub(super) resources: Vec<String>,
    /// That of the first key of the first provider, with which the API server writes.
    pub(super) scheme: Scheme,
}

impl Rule {
    pub(super) fn covers(&self, resource: &str) -> bool {
        let (plural, group) = match resource.split_once('.') {
            Some((plural, group)) => (plural, Some(group)),
            None => (resource, built_in_group(resource)),
        };

        self.resources.iter().any(|pattern| match pattern.split_once('.').unwrap_or((pattern.as_str(), "")) {
            ("*", "*") => true,
            ("*", wanted) => group == Some(wanted),
            (named, wanted) => named == plural && group.is_none_or(|group| group == wanted),
        })
    }
}

fn built_in_group(plural: &str) -> Option<&'static str> {
    let found = GROUPS.iter().find(|(_, resources)| resources.split(' ').any(|resource| resource == plural));
    found.map(|(group, _)| *group)
}
