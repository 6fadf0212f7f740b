//! Runs `kubectl-e2d` with a stand-in for kubectl, which lists the given Pods and prints the arguments of an `exec`.

use anyhow::Result;
use e2d_testkit::repository_path;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

const KUBECTL: &str = r#"#!/bin/sh
case " $* " in
*" get pods "*) printf %s "$PODS" ;;
*) printf '[%s]' "$@"; exit 7 ;;
esac
"#;

struct Run {
    code: Option<i32>,
    output: String,
}

/// Each line of `pods` has a name, `undo` if the Pod has that container, and its readiness.
fn run(pods: &str, arguments: &[&str]) -> Result<Run> {
    let directory = tempfile::tempdir()?;
    let kubectl = directory.path().join("kubectl");
    fs_err::write(&kubectl, KUBECTL)?;
    fs_err::set_permissions(&kubectl, std::fs::Permissions::from_mode(0o755))?;

    let mut plugin = Command::new(repository_path("deploy/kubectl/kubectl-e2d"));
    plugin.env_clear().env("PATH", format!("{}:/usr/bin:/bin", directory.path().display())).env("PODS", pods);
    let result = plugin.args(arguments).output()?;

    Ok(Run { code: result.status.code(), output: String::from_utf8([result.stdout, result.stderr].concat())? })
}

#[test]
fn arguments_and_the_exit_code_pass_unchanged_to_a_ready_pod() -> Result<()> {
    let pods = "old,,True\ndown,undo,False\nready,undo,True\n";

    let run = run(pods, &["undo", "--since", "10m ago", "--context", "my prod", "-l", "$(id) *", ""])?;

    let kubectl = "[--context=my prod][--namespace][kube-system][exec][ready][--container][undo][--]";
    let flags = "[--plugin][--plugin-flag=--context][--plugin-flag=my prod]";
    assert_eq!(run.output, format!("{kubectl}[control-plane][undo]{flags}[--since][10m ago][-l][$(id) *][]"));
    assert_eq!(run.code, Some(7));
    Ok(())
}

#[test]
fn a_missing_agent_container_or_command_gets_its_remedy() -> Result<()> {
    let cases: [(&str, &[&str], i32, &str); 4] = [
        ("", &["history"], 78, "KUBECTL_E2D_NAMESPACE"),
        ("old,,True\n", &["history"], 78, "--set undo.enabled=true"),
        ("", &["browse"], 2, "kubectl e2d history"),
        ("", &["undo", "--context"], 2, "--context needs a value"),
    ];

    for (pods, arguments, code, remedy) in cases {
        let run = run(pods, arguments)?;

        assert_eq!(run.code, Some(code), "{arguments:?}");
        assert!(run.output.contains(remedy), "{}", run.output);
    }
    Ok(())
}
