//! Decides whether a rotation may run, and lists its steps. Pure.

use super::Selection;
use super::credential::Credential;
use super::record::Rotation;
use super::report::join;
use crate::code::Code;
use crate::deploy::maintenance::{Problem, World, health};
use crate::deploy::operation::{Activity, Record};
use crate::deploy::status::unfinished;
use crate::node::controller::SharedSecrets;
use crate::support::admin_ca;
use control_plane_aws::Group;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Phase {
    /// Every machine accepts the new keys, and the old ones still sign.
    Trust,
    /// The new keys sign, and the old ones are still accepted.
    Issue,
    /// The workers and their Pods give up what the old keys have signed.
    Withdraw,
    /// The controllers stop accepting the old keys.
    Drop,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    Start,
    Finish,
}

/// What a step does. Within a phase, the steps run in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Action {
    CheckDependents,
    /// Changes the secret store, its replica, and the keys that the public issuer lists.
    Store,
    WriteKubeconfigs,
    /// Records which instances may have booted before the store changed.
    ListControllers,
    RollControllers,
    Verify,
    /// Waits until a Pod that starts gets both Kubernetes CAs.
    AwaitPodBundle,
    ListWorkers,
    RollWorkers,
    RewriteSecrets,
    RemoveRemnants,
    DeleteStaged,
}

/// Steps are ordered as they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Step {
    pub(super) phase: Phase,
    pub(super) action: Action,
}

pub(super) struct Request<'a> {
    pub(super) world: &'a World,
    pub(super) record: &'a Record,
    pub(super) secrets: &'a SharedSecrets,
}

impl Phase {
    pub fn command(self) -> Command {
        if self <= Self::Issue { Command::Start } else { Command::Finish }
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Trust => "trust",
            Self::Issue => "issue",
            Self::Withdraw => "withdraw",
            Self::Drop => "drop",
        })
    }
}

impl Command {
    pub fn line(self) -> &'static str {
        match self {
            Self::Start => "control-plane rotate start",
            Self::Finish => "control-plane rotate finish",
        }
    }
}

/// Lists all steps of a rotation of these credentials.
pub(super) fn steps(credentials: &BTreeSet<Credential>) -> Vec<Step> {
    use Credential::{AdminCa, EncryptionKey, EtcdCa, FrontProxyCa, KubernetesCa, ServiceAccountKey};

    let has_any = |wanted: &[Credential]| wanted.iter().any(|credential| credentials.contains(credential));
    let has_other_than = |excluded: &[Credential]| credentials.iter().any(|credential| !excluded.contains(credential));

    let has_kubernetes_ca = has_any(&[KubernetesCa]);
    let has_signing_key = has_any(&[AdminCa, KubernetesCa, EtcdCa, FrontProxyCa, ServiceAccountKey]);
    // A worker has a kubelet certificate, and its Pods have tokens.
    let affects_workers = has_any(&[KubernetesCa, ServiceAccountKey]);
    let affects_secrets = has_any(&[EncryptionKey, ServiceAccountKey]);
    // Running controllers follow the admin CA, and old encryption keys are never dropped.
    let adds_at_boot = has_other_than(&[AdminCa]);
    let drops_at_boot = has_other_than(&[AdminCa, EncryptionKey]);

    let mut steps = Vec::new();
    let mut add = |phase, is_needed: bool, actions: &[Action]| {
        steps.extend(actions.iter().filter(|_| is_needed).map(|&action| Step { phase, action }));
    };
    let controllers = [Action::ListControllers, Action::RollControllers];
    let workers = [Action::ListWorkers, Action::RollWorkers];

    add(Phase::Trust, true, &[Action::Store, Action::Verify]);
    add(Phase::Trust, adds_at_boot, &controllers);
    add(Phase::Trust, has_kubernetes_ca, &[Action::WriteKubeconfigs, Action::AwaitPodBundle]);
    add(Phase::Trust, has_kubernetes_ca, &workers);

    add(Phase::Issue, true, &[Action::Store, Action::Verify]);
    add(Phase::Issue, has_kubernetes_ca, &[Action::CheckDependents]);
    add(Phase::Issue, has_any(&[AdminCa, KubernetesCa]), &[Action::WriteKubeconfigs]);
    add(Phase::Issue, adds_at_boot, &controllers);
    add(Phase::Issue, affects_secrets, &[Action::RewriteSecrets]);

    add(Phase::Withdraw, affects_workers, &[Action::CheckDependents]);
    add(Phase::Withdraw, has_kubernetes_ca, &[Action::Store]);
    add(Phase::Withdraw, affects_workers, &workers);
    // A restore since the phase `issue` has brought back the old ciphertexts and tokens.
    add(Phase::Withdraw, affects_secrets, &[Action::RewriteSecrets]);

    add(Phase::Drop, true, &[Action::Store, Action::Verify, Action::DeleteStaged]);
    add(Phase::Drop, has_signing_key, &[Action::CheckDependents, Action::RemoveRemnants]);
    add(Phase::Drop, has_kubernetes_ca, &[Action::WriteKubeconfigs]);
    add(Phase::Drop, drops_at_boot, &controllers);

    steps.sort_unstable();
    steps
}

/// Returns the rotation that `rotate start` continues, or else a new one.
pub(super) fn start(request: &Request<'_>, selection: &Selection) -> Result<Rotation, Problem> {
    let Request { world, record, secrets } = request;
    check_running(record, &world.groups())?;

    let has_admin_ca = secrets.admin_ca().is_some();
    if let Some(rotation) = record.rotation.as_ref().filter(|_| !selection.restart) {
        check_same_selection(rotation, &selection.only)?;
        return Ok(rotation.clone());
    }

    if let Some(damage) = secrets.admin_ca_damage() {
        return Err(Problem::new(Code::InvalidClusterCa, damage, admin_ca::REPAIR));
    }

    // A restart includes the credentials of the abandoned rotation, because the cluster still accepts their old keys.
    let abandoned = record.rotation.iter().flat_map(|rotation| &rotation.credentials);
    let credentials = select(&selection.only.iter().chain(abandoned).copied().collect(), has_admin_ca)?;

    check_settled(world, record)?;
    check_secrets_in_use(world, secrets)?;
    Ok(Rotation { credentials, ..Rotation::default() })
}

/// Returns the rotation that `rotate finish` completes, or `None` if none is in progress.
pub(super) fn finish(record: &Record, groups: &[Group], secrets: &SharedSecrets) -> Result<Option<Rotation>, Problem> {
    let Some(rotation) = &record.rotation else {
        let overlapping: Vec<_> = Credential::all().filter(|credential| credential.overlaps(secrets)).collect();
        if overlapping.is_empty() {
            return Ok(None);
        }
        let message = format!("no rotation is recorded, but the cluster accepts an old {}", join(&overlapping, ", "));
        return Err(refused(message, format!("run `{} --only {}`", Command::Start.line(), join(&overlapping, ","))));
    };

    check_running(record, groups)?;
    if rotation.next_command() == Command::Start {
        let message = format!("the rotation is still in the phase `{}`", rotation.phase());
        return Err(refused(message, format!("run `{}` first", Command::Start.line())));
    }
    Ok(Some(rotation.clone()))
}

pub(super) fn select(only: &BTreeSet<Credential>, has_admin_ca: bool) -> Result<BTreeSet<Credential>, Problem> {
    let mut credentials = if only.is_empty() { Credential::all().collect() } else { only.clone() };
    if has_admin_ca {
        return Ok(credentials);
    }

    // The Kubernetes CA has signed this cluster's admin certificates, so the two are replaced together.
    if credentials.contains(&Credential::KubernetesCa) {
        credentials.insert(Credential::AdminCa);
    } else if credentials.contains(&Credential::AdminCa) {
        return Err(no_admin_ca());
    }
    Ok(credentials)
}

pub(super) fn no_admin_ca() -> Problem {
    let message = "the cluster has no admin CA yet: the Kubernetes CA has signed its admin certificates";
    let hint = format!(
        "run `{} --only kubernetes-ca` and then `{}`, which revoke them and add an admin CA",
        Command::Start.line(),
        Command::Finish.line()
    );
    refused(message, hint)
}

fn check_same_selection(rotation: &Rotation, only: &BTreeSet<Credential>) -> Result<(), Problem> {
    // The admin CA may have been added to the operator's selection.
    let is_repeated = select(only, false).is_ok_and(|selected| selected == rotation.credentials);
    if only.is_empty() || *only == rotation.credentials || is_repeated {
        return Ok(());
    }

    let message = format!("a rotation of {} is in progress", join(&rotation.credentials, ", "));
    Err(refused(message, format!("complete it with `{}` first", rotation.next_command().line())))
}

fn check_running(record: &Record, groups: &[Group]) -> Result<(), Problem> {
    match record.activity(groups) {
        Activity::Running | Activity::Rolling => Ok(()),
        Activity::Paused => {
            Err(Problem::new(Code::ClusterPaused, "the cluster is paused", "run `control-plane resume` first"))
        }
        Activity::New => Err(refused("the cluster has not started yet", "run `control-plane up` first")),
    }
}

/// Checks that the rolls of a rotation would change nothing but the secrets.
fn check_settled(world: &World, record: &Record) -> Result<(), Problem> {
    unfinished(world, record)?;

    let has_outdated_controller = world.controllers.iter().any(|controller| controller.group.is_outdated());
    if has_outdated_controller || world.workers().any(|worker| worker.is_outdated) {
        let message = "some machines do not run the configuration of the last `control-plane up`";
        return Err(refused(message, "run `control-plane roll` first"));
    }
    health::cluster(world, None)
}

/// Checks that every controller has booted with exactly these secrets, and with a release that can rotate them.
pub(super) fn check_secrets_in_use(world: &World, secrets: &SharedSecrets) -> Result<(), Problem> {
    let expected = secrets.digest();
    for controller in &world.controllers {
        match world.node_of(controller).and_then(|node| node.secrets_digest.as_ref()) {
            Some(digest) if *digest == expected => {}
            Some(_) => {
                let message = format!("{controller} has booted with other secrets than Parameter Store has now");
                return Err(refused(message, "run `control-plane roll --controllers --force`, and then this command"));
            }
            None => {
                let message = format!("{controller} does not report its secrets, so it may run an older release");
                let hint = "run `control-plane up` with this release, `control-plane roll --controllers --force`, and \
                            then this command";
                return Err(refused(message, hint));
            }
        }
    }
    Ok(())
}

fn refused(message: impl Into<String>, hint: impl Into<String>) -> Problem {
    Problem::new(Code::RotationRefused, message, hint)
}
