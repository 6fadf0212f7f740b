//! Properties that AWS requires or that protect data, and that cfn-lint does not check.

use crate::project::{ENVIRONMENT, Project, ids, launch_data, properties, user_data};
use serde_json::{Value, json};

#[test]
fn each_controller_has_one_eni_and_an_asg_without_an_update_policy() {
    for count in [1, 3, 5] {
        let template = Project::new().with("cluster.controller_count", count).template();
        let groups = ids(&template, "AWS::AutoScaling::AutoScalingGroup");
        assert_eq!(groups.len(), count);
        assert_eq!(properties(&template, "ApiRecord")["ResourceRecords"].as_array().unwrap().len(), count);
        for id in groups {
            assert_controller(&template, id.strip_prefix("Group").unwrap());
        }
    }
}

fn assert_controller(template: &Value, suffix: &str) {
    let (id, zone) = (|name: &str| format!("{name}{suffix}"), format!("us-east-1{}", suffix.to_lowercase()));
    let group = properties(template, &id("Group"));
    assert_eq!([&group["MinSize"], &group["MaxSize"]], ["0", "1"]);
    assert_eq!(group["AvailabilityZones"], json!([zone]));
    assert_eq!(group["LaunchTemplate"]["Version"]["Fn::GetAtt"], json!([id("LaunchTemplate"), "LatestVersionNumber"]));
    assert_eq!(group["LifecycleHookSpecificationList"][0]["LifecycleHookName"], "e2d-terminate");
    assert!(group["DesiredCapacity"].is_null() && group["VPCZoneIdentifier"].is_null());
    assert!(template["Resources"][id("Group")]["UpdatePolicy"].is_null());

    let data = &properties(template, &id("LaunchTemplate"))["LaunchTemplateData"];
    let interface = id("NetworkInterface");
    assert_eq!(data["NetworkInterfaces"], json!([{"DeviceIndex": 0, "NetworkInterfaceId": {"Ref": interface}}]));
    assert!(data["SecurityGroupIds"].is_null());
    assert_eq!(data["MetadataOptions"]["HttpTokens"], "required");
    assert_eq!(data["MetadataOptions"]["HttpPutResponseHopLimit"], 1);
    assert_eq!(data["BlockDeviceMappings"][0]["Ebs"]["Encrypted"], true);
    assert_eq!(properties(template, &interface)["SourceDestCheck"], false);

    let record = properties(template, &id("Record"));
    assert_eq!(record["Name"], format!("{zone}.controller.tools.{ENVIRONMENT}.example.com."));
    assert_eq!(record["ResourceRecords"][0]["Fn::GetAtt"][0], interface);
}

#[test]
fn only_backups_and_their_key_are_retained_and_backups_never_expire() {
    let [cluster, backups, key] = ["cluster", "backups", "key"].map(|stack| Project::new().stack(stack));
    assert!(!cluster.to_string().contains("Retain"));
    for resource in [&backups, &key].iter().flat_map(|stack| stack["Resources"].as_object().unwrap().values()) {
        assert_eq!([&resource["DeletionPolicy"], &resource["UpdateReplacePolicy"]], ["RetainExceptOnCreate", "Retain"]);
    }
    let bucket = properties(&backups, "Bucket");
    assert_eq!(bucket["VersioningConfiguration"]["Status"], "Enabled");
    for rule in bucket["LifecycleConfiguration"]["Rules"].as_array().unwrap() {
        assert!(["ExpirationInDays", "ExpirationDate", "Transitions"].iter().all(|key| rule[key].is_null()), "{rule}");
    }
}

#[test]
fn only_the_stacks_own_rules_may_send_to_the_queue() {
    let template = Project::new().template();
    let statement = &properties(&template, "TerminationQueuePolicy")["PolicyDocument"]["Statement"][0];
    let sources = statement["Condition"]["ArnEquals"]["aws:SourceArn"].as_array().unwrap();
    let mut sources: Vec<_> = sources.iter().map(|arn| arn["Fn::GetAtt"][0].as_str().unwrap()).collect();
    sources.sort_unstable();
    assert_eq!(sources.len(), 4);
    assert_eq!(sources, ids(&template, "AWS::Events::Rule"));
}

#[test]
fn fields_reach_the_launch_template() {
    for (path, value, pointer) in [
        ("cluster.instance_type", json!("m6i.large"), "/InstanceType"),
        ("cluster.rootfs_size_gb", json!(100), "/BlockDeviceMappings/0/Ebs/VolumeSize"),
        ("cluster.rootfs_iops", json!(10_000), "/BlockDeviceMappings/0/Ebs/Iops"),
        ("cluster.rootfs_throughput_mib", json!(750), "/BlockDeviceMappings/0/Ebs/Throughput"),
        ("facts.image.root_device", json!("/dev/sda1"), "/BlockDeviceMappings/0/DeviceName"),
        ("file.ami_id", json!("ami-0b"), "/ImageId"),
        ("file.key_pair", json!("default"), "/KeyName"),
    ] {
        let template = Project::new().with(path, value.clone()).template();
        assert_eq!(launch_data(&template).pointer(pointer), Some(&value), "{path}");
    }
}

#[test]
fn boot_settings_change_the_user_data() {
    let before = user_data(&Project::new().template());
    for (path, value) in [
        ("file.backups_bucket", json!("other")),
        ("file.e2d_snapshot_retention_time", json!(7)),
        ("file.prompt_color", json!("red")),
        ("cluster.api_port", json!(6443)),
        ("cluster.docker_registry_cache", json!("mirror.example.com")),
        ("cluster.enable_iam_authenticator", json!(false)),
        ("cluster.legacy_master_taint", json!(true)),
        ("cluster.service_account_issuers", json!(["old"])),
    ] {
        assert!(user_data(&Project::new().with(path, value).template()) != before, "{path} has no effect");
    }
}

#[test]
fn secrets_add_ons_and_other_clusters_do_not_reach_the_template() {
    let chart =
        json!({"chart": "a", "namespace": "a", "repo": "https://a", "version": "1", "values": {"a": "hunter2"}});
    let project = Project::new()
        .with("cluster.extra_secrets", json!([{"name": "a", "namespace": "a", "string_data": {"a": "hunter2"}}]))
        .with("cluster.extra_helm_charts", json!([chart]))
        .with("cluster.node_termination_webhook_url", "https://example.com/hunter2")
        .with("cluster.enable_sealed_secrets", true)
        .with("file.clusters.0.api_port", 6443);
    assert_eq!(project.template(), Project::new().template());
}

#[test]
fn a_slash_in_tag_keys_turns_off_tags_in_instance_metadata() {
    for (separator, expected) in [(":", "enabled"), ("/", "disabled")] {
        let template = Project::new().with("file.tag_separator", separator).with("file.team", "Zürich: a+b").template();
        assert_eq!(launch_data(&template)["MetadataOptions"]["InstanceMetadataTags"], expected);
        let tags = launch_data(&template)["TagSpecifications"][0]["Tags"].as_array().unwrap();
        assert!(tags.contains(&json!({"Key": format!("thunder{separator}team"), "Value": "Zürich: a+b"})));
    }
}

#[test]
fn arns_use_the_partition_of_the_region() {
    for (region, prefix) in [("us-gov-west-1", "arn:aws-us-gov:"), ("cn-northwest-1", "arn:aws-cn:")] {
        let project = Project::new().with("file.region", region).with("cluster.enable_clusterip_routes", true);
        for text in ["cluster", "key", "backups"].map(|stack| project.stack(stack).to_string()) {
            assert!(text.contains(prefix) && !text.contains("arn:aws:"), "{text}");
        }
    }
}

#[test]
fn the_offline_previews_include_the_replicas_stacks() {
    let project = Project::new().with("cluster.backup_replica", json!({"region": "us-west-2"}));
    let plan = project.run("plan --offline --cluster tools", 0);

    for (stack, kind) in [("replica-backups", "AWS::S3::Bucket"), ("replica-key", "AWS::KMS::Key")] {
        assert_eq!(plan.split_whitespace().filter(|word| *word == kind).count(), 2, "{plan}");

        let template = project.stack(stack);
        assert_eq!(ids(&template, kind).len(), 1);
        assert!(template.to_string().contains("replica-of-us-east-1"), "{template}");
    }

    let error = Project::new().run("template --placeholders --cluster tools --stack replica-key", 78);
    assert!(error.contains("`backup_replica`"), "{error}");
}
