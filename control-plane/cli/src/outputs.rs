//! `control-plane outputs`: prints a deployed cluster's outputs under the Pulumi module's names.

use super::target::{FormatArgs, TargetArgs};
use anyhow::Result;
use clap::Args;
use control_plane_runtime::deploy::deployed::Deployed;
use control_plane_runtime::deploy::kubeconfig::CA_BUNDLE;
use control_plane_runtime::deploy::{api_address, discovery};
use control_plane_runtime::node::controller::SecretReadError;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Table};
use serde_json::{Value, json};

/// Arguments of `outputs`.
#[derive(Debug, Args)]
#[command(after_help = "The JSON has the layout of `pulumi stack output --json`, and includes the IAM kubeconfig.\n\n\
    Examples:\n  control-plane outputs --output json | jq -r '.\"k8s-controllers\"[0].iam_kubeconfig'\n  \
    control-plane outputs --facts > facts.json")]
pub struct OutputsArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    format: FormatArgs,
    /// Include an admin kubeconfig with a newly issued private key (with --output json)
    #[arg(long)]
    show_secrets: bool,
    /// Print the facts file for `control-plane addons` instead
    #[arg(long, conflicts_with = "json")]
    facts: bool,
}

impl OutputsArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let is_table = !self.format.is_json() && !self.facts;
        if self.show_secrets && is_table {
            return Err(super::usage("--show-secrets requires --output json"));
        }

        let value = self.target.run(async |target| self.collect(&Deployed::load(&target).await?).await)?;
        if !is_table {
            return output::print(&output::json(&value)?);
        }

        let mut table = Table::new(&["OUTPUT", "VALUE"]);
        add_rows(&mut table, "", &value);
        output::print(&table.text())
    }

    /// Returns what `control-plane outputs` prints: the add-on facts with `--facts`, and otherwise the stack's outputs.
    ///
    /// JSON output also has the kubeconfigs, in the layout of `pulumi stack output --json`. An admin certificate is
    /// issued only with `--show-secrets`.
    async fn collect(&self, deployed: &Deployed) -> Result<Value> {
        let Deployed { target, outputs, .. } = deployed;
        if self.facts {
            return Ok(json!(discovery::addon_facts(deployed).await?));
        }

        let mut value = json!(outputs);
        if let Value::Object(features) = json!(deployed.features) {
            for (name, output) in features {
                value[name] = output;
            }
        }
        if !self.format.is_json() {
            return Ok(value);
        }

        let mut endpoint = deployed.endpoint();
        if let Some(balancer) = Box::pin(api_address::active_load_balancer(deployed)).await? {
            endpoint.server.clone_from(&balancer.url);
        }

        let ca = target.aws.parameter(&format!("{}/{CA_BUNDLE}", target.names.secrets_path())).await?;
        let ca = ca.ok_or_else(|| SecretReadError::NoSecret(CA_BUNDLE.into()))?;
        let iam_config = endpoint.iam(&ca, Some(&outputs.admin_role_arn), None)?;
        value["iam_kubeconfig"] = json!(target.cluster.enable_iam_authenticator.then_some(iam_config.as_str()));

        value["admin_kubeconfig"] = if self.show_secrets {
            endpoint.admin(&target.secrets().await?, None)?.as_str().into()
        } else {
            "[secret]".into()
        };
        // The Pulumi module stored one certificate. Here each request issues its own.
        value["is_admin_cert_expired"] = false.into();
        Ok(json!({"k8s-controllers": [value]}))
    }
}

fn add_rows(table: &mut Table, path: &str, value: &Value) {
    let name = path.trim_start_matches('.');
    match value {
        Value::Object(fields) => fields.iter().for_each(|(key, one)| add_rows(table, &format!("{name}.{key}"), one)),
        Value::Array(items) => (0..).zip(items).for_each(|(n, one)| add_rows(table, &format!("{name}[{n}]"), one)),
        Value::Null => {}
        Value::String(text) => table.row([name.into(), text.clone()]),
        other => table.row([name.into(), other.to_string()]),
    }
}
