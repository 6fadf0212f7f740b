//! Finds the key that a position in a YAML document belongs to, for error messages.

use serde_saphyr::granit_parser::{Event, Parser};

/// A list or mapping whose end has not been reached.
#[derive(Default)]
struct Collection {
    is_mapping: bool,
    children: usize,
    /// The latest key, if it is on the line in question.
    key: Option<String>,
}

/// Returns the innermost key at a position, if it is on the same line. Both coordinates start at 1.
pub(super) fn at(text: &str, line: usize, column: usize) -> Option<String> {
    let source = text.lines().nth(line.checked_sub(1)?)?;
    let (first, rest) = source.split_once(':')?;

    // A line with one key needs no parser, so this also works after a syntax error.
    if !rest.contains(':') {
        return Some(first.trim_start_matches([' ', '-', '{']).into());
    }

    // A comma in an unquoted secret turns its remainder into a key, but one without a colon.
    let has_colon = |key: &String| [":", "\":", "':"].iter().any(|end| source.contains(&format!("{key}{end}")));
    parse_until(text, line, column).filter(has_colon)
}

fn parse_until(text: &str, line: usize, column: usize) -> Option<String> {
    let mut open: Vec<Collection> = Vec::new();
    for event in Parser::new_from_str(text) {
        let (event, span) = event.ok()?;
        if (span.start.line(), span.start.col() + 1) > (line, column) {
            break;
        }

        let scalar = match &event {
            Event::Scalar(text, ..) if span.start.line() == line => Some(text.to_string()),
            Event::Scalar(..) | Event::Alias(_) | Event::MappingStart(..) | Event::SequenceStart(..) => None,
            Event::MappingEnd | Event::SequenceEnd => {
                open.pop();
                continue;
            }
            _ => continue,
        };

        if let Some(parent) = open.last_mut() {
            let is_key = parent.is_mapping && parent.children.is_multiple_of(2);
            if is_key {
                parent.key = scalar;
            }
            parent.children += 1;
        }

        let is_mapping = matches!(event, Event::MappingStart(..));
        if is_mapping || matches!(event, Event::SequenceStart(..)) {
            open.push(Collection { is_mapping, ..Collection::default() });
        }
    }

    open.into_iter().rev().find_map(|collection| collection.key)
}
