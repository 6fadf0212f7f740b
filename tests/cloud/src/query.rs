//! Requests and errors of the AWS query protocol, which EC2, Auto Scaling and CloudFormation use.

use crate::Element;
use crate::resource::{items, scalar};
use crate::xml::escape;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Query {
    pub(crate) service: String,
    pub(crate) params: BTreeMap<String, String>,
}

impl Query {
    /// `operation` is `service:Action`.
    pub(crate) fn new(operation: &str, params: &[(&str, &str)]) -> Self {
        let (service, action) = operation.split_once(':').unwrap_or_default();
        let params = params.iter().copied().chain([("Action", action)]);
        Self { service: service.into(), params: params.map(|(name, value)| (name.into(), value.into())).collect() }
    }

    /// Flattens nested parameters. A list `Tags` becomes `Tag.1` for EC2, and `Tags.member.1` for other services.
    pub(crate) fn from_json(operation: &str, params: &Value) -> Self {
        let mut query = Self::new(operation, &[]);
        query.flatten("", params);
        query
    }

    fn flatten(&mut self, path: &str, value: &Value) {
        match value {
            Value::Null => {}
            Value::Object(fields) => {
                fields.iter().for_each(|(name, field)| self.flatten(&format!("{path}.{name}"), field));
            }
            Value::Array(items) => {
                let list =
                    if self.service == "ec2" { path.trim_end_matches('s').into() } else { format!("{path}.member") };
                (1..).zip(items).for_each(|(n, item)| self.flatten(&format!("{list}.{n}"), item));
            }
            _ => drop(self.params.insert(path.trim_start_matches('.').into(), scalar(value))),
        }
    }

    /// Reverses [`Self::from_json`] for a service other than EC2. All scalars become strings.
    pub(crate) fn to_json(&self) -> Value {
        let mut root = json!({});
        for (name, value) in &self.params {
            let path = name.split('.').filter(|segment| *segment != "member");
            *path.fold(&mut root, child) = json!(value);
        }
        root
    }

    pub(crate) fn parse(service: &str, body: &[u8]) -> Self {
        Self { service: service.into(), params: form_urlencoded::parse(body).into_owned().collect() }
    }

    pub(crate) fn get(&self, name: &str) -> &str {
        self.params.get(name).map_or("", String::as_str)
    }

    /// Values of `prefix.1`, `prefix.2` and so on.
    pub(crate) fn list(&self, prefix: &str) -> Vec<&str> {
        (1..=self.params.len()).map_while(|n| self.params.get(&format!("{prefix}.{n}")).map(String::as_str)).collect()
    }

    /// A successful Auto Scaling response.
    pub(crate) fn response(&self, fields: &[(&str, &str)]) -> Element {
        let action = self.get("Action");
        let mut response = Element::new(&format!("{action}Response"), &[]);
        response.children.push(Element::new(&format!("{action}Result"), fields));
        response
    }

    /// Reduces `items` to the requested page, and returns the token of the next one.
    pub(crate) fn page(&self, items: &mut Vec<Element>, limit: Option<usize>) -> Option<String> {
        let requested = ["MaxResults", "MaxRecords"].into_iter().filter_map(|name| self.get(name).parse().ok());
        let size = requested.chain(limit).min().unwrap_or(usize::MAX);
        let start = self.get("NextToken").parse().unwrap_or(0).min(items.len());
        items.drain(..start);
        let next = (items.len() > size).then(|| (start + size).to_string());
        items.truncate(size);
        next
    }

    pub(crate) fn unpaged(&self) -> Self {
        let mut query = self.clone();
        query.params.retain(|name, _| !matches!(name.as_str(), "MaxResults" | "MaxRecords" | "NextToken"));
        query
    }
}

/// Returns a field, or a list's item counted from 1, and creates it if it is missing.
fn child<'a>(parent: &'a mut Value, segment: &str) -> &'a mut Value {
    let Ok(number) = segment.parse::<usize>() else { return &mut parent[segment] };

    let mut list = items(parent).to_vec();
    list.resize(list.len().max(number), Value::Null);
    *parent = list.into();
    &mut parent[number - 1]
}

/// An error response, as opposed to a failure of the emulator.
#[derive(Debug)]
pub(crate) struct ApiError {
    pub(crate) status: u16,
    pub(crate) body: String,
}

impl ApiError {
    pub(crate) fn new(service: &str, status: u16, code: &str, message: &str) -> Self {
        let error = Element::new("Error", &[("Code", code), ("Message", &escape(message))]);
        let body = match service {
            "s3" => error.to_string(),
            "freetier" | "kms" | "ssm" | "servicequotas" => json!({"__type": code, "message": message}).to_string(),
            "ec2" => format!("<Response><Errors>{error}</Errors></Response>"),
            _ => format!("<ErrorResponse>{error}</ErrorResponse>"),
        };
        Self { status, body }
    }

    pub(crate) fn validation(message: &str) -> Self {
        Self::new("autoscaling", 400, "ValidationError", message)
    }
}

impl fmt::Display for ApiError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "HTTP {}: {}", self.status, self.body)
    }
}

impl std::error::Error for ApiError {}
