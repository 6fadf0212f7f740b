//! Types for declaring a configuration key.
//!
//! A [`Decl`] is the single source of a key's flags, environment variables, file syntax and documentation. A [`Key`]
//! adds the parser for its value.

use super::error::ValueError;
use std::fmt::Write as _;

/// The heading under which a key is listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Section {
    Node,
    Cluster,
    Network,
    Security,
    Etcd,
    Snapshots,
    /// Go e2d's keys for removed features. Setting one is an error.
    Refused,
    Log,
}

impl Section {
    /// All sections, in the order of the reference page.
    pub const ALL: [Self; 8] = [
        Self::Node,
        Self::Cluster,
        Self::Network,
        Self::Security,
        Self::Etcd,
        Self::Snapshots,
        Self::Log,
        Self::Refused,
    ];

    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::Node => "Node",
            Self::Cluster => "Cluster",
            Self::Network => "Network",
            Self::Security => "Security",
            Self::Etcd => "etcd",
            Self::Snapshots => "Backups",
            Self::Refused => "Removed",
            Self::Log => "Logging",
        }
    }
}

/// How many values a key takes, and how they are separated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// A boolean; the flag without a value means true.
    Switch,
    One,
    /// A comma-separated list. The flag is repeatable.
    Commas,
    /// A list whose values may contain commas. The flag is repeatable, and the environment variable is split at
    /// whitespace.
    Words,
}

/// The sources from which a key can be set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sources {
    /// A flag, an environment variable or the configuration file.
    All,
    /// A flag or an environment variable, because the key is needed to find the file.
    NotFile,
    FlagOnly,
}

/// The default value of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Default {
    /// A fixed value, which is parsed like any other.
    Text(&'static str),
    /// Derived from other keys or from the host. The text describes how.
    Found(&'static str),
    None,
}

impl Default {
    /// Returns the default as the reference page shows it.
    #[must_use]
    pub fn display_text(self) -> &'static str {
        match self {
            Self::Text(text) | Self::Found(text) => text,
            Self::None => "none",
        }
    }
}

/// Whether a key is supported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Support {
    /// Supported.
    Works,
    /// Not supported yet. Setting the key is an error with this hint.
    Later(&'static str),
    /// The feature was removed. Setting the key is an error with this hint.
    Gone(&'static str),
}

/// The declaration of a configuration key: its names, default and documentation.
#[derive(Debug, Clone, Copy)]
pub struct Decl {
    /// The flag name without dashes, which is also the key in the file.
    pub name: &'static str,
    /// A one-letter flag.
    pub short: Option<char>,
    /// Aliases of the flag, for compatibility with Go e2d.
    pub old_names: &'static [&'static str],
    /// The value's placeholder in help, such as `FILE`.
    pub value_name: &'static str,
    pub shape: Shape,
    /// The sources from which the key can be set.
    pub places: Sources,
    pub default: Default,
    /// Go e2d's default; `None` if Go e2d had no such key.
    pub old_default: Option<&'static str>,
    pub section: Section,
    /// The one-sentence summary, without a full stop.
    pub help: &'static str,
    /// Further sentences for the long help and the reference page.
    pub detail: &'static str,
    /// A phrase that describes the allowed values.
    pub allowed: &'static str,
    /// An example of a valid value.
    pub example: &'static str,
    /// Whether the key is supported.
    pub effect: Support,
    /// Whether the value must be hidden in all messages.
    pub secret: bool,
}

impl Decl {
    /// Declares a single-valued key that any source can set, with no default and no Go e2d equivalent.
    #[must_use]
    pub const fn new(section: Section, name: &'static str, value_name: &'static str, help: &'static str) -> Self {
        Self {
            name,
            short: None,
            old_names: &[],
            value_name,
            shape: Shape::One,
            places: Sources::All,
            default: Default::None,
            old_default: None,
            section,
            help,
            detail: "",
            allowed: "",
            example: "",
            effect: Support::Works,
            secret: false,
        }
    }

    /// Adds a one-letter flag.
    #[must_use]
    pub const fn short(mut self, short: char) -> Self {
        self.short = Some(short);
        self
    }

    /// Adds Go e2d's names for the flag as aliases.
    #[must_use]
    pub const fn old_names(mut self, names: &'static [&'static str]) -> Self {
        self.old_names = names;
        self
    }

    /// Sets how many values the key takes.
    #[must_use]
    pub const fn shape(mut self, shape: Shape) -> Self {
        self.shape = shape;
        self
    }

    /// Sets the sources from which the key can be set.
    #[must_use]
    pub const fn sources(mut self, sources: Sources) -> Self {
        self.places = sources;
        self
    }

    /// Sets a fixed default, which is parsed like any other value.
    #[must_use]
    pub const fn default(mut self, text: &'static str) -> Self {
        self.default = Default::Text(text);
        self
    }

    /// Describes a default that is derived from other keys or from the host.
    #[must_use]
    pub const fn derived_default(mut self, how: &'static str) -> Self {
        self.default = Default::Found(how);
        self
    }

    /// Documents Go e2d's default.
    #[must_use]
    pub const fn old_default(mut self, text: &'static str) -> Self {
        self.old_default = Some(text);
        self
    }

    /// Adds sentences to the help.
    #[must_use]
    pub const fn detail(mut self, text: &'static str) -> Self {
        self.detail = text;
        self
    }

    /// Documents the allowed values, with an example.
    #[must_use]
    pub const fn allowed(mut self, allowed: &'static str, example: &'static str) -> Self {
        self.allowed = allowed;
        self.example = example;
        self
    }

    /// Marks the key as not supported yet, or as removed.
    #[must_use]
    pub const fn effect(mut self, effect: Support) -> Self {
        self.effect = effect;
        self
    }

    /// Hides the key's value in all messages.
    #[must_use]
    pub const fn secret(mut self) -> Self {
        self.secret = true;
        self
    }

    /// Completes the declaration with the parser for one value.
    #[must_use]
    pub const fn parse_with<T>(self, parse: fn(&str) -> Result<T, ValueError>) -> Key<T> {
        Key { decl: self, parse }
    }

    /// Returns the flag's name and its aliases, without dashes.
    pub fn flags(&self) -> impl Iterator<Item = &'static str> + use<> {
        let (name, old_names) = (self.name, self.old_names);
        std::iter::once(name).chain(old_names.iter().copied())
    }

    /// Returns the names of the key's environment variables, the current name first. A flag-only key has none.
    pub fn variables(&self) -> impl Iterator<Item = String> + use<> {
        let count = if self.places == Sources::FlagOnly { 0 } else { usize::MAX };
        self.flags().take(count).map(|flag| format!("E2D_{}", flag.replace('-', "_").to_ascii_uppercase()))
    }

    /// Returns whether the key is a boolean.
    #[must_use]
    pub fn is_switch(&self) -> bool {
        self.shape == Shape::Switch
    }

    /// Returns whether the key takes several values.
    #[must_use]
    pub fn is_list(&self) -> bool {
        matches!(self.shape, Shape::Commas | Shape::Words)
    }

    /// Returns the TOML line that sets the key to `value`.
    #[must_use]
    pub fn file_line(&self, value: &str) -> String {
        let name = self.name;
        match self.shape {
            Shape::Switch => format!("{name} = {value}"),
            Shape::One if value.parse::<u64>().is_ok() => format!("{name} = {value}"),
            Shape::One => format!("{name} = {value:?}"),
            Shape::Commas => format!("{name} = {:?}", value.split(',').collect::<Vec<_>>()),
            Shape::Words => format!("{name} = {:?}", [value]),
        }
    }

    /// Returns the key's text for `--help`: the summary, details, allowed values, default and variables.
    #[must_use]
    pub fn long_help(&self) -> String {
        let mut text = format!("{}.", self.help);
        if !self.detail.is_empty() {
            let _ = write!(text, " {}", self.detail);
        }
        match self.effect {
            Support::Works => {}
            Support::Later(hint) => {
                let _ = write!(text, "\n\nNot supported in this version: {hint}.");
            }
            Support::Gone(hint) => {
                let _ = write!(text, "\n\nNo longer configurable: {hint}.");
            }
        }
        let _ = write!(text, "\n\n[allowed: {}]", self.allowed);
        if self.effect == Support::Works {
            let _ = write!(text, "\n[default: {}]", self.default.display_text());
        }
        let variables: Vec<_> = self.variables().collect();
        if !variables.is_empty() {
            let _ = write!(text, "\n[env: {}]", variables.join(" or "));
        }
        text
    }
}

/// A key's declaration and its parser.
#[derive(Debug)]
pub struct Key<T> {
    pub decl: Decl,
    /// Parses one value, without side effects.
    pub parse: fn(&str) -> Result<T, ValueError>,
}
