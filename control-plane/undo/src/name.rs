//! Maps etcd keys to objects, and matches them against `KIND/NAME` without an API server, which may be down or may no
//! longer know the kind.

use serde::Serialize;
use std::fmt;
use std::str::FromStr;

/// The API server's default prefix in etcd.
pub const PREFIX: &str = "/registry/";
/// Every cluster has this namespace, and the API server does not let anyone delete it.
pub(crate) const SYSTEM_NAMESPACE: &str = "kube-system";
pub(crate) const CRDS: &str = "customresourcedefinitions.apiextensions.k8s.io";
pub(crate) const CLAIMS: &str = "persistentvolumeclaims";
pub(crate) const VOLUMES: &str = "persistentvolumes";
pub(crate) const API_SERVICES: &str = "apiservices.apiregistration.k8s.io";
/// Starts the names of the objects in which Helm records its releases.
pub(crate) const HELM_PREFIX: &str = "sh.helm.release.v1.";
/// Starts the names of an undo's temporary objects.
pub(crate) const TEMPORARY_PREFIX: &str = "control-plane-undo-";

/// The resources that are stored under another name (`SpecialDefaultResourcePrefixes` in kube-apiserver).
const STORED_AS: [(&str, &str); 5] = [
    ("endpoints", "services/endpoints"),
    ("ingresses", "ingress"),
    ("nodes", "minions"),
    ("replicationcontrollers", "controllers"),
    ("services", "services/specs"),
];
/// The API server's own bookkeeping.
const INTERNAL: [&str; 3] = ["masterleases", "peerserverleases", "ranges"];
/// What `kubectl delete all` covers.
const CATEGORY_ALL: &str = "cronjobs daemonsets deployments horizontalpodautoscalers jobs pods replicasets \
    replicationcontrollers services statefulsets";
/// kubectl's short names for the built-in resources.
const SHORT_NAMES: &str = "cj=cronjobs cm=configmaps crd=customresourcedefinitions crds=customresourcedefinitions \
    csr=certificatesigningrequests deploy=deployments ds=daemonsets ep=endpoints ev=events \
    hpa=horizontalpodautoscalers ing=ingresses limits=limitranges netpol=networkpolicies no=nodes ns=namespaces \
    pc=priorityclasses pdb=poddisruptionbudgets po=pods pv=persistentvolumes pvc=persistentvolumeclaims \
    quota=resourcequotas rc=replicationcontrollers rs=replicasets sa=serviceaccounts sc=storageclasses \
    sts=statefulsets svc=services";

/// Identifies an object.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[expect(clippy::struct_field_names, reason = "these are Kubernetes' terms")]
pub(crate) struct Name {
    /// The plural name, followed by the API group if the key has one: `pods`, `widgets.example.com`.
    pub(crate) resource: String,
    pub(crate) namespace: Option<String>,
    pub(crate) name: String,
}

impl Name {
    pub(crate) fn global(resource: &str, name: &str) -> Self {
        Self { resource: resource.into(), namespace: None, name: name.into() }
    }

    pub(crate) fn parse(key: &str) -> Option<Self> {
        Self::parse_under(key, PREFIX)
    }

    /// Parses a key of an API server with another `--etcd-prefix`.
    pub(crate) fn parse_under(key: &str, prefix: &str) -> Option<Self> {
        let path = key.strip_prefix(prefix)?;
        let renamed =
            |(resource, stored): (&str, &str)| Some((resource.into(), path.strip_prefix(stored)?.strip_prefix('/')?));
        let (resource, rest) = match (STORED_AS.into_iter().find_map(renamed), path.split_once('/')?) {
            (Some(found), _) => found,
            (_, (group, rest)) if group.contains('.') => {
                rest.split_once('/').map(|(plural, rest)| (format!("{plural}.{group}"), rest))?
            }
            (_, (resource, _)) if INTERNAL.contains(&resource) => return None,
            (_, (resource, rest)) => (resource.into(), rest),
        };
        let (namespace, name) =
            rest.split_once('/').map_or((None, rest), |(namespace, name)| (Some(namespace.into()), name));
        Some(Self { resource, namespace, name: name.into() })
    }

    pub(crate) fn key(&self) -> String {
        self.key_prefix() + &self.name
    }

    pub(crate) fn key_under(&self, prefix: &str) -> String {
        rebase(&self.key(), PREFIX, prefix)
    }

    /// Returns the name of another object in the same namespace.
    pub(crate) fn sibling(&self, resource: &str, name: &str) -> Self {
        Self { namespace: self.namespace.clone(), ..Self::global(resource, name) }
    }

    /// Returns whether this is a Namespace or a CRD.
    pub(crate) fn is_container(&self) -> bool {
        matches!(self.resource.as_str(), "namespaces" | CRDS)
    }

    /// Returns whether the object is among the contents of a Namespace or CRD.
    pub(crate) fn is_in(&self, container: &Self) -> bool {
        match container.resource.as_str() {
            "namespaces" => self.namespace.as_ref() == Some(&container.name),
            CRDS => self.resource == container.name,
            _ => false,
        }
    }

    /// Returns the object's namespace, or a Namespace's own name.
    pub(crate) fn scope(&self) -> Option<&String> {
        if self.resource == "namespaces" { Some(&self.name) } else { self.namespace.as_ref() }
    }

    /// Returns whether a controller creates this object in every new namespace.
    pub(crate) fn is_namespace_default(&self) -> bool {
        matches!(
            (self.resource.as_str(), self.name.as_str()),
            ("serviceaccounts", "default") | ("configmaps", "kube-root-ca.crt")
        )
    }

    /// Returns the Helm release of which this object records a revision.
    pub(crate) fn helm_release(&self) -> Option<&str> {
        let (release, _) = self.name.strip_prefix(HELM_PREFIX)?.rsplit_once(".v")?;
        Some(release)
    }

    /// Returns the record of the Helm revision that follows this one.
    pub(crate) fn next_helm_record(&self) -> Option<Self> {
        let release = self.helm_release()?;
        let number: u64 = self.name.rsplit_once(".v")?.1.parse().ok()?;
        Some(self.sibling(&self.resource, &format!("{HELM_PREFIX}{release}.v{}", number.checked_add(1)?)))
    }

    /// Returns the arguments that select the object in kubectl and in `undo`.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let mut words = vec![self.argument()];
        if let Some(namespace) = &self.namespace {
            words.extend(["-n".into(), namespace.clone()]);
        }
        words
    }

    /// Returns `KIND/NAME`, without the namespace.
    pub(crate) fn argument(&self) -> String {
        format!("{}/{}", self.resource, self.name)
    }

    /// Returns the prefix of all objects with the same resource and namespace.
    pub(crate) fn key_prefix(&self) -> String {
        let stored = STORED_AS.iter().find(|(resource, _)| *resource == self.resource);
        let path = match self.resource.split_once('.') {
            Some((plural, group)) => format!("{group}/{plural}"),
            None => stored.map_or(self.resource.as_str(), |(_, stored)| stored).into(),
        };
        format!("{PREFIX}{path}/{}", self.namespace.as_ref().map_or_default(|namespace| format!("{namespace}/")))
    }

    /// Returns the CRD of a custom resource.
    pub(crate) fn crd(&self) -> Option<Self> {
        let resource = self.resource.as_str();
        (resource.contains('.') && ![CRDS, API_SERVICES].contains(&resource)).then(|| Self::global(CRDS, resource))
    }

    /// Returns the Namespace and the CRD without which the object cannot exist.
    pub(crate) fn containers(&self) -> impl Iterator<Item = Self> {
        self.namespace.iter().map(|namespace| Self::global("namespaces", namespace)).chain(self.crd())
    }
}

pub(crate) fn system_namespace() -> Name {
    Name::global("namespaces", SYSTEM_NAMESPACE)
}

/// Returns a key that every cluster has under its etcd prefix.
pub fn system_namespace_key(etcd_prefix: &str) -> String {
    system_namespace().key_under(etcd_prefix)
}

/// Returns the prefix of the keys of all `APIServices`.
pub fn api_services_prefix(etcd_prefix: &str) -> String {
    Name::global(API_SERVICES, "").key_under(etcd_prefix)
}

/// Moves a key from one etcd prefix to another.
pub(crate) fn rebase(key: &str, from: &str, to: &str) -> String {
    key.strip_prefix(from).map_or_else(|| key.into(), |path| format!("{to}{path}"))
}

/// Returns the longest key prefix that the objects share.
pub(crate) fn common_prefix<'a>(names: impl IntoIterator<Item = &'a Name>) -> String {
    let shorten = |mut prefix: String, key: String| {
        while !key.starts_with(&prefix) {
            prefix.pop();
        }
        prefix
    };
    names.into_iter().map(Name::key).reduce(shorten).unwrap_or_else(|| PREFIX.into())
}

/// Formats the name as arguments of kubectl. Some names, such as those of roles, can hold control characters.
impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.resource.escape_debug(), self.name.escape_debug())?;
        self.namespace.iter().try_for_each(|namespace| write!(f, " -n {}", namespace.escape_debug()))
    }
}

/// `KIND[.GROUP][/NAME]`.
#[derive(Clone, Debug)]
pub(crate) struct Pattern {
    kind: String,
    group: Option<String>,
    pub(crate) name: Option<String>,
}

impl FromStr for Pattern {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (kind, name) = text.split_once('/').map_or((text, None), |(kind, name)| (kind, Some(name)));
        if kind.is_empty() || name.is_some_and(|name| name.is_empty() || name.contains('/')) {
            return Err("expected KIND/NAME, such as deployment/web; pass the namespace with -n");
        }
        let kind = kind.to_lowercase();
        let (kind, group) =
            kind.split_once('.').map_or((kind.as_str(), None), |(kind, group)| (kind, Some(group.into())));
        let long = SHORT_NAMES.split(' ').find_map(|pair| pair.strip_prefix(kind)?.strip_prefix('='));
        Ok(Self { kind: long.unwrap_or(kind).into(), group, name: name.map(Into::into) })
    }
}

impl Pattern {
    /// Ignores the namespace.
    pub(crate) fn matches(&self, object: &Name) -> bool {
        let (plural, group) = object.resource.split_once('.').unwrap_or((&object.resource, ""));
        let is_kind = matches!(plural.strip_prefix(&self.kind), Some("" | "s" | "es"))
            || (self.kind == "all" && CATEGORY_ALL.split(' ').any(|resource| resource == object.resource))
            || self.kind.strip_suffix('y').is_some_and(|stem| plural.strip_prefix(stem) == Some("ies"));
        // The key of a built-in resource does not name its group.
        let is_group = |wanted: &String| {
            wanted == group || (group.is_empty() && (!wanted.contains('.') || wanted.ends_with(".k8s.io")))
        };
        is_kind
            && self.group.as_ref().is_none_or(is_group)
            && self.name.as_ref().is_none_or(|name| *name == object.name)
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.kind)?;
        self.group.iter().try_for_each(|group| write!(f, ".{group}"))?;
        self.name.iter().try_for_each(|name| write!(f, "/{name}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_match_the_names_that_kubectl_accepts() {
        for (key, shown, matching, other) in [
            ("services/specs/shop/web", "services/web -n shop", "svc/web", "services.serving.knative.dev/web"),
            ("deployments/shop/web", "deployments/web -n shop", "Deployment.apps", "deployment/we"),
            ("jobs/shop/a", "jobs/a -n shop", "all", "all/b"),
            ("minions/a.b", "nodes/a.b", "node/a.b", "minions"),
            ("ingressclasses/a", "ingressclasses/a", "ingressclass", "ingress"),
            ("example.com/policies/a", "policies.example.com/a", "policy/a", "policy.example.org"),
            ("clusterroles/\x1b[2J", r"clusterroles/\u{1b}[2J", "clusterrole", "role"),
        ] {
            let key = format!("{PREFIX}{key}");
            let name = Name::parse(&key).unwrap();
            assert_eq!((name.key(), name.to_string()), (key, shown.into()));
            assert_eq!(
                [matching, other].map(|text| text.parse::<Pattern>().unwrap().matches(&name)),
                [true, false],
                "{shown}"
            );
        }
        assert_eq!(Name::parse("/registry/ranges/servicenodeports"), None);
    }
}
