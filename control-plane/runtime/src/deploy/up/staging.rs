//! Changes that must wait until all controllers have been rolled. Pure.

use crate::cluster::versions::minor;
use crate::code::Code;
use crate::error::Coded;
use control_plane_aws::Group;
use control_plane_stack::{FeatureOutputs, Issuer, IssuerPhase, NodeGroup};
use e2d_terminal::exit::Exit;
use std::collections::BTreeMap;

/// Which launch template the controllers run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Controllers {
    /// The stack does not exist yet.
    Absent,
    /// No controller is running or about to launch.
    Stopped,
    Current,
    Outdated,
}

impl Controllers {
    pub(super) fn of(groups: &[Group]) -> Self {
        if groups.is_empty() {
            Self::Absent
        } else if groups.iter().all(|group| group.size.desired == 0 && group.instances.is_empty()) {
            Self::Stopped
        } else if groups.iter().any(Group::is_outdated) {
            Self::Outdated
        } else {
            Self::Current
        }
    }
}

/// Returns the issuer to deploy. `host` is its DNS name if the cluster file asks for one.
///
/// A controller that signed with the issuer before all others accepted it would hand out tokens that they reject. For
/// the same reason, an issuer that is turned off stays accepted.
///
/// The last phase ends the add-on roles' trust in kube2iam, so it starts only in a run that also applies the add-ons.
pub(super) fn issuer(
    host: Option<&str>,
    deployed: Option<Issuer>,
    controllers: Controllers,
    applies_addons: bool,
) -> Option<Issuer> {
    use IssuerPhase::{Accepted, Active, Signing};
    let Some(host) = host else { return deployed.map(|issuer| Issuer { phase: Accepted, ..issuer }) };
    let phase = match (controllers, deployed.filter(|issuer| issuer.host == host).map(|issuer| issuer.phase)) {
        (Controllers::Absent, _) | (_, Some(Active)) => Active,
        (Controllers::Current, Some(Signing)) if applies_addons => Active,
        (Controllers::Stopped, _) | (Controllers::Current, Some(_)) => Signing,
        (Controllers::Outdated, Some(phase)) => phase,
        (_, None) => Accepted,
    };
    Some(Issuer { host: host.into(), phase })
}

/// The Kubernetes versions of a deployed cluster.
pub(super) struct Upgrade<'a> {
    pub(super) deployed: &'a str,
    pub(super) desired: &'a str,
    /// Whether the deployed stack holds its node groups back.
    pub(super) is_held: bool,
    pub(super) controllers: Controllers,
}

impl Upgrade<'_> {
    /// Returns the launch template version that each node group keeps, so that no kubelet is newer than an API server.
    pub(super) fn held_versions(
        &self,
        groups: &[NodeGroup],
        outputs: &FeatureOutputs,
    ) -> Result<BTreeMap<String, String>, Coded> {
        let is_starting = matches!(self.controllers, Controllers::Current | Controllers::Outdated)
            && minor(self.desired) > minor(self.deployed);
        let is_unfinished = self.is_held && self.controllers == Controllers::Outdated;
        let hold = |group: &NodeGroup| {
            let refusal = || {
                let message =
                    format!("cannot add node_groups[{}] until all controllers run {}", group.name, self.desired);
                let hint = "add it before the upgrade, or after `control-plane roll`";
                Code::VersionSkew.error(message).hint(hint).exit(Exit::BadConfiguration)
            };
            let deployed = outputs.node_groups.get(&group.name).ok_or_else(refusal)?;
            Ok((group.name.clone(), deployed.template_version.clone()))
        };
        groups.iter().filter(|_| is_starting || is_unfinished).map(hold).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Controllers::{Absent, Current, Outdated, Stopped};
    use IssuerPhase::{Accepted, Active, Signing};
    use control_plane_stack::NodeGroupOutputs;
    use serde_json::json;

    fn next(is_wanted: bool, deployed: Option<IssuerPhase>, controllers: Controllers) -> Option<IssuerPhase> {
        let deployed = deployed.map(|phase| Issuer { host: "a".into(), phase });
        issuer(is_wanted.then_some("a"), deployed, controllers, true).map(|issuer| issuer.phase)
    }

    #[test]
    fn the_issuer_advances_one_phase_per_finished_roll() {
        assert_eq!(next(true, None, Absent), Some(Active));
        assert_eq!(next(true, None, Outdated), Some(Accepted));
        for (from, to) in [(None, Accepted), (Some(Accepted), Signing), (Some(Signing), Active), (Some(Active), Active)]
        {
            assert_eq!(next(true, from, Current), Some(to));
            assert_eq!(next(true, Some(to), Outdated), Some(to));
        }
    }

    #[test]
    fn kube2iam_stays_trusted_until_a_run_applies_the_addons() {
        assert_eq!(next(true, None, Stopped), Some(Signing));
        assert_eq!(next(true, Some(Active), Stopped), Some(Active));
        let signing = Some(Issuer { host: "a".into(), phase: Signing });
        assert_eq!(issuer(Some("a"), signing.clone(), Current, false), signing);
    }

    #[test]
    fn an_issuer_that_is_turned_off_stays_accepted_and_a_new_one_starts_over() {
        assert_eq!(next(false, None, Current), None);
        assert_eq!(next(false, Some(Active), Current), Some(Accepted));
        let old = Issuer { host: "old".into(), phase: Active };
        assert_eq!(issuer(Some("new"), Some(old), Current, true), Some(Issuer { host: "new".into(), phase: Accepted }));
    }

    #[test]
    fn workers_are_held_from_a_minor_upgrade_until_the_controllers_are_rolled() {
        let mut outputs = FeatureOutputs::default();
        outputs.node_groups.insert("web".into(), NodeGroupOutputs { group: "g".into(), template_version: "4".into() });
        let held = |name: &str, deployed, is_held, controllers| {
            let group = serde_json::from_value(json!({"name": name, "max_size": 1})).unwrap();
            let versions =
                Upgrade { deployed, desired: "1.37.3", is_held, controllers }.held_versions(&[group], &outputs);
            versions.map(|versions| versions.into_values().collect::<String>()).map_err(|error| error.to_string())
        };
        assert_eq!(held("web", "1.36.4", false, Current).unwrap(), "4");
        assert_eq!(held("web", "1.37.3", true, Outdated).unwrap(), "4");
        assert_eq!(held("web", "1.37.3", true, Current).unwrap(), "");
        assert_eq!(held("new", "1.37.1", false, Outdated).unwrap(), "");
        assert_eq!(held("web", "1.36.4", false, Stopped).unwrap(), "");
        assert!(held("new", "1.36.4", false, Current).unwrap_err().contains("node_groups[new]"));
    }
}
