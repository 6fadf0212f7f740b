//! Decides which Secrets to write, and generates their keys. It does no I/O.

use base64ct::{Base64, Encoding as _};
use e2d_pki::{Attribute, Ca, CaError, Exposure, Host, KeyType, Leaf, Name, Usage, issue};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use zeroize::Zeroizing;

/// The entries of a Secret.
pub(super) type Entries = BTreeMap<String, Zeroizing<String>>;
/// Secrets by name.
pub(super) type Secrets = BTreeMap<String, Entries>;

const GOSSIP: &str = "gossip";
/// Shows that a gossip key was created, where there is no CA to show it.
const MARKER: &str = "gossip-created";
const CA: &str = "ca";
const MEMBERS: &str = "tls";
const CLIENT: &str = "client";

pub(super) struct Wanted<'a> {
    pub(super) prefix: &'a str,
    pub(super) gossip_key: bool,
    /// The members' SANs, if certificates are wanted.
    pub(super) hosts: Option<&'a BTreeSet<Host>>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum PlanError {
    #[error(
        "the Secret {gossip} is missing, but {later} exists; a new gossip key would be refused by the cluster's store"
    )]
    GossipKeyLost { gossip: String, later: String },
    #[error("the Secret {ca} is missing, but {issued} has a certificate that a new CA would not trust")]
    CaLost { ca: String, issued: String },
    #[error("the Secret {name} has no usable ca.crt and ca.key")]
    CaUnusable { name: String, source: CaError },
    #[error("cannot issue a certificate")]
    Issue(#[from] CaError),
}

impl Wanted<'_> {
    fn name(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.prefix)
    }

    /// Returns the Secrets' names, in the order in which they must be written.
    pub(super) fn names(&self) -> Vec<String> {
        let gossip = self.gossip_key.then_some(&GOSSIP);
        let later: &[&str] = if self.hosts.is_some() { &[CA, MEMBERS, CLIENT] } else { &[MARKER] };
        gossip.into_iter().chain(later).map(|suffix| self.name(suffix)).collect()
    }
}

/// Returns the Secrets that are missing or due, with their new entries.
pub(super) fn plan(wanted: &Wanted<'_>, existing: &Secrets, now: Timestamp) -> Result<Secrets, PlanError> {
    let mut writes = Secrets::new();

    if wanted.gossip_key && !existing.contains_key(&wanted.name(GOSSIP)) {
        // The key is written before these, so it has been deleted.
        let mut later = [CA, MARKER].into_iter().map(|suffix| wanted.name(suffix));
        if let Some(later) = later.find(|name| existing.contains_key(name)) {
            return Err(PlanError::GossipKeyLost { gossip: wanted.name(GOSSIP), later });
        }

        let key = Base64::encode_string(&*Zeroizing::new(rand::random::<[u8; 32]>()));
        writes.insert(wanted.name(GOSSIP), [("gossip.key".to_owned(), key.into())].into());
    }

    let Some(hosts) = wanted.hosts else {
        if !existing.contains_key(&wanted.name(MARKER)) {
            writes.insert(wanted.name(MARKER), Entries::new());
        }
        return Ok(writes);
    };

    let ca_entries = match existing.get(&wanted.name(CA)) {
        Some(entries) => entries.clone(),
        None => writes.entry(wanted.name(CA)).or_insert(new_ca(wanted, existing, now)?).clone(),
    };

    // During a rotation, this has the certificates of two CAs.
    let trusted = entry(&ca_entries, "ca.crt");
    let ca = Ca::from_pem(trusted.as_bytes(), entry(&ca_entries, "ca.key").as_bytes())
        .map_err(|source| PlanError::CaUnusable { name: wanted.name(CA), source })?;

    for leaf in leaves(hosts) {
        let name = wanted.name(&leaf.stem);
        if existing.get(&name).is_some_and(|entries| is_current(entries, &leaf, &ca, &trusted, now)) {
            continue;
        }

        let (certificate, key) = ca.issue_in_memory(&leaf, now)?;
        let entries = [("ca.crt", trusted.clone()), ("tls.crt", certificate.into()), ("tls.key", key)];
        writes.insert(name, entries.map(|(file, text)| (file.to_owned(), text)).into());
    }
    Ok(writes)
}

fn new_ca(wanted: &Wanted<'_>, existing: &Secrets, now: Timestamp) -> Result<Entries, PlanError> {
    let mut issued = [MEMBERS, CLIENT].into_iter().map(|suffix| wanted.name(suffix));
    if let Some(issued) = issued.find(|name| existing.contains_key(name)) {
        return Err(PlanError::CaLost { ca: wanted.name(CA), issued });
    }

    let ca = Ca::create(&Ca::default_name(), KeyType::default(), now)?;
    let key = ca.key_pem().map_err(CaError::from)?;
    Ok([("ca.crt".to_owned(), ca.certificate_pem().into()), ("ca.key".to_owned(), key)].into())
}

fn leaves(hosts: &BTreeSet<Host>) -> [Leaf; 2] {
    // With authentication on, etcd's HTTP gateway refuses a client certificate that has a common name.
    let anonymous = Name::default().with(Attribute::Organization, "etcd");

    [
        Leaf::new(MEMBERS, Name::new("etcd member"), Usage::ServerAndClient).with_hosts(hosts),
        Leaf::new(CLIENT, anonymous, Usage::Client),
    ]
}

fn is_current(entries: &Entries, leaf: &Leaf, ca: &Ca, trusted: &str, now: Timestamp) -> bool {
    let pair = (entry(entries, "tls.crt").to_string(), entry(entries, "tls.key"));
    *entry(entries, "ca.crt") == trusted && issue::is_up_to_date(leaf, &pair, Exposure::Owner, ca.certificate(), now)
}

fn entry(entries: &Entries, file: &str) -> Zeroizing<String> {
    entries.get(file).cloned().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::SignedDuration;

    const CERTIFICATES: [&str; 2] = ["etcd-client", "etcd-tls"];

    fn day(number: i64) -> Timestamp {
        "2026-01-01T00:00:00Z".parse::<Timestamp>().unwrap() + SignedDuration::from_hours(24 * number)
    }

    fn plan_for(hosts: &str, existing: &Secrets, now: Timestamp) -> Result<Secrets, PlanError> {
        let hosts = Host::parse_list(hosts).unwrap();
        plan(&Wanted { prefix: "etcd", gossip_key: true, hosts: Some(&hosts) }, existing, now)
    }

    fn installed() -> Secrets {
        plan_for("etcd", &Secrets::new(), day(0)).unwrap()
    }

    fn written(hosts: &str, existing: &Secrets, now: Timestamp) -> Vec<String> {
        plan_for(hosts, existing, now).unwrap().into_keys().collect()
    }

    #[test]
    fn later_runs_replace_only_certificates_that_are_due_or_have_other_hosts() {
        let secrets = installed();
        assert_eq!(secrets.keys().collect::<Vec<_>>(), ["etcd-ca", "etcd-client", "etcd-gossip", "etcd-tls"]);

        assert_eq!(written("etcd", &secrets, day(200)), [""; 0]);
        assert_eq!(written("etcd", &secrets, day(300)), CERTIFICATES);
        assert_eq!(written("etcd,other", &secrets, day(1)), ["etcd-tls"]);
    }

    #[test]
    fn an_interrupted_run_is_completed_with_its_ca() {
        let mut secrets = installed();
        secrets.retain(|name, _| !CERTIFICATES.contains(&name.as_str()));

        let writes = plan_for("etcd", &secrets, day(0)).unwrap();

        assert_eq!(writes.keys().collect::<Vec<_>>(), CERTIFICATES);
        assert_eq!(writes["etcd-tls"]["ca.crt"], secrets["etcd-ca"]["ca.crt"]);
    }

    #[test]
    fn a_second_trusted_ca_reaches_both_certificates_secrets() {
        let mut secrets = installed();
        let bundle = secrets.get_mut("etcd-ca").unwrap().get_mut("ca.crt").unwrap();
        bundle.push_str(&installed()["etcd-ca"]["ca.crt"]);

        assert_eq!(written("etcd", &secrets, day(1)), CERTIFICATES);
    }

    #[test]
    fn a_deleted_gossip_key_is_not_replaced() {
        let mut secrets = installed();
        secrets.remove("etcd-gossip");

        assert!(matches!(plan_for("etcd", &secrets, day(1)), Err(PlanError::GossipKeyLost { .. })));
    }

    #[test]
    fn a_deleted_gossip_key_is_noticed_without_a_ca() {
        let wanted = Wanted { prefix: "etcd", gossip_key: true, hosts: None };
        let mut secrets = plan(&wanted, &Secrets::new(), day(0)).unwrap();
        assert_eq!(secrets.keys().cloned().collect::<Vec<_>>(), wanted.names());
        assert!(plan(&wanted, &secrets, day(1)).unwrap().is_empty());

        secrets.remove("etcd-gossip");

        assert!(matches!(plan(&wanted, &secrets, day(1)), Err(PlanError::GossipKeyLost { .. })));
    }

    #[test]
    fn a_lost_or_damaged_ca_is_never_replaced() {
        let mut secrets = installed();

        secrets.get_mut("etcd-ca").unwrap().remove("ca.key");
        assert!(matches!(plan_for("etcd", &secrets, day(1)), Err(PlanError::CaUnusable { .. })));

        secrets.remove("etcd-ca");
        assert!(matches!(plan_for("etcd", &secrets, day(1)), Err(PlanError::CaLost { .. })));
    }
}
