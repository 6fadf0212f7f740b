//! The decisions of the preflight checks.

use super::instance_types::{CONTROLLER_PODS, WORKER_PODS};
use super::observe::worker_fleet;
use super::world::{AccountPlan, Fleet, KeyPair, Usage};
use super::*;
use crate::cluster::ClusterFile;
use crate::deploy::discovery::Current;
use control_plane_aws::{Group, InstanceType, Quota, Size};
use control_plane_stack::Subnet;

/// Name, architecture, zones, and then vCPUs, MiB, ENIs and addresses per ENI.
const TYPES: [(&str, &str, &str, [u32; 4]); 11] = [
    ("m7i-flex.large", "x86_64", "abc", [2, 8192, 3, 10]),
    ("t3.nano", "x86_64", "abc", [2, 512, 2, 2]),
    ("t3.small", "x86_64", "abc", [2, 2048, 3, 4]),
    ("t3.medium", "x86_64", "abc", [2, 4096, 3, 6]),
    ("t3.large", "x86_64", "abc", [2, 8192, 3, 12]),
    ("t3.2xlarge", "x86_64", "abc", [8, 32768, 4, 15]),
    ("m7a.medium", "x86_64", "abc", [1, 4096, 2, 4]),
    ("m7i.large", "x86_64", "ab", [2, 8192, 3, 10]),
    ("mac2.metal", "arm64_mac", "abc", [8, 16384, 8, 30]),
    ("t4g.nano", "arm64", "abc", [2, 512, 2, 2]),
    ("t4g.large", "arm64", "abc", [2, 8192, 3, 12]),
];

fn subnets(public: bool) -> Vec<Subnet> {
    ["a", "b", "c"].map(|zone| Subnet { id: format!("subnet-{zone}"), zone: zone.into(), public }).into()
}

fn node_group(fields: &str, desired: Option<i32>, is_paused: bool) -> Fleet {
    let group = serde_saphyr::from_str(&format!("{{name: web, max_size: 3, {fields}}}")).unwrap();
    let existing = desired.map(|desired| Group { size: Size { desired, ..Size::ZERO }, ..Group::default() });
    worker_fleet(&group, &subnets(true), existing.as_ref(), is_paused)
}

/// A new cluster of three controllers and one to three workers, in public subnets.
fn new_cluster(controller_type: &str, worker_types: &str) -> World {
    let size = |architecture: &str, [vcpus, memory_mib, interfaces, addresses_per_interface]: [u32; 4]| InstanceType {
        architectures: vec![architecture.into()],
        vcpus,
        memory_mib,
        interfaces,
        addresses_per_interface,
    };
    let controllers = Fleet {
        type_field: "instance_type".into(),
        size_field: "controller_count".into(),
        types: vec![controller_type.into()],
        subnets: subnets(true),
        is_spot: false,
        added: 3,
        max: 3,
    };
    World {
        region: "here".into(),
        controllers,
        node_groups: vec![node_group(&format!("instance_types: [{worker_types}]"), None, false)],
        types: TYPES.map(|(name, architecture, _, numbers)| (name.into(), size(architecture, numbers))).into(),
        offerings: TYPES.map(|(name, _, zones, _)| (name.into(), zones.chars().map(String::from).collect())).into(),
        pod_subnets: subnets(true).into_iter().map(|subnet| (subnet.zone.clone(), subnet)).collect(),
        vpc_cidrs: vec!["10.0.0.0/16".parse().unwrap()],
        api_access_cidrs: vec!["203.0.113.7/32".parse().unwrap()],
        ..World::default()
    }
}

fn valid() -> World {
    new_cluster("t3.large", "t3.large")
}

fn deployed(mut world: World) -> World {
    world.current = Current {
        controller_type: world.controllers.types.first().cloned(),
        worker_types: world.node_groups[0].types.iter().cloned().collect(),
        worker_subnets: subnets(true).into_iter().map(|subnet| subnet.id).collect(),
        ..Current::default()
    };
    (world.controllers.added, world.node_groups[0].added) = (0, 0);
    world
}

fn with_vcpus(mut world: World, limit: u32, own: u32, others: u32) -> World {
    world.usage.insert(world.controllers.quota().unwrap(), Ok(Usage { limit, own, others }));
    world
}

#[track_caller]
fn assert_refused(world: &World, expected: &[&str]) {
    let error = format!("{:?}", decide(world).unwrap_err());
    assert!(expected.iter().all(|text| error.contains(text)), "no {expected:?} in {error}");
}

#[track_caller]
fn assert_warning(world: &World, expected: &[&str]) {
    let warnings = decide(world).unwrap();
    assert!(
        warnings.iter().any(|one| expected.iter().all(|text| one.contains(text))),
        "no {expected:?} in {warnings:?}"
    );
}

#[track_caller]
fn assert_clean(world: &World) {
    assert_eq!(decide(world).unwrap(), [""; 0]);
}

#[test]
fn an_unusable_instance_type_is_refused_unless_it_is_deployed() {
    let workers = "node_groups[web].instance_types: ";
    for (controller, worker, expected) in [
        ("t3.nano", "t3.large", ["InstanceTypeTooSmall", "instance_type: ", "512 MiB"]),
        ("m7a.medium", "t3.large", ["InstanceTypeTooSmall", "instance_type: ", "1 vCPUs"]),
        ("m7i.large", "t3.large", ["InstanceTypeUnavailable", "instance_type: ", "m7i.large in c"]),
        ("t3.large", "t3.large, t3.typo", ["InstanceTypeUnavailable", workers, "t3.typo is not available in here"]),
        ("t3.large", "mac2.metal", ["InstanceTypeUnavailable", workers, "mac2.metal is arm64_mac"]),
        ("t3.large", "m7i.large", ["InstanceTypeUnavailable", workers, "m7i.large in c"]),
        ("t3.large", "t3.nano", ["InstanceTypeTooSmall", workers, "512 MiB"]),
        ("t3.large", "m7a.medium", ["InstanceTypeTooSmall", workers, "5 Pods"]),
    ] {
        assert_refused(&new_cluster(controller, worker), &expected);
        assert_warning(&deployed(new_cluster(controller, worker)), &expected);
    }
}

#[test]
fn the_free_plan_refuses_new_ineligible_types_and_names_one_that_works() {
    let free = |world: World| {
        let mut eligible = world.types.clone();
        eligible.retain(|name, _| ["t3.small", "m7i-flex.large", "t4g.large"].contains(&name.as_str()));
        World { account_plan: AccountPlan::Free(eligible), ..world }
    };

    let expected = ["instance_type: t3.large", "node_groups[web].instance_types: t3.large", "use m7i-flex.large"];
    assert_refused(&free(valid()), &expected);
    assert_warning(&free(deployed(valid())), &expected);
    assert_refused(&free(new_cluster("m7i-flex.large", "m7i-flex.large, t3.medium")), &["instance_types: t3.medium"]);
    assert_warning(&free(new_cluster("t3.small", "t3.small")), &["InstanceTypeTooSmall", "use m7i-flex.large"]);
    assert_refused(&free(new_cluster("m7i-flex.large", "t4g.nano")), &["use t4g.large, the Free"]);
    assert_clean(&free(new_cluster("m7i-flex.large", "m7i-flex.large")));
}

#[test]
fn an_unreadable_account_plan_gets_a_warning() {
    assert_warning(&World { account_plan: AccountPlan::Unknown("denied".into()), ..valid() }, &["Free plan", "denied"]);
}

#[test]
fn a_tight_instance_type_gets_a_warning() {
    assert_warning(&new_cluster("t3.small", "t3.large"), &["InstanceTypeTooSmall", "2048 MiB"]);
    assert_warning(&new_cluster("t3.medium", "t3.large"), &["InstanceTypeTooSmall", "10 Pods"]);
    assert_warning(&new_cluster("t3.large", "t3.small"), &["InstanceTypeTooSmall", "8 Pods"]);
    assert_clean(&new_cluster("t3.large", "m7i.large, t3.medium"));
}

#[test]
fn graviton_shares_the_standard_quota_and_gets_hints_of_its_own() {
    assert_clean(&new_cluster("t4g.large", "t3.large"));
    assert_refused(&with_vcpus(new_cluster("t3.large", "t4g.large"), 7, 0, 0), &["8 more On-Demand"]);

    assert_refused(&new_cluster("t4g.nano", "t3.large"), &["use t4g.large"]);
    assert_refused(&new_cluster("t3.large", "t4g.nano"), &["use t4g.medium"]);
}

#[test]
fn the_minimum_must_fit_into_the_quota_and_the_maximum_should() {
    let fields = "controller_count, node_groups[web].min_size: ";
    assert_refused(&with_vcpus(valid(), 5, 0, 0), &["QuotaExceeded", fields, "8 more On-Demand", "--desired-value 8"]);
    assert_refused(&with_vcpus(valid(), 32, 0, 25), &["25 in use", "L-1216C47A --desired-value 33"]);
    assert_warning(&with_vcpus(valid(), 8, 0, 0), &["QuotaExceeded", "at `max_size` and", "--desired-value 14"]);
    assert_warning(&with_vcpus(valid(), 13, 0, 0), &["QuotaExceeded", "extra worker"]);
    assert_clean(&with_vcpus(valid(), 14, 0, 0));
}

#[test]
fn only_the_added_instances_can_exceed_a_quota() {
    assert_clean(&with_vcpus(deployed(valid()), 14, 12, 0));
    let mut world = with_vcpus(deployed(valid()), 8, 10, 0);
    for (min_size, is_paused) in [(2, false), (3, true)] {
        world.node_groups = vec![node_group(&format!("min_size: {min_size}"), Some(2), is_paused)];
        assert_warning(&world, &["QuotaExceeded"]);
    }
    world.node_groups = vec![node_group("min_size: 3", Some(2), false)];
    assert_refused(&world, &["\"node_groups[web].min_size: ", "2 more"]);

    (world.node_groups, world.controllers.types) = (Vec::new(), vec!["t3.2xlarge".into()]);
    assert_warning(&world, &["instance_type: the controllers need 24"]);
}

#[test]
fn spot_workers_count_against_their_own_quota() {
    let mut world = with_vcpus(valid(), 6, 0, 0);
    world.node_groups = vec![node_group("spot: true", None, false)];
    assert_clean(&world);
    world.usage.insert(world.node_groups[0].quota().unwrap(), Ok(Usage::default()));
    assert_refused(&world, &["2 more Spot vCPUs", "L-34B43A08"]);
}

#[test]
fn each_new_public_controller_needs_an_elastic_ip() {
    let with_used = |mut world: World, others| {
        world.usage.insert(Quota::ELASTIC_IPS, Ok(Usage { limit: 5, own: 0, others }));
        world
    };
    assert_clean(&with_used(valid(), 2));
    assert_refused(&with_used(valid(), 3), &["QuotaExceeded", "controller_count: ", "3 more Elastic IPs"]);
    assert_clean(&with_used(deployed(valid()), 5));
}

#[test]
fn an_unreadable_quota_gets_a_warning() {
    let mut world = valid();
    world.usage.insert(Quota::ELASTIC_IPS, Err("denied".into()));
    assert_warning(&world, &["L-0263D0A3", "denied"]);
}

#[test]
fn a_subnet_needs_addresses_for_new_nodes_their_pods_and_a_new_load_balancer() {
    let with_free = |world: World, free| World { free_addresses: [("subnet-b".into(), free)].into(), ..world };
    assert_refused(&with_free(valid(), 7), &["SubnetUnusable", "subnet_ids: subnet-b has 7", "at least 8"]);
    assert_warning(&with_free(valid(), 8), &["SubnetUnusable", "would soon use 18"]);
    assert_clean(&with_free(valid(), 18));
    assert_clean(&with_free(deployed(valid()), 0));
    let world = World { adds_api_load_balancer: true, ..deployed(valid()) };
    assert_refused(&with_free(world, 7), &["subnet-b has 7", "at least 8"]);
    let world = World { new_load_balancer_subnets: vec!["subnet-b".into()], ..deployed(valid()) };
    assert_refused(&with_free(world, 7), &["at least 8"]);
}

#[test]
fn pod_subnets_must_be_all_public_or_all_private_where_nodes_run() {
    let with_private = |zone: &str| {
        let mut world = valid();
        world.pod_subnets.insert(zone.into(), Subnet { id: "subnet-x".into(), zone: zone.into(), public: false });
        world
    };
    let expected = ["SubnetUnusable", "pod_subnet_ids: ", "subnet-a", "subnet-x"];
    assert_refused(&with_private("c"), &expected);
    assert_warning(&deployed(with_private("c")), &expected);
    assert_clean(&with_private("d"));
}

#[test]
fn a_domain_with_an_address_record_is_refused() {
    let with = |kind: &str| World { foreign_records: [("example.com".into(), vec![kind.into()])].into(), ..valid() };
    assert_refused(&with("A"), &["load_balancer.domains: example.com"]);
    assert_refused(&with("CNAME"), &["load_balancer.domains: example.com"]);
    assert_clean(&with("MX"));
}

#[test]
fn other_dns_servers_cannot_resolve_the_private_zone() {
    let world =
        |server: &str, has_private_zone| World { dns_servers: vec![server.into()], has_private_zone, ..valid() };
    assert_warning(&world("10.0.0.53", true), &["HostedZoneUnusable", "workers", "10.0.0.53"]);
    for (server, has_private_zone) in [("10.0.0.53", false), ("AmazonProvidedDNS", true), ("10.0.0.2", true)] {
        assert_clean(&world(server, has_private_zone));
    }
}

#[test]
fn a_new_cluster_that_an_operator_on_the_internet_cannot_reach_gets_a_warning() {
    assert_warning(&World { api_access_cidrs: Vec::new(), ..valid() }, &["api_access_cidrs: ", "empty"]);
    assert_clean(&World { api_access_cidrs: Vec::new(), ..deployed(valid()) });
    let mut world = valid();
    world.controllers.subnets = subnets(false);
    assert_warning(&world, &["api_access_cidrs: ", "private subnets"]);
    assert_clean(&World { api_access_cidrs: vec!["10.8.0.0/16".parse().unwrap()], ..world });
}

fn with_key_pair(world: World, name: &str, existing: &[&str]) -> World {
    let existing = Ok(existing.iter().map(ToString::to_string).collect());
    World { key_pair: Some(KeyPair { name: name.into(), existing }), ..world }
}

#[test]
fn a_missing_key_pair_is_refused_unless_it_is_deployed() {
    assert_clean(&with_key_pair(valid(), "ops", &["ci", "ops"]));
    assert_refused(&with_key_pair(valid(), "Ops", &["ci", "ops"]), &["key_pair: here has no", "exists: ci, ops"]);
    assert_refused(&with_key_pair(deployed(valid()), "ops", &[]), &["KeyPairNotFound", "`ssh_users`"]);

    let mut deleted = with_key_pair(deployed(valid()), "ops", &[]);
    deleted.current.key_pair = Some("ops".into());
    assert_warning(&deleted, &["KeyPairNotFound", "no instance can launch"]);
}

#[test]
fn the_value_of_a_missing_key_pair_is_not_shown() {
    let error = decide(&with_key_pair(valid(), "hunter2", &[])).unwrap_err();

    assert!(!format!("{error:?}").contains("hunter2"));
}

#[test]
fn a_failed_lookup_of_the_key_pair_only_warns() {
    let key_pair = Some(KeyPair { name: "ops".into(), existing: Err("denied".into()) });

    assert_warning(&World { key_pair, ..valid() }, &["key_pair: cannot check", "denied"]);
}

#[test]
fn the_pod_counts_match_the_default_addons() {
    let file = "{sysenv: dev, region: us-east-1, public_base_domain: internal, \
        clusters: [{service_cidr: 10.96.0.0/16, workload_identity: true}]}";
    let file: ClusterFile = serde_saphyr::from_str(file).unwrap();
    let cluster = &file.clusters[0];
    let facts = file.placeholder_addon_facts(cluster, &file.names(cluster).unwrap(), None);
    let (mut on_worker, mut on_controller) = (0, 0);
    for object in file.addon_spec(cluster, facts).render().unwrap().objects {
        let (spec, is_daemon) = (&object.body["spec"], object.id.kind == "DaemonSet");
        if is_daemon || object.id.kind == "Deployment" {
            on_worker += u64::from(is_daemon);
            let needs_address = spec["template"]["spec"]["hostNetwork"] != true;
            on_controller += u64::from(needs_address) * spec["replicas"].as_u64().unwrap_or(1);
        }
    }
    assert_eq!((on_worker, on_controller), (WORKER_PODS.into(), CONTROLLER_PODS.into()));
}
