//! The examples in `--help`, the offline preview and the version.

use crate::workspace::Workspace;
use clap::Command;
use control_plane::cli;
use e2d_testkit::repository_path;
use serde_json::Value;

fn examples(command: &Command) -> Vec<String> {
    let help = command.get_after_help().map_or_default(ToString::to_string).replace("\\\n", "");
    let own = help.lines().filter(|line| line.starts_with("  ") && line.contains("control-plane "));
    own.map(|line| line.trim().to_owned()).chain(command.get_subcommands().flat_map(examples)).collect()
}

#[test]
fn every_example_parses() {
    let examples = examples(&cli::command());
    assert!(examples.len() >= 40, "{examples:#?}");
    for example in &examples {
        for call in example.split("control-plane ").skip(1) {
            // Every second part is in single quotes, and so one argument.
            let parts = call.split(['>', '|', '&', ')']).next().unwrap().split('\'').enumerate();
            let arguments =
                parts.flat_map(|(at, part)| if at % 2 == 1 { vec![part] } else { part.split_whitespace().collect() });
            let parsed = cli::command().try_get_matches_from(std::iter::once("control-plane").chain(arguments));
            assert!(parsed.is_ok(), "{example}: {parsed:?}");
        }
    }
}

#[test]
fn examples_work_on_the_file_from_init() {
    let workspace = Workspace::new();
    workspace.write("machine.yaml", "{node: n1, address: 10.0.0.1, zone: a, region: here}");
    workspace.write("Pulumi.k8s-controllers.yaml", include_str!("data/old.yaml"));
    workspace
        .write("Thunder.common.yaml", "{namespace: co, purpose: shop, phase: dev, public_base_domain: example.com}");
    let mut remaining = examples(&cli::command());
    // Each step runs the examples that contain this text.
    for step in [
        " init ",
        " config check",
        " --offline",
        " --placeholders",
        " addons list",
        " secrets ./",
        " kubeconfig --secrets",
        " --root image",
        " installer ",
        " version",
        " config s",
    ] {
        let selected: Vec<String> = remaining.extract_if(.., |example| example.contains(step)).collect();
        assert!(!selected.is_empty(), "no example has {step:?}");
        for example in selected {
            let run = workspace.shell(&example);
            assert!(run.code == Some(0) && !run.stderr.contains("warning"), "{example}: {run:#?}");
        }
    }
    // The others need AWS, a cluster or a machine, and must not assume a cluster name.
    assert!(remaining.iter().all(|example| !example.contains("--cluster ")), "{remaining:#?}");
}

#[test]
fn the_offline_plan_describes_the_file_from_init() {
    let workspace = Workspace::new();
    let hint = workspace.run("init", 0).stderr;
    let preview = hint.split('`').nth(1).unwrap().strip_prefix("control-plane ").unwrap();
    let groups = |plan: &str| {
        let row = plan.lines().find(|line| line.contains("AWS::AutoScaling::AutoScalingGroup")).unwrap();
        row.split_whitespace().last().unwrap().to_owned()
    };
    let plan = workspace.run(preview, 0).stdout;
    for expected in
        ["https://controller.dev.internal:443", "3 x t3.xlarge", "AWS::S3::Bucket", "AWS::KMS::Key", "coredns"]
    {
        assert!(plan.contains(expected), "{expected:?} is not in {plan}");
    }
    assert_eq!(groups(&plan), "3");

    let file = workspace.read("clusters.yaml");
    workspace.write("clusters.yaml", file.replace("controller_count: 3", "controller_count: 5"));
    assert_eq!(groups(&workspace.run(preview, 0).stdout), "5");
    workspace.write("clusters.yaml", file.replace("subnet_ids: []", "subnet_ids: [subnet-0a]"));
    assert!(workspace.run(preview, 78).stderr.contains("TooFewZones"));
}

#[test]
fn init_takes_the_region_in_the_order_of_the_aws_cli() {
    for (command, region) in [
        ("control-plane init", "us-east-1"),
        ("AWS_DEFAULT_REGION= control-plane init", "us-east-1"),
        ("AWS_DEFAULT_REGION=eu-west-1 control-plane init", "eu-west-1"),
        ("AWS_DEFAULT_REGION=eu-west-1 AWS_REGION=eu-west-2 control-plane init", "eu-west-2"),
        ("AWS_REGION=eu-west-2 control-plane init --region eu-west-3", "eu-west-3"),
    ] {
        let workspace = Workspace::new();
        let note = workspace.check(command, 0).stderr;

        assert!(workspace.read("clusters.yaml").contains(&format!("region: \"{region}\"")), "{command}");
        assert!(note.contains(&format!("for {region},")), "{command}: {note}");
    }
}

#[test]
fn init_warns_about_a_service_range_in_the_default_vpc() {
    for (range, overlaps) in [("172.31.0.0/16", true), ("172.31.8.0/24", true), ("172.30.0.0/16", false)] {
        let note = Workspace::new().run(&format!("init --allow 203.0.113.7 --service-cidr {range}"), 0).stderr;

        assert_eq!(note.contains("service_cidr overlaps the default VPC"), overlaps, "{range}: {note}");
    }
}

#[test]
fn the_version_includes_the_commit() {
    let workspace = Workspace::new();
    let json: Value = serde_json::from_str(&workspace.run("version --output json", 0).stdout).unwrap();
    let version = env!("CARGO_PKG_VERSION");
    assert_eq!(json["version"], version);
    let head = workspace.shell(&format!("git -C '{}' rev-parse --verify --short=12 HEAD", repository_path("")));
    if head.code == Some(0) && option_env!("E2D_BUILD_COMMIT").is_none() {
        assert_eq!(json["commit"].as_str().unwrap().trim_end_matches("-dirty"), head.stdout.trim());
    }
    for arguments in ["version", "--version"] {
        let expected = format!("control-plane {version} ({})\n", json["commit"].as_str().unwrap());
        assert_eq!(workspace.run(arguments, 0).stdout, expected);
    }
}
