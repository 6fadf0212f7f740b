//! Checks that the dashboard serves its page, and calls the API server as its user and never as itself.

use super::api::text;
use super::failure;
use super::responses::Response;
use super::sandbox::Sandbox;
use crate::deploy::doctor::Skipped;
use anyhow::{Result, ensure};

const SERVICE: &str = "/api/v1/namespaces/kube-system/services/headlamp";
const HINT: &str = "run `control-plane addons status` and `kubectl logs -n kube-system deployment/headlamp`";

pub(super) async fn check(sandbox: &Sandbox<'_>) -> Result<()> {
    let service = sandbox.kube.get(SERVICE).await?;
    ensure!(!service.is_null(), Skipped("the `dashboard` add-on is not installed"));

    // Headlamp calls the cluster that it runs in `main`.
    let page = format!("http://{}/", text(&service["spec"]["clusterIP"]));
    let api = format!("{page}clusters/main{}", sandbox.core("configmaps"));
    let mut probe = sandbox.probe("dashboard", 0, &["report", "get", &page, "get", &api, "get-as-pod", &api])?;
    probe["spec"]["automountServiceAccountToken"] = true.into();

    let user = format!("system:serviceaccount:{}:default", sandbox.namespace);
    sandbox.judge_responses(&probe, HINT, |responses| judge(responses, &user)).await
}

/// `user` has no permissions, so the API server's refusal names it.
fn judge([page, anonymous, as_user]: &[Response; 3], user: &str) -> Result<()> {
    let is_page = page.status == 200 && page.body.to_lowercase().contains("<html");
    if !is_page {
        return Err(failure(format!("the dashboard serves no page: {page}"), HINT));
    }

    let is_refused = anonymous.status == 401 || anonymous.has(403, "system:anonymous");
    if !is_refused {
        let message = format!("the dashboard did not ask a request without a token to log in: {anonymous}");
        return Err(failure(message, "check the Deployment headlamp for a flag that uses its own service account"));
    }

    // A binding for all service accounts can allow the request.
    let has_reached_api = as_user.has(403, user) || as_user.has(200, "ConfigMapList");
    if !has_reached_api {
        return Err(failure(format!("the dashboard did not call the API server as {user}: {as_user}"), HINT));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::tests::assert_verdict;
    use super::*;

    #[test]
    fn the_dashboard_must_serve_a_page_and_use_only_its_users_token() {
        let page = (200, "<!DOCTYPE html> <html lang=\"en\">");
        let (unauthorized, list) = ((401, "Unauthorized"), (200, r#"{"kind":"ConfigMapList"}"#));
        let forbidden = (403, "User \\\"probe\\\" cannot list resource");
        let as_itself = (403, "User \\\"system:serviceaccount:kube-system:headlamp\\\" cannot list resource");

        for (responses, expected) in [
            ([page, unauthorized, forbidden], None),
            ([page, (403, "User \\\"system:anonymous\\\" cannot list resource"), list], None),
            ([(200, "ok"), unauthorized, forbidden], Some("serves no page")),
            ([page, list, list], Some("without a token")),
            ([page, as_itself, forbidden], Some("kube-system:headlamp")),
            ([page, page, page], Some("without a token")),
            ([page, unauthorized, as_itself], Some("kube-system:headlamp")),
            ([page, unauthorized, (502, "")], Some("HTTP status 502")),
        ] {
            assert_verdict(judge(&responses.map(|(status, body)| Response::new(status, body)), "probe"), expected);
        }
    }
}
