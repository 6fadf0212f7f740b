//! cfn-lint checks the templates against each region's resource schemas.

use crate::project::Project;
use crate::workers;
use control_plane_stack::{Issuer, IssuerPhase};
use e2d_testkit::{Parts, run_command};
use serde_json::{Value, json};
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
    for (region, project) in
        [("us-east-1", &Project::new()), ("ap-southeast-2", &everything), ("us-gov-west-1", &everything)]
    {
        let templates =
            [("cluster", 1), ("cluster", 3), ("cluster", 5), ("key", 3), ("backups", 3)].map(|(stack, count)| {
                project.with("file.region", region).with("cluster.controller_count", count).stack(stack)
            });
        lint(region, &templates);
    }
}

#[test]
fn cfn_lint_accepts_workers_ingress_and_the_issuer() {
    let everything =
        workers::render(&json!({"domains": ["*.example.com", "example.org"], "scheme": "internal"}), |features| {
            features.domain_zones = ["*.example.com", "example.org"].map(|domain| (domain.into(), "Z1".into())).into();
            features.issuer =
                Some(Issuer { host: "d111111abcdef8.cloudfront.net".into(), phase: IssuerPhase::Signing });
            features.load_balancer_services = true;
            features.held_versions.insert("web".into(), "2".into());
            (features.is_paused, features.session_manager) = (true, true);
        });
    lint("us-east-1", &[workers::project().template(), everything.unwrap(), Project::new().stack("issuer")]);
}

#[test]
fn cfn_lint_accepts_the_settings_for_company_accounts() {
    lint("us-east-1", &crate::company::templates());
}

#[test]
fn cfn_lint_accepts_the_api_load_balancer() {
    let project = crate::api_load_balancer::project();
    lint("us-east-1", &[1, 3].map(|count| project.with("cluster.controller_count", count).template()));
}

#[test]
fn cfn_lint_accepts_both_architectures() {
    lint("us-east-1", &[crate::graviton::mixed().template(), crate::graviton::arm64_controllers().template()]);
}

fn lint(region: &str, templates: &[Value]) {
    let directory = tempfile::tempdir().unwrap();
    // moto depends on cfn-lint, so its environment has a pinned version.
    let mut command = Command::new(Parts::locate().unwrap().binary("moto_server").unwrap().with_file_name("cfn-lint"));
    // I3510 matches IAM actions with the types of their resource ARNs.
    command.args(["--regions", region, "--include-checks", "I3510", "--"]);
    for (index, template) in templates.iter().enumerate() {
        let path = directory.path().join(format!("{index}.json"));
        fs_err::write(&path, format!("{template:#}")).unwrap();
        command.arg(path);
    }
    run_command(command.env("AWS_EC2_METADATA_DISABLED", "true")).unwrap();
}
