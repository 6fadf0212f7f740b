#!/bin/bash
# Usage: qemu.sh ROOT_FILE_SYSTEM JOURNAL_FILE
# Runs an instance as a virtual machine. Start it in the instance's directory and network namespace.
# Each ENI of the namespace is bridged to a tap, and hot-plugged when it is attached or detached.
# SIGTERM is the power button.
set -euo pipefail
root=$1 journal=$2
# cloud-init recognizes EC2 by a UUID that starts with `ec2`.
uuid=ec2e1916-9099-7caf-fd21-012345abcdef
# Kernel parameters that save an emulated CPU work, or give it more time.
for_slow_cpu=(
    mitigations=off init_on_alloc=0 norandmaps highres=off no_timer_check tsc=reliable systemd.service_watchdogs=no
    systemd.setenv={AWS_METADATA_SERVICE_TIMEOUT=20,GODEBUG=asyncpreemptoff=1,GOGC=400}
)

# The interface indexes of the links that the guest has. A name is reused after a detach, but an index is not.
declare -A plugged=()

# Moves the MAC address of the link $1 to a new network card of the guest.
plug() {
    local link=$1 index mac
    IFS=: read -r index _ < <(ip -oneline link show "$link")
    read -r _ _ mac _ < <(ip -brief link show "$link")

    ip address flush dev "$link"
    ip link add "br$index" up type bridge
    ip tuntap add "tap$index" mode tap
    ip link set "tap$index" mtu 9001 master "br$index" up
    ip link set "$link" address "fe:${mac#*:}" master "br$index" up

    echo "netdev_add tap,id=eni$index,ifname=tap$index,script=no,downscript=no" >&3
    echo "device_add virtio-net-pci,id=eni$index,netdev=eni$index,mac=$mac,romfile=" >&3
    plugged[$index]=1
}

plug_new_links() {
    local link
    for link in $(ip -brief link show type veth nomaster | cut -d @ -f 1); do
        plug "$link"
    done
}

unplug_detached_links() {
    local index
    for index in "${!plugged[@]}"; do
        if [[ -z $(ip -brief link show type veth master "br$index") ]]; then
            echo "device_del eni$index" >&3
            unset "plugged[$index]"
        fi
    done
}

# The disk has the root file system, with the instance's own files on top.
mkdir merged
# shellcheck disable=SC2016
unshare --mount sh -ec 'mount -t overlay -o "lowerdir=upper:$1" overlay merged; mkfs.ext4 -q -d merged disk 20G' sh "$root"
# A failed test keeps its directory, but the disk is too large to keep.
exec 4<>disk
rm disk

# On some hosts without hardware virtualization, /dev/kvm opens but cannot run a guest.
accelerators=(-accel tcg)
if grep -qwE 'vmx|svm' /proc/cpuinfo; then
    accelerators=(-accel kvm -accel tcg)
fi

mkfifo monitor
exec 3<>monitor
# In a session of its own, the machine gets the same share of a busy CPU as a container in its cgroup.
setsid setpriv --pdeathsig KILL \
    qemu-system-x86_64 "${accelerators[@]}" -cpu Nehalem -m 3G -nodefaults -display none -S \
    -smbios "type=1,uuid=$uuid,serial=$uuid" \
    -kernel "$root/vmlinuz" -initrd "$root/initrd.img" \
    -append "root=/dev/vda rw console=ttyS0 quiet systemd.debug_shell=ttyS1 ${for_slow_cpu[*]}" \
    -drive file=/proc/self/fd/4,format=raw,if=virtio,cache=unsafe -device virtio-rng-pci \
    -serial file:console -serial unix:shell,server=on,wait=off \
    -chardev "file,id=journal,path=$journal" -device virtio-serial-pci -device virtconsole,chardev=journal \
    -monitor stdio <&3 >monitor.out &
qemu=$!
trap 'echo system_powerdown >&3' TERM

plug_new_links
echo cont >&3
while kill -0 $qemu 2>/dev/null; do
    unplug_detached_links
    plug_new_links
    sleep 1
done
wait $qemu
