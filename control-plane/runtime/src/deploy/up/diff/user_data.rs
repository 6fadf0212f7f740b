//! Decodes user data into named settings. It reverses `control_plane_stack::user_data`, also of earlier releases.
//!
//! Lines that it does not know are compared as one script.

use super::content::{Content, flatten};
use super::template::items;
use serde_json::Value;
use std::collections::BTreeMap;

/// The names of the ANSI colors 30 to 37.
const COLORS: [&str; 8] = ["black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"];
/// Repeats `--node-group`, and is not among the `labels` of the cluster file.
const GROUP_LABEL: &str = "--label=node.kubernetes.io/node-group=";
/// A component setting whose name ends in one of these words is not printed.
const SECRET_WORDS: [&str; 7] = ["authorization", "credentials", "key", "passphrase", "password", "secret", "token"];

/// Returns the settings in a script, and in the `scripts` (by URL) that its component list refers to.
pub(super) fn decode(script: &str, scripts: &BTreeMap<String, String>) -> Vec<(String, Content)> {
    let mut decoder = Decoder { settings: Vec::new(), code: Vec::new(), scripts: scripts.iter().collect() };
    decoder.script(script);
    decoder.settings.push(("first-boot script".into(), Content::File(decoder.code.join("\n"))));
    decoder.settings
}

struct Decoder<'a> {
    settings: Vec<(String, Content)>,
    code: Vec<&'a str>,
    /// The scripts that have not been decoded yet.
    scripts: BTreeMap<&'a String, &'a String>,
}

impl<'a> Decoder<'a> {
    fn script(&mut self, script: &'a str) {
        for line in script.lines() {
            match call(line) {
                Some(("write", path, content, "")) => self.file(path, content),
                Some(("add_user", name, keys, groups)) => self.user(name, &keys, groups),
                _ => self.code.push(line),
            }
        }
    }

    fn file(&mut self, path: &str, content: String) {
        let name = path.rsplit('/').next().unwrap_or(path);
        match (name, serde_json::from_str::<Value>(&content), color(&content)) {
            ("clusters.yaml", Ok(file), _) => self.cluster_file(file),
            ("control-plane-prompt.sh", _, Some(color)) => self.value("prompt_color".into(), color),
            ("90-node-group.conf", ..) => {
                let lines = content.lines().map(String::from).collect();
                self.settings.push(("sysctls".into(), Content::Lines(lines)));
            }
            ("components", ..) => content.lines().for_each(|line| self.component(line)),
            _ if name.rsplit('.').next() == Some("env") => content.lines().for_each(|line| self.variable(name, line)),
            _ => self.settings.push((path.into(), Content::File(content))),
        }
    }

    fn cluster_file(&mut self, mut file: Value) {
        let clusters = file.as_object_mut().and_then(|file| file.remove("clusters")).unwrap_or_default();
        let mut fields = Vec::new();
        for part in items(&clusters).iter().chain([&file]) {
            flatten("", part, &mut fields);
        }
        for (name, content) in fields {
            let content = match content {
                Content::Value(text) if name.starts_with("components.") && is_file(&name) => Content::File(text),
                Content::Value(text) if name.starts_with("components.") && is_secret(&name) => Content::Secret(text),
                Content::List(all) if name.starts_with("components.") && is_secret(&name) => {
                    Content::Secret(all.join(","))
                }
                other => other,
            };
            self.settings.push((name, content));
        }
    }

    /// Decodes `NAME SHA256 URL`.
    fn component(&mut self, line: &str) {
        let mut words = line.splitn(3, ' ');
        let [name, sha256, url] = [(); 3].map(|()| words.next().unwrap_or_default());
        let sha256 = sha256.get(..12).unwrap_or(sha256);
        match name {
            "package" => self.value("e2d and control-plane binaries".into(), &format!("SHA-256 {sha256}")),
            "settings" => match self.scripts.remove(&url.to_owned()) {
                Some(script) => self.script(script),
                None => self.value("settings that could not be read".into(), url),
            },
            _ => self.value(format!("downloads.{name}"), &format!("{url} (SHA-256 {sha256})")),
        }
    }

    /// Decodes `KEY=VALUE`. The flags in `ARGUMENTS` are settings of their own, and may repeat.
    fn variable(&mut self, file: &str, line: &str) {
        let (key, value) = line.split_once('=').unwrap_or((line, ""));
        if key != "ARGUMENTS" {
            return self.value(format!("{file} {key}"), value);
        }
        let mut flags = BTreeMap::<&str, Vec<String>>::new();
        for argument in value.split_whitespace().filter(|argument| !argument.starts_with(GROUP_LABEL)) {
            let (flag, value) = argument.split_once('=').unwrap_or((argument, "true"));
            flags.entry(flag).or_default().push(value.into());
        }
        self.settings.extend(flags.into_iter().map(|(flag, values)| (format!("{file} {flag}"), Content::List(values))));
    }

    fn user(&mut self, name: &str, keys: &str, groups: &str) {
        let groups = groups.split_whitespace().map(String::from).collect();
        self.settings.push((format!("ssh_users[{name}].groups"), Content::List(groups)));
        let keys = keys.lines().map(abbreviate).collect();
        self.settings.push((format!("ssh_users[{name}].ssh_authorized_keys"), Content::Lines(keys)));
    }

    fn value(&mut self, name: String, value: &str) {
        self.settings.push((name, Content::Value(value.into())));
    }
}

/// Splits `COMMAND ARGUMENT $'TEXT' REST`, and unescapes the text.
fn call(line: &str) -> Option<(&str, &str, String, &str)> {
    let (command, rest) = line.split_once(' ')?;
    let (argument, rest) = rest.split_once(' ')?;
    let quoted = rest.strip_prefix("$'")?;
    let (mut bytes, mut text) = (quoted.bytes().enumerate(), Vec::new());
    loop {
        let byte = match bytes.next()? {
            (end, b'\'') => {
                return Some((command, argument, String::from_utf8(text).ok()?, quoted[end + 1..].trim()));
            }
            (_, b'\\') => match bytes.next()? {
                (_, b'n') => b'\n',
                (_, b'r') => b'\r',
                (_, b't') => b'\t',
                (at, b'x') => u8::from_str_radix(quoted.get(at + 1..=bytes.nth(1)?.0)?, 16).ok()?,
                (_, escaped) => escaped,
            },
            (_, plain) => plain,
        };
        text.push(byte);
    }
}

fn color(prompt: &str) -> Option<&'static str> {
    let digit = prompt.split_once("[1;3")?.1.chars().next()?.to_digit(10)?;
    COLORS.get(digit as usize).copied()
}

fn is_file(name: &str) -> bool {
    name.split(['.', '[']).take(3).any(|part| part == "files")
}

fn is_secret(name: &str) -> bool {
    name.rsplit(['.', '-', '_']).next().is_some_and(|word| SECRET_WORDS.contains(&word.to_lowercase().as_str()))
}

/// Shortens the Base64 part of a public key, and keeps its options, type and comment.
fn abbreviate(key: &str) -> String {
    let shorten = |word: &str| match word.get(word.len().saturating_sub(16)..) {
        Some(end) if word.starts_with("AAAA") => format!("...{end}"),
        _ => word.to_owned(),
    };
    key.split(' ').map(shorten).collect::<Vec<_>>().join(" ")
}
