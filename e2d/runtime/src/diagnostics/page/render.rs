//! Fills the page template. Every value is redacted, then escaped.

use super::observe::Observed;
use super::view;
use crate::code::Code;
use crate::status::redact::redact;
use e2d_terminal::exit::Failure;
use minijinja::value::Serde;
use minijinja::{Environment, UndefinedBehavior};
use serde::Serialize;
use serde_json::{Value, json};

pub(super) const REFRESH_SECONDS: u32 = 5;

/// How the page is used.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// Served, and reloading itself.
    Live,
    /// Served, without reloading.
    Still,
    /// Saved to a file.
    Report,
}

/// A rendered page.
pub struct Page {
    pub html: String,
    /// The Content Security Policy, which allows only the page's own style sheet.
    pub(super) policy: String,
}

pub fn render(observed: &Observed, mode: Mode) -> Result<Page, Failure> {
    let nonce = format!("{:032x}", rand::random::<u128>());
    let policy = format!("default-src 'none'; style-src 'nonce-{nonce}'; base-uri 'none'; form-action 'none'");
    let mut values = json!(view::of(observed));
    values["flags"] = json!(observed.flags);
    redact_all(&mut values);
    let style = include_str!("page.css");
    values["page"] =
        json!({"mode": mode, "nonce": nonce, "policy": policy, "style": style, "refresh": REFRESH_SECONDS});

    let mut templates = Environment::new();
    templates.set_undefined_behavior(UndefinedBehavior::Strict);
    // The .html extension turns escaping on.
    let html = templates.render_named_str("page.html", include_str!("page.html"), Serde(&values));
    Ok(Page { html: html.map_err(|error| Failure::failed(error).reason(Code::InternalError))?, policy })
}

fn redact_all(value: &mut Value) {
    match value {
        Value::String(text) => *text = redact(text),
        Value::Array(items) => items.iter_mut().for_each(redact_all),
        Value::Object(fields) => fields.values_mut().for_each(redact_all),
        _ => {}
    }
}
