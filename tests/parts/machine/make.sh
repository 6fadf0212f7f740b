#!/bin/sh
# Builds the root file system of a test machine in $1/$2: the Debian release $2 with systemd, containerd and a busybox image for Pods.
set -eu
cd "$1"
root=$2
rm -rf "$root" image
packages=systemd,systemd-sysv,systemd-resolved,dbus,iproute2,iptables,kmod,containerd,runc,containernetworking-plugins,busybox-static,ca-certificates,curl,dnsmasq-base
mmdebstrap --quiet --variant=minbase --include="$packages" "$2" "$root"
# The standard location of CNI plugins.
mkdir -p "$root/opt/cni"
ln -s /usr/lib/cni "$root/opt/cni/bin"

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
