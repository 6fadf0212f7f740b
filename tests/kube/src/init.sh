#!/bin/sh
# PID 1 of a test machine: keeps the machine from changing the host's sysctls, and then becomes systemd.
set -eu

# Only net.* belongs to the machine. This also stops systemd from raising fs.nr_open and fs.file-max.
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys

# The kubelet insists on these values, so show it files instead of the host's.
mkdir /run/masked-sysctls
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp --tmpdir=/run/masked-sysctls)
    echo "${setting#*=}" >"$file"
    chmod 644 "$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
done

exec /lib/systemd/systemd
