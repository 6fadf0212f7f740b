//! Resource discovery and the preflight checks, in a new account and in one that the Pulumi modules have tagged.

use crate::provision::account::{
    ENVIRONMENT, UP, assert_error, assert_up_to_date, changes, finish, outputs, with_edit,
};
use anyhow::Result;
use e2d_tests_stack::{Account, Machines};
use serde_json::{Value, json};

fn tag(account: &Account, id: &str, key: &str, value: &str) -> Result<()> {
    for (key, value) in [("thunder:sysenv", ENVIRONMENT), (key, value)] {
        account.cloud.call("ec2:CreateTags", &[("ResourceId.1", id), ("Tag.1.Key", key), ("Tag.1.Value", value)])?;
    }
    Ok(())
}

#[test]
fn tagged_resources_are_found_and_the_choice_is_stable() -> Result<()> {
    let account = Account::start("provision-discovery", Machines::Idle)?;
    let Account { cloud, vpc, subnets, .. } = &account;
    account.edit_file(|file| (file["vpc_id"], file["subnet_ids"]) = (Value::Null, json!([])))?;
    assert_error(&account.run(UP)?, 78, &["NetworkNotFound", "thunder:service=VPC", "subnet_ids"]);

    tag(&account, vpc, "thunder:service", "VPC")?;
    subnets[1..4].iter().try_for_each(|subnet| tag(&account, subnet, "thunder:role", "private"))?;
    tag(&account, &subnets[4], "thunder:role", "pods")?;
    let group =
        cloud.call("ec2:CreateSecurityGroup", &[("GroupName", "ssh"), ("GroupDescription", "SSH"), ("VpcId", vpc)])?;
    tag(&account, group.text("groupId"), "thunder:service", "DefaultSecurityGroup")?;
    let list =
        [("PrefixListName", "peers"), ("AddressFamily", "IPv4"), ("MaxEntries", "1"), ("Entry.1.Cidr", "10.80.0.0/16")];
    let list = cloud.call("ec2:CreateManagedPrefixList", &list)?;
    tag(&account, list.text("prefixList/prefixListId"), "thunder:service", "PeeredPrefixList")?;
    tag(&account, list.text("prefixList/prefixListId"), "thunder:role", "Supernet")?;
    let zone = format!("<Name>{ENVIRONMENT}.example.com</Name><CallerReference>1</CallerReference>");
    let zone = format!("<CreateHostedZoneRequest>{zone}</CreateHostedZoneRequest>");
    let zone = cloud.call_rest("route53", "POST /2013-04-01/hostedzone", &zone)?;

    account.succeed(UP)?;
    let outputs = outputs(&account)?;
    assert_eq!([0, 1, 2].map(|index| outputs["controllers"][index]["subnet_id"].clone()), subnets[1..4]);
    assert!(zone.contains(outputs["hosted_zone_id"].as_str().unwrap()), "{outputs:#}");
    assert_eq!(outputs["image_id"], account.ami);
    let facts: Value = serde_json::from_str(&account.succeed(&["outputs", "--facts"])?.stdout)?;
    assert_eq!(facts["pod_subnets"]["us-east-1e"], subnets[4]);
    assert_eq!(facts["pod_security_groups"][1], group.text("groupId"));
    assert_eq!(facts["trusted_cidrs"], json!(["10.77.0.0/24", "10.80.0.0/16"]));

    let image = [("Name", "ivy-kubernetes-1"), ("SourceRegion", "us-east-1"), ("SourceImageId", &account.ami)];
    let image = cloud.call("ec2:CopyImage", &image)?;
    assert_up_to_date(&account)?;
    tag(&account, &subnets[0], "thunder:role", "private")?;
    let plan = account.succeed(&["plan", "--update-image"])?.stdout;
    assert!(plan.contains(image.text("imageId")) && !plan.contains(&subnets[0]), "{plan}");
    finish(account)
}

#[test]
fn a_cluster_on_debian_12_stays_on_it_until_its_file_changes() -> Result<()> {
    let account = Account::start("provision-debian-12", Machines::Idle)?;
    let [deployed, newer] = e2d_tests_cloud::Cloud::DEBIAN_12_AMIS;
    account.edit_file(|file| file["ami_id"] = deployed.into())?;
    account.succeed(UP)?;
    account.edit_file(|file| file["ami_id"] = Value::Null)?;
    assert_up_to_date(&account)?;
    let plan = account.succeed(&["plan", "--update-image"])?.stdout;
    assert!(plan.contains(newer) && !plan.contains(&account.ami), "{plan}");

    account.edit_file(|file| {
        file["ami_owner"] = "136693071363".into();
        file["ami_name_prefix"] = "debian-13-amd64-".into();
    })?;
    account.succeed(UP)?;
    assert_eq!(outputs(&account)?["image_id"], account.ami);
    finish(account)
}

const ON_DEMAND_VCPUS: &str = "L-1216C47A";
const ELASTIC_IPS: &str = "L-0263D0A3";
const WORKER_TYPES: &str = "/clusters/0/node_groups/0/instance_types";

fn set_quota(account: &Account, code: &str, value: u32) {
    account.cloud.configure(|conditions| conditions.quotas.extend([(code.into(), value)]));
}

#[test]
fn a_new_account_refuses_what_cannot_work_before_anything_is_created() -> Result<()> {
    let account = Account::start_new("provision-preflight", Machines::Idle)?;
    account.init()?;
    let [a, b, _, _, e] = &account.subnets[..] else { panic!("expected five subnets") };
    for (field, value, expected) in [
        ("/clusters/0/instance_type", json!("t3.nano"), ["InstanceTypeTooSmall", "instance_type: t3.nano"]),
        (WORKER_TYPES, json!(["t3.micro"]), ["InstanceTypeTooSmall", "node_groups[default].instance_types"]),
        (WORKER_TYPES, json!(["t3.larg"]), ["InstanceTypeUnavailable", "t3.larg is not available"]),
        (WORKER_TYPES, json!(["t3.large", "t4g.large"]), ["InstanceTypeUnavailable", "arm64"]),
        ("/subnet_ids", json!([a, b, e]), ["InstanceTypeUnavailable", "t3.large in us-east-1e"]),
        ("/clusters/0/load_balancer/subnet_ids", json!([a, b]), ["SubnetUnusable", "us-east-1c"]),
    ] {
        assert_error(&with_edit(&account, field, value, UP)?, 78, &expected);
    }
    for (code, value, expected) in
        [(ON_DEMAND_VCPUS, 5, "8 more On-Demand vCPUs"), (ELASTIC_IPS, 2, "3 more Elastic IPs")]
    {
        set_quota(&account, code, value);
        assert_error(&account.run(UP)?, 78, &["QuotaExceeded", expected, code]);
        set_quota(&account, code, 64);
    }

    let servers = [("DhcpConfiguration.1.Key", "domain-name-servers"), ("DhcpConfiguration.1.Value.1", "10.77.0.53")];
    let options = account.cloud.call("ec2:CreateDhcpOptions", &servers)?;
    let association = [("DhcpOptionsId", options.text("dhcpOptions/dhcpOptionsId")), ("VpcId", &account.vpc)];
    account.cloud.call("ec2:AssociateDhcpOptions", &association)?;
    account
        .cloud
        .configure(|conditions| conditions.operator.denied_action = Some("servicequotas:GetServiceQuota".into()));
    let plan = account.succeed(&["plan"])?.to_string();
    assert!(plan.contains("10.77.0.53") && plan.contains(ON_DEMAND_VCPUS), "{plan}");
    assert_eq!(changes(&account), []);
    finish(account)
}

#[test]
fn the_default_vpc_is_used_without_the_zones_that_lack_the_instance_type() -> Result<()> {
    let account = Account::start_new("provision-default-vpc", Machines::Idle)?;
    account.init()?;
    let zone = "<CreateHostedZoneRequest><Name>example.com</Name><CallerReference>1</CallerReference></CreateHostedZoneRequest>";
    let zone = account.cloud.call_rest("route53", "POST /2013-04-01/hostedzone", zone)?;
    account.edit_file(|file| file["clusters"][0]["load_balancer"]["domains"] = json!(["app.example.com"]))?;
    account.succeed(UP)?;

    let resources = account.cloud.resources();
    let with = |property: &str| resources.iter().find_map(|one| one.properties.get(property)).unwrap();
    assert_eq!(
        [with("VPCZoneIdentifier"), with("Subnets")],
        [&json!(account.subnets[..1]), &json!(account.subnets[..3])]
    );
    assert!(zone.contains(with("DomainValidationOptions")[0]["HostedZoneId"].as_str().unwrap()));
    let facts: Value = serde_json::from_str(&account.succeed(&["outputs", "--facts"])?.stdout)?;
    assert_eq!((&facts["public_pod_subnets"], &facts["pod_subnets"]["us-east-1e"]), (&json!(true), &Value::Null));

    // The operator's machine is in the VPC, where the private zone resolves.
    account.succeed(&["kubeconfig", "--output", "other.kubeconfig"])?;
    for name in ["test-admin.kubeconfig", "other.kubeconfig"] {
        let config: Value = serde_saphyr::from_str(&fs_err::read_to_string(account.path().join(name))?)?;
        let cluster = &config["clusters"][0]["cluster"];
        assert_eq!(cluster["server"], "https://controller.test.internal:443");
    }

    set_quota(&account, ON_DEMAND_VCPUS, 5);
    set_quota(&account, ELASTIC_IPS, 0);
    assert_up_to_date(&account)?;
    let run = with_edit(&account, "/clusters/0/node_groups/0/min_size", 2.into(), UP)?;
    assert_error(&run, 78, &["QuotaExceeded", "node_groups[default].min_size", "2 more", "8 in use"]);
    finish(account)
}
