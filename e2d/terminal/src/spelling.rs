//! "Did you mean" suggestions for misspelled keys.

/// Returns the candidate closest to `text`, if at most a third of the characters differ.
#[must_use]
pub fn nearest<'a>(text: &str, candidates: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    // No key is this long, and the cost of the edit distance grows with the length.
    if text.len() > 64 {
        return None;
    }
    let text = text.to_ascii_lowercase().replace('_', "-");
    let allowed = text.chars().count().div_ceil(3);
    candidates
        .map(|candidate| (strsim::levenshtein(&text, &candidate.to_ascii_lowercase().replace('_', "-")), candidate))
        .filter(|(distance, _)| *distance <= allowed)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

/// Returns whether `text` is `word` with at most one character added, missing, replaced or swapped with the next.
#[must_use]
pub fn is_typo(text: &str, word: &str) -> bool {
    text.len().abs_diff(word.len()) <= 1 && strsim::osa_distance(text, word) <= 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_close_matches_are_suggested() {
        let keys = || ["data-dir", "host", "snapshot-url"].into_iter();
        assert_eq!(nearest("snapshot_urll", keys()), Some("snapshot-url"));
        assert_eq!(nearest("DATA-DIR", keys()), Some("data-dir"));
        assert_eq!(nearest("zzz", keys()), None);
        assert_eq!(nearest("", keys()), None);
        assert_eq!(nearest(&"host".repeat(100), keys()), None);
    }
}
