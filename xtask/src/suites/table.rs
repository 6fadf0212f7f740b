//! The test suites, and which tests each has.
//!
//! A test belongs to the first suite that selects it, so specific suites come before general ones.

use anyhow::{Context, Result, ensure};

/// Selects tests by a package or a nextest binary ID, and by a module path. An empty module selects all tests.
#[derive(Debug)]
struct Selector {
    binary: &'static str,
    module: &'static str,
}

const fn all(binary: &'static str) -> Selector {
    Selector { binary, module: "" }
}

const fn module(binary: &'static str, module: &'static str) -> Selector {
    Selector { binary, module }
}

#[derive(Debug)]
pub(crate) struct Suite {
    pub(crate) name: &'static str,
    selectors: &'static [Selector],
}

pub(crate) const KERNEL: &str = "kernel";
pub(crate) const PLATFORMS: &str = "platforms";

const KUBE: &str = "e2d-tests-kube::netns";
const STACK: &str = "e2d-tests-stack::netns";

/// The suites that guard data. They must pass on the very build that is released.
const GATE: [&str; 12] = [
    "unit",
    "process",
    "etcd",
    "cloud",
    "agent",
    "pods",
    "stores",
    "undo",
    "packages",
    "provision",
    "lifecycle",
    "restore",
];

/// Tests in a module of this name are in no suite, and `cargo xtask bench` runs them.
const BENCHMARKS: &str = "::benchmarks::";

const SUITES: [Suite; 23] = [
    Suite { name: PLATFORMS, selectors: &[module("e2d-tests-cli::netns", "compatibility::slow")] },
    Suite { name: KERNEL, selectors: &[module(STACK, "lifecycle::slow::kernel")] },
    Suite { name: "recovery", selectors: &[module(STACK, "lifecycle::slow::stock::recovery")] },
    Suite {
        name: "verify",
        selectors: &[
            module(STACK, "lifecycle::slow::stock::verify"),
            module(STACK, "lifecycle::slow::stock::flat_network"),
        ],
    },
    Suite { name: "addons", selectors: &[module(STACK, "lifecycle::slow::stock")] },
    Suite { name: "services", selectors: &[module(STACK, "lifecycle::slow::serving::services")] },
    Suite {
        name: "rotation",
        selectors: &[module(STACK, "lifecycle::slow::rotation"), module(STACK, "lifecycle::slow::serving::rotation")],
    },
    Suite { name: "scale", selectors: &[module(STACK, "lifecycle::slow::scale")] },
    Suite {
        name: "access",
        selectors: &[
            module(STACK, "lifecycle::slow::serving::api_load_balancer"),
            module(STACK, "lifecycle::slow::serving::tutorial"),
        ],
    },
    Suite { name: "serving", selectors: &[module(STACK, "lifecycle::slow::serving")] },
    Suite {
        name: "restore",
        selectors: &[
            module(STACK, "lifecycle::slow::procedures"),
            module(STACK, "lifecycle::slow::region_loss"),
            module(STACK, "lifecycle::slow::emptied_bucket"),
        ],
    },
    Suite { name: "lifecycle", selectors: &[module(STACK, "lifecycle")] },
    Suite { name: "provision", selectors: &[all(STACK), module("e2d-tests-stack::templates", "slow")] },
    Suite { name: "packages", selectors: &[module(KUBE, "packages")] },
    Suite { name: "undo", selectors: &[module(KUBE, "undo")] },
    Suite {
        name: "kube",
        selectors: &[all(KUBE), module("control-plane::nodes", "netns"), module("control-plane::addons_cli", "netns")],
    },
    Suite {
        name: "stores",
        selectors: &[
            all("e2d-cloud::stores"),
            module("e2d-tests-cli::netns", "compatibility::stores::slow"),
            module("e2d-aws::s3", "servers"),
            module("e2d::process", "old_versions::slow"),
            module("e2d-tests-etcd::netns", "store_servers"),
        ],
    },
    Suite { name: "pods", selectors: &[all("e2d-tests-kube::pods")] },
    Suite { name: "agent", selectors: &[all("e2d-tests-etcd::agent"), all("e2d-tests-kube::agent")] },
    Suite { name: "cloud", selectors: &[all("e2d-tests-cloud::netns")] },
    Suite { name: "etcd", selectors: &[all("e2d-tests-etcd::netns"), all("e2d-tests-etcd::model")] },
    Suite {
        name: "process",
        selectors: &[
            all("e2d::process"),
            all("e2d-aws::s3"),
            all("e2d-etcd::real"),
            all("e2d-tests-cli::netns"),
            all("e2d-tests-dns::netns"),
        ],
    },
    Suite {
        name: "unit",
        selectors: &[
            all("addons"),
            all("control-plane"),
            all("control-plane-aws"),
            all("control-plane-cli"),
            all("control-plane-dns"),
            all("control-plane-runtime"),
            all("control-plane-services"),
            all("control-plane-stack"),
            all("control-plane-undo"),
            all("e2d"),
            all("e2d-agent"),
            all("e2d-aws"),
            all("e2d-backup"),
            all("e2d-bench"),
            all("e2d-cli"),
            all("e2d-cloud"),
            all("e2d-commit"),
            all("e2d-core"),
            all("e2d-etcd"),
            all("e2d-fuzz"),
            all("e2d-gossip"),
            all("e2d-history"),
            all("e2d-netns"),
            all("e2d-pace"),
            all("e2d-pki"),
            all("e2d-runtime"),
            all("e2d-sim"),
            all("e2d-support"),
            all("e2d-terminal"),
            all("e2d-testkit"),
            all("e2d-tests-cli"),
            all("e2d-tests-cloud"),
            all("e2d-tests-stack"),
            all("e2d-versions"),
            all("xtask"),
        ],
    },
];

impl Selector {
    fn matches(&self, binary: &str, test: &str) -> bool {
        is_within(binary, self.binary) && (self.module.is_empty() || is_within(test, self.module))
    }

    /// Returns a nextest filter that agrees with [`Self::matches`].
    fn filter(&self) -> String {
        let Self { binary, module } = self;
        let binaries = format!("binary_id(/^{binary}(::|$)/)");
        if module.is_empty() { binaries } else { format!("({binaries} & test(/^{module}(::|$)/))") }
    }
}

/// Whether `path` is `parent`, or below it.
fn is_within(path: &str, parent: &str) -> bool {
    path.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

impl Suite {
    /// Returns the suites in the order in which they run: the general and quick ones first.
    pub(crate) fn all() -> impl Iterator<Item = &'static Self> {
        SUITES.iter().rev()
    }

    pub(crate) fn named(name: &str) -> Result<&'static Self> {
        Self::all().find(|suite| suite.name == name).with_context(|| format!("no suite is named {name}"))
    }

    fn of(binary: &str, test: &str) -> Option<&'static Self> {
        let suite = SUITES.iter().find(|suite| suite.selectors.iter().any(|selector| selector.matches(binary, test)));
        suite.filter(|_| !test.contains(BENCHMARKS))
    }

    pub(crate) fn is_in_gate(&self) -> bool {
        GATE.contains(&self.name)
    }

    /// Whether the suite runs only if it is named. These emulate a CPU, and `platforms` needs two release builds.
    pub(crate) fn is_on_request(&self) -> bool {
        [KERNEL, PLATFORMS].contains(&self.name)
    }

    pub(crate) fn has(&self, binary: &str, test: &str) -> bool {
        Self::of(binary, test).is_some_and(|suite| suite.name == self.name)
    }

    /// Returns the nextest filter for the suite's tests.
    pub(crate) fn filter(&self) -> String {
        let own: Vec<String> = self.selectors.iter().map(Selector::filter).collect();
        let earlier = SUITES.iter().take_while(|suite| suite.name != self.name).flat_map(|suite| suite.selectors);
        let overlapping = earlier.filter(|other| self.selectors.iter().any(|own| is_within(other.binary, own.binary)));

        let mut terms = vec![format!("({})", own.join(" + ")), format!("test(/{BENCHMARKS}/)")];
        terms.extend(overlapping.map(Selector::filter));
        terms.join(" - ")
    }
}

/// Fails unless each of the workspace's tests (binary ID and name) is in a suite or a benchmark, and each selector has a test.
pub(crate) fn check_coverage(tests: &[(&str, &str)]) -> Result<()> {
    let mut problems = Vec::new();
    for (binary, test) in
        tests.iter().filter(|(binary, test)| Suite::of(binary, test).is_none() && !test.contains(BENCHMARKS))
    {
        problems.push(format!("{binary} {test} is in no suite"));
    }

    // After a rename, a module's tests would silently move to a more general suite.
    for suite in &SUITES {
        for selector in suite.selectors {
            let has_test = tests.iter().any(|(binary, test)| selector.matches(binary, test) && suite.has(binary, test));
            if !has_test {
                problems.push(format!("suite {} has no test in {} {}", suite.name, selector.binary, selector.module));
            }
        }
    }

    ensure!(problems.is_empty(), "correct the suites in {}:\n{}", file!(), problems.join("\n"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn suite_of(binary: &str, test: &str) -> Option<&'static str> {
        Suite::of(binary, test).map(|suite| suite.name)
    }

    /// Returns one test for each selector.
    fn complete_listing() -> Vec<(&'static str, &'static str)> {
        let selectors = SUITES.iter().flat_map(|suite| suite.selectors);
        selectors.map(|selector| (selector.binary, selector.module)).collect()
    }

    #[test]
    fn a_test_is_in_the_most_specific_suite() {
        assert_eq!(suite_of(KUBE, "undo::volumes::a"), Some("undo"));
        assert_eq!(suite_of(KUBE, "undone::a"), Some("kube"));
        assert_eq!(suite_of("e2d::process", "a"), Some("process"));
        assert_eq!(suite_of("e2d::bin/e2d", "a"), Some("unit"));
        assert_eq!(suite_of("e2d-new", "a"), None);
        assert_eq!(suite_of(STACK, "lifecycle::slow::scale::benchmarks::a"), None);
    }

    #[test]
    fn a_filter_leaves_out_the_tests_of_more_specific_suites() {
        let stack = "binary_id(/^e2d-tests-stack::netns(::|$)/)";
        let filter = Suite::named("addons").unwrap().filter();

        assert!(filter.starts_with(&format!("(({stack} & test(/^lifecycle::slow::stock(::|$)/))) - ")), "{filter}");
        assert!(
            filter.ends_with(&format!("- ({stack} & test(/^lifecycle::slow::stock::flat_network(::|$)/))")),
            "{filter}"
        );
    }

    #[test]
    fn a_test_outside_every_suite_is_named() {
        let mut tests = complete_listing();
        check_coverage(&tests).unwrap();

        tests.push(("e2d-new", "parses"));
        let error = check_coverage(&tests).unwrap_err().to_string();
        assert!(error.ends_with("\ne2d-new parses is in no suite"), "{error}");
    }

    #[test]
    fn a_renamed_module_is_named() {
        let mut tests = complete_listing();
        tests.retain(|test| *test != (KUBE, "undo"));

        let error = check_coverage(&tests).unwrap_err().to_string();
        assert!(error.ends_with("\nsuite undo has no test in e2d-tests-kube::netns undo"), "{error}");
    }
}
