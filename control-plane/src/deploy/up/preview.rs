//! Describes a plan to the operator.

use super::desired::{Desired, Request};
use super::observe::Survey;
use super::plan::{Action, plan};
use crate::deploy::cloudformation::{self, StackState};
use crate::deploy::operation::{Activity, Record};
use anyhow::Result;
use control_plane_aws::{ChangeAction, Group};

/// Lists the actions with the changes to each resource. Fails where `up` would refuse.
pub(crate) async fn detailed(request: &Request) -> Result<String> {
    let Survey { desired, observed } = &Survey::take(request).await?;
    let actions = plan(observed)?;
    let mut lines = placement(request, desired);
    let mut needs_roll = false;
    for action in &actions {
        lines.push(format!("* {}", describe(request, action)));
        let changes = match *action {
            Action::CreateStack(layer) => cloudformation::initial_changes(desired.template(layer))?,
            Action::UpdateStack(layer) if observed.state(layer) == StackState::Ready => {
                let changes = Box::pin(request.stack(layer).preview(desired.template(layer))).await?;
                cloudformation::check(&changes)?;
                changes
            }
            _ => Vec::new(),
        };
        needs_roll |=
            changes.iter().any(|one| one.kind == "AWS::EC2::LaunchTemplate" && one.action != ChangeAction::Create);
        lines.extend(changes.iter().map(|change| format!("    {}", cloudformation::describe(change))));
    }
    if actions.is_empty() {
        lines.push("No changes to AWS resources. `control-plane addons plan` checks the add-ons.".into());
        lines.extend(next_steps(&observed.record, &observed.groups));
    } else if needs_roll && observed.groups.iter().any(|group| group.active().is_some()) {
        lines.push("Next: `control-plane up`, then `control-plane roll` to replace the running controllers".into());
    } else {
        lines.push("Next: `control-plane up`".into());
    }
    Ok(lines.join("\n") + "\n")
}

/// Lists the actions.
pub(super) fn summary(request: &Request, survey: &Survey, actions: &[Action]) -> String {
    let mut lines = placement(request, &survey.desired);
    lines.extend(actions.iter().map(|action| format!("* {}", describe(request, action))));
    lines.join("\n")
}

/// Lists what remains for the operator to do once the stack is up to date.
pub(crate) fn next_steps(record: &Record, groups: &[Group]) -> Vec<String> {
    let step = match record.activity(groups) {
        Activity::New => Some("The controllers have not been started. Next: `control-plane up`"),
        Activity::Paused => Some("The cluster is paused and was not started. Next: `control-plane resume`"),
        Activity::Rolling => Some("A roll is unfinished, so no group was scaled. Next: `control-plane roll`"),
        Activity::Running => (record.pause.as_ref())
            .filter(|pause| !pause.agents.is_empty())
            .map(|_| "An earlier pause scaled the agent groups to 0. Next: `control-plane resume`"),
    };
    let (outdated, all) = (groups.iter().filter(|group| group.is_outdated()).count(), groups.len());
    let roll = (outdated > 0 && record.activity(groups) == Activity::Running)
        .then(|| format!("{outdated} of {all} controllers run an older launch template. Next: `control-plane roll`"));
    step.map(String::from).into_iter().chain(roll).collect()
}

fn placement(request: &Request, desired: &Desired) -> Vec<String> {
    let Desired { facts, image_name, subnets, isolated, .. } = desired;
    let zone = facts.hosted_zone_id.as_deref().unwrap_or("private zone");
    let mut lines = vec![
        format!("Plan for {}", request.target.describe()),
        format!("  Identity  {}", request.target.caller_arn),
        format!("  API       {} ({zone}), Kubernetes {}", request.config.endpoint, request.config.kubernetes_version),
        format!("  Image     {} ({image_name})", facts.image.id),
        format!("  VPC       {}", facts.vpc_id),
    ];
    for subnet in subnets {
        let remark = match (subnet.public, isolated.contains(&subnet.id)) {
            (true, _) => ", public: the controller gets an Elastic IP, but Pods need subnets with a NAT gateway",
            (_, true) => ", no default route: the first boot needs VPC endpoints and mirrors",
            _ => "",
        };
        lines.push(format!("  Subnet    {} ({}){remark}", subnet.id, subnet.zone));
    }
    lines
}

pub(super) fn describe(request: &Request, action: &Action) -> String {
    let names = &request.target.names;
    match action {
        Action::DeleteFailedStack(layer) => format!("delete failed stack {}", layer.stack(names)),
        Action::ContinueRollback(layer) => format!("resume the rollback of stack {}", layer.stack(names)),
        Action::CreateStack(layer) => format!("create stack {}", layer.stack(names)),
        Action::UpdateStack(layer) => format!("update stack {}", layer.stack(names)),
        Action::ReencryptSecrets => format!(
            "re-encrypt the existing secrets with {}; roles without access to that key, such as those of \
             Pulumi-managed controllers, can then no longer read them or boot an instance",
            names.key_alias()
        ),
        Action::CreateSecrets(secrets) => format!("create secrets in {}: {}", names.secrets_path(), secrets.join(", ")),
        Action::CreatePoolKey => format!("store the service pool's key in {}", names.secrets_path()),
        Action::UploadPackage => {
            format!("upload e2d and control-plane ({} MiB)", request.package.size.div_ceil(1 << 20))
        }
        Action::ResetRecord => "clear the operation record of the deleted stack".into(),
        Action::PublishOutputs => "publish the outputs in Parameter Store".into(),
        Action::RemoveRoutes => "remove the ClusterIP routes".into(),
        Action::StartControllers => "scale the controller groups to 1".into(),
        Action::MarkStarted => "record that the cluster has started".into(),
    }
}
