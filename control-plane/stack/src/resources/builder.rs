//! The cluster template under construction, with its inputs.

use crate::components::Architecture;
use crate::error::at_most;
use crate::policy::{Statement, allow, document};
use crate::template::{Resource, tag_list};
use crate::{Config, Error, Facts, Features, Names, Template};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const MAX_TRUST_POLICY: usize = 2048;
const MAX_INLINE_POLICIES: usize = 10_240;

pub(super) struct Builder<'a> {
    pub(super) config: &'a Config,
    pub(super) names: &'a Names,
    pub(super) facts: &'a Facts,
    pub(super) features: &'a Features,
    pub(super) template: Template,
}

impl<'a> Builder<'a> {
    pub(super) fn new(config: &'a Config, facts: &'a Facts, features: &'a Features) -> Self {
        let names = &config.names;
        let template = Template::new(format!("Kubernetes control plane {} in {}", names.cluster, names.environment));
        Self { config, names, facts, features, template }
    }

    pub(super) fn controller_architecture(&self) -> Architecture {
        self.features.architectures.of(&self.config.instance_type)
    }

    pub(super) fn tags(&self, role: &str) -> Vec<Value> {
        tag_list(self.names.tags(role))
    }

    /// An ARN in the cluster's account.
    pub(super) fn arn(&self, service: &str, resource: &str) -> String {
        self.names.arn(service, &self.facts.account_id, resource)
    }

    /// The route tables that the controllers maintain.
    pub(super) fn route_tables(&self) -> BTreeSet<&'a String> {
        self.facts.route_tables.values().flatten().filter(|_| self.config.clusterip_routes).collect()
    }

    /// Trusts the account's principals whose own policies allow them to assume the role.
    pub(super) fn trust_account(&self) -> Statement {
        allow(&["sts:AssumeRole"]).principal(json!({"AWS": self.arn("iam", "root")}))
    }

    /// Adds a role and the output `{id}Arn`. CloudFormation names the role, so it cannot collide or be too long.
    pub(super) fn role(
        &mut self,
        id: &str,
        path: &str,
        trust: &[Statement],
        permissions: &[Statement],
    ) -> Result<Resource, Error> {
        let (trust, policy) = (document(trust), document(permissions));
        at_most(&format!("the length of the trust policy of {id}"), trust.to_string().len(), MAX_TRUST_POLICY)?;
        at_most(&format!("the length of the policy of {id}"), policy.to_string().len(), MAX_INLINE_POLICIES)?;
        let mut properties = json!({"Path": path, "AssumeRolePolicyDocument": trust, "Tags": self.tags("iam")});
        if !permissions.is_empty() {
            properties["Policies"] = json!([{"PolicyName": "permissions", "PolicyDocument": policy}]);
        }
        if let Some(boundary) = &self.features.permissions_boundary {
            properties["PermissionsBoundary"] = json!(boundary);
        }

        let role = self.template.add(id, "AWS::IAM::Role", properties);
        self.template.output(&format!("{id}Arn"), role.arn());
        Ok(role)
    }
}
