//! Finds the inline links of Markdown files, line by line.

use camino::{Utf8Component, Utf8Path, Utf8PathBuf};

/// Lists the numbered lines outside code blocks.
pub(crate) fn prose(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut is_code = false;
    (1..).zip(text.lines()).filter(move |(_, line)| {
        is_code ^= line.trim_start().starts_with("```");
        !is_code
    })
}

/// Lists the targets of the relative links in a line.
pub(crate) fn links(line: &str) -> impl Iterator<Item = &str> {
    let targets = line.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    targets.filter(|target| !target.contains(':'))
}

/// Returns the path that a link in the file `from` leads to.
pub(crate) fn resolve(from: &Utf8Path, relative: &str) -> Utf8PathBuf {
    let mut path = from.parent().map_or_default(Utf8Path::to_owned);
    for component in Utf8Path::new(relative).components() {
        match component {
            Utf8Component::ParentDir if path.pop() => {}
            Utf8Component::CurDir => {}
            other => path.push(other),
        }
    }
    path
}
