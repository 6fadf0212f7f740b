//! Text layout: durations, wrapping and shortening.

pub use e2d_history::clock::duration;

/// Maximum line width of status output.
pub(super) const WIDTH: usize = 120;
/// The terminal wraps a headline with a longer chain of causes than fits [`WIDTH`].
const MAX_CHAIN_WIDTH: usize = 4 * WIDTH;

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

/// Cuts a headline to a single line. A chain of causes stays whole, because it begins with what failed and ends with why.
pub(super) fn truncate(text: &str) -> String {
    let line = words(text).join(" ");
    if width(&line) <= WIDTH {
        return line;
    }

    // The lines below the headline repeat the advice that follows a semicolon.
    let causes = line.split_once("; ").map_or(line.as_str(), |(causes, _)| causes);
    // The first two clauses are the state and the reason code.
    let is_chain = causes.split(": ").count() > 3;
    if width(causes) <= if is_chain { MAX_CHAIN_WIDTH } else { WIDTH } {
        return causes.to_owned();
    }

    let head: String = line.chars().take(WIDTH - 3).collect();
    format!("{}...", head.rsplit_once(' ').map_or(head.as_str(), |(whole, _)| whole))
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
    fn a_headline_loses_its_advice_but_none_of_its_causes() {
        let long = "word ".repeat(20);
        let causes = format!("unavailable: StoreInvalid: {long}fails: S3 returned NoSuchBucket");

        assert_eq!(truncate(&format!("{causes}; {long}")), causes);
    }

    #[test]
    fn wrapping_keeps_commands_whole_and_drops_control_characters() {
        let long = "x".repeat(110);
        assert_eq!(wrap("> ", &format!("{long} `e2d resume` now"), 4), format!("> {long}\n    `e2d resume` now\n"));
        assert_eq!(wrap("", "a\nb\x1b[2J", 0), "a b [2J\n");
    }
}
