//! Lifecycle rules: what a store deletes or archives on its own.

/// Whether e2d may change the store's lifecycle rules.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RuleMode {
    /// Add e2d's cleanup rules and remove Go e2d's expiry rule.
    #[default]
    Manage,
    /// Only read the rules.
    Check,
}

/// The result of checking the lifecycle rules. Each message includes its fix.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleReport {
    /// Rules still in effect that can expire or archive objects that a restore needs.
    pub dangers: Vec<String>,
    /// Why the rules could not be read. If set, `dangers` may be incomplete.
    pub unreadable: Option<String>,
    /// Why the rules could not be updated.
    pub unwritable: Option<String>,
}
