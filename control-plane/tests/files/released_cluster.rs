//! The released types of the cluster file keep the settings that they have no field for.

use crate::workspace::Workspace;
use addons::Facts;
use control_plane::cluster::{self, Cluster, ClusterFile, Components};
use control_plane_runtime::cluster as internal;
use serde_json::{Value, json};

/// Has released fields, `components`, and each field that was added to a cluster after its release.
fn document() -> Value {
    json!({
        "sysenv": "prod",
        "region": "us-east-1",
        "public_base_domain": "internal",
        "clusters": [{
            "name": "shop",
            "service_cidr": "10.96.0.0/16",
            "api_sans": ["api.example.com"],
            "api_access_cidrs": ["198.51.100.0/24"],
            "node_groups": [{"name": "general", "max_size": 3}],
            "components": {"scheduler": {"flags": {"v": 2}}, "kubelet": {"flags": {"v": 3}}},
            "network_policy": true,
            "api_load_balancer": {},
            "load_balancer_services": true,
            "tags": {"cost-center": "42"},
            "permissions_boundary": "arn:aws:iam::123456789012:policy/boundary",
            "ingress_hostname": "shop.example.com",
            "ingress_metrics_port": 9101,
        }],
    })
}

fn file() -> ClusterFile {
    serde_json::from_value(document()).unwrap()
}

fn cluster_with(field: &str, value: Value) -> Cluster {
    let mut cluster = json!({"service_cidr": "10.96.0.0/16"});
    cluster[field] = value;
    serde_json::from_value(cluster).unwrap()
}

#[test]
fn a_file_is_read_and_serialized_without_loss() {
    let workspace = Workspace::new();
    workspace.write("clusters.yaml", document().to_string());
    let path = workspace.path("clusters.yaml");
    let path = path.as_path().try_into().unwrap();
    let expected = serde_json::to_string(&internal::read(path).unwrap()).unwrap();

    assert_eq!(serde_json::to_string(&cluster::read(path).unwrap()).unwrap(), expected);
    for (field, value) in
        document()["clusters"][0].as_object().unwrap().iter().filter(|(field, _)| *field != "node_groups")
    {
        assert_eq!(&json!(file())["clusters"][0][field], value, "{field}");
    }
}

#[test]
fn the_inherent_functions_convert_like_the_traits() {
    let cluster = Cluster::deserialize(&document()["clusters"][0]).unwrap();

    assert_eq!(Cluster::serialize(&cluster, serde_json::value::Serializer).unwrap(), json!(file().clusters[0]));
}

#[test]
fn an_edit_takes_effect_and_keeps_the_later_fields() {
    let mut file = file();
    file.region = Some("eu-west-1".into());
    file.clusters[0].api_port = 6443;
    file.clusters[0].api_sans.clear();

    let (serialized, stack) = (json!(file.clusters[0]), file.stack(&file.clusters[0]).unwrap());

    assert_eq!(stack.names.region, "eu-west-1");
    assert_eq!(stack.api_port, 6443);
    assert_eq!(serialized.get("api_sans"), None);
    assert_eq!(serialized["tags"], json!({"cost-center": "42"}));
}

#[test]
fn the_stack_validates_the_later_fields() {
    let mut document = document();
    document["clusters"][0]["components"]["api_server"] = json!({"flags": {"tls-min-version": "VersionTLS13"}});
    let file: ClusterFile = serde_json::from_value(document).unwrap();

    let error = file.stack(&file.clusters[0]).unwrap_err().to_string();

    assert!(error.contains("api_load_balancer"), "{error}");
}

#[test]
fn the_add_ons_follow_the_later_fields() {
    let input = file().addons(&cluster_with("network_policy", json!(true)), Facts::default());

    assert_eq!(input.settings.enabled.get("kube-network-policies"), Some(&true));
}

#[test]
fn components_compare_the_later_fields_but_not_the_released_ones() {
    let components = |field, value| cluster_with(field, value).components;

    assert_eq!(components("api_port", json!(6443)), Components::default());
    assert_ne!(components("network_policy", json!(true)), Components::default());
    assert_ne!(components("components", json!({"e2d": {"snapshot-interval": "30m"}})), Components::default());
}

#[test]
fn components_serialize_without_the_later_fields() {
    let settings = &document()["clusters"][0]["components"];
    let deserialized: Components = serde_json::from_value(settings.clone()).unwrap();

    assert_eq!(&json!(file().clusters[0].components), settings);
    assert_eq!(&json!(deserialized), settings);
    assert!(cluster_with("network_policy", json!(true)).components.is_default());
}

#[test]
fn the_components_of_workers_keep_the_later_fields() {
    let mut cluster = file().clusters.remove(0);

    cluster.components = cluster.components.for_workers();

    assert_eq!(json!(cluster)["components"], json!({"kubelet": {"flags": {"v": 3}}}));
    assert_eq!(json!(cluster)["network_policy"], true);
}

#[test]
fn the_schema_is_the_published_one() {
    let published: Value = serde_json::from_str(include_str!("../../../docs/reference/clusters.schema.json")).unwrap();

    assert_eq!(schemars::schema_for!(ClusterFile).to_value(), published);
}
