//! The tags of a stack itself. They follow its template, so a command that updates the deployed template does not apply
//! the cluster file's pending changes.

use control_plane_aws::{Aws, AwsError};
use serde_json::Value;
use std::collections::BTreeMap;

/// The output that lists the keys of the cluster file's `tags`.
pub(crate) const TAG_KEYS: &str = "TagKeys";

pub(super) type Tags = BTreeMap<String, String>;

#[derive(Default)]
pub(super) struct Deployed {
    tags: Tags,
    /// The output [`TAG_KEYS`]. Any other tag was set by somebody else.
    own_keys: String,
}

impl Deployed {
    pub(super) async fn observe(aws: &Aws, stack: &str) -> Result<Self, AwsError> {
        let (described, tags) = tokio::try_join!(aws.stack(stack), aws.stack_tags(stack))?;
        let own_keys = described.and_then(|mut stack| stack.outputs.remove(TAG_KEYS));
        Ok(Self { tags, own_keys: own_keys.unwrap_or_default() })
    }

    /// Returns all tags that the stack should have with `template`, or `None` if there are none to set or remove.
    pub(super) fn plan(mut self, template: &Value) -> Option<Tags> {
        let wanted = of_template(template);
        if wanted.is_empty() && self.own_keys.is_empty() {
            return None;
        }

        for key in self.own_keys.split(',') {
            self.tags.remove(key);
        }
        self.tags.extend(wanted);
        Some(self.tags)
    }
}

fn of_template(template: &Value) -> Tags {
    let keys = template["Outputs"][TAG_KEYS]["Value"].as_str().unwrap_or_default();
    let resources = template["Resources"].as_object().into_iter().flatten();
    let tags = resources.filter_map(|(_, resource)| resource["Properties"]["Tags"].as_array()).flatten();

    tags.filter_map(|tag| Some((tag["Key"].as_str()?.to_owned(), tag["Value"].as_str()?.to_owned())))
        .filter(|(key, _)| keys.split(',').any(|listed| listed == key))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_stack_gets_the_cluster_files_tags_and_keeps_foreign_ones() {
        let tags = json!([{"Key": "Name", "Value": "built in"}, {"Key": "a", "Value": "new"}]);
        let resources = json!({"Bucket": {"Properties": {"Tags": tags}}});
        let untagged = json!({"Resources": resources});
        let tagged = json!({"Resources": resources, "Outputs": {TAG_KEYS: {"Value": "a"}}});

        for (tags, own_keys, template, expected) in [
            (json!({"foreign": "1"}), "", &untagged, Value::Null),
            (json!({}), "", &tagged, json!({"a": "new"})),
            (json!({"a": "old", "b": "old", "foreign": "1"}), "a,b", &tagged, json!({"a": "new", "foreign": "1"})),
            (json!({"a": "old"}), "a", &untagged, json!({})),
        ] {
            let deployed = Deployed { tags: serde_json::from_value(tags).unwrap(), own_keys: own_keys.into() };

            assert_eq!(json!(deployed.plan(template)), expected);
        }
    }
}
