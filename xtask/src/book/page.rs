//! Adapts a page's links to the book, which has the manual but not the source code.

use super::contents::INDEX;
use crate::markdown::{links, prose, resolve};
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};

#[derive(Debug)]
pub(super) struct Page {
    pub(super) text: String,
    /// The images and examples in `docs` that the page links to.
    pub(super) attachments: Vec<Utf8PathBuf>,
}

/// Converts the page at `path`, for a book that consists of `pages`.
pub(super) fn convert(path: &Utf8Path, text: &str, pages: &[Utf8PathBuf], source_url: Option<&str>) -> Result<Page> {
    let mut output: Vec<String> = text.lines().map(str::to_owned).collect();
    let mut attachments = Vec::new();

    for (number, line) in prose(text) {
        for link in links(line) {
            let (relative, anchor) = link.split_at(link.find('#').unwrap_or(link.len()));
            let target = resolve(path, relative);
            if relative.is_empty() || pages.contains(&target) {
                continue;
            }

            let is_in_manual = target.starts_with("docs");
            match target.extension() {
                Some("md") if is_in_manual => bail!("{path}:{number}: {target} is not in the book; list it in {INDEX}"),
                Some(_) if is_in_manual => attachments.push(target),
                _ => {
                    let url = source_url.map(|base| format!("{}/{target}{anchor}", base.trim_end_matches('/')));
                    let converted = &mut output[number - 1];
                    *converted = redirect(converted, link, url.as_deref())
                        .with_context(|| format!("{path}:{number}: write the link to {link} on one line"))?;
                }
            }
        }
    }
    Ok(Page { text: output.join("\n"), attachments })
}

/// Points the first `link` in `text` at `url`, or leaves only its label.
fn redirect(text: &str, link: &str, url: Option<&str>) -> Option<String> {
    let (start, after) = text.split_once(&format!("]({link})"))?;
    let (before, label) = start.rsplit_once('[')?;

    Some(match url {
        Some(url) => format!("{before}[{label}]({url}){after}"),
        None => format!("{before}{label}{after}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(text: &str, source_url: Option<&str>) -> Result<Page> {
        convert("docs/a.md".into(), text, &["docs/b.md".into()], source_url)
    }

    #[test]
    fn source_files_link_to_the_repository_or_become_text() {
        let text = "[b](b.md), [`x`](../src/x.rs#L1).";

        assert_eq!(page(text, None).unwrap().text, "[b](b.md), `x`.");
        assert_eq!(
            page(text, Some("https://example.invalid/")).unwrap().text,
            "[b](b.md), [`x`](https://example.invalid/src/x.rs#L1)."
        );
    }

    #[test]
    fn other_links_and_code_blocks_are_unchanged() {
        let text = "[a](#top) [b](b.md#top) ![c](images/c.png) [d](https://etcd.io)\n```\n[x](../x.rs)\n```";
        let page = page(text, None).unwrap();

        assert_eq!(page.text, text);
        assert_eq!(page.attachments, ["docs/images/c.png"]);
    }

    #[test]
    fn a_page_that_the_index_lacks_is_reported() {
        let error = page("\n[c](c.md)", None).unwrap_err().to_string();
        assert!(error.starts_with("docs/a.md:2: docs/c.md"), "{error}");
    }
}
