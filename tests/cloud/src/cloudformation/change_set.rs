//! A change set: validates a template, and reports how it differs from a stack.

use super::stack::{Revision, Stack};
use super::template::{self, Change, Recreation};
use crate::api::Api;
use crate::query::{ApiError, Query};
use crate::resource::{entries, scalar};
use crate::{Element, lock};
use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

const NO_CHANGES: &str =
    "The submitted information didn't contain changes. Submit different information to create a change set.";

const INVALID: &str = "The following hook(s)/validation failed: [AWS::EarlyValidation::ResourceExistenceCheck]. To \
    troubleshoot Early Validation errors, use the DescribeEvents API for detailed failure information.";

pub(super) struct ChangeSet {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) stack_id: String,
    /// `None` if the change set failed, because nothing would change or validation rejected it.
    pub(super) revision: Option<Revision>,
    changes: Vec<Change>,
    /// The events of a failed early validation.
    pub(super) errors: Vec<Element>,
}

impl ChangeSet {
    pub(super) fn new(id: String, name: &str, stack: &Stack, revision: Revision) -> Result<Self> {
        let changes = template::changes(&revision.template, &stack.resources)?;
        let has_new_metadata = entries(&revision.template["Resources"])
            .any(|(id, resource)| resource["Metadata"] != stack.revision.template["Resources"][id]["Metadata"]);
        let differs = !changes.is_empty()
            || has_new_metadata
            || revision.tags != stack.revision.tags
            || revision.template["Outputs"] != stack.revision.template["Outputs"];
        Ok(Self {
            id,
            name: name.into(),
            stack_id: stack.id.clone(),
            revision: differs.then_some(revision),
            changes,
            errors: Vec::new(),
        })
    }

    /// Fails the change set if it changes this resource.
    pub(super) fn invalidate(&mut self, logical_id: &str) {
        let Some(change) = self.changes.iter().find(|change| change.logical_id == logical_id) else { return };
        self.errors.push(Element::member(&[
            ("EventType", "VALIDATION_ERROR"),
            ("LogicalResourceId", logical_id),
            ("ResourceType", &change.kind),
            ("ValidationFailureMode", "FAIL"),
            ("ValidationStatus", "FAILED"),
            ("ValidationStatusReason", "A resource with this name already exists."),
            ("ValidationPath", &format!("/Resources/{logical_id}")),
        ]));
        self.revision = None;
    }

    pub(super) fn describe(&self) -> Element {
        let (status, execution, reason) = match self.revision {
            Some(_) => ("CREATE_COMPLETE", "AVAILABLE", ""),
            None if self.errors.is_empty() => ("FAILED", "UNAVAILABLE", NO_CHANGES),
            None => ("FAILED", "UNAVAILABLE", INVALID),
        };
        let mut description = Element::member(&[
            ("ChangeSetId", &self.id),
            ("ChangeSetName", &self.name),
            ("StackId", &self.stack_id),
            ("Status", status),
            ("ExecutionStatus", execution),
            ("StatusReason", reason),
        ]);
        description.entry("Changes").children = self.changes.iter().map(describe_change).collect();
        description
    }
}

fn describe_change(change: &Change) -> Element {
    let replacement = change.properties.values().max().map_or("", |worst| match worst {
        Recreation::Never => "False",
        Recreation::Conditionally => "Conditional",
        Recreation::Always => "True",
    });
    let mut member = Element::member(&[
        ("Type", "Resource"),
        ("ResourceChange/Action", change.action),
        ("ResourceChange/LogicalResourceId", &change.logical_id),
        ("ResourceChange/ResourceType", &change.kind),
        ("ResourceChange/Replacement", replacement),
    ]);
    for (name, recreation) in &change.properties {
        member.entry("ResourceChange/Details").children.push(Element::member(&[
            ("Target/Attribute", "Properties"),
            ("Target/Name", name),
            ("Target/RequiresRecreation", &format!("{recreation:?}")),
        ]));
    }
    member
}

/// Reads the template and tags of a `CreateChangeSet` request.
pub(super) fn revision(api: &Api, query: &Query) -> Result<Revision> {
    let mut body = query.get("TemplateBody").to_owned();
    ensure!(body.len() <= 51_200, "templateBody must have length less than or equal to 51200");
    if let Some((_, url)) = query.get("TemplateURL").split_once("://") {
        let (host, path) = url.split_once('/').context("TemplateURL must be a supported URL.")?;
        let bucket = host.split_once(".s3.").map_or_default(|(bucket, _)| format!("/{bucket}"));
        let object = lock(&api.moto).send("s3", &format!("GET {bucket}/{path}"), "");
        body = object.ok().context("S3 error: The specified key does not exist.")?;
    }
    let template: Value = serde_json::from_str(&body).context("Template format error")?;
    template::order(&template).context("Template format error")?;
    let has_roles = entries(&template["Resources"]).any(|(_, entry)| scalar(&entry["Type"]).starts_with("AWS::IAM::"));
    ensure!(
        !has_roles || query.list("Capabilities.member").iter().any(|capability| capability.ends_with("_IAM")),
        ApiError::new(
            "cloudformation",
            400,
            "InsufficientCapabilitiesException",
            "Requires capabilities : [CAPABILITY_IAM]"
        )
    );
    let tag = |n, field| query.params.get(&format!("Tags.member.{n}.{field}")).cloned();
    let tags = (1..=query.params.len()).map_while(|n| tag(n, "Key").zip(tag(n, "Value"))).collect();
    Ok(Revision { body, template, tags })
}
