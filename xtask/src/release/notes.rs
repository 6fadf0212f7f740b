//! Takes a release's notes from its section of the changelog.

use crate::markdown::{links, prose};
use anyhow::{Context, Result, ensure};

/// Returns the text below `## VERSION (YYYY-MM-DD)`, which must be the changelog's first section.
pub(super) fn for_tag(tag: &str, version: &str, changelog: &str) -> Result<String> {
    ensure!(
        tag.strip_prefix('v') == Some(version),
        "tag {tag} does not match version {version}; use the tag v{version}, or change the version in Cargo.toml"
    );

    let mut headings = prose(changelog).filter(|(_, line)| line.starts_with("## "));
    let (start, heading) = headings.next().context("CHANGELOG.md has no section")?;
    let date = heading.strip_prefix(&format!("## {version} (")).and_then(|rest| rest.strip_suffix(')'));
    ensure!(
        date.is_some_and(is_date),
        "CHANGELOG.md starts with `{heading}`; change that to `## {version} (YYYY-MM-DD)` with the release date"
    );

    let end = headings.next().map_or(usize::MAX, |(number, _)| number - 1);
    let notes = changelog.lines().take(end).skip(start).collect::<Vec<_>>().join("\n");
    ensure!(!notes.trim().is_empty(), "`{heading}` in CHANGELOG.md is empty; describe the release there");
    Ok(notes.trim().to_owned())
}

fn is_date(text: &str) -> bool {
    let numbers: Vec<Option<u16>> = text.split('-').map(|number| number.parse().ok()).collect();
    text.len() == "YYYY-MM-DD".len() && matches!(numbers[..], [Some(2000..=9999), Some(1..=12), Some(1..=31)])
}

/// Points the relative links at the files below `source_url`, and appends the names of the images.
pub(super) fn for_release_page(notes: &str, source_url: &str, images: &[String]) -> String {
    let mut text = notes.to_owned();
    for link in prose(notes).flat_map(|(_, line)| links(line)) {
        let file = if link.starts_with('#') { "CHANGELOG.md" } else { "" };
        text = text.replace(&format!("]({link})"), &format!("]({source_url}/{file}{link})"));
    }

    let images: Vec<String> = images.iter().map(|image| format!("* `{image}`\n")).collect();
    format!("{text}\n\n### Images\n\n{}", images.concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHANGELOG: &str =
        "# Changelog\n\n## 1.2.0 (2027-01-31)\n\nNew.\n### Fixes\nOne.\n## 1.1.0 (2026-12-01)\nOld.";

    #[test]
    fn the_notes_are_the_first_section() {
        assert_eq!(for_tag("v1.2.0", "1.2.0", CHANGELOG).unwrap(), "New.\n### Fixes\nOne.");
    }

    #[test]
    fn tag_version_and_changelog_must_agree() {
        for (tag, version) in [("1.2.0", "1.2.0"), ("v1.2.1", "1.2.0"), ("v1.2.1", "1.2.1"), ("v1.1.0", "1.1.0")] {
            assert!(for_tag(tag, version, CHANGELOG).is_err(), "{tag} {version}");
        }
    }

    #[test]
    fn an_undated_or_empty_section_is_refused() {
        for rest in ["\nNew.", " (unreleased)\nNew.", " (2027-31-01)\nNew.", " (2027-01-31)\n\n## 1.1.0\nOld."] {
            assert!(for_tag("v1.2.0", "1.2.0", &format!("## 1.2.0{rest}")).is_err(), "{rest}");
        }
    }

    #[test]
    fn the_release_page_has_absolute_links_and_the_images() {
        assert_eq!(
            for_release_page("[a](a.md#x) [a](a.md#x) [b](#b) [c](https://etcd.io)", "URL", &["e2d:1".into()]),
            "[a](URL/a.md#x) [a](URL/a.md#x) [b](URL/CHANGELOG.md#b) [c](https://etcd.io)\n\n### Images\n\n* `e2d:1`\n"
        );
    }
}
