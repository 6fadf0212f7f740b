//! Which results count after which change, in a small repository with the real one's paths.

use super::record::{Record, Verdict};
use super::report::{ensure_all_count, table};
use super::sources::Sources;
use super::table::Suite;
use crate::program::{self, git};
use crate::workspace::Workspace;
use camino::Utf8Path;
use tempfile::TempDir;

const AWS: &str = "serving access scale rotation services addons verify recovery kernel";
const OUTSIDE_THE_GATE: &str = "kube serving access scale rotation services addons verify recovery kernel platforms";

const MESSAGE: &str = "e2d/runtime/src/codes.toml";
const TEMPLATE: &str = "control-plane/stack/src/template.rs";
const TUTORIAL: &str = "docs/tutorials/kubernetes.md";
const TUTORIAL_TEST: &str = "tests/stack/tests/netns/lifecycle/slow/serving/tutorial.rs";
const PAGE: &str = "# Guide\nFirst:\n```sh\ne2d status\n```\n";

const MANIFEST: &str = "[workspace.package]\nversion = \"1.0.0\"\n";
const LOCK_FILE: &str = "[[package]]\nname = \"e2d\"\nversion = \"1.0.0\"\n\n\
    [[package]]\nname = \"tokio\"\nversion = \"1.0.0\"\nsource = \"registry\"\n";

struct Repository {
    workspace: Workspace,
    _directory: TempDir,
}

impl Repository {
    /// Returns a repository in which every suite has passed.
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(directory.path()).unwrap().to_owned();
        let (cache, target) = (root.join(".git/cache"), root.join("target"));
        let workspace = Workspace { root, target, cache, packages: Vec::new(), variables: Vec::new() };

        let repository = Self { workspace, _directory: directory };
        program::read(&mut git(repository.root(), &["init"])).unwrap();

        repository.write("Cargo.toml", MANIFEST);
        repository.write("Cargo.lock", LOCK_FILE);
        repository.write(TUTORIAL, PAGE);
        repository.write(TUTORIAL_TEST, &format!("include_str!(\"../../{TUTORIAL}\")"));
        repository.commit();

        repository.record(Suite::all(), &[]);
        repository
    }

    fn root(&self) -> &Utf8Path {
        &self.workspace.root
    }

    fn sources(&self) -> Sources {
        Sources::of_working_tree(&self.workspace).unwrap()
    }

    fn write(&self, path: &str, text: &str) {
        fs_err::create_dir_all(self.root().join(path).with_file_name("")).unwrap();
        fs_err::write(self.root().join(path), text).unwrap();
    }

    fn commit(&self) {
        let identity = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgSign=false"];
        for arguments in [["add", "--all"], ["commit", "--message=change"]] {
            program::read(git(self.root(), &identity).args(arguments)).unwrap();
        }
    }

    fn record(&self, suites: impl IntoIterator<Item = &'static Suite>, failures: &[&str]) {
        let sources = self.sources();

        for suite in suites {
            let earlier = Record::read(&sources, suite).unwrap();
            let mut record = Record::begin(suite, &sources, 2, earlier).unwrap();
            record.failures.extend(failures.iter().map(ToString::to_string));
            record.passed = 2 - failures.len() as u64;
            record.write(self.root(), suite).unwrap();
        }
    }

    /// Returns the names of the suites that have this verdict.
    fn with_verdict(&self, verdict: Verdict) -> String {
        let sources = self.sources();
        let verdict_of = |suite| Verdict::of(Record::read(&sources, suite).unwrap().as_ref(), suite, &sources);

        let suites = Suite::all().filter(|suite| verdict_of(suite).unwrap() == verdict);
        suites.map(|suite| suite.name).collect::<Vec<_>>().join(" ")
    }
}

fn gate() -> impl Iterator<Item = &'static Suite> {
    Suite::all().filter(|suite| suite.is_in_gate())
}

#[test]
fn a_reworded_message_of_e2d_keeps_the_aws_suites_and_a_changed_template_voids_them() {
    for path in [MESSAGE, TEMPLATE] {
        assert!(Workspace::find().unwrap().root.join(path).exists(), "{path} has moved");
    }
    let repository = Repository::new();

    repository.write(MESSAGE, "other words");
    assert_eq!(repository.with_verdict(Verdict::Carried), AWS);

    repository.write(TEMPLATE, "another resource");
    assert_eq!(repository.with_verdict(Verdict::Carried), "");
}

#[test]
fn a_change_carries_only_the_suites_that_do_not_cover_it() {
    let cases = [
        ("unlisted.txt", "", ""),
        ("tests/api/src/lib.rs", "pub mod release_abc;", ""),
        ("tests/simulator.rs", "", ""),
        ("Cargo.lock", &LOCK_FILE.replace("1.0.0\"\nsource", "1.1.0\"\nsource"), ""),
        ("tests/sim/src/lib.rs", "", OUTSIDE_THE_GATE),
        ("tests/cloud/src/lib.rs", "", "kube platforms"),
        ("tests/stack/tests/netns/lifecycle/slow/stock/recovery.rs", "", &OUTSIDE_THE_GATE.replace("recovery ", "")),
        (TUTORIAL, &PAGE.replace("status", "doctor"), "kube scale addons verify recovery kernel platforms"),
    ];

    for (path, text, carried) in cases {
        let repository = Repository::new();
        repository.write(path, text);

        assert_eq!(repository.with_verdict(Verdict::Carried), carried, "{path}");
        assert_eq!(repository.with_verdict(Verdict::Passed), "", "{path}");
    }
}

#[test]
fn a_new_version_keeps_the_aws_suites() {
    let repository = Repository::new();

    repository.write("Cargo.toml", &MANIFEST.replace("1.0.0", "2.0.0"));
    repository.write("Cargo.lock", &LOCK_FILE.replacen("1.0.0", "2.0.0", 1));

    assert_eq!(repository.with_verdict(Verdict::Carried), AWS);
}

#[test]
fn prose_and_recorded_results_void_nothing() {
    let repository = Repository::new();

    repository.write(TUTORIAL, &PAGE.replace("First:", "To begin,\nrun this:"));
    repository.write("docs/not-executed.md", PAGE);
    repository.write("docs/reference/benchmarks/T1.json", "{}");

    ensure_all_count(&repository.workspace).unwrap();
}

#[test]
fn a_failure_stays_until_a_pass_replaces_it() {
    let repository = Repository::new();
    repository.record(Suite::named("scale"), &["a"]);

    for path in [MESSAGE, TEMPLATE] {
        repository.write(path, "changed");
        assert_eq!(repository.with_verdict(Verdict::Failed), "scale", "{path}");
    }

    repository.record(Suite::named("scale"), &[]);
    assert_eq!(repository.with_verdict(Verdict::Passed), "scale");
}

#[test]
fn a_failure_that_only_the_log_has_still_counts() {
    let repository = Repository::new();
    let sources = repository.sources();

    let log = sources.log(Suite::named("scale").unwrap());
    repository.write(log.as_str(), &format!("{} 9 FAIL [ 9.0s] (1/2) a bad\n", sources.build));

    assert_eq!(repository.with_verdict(Verdict::Failed), "scale");
}

#[test]
fn a_release_names_what_it_carries_and_what_has_to_run() {
    let repository = Repository::new();
    let first = repository.sources().commit;
    repository.write("tests/kube/tests/netns/main.rs", "");
    assert!(ensure_all_count(&repository.workspace).unwrap_err().to_string().contains("git status"));

    repository.commit();
    let second = repository.sources();
    repository.record(gate(), &["flaky"]);
    repository.record(gate(), &[]);
    repository.record(Suite::named("verify"), &["bad"]);

    let shown = ["unit", "kube", "scale", "verify"].into_iter().map(|name| Suite::named(name).unwrap());
    let expected = [
        format!("build {}, commit {}", second.build, second.commit),
        "SUITE      RESULT      PASSED MINUTES  COMMIT".into(),
        format!("unit       passed         2/2     0.0  {}", second.commit),
        format!("kube       stale          2/2     0.0  {first}"),
        format!("scale      carried        2/2     0.0  {first}"),
        format!("verify     failed         1/2     0.0  {}", second.commit),
        "unit: failed in an earlier run: flaky".into(),
        "kube: changed since its pass: tests/kube/tests/netns/main.rs".into(),
        "verify: failed: bad".into(),
    ];
    assert_eq!(table(&second, shown).unwrap(), expected.join("\n"));

    let error = ensure_all_count(&repository.workspace).unwrap_err().to_string();
    assert!(error.ends_with("run `cargo xtask test --suite kube,verify`"), "{error}");
}
