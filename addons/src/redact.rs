//! Removes secret values from messages written by helm, the API server or an admission webhook.

use crate::text::base64;
use serde_json::{Value, json};

/// Shorter values are replaced only as whole words; otherwise they would garble the message.
const MIN_SUBSTRING_BYTES: usize = 6;

/// Replaces every string and number in `secrets`, whether verbatim, quoted, base64-encoded or split into lines.
pub(crate) fn redact(message: &str, secrets: &Value) -> String {
    let mut hidden = vec![false; message.len()];
    for form in encodings(secrets).iter().filter(|form| !form.is_empty()) {
        for (start, _) in message.match_indices(form.as_str()) {
            let end = start + form.len();
            let is_inside_word =
                message[..start].ends_with(char::is_alphanumeric) || message[end..].starts_with(char::is_alphanumeric);
            if form.len() >= MIN_SUBSTRING_BYTES || !is_inside_word {
                hidden[start..end].fill(true);
            }
        }
    }
    let mut text = String::new();
    for (index, character) in message.char_indices() {
        if !hidden[index] {
            text.push(character);
        } else if index == 0 || !hidden[index - 1] {
            text.push_str("[redacted]");
        }
    }
    text
}

fn encodings(value: &Value) -> Vec<String> {
    match value {
        Value::Object(fields) => fields.values().flat_map(encodings).collect(),
        Value::Array(items) => items.iter().flat_map(encodings).collect(),
        Value::String(text) => {
            let quoted = json!(text).to_string();
            let encoded = [base64(text), quoted[1..quoted.len() - 1].to_owned()];
            text.lines().map(|line| line.trim().to_owned()).chain(encoded).collect()
        }
        Value::Number(number) => vec![number.to_string()],
        Value::Null | Value::Bool(_) => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_of_a_secret_is_redacted() {
        let secrets = json!({"a": ["hunter2", "on", ""], "b": {"c": "x\"é\nsecond line"}, "pin": 4711});
        for form in ["hunter2", "aHVudGVyMg==", "on", r#"x\"é\nsecond line"#, "second line", "4711"] {
            assert_eq!(redact(&format!("connection: {form}!"), &secrets), "connection: [redacted]!");
        }
    }
}
