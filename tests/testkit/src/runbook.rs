//! Extracts shell commands from a Markdown page.

/// Returns the content of each fenced `sh` code block in a runbook.
#[must_use]
pub fn blocks(runbook: &'static str) -> Vec<&'static str> {
    let opened = runbook.split("\n```sh\n").skip(1);
    opened.filter_map(|block| Some(block.split_once("```")?.0)).collect()
}
