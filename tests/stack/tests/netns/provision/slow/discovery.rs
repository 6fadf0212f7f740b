//! Resource discovery in an account that the Pulumi modules have tagged.

use crate::provision::account::{ENVIRONMENT, UP, assert_error, assert_up_to_date, finish, outputs};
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
