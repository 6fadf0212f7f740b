//! The package that `installer` and `up` assemble, and the AWS flags of `boot`.

use crate::workspace::Workspace;
use e2d_testkit::repository_path;

const BOOT: &str = "boot --file clusters.yaml --machine machine.yaml --secrets secrets --controllers 10.0.0.1 \
    --root disk --backups s3://bucket/prod/";

/// A workspace whose binaries are ELF headers for amd64.
fn project() -> Workspace {
    let project = Workspace::new();
    let secret = "extra_secrets: [{name: a, namespace: b, string_data: {password: hunter2}}]";
    let cluster = format!("clusters: [{{name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa, {secret}}}]");
    let binary = format!("{:\0<18}\x3e\0", "\x7fELF");
    project.write("machine.yaml", "{node: one, address: 10.0.0.1, zone: a, region: eu-west-1}");
    project.write("clusters.yaml", cluster).write("e2d", &binary).write("control-plane", &binary);
    project
}

#[test]
fn the_package_is_reproducible_and_has_no_secrets() {
    let project = project();
    project.run("installer one --package .", 0);
    project.check("touch -d yesterday e2d", 0);
    project.run("installer two --package .", 0);
    project.check("diff -r one two; tar xf one/package.tar; cmp e2d usr/bin/e2d; test -x usr/bin/e2d", 0);
    project.check("grep $(sha256sum one/package.tar | cut -c1-64) one/components; ! grep -r hunter2 one", 0);
    project.run("config check one/node.yaml", 0);
}

#[test]
fn every_package_format_has_every_unit() {
    let project = project();
    project.run("installer . --package .", 0);
    let script = r#"set -x; tar xf package.tar
        for unit in $(cd "$repo/deploy/systemd" && ls *.service *.timer *.d/*); do
            # The machines of a stack have no use for the agent.
            [ $unit = e2d-agent.service ] || cmp "$repo/deploy/systemd/$unit" usr/lib/systemd/system/$unit
            grep -F "\"$unit\"" "$repo/xtask/src/package/stage.rs"
            if grep WantedBy "$repo/deploy/systemd/$unit"; then grep -F $unit "$repo"/deploy/debian/*/prerm; fi
        done"#;
    project.check(&format!("repo='{}'; {script}", repository_path(".")), 0);
}

#[test]
fn missing_and_foreign_binaries_are_refused() {
    let project = project();
    let error = project.run("installer out --package . --arm64", 78).stderr;
    assert!(error.contains("PackageIncompatible") && error.contains("built for amd64, but the machines are arm64"));
    assert!(project.run("installer out --package elsewhere", 78).stderr.contains("PackageNotFound"));
    project.check("echo script >e2d", 0);
    assert!(project.run("installer out --package .", 78).stderr.contains("e2d is not a Linux binary"));
    project.check("test ! -e out", 0);
}

#[test]
fn the_arm64_installer_has_arm64_binaries_and_downloads() {
    let project = project();
    project.check(r"mkdir arm64; { head -c 18 e2d; printf '\267\0'; } | tee arm64/e2d >arm64/control-plane", 0);

    project.run("installer out --package . --arm64", 0);
    project.check("tar xf out/package.tar; cmp arm64/e2d usr/bin/e2d", 0);
    project.check("test $(grep -c arm64 out/components) = 11; ! grep amd64 out/components", 0);
}

#[test]
fn e2d_gets_aws_settings_only_with_the_aws_flags() {
    let project = project();
    project.run("secrets secrets", 0);
    project.run(BOOT, 0);
    let plain = project.check("cat disk/etc/kubernetes/e2d.env; ls disk/etc/kubernetes", 0).stdout;
    let flags = "--backup-kms-key arn:key --auto-scaling-groups a --route-target 10.0.0.1,eni-1,rtb-1";
    project.run(&format!("{BOOT} {flags}"), 0);
    let on_aws = project.check("cat disk/etc/kubernetes/e2d.env; ls disk/etc/kubernetes", 0).stdout;
    for line in [
        r#"AWS_REGION="eu-west-1""#,
        r#"E2D_PEER_DISCOVERY="aws-autoscaling-group:a""#,
        r#"E2D_QUORUM_LOSS_POLICY="auto""#,
        r#"E2D_SNAPSHOT_KMS_KEY="arn:key""#,
        r#"E2D_SNAPSHOT_LIFECYCLE="check""#,
        "kube-drain.env",
        "kube-route-failover.env",
    ] {
        assert!(on_aws.contains(line) && !plain.contains(line), "{line}");
    }
    for (target, code, problem) in [
        ("10.0.0.2,eni-1,rtb-1", 78, "once per controller"),
        ("10.0.0.1,eni-1,rtb-1,rtb-1", 78, "twice"),
        ("10.0.0.1,rtb-1", 2, "expected ADDRESS,ENI"),
    ] {
        assert!(project.run(&format!("{BOOT} --route-target {target}"), code).stderr.contains(problem), "{target}");
    }
}
