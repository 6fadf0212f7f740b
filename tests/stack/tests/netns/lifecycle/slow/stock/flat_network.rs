//! Two clusters in one VPC, with routes to their Services: a host and a Pod outside a cluster call its Services.

use super::super::Steps;
use super::{CLIENT, server_pod};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{run_command, wait_for, wait_for_text};
use e2d_tests_cloud::TIMEOUT;
use e2d_tests_stack::{Account, CLUSTER};
use serde_json::{Value, json};

const PEER: &str = "peer";
const DOMAIN: &str = "shop.example";
/// The cluster DNS address of the first cluster.
const RESOLVER: &str = "10.96.0.10";
const SERVICE_IP: &str = "10.96.0.80";
/// The add-ons that need a worker or play no part here.
const UNUSED_ADDONS: [&str; 6] = [
    "ebs-csi",
    "kube-state-metrics",
    "metrics-server",
    "node-feature-discovery",
    "node-termination-handler",
    "traefik",
];

#[test]
fn hosts_and_other_clusters_reach_services_through_a_failover() -> Result<()> {
    let account = Account::start_stock("flat")?;
    println!("the account is in {}", account.path());
    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("up", up)?;
    steps.run("from a Pod of the other cluster", a_pod_resolves_and_calls_the_service)?;
    steps.run("from a host", a_host_reaches_the_service_through_a_failover)?;
    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn kubectl(account: &Account, cluster: &str, arguments: &[&str]) -> Result<String> {
    run_command(account.command("kubectl").arg(format!("--kubeconfig={cluster}-admin.kubeconfig")).args(arguments))
}

/// Runs a server on the cluster's controller in this zone.
fn start_server(account: &Account, cluster: &str, zone: &str) -> Result<()> {
    let spec = json!({"nodeSelector": {"topology.kubernetes.io/zone": zone}, "tolerations": [{"operator": "Exists"}]});
    fs_err::write(account.path().join("pod.json"), server_pod("server", spec).to_string())?;
    kubectl(account, cluster, &["apply", "--filename=pod.json"])?;
    kubectl(account, cluster, &["wait", "--for=condition=Ready", "--timeout=5m", "pod/server"]).map(drop)
}

fn up(account: &Account) -> Result<()> {
    account.set_cluster_fields(&json!({"enable_clusterip_routes": true, "node_groups": [], "load_balancer": null}))?;
    account.edit_file(|file| {
        let first = &mut file["clusters"][0];
        for name in UNUSED_ADDONS {
            first["addons"]["enabled"][name] = false.into();
        }
        let mut peer = first.clone();
        first["cluster_domain"] = DOMAIN.into();
        (peer["name"], peer["service_cidr"], peer["controller_count"]) = (PEER.into(), "10.97.0.0/16".into(), 1.into());
        peer["coredns_domains"] = json!([{"sysenv": CLUSTER, "domain": DOMAIN, "resolver": RESOLVER}]);
        file["clusters"] = Value::from(vec![first.take(), peer]);
    })?;
    for (cluster, zone) in [(CLUSTER, "us-east-1c"), (PEER, "us-east-1a")] {
        account.succeed(&["up", "--yes", "--cluster", cluster])?;
        start_server(account, cluster, zone)?;
    }
    let address = format!("--cluster-ip={SERVICE_IP}");
    account.kubectl(&["expose", "pod/server", "--port=80", "--target-port=8080", &address]).map(drop)
}

fn a_pod_resolves_and_calls_the_service(account: &Account) -> Result<()> {
    let url = format!("http://server.default.svc.{DOMAIN}/echo?msg=hello");
    wait_for_text(TIMEOUT, "hello", || {
        kubectl(account, PEER, &["exec", "server", "--", "curl", "-sS", "-m", "5", &url])
    })
}

fn a_host_reaches_the_service_through_a_failover(account: &Account) -> Result<()> {
    let (host, url) = (account.cloud.attach(CLIENT)?, format!("http://{SERVICE_IP}/echo?msg=hello"));
    let call = || run_command(host.command("curl").args(["--silent", "--show-error", "--max-time", "2", &url]));
    let target = || {
        let filter = [("Filter.1.Name", "route-table-id"), ("Filter.1.Value.1", &account.route_tables[0])];
        let tables = account.cloud.call("ec2:DescribeRouteTables", &filter)?;
        let mut routes = tables.list("routeTableSet/item/routeSet").iter();
        let route = routes.find(|route| route.text("destinationCidrBlock") == "10.96.0.0/16").context("no route")?;
        let mut controllers = account.controllers()?.into_iter();
        controllers.find(|one| one.interface() == Some(route.text("networkInterfaceId"))).context("the target is down")
    };
    wait_for_text(TIMEOUT, "hello", call)?;

    // A stopped instance is not replaced, so only a failover can repair the route.
    let first = [target()?];
    ensure!(first[0].zone != "us-east-1c", "the route's target runs the server");
    account.cloud.configure(|conditions| conditions.skip_os_shutdown = true);
    account.cloud.stop(&first)?;
    wait_for(TIMEOUT, "the route to fail over", target)?;
    wait_for_text(TIMEOUT, "hello", call)
}
