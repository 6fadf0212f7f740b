//! The Datadog settings of a cluster file.

use super::{Cluster, ClusterFile};
use serde_json::{Value, json};

impl ClusterFile {
    /// The store that holds the Datadog keys, or `None` if Datadog is disabled.
    pub(crate) fn datadog_secrets(&self, cluster: &Cluster) -> Option<String> {
        let default = || match self.environment() {
            Some(environment) => format!("ssm:/Infrastructure/{environment}/common"),
            None => "/etc/kubernetes/datadog".into(),
        };
        let custom = cluster.datadog_secrets.as_ref().map(|store| store.trim_end_matches('/').to_owned());
        cluster.has_datadog().then(|| custom.unwrap_or_else(default))
    }
}

impl Cluster {
    pub fn has_datadog(&self) -> bool {
        self.addons.enabled.get("datadog") == Some(&true)
    }

    /// Adds the settings to a cluster in user data. Adds nothing while Datadog is disabled, which avoids a roll.
    pub(super) fn add_datadog_fields(&self, fields: &mut Value) {
        if self.has_datadog() {
            fields["addons"] = json!({"enabled": {"datadog": true}, "datadog_site": self.addons.datadog_site});
            fields["datadog_secrets"] = json!(self.datadog_secrets);
            fields["dd_forward_audit_logs"] = json!(self.dd_forward_audit_logs);
        }
    }

    /// Omits the value, in case it is the key itself. An SSM path goes into IAM policies, so it has no wildcards.
    pub(super) fn datadog_problem(&self) -> Option<String> {
        let store = self.datadog_secrets.as_ref()?.trim_end_matches('/');
        let is_name =
            |name: &str| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c));
        let is_valid = store.strip_prefix("ssm:/").map_or(store.starts_with('/'), |path| path.split('/').all(is_name));
        (!is_valid).then(|| "datadog_secrets must be `ssm:/PATH` or the absolute path of a directory".into())
    }
}
