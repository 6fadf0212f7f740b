//! The packet rules, load balancers and STS of an enforced VPC, and the scaling of a node group, with the stack that
//! `init` describes on idle machines.

use anyhow::{Context as _, Result};
use e2d_testkit::{Parts, Process, run_command, wait_for_text, wait_until};
use e2d_tests_cloud::{Cloud, Element, Host, Instance, TIMEOUT};
use e2d_tests_stack::{Account, Machines};
use serde_json::{Value, json};
use std::process::Command;

const CURL: [&str; 4] = ["--silent", "--show-error", "--max-time", "2"];
const STS: &str = "https://sts.us-east-1.amazonaws.com/";
/// Signs the claims in the second argument with the PEM key in the first, as an API server would.
const SIGN: &str = "
import base64, hashlib, json, sys
from joserfc import jwt
from joserfc.jwk import RSAKey
key = RSAKey.import_key(sys.argv[1])
kid = base64.urlsafe_b64encode(hashlib.sha256(key.as_der(private=False)).digest()).decode().rstrip('=')
print(jwt.encode({'alg': 'RS256', 'kid': kid}, json.loads(sys.argv[2]), key), end='')";

fn python() -> Result<camino::Utf8PathBuf> {
    Ok(Parts::locate()?.binary("moto_server")?.with_file_name("python"))
}

/// Serves the instance's ID at `/ping`.
fn serve(account: &Account, instance: &Instance, port: &str) -> Result<Process> {
    let host = account.cloud.host(&instance.id)?;
    fs_err::write(host.disk.join("ping"), &instance.id)?;
    // `http.server` looks up its own name, which would take a DNS timeout here.
    let script = format!(
        "import http.server, socketserver\n\
         socketserver.ThreadingTCPServer(('', {port}), http.server.SimpleHTTPRequestHandler).serve_forever()"
    );
    let log = account.path().join(format!("{}-{port}.out", instance.id));
    Process::spawn("server", host.command(python()?).args(["-c", &script]), &log)
}

fn get(mut curl: Command, arguments: &[&str]) -> Result<String> {
    run_command(curl.args(CURL).args(arguments))
}

#[track_caller]
fn assert_dropped(result: &Result<String>) {
    assert!(result.as_ref().is_err_and(|error| error.to_string().contains("curl: (28)")), "{result:?}");
}

#[test]
fn an_enforced_vpc_filters_balances_and_verifies_tokens() -> Result<()> {
    let mut account = Account::start_new("emulator-vpc", Machines::Idle)?;
    account.enforce_vpc()?;
    account.init()?;
    account.succeed(&["up", "--yes", "--no-wait"])?;
    let outputs = account.outputs()?;
    security_groups_apply(&account)?;
    the_balancer_uses_healthy_targets(&account, outputs["load_balancer"]["url"].as_str().unwrap())?;
    sts_verifies_tokens(&account, &outputs)?;
    egress_needs_a_route(&account)?;
    account.finish()
}

#[test]
fn a_target_reaches_itself_through_an_internal_balancer_only_without_client_addresses() -> Result<()> {
    let mut account = Account::start_new("emulator-hairpin", Machines::Idle)?;
    account.enforce_vpc()?;
    account.init()?;
    account.succeed(&["up", "--yes", "--no-wait"])?;
    let (controller, worker) = (account.controllers()?.remove(0), account.workers()?.remove(0));
    let _server = serve(&account, &worker, "8080")?;
    let (group, url) = create_internal_balancer(&account, &worker)?;
    let from = |instance: &Instance| get(account.cloud.host(&instance.id)?.command("curl"), &[&url]);

    wait_for_text(TIMEOUT, &worker.id, || from(&controller))?;
    assert_dropped(&from(&worker));

    let off = [
        ("TargetGroupArn", group.as_str()),
        ("Attributes.member.1.Key", "preserve_client_ip.enabled"),
        ("Attributes.member.1.Value", "false"),
    ];
    account.cloud.call("elasticloadbalancing:ModifyTargetGroupAttributes", &off)?;
    assert_eq!(from(&worker)?, worker.id);
    account.finish()
}

/// Creates a Network Load Balancer for port 8080 of an instance. Returns its target group, and the URL of `/ping`.
fn create_internal_balancer(account: &Account, target: &Instance) -> Result<(String, String)> {
    let create = |kind: &str, params: &[(&str, &str)]| -> Result<Element> {
        let response = account.cloud.call(&format!("elasticloadbalancing:Create{kind}"), params)?;
        Ok(response.list(&format!("Create{kind}Result/{kind}s"))[0].clone())
    };

    // The workers admit the security group of the stack's own load balancer.
    let resources = account.cloud.resources();
    let own = resources.iter().find(|one| one.kind.ends_with("::LoadBalancer")).context("no load balancer")?;
    let [subnet, security_group] = ["Subnets", "SecurityGroups"].map(|name| own.properties[name][0].as_str().unwrap());
    let rule = [
        ("GroupId", security_group),
        ("IpPermissions.1.IpProtocol", "tcp"),
        ("IpPermissions.1.FromPort", "1883"),
        ("IpPermissions.1.ToPort", "1883"),
        ("IpPermissions.1.IpRanges.1.CidrIp", "0.0.0.0/0"),
    ];
    account.cloud.call("ec2:AuthorizeSecurityGroupIngress", &rule)?;

    let balancer = [
        ("Name", "private"),
        ("Type", "network"),
        ("Scheme", "internal"),
        ("Subnets.member.1", subnet),
        ("SecurityGroups.member.1", security_group),
    ];
    let balancer = create("LoadBalancer", &balancer)?;

    let group = [
        ("Name", "private"),
        ("TargetType", "instance"),
        ("Port", "8080"),
        ("HealthCheckProtocol", "TCP"),
        ("HealthCheckIntervalSeconds", "1"),
        ("HealthyThresholdCount", "2"),
        ("UnhealthyThresholdCount", "2"),
    ];
    let group = create("TargetGroup", &group)?.text("TargetGroupArn").to_owned();
    let targets = [("TargetGroupArn", group.as_str()), ("Targets.member.1.Id", &target.id)];
    account.cloud.call("elasticloadbalancing:RegisterTargets", &targets)?;

    let listener = [
        ("LoadBalancerArn", balancer.text("LoadBalancerArn")),
        ("Protocol", "TCP"),
        ("Port", "1883"),
        ("DefaultActions.member.1.TargetGroupArn", &group),
    ];
    create("Listener", &listener)?;

    let address = account.cloud.resolve(balancer.text("DNSName"))[0];
    Ok((group, format!("http://{address}:1883/ping")))
}

fn security_groups_apply(account: &Account) -> Result<()> {
    let controllers = account.controllers()?;
    let (controller, worker) = (&controllers[0], &account.workers()?[0]);
    let _servers = [serve(account, controller, "443")?, serve(account, controller, "2379")?];
    let (private, public) = (controller.address, controller.public_address().context("no Elastic IP")?);
    let operator = |arguments: &[&str]| get(account.command("curl"), arguments);
    let from = |instance: &Instance, url: &str| get(account.cloud.host(&instance.id)?.command("curl"), &[url]);

    let (api, etcd) = (format!("http://{public}:443/ping"), format!("http://{private}:2379/ping"));
    wait_for_text(TIMEOUT, &controller.id, || operator(&[&api]))?;
    assert_dropped(&operator(&["--interface", Cloud::STRANGER, &api]));
    assert_dropped(&operator(&[&format!("http://{private}:443/ping")]));
    wait_for_text(TIMEOUT, &controller.id, || from(&controllers[1], &etcd))?;
    assert_dropped(&operator(&[&format!("http://{public}:2379/ping")]));
    assert_dropped(&from(worker, &etcd));
    assert_eq!(from(worker, &format!("http://{private}:443/ping"))?, controller.id);
    Ok(())
}

fn the_balancer_uses_healthy_targets(account: &Account, url: &str) -> Result<()> {
    let (url, first) = (format!("{url}/ping"), account.workers()?.remove(0));
    let second = account.cloud.set_capacity(&first.group, 2)?.remove(0);
    let answers = || (0..4).map(|_| get(account.command("curl"), &[&url])).collect::<Result<Vec<_>>>();
    let wait_for_only = |id: &str| wait_until(TIMEOUT, id, || Ok(answers()? == [id; 4]));
    let _servers = [serve(account, &first, "8080")?, serve(account, &second, "8080")?];
    let health = serve(account, &first, "9000")?;
    wait_for_only(&first.id)?;
    assert_dropped(&get(account.command("curl"), &["--interface", Cloud::STRANGER, &url]));

    let _health = serve(account, &second, "9000")?;
    wait_until(TIMEOUT, "both targets to answer", || Ok(answers()?.contains(&second.id)))?;
    drop(health);
    wait_for_only(&second.id)?;

    // A draining target gets no request, although it is the only healthy one. The group shrinks, because a replacement
    // would get requests before its network is up.
    account.cloud.configure(|conditions| conditions.hook_timeout = None);
    let shrink = [("InstanceId", second.id.as_str()), ("ShouldDecrementDesiredCapacity", "true")];
    account.cloud.call("autoscaling:TerminateInstanceInAutoScalingGroup", &shrink)?;
    assert_eq!(answers()?, [first.id.as_str(); 4]);
    assert_eq!(account.cloud.instance(&second.id)?.lifecycle.name(), "Terminating");
    Ok(())
}

fn sts_verifies_tokens(account: &Account, outputs: &Value) -> Result<()> {
    let (issuer, ca) = (outputs["issuer_url"].as_str().unwrap(), ["--cacert", Cloud::CA_FILE]);
    let https =
        |arguments: &[&str]| get(account.command("curl"), &[&ca[..], &["--max-time", "60"], arguments].concat());
    assert!(https(&[&format!("{issuer}/openid/v1/jwks")])?.contains("RS256"));

    let role = account.create_web_identity_role("default:reader")?;
    let name = "/Infrastructure/test/k8s-controllers/test/pki/service_account.key";
    let key = account.cloud.call_json("ssm:GetParameter", &json!({"Name": name, "WithDecryption": true}))?;
    let sign = |subject: &str, audience: &str| {
        let subject = format!("system:serviceaccount:default:{subject}");
        let claims = json!({"iss": issuer, "sub": subject, "aud": [audience], "exp": 4_000_000_000_u32}).to_string();
        run_command(Command::new(python()?).args(["-c", SIGN, key["Parameter"]["Value"].as_str().unwrap(), &claims]))
    };
    let assume = |token: &str| {
        let form =
            format!("Action=AssumeRoleWithWebIdentity&RoleSessionName=pod&RoleArn={role}&WebIdentityToken={token}");
        https(&["--data", &form, STS])
    };
    let (valid, other) = (sign("reader", "sts.amazonaws.com")?, sign("other", "sts.amazonaws.com")?);
    let forged = format!("{}.{}", valid.rsplit_once('.').unwrap().0, other.rsplit_once('.').unwrap().1);
    for (token, expected) in [
        (&valid, "<AccessKeyId>"),
        (&other, "<Code>AccessDenied<"),
        (&sign("reader", "kubernetes")?, "<Code>InvalidIdentityToken<"),
        (&forged, "<Code>InvalidIdentityToken<"),
    ] {
        let response = assume(token)?;
        assert!(response.contains(expected), "expected {expected}, got {response}");
    }
    Ok(())
}

fn egress_needs_a_route(account: &Account) -> Result<()> {
    let host = account.cloud.host(&account.workers()?[0].id)?;
    let [(_, aws), (_, metadata)] = Host::environment();
    get(host.command("curl"), &[&aws])?;
    let route = [("RouteTableId", account.route_tables[0].as_str()), ("DestinationCidrBlock", "0.0.0.0/0")];
    account.cloud.call("ec2:DeleteRoute", &route)?;
    wait_until(TIMEOUT, "egress to fail", || Ok(get(host.command("curl"), &[&aws]).is_err()))?;
    get(host.command("curl"), &[&metadata]).map(drop)
}

#[test]
fn the_autoscalers_stale_write_terminates_the_oldest_unprotected_workers() -> Result<()> {
    let account = Account::start_new("emulator-autoscaler", Machines::Idle)?;
    account.init()?;
    account.set_cluster_fields(&json!({"node_groups": [{"name": "web", "min_size": 1, "max_size": 9}]}))?;
    account.succeed(&["up", "--yes", "--no-wait"])?;
    let group = account.workers()?.remove(0).group;
    let in_service = || -> Result<Vec<String>> {
        let workers = account.workers()?.into_iter().filter(|worker| worker.lifecycle.name() == "InService");
        Ok(workers.map(|worker| worker.id).collect())
    };

    let mut autoscaler = account.cloud.autoscaler(&group)?;
    account.cloud.set_capacity(&group, 4)?;
    let grown = in_service()?;
    autoscaler.scale_up(1)?;
    assert_eq!(in_service()?, grown[2..]);

    account.cloud.set_capacity(&group, 4)?;
    let protected = in_service()?;
    for id in &protected {
        let params =
            [("AutoScalingGroupName", &*group), ("InstanceIds.member.1", id), ("ProtectedFromScaleIn", "true")];
        account.cloud.call("autoscaling:SetInstanceProtection", &params)?;
    }
    autoscaler.scale_up(1)?;
    assert_eq!(in_service()?, protected);

    // Protection does not stop a termination by ID, with which a roll removes a worker.
    let terminate = [("InstanceId", protected[0].as_str()), ("ShouldDecrementDesiredCapacity", "true")];
    account.cloud.call("autoscaling:TerminateInstanceInAutoScalingGroup", &terminate)?;
    assert_eq!(in_service()?, protected[1..]);
    account.finish()
}
