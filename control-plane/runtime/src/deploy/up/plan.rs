//! Decides what `up` changes. Pure.

use super::min_sizes::{self, MinSizes};
use super::{issuer, parameter_tags, replica};
use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackState};
use crate::deploy::operation::{Activity, Record};
use crate::error::Coded;
use control_plane_aws::Group;
use e2d_terminal::exit::Exit;

/// The state of the account, compared with the desired one.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent observations")]
pub(super) struct Observed {
    pub(super) stacks: [StackState; 3],
    /// Whether each stack has the desired template.
    pub(super) is_current: [bool; 3],
    pub(super) bucket: String,
    pub(super) has_bucket: bool,
    pub(super) has_backups: bool,
    /// Whether the bucket has the package of every architecture.
    pub(super) has_package: bool,
    /// Whether the bucket lacks settings that did not fit into user data.
    pub(super) lacks_settings: bool,
    /// Whether the checksums of the Kubernetes release were downloaded, and are not recorded yet.
    pub(super) lacks_release: bool,
    /// The public issuer, if the cluster file asks for one.
    pub(super) issuer: Option<issuer::Observed>,
    pub(super) replica: replica::Observed,
    /// Whether the secrets still have to be copied from the source of `--restore-from`.
    pub(super) imports_secrets: bool,
    /// Why the deployed key cannot be used.
    pub(super) key_problem: Option<String>,
    pub(super) missing_secrets: Vec<String>,
    /// Unlike the other secrets, the pool key can be added to an existing cluster.
    pub(super) has_pool_key: bool,
    /// Whether a secret is encrypted with a key other than the cluster's.
    pub(super) has_foreign_key: bool,
    pub(super) is_published: bool,
    pub(super) outdated_tags: Vec<parameter_tags::Owner>,
    /// Whether the Service CIDR is routed to a controller although routing is off.
    pub(super) has_unwanted_routes: bool,
    /// The controllers' groups.
    pub(super) groups: Vec<Group>,
    pub(super) node_groups: Vec<Group>,
    pub(super) min_sizes: min_sizes::Plan,
    pub(super) record: Record,
    /// Whether the operator allows controllers to start.
    pub(super) start: bool,
}

/// One idempotent change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    DeleteFailedStack(Layer),
    ContinueRollback(Layer),
    CreateStack(Layer),
    UpdateStack(Layer),
    ReencryptSecrets,
    CreateSecrets(Vec<String>),
    CreatePoolKey,
    ImportSecrets,
    DeployReplica(Layer),
    UpdateReplica,
    DetachReplica,
    DeployIssuer,
    PublishIssuerKeys,
    RecordRelease,
    UploadPackage,
    UploadSettings,
    ResetRecord,
    PublishOutputs,
    TagParameters(parameter_tags::Owner),
    RemoveRoutes,
    SetMinSizes(MinSizes),
    StartControllers,
    MarkStarted,
}

impl Observed {
    pub(super) fn state(&self, layer: Layer) -> StackState {
        self.stacks[layer as usize]
    }

    /// Returns the cluster's activity, ignoring the record of a stack that no longer exists.
    pub(super) fn activity(&self) -> Activity {
        if self.state(Layer::Controllers).is_deployed() { self.record.activity(&self.groups) } else { Activity::New }
    }
}

impl Action {
    /// Returns the stack that the action operates on.
    pub(super) fn layer(&self) -> Option<Layer> {
        match self {
            Self::DeleteFailedStack(layer)
            | Self::ContinueRollback(layer)
            | Self::CreateStack(layer)
            | Self::UpdateStack(layer) => Some(*layer),
            _ => None,
        }
    }
}

/// Returns the actions that bring the account to the desired state, in order, or none if it is up to date. Fails if the
/// bucket, key, secrets or stack are in a state that the operator must repair.
///
/// The bucket and the KMS key come first, then everything that a machine needs to boot, then the cluster's stack, and
/// last the start of the controllers.
pub(super) fn plan(observed: &Observed) -> Result<Vec<Action>, Coded> {
    check_storage(observed)?;
    check_cluster(observed)?;

    let Observed { missing_secrets, groups, record, .. } = observed;
    let [bucket_actions, key_actions, cluster_actions] = Layer::ALL.map(|layer| stack(observed, layer));
    let changes_cluster_stack = !cluster_actions.is_empty();
    let mut actions = [bucket_actions, key_actions].concat();

    actions.extend(secret_actions(observed));

    // IAM reads the issuer's documents when the cluster's stack creates the OIDC provider.
    if let Some(issuer) = &observed.issuer {
        if !issuer.is_current {
            actions.push(Action::DeployIssuer);
        }
        if !issuer.is_published {
            actions.push(Action::PublishIssuerKeys);
        }
    }

    // The backup replica in another region also keeps a copy of the secrets. An outage there must not block `up`.
    match &observed.replica {
        replica::Observed::Off | replica::Observed::Unreachable(_) => {}
        replica::Observed::Removed => actions.push(Action::DetachReplica),
        replica::Observed::On { outdated_stacks, is_current } => {
            actions.extend(outdated_stacks.iter().copied().map(Action::DeployReplica));
            let has_new_secrets = !missing_secrets.is_empty() || !observed.has_pool_key;
            if !is_current || has_new_secrets {
                actions.push(Action::UpdateReplica);
            }
        }
    }

    if observed.lacks_release {
        actions.push(Action::RecordRelease);
    }
    if !observed.has_package {
        actions.push(Action::UploadPackage);
    }
    if observed.lacks_settings {
        actions.push(Action::UploadSettings);
    }

    // A new stack must not inherit the pause or roll that was recorded for a deleted one.
    let mut cleared_record = record.clone();
    cleared_record.reset();
    let has_stale_record = !observed.state(Layer::Controllers).is_deployed() && cleared_record != *record;
    if has_stale_record {
        actions.push(Action::ResetRecord);
    }

    let min_sizes::Plan { lowered, raised, .. } = &observed.min_sizes;
    if !lowered.is_empty() {
        actions.push(Action::SetMinSizes(lowered.clone()));
    }
    actions.extend(cluster_actions);
    if !raised.is_empty() {
        actions.push(Action::SetMinSizes(raised.clone()));
    }

    if changes_cluster_stack || !observed.is_published {
        actions.push(Action::PublishOutputs);
    }
    actions.extend(observed.outdated_tags.iter().copied().map(Action::TagParameters));

    // Controllers that were launched with routing on would add the routes again.
    let controllers_are_current = !changes_cluster_stack && !groups.iter().any(Group::is_outdated);
    if observed.has_unwanted_routes && controllers_are_current {
        actions.push(Action::RemoveRoutes);
    }

    // During a pause or a roll, that command owns the controllers' capacity.
    let has_stopped_controller = groups.iter().any(|group| group.size.desired == 0);
    match observed.activity() {
        Activity::New if observed.start => actions.extend([Action::StartControllers, Action::MarkStarted]),
        Activity::Running if observed.start && has_stopped_controller => actions.push(Action::StartControllers),
        _ => {}
    }
    Ok(actions)
}

/// Returns the actions that leave Parameter Store with all secrets, encrypted with the cluster's KMS key.
fn secret_actions(observed: &Observed) -> Vec<Action> {
    let mut actions = Vec::new();
    if observed.has_foreign_key {
        actions.push(Action::ReencryptSecrets);
    }
    if observed.imports_secrets {
        actions.push(Action::ImportSecrets);
    } else {
        if !observed.missing_secrets.is_empty() {
            actions.push(Action::CreateSecrets(observed.missing_secrets.clone()));
        }
        if !observed.has_pool_key {
            actions.push(Action::CreatePoolKey);
        }
    }
    actions
}

/// Returns the actions that can be applied now, and whether they complete the plan. The actions after the issuer's
/// creation need its DNS name, so they are planned again from a new survey.
pub(super) fn ready(observed: &Observed) -> Result<(Vec<Action>, bool), Coded> {
    let mut actions = plan(observed)?;
    let is_named = observed.issuer.as_ref().is_none_or(|issuer| issuer.host.is_some());
    if let Some(at) = actions.iter().position(|action| *action == Action::DeployIssuer).filter(|_| !is_named) {
        actions.truncate(at + 1);
    }
    Ok((actions, is_named))
}

fn stack(observed: &Observed, layer: Layer) -> Vec<Action> {
    match observed.state(layer) {
        StackState::Absent | StackState::Draft => vec![Action::CreateStack(layer)],
        StackState::Broken => vec![Action::DeleteFailedStack(layer), Action::CreateStack(layer)],
        StackState::RollbackFailed => vec![Action::ContinueRollback(layer), Action::UpdateStack(layer)],
        StackState::Ready if observed.is_current[layer as usize] => Vec::new(),
        StackState::Ready => vec![Action::UpdateStack(layer)],
    }
}

fn check_storage(observed: &Observed) -> Result<(), Coded> {
    let bucket = &observed.bucket;
    let error = match (observed.state(Layer::Backups).is_deployed(), observed.has_bucket, &observed.key_problem) {
        (false, true, _) => Code::BucketNotManaged
            .error(format!("bucket {bucket} exists, but does not belong to this environment's backups stack"))
            .hint("set `backups_bucket` to an unused name; the rules of an existing bucket could expire backups"),
        (true, false, _) => Code::BucketNotManaged
            .error(format!("this environment has a backups stack, but bucket {bucket} does not exist"))
            .hint("revert `backups_bucket`, `purpose` and `phase`, or finish an interrupted `down --delete-backups`"),
        (.., Some(problem)) => Code::ClusterKeyUnusable
            .error(problem)
            .hint("enable the key and restore its alias, or finish an interrupted `down --delete-backups`"),
        _ => return Ok(()),
    };
    Err(error.exit(Exit::BadConfiguration))
}

fn check_cluster(observed: &Observed) -> Result<(), Coded> {
    let state = observed.state(Layer::Controllers);
    if !observed.missing_secrets.is_empty() && (observed.has_backups || state.is_deployed()) {
        let missing = observed.missing_secrets.join(", ");
        let message = format!("the cluster or its backups exist, but Parameter Store lacks {missing}");
        return Err(Code::SecretNotFound.error(message).hint(
            "new secrets would not match the existing data; restore them with `control-plane secrets ssm:/PATH --from \
             STORE`, or start over with `control-plane down --delete-backups`",
        ));
    }
    if state == StackState::Broken && observed.groups.iter().any(|group| !group.instances.is_empty()) {
        let error = Code::StackDeleteFailed.error("the cluster's stack is partly deleted, and controllers still run");
        return Err(error.hint("finish the deletion with `control-plane down`, then run `control-plane up`"));
    }
    Ok(())
}

#[cfg(test)]
mod tests;
