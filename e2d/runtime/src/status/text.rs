//! Text layout: durations, wrapping and shortening.

pub use e2d_history::clock::duration;

/// Maximum line width of status output.
pub(super) const WIDTH: usize = 120;

pub(super) fn width(text: &str) -> usize {
    text.chars().count()
}

/// Wraps `text` after `prefix`, and indents continuation lines. An overlong word is not split, so it can be copied.
pub fn wrap(prefix: &str, text: &str, indent: usize) -> String {
    let (mut wrapped, mut line) = (String::new(), prefix.to_owned());
    for (index, word) in words(text).iter().enumerate() {
        if index > 0 && width(&line) + 1 + width(word) > WIDTH {
            wrapped += &std::mem::replace(&mut line, " ".repeat(indent));
            wrapped.push('\n');
        } else if index > 0 {
            line.push(' ');
        }
        line += word;
    }
    wrapped + &line + "\n"
}

/// Cuts a headline to a single line. It drops the middle of a chain of causes, because the root cause comes last.
pub(super) fn truncate(text: &str) -> String {
    let line = words(text).join(" ");
    if width(&line) <= WIDTH {
        return line;
    }

    // The lines below the headline repeat the advice that follows a semicolon.
    let without_advice = line.split_once("; ").map(|(causes, _)| causes);
    if let Some(shortened) = drop_outer_causes(&line).or_else(|| drop_outer_causes(without_advice?)) {
        return shortened;
    }

    let head: String = line.chars().take(WIDTH - 3).collect();
    format!("{}...", head.rsplit_once(' ').map_or(head.as_str(), |(whole, _)| whole))
}

fn drop_outer_causes(line: &str) -> Option<String> {
    // The first two clauses are the state and the reason code.
    let clauses: Vec<&str> = line.split(": ").collect();
    let shortened = (3..clauses.len()).map(|first| [&clauses[..2], &["..."], &clauses[first..]].concat().join(": "));

    std::iter::once(line.to_owned()).chain(shortened).find(|candidate| width(candidate) <= WIDTH)
}

/// Shortens `name` to `max` characters by dropping its middle.
pub(super) fn elide(name: &str, max: usize) -> String {
    if width(name) <= max {
        return name.to_owned();
    }
    let kept = max.saturating_sub(3);
    let tail = name.chars().skip(width(name) - kept / 4);
    name.chars().take(kept - kept / 4).chain("...".chars()).chain(tail).collect()
}

/// Splits at whitespace and control characters, but keeps a short command in backticks together.
fn words(text: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    for word in text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()) {
        match words.last_mut() {
            Some(last) if last.matches('`').count() % 2 == 1 && width(last) + width(word) < WIDTH * 2 / 3 => {
                last.extend([" ", word]);
            }
            _ => words.push(word.to_owned()),
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_headline_loses_its_advice_before_its_root_cause() {
        let long = "word ".repeat(20);
        let line = format!("unavailable: StoreInvalid: {long}: S3 returned NoSuchBucket; {long}");

        assert_eq!(truncate(&line), "unavailable: StoreInvalid: ...: S3 returned NoSuchBucket");
    }

    #[test]
    fn wrapping_keeps_commands_whole_and_drops_control_characters() {
        let long = "x".repeat(110);
        assert_eq!(wrap("> ", &format!("{long} `e2d resume` now"), 4), format!("> {long}\n    `e2d resume` now\n"));
        assert_eq!(wrap("", "a\nb\x1b[2J", 0), "a b [2J\n");
    }
}
