//! Which paths each suite covers. A change to one of them voids the suite's pass.
//!
//! The gate covers every path, so the table names only the other suites.

use super::table::{KERNEL, PLATFORMS, Suite};

const AWS: &[&str] = &["serving", "access", "scale", "services", "rotation", "addons", "verify", "recovery", KERNEL];
const GATE_ONLY: &[&str] = &[];

/// The longest matching path decides, and a file that matches none belongs to all suites. `a/b` also matches `a/b.rs`.
///
/// `tests/api` must stay unlisted: each release is recorded there, which voids the passes from before it.
const AREAS: &[(&str, &[&str])] = &[
    (".ci", GATE_ONLY),
    (".github", GATE_ONLY),
    ("control-plane/tests", &["kube"]),
    ("control-plane/tests/files", GATE_ONLY),
    ("deploy/compose", GATE_ONLY),
    ("deploy/grafana", GATE_ONLY),
    ("deploy/helm", GATE_ONLY),
    ("deploy/prometheus", GATE_ONLY),
    ("docs/images", GATE_ONLY),
    ("docs/reference/e2d.toml", GATE_ONLY),
    // The gate runs e2d on AWS too, in `cloud`, `lifecycle` and `restore`. What control-plane uses is unlisted.
    ("e2d/agent", &[PLATFORMS]),
    ("e2d/aws", &[PLATFORMS]),
    ("e2d/backup", &["kube", PLATFORMS]),
    ("e2d/cli", &["kube", PLATFORMS]),
    ("e2d/cloud", &[PLATFORMS]),
    ("e2d/core/src/decision", &["kube", PLATFORMS]),
    ("e2d/core/src/observe", &["kube", PLATFORMS]),
    ("e2d/core/src/operator", &["kube", PLATFORMS]),
    ("e2d/core/src/plan", &["kube", PLATFORMS]),
    ("e2d/core/tests", GATE_ONLY),
    ("e2d/daemon", &["kube", PLATFORMS]),
    ("e2d/fuzz", GATE_ONLY),
    ("e2d/history", &[PLATFORMS]),
    ("e2d/pace", &["kube", PLATFORMS]),
    ("e2d/runtime", &["kube", PLATFORMS]),
    ("e2d/versions", &[PLATFORMS]),
    ("tests/bench", GATE_ONLY),
    ("tests/cli", &[PLATFORMS]),
    ("tests/cli/tests/cli", GATE_ONLY),
    ("tests/cloud", AWS),
    ("tests/cloud/tests", GATE_ONLY),
    ("tests/dns", GATE_ONLY),
    ("tests/etcd", GATE_ONLY),
    ("tests/kube/tests", GATE_ONLY),
    ("tests/kube/tests/netns", &["kube"]),
    ("tests/sim", GATE_ONLY),
    ("tests/stack", AWS),
    ("tests/stack/tests/netns/lifecycle/slow/emptied_bucket", GATE_ONLY),
    ("tests/stack/tests/netns/lifecycle/slow/kernel", &[KERNEL]),
    ("tests/stack/tests/netns/lifecycle/slow/procedures", GATE_ONLY),
    ("tests/stack/tests/netns/lifecycle/slow/region_loss", GATE_ONLY),
    ("tests/stack/tests/netns/lifecycle/slow/rotation", &["rotation"]),
    ("tests/stack/tests/netns/lifecycle/slow/scale", &["scale"]),
    ("tests/stack/tests/netns/lifecycle/slow/serving", &["serving", "access", "services", "rotation"]),
    ("tests/stack/tests/netns/lifecycle/slow/stock", &["addons", "verify", "recovery"]),
    ("tests/stack/tests/netns/lifecycle/slow/stock/recovery", &["recovery"]),
    ("tests/stack/tests/netns/provision", GATE_ONLY),
    ("tests/stack/tests/templates", GATE_ONLY),
    ("xtask/src/api", GATE_ONLY),
    ("xtask/src/bench", GATE_ONLY),
    ("xtask/src/check", GATE_ONLY),
    ("xtask/src/release", GATE_ONLY),
    ("xtask/src/suites", GATE_ONLY),
    ("xtask/src/test/needs", GATE_ONLY),
];

pub(super) fn covers(suite: &Suite, file: &str) -> bool {
    let matching = AREAS.iter().filter(|(path, _)| is_in(file, path));
    let area = matching.max_by_key(|(path, _)| path.len());

    suite.is_in_gate() || area.is_none_or(|(_, suites)| suites.contains(&suite.name))
}

fn is_in(file: &str, path: &str) -> bool {
    file.strip_prefix(path).is_some_and(|rest| matches!(rest, "" | ".rs") || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::program::{self, git};
    use crate::workspace::Workspace;

    #[test]
    fn the_table_names_existing_paths_and_suites_outside_the_gate() {
        let root = Workspace::find().unwrap().root;

        for (path, suites) in AREAS {
            let exists = root.join(path).exists() || root.join(format!("{path}.rs")).exists();
            assert!(exists, "{path} does not exist");
            for name in *suites {
                assert!(!Suite::named(name).unwrap().is_in_gate(), "{name} is in the gate");
            }
        }
    }

    #[test]
    fn the_aws_suites_cover_the_code_that_control_plane_uses() {
        let workspace = Workspace::find().unwrap();
        let mut linked = vec![workspace.package("control-plane").unwrap()];
        let mut files = Vec::new();

        while let Some(package) = linked.pop() {
            let normal = package.dependencies.iter().filter(|dependency| dependency.kind.is_none());
            linked.extend(normal.filter_map(|dependency| workspace.package(&dependency.name)));

            let sources = workspace.relative(package.dir()).join("src");
            files.push(format!("{sources}/lib.rs"));

            // Only e2d uses the core's upper layers. grep fails if it finds nothing.
            let search = ["grep", "-h", "--only-matching", "--perl-regexp", r"e2d_core::\K\w+", "--", sources.as_str()];
            let layers = program::read(&mut git(&workspace.root, &search)).unwrap_or_default();
            files.extend(layers.lines().map(|layer| format!("e2d/core/src/{layer}.rs")));
        }

        assert!(files.contains(&"e2d/core/src/protocol.rs".into()), "the search found none of the core's layers");
        for suite in AWS.iter().map(|name| Suite::named(name).unwrap()) {
            let uncovered: Vec<&String> = files.iter().filter(|file| !covers(suite, file)).collect();
            assert!(uncovered.is_empty(), "{} does not cover {uncovered:?}", suite.name);
        }
    }
}
