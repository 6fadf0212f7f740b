//! Runs the AWS Load Balancer Controller, and follows its load balancers through the life of a cluster.

use super::{GREETING, Steps, UP, get, serving_throughout};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{wait_for, wait_for_text};
use e2d_tests_cloud::{Cloud, Resource};
use e2d_tests_stack::{Account, KillPoint, Machines, Run, iam};
use serde_json::json;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(5);
const DOWN: &[&str] = &["down", "--yes"];
const OWNER_TAG: &str = "elbv2.k8s.aws/cluster";
const PRIVATE_SERVICE: &str = "---
{apiVersion: v1, kind: Service, metadata: {name: private},
 spec: {type: LoadBalancer, selector: {app: broker}, ports: [{port: 1883}]}}";

#[test]
fn a_tcp_service_answers_from_up_to_down_and_up() -> Result<()> {
    let mut account = Account::start_new("services", Machines::Real)?;
    println!("the account is in {}", account.path());
    account.enforce_vpc()?;

    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("up", up)?;
    steps.run("public Service", only_the_source_ranges_reach_a_public_service)?;
    steps.run("edits", defaults_give_way_and_the_scheme_stays_explicit)?;
    steps.run("deleted in AWS", a_deleted_load_balancer_is_recreated)?;
    steps.run("controller down", a_service_from_an_outage_gets_an_internal_load_balancer)?;
    steps.run("verify", verify_passes_and_leaves_nothing)?;
    steps.run("roll", a_parallel_roll_fails_no_request)?;
    steps.run("pause and resume", a_pause_keeps_the_address)?;
    steps.run("undo", an_undone_service_gets_a_new_address)?;
    steps.run("restore", doctor_names_what_a_restore_leaves)?;
    steps.run("turning it off", up_refuses_to_abandon_load_balancers)?;
    steps.run("IAM", the_roles_allow_all_calls)?;
    steps.run("down", down_deletes_only_the_clusters_own)?;
    steps.run("second up", the_restored_service_answers)?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn set_workers(account: &Account, count: u8, generation: &str) -> Result<()> {
    let labels = json!({"generation": generation});
    let group = json!({"name": "web", "min_size": count, "max_size": count, "max_surge": 2, "labels": labels});
    account.set_cluster_fields(&json!({"node_groups": [group]}))
}

fn kubectl(account: &Account, arguments: &str) -> Result<String> {
    account.kubectl(&arguments.split(' ').collect::<Vec<_>>())
}

fn url(account: &Account, service: &str) -> Result<String> {
    wait_for(TIMEOUT, "the Service's address", || {
        let name = kubectl(account, &format!("get service {service} --output=jsonpath={{..ingress[0].hostname}}"))?;
        ensure!(!account.cloud.resolve(&name).is_empty(), "{name:?} does not resolve");
        Ok(format!("http://{name}:1883/"))
    })
}

fn wait_until_served(account: &Account) -> Result<String> {
    let url = url(account, "public")?;
    wait_for_text(TIMEOUT, GREETING, || get(account, &[&url]))?;
    Ok(url)
}

/// Returns the load balancers, listeners and target groups that no stack has created.
fn unmanaged(account: &Account) -> Vec<Resource> {
    account.cloud.resources().into_iter().filter(|resource| resource.stack.is_empty()).collect()
}

fn expect(run: &Run, text: &str) -> Result<()> {
    ensure!(run.to_string().contains(text), "no {text:?} in {run}");
    Ok(())
}

fn up(account: &Account) -> Result<()> {
    account.init()?;
    account.use_local_parts()?;
    account.use_load_balancer_controller()?;

    account.set_cluster_fields(&json!({"controller_count": 1, "load_balancer": null, "tags": {"Owner": "shop"}}))?;
    account.edit_file(|file| file["clusters"][0]["addons"]["enabled"]["traefik"] = false.into())?;
    set_workers(account, 3, "old")?;
    account.succeed(UP).map(drop)
}

fn only_the_source_ranges_reach_a_public_service(account: &Account) -> Result<()> {
    account.apply(include_str!("services.yaml"))?;
    let url = wait_until_served(account)?;

    let response = get(account, &["--interface", Cloud::STRANGER, &url]);
    ensure!(response.is_err(), "the load balancer answered another network: {response:?}");

    for Resource { id, properties, .. } in unmanaged(account) {
        let tags = properties["Tags"].as_array().context("no tags")?;
        ensure!(tags.contains(&json!({"Key": "Owner", "Value": "shop"})), "{id} has {tags:?}");
    }
    Ok(())
}

fn defaults_give_way_and_the_scheme_stays_explicit(account: &Account) -> Result<()> {
    let prefix = "service.beta.kubernetes.io/aws-load-balancer";
    let metadata = json!({"name": "public", "annotations": {format!("{prefix}-subnets"): "subnet-0"}});
    let edit = json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata});
    fs_err::write(account.path().join("edit.json"), edit.to_string())?;
    kubectl(account, "apply --server-side --field-manager=helm --dry-run=server --filename=edit.json")?;

    let removal = kubectl(account, &format!("annotate service public {prefix}-scheme-"));
    let refusal = removal.err().context("the scheme was removed")?;
    ensure!(refusal.to_string().contains("would stay public"), "{refusal}");
    Ok(())
}

fn a_deleted_load_balancer_is_recreated(account: &Account) -> Result<()> {
    for kind in ["LoadBalancer", "TargetGroup"] {
        let resource = unmanaged(account).into_iter().find(|resource| resource.kind.ends_with(kind)).context(kind)?;
        account.cloud.call(&format!("elasticloadbalancing:Delete{kind}"), &[(&format!("{kind}Arn"), &resource.id)])?;
    }

    wait_until_served(account).map(drop)
}

fn a_service_from_an_outage_gets_an_internal_load_balancer(account: &Account) -> Result<()> {
    let scale = "scale --namespace=kube-system deployment/aws-load-balancer-controller --replicas";
    kubectl(account, &format!("{scale}=0"))?;
    kubectl(account, "delete pods --namespace=kube-system --selector=k8s-app=aws-load-balancer-controller")?;

    kubectl(account, "create service clusterip plain --tcp=80")?;
    account.apply(PRIVATE_SERVICE)?;
    expect(&account.run(&["doctor"])?, "default/private (no address)")?;

    kubectl(account, &format!("{scale}=2"))?;
    let url = url(account, "private")?;
    let controller = &account.controllers()?[0];
    ensure!(url.starts_with("http://internal-"), "{url} is public");
    wait_for_text(TIMEOUT, GREETING, || account.shell(controller, &format!("curl --silent --max-time 5 {url}")))?;

    // The load balancer takes its three targets in turn, so some of these connections return to the worker.
    let worker = &account.workers()?[0];
    let requests = format!("for _ in $(seq 9); do curl --silent --show-error --max-time 5 {url}; done");
    wait_for(TIMEOUT, "a worker to reach itself", || account.shell(worker, &requests))?;

    let refusal = kubectl(account, "replace --filename=manifest.yaml").err().context("the annotations were dropped")?;
    ensure!(refusal.to_string().contains("would delete the Service's load balancer"), "{refusal}");
    kubectl(account, "delete service private --timeout=3m").map(drop)
}

fn verify_passes_and_leaves_nothing(account: &Account) -> Result<()> {
    let worker = &account.workers()?[0];
    account.shell(worker, "sh /usr/local/lib/image.sh curl </usr/bin/curl")?;
    let before = unmanaged(account).len();

    let node = format!("--node=k8s-agents-web-{}", worker.id);
    let run = account.succeed(&["verify", "--only=load-balancer-service", "--image=localhost/curl:test", &node])?;

    expect(&run, "pass  load-balancer-service")?;
    assert_eq!(unmanaged(account).len(), before);
    Ok(())
}

fn a_parallel_roll_fails_no_request(account: &Account) -> Result<()> {
    set_workers(account, 3, "new")?;
    account.succeed(UP)?;

    let run = serving_throughout(account, &url(account, "public")?, || account.succeed(&["roll", "--yes"]))?;

    let drains = run.stderr.lines().filter(|line| line.contains("draining Node"));
    let sizes: Vec<usize> = drains.map(|line| line.matches("k8s-agents-web-").count()).collect();
    assert_eq!(sizes, [1, 2], "{run}");
    assert_eq!(account.workers()?.len(), 3);
    Ok(())
}

fn a_pause_keeps_the_address(account: &Account) -> Result<()> {
    let before = url(account, "public")?;

    let run = account.succeed(&["pause", "--yes"])?;
    expect(&run, "AWS charges for them")?;
    expect(&run, "of Service default/public")?;

    account.succeed(&["resume"])?;
    assert_eq!(wait_until_served(account)?, before);
    Ok(())
}

fn an_undone_service_gets_a_new_address(account: &Account) -> Result<()> {
    let before = url(account, "public")?;
    kubectl(account, "delete service public --timeout=3m")?;

    let run = account.succeed(&["undo", "service/public", "--namespace=default", "--yes"])?;

    expect(&run, "its address will change")?;
    assert_ne!(wait_until_served(account)?, before);
    Ok(())
}

fn doctor_names_what_a_restore_leaves(account: &Account) -> Result<()> {
    let before = jiff::Timestamp::now().to_string();
    expect(&account.run(&["doctor"])?, "pass  service-orphans")?;
    account.apply(PRIVATE_SERVICE)?;
    url(account, "private")?;

    account.succeed(&["restore", "--at", &before, "--yes"])?;
    wait_until_served(account)?;

    let run = account.run(&["doctor"])?;
    assert_eq!(run.stdout.matches("of Service default/private").count(), 3, "{run}");
    assert_eq!(run.stdout.matches("of Service default/public").count(), 0, "{run}");
    Ok(())
}

fn up_refuses_to_abandon_load_balancers(account: &Account) -> Result<()> {
    account.set_cluster_fields(&json!({"load_balancer_services": false}))?;
    let run = account.fail(UP);
    account.set_cluster_fields(&json!({"load_balancer_services": true}))?;

    expect(&run?, "cannot turn off `load_balancer_services`")
}

fn the_roles_allow_all_calls(account: &Account) -> Result<()> {
    let calls = account.cloud.calls();
    for action in ["elasticloadbalancing:CreateLoadBalancer", "ec2:DeleteSecurityGroup"] {
        ensure!(calls.iter().any(|call| call.instance.is_some() && call.action == action), "{action} is not recorded");
    }

    let denied = iam::denied_calls(&account.cloud.resources(), &calls)?;
    ensure!(denied.is_empty(), "the roles do not allow {denied:#?}");
    Ok(())
}

fn down_deletes_only_the_clusters_own(account: &Account) -> Result<()> {
    let of_another_cluster = [
        ("Name", "other"),
        ("Type", "network"),
        ("Subnets.member.1", &account.subnets[4]),
        ("Tags.member.1.Key", OWNER_TAG),
        ("Tags.member.1.Value", e2d_tests_stack::CLUSTER),
    ];
    account.cloud.call("elasticloadbalancing:CreateLoadBalancer", &of_another_cluster)?;
    expect(&account.fail(&["down"])?, "of Service default/public")?;

    let points = ["elasticloadbalancing:DeleteLoadBalancer", "ec2:DeleteSecurityGroup"];
    account.kill_at_each(DOWN, &points.map(KillPoint::Request))?;
    account.succeed(DOWN)?;

    let left: Vec<_> = unmanaged(account).iter().map(|resource| resource.properties["Name"].clone()).collect();
    assert_eq!(left, ["other"]);
    let groups = account.cloud.call("ec2:DescribeSecurityGroups", &[])?.to_string();
    ensure!(!groups.contains(OWNER_TAG), "a security group is left: {groups}");
    Ok(())
}

fn the_restored_service_answers(account: &Account) -> Result<()> {
    set_workers(account, 1, "new")?;
    account.succeed(UP)?;
    wait_until_served(account).map(drop)
}
