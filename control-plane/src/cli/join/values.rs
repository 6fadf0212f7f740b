//! Parsers for the flags of `join`.

use crate::cluster::machine::{is_label_key, is_label_part};
use crate::node::controller::kubelet::Taint;

type Parsed<T> = Result<T, &'static str>;

pub(super) fn server(text: &str) -> Parsed<String> {
    let is_valid = text.parse::<http::Uri>().is_ok_and(|uri| uri.scheme_str() == Some("https") && uri.path() == "/");
    (is_valid && !text.contains(['@', '?', '#'])).then(|| text.into()).ok_or("expected https://HOST[:PORT]")
}

pub(super) fn role_arn(text: &str) -> Parsed<String> {
    match text.splitn(6, ':').collect::<Vec<_>>()[..] {
        ["arn", _, "iam", "", _, resource] if resource.starts_with("role/") && !text.contains(char::is_whitespace) => {
            Ok(text.into())
        }
        _ => Err("expected arn:PARTITION:iam::ACCOUNT:role/NAME"),
    }
}

pub(super) fn label(text: &str) -> Parsed<(String, String)> {
    let (key, value) = key_value(text).ok_or("expected KEY=VALUE in Kubernetes label syntax")?;
    let is_under = |domain: &str| format!(".{key}").contains(&format!(".{domain}/"));
    if ["kubernetes.io", "k8s.io"].into_iter().any(is_under)
        && !["node.kubernetes.io", "kubelet.kubernetes.io"].into_iter().any(is_under)
    {
        return Err("the prefix is reserved by Kubernetes; set this label with `kubectl label node`");
    }
    Ok((key, value))
}

pub(super) fn taint(text: &str) -> Parsed<Taint> {
    const SYNTAX: &str = "expected KEY[=VALUE]:EFFECT, where EFFECT is NoSchedule, PreferNoSchedule or NoExecute";
    let Some((pair, effect @ ("NoSchedule" | "PreferNoSchedule" | "NoExecute"))) = text.split_once(':') else {
        return Err(SYNTAX);
    };
    let (key, value) = key_value(pair).ok_or(SYNTAX)?;
    Ok(Taint { key, value, effect: effect.into() })
}

fn key_value(text: &str) -> Option<(String, String)> {
    let (key, value) = text.split_once('=').unwrap_or((text, ""));
    (is_label_key(key) && (value.is_empty() || is_label_part(value))).then(|| (key.into(), value.into()))
}
