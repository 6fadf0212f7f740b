//! The table of all benchmarks. `docs/reference/benchmarks.md` has their methods and results.

use crate::parts::Part::{
    self, Coredns, Dig, Dnsperf, Etcd36, Iproute2, Kubernetes, Moto, Nftables, Time, Versitygw, Zstd,
};

pub(super) struct Benchmark {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    pub(super) kind: Kind,
    /// Separated by spaces. `{target}` is Cargo's target directory. `{runs}` is the value of `--runs`; without that
    /// option, the argument is left out.
    pub(super) arguments: &'static str,
    /// A benchmark that needs [`Iproute2`] creates network namespaces, and so requires root.
    pub(super) parts: &'static [Part],
}

/// How a benchmark is built and started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A performance goal that `e2d-bench` measures, by number. The number is also an alias of the name.
    Goal(&'static str),
    /// A binary of a test crate, which drives release builds of e2d and control-plane.
    Driver(&'static str),
    /// A package and one of its examples.
    Example(&'static str, &'static str),
    /// A script that drives a release build of control-plane.
    Script(&'static str),
    /// End-to-end tests that print measurements of release builds. The arguments are their names.
    Tests,
}

/// The goals that need `--previous`.
pub(super) const COMPARISONS: [Kind; 3] = [Kind::Goal("T13"), Kind::Goal("T21"), Kind::Goal("T22")];
/// The goal that also runs the simulator.
pub(super) const FAILURE_DETECTION: Kind = Kind::Goal("T3");
/// The goal that measures the output of `cargo xtask package`.
pub(super) const PACKAGES: Kind = Kind::Goal("T17");

const CLUSTER: &[Part] = &[Iproute2, Nftables, Etcd36];
const CLOUD: &[Part] = &[Iproute2, Nftables, Etcd36, Moto, Versitygw];

const fn goal(name: &'static str, number: &'static str, about: &'static str) -> Benchmark {
    Benchmark {
        name,
        about,
        kind: Kind::Goal(number),
        arguments: "--e2d={target}/release/e2d --runs={runs}",
        parts: CLUSTER,
    }
}

const fn example(name: &'static str, package: &'static str, target: &'static str, about: &'static str) -> Benchmark {
    Benchmark { name, about, kind: Kind::Example(package, target), arguments: "", parts: &[] }
}

/// `cargo xtask test` installs the other parts that the tests need.
const fn tests(name: &'static str, about: &'static str, arguments: &'static str) -> Benchmark {
    Benchmark { name, about, kind: Kind::Tests, arguments, parts: &[Iproute2] }
}

pub(super) const BENCHMARKS: &[Benchmark] = &[
    goal("bootstrap", "T1", "three empty nodes to the first write"),
    goal("replace", "T2", "replacement of a failed member"),
    goal("failure-detection", "T3", "detection of a killed or partitioned node"),
    Benchmark { parts: &[Iproute2, Nftables, Etcd36, Versitygw], ..goal("rpo", "T4", "writes lost with all disks") },
    Benchmark { parts: &[Iproute2, Nftables, Etcd36, Zstd], ..goal("snapshot", "T5", "cost of a snapshot") },
    Benchmark { parts: &[Iproute2, Nftables, Etcd36, Zstd], ..goal("restore", "T6", "restore onto empty machines") },
    goal("pause", "T7", "pause and resume"),
    goal("leader-transfer", "T8", "write gap during a leadership transfer"),
    goal("idle", "T9", "CPU and memory of an idle e2d"),
    goal("scale", "T12", "snapshot and restore at 8 GB; needs 16 GB of memory and 30 GB of disk space"),
    goal("regression", "T13", "snapshot and restore against the previous release; needs --previous"),
    Benchmark { parts: &[Iproute2, Nftables, Etcd36, Versitygw, Time], ..goal("history", "T14", "reading past keys") },
    Benchmark {
        parts: &[Iproute2, Nftables, Etcd36, Versitygw],
        ..goal("replica", "T15", "lag and cost of a replica")
    },
    goal(
        "outages",
        "T16",
        "two members killed, all nodes stopped, the leader's e2d killed; --previous adds a baseline",
    ),
    goal("packages", "T17", "image size, the bundle's first backup, and the packaged e2d against a native build"),
    Benchmark {
        parts: &[Iproute2, Nftables, Etcd36, Versitygw],
        ..goal("agent", "T18", "`e2d agent`: writes lost, failover, etcd's throughput, memory and S3 cost")
    },
    Benchmark {
        parts: &[Iproute2, Nftables, Etcd36, Versitygw, Moto, Time, Zstd],
        ..goal("remote", "T19", "snapshot, restore and one key with a store that is as far away as S3")
    },
    goal("names", "T20", "members by name: a restart at new addresses, one lost disk, and all disks lost"),
    Benchmark {
        parts: &[Iproute2, Nftables, Etcd36, Versitygw],
        ..goal("proofs", "T21", "the cost of checksums and branches, and how soon backups resume; needs --previous")
    },
    Benchmark {
        parts: &[Iproute2, Nftables, Etcd36, Part::Minio],
        ..goal("old-versions", "T22", "a restore as of a time, and a bootstrap in a new bucket; needs --previous")
    },
    Benchmark {
        parts: &[Iproute2, Nftables, Etcd36, Part::Nbdkit],
        ..goal("yielding", "T23", "what a snapshot and a drill cost etcd's clients on a disk like gp3")
    },
    Benchmark {
        parts: &[Iproute2, Nftables, Etcd36, Part::Nbdkit],
        ..goal("import", "T24", "what an agent costs etcd's clients during a bulk import, with little memory")
    },
    example("backup-throughput", "e2d-backup", "throughput", "writing and reading a snapshot, without etcd"),
    example("backup-polling", "e2d-backup", "polling", "polling a backup store, with and without the cache"),
    example("gossip-detection", "e2d-gossip", "detection", "failure detection in virtual time"),
    example("gossip-propagation", "e2d-gossip", "thousand", "propagation among 1,000 nodes in virtual time"),
    Benchmark {
        name: "asg-recovery",
        about: "recovery in an emulated Auto Scaling group",
        kind: Kind::Driver("e2d-test-cloud"),
        arguments: "recovery --runs={runs}",
        parts: CLOUD,
    },
    Benchmark {
        name: "s3-cost",
        about: "monthly cost of S3 requests",
        kind: Kind::Driver("e2d-test-cloud"),
        arguments: "cost",
        parts: CLOUD,
    },
    tests(
        "controllers",
        "Kubernetes controllers during certificate renewal, a restore and an etcd outage",
        "certificate_renewal_fails_no_requests watchers_converge_after_a_restore \
        a_bad_setting_stops_the_rollout_at_one_controller",
    ),
    tests(
        "corrected-secret",
        "from a corrected Secret in the Pods to a serving cluster",
        "recovery_from_a_wrong_secret",
    ),
    tests("ca-change", "the write gap while three members change their CA", "write_gap_during_a_change_of_ca"),
    tests(
        "api-failover",
        "write gaps when controllers fail",
        "the_api_survives_killed_frozen_and_partitioned_controllers",
    ),
    tests(
        "route-failover",
        "write gaps during a roll and a route failover",
        "no_acknowledged_write_is_lost_from_up_to_down",
    ),
    tests(
        "dead-worker",
        "a StatefulSet's outage when its worker dies",
        "an_application_recovers_from_a_lost_worker_a_pause_and_a_restore",
    ),
    tests(
        "upgrade",
        "write gaps and HTTP requests during a Kubernetes upgrade",
        "a_new_account_serves_traffic_through_an_upgrade",
    ),
    tests(
        "rotation",
        "the time of a revocation, and write gaps during a rotation of every key",
        "admins_are_revoked_and_all_keys_rotated_without_a_failed_request",
    ),
    tests(
        "second-up",
        "an `up` without changes, with ten node groups",
        "up_keeps_the_autoscalers_sizes_in_ten_node_groups",
    ),
    tests("large-cluster", "the commands with 200 simulated workers", "every_command_is_timed_with_20_and_200_workers"),
    tests("surge", "a roll in batches, and one at a time", "forty_workers_are_replaced_in_batches_and_one_at_a_time"),
    tests("verify", "`control-plane verify` in the test cloud", "verify_passes_cleans_up_and_names_faults"),
    Benchmark {
        name: "addons",
        about: "`control-plane addons apply` against kubectl",
        kind: Kind::Driver("addons-bench"),
        arguments: "{runs}",
        parts: &[Iproute2, Nftables, Etcd36, Kubernetes, Time],
    },
    Benchmark {
        name: "undo",
        about: "`control-plane undo` and the summary among 100,000 objects, against `e2d keys` and kubectl",
        kind: Kind::Driver("undo-bench"),
        arguments: "{runs}",
        parts: &[Iproute2, Nftables, Etcd36, Kubernetes],
    },
    Benchmark {
        name: "dns-withdrawal",
        about: "time until a failed instance leaves the DNS answers",
        kind: Kind::Driver("dns-bench"),
        arguments: "{target}/release/control-plane --only=withdrawal --runs={runs}",
        parts: &[Iproute2, Nftables, Dig],
    },
    Benchmark {
        name: "dns-throughput",
        about: "query rate and memory against CoreDNS",
        kind: Kind::Driver("dns-bench"),
        arguments: "{target}/release/control-plane --only=throughput --runs={runs}",
        parts: &[Iproute2, Nftables, Dig, Dnsperf, Coredns],
    },
    Benchmark {
        name: "dns-simulation",
        about: "a service pool of 1,000 advertisers in virtual time",
        kind: Kind::Driver("dns-bench"),
        arguments: "{target}/release/control-plane --only=simulation --runs={runs}",
        parts: &[],
    },
    Benchmark {
        name: "template",
        about: "rendering CloudFormation templates",
        kind: Kind::Script("tests/stack/bench-template.sh"),
        arguments: "{target}/release/control-plane",
        parts: &[Time],
    },
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::program::{self, cargo};
    use crate::workspace::Workspace;
    use serde_json::Value;
    use std::collections::BTreeSet;
    use std::process::Command;

    /// The only binaries of the workspace that are not benchmarks.
    const OTHER_BINARIES: [&str; 6] = ["e2d", "control-plane", "xtask", "fuzz", "e2d-sim", "control-plane-test-cloud"];

    fn git(arguments: &[&str]) -> String {
        program::read(Command::new("git").args(arguments).current_dir(Workspace::find().unwrap().root)).unwrap()
    }

    #[test]
    fn table_lists_every_benchmark_in_the_workspace() {
        let metadata = program::read(cargo().args(["metadata", "--no-deps", "--format-version", "1"])).unwrap();
        let metadata: Value = serde_json::from_str(&metadata).unwrap();
        let packages = metadata["packages"].as_array().unwrap();
        let targets = packages.iter().flat_map(|package| package["targets"].as_array().unwrap());
        let targets = targets.filter(|target| matches!(target["kind"][0].as_str(), Some("bin" | "example" | "bench")));
        let targets =
            targets.filter_map(|target| target["name"].as_str()).filter(|name| !OTHER_BINARIES.contains(name));
        let scripts = git(&["ls-files", "*bench*.sh"]);
        // The module of a goal opens with its number, as in `//! T1: ...`.
        let goals = git(&["grep", "-ohE", "^//! T[0-9]+", "tests/bench/src"]).replace("//! ", "");
        let found: BTreeSet<&str> = targets.chain(scripts.lines()).chain(goals.lines()).collect();

        let listed = BENCHMARKS.iter().filter_map(|benchmark| match benchmark.kind {
            Kind::Goal(name) | Kind::Driver(name) | Kind::Example(_, name) | Kind::Script(name) => Some(name),
            Kind::Tests => None,
        });
        assert_eq!(found, listed.chain(["e2d-bench"]).collect::<BTreeSet<_>>());
    }

    #[test]
    fn tests_in_the_table_exist() {
        let declarations = git(&["grep", "-h", "^ *fn ", "tests/etcd/tests", "tests/kube/tests", "tests/stack/tests"]);
        for benchmark in BENCHMARKS.iter().filter(|benchmark| benchmark.kind == Kind::Tests) {
            for name in benchmark.arguments.split_whitespace() {
                assert!(declarations.contains(&format!("fn {name}(")), "no test is named {name}");
            }
        }
    }
}
