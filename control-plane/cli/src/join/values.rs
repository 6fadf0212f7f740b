//! Parsers for the flags of `join`.

use control_plane_runtime::cluster::parse_taint;
use control_plane_runtime::node::controller::kubelet::Taint;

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

pub(super) fn taint(text: &str) -> Parsed<Taint> {
    parse_taint(text).map(|[key, value, effect]| Taint { key, value, effect })
}
