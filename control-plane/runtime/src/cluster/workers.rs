//! Node labels and taints, as the cluster file and `join` take them, and the checks of `node_groups`.

use super::Cluster;
use super::machine::{is_label_key, is_label_part};
use std::collections::BTreeSet;

type Parsed<T> = Result<T, &'static str>;

/// Parses `KEY=VALUE`, a label that a kubelet may set on its own Node.
pub fn parse_label(text: &str) -> Parsed<(String, String)> {
    let (key, value) = key_value(text).ok_or("expected KEY=VALUE in Kubernetes label syntax")?;
    let is_under = |domain: &str| format!(".{key}").contains(&format!(".{domain}/"));
    if ["kubernetes.io", "k8s.io"].into_iter().any(is_under)
        && !["node.kubernetes.io", "kubelet.kubernetes.io"].into_iter().any(is_under)
    {
        return Err("the prefix is reserved by Kubernetes; set this label with `kubectl label node`");
    }
    Ok((key, value))
}

/// Parses `KEY[=VALUE]:EFFECT` into its three parts.
pub fn parse_taint(text: &str) -> Parsed<[String; 3]> {
    const SYNTAX: &str = "expected KEY[=VALUE]:EFFECT, where EFFECT is NoSchedule, PreferNoSchedule or NoExecute";
    let Some((pair, effect @ ("NoSchedule" | "PreferNoSchedule" | "NoExecute"))) = text.split_once(':') else {
        return Err(SYNTAX);
    };
    let (key, value) = key_value(pair).ok_or(SYNTAX)?;
    Ok([key, value, effect.into()])
}

fn key_value(text: &str) -> Option<(String, String)> {
    let (key, value) = text.split_once('=').unwrap_or((text, ""));
    (is_label_key(key) && (value.is_empty() || is_label_part(value))).then(|| (key.into(), value.into()))
}

/// Returns what would keep a worker from joining or from serving. The stack checks what AWS requires.
pub(super) fn problems(cluster: &Cluster) -> Vec<String> {
    let mut messages = Vec::new();
    for group in &cluster.node_groups {
        let field = format!("node_groups[{}]", group.name.escape_debug());
        for (key, value) in &group.labels {
            let label = format!("{key}={value}");
            messages.extend(parse_label(&label).err().map(|why| format!("{field}.labels has {label:?}: {why}")));
        }
        let mut keys = BTreeSet::new();
        for taint in &group.taints {
            let why = match parse_taint(taint) {
                // The cluster autoscaler's tags hold one effect per key.
                Ok([key, ..]) => (!keys.insert(key)).then_some("its key is listed twice"),
                Err(why) => Some(why),
            };
            messages.extend(why.map(|why| format!("{field}.taints has {taint:?}: {why}")));
        }
    }
    let is_off = |addon: &str| cluster.addons.enabled.get(addon) == Some(&false);
    if !cluster.node_groups.is_empty() && (!cluster.enable_iam_authenticator || is_off("iam-authenticator")) {
        messages.push("node_groups join through IAM, so they require enable_iam_authenticator and its add-on".into());
    }
    messages
}
