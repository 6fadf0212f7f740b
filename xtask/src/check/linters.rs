//! Runs shellcheck on shell scripts, gofmt on Go files and cfn-lint on CloudFormation templates.

use super::tree::{SourceFile, Tree};
use super::{Finding, run_tool};
use crate::parts::{self, Part};
use crate::program::read;
use crate::workspace::Workspace;
use anyhow::Result;
use camino::Utf8Path;
use std::process::Command;

/// Scripts that shellcheck skips.
const EXEMPT: [&str; 1] = ["deploy/systemd/test.sh"];

pub(super) fn shellcheck(workspace: &Workspace, tree: &Tree) -> Result<Vec<Finding>> {
    let shellcheck = parts::install(workspace, Part::Shellcheck)?.path;
    let scripts = tree.files.iter().filter(|file| is_script(file) && !EXEMPT.contains(&file.path.as_str()));
    run_tool(Command::new(shellcheck).args(scripts.map(|file| &file.path)).current_dir(&workspace.root))
}

pub(super) fn gofmt(workspace: &Workspace, tree: &Tree) -> Result<Vec<Finding>> {
    let paths = tree.files.iter().map(|file| &file.path).filter(|path| path.extension() == Some("go"));
    let unformatted = read(Command::new("gofmt").arg("-l").args(paths).current_dir(&workspace.root))?;
    Ok(unformatted.lines().map(|path| Finding::new(path, format!("is not formatted; run `gofmt -w {path}`"))).collect())
}

pub(super) fn cfn_lint(workspace: &Workspace, tree: &Tree) -> Result<Vec<Finding>> {
    let paths = tree.files.iter().map(|file| &file.path);
    let templates: Vec<_> =
        paths.filter(|path| path.starts_with("deploy/aws") && path.extension() == Some("yaml")).collect();
    if templates.is_empty() {
        return Ok(vec![Finding::new("deploy/aws", "contains no CloudFormation template")]);
    }
    // moto depends on cfn-lint, so its environment has a pinned version.
    let moto = parts::install(workspace, Part::Moto)?.path;
    let mut lint = Command::new(Utf8Path::new(&moto).with_file_name("cfn-lint"));
    run_tool(lint.args(templates).env("AWS_EC2_METADATA_DISABLED", "true").current_dir(&workspace.root))
}

fn is_script(file: &SourceFile) -> bool {
    let shebang = file.text.lines().next().and_then(|line| line.strip_prefix("#!")).unwrap_or_default();
    file.path.extension() == Some("sh") || shebang.split(['/', ' ']).any(|word| matches!(word, "sh" | "bash"))
}
