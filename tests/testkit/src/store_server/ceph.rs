//! Starts a Ceph cluster with one monitor, one OSD in memory, and the RADOS Gateway.

use super::Host;
use super::s3::{KEY, SECRET, create_bucket};
use crate::{Parts, Process, run_command};
use anyhow::{Context as _, Result};
use camino::Utf8Path;
use std::process::Command;

const FSID: &str = "00000000-0000-4000-8000-000000000e2d";

pub(super) fn start(host: &Host<'_>) -> Result<Vec<Process>> {
    let gateway = Parts::locate()?.binary("radosgw")?;
    let root = gateway.parent().context("radosgw has no directory")?;
    let native = format!("lib/{}-linux-gnu", std::env::consts::ARCH);
    let libraries = root.join("usr").join(&native);

    fs_err::write(host.dir.join("ceph.conf"), config(host, &libraries))?;
    for dir in ["mon", "osd"] {
        fs_err::create_dir(host.dir.join(dir))?;
    }

    let ceph = |program: &str, arguments: &str| -> Command {
        let mut command = host.command(&root.join("usr/bin").join(program));
        command.env("LD_LIBRARY_PATH", format!("{libraries}:{libraries}/ceph:{root}/usr/lib:{root}/{native}"));
        command.env("CEPH_CONF", host.dir.join("ceph.conf")).args(arguments.split(' '));
        command
    };

    run_command(&mut ceph("ceph-mon", "--id a --mkfs"))?;
    let monitor = host.scratch.spawn("ceph-mon", &mut ceph("ceph-mon", "--id a -f"))?;
    run_command(&mut ceph("ceph-osd", "--id 0 --mkfs"))?;
    let osd = host.scratch.spawn("ceph-osd", &mut ceph("ceph-osd", "--id 0 -f"))?;

    let user = format!("user create --uid e2d --display-name e2d --access-key {KEY} --secret-key {SECRET}");
    run_command(&mut ceph("radosgw-admin", &user))?;
    let gateway = host.serve("radosgw", &mut ceph("radosgw", "-f"))?;

    create_bucket(host)?;
    Ok(vec![gateway, osd, monitor])
}

fn config(host: &Host<'_>, libraries: &Utf8Path) -> String {
    let (dir, ip, address) = (&host.dir, host.ip(), host.address);

    format!(
        "[global]
fsid = {FSID}
mon_host = v2:{ip}:3300
mon_initial_members = a
public_addr = {ip}
cluster_addr = {ip}
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
ms_mon_client_mode = crc
client_mount_timeout = 60
run_dir = {dir}
crash_dir = {dir}
log_file = {dir}/$name.txt
mon_cluster_log_to_file = false
mon_data = {dir}/mon
mon_data_avail_crit = 0
osd_data = {dir}/osd
osd_objectstore = memstore
osd_pool_default_size = 1
osd_pool_default_pg_num = 1
osd_pool_default_pgp_num = 1
rgw_data = {dir}
rgw_frontends = beast endpoint={address}
rgw_thread_pool_size = 16
erasure_code_dir = {libraries}/ceph/erasure-code
plugin_dir = {libraries}/ceph
osd_class_dir = {libraries}/rados-classes
"
    )
}
