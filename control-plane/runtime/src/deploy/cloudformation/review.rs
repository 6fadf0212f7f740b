//! Describes resource changes, and refuses those that a running cluster would not survive.

use super::{GROUP, INTERFACE};
use crate::code::Code;
use anyhow::Result;
use control_plane_aws::{ChangeAction, ResourceChange};
use control_plane_stack::is_node_group;
use e2d_terminal::exit::Exit;
use serde_json::Value;
use std::collections::BTreeSet;

/// Refuses an update that adds, replaces or deletes a controller, a bucket, the key or the issuer.
pub(crate) fn check(changes: &[ResourceChange]) -> Result<()> {
    let recreate = "revert the change, or run `control-plane down` and then `up`, which restores from the backups";
    let revert = "revert the change; the backups stay in the bucket and under the key that they were created with";
    let issuer = "revert the change; the trust policies of IAM roles name the issuer";
    for (kinds, hint) in [
        (&[GROUP, INTERFACE][..], recreate),
        (&["AWS::S3::Bucket", "AWS::KMS::Key"], revert),
        (&["AWS::CloudFront::Distribution"], issuer),
    ] {
        let refused: Vec<String> = (changes.iter())
            .filter(|change| !is_node_group(&change.logical_id))
            .filter(|change| kinds.contains(&change.kind.as_str()) && change.action != ChangeAction::Update)
            .map(describe)
            .collect();
        if !refused.is_empty() {
            let error = Code::ChangeRefused.error(format!("refusing to {}", refused.join("; ")));
            return Err(error.hint(hint).exit(Exit::BadConfiguration).into());
        }
    }
    Ok(())
}

pub(crate) fn describe(change: &ResourceChange) -> String {
    let ResourceChange { action, logical_id, kind, properties } = change;
    let verb = match action {
        ChangeAction::Create => "create",
        ChangeAction::Update => "update",
        ChangeAction::Replace => "replace",
        ChangeAction::Delete => "delete",
    };
    let properties: Vec<&str> = properties.iter().map(String::as_str).collect();
    let separator = if properties.is_empty() { "" } else { ": " };
    format!("{verb} {logical_id} ({kind}){separator}{}", properties.join(", "))
}

/// Lists the resources of a new stack. Asking CloudFormation instead would leave an empty stack behind.
pub(crate) fn initial_changes(template: &str) -> Result<Vec<ResourceChange>> {
    let template: Value = serde_json::from_str(template)?;
    let changes = template["Resources"].as_object().into_iter().flatten().map(|(id, resource)| ResourceChange {
        action: ChangeAction::Create,
        logical_id: id.clone(),
        kind: resource["Type"].as_str().unwrap_or_default().into(),
        properties: BTreeSet::new(),
    });
    Ok(changes.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stateful_resources_may_only_be_updated_in_place() {
        let review = |kind: &str, action| {
            check(&[ResourceChange {
                action,
                logical_id: "A".into(),
                kind: kind.into(),
                properties: ["P".into()].into(),
            }])
        };
        for kind in [GROUP, INTERFACE, "AWS::S3::Bucket", "AWS::KMS::Key"] {
            review(kind, ChangeAction::Update).unwrap();
            for action in [ChangeAction::Create, ChangeAction::Replace, ChangeAction::Delete] {
                assert_eq!(Code::of(&review(kind, action).unwrap_err()), Code::ChangeRefused);
                review("AWS::EC2::SecurityGroupIngress", action).unwrap();
            }
        }
        let error = review(INTERFACE, ChangeAction::Replace).unwrap_err();
        assert_eq!(error.to_string(), "refusing to replace A (AWS::EC2::NetworkInterface): P");
    }
}
