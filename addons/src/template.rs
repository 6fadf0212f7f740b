//! Expands placeholders in a manifest that has already been parsed.
//!
//! Values are inserted into the tree and never scanned again, so they cannot alter its structure.
//!
//! | syntax | meaning |
//! |---|---|
//! | `"${name}"` | the value, of any type; null omits the field or list item |
//! | `a-${name}` | string interpolation |
//! | `$if: VALUE` | omits the enclosing map if the value is null, false or empty |
//! | `$value: VALUE` | replaces the enclosing map; use with `$if` for scalars and lists |
//! | `$each: LIST` | repeats a document, binding `${item}` and `${item.field}` |

use crate::Error;
use crate::error::Result;
use serde_json::{Map, Value};

/// Resolves a placeholder. Unknown names are errors.
pub(crate) type Lookup<'a> = &'a dyn Fn(&str) -> Result<Value>;

/// Expands one document into zero or more objects.
pub(crate) fn expand_document(template: &Value, lookup: Lookup<'_>) -> Result<Vec<Value>> {
    let items = match template.get("$each").map(|list| expand(list, lookup)).transpose()? {
        None => vec![Value::Null],
        Some(Value::Array(items)) => items,
        Some(_) => return Err(Error::invalid("$each requires a list")),
    };
    without_nulls(items.iter().map(|item| {
        expand(template, &|name| match name.strip_prefix("item.") {
            Some(field) => item.get(field).cloned().ok_or_else(|| unknown_placeholder_error(name)),
            None if name == "item" => Ok(item.clone()),
            None => lookup(name),
        })
    }))
}

pub(crate) fn unknown_placeholder_error(name: &str) -> Error {
    Error::invalid(format!("unknown placeholder {name:?}"))
}

pub(crate) fn is_set(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => !fields.is_empty(),
        Value::Bool(true) | Value::Number(_) => true,
    }
}

fn without_nulls(values: impl Iterator<Item = Result<Value>>) -> Result<Vec<Value>> {
    values.filter(|value| !matches!(value, Ok(Value::Null))).collect()
}

fn expand(template: &Value, lookup: Lookup<'_>) -> Result<Value> {
    match template {
        Value::String(text) => interpolate(text, lookup),
        Value::Array(items) => without_nulls(items.iter().map(|item| expand(item, lookup))).map(Value::Array),
        Value::Object(fields) => {
            if let Some(condition) = fields.get("$if")
                && !is_set(&expand(condition, lookup)?)
            {
                return Ok(Value::Null);
            }
            if let Some(value) = fields.get("$value") {
                return expand(value, lookup);
            }
            let mut expanded = Map::new();
            for (key, value) in fields.iter().filter(|(key, _)| !matches!(key.as_str(), "$if" | "$each")) {
                expanded.insert(key.clone(), expand(value, lookup)?);
            }
            expanded.retain(|_, value| !value.is_null());
            Ok(expanded.into())
        }
        scalar => Ok(scalar.clone()),
    }
}

pub(crate) fn interpolate(template: &str, lookup: Lookup<'_>) -> Result<Value> {
    let (mut text, mut rest) = (String::new(), template);
    while let Some((before, tail)) = rest.split_once("${") {
        let (name, after) = tail.split_once('}').ok_or_else(|| unknown_placeholder_error(tail))?;
        let value = lookup(name)?;
        if name.len() + "${}".len() == template.len() {
            return Ok(value);
        }
        text.push_str(before);
        text.push_str(value.as_str().ok_or_else(|| Error::invalid(format!("placeholder {name:?} is not a string")))?);
        rest = after;
    }
    Ok((text + rest).into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn run(template: &Value) -> Result<Vec<Value>> {
        let values = json!({"text": "${off}", "off": false, "map": {"$if": false}});
        expand_document(template, &|name| values.get(name).cloned().ok_or_else(|| unknown_placeholder_error(name)))
    }

    #[test]
    fn inserted_values_are_not_expanded_again() {
        let template = json!({"a": "x${text}", "b": "${map}", "c": {"$if": "${off}", "d": "${unused}"}});
        assert_eq!(run(&template).unwrap(), [json!({"a": "x${off}", "b": {"$if": false}})]);
    }

    #[test]
    fn invalid_templates_are_errors() {
        for template in [json!("${typo}"), json!("${text"), json!("x${map}"), json!({"$each": 1}), json!("${item.a}")] {
            assert!(run(&template).is_err(), "{template}");
        }
    }
}
