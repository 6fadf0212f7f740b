//! What the commands and `status` say about a rotation. Pure.

use super::credential::Credential;
use super::plan::{Action, Command, Phase, Step};
use super::record::Rotation;
use crate::node::controller::SharedSecrets;
use e2d_terminal::output::Table;
use serde::Serialize;
use std::fmt;

/// What the check of dependents cannot see, for each credential that has any.
const UNSEEN: [(Credential, &str); 6] = [
    (Credential::AdminCa, "admin kubeconfigs outside the cluster; `control-plane kubeconfig` writes a new one"),
    (Credential::KubernetesCa, "client certificates from a CertificateSigningRequest that are kept outside Secrets"),
    (Credential::EtcdCa, "etcd client certificates that you have issued, and keep outside Secrets"),
    (Credential::FrontProxyCa, "extension API servers that have their own copy of the front-proxy CA"),
    (Credential::ServiceAccountKey, "service account tokens outside Secrets, such as those of a CI system"),
    (Credential::PoolKey, "advertisers that have a copy of the pool key, or run an older release"),
];

/// A rotation in `control-plane status`. Field names are a stable interface.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct RotationStatus {
    credentials: Vec<Credential>,
    /// The phase of the next step. `None` if the store has two generations, but no rotation is recorded.
    phase: Option<Phase>,
    pub(crate) next_command: String,
}

impl RotationStatus {
    /// Returns `None` if no rotation is in progress. A rotation by hand shows only in the secrets, as does one whose
    /// record stayed behind in a lost region.
    pub fn new(rotation: Option<&Rotation>, secrets: &SharedSecrets) -> Option<Self> {
        if let Some(rotation) = rotation {
            let credentials = rotation.credentials.iter().copied().collect();
            let next_command = rotation.next_command_line().into();
            return Some(Self { credentials, phase: Some(rotation.phase()), next_command });
        }

        let credentials: Vec<_> = Credential::all().filter(|credential| credential.overlaps(secrets)).collect();
        let next_command = format!("{} --only {}", Command::Start.line(), join(&credentials, ","));
        (!credentials.is_empty()).then_some(Self { credentials, phase: None, next_command })
    }
}

impl fmt::Display for RotationStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let credentials = join(&self.credentials, ", ");
        match self.phase {
            Some(phase) => write!(f, "{credentials}; the next step is in the phase `{phase}`"),
            None => write!(f, "not recorded, but the cluster accepts an old {credentials}"),
        }
    }
}

/// Lists the steps that are left up to the end of the phase `last`, and what they put at risk.
pub fn preview(rotation: &Rotation, last: Phase) -> String {
    let steps: Vec<Step> = rotation.remaining().filter(|step| step.phase <= last).collect();
    let has_phase = |phase| steps.iter().any(|step| step.phase == phase);

    let mut table = Table::new(&["PHASE", "STEP"]);
    for step in &steps {
        if let Some(description) = describe(*step, rotation) {
            table.row([step.phase.to_string(), description]);
        }
    }
    let mut text = format!("Rotation of {}\n\n{}", join(&rotation.credentials, ", "), table.text());

    if has_phase(Phase::Issue) && rotation.needs_distribution() {
        text += &list("From the phase `issue` on, these stop working:", &to_distribute(rotation));
    }
    if has_phase(Phase::Drop) {
        text +=
            &list("The check cannot see these, which stop working unless you have renewed them:", &unseen(rotation));
    }
    text
}

/// Says what holds once the phase `last` is complete, and what the operator does next.
pub fn summary(rotation: &Rotation, last: Phase, cluster: &str) -> String {
    let (headline, notes, next) = match last {
        Phase::Trust => (
            format!("Cluster {cluster} accepts the new credentials, and still uses the old ones."),
            list("Update these now:", &to_distribute(rotation)),
            Some(Command::Start),
        ),
        Phase::Issue | Phase::Withdraw => (
            format!("Cluster {cluster} uses the new credentials, and still accepts the old ones."),
            list("Renew these before you finish, because no check can see them:", &unseen(rotation)),
            Some(Command::Finish),
        ),
        Phase::Drop => {
            let kept =
                rotation.has(Credential::EncryptionKey).then_some("the old encryption keys, to read older backups");
            (
                format!("Cluster {cluster} uses the new credentials, and refuses the old ones."),
                list("Kept:", kept.as_slice()),
                None,
            )
        }
    };

    let next = next.map_or_default(|command| format!("\nNext: {}\n", command.line()));
    format!("\n{headline}\n{notes}{next}")
}

/// Returns `None` for a step that only keeps records.
pub(super) fn describe(Step { phase, action }: Step, rotation: &Rotation) -> Option<String> {
    let description = match (action, phase) {
        (Action::ListControllers | Action::ListWorkers | Action::DeleteStaged, _) => return None,
        (Action::CheckDependents, _) => "check that no Secret or Node depends on an old credential",
        (Action::Store, Phase::Trust) => "add the new credentials to the secret store",
        (Action::Store, Phase::Issue) => "make the new credentials the ones that sign and encrypt",
        (Action::Store, Phase::Withdraw) => "remove the old Kubernetes CA from the secret store",
        (Action::Store, Phase::Drop) => "remove the old credentials from the secret store",
        (Action::WriteKubeconfigs, _) => "write the kubeconfigs",
        (Action::RollControllers, _) => "replace the controllers, one at a time",
        (Action::Verify, _) => "check that every controller has taken up the change",
        (Action::AwaitPodBundle, _) => "wait until new Pods get both Kubernetes CAs",
        (Action::RollWorkers, _) => "replace the workers of the node groups",
        (Action::RewriteSecrets, _) if rotation.has(Credential::EncryptionKey) => "re-encrypt every Secret",
        (Action::RewriteSecrets, _) => "renew the add-ons' token Secrets",
        (Action::RemoveRemnants, _) => "remove the old CAs and tokens from Kubernetes' objects",
    };
    Some(description.into())
}

fn to_distribute(rotation: &Rotation) -> Vec<&'static str> {
    let copies = [
        (Credential::KubernetesCa, "kubeconfigs from before the phase `trust`, including those for IAM"),
        (Credential::PoolKey, "advertisers that have a copy of the pool key from before the phase `trust`"),
    ];
    copies.into_iter().filter(|(credential, _)| rotation.has(*credential)).map(|(_, text)| text).collect()
}

fn unseen(rotation: &Rotation) -> Vec<&'static str> {
    UNSEEN.into_iter().filter(|(credential, _)| rotation.has(*credential)).map(|(_, text)| text).collect()
}

/// Returns a paragraph with the items, or nothing if there are none.
fn list(heading: &str, items: &[&str]) -> String {
    if items.is_empty() { String::new() } else { format!("\n{heading}\n  * {}\n", items.join("\n  * ")) }
}

pub(super) fn join<'a>(credentials: impl IntoIterator<Item = &'a Credential>, separator: &str) -> String {
    credentials.into_iter().map(ToString::to_string).collect::<Vec<_>>().join(separator)
}
