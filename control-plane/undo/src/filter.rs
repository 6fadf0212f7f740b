//! Selects objects by kind, name, namespace, labels or Helm release.

use super::object::Object;
use super::{Name, Pattern};
use kube::core::{Expression, SelectorExt as _};
use std::collections::BTreeSet;
use std::str::FromStr;

#[derive(Clone, Debug, Default)]
pub struct Filter {
    /// Either all or none of them have a name. Without any, all kinds match.
    pub(crate) patterns: Vec<Pattern>,
    pub(crate) namespace: Option<String>,
    pub(crate) labels: Option<LabelSelector>,
    pub(crate) helm_release: Option<String>,
    /// The objects of an undo that is being taken back. No other object matches.
    pub(crate) undone: Option<BTreeSet<Name>>,
}

impl Filter {
    /// Reads `KIND[,KIND]`, `KIND NAME...` or `KIND/NAME...`, like kubectl.
    pub fn parse(words: &[String], namespace: Option<String>) -> Result<Self, &'static str> {
        let texts: Vec<String> = match words {
            _ if words.iter().all(|word| word.contains('/')) => words.to_vec(),
            [kinds] => kinds.split(',').map(Into::into).collect(),
            [kinds, names @ ..] if !words.iter().any(|word| word.is_empty() || word.contains('/')) => {
                kinds.split(',').flat_map(|kind| names.iter().map(move |name| format!("{kind}/{name}"))).collect()
            }
            _ => return Err("expected objects as KIND/NAME or KIND NAME, such as namespace/shop"),
        };

        let patterns = texts.iter().map(|text| text.parse()).collect::<Result<_, _>>()?;
        Ok(Self { patterns, namespace, ..Self::default() })
    }

    pub(crate) fn has_names(&self) -> bool {
        self.patterns.iter().any(|pattern| pattern.name.is_some())
    }

    pub(crate) fn matches_name(&self, name: &Name) -> bool {
        if let Some(undone) = &self.undone {
            return undone.contains(name);
        }

        // The namespace is that of the release, whose objects can be anywhere.
        let is_in_scope =
            self.namespace.is_none() || self.helm_release.is_some() || self.namespace.as_ref() == name.scope();
        if self.patterns.is_empty() {
            return is_in_scope;
        }

        // As in kubectl, the namespace does not apply to a cluster-scoped object.
        let ignores_namespace = name.scope().is_none() || (name.namespace.is_none() && self.has_names());
        (is_in_scope || ignores_namespace) && self.patterns.iter().any(|pattern| pattern.matches(name))
    }

    /// An unreadable object may have any labels, and matches so that it is reported.
    pub(crate) fn matches(&self, name: &Name, object: &Object) -> bool {
        let mut expressions = self.labels.iter().flat_map(|selector| &selector.expressions);
        let has_labels = expressions.all(|expression| expression.matches(&object.labels));
        let has_metadata = has_labels && self.matches_release(name, object);
        self.matches_name(name) && (has_metadata || object.problem.is_some())
    }

    fn matches_release(&self, name: &Name, object: &Object) -> bool {
        let Some(release) = &self.helm_release else { return true };

        let is_record = name.helm_release() == Some(release) && name.namespace == self.namespace;
        let is_member = object.annotations.get("meta.helm.sh/release-name") == Some(release)
            && object.annotations.get("meta.helm.sh/release-namespace") == self.namespace.as_ref();
        is_record || is_member
    }

    /// Returns the filter as arguments of `undo`.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let mut words: Vec<String> = self.patterns.iter().map(ToString::to_string).collect();
        if !words.is_empty() && !self.has_names() {
            words = vec![words.join(",")];
        }

        let is_implied = self.has_names() && self.namespace.as_deref() == Some("default");
        let flags = [
            ("--helm-release", self.helm_release.as_ref()),
            ("-n", if is_implied { None } else { self.namespace.as_ref() }),
            ("-l", self.labels.as_ref().map(|selector| &selector.text)),
        ];
        for (flag, value) in flags {
            if let Some(value) = value {
                words.extend([flag.into(), value.clone()]);
            }
        }
        words
    }
}

/// A label selector in kubectl's syntax.
#[derive(Clone, Debug)]
pub(crate) struct LabelSelector {
    text: String,
    expressions: Vec<Expression>,
}

impl FromStr for LabelSelector {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut is_in_set = false;
        let is_separator = |character| {
            if matches!(character, '(' | ')') {
                is_in_set = character == '(';
            }
            character == ',' && !is_in_set
        };

        let mut expressions = Vec::new();
        for term in text.split(is_separator) {
            let invalid =
                || format!("{term:?} is none of KEY=VALUE, KEY!=VALUE, KEY, !KEY, KEY in (A,B) or KEY notin (A,B)");
            expressions.push(expression(term.trim()).ok_or_else(invalid)?);
        }
        Ok(Self { text: text.into(), expressions })
    }
}

fn expression(term: &str) -> Option<Expression> {
    if let Some((head, set)) = term.split_once('(') {
        let values = set.strip_suffix(')')?.split(',').map(label_value).collect::<Option<_>>()?;
        return match head.trim_end().rsplit_once(' ')? {
            (key, "in") => Some(Expression::In(label_key(key)?, values)),
            (key, "notin") => Some(Expression::NotIn(label_key(key)?, values)),
            _ => None,
        };
    }
    if let Some((key, value)) = term.split_once("!=") {
        return Some(Expression::NotEqual(label_key(key)?, label_value(value)?));
    }
    if let Some((key, value)) = term.split_once("==").or(term.split_once('=')) {
        return Some(Expression::Equal(label_key(key)?, label_value(value)?));
    }

    match term.strip_prefix('!') {
        Some(key) => label_key(key).map(Expression::DoesNotExist),
        None => label_key(term).map(Expression::Exists),
    }
}

fn label_key(text: &str) -> Option<String> {
    let text = text.trim();
    let is_valid = text.splitn(2, '/').all(|part| !part.is_empty() && has_label_characters(part));
    is_valid.then(|| text.into())
}

fn label_value(text: &str) -> Option<String> {
    let text = text.trim();
    has_label_characters(text).then(|| text.into())
}

fn has_label_characters(text: &str) -> bool {
    text.chars().all(|character| character.is_ascii_alphanumeric() || "-_.".contains(character))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_selectors_match_as_in_kubectl() {
        let labels = [("app".into(), "web".into()), ("example.com/tier".into(), String::new())].into();
        let object = Object { labels, ..Object::default() };
        let matches = |text: &str| {
            let filter = Filter { labels: Some(text.parse().unwrap()), ..Filter::default() };
            filter.matches(&Name::default(), &object)
        };

        for text in ["app=web", "app == web, !team", "app in (db, web),example.com/tier=", "team!=a", "team notin (a)"]
        {
            assert!(matches(text), "{text}");
        }
        for text in ["app=db", "app,team", "!app", "app notin (db,web)", "app!=web"] {
            assert!(!matches(text), "{text}");
        }
    }

    #[test]
    fn a_malformed_selector_is_rejected() {
        for text in ["", "app=web,", "=web", "app in (a", "app in a", "app: web", "app=a=b", "!app=a", "app=*"] {
            assert!(text.parse::<LabelSelector>().is_err(), "{text}");
        }
    }
}
