//! cfn-lint checks the templates against each region's resource schemas.

use crate::project::Project;
use e2d_testkit::{Parts, run_command};
use serde_json::json;
use std::process::Command;

#[test]
fn cfn_lint_reports_no_error_or_warning() {
    let everything = Project::new()
        .with("file.sysenv", "e".repeat(63))
        .with("cluster.name", "c".repeat(63))
        .with("cluster.enable_clusterip_routes", true)
        .with("file.hosted_zone_id", "Z0123456789ABCDEFGHIJ")
        .with("file.key_pair", "default")
        .with(
            "file.ssh_users",
            json!([{"name": "ada", "ssh_authorized_keys": ["ssh-ed25519 AAAA ${Key} {{resolve:a}}"]}]),
        )
        .with("facts.default_security_groups", ["sg-0a1b2c3d4e5f60001"])
        .with("facts.prefix_lists", ["pl-0a1b2c3d4e5f60001"])
        .with("facts.subnets.0.public", true);
    // moto depends on cfn-lint, so its environment has a pinned version.
    let cfn_lint = Parts::locate().unwrap().binary("moto_server").unwrap().with_file_name("cfn-lint");
    for (region, project) in
        [("us-east-1", &Project::new()), ("ap-southeast-2", &everything), ("us-gov-west-1", &everything)]
    {
        let directory = tempfile::tempdir().unwrap();
        let files =
            [("cluster", 1), ("cluster", 3), ("cluster", 5), ("key", 3), ("backups", 3)].map(|(stack, count)| {
                let template = project.with("file.region", region).with("cluster.controller_count", count).stack(stack);
                let path = directory.path().join(format!("{stack}-{count}.json"));
                fs_err::write(&path, format!("{template:#}")).unwrap();
                path
            });
        let mut command = Command::new(&cfn_lint);
        // I3510 matches IAM actions with the types of their resource ARNs.
        command.args(["--regions", region, "--include-checks", "I3510", "--"]).args(files);
        run_command(command.env("AWS_EC2_METADATA_DISABLED", "true")).unwrap();
    }
}
