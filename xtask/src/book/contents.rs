//! Derives the book's table of contents from the manual's index.
//!
//! Each section of the index is a part, and each page that it links to is a chapter. A linked `README.md` is an index
//! too: the pages that it lists in its own directory become its subchapters.

use crate::markdown::{links, prose, resolve};
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};

pub(super) const INDEX: &str = "docs/README.md";

/// Returns the text of a file, by its path in the repository.
type Reader<'a> = &'a dyn Fn(&Utf8Path) -> Result<String>;

#[derive(Default)]
pub(super) struct Contents {
    /// The lines of mdBook's `SUMMARY.md`.
    pub(super) summary: Vec<String>,
    pub(super) pages: Vec<Utf8PathBuf>,
}

impl Contents {
    pub(super) fn read(read: Reader<'_>) -> Result<Self> {
        // mdBook copies the first page to the top of the site, where only the links of a top-level page work.
        let mut contents = Self::default();
        contents.add("README.md".into(), "", read)?;
        contents.add(INDEX.into(), "", read)?;

        for (_, line) in prose(&read(INDEX.into())?) {
            if let Some(part) = line.strip_prefix("## ") {
                contents.summary.push(format!("\n# {part}\n"));
            }

            for page in listed_pages(INDEX.into(), line) {
                contents.add(&page, "", read)?;
                if page.file_name() == Some("README.md") {
                    contents.add_subchapters(&page, read)?;
                }
            }
        }
        Ok(contents)
    }

    fn add_subchapters(&mut self, index: &Utf8Path, read: Reader<'_>) -> Result<()> {
        for (_, line) in prose(&read(index)?) {
            for page in listed_pages(index, line).filter(|page| page.parent() == index.parent()) {
                self.add(&page, "  ", read)?;
            }
        }
        Ok(())
    }

    fn add(&mut self, page: &Utf8Path, indent: &str, read: Reader<'_>) -> Result<()> {
        if self.pages.iter().any(|known| known == page) {
            return Ok(());
        }

        let text = read(page)?;
        let title = prose(&text).find_map(|(_, line)| line.strip_prefix("# "));
        let title = title.with_context(|| format!("{page} has no title; start it with a `# ` heading"))?;

        self.summary.push(format!("{indent}- [{title}]({page})"));
        self.pages.push(page.to_owned());
        Ok(())
    }
}

/// Lists the whole pages that a line links to. A link to a heading is only a cross-reference.
fn listed_pages(index: &Utf8Path, line: &str) -> impl Iterator<Item = Utf8PathBuf> {
    links(line).map(|link| resolve(index, link)).filter(|path| path.extension() == Some("md"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sections_become_parts_and_indexes_nest_their_pages() {
        let read = |path: &Utf8Path| {
            let body = match path.as_str() {
                INDEX => "## Run\n[a](a.md) [b](fix/b.md#now) [a](a.md)\n## Fix\n[all](fix/README.md) [c](../C.md)",
                "docs/fix/README.md" => "[b](b.md) [c](../../C.md)",
                _ => "",
            };
            Ok(format!("# {}\n{body}", path.file_stem().unwrap()))
        };

        let expected = [
            "- [README](README.md)",
            "- [README](docs/README.md)",
            "\n# Run\n",
            "- [a](docs/a.md)",
            "\n# Fix\n",
            "- [README](docs/fix/README.md)",
            "  - [b](docs/fix/b.md)",
            "- [C](C.md)",
        ];
        assert_eq!(Contents::read(&read).unwrap().summary, expected);
    }
}
