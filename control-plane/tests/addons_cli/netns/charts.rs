//! Extra Helm charts, with the real helm and a chart repository on loopback.

use super::lifecycle::assert_converged;
use super::server::Server;
use crate::project::{AWKWARD, PASSWORD, Project};
use serde_json::json;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

const TEMPLATE: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data: {text: {{ toJson .Values.text }}, raw: {{ .Values.raw | toString | b64enc | quote }}}
{{ with .Values.extra }}
---
{{ toYaml . }}
{{ end }}
";

/// Serves the charts `web` and `db` until the test process exits, and returns the URL.
fn repository(project: &Project, server: &Server) -> String {
    for name in ["web", "db"] {
        project.write(&format!("src/{name}/Chart.yaml"), &format!("apiVersion: v2\nname: {name}\nversion: 1.0.0\n"));
        project.write(&format!("src/{name}/templates/all.yaml"), TEMPLATE);
    }
    server.run("helm", "package src/web src/db --destination repo");
    server.run("helm", "repo index repo");
    let (listener, root) = (TcpListener::bind("127.0.0.1:0").unwrap(), project.path("repo"));
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map(Result::unwrap) {
            let head: Vec<String> =
                BufReader::new(&stream).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
            let body = fs_err::read(root.join(&head[0].split(' ').nth(1).unwrap()[1..])).unwrap();
            stream.write_all(&[b"HTTP/1.0 200 OK\r\n\r\n", &body[..]].concat()).unwrap();
        }
    });
    url
}

pub(super) fn releases_are_installed_rolled_back_and_pruned(project: &Project, server: &Server) {
    let repo = repository(project, server);
    let object = |kind: &str, name: &str| json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}});
    let chart = |name: &str, values| json!({"chart": name, "namespace": "shop", "repo": repo, "version": "1.0.0", "values": values});
    let charts = [
        chart("web", json!({"text": AWKWARD, "raw": "a\u{85}b\u{7f}"})),
        chart("db", json!({"text": PASSWORD, "extra": object("Namespace", "data")})),
    ];
    let project = project.only("helm-charts").with("extra_helm_charts", json!(charts));
    let text = || server.get("/api/v1/namespaces/shop/configmaps/web")["data"]["text"].take();

    project.check("apply --helm missing", 78, &["HelmUnavailable: add-on helm-charts: Release shop/web"]);
    project.check("apply", 0, &["install Release shop/web", "install Release shop/db"]);
    assert_eq!(text(), AWKWARD);
    // YAML folds U+0085 and rejects U+007F unless they are escaped.
    assert_eq!(server.get("/api/v1/namespaces/shop/configmaps/web")["data"]["raw"], "YcKFYn8=");
    assert_converged(&project);

    // The API server quotes the invalid name in its error.
    let broken =
        project.with("extra_helm_charts.0.values", json!({"text": "changed", "extra": object("ConfigMap", PASSWORD)}));
    broken.check("apply", 1, &["HelmFailed: add-on helm-charts: Release shop/web", "[redacted]"]);
    assert_eq!(text(), AWKWARD);
    project.check("apply", 0, &["upgrade Release shop/web"]);

    // The labels that a killed helm leaves behind.
    let record = "/api/v1/namespaces/shop/secrets/sh.helm.release.v1.web.v4";
    server.request("PATCH", record, &json!({"metadata": {"labels": {"status": "pending-upgrade"}}}));
    project.check("apply", 75, &["HelmReleaseBusy: add-on helm-charts: Release shop/web"]);
    let previous = record.replace(".v4", ".v3");
    server.request("PATCH", &previous, &json!({"metadata": {"labels": {"status": "deployed"}}}));
    server.request("PATCH", record, &json!({"metadata": {"labels": {"control-plane.e2d/deadline": "1"}}}));
    project.check("apply --force-conflicts", 0, &["unlock Release shop/web", "upgrade Release shop/web"]);
    assert_converged(&project);

    let project = project.with("addons.enabled.helm-charts", false);
    project.check("apply", 0, &["uninstall Release shop/web", "keep Release shop/db"]);
    assert!(text().is_null() && server.has("/api/v1/namespaces/data"));
    project.check("prune --delete-data --yes", 0, &["uninstall Release shop/db"]);
    assert!(!server.has("/api/v1/namespaces/data"));
}
