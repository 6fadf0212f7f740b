//! Finds text that became part of a value by mistake.
//!
//! A shell removes comments and quotes and expands variables. systemd's `EnvironmentFile` keeps a trailing comment,
//! `docker --env-file` also keeps quotes, and neither expands anything.

use std::fmt;

const QUOTES: [char; 7] = ['"', '\'', '`', '\u{2018}', '\u{2019}', '\u{201c}', '\u{201d}'];

/// A part of a value that is probably unintended. It displays as a predicate, such as "contains a comment".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stray {
    /// `value # comment`.
    Comment,
    /// A quotation mark at either end.
    Quotes,
    /// Whitespace at either end, or before a final slash.
    Whitespace,
    /// A control character, a zero-width character or a non-breaking space.
    Invisible(char),
    /// `$NAME`, `${NAME}`, `$(command)` or a leading `~/`.
    Unexpanded,
}

/// Checks a single-line value, such as a name, path or URL.
#[must_use]
pub fn find(value: &str) -> Option<Stray> {
    let follows = |first: fn(char) -> bool, second: fn(char) -> bool| {
        value.chars().zip(value.chars().skip(1)).any(|(left, right)| first(left) && second(right))
    };
    let is_invisible = |c: &char| {
        c.is_control()
            || (c.is_whitespace() && *c != ' ')
            || matches!(c, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}')
    };
    let has_variable = follows(|c| c == '$', |c| c.is_ascii_uppercase() || c == '{' || c == '(');
    if value.starts_with('#') || follows(char::is_whitespace, |c| c == '#') {
        Some(Stray::Comment)
    } else if value.starts_with(QUOTES) || value.ends_with(QUOTES) {
        Some(Stray::Quotes)
    } else if value.starts_with(char::is_whitespace) || value.trim_end_matches('/').ends_with(char::is_whitespace) {
        Some(Stray::Whitespace)
    } else if let Some(character) = value.chars().find(is_invisible) {
        Some(Stray::Invisible(character))
    } else {
        (has_variable || value.starts_with("~/") || value.contains("://~/")).then_some(Stray::Unexpanded)
    }
}

/// Checks a line that a parser rejected for artifacts of pasting from a web page or document.
#[must_use]
pub fn in_source_line(line: &str) -> Option<&'static str> {
    if line.starts_with("```") {
        Some("is a Markdown code fence; remove it")
    } else if line.contains(|c: char| c.is_whitespace() && !c.is_ascii() && !c.is_control()) {
        Some("has a non-breaking space; retype it")
    } else {
        line.contains(&QUOTES[3..]).then_some("has typographic quotes; use plain ones")
    }
}

impl Stray {
    /// Returns how to correct the value.
    #[must_use]
    pub fn fix(self) -> &'static str {
        match self {
            Self::Comment => "move the comment to a line of its own",
            Self::Quotes => "remove the extra quotes",
            Self::Whitespace => "remove the whitespace",
            Self::Invisible(_) => "retype the value",
            Self::Unexpanded => "write out the full value",
        }
    }
}

impl fmt::Display for Stray {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Comment => f.write_str("contains a comment"),
            Self::Quotes => f.write_str("starts or ends with a quotation mark"),
            Self::Whitespace => f.write_str("starts or ends with whitespace"),
            Self::Invisible(character) => write!(f, "contains the invisible character U+{:04X}", u32::from(*character)),
            Self::Unexpanded => f.write_str("contains an unexpanded variable or `~`"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_stray_text_is_detected() {
        for (stray, values) in [
            (Some(Stray::Comment), &["s3://b/prod/ # backups", "1h\t#hourly", "#"][..]),
            (Some(Stray::Quotes), &["\"/var/lib/etcd\"", "root'", "\u{201c}root\u{201d}"]),
            (Some(Stray::Whitespace), &["s3://b/prod/ ", "s3://b/prod /", " root", "root\r", "root\u{a0}"]),
            (Some(Stray::Invisible('\u{200b}')), &["pr\u{200b}od"]),
            (Some(Stray::Unexpanded), &["s3://b/${CLUSTER}/", "$HOME/data", "$(hostname)", "~/data", "file://~/b/"]),
            (None, &["", "/mnt/my disk/etcd", "/srv/it's/c#", "//host/share$/a~", "tags:Name=caf\u{e9}"]),
        ] {
            for value in values {
                assert_eq!(find(value), stray, "{value:?}");
            }
        }
    }
}
