//! Reads the size-limited, flat TOML configuration file. This module checks syntax and key names; `resolve` validates
//! the values.

use super::error::{ConfigError, Origin};
use super::key::{Decl, Sources};
use super::keys;
use e2d_terminal::{spelling, stray};
use std::io::Read as _;
use std::ops::Range;
use std::path::{Path, PathBuf};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The size limit of the configuration file. A file with every key and a page of comments is about 10 kB.
pub const MAX_SIZE_BYTES: u64 = 1 << 20;

/// The maximum number of unknown keys to report. A file with more probably belongs to another application.
const MAX_UNKNOWN_KEYS: usize = 20;

/// The path and content of a configuration file.
#[derive(Clone)]
pub struct ConfigFile {
    path: PathBuf,
    text: String,
}

/// One key's setting in the file.
pub(super) struct Entry {
    pub(super) key: &'static Decl,
    pub(super) origin: Origin,
    /// The values as text. If the TOML type is wrong, the value as it is displayed and the reason.
    pub(super) values: Result<Vec<String>, (String, &'static str)>,
}

impl ConfigFile {
    /// Wraps content that is already in memory.
    #[must_use]
    pub fn new(path: impl Into<PathBuf>, text: impl Into<String>) -> Self {
        Self { path: path.into(), text: text.into() }
    }

    /// Reads a UTF-8 file of at most `MAX_SIZE_BYTES`.
    pub fn read(path: &Path) -> Result<Self, ConfigError> {
        let unreadable = |source| ConfigError::FileUnreadable { path: path.to_owned(), source };
        let mut bytes = Vec::new();
        let file = fs_err::File::open(path).map_err(unreadable)?;
        file.take(MAX_SIZE_BYTES + 1).read_to_end(&mut bytes).map_err(unreadable)?;
        if bytes.len() as u64 > MAX_SIZE_BYTES {
            return Err(ConfigError::FileTooLarge { path: path.to_owned(), limit_bytes: MAX_SIZE_BYTES });
        }
        match String::from_utf8(bytes) {
            Ok(text) => Ok(Self::new(path, text)),
            Err(error) => {
                let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
                let origin = Origin::File(path.to_owned(), last_line(valid));
                Err(ConfigError::FileMalformed { origin, reason: "not UTF-8".into() })
            }
        }
    }

    /// Parses the file. Returns the entries of known keys, and an error for each unknown key.
    pub(super) fn entries(&self) -> Result<(Vec<Entry>, Vec<ConfigError>), ConfigError> {
        let table = DeTable::parse(&self.text).map_err(|error| ConfigError::FileMalformed {
            origin: self.origin(error.span().unwrap_or_default()),
            reason: self.explain(&error),
        })?;
        let mut lines: Vec<_> = table.get_ref().iter().collect();
        lines.sort_by_key(|(name, _)| name.span().start);
        let (mut entries, mut problems) = (Vec::new(), Vec::new());
        for (name, value) in lines {
            let text = name.get_ref().as_ref();
            // Lazy, because finding the line number is linear in the file size.
            let origin = || self.origin(name.span());
            match keys::known().find(|key| key.name == text && key.places == Sources::All) {
                Some(key) => entries.push(Entry { key, origin: origin(), values: values(key, value) }),
                None if problems.len() >= MAX_UNKNOWN_KEYS => {}
                None => problems.push(ConfigError::UnknownKey {
                    name: format!("{:?}", text.chars().take(80).collect::<String>()),
                    origin: origin(),
                    hint: unknown_hint(text),
                }),
            }
        }
        Ok((entries, problems))
    }

    /// Describes a syntax error. The parser's own message names the type that it guessed for unquoted text.
    fn explain(&self, error: &toml::de::Error) -> String {
        let before = self.text.as_bytes().get(..error.span().unwrap_or_default().start).unwrap_or_default();
        let line = self.text.split('\n').nth(last_line(before) - 1).unwrap_or_default().trim();
        if let Some(problem) = stray::in_source_line(line) {
            return format!("the line {problem}");
        }
        let message = error.message();
        match line.split_once('=').map(|(_, value)| value.trim_start()) {
            _ if message.starts_with("duplicate key") => "this key is set twice".into(),
            _ if message.starts_with("carriage return") => "lines must end with LF or CRLF, not CR".into(),
            Some(_) if line.starts_with("E2D_") => {
                "this is an environment file, but --config takes TOML, such as snapshot-url = \"s3://BUCKET/\"".into()
            }
            _ if is_yaml(line) => {
                "this is YAML, as in etcd's own configuration file, but --config takes TOML with e2d's keys, such as \
                 snapshot-url = \"s3://BUCKET/\"; for `e2d run`, etcd-arg passes other flags to etcd, and `e2d agent` \
                 needs only etcd's endpoints and certificates"
                    .into()
            }
            None if message.starts_with("key with no value") => "expected KEY = VALUE".into(),
            Some(value) if !value.starts_with(['"', '\'', '[', '{']) => {
                "put the value in double quotes, unless it is true, false or a number without leading zeros".into()
            }
            _ => message.trim_end_matches(", expected nothing").trim_end_matches(", expected literal string").into(),
        }
    }

    fn origin(&self, span: Range<usize>) -> Origin {
        let before = self.text.as_bytes().get(..span.start).unwrap_or_default();
        Origin::File(self.path.clone(), last_line(before))
    }
}

/// Returns whether a line begins like `KEY: VALUE` or a YAML document.
fn is_yaml(line: &str) -> bool {
    let first_word = line.split_whitespace().next().unwrap_or_default();
    line == "---" || (first_word.ends_with(':') && !first_word.contains('='))
}

/// Returns the 1-based number of the last line of `text`.
fn last_line(text: &[u8]) -> usize {
    text.split(|byte| *byte == b'\n').count()
}

fn values(key: &Decl, value: &Spanned<DeValue<'_>>) -> Result<Vec<String>, (String, &'static str)> {
    match value.get_ref() {
        DeValue::Array(items) if key.is_list() => items.iter().map(scalar).collect(),
        _ => scalar(value).map(|text| vec![text]),
    }
}

fn scalar(value: &Spanned<DeValue<'_>>) -> Result<String, (String, &'static str)> {
    let wrong = |shown: &str, reason| Err((shown.to_owned(), reason));
    match value.get_ref() {
        DeValue::String(text) => Ok(text.as_ref().to_owned()),
        DeValue::Integer(number) => Ok(number.to_string()),
        DeValue::Boolean(truth) => Ok(truth.to_string()),
        DeValue::Float(number) => wrong(number.as_str(), "unexpected float, use a quoted string"),
        DeValue::Datetime(time) if time.offset.is_some() => Ok(time.to_string()),
        DeValue::Datetime(time) => wrong(&time.to_string(), "unexpected date"),
        DeValue::Array(_) => wrong("[...]", "expected a single value, found an array"),
        DeValue::Table(_) => wrong("{...}", "expected a single value, found a table"),
    }
}

fn unknown_hint(text: &str) -> String {
    if let Some(key) = keys::all().find(|key| key.old_names.contains(&text)) {
        return format!("rename it to {}", key.name);
    }
    if let Some(key) = keys::all().find(|key| key.places == Sources::All && key.variables().any(|name| name == text)) {
        return format!("that is an environment variable; in this file, the key is {}", key.name);
    }
    if let Some(key) = keys::all().find(|key| key.name == text) {
        return format!("{} cannot be set in the file; pass --{}", key.name, key.name);
    }
    let candidates = keys::known().filter(|key| key.places == Sources::All).map(|key| key.name);
    match spelling::nearest(text, candidates) {
        Some(near) => format!("did you mean {near}?"),
        None => "use the flag names from `e2d run --help`, without the leading `--` and without sections".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entries(text: &str) -> (Vec<Entry>, Vec<ConfigError>) {
        ConfigFile::new("e2d.toml", text).entries().unwrap()
    }

    #[test]
    fn entries_keep_their_line_number() {
        let (found, problems) = entries("# comment\nhost = \"10.0.0.1\"\n\ninsecure = true\netcd-election-ms = 5\n");
        assert!(problems.is_empty());
        let settings: Vec<_> =
            found.iter().map(|e| (e.key.name, e.origin.to_string(), e.values.clone().unwrap())).collect();
        assert_eq!(
            settings,
            [
                ("host", "file e2d.toml:2".to_owned(), vec!["10.0.0.1".to_owned()]),
                ("insecure", "file e2d.toml:4".to_owned(), vec!["true".to_owned()]),
                ("etcd-election-ms", "file e2d.toml:5".to_owned(), vec!["5".to_owned()]),
            ]
        );
    }

    #[test]
    fn arrays_are_accepted_only_for_list_keys() {
        let (found, _) = entries("bootstrap-addrs = [\"a\", \"b\"]\nhost = [\"a\"]\n[name]\nx = 1\n");
        assert_eq!(found[0].values.clone().unwrap(), ["a", "b"]);
        assert!(found[1].values.is_err() && found[2].values.is_err());
    }

    #[test]
    fn an_unknown_key_is_an_error_with_its_line() {
        let (_, problems) =
            entries("host = \"::1\"\nsnapshot_url = \"none\"\nverbose = true\nsnapshot-backup-url = \"none\"\n");
        let messages: Vec<_> = problems.iter().map(|problem| format!("{problem}; {}", problem.hint())).collect();
        assert_eq!(
            messages,
            [
                "unknown key \"snapshot_url\" (file e2d.toml:2); did you mean snapshot-url?",
                "unknown key \"verbose\" (file e2d.toml:3); verbose cannot be set in the file; pass --verbose",
                "unknown key \"snapshot-backup-url\" (file e2d.toml:4); rename it to snapshot-url",
            ]
        );
    }

    #[test]
    fn unknown_key_errors_are_capped() {
        let lines: Vec<_> = (0..20_000).map(|number| format!("k{number} = 1\n")).collect();
        assert_eq!(entries(&lines.concat()).1.len(), MAX_UNKNOWN_KEYS);
    }

    #[test]
    fn syntax_error_gives_the_line_number_but_not_its_content() {
        let problem =
            ConfigFile::new("e2d.toml", "host = \"::1\"\naws-secret-key = hunter2\n").entries().err().unwrap();
        let text = format!("{problem} {problem:?}");
        assert!(text.starts_with("file e2d.toml:2 is not valid TOML: ") && !text.contains("hunter2"), "{text}");
        let twice = ConfigFile::new("e2d.toml", "host = \"::1\"\nhost = \"::2\"\n").entries().err().unwrap();
        assert!(twice.to_string().starts_with("file e2d.toml:2 is not valid TOML: "), "{twice}");
    }

    #[test]
    fn read_rejects_missing_non_utf8_and_oversized_files() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("e2d.toml");
        assert!(matches!(ConfigFile::read(&path), Err(ConfigError::FileUnreadable { .. })));
        fs_err::write(&path, b"host = \"::1\"\nname = \"\xff\"").unwrap();
        assert!(matches!(ConfigFile::read(&path), Err(ConfigError::FileMalformed { origin: Origin::File(_, 2), .. })));
        fs_err::write(&path, vec![b'#'; MAX_SIZE_BYTES as usize]).unwrap();
        assert!(ConfigFile::read(&path).is_ok());
        fs_err::write(&path, vec![b'#'; MAX_SIZE_BYTES as usize + 1]).unwrap();
        assert!(matches!(ConfigFile::read(&path), Err(ConfigError::FileTooLarge { .. })));
    }
}
