//! The names of decisions in text output. JSON, metrics, logs and the stored decision log keep the released names.

/// Returns the standard term for a decision's released name.
pub fn decision(name: &str) -> &str {
    match name {
        "archive" => "snapshot",
        "birth" => "bootstrap",
        "differ" => "divergence",
        "ending" => "end-epoch",
        "follow" => "lineage",
        "found" => "new-epoch",
        "learn" => "save-state",
        "record" => "members",
        "shared" => "store",
        "space" => "nospace",
        "vows" => "vote",
        other => other,
    }
}

/// Relabels a line of the form `DECISION: TEXT`.
pub(crate) fn line(line: &str) -> String {
    line.split_once(": ").map_or_else(|| line.to_owned(), |(name, text)| format!("{}: {text}", decision(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_decision_is_relabelled() {
        assert_eq!(line("birth: waiting (WaitingForPeer): found: 1"), "bootstrap: waiting (WaitingForPeer): found: 1");
        assert_eq!(line("evict: remove member 1"), "evict: remove member 1");
        assert_eq!(line("birth"), "birth");
    }
}
