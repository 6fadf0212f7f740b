//! Translates a status for the Helm chart, whose user has values and `kubectl` in place of flags and systemd.

use super::code::Code as StatusCode;
use crate::config::keys;
use crate::config::mounted::is_in_chart;
use crate::proto::StatusReply;
use e2d_core::base::code::Code;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// The source that the chart sets for `restoreFrom=upload`. It never exists, so the members wait.
const UPLOAD_SOURCE: &str = "/e2d-waits-for-upload";

/// The chart cuts the release's name to this length in the name of its `CronJob`.
const CRON_JOB_PREFIX_LENGTH: usize = 46;

/// The flags that have a value of their own, or that the chart decides.
const VALUES: [(&str, &str); 14] = [
    ("advertise-host", "clusterDomain"),
    ("bootstrap-addrs", "clusterDomain"),
    ("ca-cert", "tls"),
    ("data-dir", "persistence"),
    ("etcd-password-file", "auth.secret"),
    ("gossip-key-file", "gossipSecret"),
    ("gossip-pool", "fullnameOverride"),
    ("host", "clusterDomain"),
    ("peer-cert", "tls"),
    ("required-cluster-size", "replicas"),
    ("restore-from", "restoreFrom"),
    ("server-cert", "tls"),
    ("snapshot-key-file", "keySecret"),
    ("snapshot-url", "snapshotUrl"),
];

static POD: LazyLock<Option<Pod>> = LazyLock::new(Pod::observe);

struct Pod {
    /// As in `etcd-0.etcd-headless.shop.svc.cluster.local`.
    host: String,
    resolv_conf: String,
}

/// Returns the advice that only a Pod of the chart needs.
pub(super) fn advice(reply: &StatusReply) -> Vec<String> {
    POD.as_ref().map_or_default(|pod| pod.advice(reply))
}

impl Pod {
    fn observe() -> Option<Self> {
        let host = std::env::var("E2D_ADVERTISE_HOST").ok().filter(|_| is_in_chart())?;
        Some(Self { host, resolv_conf: std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default() })
    }

    fn advice(&self, reply: &StatusReply) -> Vec<String> {
        let conditions = reply.waiting.iter().chain(&reply.degraded).map(|condition| &condition.message);
        let failures = reply.failures.iter().map(|failure| &failure.message);
        let fixes = reply.fixes.iter().map(|fix| &fix.message);
        let texts: Vec<&String> = conditions.chain(failures).chain(fixes).chain(&reply.advice).collect();

        if texts.iter().any(|text| text.contains(UPLOAD_SOURCE)) {
            let command = self.kubectl(&format!("exec -i {} -- e2d snapshot import /dev/stdin <FILE", self.label(0)));
            return vec![format!("the members wait for your snapshot file; send it with {command}")];
        }

        let mut advice: Vec<String> = self.wrong_domain().filter(|_| !reply.serves).into_iter().collect();
        if reply.health.as_ref().is_some_and(|health| health.reason == Code::MemberUnhealthy.to_string()) {
            advice.push(format!(
                "if that member's Node is permanently lost with its volume, power it off, and run `kubectl delete node \
                 NODE`, {} and {}",
                self.kubectl("delete pvc data-POD --wait=false"),
                self.kubectl("delete pod POD --ignore-not-found"),
            ));
        }
        advice.extend(self.renewal(reply));
        advice.extend(values_of_flags(&texts));
        advice
    }

    /// A Pod's certificates come from a Secret, so `e2d pki renew` cannot replace them.
    fn renewal(&self, reply: &StatusReply) -> Option<String> {
        let codes = [StatusCode::CertificateExpiring, StatusCode::CertificateExpired].map(|code| code.to_string());
        let is_due = reply.health.as_ref().is_some_and(|health| codes.contains(&health.reason));

        let (name, _) = self.label(0).rsplit_once('-')?;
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
}

/// Names the chart's value for each of the daemon's flags in these texts.
fn values_of_flags(texts: &[&String]) -> Option<String> {
    let words =
        texts.iter().flat_map(|text| text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-'));
    let flags: BTreeSet<&str> = words.filter_map(|word| word.strip_prefix("--")).collect();

    let pairs: Vec<String> = keys::all()
        .filter(|key| flags.contains(key.name))
        .filter_map(|key| {
            let own = VALUES.iter().find(|(flag, _)| *flag == key.name).map(|(_, value)| (*value).to_owned());
            let value = own.or_else(|| Some(format!("env.{}", key.variables().next()?)))?;
            Some(format!("--{} comes from the value {value}", key.name))
        })
        .collect();
    (!pairs.is_empty()).then(|| format!("in the Helm chart, {}", pairs.join(", and ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::Health;
    use crate::status::convert::condition;

    fn advice(domain: &str, wait: &str) -> Vec<String> {
        let pod = Pod {
            host: "etcd-0.etcd-headless.shop.svc.cluster.local".into(),
            resolv_conf: format!("nameserver 10.96.0.10\nsearch shop.svc.{domain} svc.{domain} {domain}\n"),
        };
        pod.advice(&StatusReply { waiting: vec![condition("RetryBackoff", wait)], ..StatusReply::default() })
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
    fn an_expiring_certificate_is_renewed_with_kubectl() {
        let pod = Pod { host: "my-etcd-0.my-etcd-headless.shop.svc.cluster.local".into(), resolv_conf: String::new() };
        let health = Health { reason: "CertificateExpiring".into(), ..Health::default() };
        let reply = StatusReply { health: Some(health), ..StatusReply::default() };

        let advice = pod.advice(&reply);

        assert!(advice[0].contains("--from cronjob/my-etcd-renew`"), "{advice:?}");
    }

    #[test]
    fn members_that_wait_for_an_upload_print_its_command() {
        let advice = advice("cluster.local", &format!("--restore-from: {UPLOAD_SOURCE} does not exist"));

        assert!(advice[0].contains("`kubectl --namespace shop exec -i etcd-0 -- e2d snapshot import"), "{advice:?}");
    }
}
