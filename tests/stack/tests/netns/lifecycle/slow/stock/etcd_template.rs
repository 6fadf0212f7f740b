//! Deploys `deploy/aws/etcd.yaml` as its guide does, and checks a write across a reboot and a scale to zero.

use super::super::Steps;
use super::check_first_boot;
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{Parts, repository_path, run_command, wait_for, wait_for_text};
use e2d_tests_cloud::{Cloud, Instance, InstanceState, Lifecycle, TIMEOUT};
use e2d_tests_stack::{Account, sha256};
use serde_json::{Value, json};
use std::process::Command;

const TEMPLATE: &str = "deploy/aws/etcd.yaml";
const STACK: &str = "etcd";
/// Converts a template to JSON with cfn-lint's reader, which knows the short form of functions.
const TO_JSON: &str =
    "import json, sys; from cfnlint.decode import cfn_yaml; print(json.dumps(cfn_yaml.load(sys.argv[1])))";
const ETCDCTL: &str = "cd /etc/e2d/pki; /usr/local/bin/etcdctl --endpoints https://127.0.0.1:2379 --cacert ca.crt --cert peer.crt --key peer.key";

#[test]
fn the_etcd_template_boots_reboots_and_resumes() -> Result<()> {
    let account = Account::start_stock("etcd-template")?;
    println!("the account is in {}", account.path());
    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("deploy", deploy)?;
    steps.run("start", |account| {
        let members = start(account)?;
        members.iter().try_for_each(|member| check_first_boot(account, member))?;
        account.shell(&members[0], &format!("{ETCDCTL} put hello world")).map(drop)
    })?;
    steps.run("reboot", |account| {
        let members = account.cloud.running()?;
        account.cloud.stop(&members)?;
        account.cloud.restart(&members)?;
        read_back(account, &members)
    })?;
    steps.run("scale to zero and back", |account| {
        let members = account.cloud.running()?;
        account.cloud.set_capacity(STACK, 0)?;
        account.cloud.wait_state(&members, InstanceState::Terminated)?;
        read_back(account, &start(account)?)
    })?;
    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn start(account: &Account) -> Result<Vec<Instance>> {
    let members = account.cloud.set_capacity(STACK, 3)?;
    account.cloud.wait_until(&members, "the launch hooks", |member| member.lifecycle == Lifecycle::InService)?;
    Ok(members)
}

fn read_back(account: &Account, members: &[Instance]) -> Result<()> {
    let read = |member| account.shell(member, &format!("{ETCDCTL} get hello"));
    members.iter().try_for_each(|member| wait_for_text(TIMEOUT, "world", || read(member)))
}

fn debian_package() -> Result<Utf8PathBuf> {
    let packages = Parts::e2d()?.with_file_name("packages");
    let sums = fs_err::read_to_string(packages.join("SHA256SUMS"))
        .context("build the packages: cargo xtask package --binaries target/debug")?;
    Ok(packages.join(sums.split_whitespace().find(|name| name.starts_with("e2d_")).context("no Debian package")?))
}

fn deploy(account: &Account) -> Result<()> {
    let cloud = &account.cloud;
    run_command(account.command("e2d").args(["pki", "init"]))?;
    for file in ["ca.crt", "ca.key"] {
        let (name, value) = (format!("/e2d/{STACK}/{file}"), fs_err::read_to_string(account.path().join(file))?);
        cloud.call_json("ssm:PutParameter", &json!({"Name": name, "Type": "SecureString", "Value": value}))?;
    }
    let files = [debian_package()?, account.path().join("etcd.tar")];
    let parameters = json!({
        "VpcId": account.vpc, "SubnetIds": account.subnets[..3], "ImageId": Cloud::AMI, "InstanceType": "m6i.large",
        "E2dSha256": sha256(&files[0])?, "EtcdSha256": sha256(&files[1])?,
        "AWS::Partition": "aws", "AWS::Region": "us-east-1", "AWS::AccountId": "123456789012", "AWS::StackName": STACK,
    });
    let python = Parts::locate()?.binary("moto_server")?.with_file_name("python");
    let template: Value = serde_json::from_str(&run_command(
        Command::new(python).args(["-I", "-c", TO_JSON]).arg(repository_path(TEMPLATE)),
    )?)?;
    let body = json!({"Resources": expand(&template["Resources"], &parameters)}).to_string();
    let names = [("StackName", STACK), ("ChangeSetName", "create")];
    let options = [("ChangeSetType", "CREATE"), ("TemplateBody", &body), ("Capabilities.member.1", "CAPABILITY_IAM")];
    cloud.call("cloudformation:CreateChangeSet", &[&names[..], &options].concat())?;
    cloud.call("cloudformation:ExecuteChangeSet", &names)?;
    wait_for_text(TIMEOUT, "CREATE_COMPLETE", || {
        Ok(cloud.call("cloudformation:DescribeStacks", &names[..1])?.to_string())
    })?;

    let bucket = wait_for(TIMEOUT, "the bucket", || {
        cloud.resources().into_iter().find(|resource| resource.logical_id == "Bucket").context("it does not exist")
    })?;
    for file in files {
        let url = format!("http://{}/{}/artifacts/{}", cloud.endpoint(), bucket.id, sha256(&file)?);
        let mut curl = Command::new("curl");
        curl.args(["--fail", "--silent", "--show-error", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "test:test"]);
        run_command(curl.args(["--noproxy", "*", "--upload-file", file.as_str(), &url]))?;
    }
    Ok(())
}

/// Applies the parameters, and rewrites `Fn::Sub`, which the emulator lacks. The only condition, `HasKey`, is false.
fn expand(value: &Value, parameters: &Value) -> Value {
    let lookup = |name: &str| match (parameters.get(name), name.split_once('.')) {
        (Some(value), _) => value.clone(),
        (None, Some(attribute)) => json!({"Fn::GetAtt": attribute}),
        (None, None) => json!({"Ref": name}),
    };
    if let Some(name) = value["Ref"].as_str() {
        return lookup(name);
    }
    if let Some(text) = value["Fn::Sub"].as_str() {
        let mut pieces = text.split("${");
        let mut parts = vec![json!(pieces.next())];
        parts.extend(
            pieces.filter_map(|piece| piece.split_once('}')).flat_map(|(name, rest)| [lookup(name), rest.into()]),
        );
        return json!({"Fn::Join": ["", parts]});
    }
    match value {
        Value::Array(items) => items.iter().map(|item| expand(item, parameters)).collect(),
        Value::Object(fields) => {
            let kept =
                fields.iter().filter(|(_, field)| field["Condition"] != "HasKey" && field["Fn::If"][0] != "HasKey");
            kept.map(|(name, field)| (name.clone(), expand(field, parameters))).collect()
        }
        _ => value.clone(),
    }
}
