//! Maps tests to the external tools that they need. Only the prerequisites of selected tests are installed.

use crate::parts::Part;

/// A prerequisite of tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    Part(Part),
    /// Root, `ip` and `nft`.
    Namespaces,
    /// The etcd versions of this run.
    EtcdVersions,
    /// The Kubernetes version of this run.
    Kubernetes,
    /// Debian packages of the binaries under test.
    Packages,
    /// The packages that `cargo xtask platforms` has built.
    ReleasePackages,
}

/// A substring of a nextest binary ID, and substrings of test names separated by `|`. An empty string matches everything.
type Tests = (&'static str, &'static str);

const ADDONS: Tests = ("control-plane::addons_cli", "netns::");
const AGENT: Tests = ("e2d-tests-etcd::agent", "");
const AGENT_RELEASES: Tests = ("e2d-tests-etcd::agent", "released_supervisors");
const NODES: Tests = ("control-plane::nodes", "netns::");
const STACK: Tests = ("e2d-tests-stack::netns", "");
const LIFECYCLE: Tests = ("e2d-tests-stack::netns", "lifecycle::|migration::|a_single_controller");
const UPGRADES: Tests = ("e2d-tests-etcd::netns", "upgrades::");
const IN_PLACE: Tests = ("e2d", "in_place_restore_matches_etcdutl|opens_in_the_same_process");
const SERVING: Tests = ("e2d-tests-stack::netns", "serving::");
const STOCK: Tests = ("e2d-tests-stack::netns", "stock::|kernel::");
const UNINSTALL: Tests = ("e2d-tests-kube::", "undoes_helm_uninstall");
const KUBEADM: Tests = ("e2d-tests-kube::agent", "netns::");
const CHART: Tests = ("e2d-tests-kube::agent", "");
const PODS: Tests = ("e2d-tests-kube::pods", "netns::");
const PODS_CHART: Tests = ("e2d-tests-kube::pods", "");
const WORKLOADS: Tests = ("e2d-tests-kube::", "workloads::");

const NEEDS: &[(Need, &[Tests])] = &[
    (Need::Namespaces, &[("::netns", ""), ("", "netns::"), AGENT]),
    (Need::Part(Part::Openssl), &[("e2d-pki::", ""), ("::netns", ""), ("e2d-tests-cli::", "clouds::")]),
    (Need::Part(Part::Dig), &[NODES, WORKLOADS, ("e2d-tests-dns::netns", "")]),
    (Need::Part(Part::Zstd), &[("e2d-tests-cli::", "compatibility::")]),
    (Need::ReleasePackages, &[("e2d-tests-cli::", "compatibility::slow::")]),
    (Need::Part(Part::OldGlibc), &[("e2d-tests-cli::", "oldest_glibc")]),
    (
        Need::Part(Part::Gpg),
        &[("e2d-tests-kube::", "signed_datadog_agent"), ("control-plane::files", "components::session_manager::")],
    ),
    (Need::EtcdVersions, &[("e2d::", ""), ("e2d-tests-etcd::", ""), ("e2d-tests-cli::", "")]),
    (
        Need::Part(Part::Etcd34),
        &[
            UPGRADES,
            ("e2d-etcd::", "v3_4::"),
            ("::", "etcd_3_4|env_output_causes_no_etcdctl_warning"),
            ("e2d::", "disks::|listeners::|drills::|imports::|operator_commands::|etcd_binaries::"),
            ("e2d-tests-cli::netns", "daemon_discovery::"),
            ("e2d-tests-etcd::", "plain_etcd_is_adopted|data_of_a_newer_etcd_is_detected|migration::"),
        ],
    ),
    (
        Need::Part(Part::Etcd35),
        &[
            UPGRADES,
            ("e2d-etcd::", "v3_5::|restores::v3_4::|v3_4::data_of_a_newer_etcd_is_detected"),
            ("e2d::", "older_etcd_versions|upgraded_etcd_binary|mixed_release_corrupt_alarm"),
            IN_PLACE,
            ("e2d-tests-etcd::", "data_of_a_newer_etcd_is_detected"),
        ],
    ),
    (
        Need::Part(Part::Etcd36),
        &[
            AGENT,
            UPGRADES,
            LIFECYCLE,
            (
                "e2d-etcd::",
                "v3_6::|restore_tool_is_killed|start_on_a_corrupt_database|data_of_a_newer_etcd_is_detected",
            ),
            ("e2d-pki::", "etcd::"),
            ("e2d", "equals_a_full_etcdutl_restore"),
            ("e2d-tests-dns::netns", "pointed_at_e2d"),
            ADDONS,
            NODES,
            ("e2d-tests-kube::", ""),
            ("e2d-tests-cloud::", ""),
        ],
    ),
    (
        Need::Part(Part::Etcd37),
        &[
            UPGRADES,
            IN_PLACE,
            ("e2d-etcd::", "v3_7::|v3_6::data_of_a_newer_etcd_is_detected"),
            ("e2d-tests-etcd::", "data_of_a_newer_etcd_is_detected"),
        ],
    ),
    (
        Need::Part(Part::Versitygw),
        &[
            KUBEADM,
            PODS,
            AGENT,
            STACK,
            ("::", "versitygw"),
            ("e2d-aws::", ""),
            ("e2d::", ""),
            ("e2d-tests-etcd::netns", ""),
            ("e2d-tests-cloud::", ""),
        ],
    ),
    (Need::Part(Part::Minio), &[("::", "minio")]),
    (Need::Part(Part::SeaweedFs), &[("::", "seaweedfs")]),
    (Need::Part(Part::Ceph), &[("::", "ceph")]),
    (Need::Part(Part::Garage), &[("::", "garage")]),
    (Need::Part(Part::Azurite), &[("::", "azurite")]),
    (Need::Part(Part::FakeGcsServer), &[("::", "fake_gcs")]),
    (
        Need::Part(Part::Moto),
        &[
            STACK,
            ("::", "moto|parameter_store_meets"),
            ("e2d-aws::", ""),
            ("e2d-ec2::", ""),
            ("e2d::", "kms"),
            ("e2d-tests-cloud::", ""),
        ],
    ),
    (
        Need::Kubernetes,
        &[
            LIFECYCLE,
            ADDONS,
            NODES,
            ("control-plane::files", "yaml::kubectl_"),
            ("e2d-tests-kube::", "components::settings::|components::datadog::|undo::"),
            ("e2d-tests-kube::", "controllers::|renewals::|restores::|machines::|rollouts::|runbooks::|workloads::"),
        ],
    ),
    (
        Need::Part(Part::AwsIamAuthenticator),
        &[LIFECYCLE, ("e2d-tests-kube::", "machines::|rollouts::|runbooks::|workloads::")],
    ),
    (
        Need::Part(Part::Machine),
        &[
            KUBEADM,
            PODS,
            LIFECYCLE,
            ("e2d-tests-kube::", "machines::|rollouts::|runbooks::|workloads::|packages::|components::host::"),
        ],
    ),
    (Need::Part(Part::Kubernetes), &[KUBEADM, PODS, SERVING, STOCK]),
    (Need::Part(Part::Kubernetes136), &[("e2d-tests-stack::netns", "through_an_upgrade")]),
    (Need::Part(Part::Kubeadm), &[KUBEADM, PODS]),
    (Need::Part(Part::CertManager), &[("e2d-tests-kube::pods", "slow::cert_manager::")]),
    (Need::Part(Part::DatadogChecksBase), &[("e2d-tests-kube::", "components::datadog::")]),
    (Need::Part(Part::Patroni), &[PODS]),
    (Need::Part(Part::Postgresql), &[PODS]),
    (Need::Part(Part::Images), &[STOCK]),
    (Need::Part(Part::Vm), &[("e2d-tests-stack::netns", "kernel::")]),
    (Need::Part(Part::Dnsmasq), &[STOCK]),
    (Need::Part(Part::PodIdentityWebhook), &[SERVING, ("control-plane::nodes", "pod_identity::")]),
    (Need::Part(Part::AwsLoadBalancerController), &[("e2d-tests-stack::netns", "serving::services::")]),
    (Need::Part(Part::Kwok), &[("e2d-tests-stack::netns", "slow::scale::")]),
    (Need::Part(Part::KubeProxy), &[PODS, WORKLOADS, SERVING]),
    (Need::Part(Part::Coredns), &[PODS, NODES, WORKLOADS, SERVING]),
    (Need::Part(Part::MetricsServer), &[WORKLOADS]),
    (Need::Part(Part::Traefik), &[WORKLOADS, SERVING]),
    (
        Need::Part(Part::ReleasedE2d),
        &[
            AGENT_RELEASES,
            ("e2d::process", "an_older_release"),
            ("e2d-tests-etcd::netns", "status_page::|previous_release|previous_e2d_release"),
        ],
    ),
    (Need::Part(Part::ReleasedPackages), &[("e2d-tests-kube::", "released_packages_upgrade"), AGENT_RELEASES]),
    (
        Need::Part(Part::LastRelease),
        &[("e2d-tests-kube::", "the_last_release|healing::"), ("e2d-tests-etcd::", "nemesis::slow::|the_last_release")],
    ),
    (Need::Part(Part::Helm), &[ADDONS, CHART, PODS_CHART, UNINSTALL, ("e2d-tests-kube::", "each_kind_of_undo")]),
    (Need::Part(Part::SealedSecrets), &[UNINSTALL]),
    (Need::Part(Part::Chromium), &[("e2d-tests-etcd::netns", "status_page::")]),
    (Need::Part(Part::Prometheus), &[("e2d-tests-etcd::netns", "monitoring::slow::")]),
    (Need::Part(Part::Moto), &[("e2d-tests-stack::templates", "slow::lint::")]),
    (Need::Part(Part::IamSimulate), &[LIFECYCLE, ("e2d-tests-stack::templates", "slow::permissions::")]),
    (
        Need::Packages,
        &[
            KUBEADM,
            PODS,
            ("e2d-tests-kube::", "packages::"),
            ("e2d-tests-stack::netns", "etcd_template::|workstation_image::"),
        ],
    ),
];

/// Returns the prerequisites of these tests (binary ID and name), each with a nextest filter for the tests that need
/// it.
pub(super) fn of(selected: &[(&str, &str)]) -> Vec<(Need, String)> {
    let is_selected = |(binaries, names): &Tests| {
        let mut tests = selected.iter().filter(|(binary, _)| binary.contains(binaries));
        tests.any(|(_, name)| names.split('|').any(|part| name.contains(part)))
    };
    let needs = NEEDS.iter().filter_map(|(need, tests)| {
        let filters: Vec<String> = tests.iter().copied().filter(is_selected).map(filter).collect();
        (!filters.is_empty()).then(|| (*need, filters.join(" + ")))
    });
    needs.collect()
}

fn filter(tests: Tests) -> String {
    match tests {
        (binaries, "") => format!("binary_id(~{binaries})"),
        ("", names) => format!("test(/{names}/)"),
        (binaries, names) => format!("(binary_id(~{binaries}) & test(/{names}/))"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unit_tests_need_nothing() {
        assert_eq!(of(&[("e2d", "cli::drills::parses"), ("e2d-core::guarantees", "drills::are_due")]), []);
    }

    #[test]
    fn a_test_needs_only_its_own_etcd_version() {
        let needs = of(&[("e2d-etcd::real", "life::v3_4::starts")]);
        assert_eq!(needs, [(Need::Part(Part::Etcd34), "(binary_id(~e2d-etcd::) & test(/v3_4::/))".to_owned())]);
    }
}
