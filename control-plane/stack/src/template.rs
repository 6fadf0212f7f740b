//! A CloudFormation template and references between its resources.
//!
//! There is deliberately no `Fn::Sub`, so `${...}` means nothing in any string.

use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// A CloudFormation template without parameters. Equal inputs serialize to equal text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct Template {
    #[serde(rename = "AWSTemplateFormatVersion")]
    version: &'static str,
    description: String,
    pub(crate) resources: BTreeMap<String, Value>,
    outputs: BTreeMap<String, Value>,
    #[serde(skip)]
    pub(crate) settings: BTreeMap<String, String>,
}

/// The logical ID of a resource. Only [`Template::add`] creates one, so references cannot dangle.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Resource(String);

impl Resource {
    pub(crate) fn named(id: &str) -> Self {
        Self(id.into())
    }

    pub(crate) fn reference(&self) -> Value {
        json!({"Ref": self})
    }

    pub(crate) fn attribute(&self, name: &str) -> Value {
        json!({"Fn::GetAtt": [self, name]})
    }

    pub(crate) fn arn(&self) -> Value {
        self.attribute("Arn")
    }
}

impl Template {
    /// The template as compact JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        json!(self).to_string()
    }

    /// The scripts with the settings that did not fit into user data, by `s3://` URL. Upload them before deploying.
    #[must_use]
    pub fn settings(&self) -> &BTreeMap<String, String> {
        &self.settings
    }

    pub(crate) fn new(description: String) -> Self {
        let (resources, outputs, settings) = Default::default();
        Self { version: "2010-09-09", description, resources, outputs, settings }
    }

    pub(crate) fn add(&mut self, id: &str, kind: &str, properties: Value) -> Resource {
        let resource = [("Type", kind.into()), ("Properties", properties)].into_iter().collect();
        let previous = self.resources.insert(id.into(), resource);
        debug_assert!(previous.is_none(), "duplicate logical ID {id}");
        Resource(id.into())
    }

    /// Adds a resource that survives the stack's deletion, but not the rollback of its own creation.
    pub(crate) fn add_retained(&mut self, id: &str, kind: &str, properties: Value) -> Resource {
        let resource = self.add(id, kind, properties);
        self.set(&resource, "DeletionPolicy", "RetainExceptOnCreate".into());
        self.set(&resource, "UpdateReplacePolicy", "Retain".into());
        resource
    }

    /// Sets a resource attribute, such as `DependsOn`.
    pub(crate) fn set(&mut self, resource: &Resource, attribute: &str, value: Value) {
        self.resources.entry(resource.0.clone()).or_default()[attribute] = value;
    }

    pub(crate) fn set_property(&mut self, resource: &Resource, property: &str, value: Value) {
        self.resources.entry(resource.0.clone()).or_default()["Properties"][property] = value;
    }

    pub(crate) fn output(&mut self, key: &str, value: impl Serialize) {
        self.outputs.insert(key.into(), json!({"Value": value}));
    }
}

pub(crate) fn tag_list(tags: BTreeMap<String, String>) -> Vec<Value> {
    tags.into_iter().map(|(key, value)| json!({"Key": key, "Value": value})).collect()
}
