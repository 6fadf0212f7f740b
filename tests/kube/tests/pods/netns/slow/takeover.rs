//! Executes the runbook on plain etcd that has the names, volumes, user and variables of Bitnami's chart.

use crate::netns::release::{Release, TIMEOUT, block, start_cluster};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{repository_path, run_command, step, wait_for};
use std::process::Command;

const RUNBOOK: &str = include_str!("../../../../../../docs/runbooks/bitnami.md");
const ROOT: &str = "--user=root:secret";

/// S2 S3
#[test]
fn bitnamis_volumes_are_adopted_with_their_members_data_and_password() -> Result<()> {
    let cluster = step("kubeadm", start_cluster)?;
    let release = Release::prepare(&cluster, "shop")?;
    install_bitnami(&release)?;
    let before = member_list(&release)?;

    let chart = "helm install other deploy/helm/e2d --set fullnameOverride=etcd,snapshotUrl=$STORE";
    let error = release.run(chart).err().context("the chart was installed over Bitnami's")?;
    ensure!(format!("{error:#}").contains("docs/runbooks/bitnami.md"), "{error:#}");

    let image = release.run("sed -n 's/^image: //p' deploy/helm/e2d/values.yaml")?;
    for text in ["preStop", "create secret", "helm uninstall", "helm install"] {
        release.run(&format!("NAME=etcd RELEASE=etcd IMAGE={image}\n{}", block(RUNBOOK, text)?))?;
    }
    let members = step("takeover", || release.wait_healthy(3))?;

    assert_eq!(member_list(&release)?, before);
    check_data(&release)?;

    release.run("kubectl delete pvc/data-etcd-0 pod/etcd-0")?;
    ensure!(release.wait_healthy(3)?.difference(&members).count() == 1, "the lost disk was not replaced");
    check_data(&release)?;
    cluster.finish()
}

fn install_bitnami(release: &Release<'_>) -> Result<()> {
    let chart = repository_path("tests/kube/tests/pods/netns/bitnami");
    run_command(Command::new("cp").arg("--recursive").arg(chart).arg(release.cluster.nodes[0].file("/root")))?;
    release.run("helm install etcd ./bitnami --set image=$(sed -n 's/^image: //p' deploy/helm/e2d/values.yaml)")?;

    wait_for(TIMEOUT, "plain etcd", || release.exec(0, "etcdctl endpoint health --cluster"))?;
    for command in ["put greeting hello", "user add root:secret", "user grant-role root root", "auth enable"] {
        release.exec(0, &format!("etcdctl {command}"))?;
    }
    Ok(())
}

/// Returns the members' IDs and peer URLs.
fn member_list(release: &Release<'_>) -> Result<String> {
    release.exec(0, &format!("etcdctl {ROOT} member list | cut -d , -f 1,4"))
}

fn check_data(release: &Release<'_>) -> Result<()> {
    let get = "etcdctl --endpoints http://etcd:2379 get greeting --print-value-only";

    assert_eq!(release.exec(0, &format!("{get} {ROOT}"))?, "hello");
    ensure!(release.exec(0, get).is_err(), "etcd serves without a password");
    Ok(())
}
