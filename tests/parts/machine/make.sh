#!/bin/sh
# Usage: make.sh PARTS_DIRECTORY NAME
# Builds the root file system of a test machine in PARTS_DIRECTORY/machine/NAME:
#   bookworm, trixie  that Debian release with the pinned container runtime and a busybox image, like a baked AMI
#   stock             Debian 13 with cloud-init and no container runtime, like Debian's own AMI
set -eu
repository=$(realpath "$(dirname "$0")/../../..")
cd "$1/machine"
root=$2
rm -rf "$root" image
packages=systemd,systemd-sysv,systemd-resolved,dbus,iproute2,iptables,kmod,busybox-static,ca-certificates,curl

if [ "$root" = stock ]; then
    mmdebstrap --quiet --variant=minbase --include="$packages,cloud-init,netplan.io,openssh-server,sudo,awscli" trixie stock
    # These units would act on the host's devices and kernel.
    systemctl --quiet --root=stock mask systemd-udevd.service systemd-udevd-control.socket systemd-udevd-kernel.socket \
        systemd-udev-trigger.service systemd-binfmt.service proc-sys-fs-binfmt_misc.automount
    systemctl --quiet --root=stock enable systemd-networkd.service
    : >stock/etc/machine-id
    exit
fi

# Debian's containerd 1.x is unpacked in /opt/containerd-1, for the test of how it merges configuration files.
# shellcheck disable=SC2016
mmdebstrap --quiet --variant=minbase --include="$packages,dnsmasq-base" --customize-hook='cd "$1/opt" &&
    APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get --quiet=2 --option APT::Sandbox::User=root download containerd &&
    dpkg --extract containerd_*.deb containerd-1 && rm containerd_*.deb' "$root" "$root"
install -D --target-directory "$root/usr/bin" ../containerd/* ../runc/runc
install -D --target-directory "$root/opt/cni/bin" ../cni-plugins/*
cp "$repository/deploy/aws/host/containerd.service" "$root/usr/lib/systemd/system/"
systemctl --quiet --root="$root" enable containerd.service

# One image under two names: it also serves as the pause container.
mkdir -p image/layer/bin
cp "$root/bin/busybox" image/layer/bin/
ln -s busybox image/layer/bin/sh
tar --create --file image/layer.tar --directory image/layer .
sum=$(sha256sum image/layer.tar | cut -d ' ' -f 1)
cat >image/config.json <<END
{"architecture": "amd64", "os": "linux", "config": {"Entrypoint": ["/bin/busybox"], "Cmd": ["sleep", "1000000000"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$sum"]}}
END
cat >image/manifest.json <<END
[{"Config": "config.json", "Layers": ["layer.tar"], "RepoTags": ["registry.k8s.io/pause:3.10", "docker.io/library/busybox:1"]}]
END
tar --create --file "$root/usr/share/busybox.tar" --directory image manifest.json config.json layer.tar
rm -rf image
