//! The files from `deploy` that the package contains, with their paths on the machine.

macro_rules! embed {
    ($path:expr, $source:expr) => {
        ($path, include_str!(concat!("../../../../../deploy/", $source)))
    };
}

macro_rules! unit {
    ($name:literal) => {
        embed!(concat!("usr/lib/systemd/system/", $name), concat!("systemd/", $name))
    };
}

pub(super) const FILES: &[(&str, &str)] = &[
    unit!("aws-iam-authenticator.service"),
    unit!("aws-iam-authenticator.service.d/hardening.conf"),
    unit!("configure-datadog.service"),
    unit!("configure-datadog.timer"),
    unit!("containerd.service.d/control-plane.conf"),
    unit!("control-plane-advertise.service"),
    unit!("control-plane-boot.service"),
    unit!("control-plane-join.service"),
    unit!("e2d-renew.service"),
    unit!("e2d-renew.timer"),
    unit!("e2d.service"),
    unit!("kube-.service.d/hardening.conf"),
    unit!("kube-admin-ca.service"),
    unit!("kube-apiserver.service.d/log-rotation.conf"),
    unit!("kube-apiserver.service"),
    unit!("kube-controller-dns.service"),
    unit!("kube-controller-manager.service"),
    unit!("kube-drain.service"),
    unit!("kube-etcd-metrics.service"),
    unit!("kube-host-dns.service"),
    unit!("kube-node-controller.service"),
    unit!("kube-route-failover.service"),
    unit!("kube-scheduler.service"),
    unit!("kube-watchdog.service"),
    unit!("kubelet.service"),
    embed!("usr/lib/sysctl.d/50-containers.conf", "systemd/containers.sysctl"),
    embed!("usr/lib/sysctl.d/50-controllers.conf", "systemd/controllers.sysctl"),
    embed!("usr/lib/sysctl.d/50-kubelet.conf", "aws/host/kubelet.sysctl"),
    embed!("usr/lib/sysusers.d/controllers.conf", "systemd/controllers.sysusers"),
    embed!("etc/cloud/cloud.cfg.d/90-control-plane.cfg", "aws/host/cloud-init.cfg"),
    embed!("usr/lib/control-plane/configure-host", "aws/host/configure-host"),
    embed!("usr/lib/control-plane/filter-enis", "aws/host/filter-enis"),
    embed!("usr/lib/control-plane/install-datadog", "aws/host/install-datadog"),
    embed!("usr/lib/control-plane/install-ssm-agent", "aws/host/install-ssm-agent"),
    embed!("usr/lib/control-plane/ssm-agent.asc", "aws/host/ssm-agent.asc"),
    embed!("usr/lib/control-plane/unmanage-enis", "aws/host/unmanage-enis"),
    embed!("usr/lib/systemd/logind.conf.d/zz-kubelet.conf", "aws/host/logind.conf"),
    embed!("usr/lib/systemd/network/05-pods.link", "aws/host/pods.link"),
    embed!("usr/lib/systemd/network/05-pods.network", "aws/host/pods.network"),
    embed!("usr/lib/systemd/networkd.conf.d/control-plane.conf", "aws/host/networkd.conf"),
    embed!("usr/lib/systemd/system/containerd.service", "aws/host/containerd.service"),
    embed!("usr/lib/systemd/system/install-ssm-agent.service", "aws/host/install-ssm-agent.service"),
    embed!("usr/lib/systemd/system/kubelet.service.d/enis.conf", "aws/host/kubelet.conf"),
];
