//! Generated reference pages, man pages and the sample configuration.

use crate::{commands, keys, scratch, strings};
use e2d_testkit::repository_path;
use e2d_tests_cli::Run;
use std::fs;

fn reference(name: &str) -> String {
    let path = repository_path("docs/reference").join(name);
    fs::read_to_string(path).unwrap_or_default()
}

#[test]
fn checked_in_reference_is_up_to_date() {
    for (command, name) in [("reference", "configuration.md"), ("config", "e2d.toml"), ("cli", "e2d.md")] {
        let output = crate::e2d(&["generate", command]);
        assert_eq!((output.code, output.stderr.as_str()), (0, ""));
        let update = format!("out of date: cargo run -p e2d -- generate {command} > docs/reference/{name}");
        assert!(output.stdout == reference(name), "{update}");
    }
}

#[test]
fn config_reference_covers_every_key_flag_and_variable() {
    let page = reference("configuration.md");
    for key in keys() {
        let name = key["name"].as_str().unwrap();
        assert!(page.contains(&format!("\n### {name}\n")), "{name}");
        assert!(strings(&key["flags"]).iter().all(|flag| page.contains(&format!("`--{flag}"))), "{name}");
        assert!(strings(&key["variables"]).iter().all(|variable| page.contains(&format!("`{variable}`"))), "{name}");
    }
}

#[test]
fn command_reference_covers_every_command_and_links_to_run_flags() {
    let page = crate::e2d(&["generate", "cli"]).stdout;
    for command in commands(scratch().path()) {
        assert!(page.contains(&format!("## e2d {}\n", command.join(" "))), "{command:?}");
    }
    assert!(page.contains("(configuration.md)") && !page.contains("--etcd-quota-bytes"));
}

/// The only error is the invalid flag that the test adds to keep the daemon from starting.
#[test]
fn generated_config_file_is_valid() {
    let dir = scratch();
    let file = crate::e2d(&["generate", "config"]).stdout;
    fs::write(dir.path().join("e2d.toml"), file).unwrap();
    let output = Run::new(dir.path(), ["run", "--config", "e2d.toml", "--etcd-arg", "stop"]).output();
    assert_eq!(output.stderr.lines().filter(|line| line.starts_with("error: ")).count(), 1, "{output:#?}");
}

#[test]
fn man_pages_cover_every_command_and_flag() {
    let dir = scratch();
    let verbs = commands(dir.path());
    assert!(
        verbs.contains(&vec!["step-down".to_owned()])
            && verbs.contains(&vec!["snapshot".to_owned(), "list".to_owned()])
    );
    assert!(verbs.iter().any(|command| command == &["generate", "iam-policy"]));
    let page = fs::read_to_string(dir.path().join("man/e2d-run.1")).unwrap().replace('\\', "");
    for key in keys().iter().filter(|key| key["name"] != "verbose") {
        assert!(page.contains(&format!("--{}", key["name"].as_str().unwrap())), "{key}");
    }
}
