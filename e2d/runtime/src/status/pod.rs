//! Translates the status, checks and errors for the Helm chart, whose user has values and `kubectl` in place of flags and systemd.

use super::code::Code as StatusCode;
use super::full_disk;
use super::members::State;
use crate::config::keys;
use crate::config::mounted::is_in_chart;
use crate::proto::StatusReply;
use e2d_core::base::code::Code;
use e2d_support::error::chain;
use e2d_terminal::exit::Failure;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// The source that the chart sets for `restoreFrom=upload`. It never exists, so the members wait.
const UPLOAD_SOURCE: &str = "/e2d-waits-for-upload";

/// The chart cuts the release's name to this length in the name of its `CronJob`.
const CRON_JOB_PREFIX_LENGTH: usize = 46;

/// Where the chart takes a flag from.
#[derive(Clone, Copy)]
enum Origin {
    Value(&'static str),
    TlsSecret,
    GossipSecret,
    /// The user cannot change it, or has no reason to.
    Chart,
}

/// Every other flag comes from the value `env`.
const ORIGINS: [(&str, Origin); 23] = [
    ("advertise-host", Origin::Chart),
    ("bootstrap-addrs", Origin::Chart),
    ("ca-cert", Origin::TlsSecret),
    ("ca-key", Origin::Chart),
    ("client-addr", Origin::Chart),
    ("client-ips", Origin::Chart),
    ("data-dir", Origin::Value("persistence")),
    ("etcd-password-file", Origin::Value("auth.secret")),
    ("gossip-key-file", Origin::GossipSecret),
    ("gossip-pool", Origin::Value("fullnameOverride")),
    ("host", Origin::Chart),
    ("insecure", Origin::Value("tls.enabled")),
    ("metrics-addr", Origin::Value("metrics.enabled")),
    ("peer-addr", Origin::Chart),
    ("peer-cert", Origin::TlsSecret),
    ("peer-key", Origin::TlsSecret),
    ("probe-addr", Origin::Chart),
    ("required-cluster-size", Origin::Value("replicas")),
    ("restore-from", Origin::Value("restoreFrom")),
    ("server-cert", Origin::TlsSecret),
    ("server-key", Origin::TlsSecret),
    ("snapshot-key-file", Origin::Value("keySecret")),
    ("snapshot-url", Origin::Value("snapshotUrl")),
];

static POD: LazyLock<Option<Pod>> = LazyLock::new(Pod::observe);

struct Pod {
    /// As in `etcd-0.etcd-headless.shop.svc.cluster.local`.
    host: String,
    resolv_conf: String,
    restore_from: String,
}

/// Returns the advice that only a Pod of the chart needs.
pub(super) fn advice(reply: &StatusReply) -> Vec<String> {
    POD.as_ref().map_or_default(|pod| pod.advice(reply))
}

/// Returns the advice for members that wait for a snapshot file, if `source` is the chart's stand-in for it.
pub(crate) fn upload_advice(source: &str) -> Option<String> {
    POD.as_ref()?.upload_advice(source)
}

/// Adds to a hint where the chart takes the flags from that the hint or its problem mention.
pub(crate) fn extend_hint(problem: &str, hint: &mut Option<String>) {
    let texts = [problem, hint.as_deref().unwrap_or_default()];
    let Some(origins) = POD.as_ref().and_then(|pod| pod.origins_of_flags(&texts)) else { return };

    *hint = Some(match hint.take() {
        Some(hint) => format!("{hint}; {origins}"),
        None => origins,
    });
}

/// Extends the hints of an error that ends the daemon, which then has no status to ask for.
#[must_use]
pub fn explain(mut failure: Failure) -> Failure {
    if let Failure::Other { complaints, .. } = &mut failure {
        for report in complaints {
            extend_hint(&chain(&*report.error), &mut report.hint);
        }
    }
    failure
}

impl Pod {
    fn observe() -> Option<Self> {
        let host = std::env::var("E2D_ADVERTISE_HOST").ok().filter(|_| is_in_chart())?;
        let resolv_conf = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
        Some(Self { host, resolv_conf, restore_from: std::env::var("E2D_RESTORE_FROM").unwrap_or_default() })
    }

    fn advice(&self, reply: &StatusReply) -> Vec<String> {
        let conditions = reply.waiting.iter().chain(&reply.degraded).map(|condition| &condition.message);
        let failures = reply.failures.iter().filter(|failure| failure.retrying).map(|failure| &failure.message);
        let fixes = reply.fixes.iter().map(|fix| &fix.message);
        let texts = conditions.chain(failures).chain(fixes).chain(&reply.advice);
        let texts: Vec<&str> = texts.map(String::as_str).collect();

        let advice = [
            self.wrong_domain().filter(|_| !reply.serves),
            self.lost_node(reply),
            self.upload_for_peer(reply),
            self.peer_to_ask(reply),
            larger_volumes(reply),
            self.renewal(reply),
            self.origins_of_flags(&texts),
        ];
        advice.into_iter().flatten().collect()
    }

    /// Without quorum, the new Pod could not join, and the volume may be needed for the recovery.
    fn lost_node(&self, reply: &StatusReply) -> Option<String> {
        let is_unhealthy =
            reply.health.as_ref().is_some_and(|health| health.reason == Code::MemberUnhealthy.to_string());
        let is_unreachable = reply.members.iter().any(|member| State::of(member, reply) == State::Unreachable);

        (reply.serves && (is_unhealthy || is_unreachable)).then(|| {
            format!(
                "if a member's Node is permanently lost with its volume, power it off, and run `kubectl delete node \
                 NODE`, {} and {}",
                self.kubectl("delete pvc data-POD --wait=false"),
                self.kubectl("delete pod POD --ignore-not-found"),
            )
        })
    }

    /// Only one member tries to import, and it need not be the one that the user asks.
    fn upload_for_peer(&self, reply: &StatusReply) -> Option<String> {
        let is_store_empty = reply.store.as_ref().is_some_and(|store| store.archives == 0 && store.lineage.is_none());
        self.upload_advice(&self.restore_from).filter(|_| is_store_empty && waits_for_peer(reply))
    }

    fn peer_to_ask(&self, reply: &StatusReply) -> Option<String> {
        let command = self.kubectl("exec POD -- e2d status");

        waits_for_peer(reply)
            .then(|| format!("if this lasts, ask the Pod that takes the next step for the cause, with {command}"))
    }

    fn upload_advice(&self, source: &str) -> Option<String> {
        let command = self.kubectl(&format!("exec -i {} -- e2d snapshot import /dev/stdin <FILE", self.label(0)));
        source
            .contains(UPLOAD_SOURCE)
            .then(|| format!("the members wait for your snapshot file; send it with {command}"))
    }

    /// A Pod's certificates come from a Secret, so `e2d pki renew` cannot replace them.
    fn renewal(&self, reply: &StatusReply) -> Option<String> {
        let codes = [StatusCode::CertificateExpiring, StatusCode::CertificateExpired].map(|code| code.to_string());
        let is_due = reply.health.as_ref().is_some_and(|health| codes.contains(&health.reason));

        let name = self.stateful_set();
        let cron_job = format!("{name:.CRON_JOB_PREFIX_LENGTH$}-renew");
        is_due.then(|| {
            format!(
                "in a Pod, renew the Secret instead of running `e2d pki`: with the chart's own CA, run {}; with \
                 cert-manager, see {}",
                self.kubectl(&format!("create job renew-$(date +%s) --from cronjob/{cron_job}")),
                self.kubectl("describe certificates"),
            )
        })
    }

    fn label(&self, index: usize) -> &str {
        self.host.split('.').nth(index).unwrap_or_default()
    }

    fn stateful_set(&self) -> &str {
        self.label(0).rsplit_once('-').map_or_default(|(name, _)| name)
    }

    fn kubectl(&self, arguments: &str) -> String {
        format!("`kubectl --namespace {} {arguments}`", self.label(2))
    }

    /// The kubelet puts `svc.DOMAIN` into each Pod's search list.
    fn wrong_domain(&self) -> Option<String> {
        let search = self.resolv_conf.lines().find_map(|line| line.strip_prefix("search"))?;
        let domain = search.split_whitespace().find_map(|suffix| suffix.strip_prefix("svc."))?.trim_end_matches('.');

        let is_right = self.host.ends_with(&format!(".svc.{domain}"));
        (!is_right)
            .then(|| format!("this cluster's DNS domain is {domain}; upgrade with `--set clusterDomain={domain}`"))
    }

    /// Names the origin of each of the daemon's flags in these texts.
    fn origins_of_flags(&self, texts: &[&str]) -> Option<String> {
        let is_separator = |letter: char| !letter.is_ascii_alphanumeric() && letter != '-';
        let words = texts.iter().flat_map(|text| text.split(is_separator));
        let flags: BTreeSet<&str> = words.filter_map(|word| word.strip_prefix("--")).collect();

        let mut origins = Vec::new();
        for key in keys::all().filter(|key| flags.contains(key.name)) {
            let origin = match ORIGINS.iter().find(|(flag, _)| *flag == key.name) {
                Some((_, origin)) => self.describe(*origin),
                None => key.variables().next().map(|variable| format!("the value env.{variable}")),
            };
            origins.extend(origin.map(|origin| format!("--{} comes from {origin}", key.name)));
        }
        (!origins.is_empty()).then(|| format!("in the Helm chart, {}", origins.join(", and ")))
    }

    fn describe(&self, origin: Origin) -> Option<String> {
        let name = self.stateful_set();
        match origin {
            Origin::Value(value) => Some(format!("the value {value}")),
            Origin::TlsSecret => Some(format!(
                "the Secret {name}-tls or the values tls.secret and tls.trustBundle, so correct those instead of the \
                 Pod's files"
            )),
            Origin::GossipSecret => Some(format!("the Secret {name}-gossip or the value gossipSecret")),
            Origin::Chart => None,
        }
    }
}

fn waits_for_peer(reply: &StatusReply) -> bool {
    !reply.serves && reply.waiting.iter().any(|wait| wait.reason == Code::WaitingForPeer.to_string())
}

fn larger_volumes(reply: &StatusReply) -> Option<String> {
    let is_short = reply.degraded.iter().any(|condition| condition.reason == Code::InsufficientDiskSpace.to_string());

    (is_short || full_disk::is_cause(reply))
        .then(|| "to enlarge the volumes, upgrade with a larger persistence.size; Helm prints the steps".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::{Failure, Health, Member};
    use crate::status::convert::condition;
    use crate::status::health::tests::leader;

    fn pod(domain: &str) -> Pod {
        Pod {
            host: "etcd-0.etcd-headless.shop.svc.cluster.local".into(),
            resolv_conf: format!("nameserver 10.96.0.10\nsearch shop.svc.{domain} svc.{domain} {domain}\n"),
            restore_from: String::new(),
        }
    }

    fn advice(domain: &str, wait: &str) -> Vec<String> {
        pod(domain).advice(&StatusReply { waiting: vec![condition("RetryBackoff", wait)], ..StatusReply::default() })
    }

    #[test]
    fn another_cluster_domain_is_named_with_its_value() {
        assert!(advice("corp.example", "")[0].ends_with("`--set clusterDomain=corp.example`"));
        assert!(advice("cluster.local", "").is_empty());
    }

    #[test]
    fn the_daemons_flags_are_named_as_values() {
        let advice = advice("cluster.local", "set --snapshot-url, or `--lineage 1`; run `e2d recover --lost a`");

        assert!(advice[0].contains("--snapshot-url comes from the value snapshotUrl"), "{advice:?}");
        assert!(advice[0].contains("--lineage comes from the value env.E2D_LINEAGE"), "{advice:?}");
        assert!(!advice[0].contains("--lost"), "{advice:?}");
    }

    #[test]
    fn no_flag_that_the_chart_sets_is_said_to_come_from_env() {
        let template = include_str!("../../../../deploy/helm/e2d/templates/statefulset.yaml");
        let words: BTreeSet<&str> = template.split(['"', ' ', '\n']).collect();

        let set: Vec<_> = keys::all().filter(|key| key.variables().any(|name| words.contains(&*name))).collect();

        assert!(set.len() > 10, "the template's variables were not found");
        for key in set {
            let advice = advice("cluster.local", &format!("check --{}", key.name));
            assert!(!advice.concat().contains("the value env."), "{advice:?}");
        }
    }

    #[test]
    fn a_wait_for_peers_does_not_blame_a_correct_domain() {
        assert!(advice("cluster.local", "check --bootstrap-addrs").is_empty());
    }

    #[test]
    fn an_expiring_certificate_is_renewed_with_kubectl() {
        let pod = Pod { host: "my-etcd-0.my-etcd-headless.shop.svc.cluster.local".into(), ..pod("cluster.local") };
        let health = Health { reason: "CertificateExpiring".into(), ..Health::default() };
        let reply = StatusReply { health: Some(health), ..StatusReply::default() };

        let advice = pod.advice(&reply);

        assert!(advice[0].contains("--from cronjob/my-etcd-renew`"), "{advice:?}");
    }

    #[test]
    fn a_lack_of_space_names_the_value_for_larger_volumes() {
        let reply = StatusReply { degraded: vec![condition("InsufficientDiskSpace", "")], ..StatusReply::default() };

        let advice = pod("cluster.local").advice(&reply);

        assert!(advice[0].contains("persistence.size"), "{advice:?}");
    }

    #[test]
    fn a_dead_member_gets_the_steps_for_a_lost_node() {
        let mut reply = leader();
        reply.members.push(Member { id: "dead".into(), started: true, present: Some(false), ..Member::default() });

        let advice = pod("cluster.local").advice(&reply);

        assert!(advice[0].contains("`kubectl delete node NODE`"), "{advice:?}");
    }

    #[test]
    fn a_failure_that_is_over_gives_no_advice() {
        let message = "--restore-from: the file does not exist".to_owned();
        let failure = Failure { message, retrying: false, ..Failure::default() };
        let reply = StatusReply { failures: vec![failure], serves: true, ..StatusReply::default() };

        assert!(pod("cluster.local").advice(&reply).is_empty());
    }

    #[test]
    fn a_member_that_waits_for_another_says_how_to_ask_it() {
        let waiting = vec![condition("WaitingForPeer", "node etcd-2 takes the next step")];

        let advice = pod("cluster.local").advice(&StatusReply { waiting, ..StatusReply::default() });

        assert!(advice[0].contains("`kubectl --namespace shop exec POD -- e2d status`"), "{advice:?}");
    }

    #[test]
    fn members_that_wait_for_an_upload_print_its_command() {
        let pod = pod("cluster.local");

        let advice = pod.upload_advice("file:///e2d-waits-for-upload").unwrap();

        assert!(advice.contains("`kubectl --namespace shop exec -i etcd-0 -- e2d snapshot import"), "{advice}");
        assert_eq!(pod.upload_advice("s3://bucket/old.db"), None);
    }

    #[test]
    fn a_member_that_waits_for_the_importer_asks_for_the_upload_until_it_has_arrived() {
        let pod = Pod { restore_from: "file:///e2d-waits-for-upload".into(), ..pod("cluster.local") };
        let waiting = vec![condition("WaitingForPeer", "node etcd-2 takes the next step")];
        let mut reply = StatusReply { waiting, ..StatusReply::default() };

        for (snapshots, is_asked) in [(0, true), (1, false)] {
            reply.store.get_or_insert_default().archives = snapshots;

            assert_eq!(pod.advice(&reply).concat().contains("e2d snapshot import"), is_asked, "{snapshots} snapshots");
        }
    }
}
