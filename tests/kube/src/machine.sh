#!/bin/sh
# Starts a machine with systemd: its disk is $1, which stays as it is, and what it writes is in $2. The rest is for systemd-nspawn.
# Called in mount and process namespaces of its own, by whose end all of it goes.
set -eu
disk=$1 own=$2
shift 2
mkdir -p "$own/upper" "$own/work" "$own/root"
mount -t overlay overlay -o "lowerdir=$disk,upperdir=$own/upper,workdir=$own/work" "$own/root"
# init.sh makes the sysctls that have no namespace read-only, so leave out the files that set them.
mkdir -p "$own/root/etc/sysctl.d"
for file in 50-containers.conf 50-kubelet.conf; do
    ln -sf /dev/null "$own/root/etc/sysctl.d/$file"
done
install "$(dirname "$0")/init.sh" "$own/root/usr/lib/test-machine-init"
# cgroup v1 has a hierarchy for each controller, and v2 a single one.
hierarchies='/sys/fs/cgroup/*/'
[ ! -e /sys/fs/cgroup/cgroup.controllers ] || hierarchies=/sys/fs/cgroup/
# Kubelets that see each other's groups end each other's Pods.
for all in $hierarchies; do
    group=$all$(basename "$own")
    mkdir -p "$group"
    for file in cpuset.cpus cpuset.mems; do
        [ ! -e "$all/$file" ] || cat "$all/$file" >"$group/$file"
    done
    echo 0 >"$group/cgroup.procs"
done
# /sys and the network's sysctls may be written to, and keys be made, as on any machine.
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=1
# On their own file system, the kubelet's eviction thresholds do not depend on the host's free disk space.
if [ -e "$own/var.img" ]; then
    mkdir -p "$own/var"
    mount -o loop,nobarrier,noinit_itable "$own/var.img" "$own/var"
    mkdir -p "$own/var/containerd" "$own/var/kubelet"
    set -- --bind="$own/var/containerd:/var/lib/containerd" --bind="$own/var/kubelet:/var/lib/kubelet" "$@"
else
    set -- --tmpfs=/var/lib/containerd --tmpfs=/var/lib/kubelet "$@"
fi
# SIGRTMIN+3 halts systemd. A caller's own --kill-signal comes later, and wins.
exec systemd-nspawn --directory="$own/root" --kill-signal=SIGRTMIN+3 --register=no --keep-unit --console=pipe \
    --capability=all --system-call-filter='@keyring bpf' --bind=/dev/kmsg "$@" /usr/lib/test-machine-init
