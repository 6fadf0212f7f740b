//! Describes a plan to the operator: for `plan`, and for the question of `up`.

mod report;

use super::desired::{Desired, Request};
use super::diff::{self, template::Template};
use super::exposure;
use super::observe::Survey;
use super::plan::{Action, plan};
use crate::deploy::cloudformation::{self, Layer, StackState};
use crate::deploy::operation::{Activity, Record};
use anyhow::Result;
use control_plane_aws::Group;
use control_plane_stack::{LoadBalancer, NodeGroup, Scheme};
use e2d_terminal::output::Format;
use report::{Report, Step};

/// Returns the output of `control-plane plan`: the actions of `up`, the changes to each setting and resource, and the
/// next command to run. Fails where `up` would refuse.
pub async fn detailed(request: &Request, format: Format) -> Result<String> {
    let survey = Survey::checked(request).await?;
    let Survey { desired, observed, .. } = &survey;
    let actions = plan(observed)?;

    let mut report = report(request, &survey, &actions);
    for (action, step) in actions.iter().zip(&mut report.actions) {
        match *action {
            Action::CreateStack(layer) => step.resources = cloudformation::initial_changes(desired.template(layer))?,
            // Only a change set shows which resources an update replaces. It is not executed.
            Action::UpdateStack(layer) if observed.state(layer) == StackState::Ready => {
                step.resources = Box::pin(request.stack(layer).preview(survey.template_to_deploy(layer))).await?;
                cloudformation::check(&step.resources)?;
            }
            _ => {}
        }
    }

    let has_running_controller = observed.groups.iter().any(|group| group.active().is_some());
    let is_new_restore = request.origin.as_ref().is_some_and(|origin| !origin.is_recorded);
    if actions.is_empty() {
        report.next.push("No changes to AWS resources. `control-plane addons plan` checks the add-ons.".into());
        report.next.extend(next_steps(&observed.record, &observed.groups));
        report.next.extend(worker_steps(&observed.record, &observed.groups, &observed.node_groups));
    } else if report.roll.is_needed() && has_running_controller {
        report.next.push(format!("Next: `control-plane up`, then `control-plane roll` to replace {}", report.roll));
    } else if is_new_restore {
        report.next.push("Next: `control-plane up`, with the same --restore-from".into());
    } else {
        report.next.push("Next: `control-plane up`".into());
    }

    Ok(match format {
        Format::Json => serde_json::to_string_pretty(&report)? + "\n",
        Format::Table => report.text() + "\n",
    })
}

/// Lists the actions and the changed settings, without creating a change set.
pub(super) fn summary(request: &Request, survey: &Survey, actions: &[Action]) -> String {
    let mut report = report(request, survey, actions);
    if actions.is_empty() {
        report.exposure.clear();
    }
    report.text() + "\n"
}

/// Lists what remains for the operator to do once the stack is up to date.
pub fn next_steps(record: &Record, groups: &[Group]) -> Vec<String> {
    let step = match record.activity(groups) {
        Activity::New => Some("The controllers have not been started. Next: `control-plane up`"),
        Activity::Paused => Some("The cluster is paused and was not started. Next: `control-plane resume`"),
        Activity::Rolling => Some("A roll is unfinished, so no group was scaled. Next: `control-plane roll`"),
        Activity::Running => (record.pause.as_ref())
            .filter(|pause| !pause.agents.is_empty())
            .map(|_| "An earlier pause scaled the node groups to 0. Next: `control-plane resume`"),
    };
    let (outdated, all) = (groups.iter().filter(|group| group.is_outdated()).count(), groups.len());
    let roll = (outdated > 0 && record.activity(groups) == Activity::Running)
        .then(|| format!("{outdated} of {all} controllers run an older launch template. Next: `control-plane roll`"));
    step.map(String::from).into_iter().chain(roll).collect()
}

/// Asks for a roll if a running cluster has outdated workers.
pub fn worker_steps(record: &Record, controllers: &[Group], node_groups: &[Group]) -> Option<String> {
    let workers = node_groups.iter().flat_map(|group| {
        let active = group.instances.iter().filter(|instance| !instance.is_terminating());
        active.map(|instance| instance.template_version != group.template_version)
    });
    let (outdated, all) = (workers.clone().filter(|is_outdated| *is_outdated).count(), workers.count());
    (outdated > 0 && record.activity(controllers) == Activity::Running)
        .then(|| format!("{outdated} of {all} workers run an older launch template. Next: `control-plane roll`"))
}

/// Describes the planned `actions` without calling AWS. For a stack update, it compares the deployed and the desired
/// template. The report also says which machines need a roll afterwards, and which ports are reachable from where.
fn report(request: &Request, survey: &Survey, actions: &[Action]) -> Report {
    let target = &request.target;
    let desired = &survey.desired;
    let mut report = Report {
        heading: heading(request, desired),
        cluster: target.name.clone(),
        account: target.account.clone(),
        region: target.names.region.clone(),
        warnings: survey.warnings.clone(),
        ..Report::default()
    };

    for action in actions {
        let mut step = Step { action: name(action), description: describe(request, action), ..Step::default() };
        if let Action::UpdateStack(layer) = *action {
            let deployed = survey.deployed_templates[layer as usize].as_deref().unwrap_or_default();
            if let (Ok(old), Ok(new)) = (Template::parse(deployed), Template::parse(desired.template(layer))) {
                step.settings = diff::changes(&old, &new, &survey.settings);
                step.resources = diff::resources(&old, &new);
            } else {
                let stack = layer.stack(&target.names);
                report.warnings.push(format!("cannot list the changed settings: stack {stack} has no JSON template"));
            }
        }

        for change in &step.settings {
            report.roll.extend(&change.roll);
        }
        report.actions.push(step);
    }

    if let Ok(template) = Template::parse(desired.template(Layer::Controllers)) {
        report.exposure = exposure::list(&template, target.cluster.workload_identity);
    }
    report
}

/// Returns the first lines of a plan: a title, then aligned rows that summarize the desired cluster.
fn heading(request: &Request, desired: &Desired) -> Vec<String> {
    let Desired { facts, image_labels, subnets, isolated, features, .. } = desired;
    let config = &request.config;

    let dns_zone = facts.hosted_zone_id.as_deref().unwrap_or("private zone");
    let controllers = format!("{} x {}, {} GiB", config.controller_count, config.instance_type, config.root_volume_gib);
    let mut rows = vec![
        ("Identity", request.target.caller_arn.clone()),
        ("API", format!("{} ({dns_zone}), Kubernetes {}", config.endpoint, config.kubernetes_version)),
        ("Controllers", controllers),
    ];

    rows.extend(features.node_groups.iter().map(|group| ("Node group", describe_node_group(group))));
    rows.extend(features.load_balancer.iter().map(|settings| ("Load balancer", describe_load_balancer(settings))));
    for (label, names) in [("Replica", &features.replica), ("Restored from", &features.restore_source)] {
        if let Some(names) = names {
            rows.push((label, format!("{} ({})", names.backup_url(&facts.account_id), names.region)));
        }
    }

    rows.extend(image_labels.iter().map(|label| ("Image", label.clone())));
    rows.push(("VPC", facts.vpc_id.clone()));
    for subnet in subnets {
        let remark = match (subnet.public, isolated.contains(&subnet.id)) {
            (true, _) => ", public: the controller gets an Elastic IP",
            (_, true) => ", no default route: the first boot needs VPC endpoints and mirrors",
            _ => "",
        };
        rows.push(("Subnet", format!("{} ({}){remark}", subnet.id, subnet.zone)));
    }

    let rows = rows.into_iter().map(|(label, value)| format!("  {label:<15}{value}"));
    std::iter::once(format!("Plan for {}", request.target.describe())).chain(rows).collect()
}

fn describe_node_group(group: &NodeGroup) -> String {
    let NodeGroup { name, min_size, max_size, rootfs_size_gb, .. } = group;
    let (types, market) = (group.instance_types.join(" or "), if group.spot { ", Spot" } else { "" });
    let image = group.ami_id.as_ref().map_or_default(|id| format!(", {id}"));
    format!("{name}: {min_size} to {max_size} x {types}, {rootfs_size_gb} GiB{market}{image}")
}

fn describe_load_balancer(settings: &LoadBalancer) -> String {
    let scheme = if settings.scheme == Scheme::Internal { "internal" } else { "internet-facing" };
    let names = if settings.domains.is_empty() { "its own DNS name".into() } else { settings.domains.join(", ") };
    format!("{scheme}, for {names}")
}

/// The action's name in the JSON form.
fn name(action: &Action) -> &'static str {
    match action {
        Action::DeleteFailedStack(_) => "delete_failed_stack",
        Action::ContinueRollback(_) => "continue_rollback",
        Action::CreateStack(_) => "create_stack",
        Action::UpdateStack(_) => "update_stack",
        Action::DeployIssuer => "deploy_issuer",
        Action::PublishIssuerKeys => "publish_issuer_keys",
        Action::ReencryptSecrets => "reencrypt_secrets",
        Action::CreateSecrets(_) => "create_secrets",
        Action::CreatePoolKey => "create_pool_key",
        Action::ImportSecrets => "import_secrets",
        Action::DeployReplica(_) => "deploy_replica",
        Action::UpdateReplica => "update_replica",
        Action::DetachReplica => "detach_replica",
        Action::UploadPackage => "upload_package",
        Action::UploadSettings => "upload_settings",
        Action::RecordRelease => "record_release",
        Action::ResetRecord => "reset_record",
        Action::PublishOutputs => "publish_outputs",
        Action::TagParameters(_) => "tag_parameters",
        Action::RemoveRoutes => "remove_routes",
        Action::SetMinSizes(_) => "set_min_sizes",
        Action::StartControllers => "start_controllers",
        Action::MarkStarted => "mark_started",
    }
}

/// Describes an action in one line, for the plan and for the progress output of `up`.
pub(super) fn describe(request: &Request, action: &Action) -> String {
    let names = &request.target.names;
    let replica = request.replica.as_ref().map_or(names, |replica| &replica.names);

    match action {
        Action::ImportSecrets => format!("copy the source cluster's secrets to {}", names.secrets_path()),
        Action::TagParameters(owner) => {
            format!("update the tags of the parameters in {}", owner.target(request).names.secrets_path())
        }
        Action::DeployReplica(layer) => format!("deploy stack {} in {}", layer.stack(replica), replica.region),
        Action::UpdateReplica => format!("copy the secrets and token issuers to the replica in {}", replica.region),
        Action::DetachReplica => "stop copying the secrets to the replica, which is kept".into(),
        Action::DeleteFailedStack(layer) => format!("delete failed stack {}", layer.stack(names)),
        Action::ContinueRollback(layer) => format!("resume the rollback of stack {}", layer.stack(names)),
        Action::CreateStack(layer) => format!("create stack {}", layer.stack(names)),
        Action::UpdateStack(layer) => format!("update stack {}", layer.stack(names)),
        Action::DeployIssuer => format!("deploy stack {}, which serves the public token issuer", names.issuer_stack()),
        Action::PublishIssuerKeys => "publish the issuer's discovery document and public keys".into(),
        Action::ReencryptSecrets => format!(
            "re-encrypt the existing secrets with {}; roles without access to that key, such as those of \
             Pulumi-managed controllers, can then no longer read them or boot an instance",
            names.key_alias()
        ),
        Action::CreateSecrets(secrets) => format!("create secrets in {}: {}", names.secrets_path(), secrets.join(", ")),
        Action::CreatePoolKey => format!("store the service pool's key in {}", names.secrets_path()),
        Action::UploadPackage => {
            let size: u64 = request.artifacts.iter().map(|artifact| artifact.package.size).sum();
            let scope = if request.artifacts.len() > 1 { " for amd64 and arm64" } else { "" };
            format!("upload e2d and control-plane{scope} ({} MiB)", size.div_ceil(1 << 20))
        }
        Action::UploadSettings => "upload the settings that do not fit into user data".into(),
        Action::RecordRelease => format!("record the checksums of Kubernetes {}", request.config.kubernetes_version),
        Action::ResetRecord => "clear the operation record of the deleted stack".into(),
        Action::PublishOutputs => "publish the outputs in Parameter Store".into(),
        Action::RemoveRoutes => "remove the ClusterIP routes".into(),
        Action::SetMinSizes(sizes) => {
            let sizes: Vec<String> = sizes.iter().map(|(group, size)| format!("{group} to {size}")).collect();
            format!("set the minimum size of {}", sizes.join(", "))
        }
        Action::StartControllers => "scale the controller groups to 1".into(),
        Action::MarkStarted => "record that the cluster has started".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use control_plane_aws::{GroupInstance, Size};

    /// A group at launch template version 2.
    fn group(instances: &[(&str, &str)]) -> Group {
        let instance = |(lifecycle, version): &(&str, &str)| GroupInstance {
            lifecycle: (*lifecycle).into(),
            template_version: Some((*version).into()),
            ..GroupInstance::default()
        };
        Group {
            size: Size { min: 0, max: 3, desired: instances.len().try_into().unwrap() },
            template_version: Some("2".into()),
            instances: instances.iter().map(instance).collect(),
            ..Group::default()
        }
    }

    #[test]
    fn any_outdated_worker_of_a_running_cluster_asks_for_a_roll() {
        let (record, running) = (Record { started: true, ..Record::default() }, [group(&[("InService", "2")])]);
        let workers = [group(&[("InService", "2"), ("InService", "1"), ("Terminating:Wait", "1")])];
        let expected = "1 of 2 workers run an older launch template. Next: `control-plane roll`";
        assert_eq!(worker_steps(&record, &running, &workers).unwrap(), expected);
        assert_eq!(worker_steps(&record, &running, &running), None);
        assert_eq!(worker_steps(&record, &[group(&[])], &workers), None);
    }
}
