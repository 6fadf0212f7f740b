#!/bin/sh
# Verifies the units with systemd's own tools. Needs `systemd-analyze`, no running systemd and no root.
set -eu
cd "$(dirname "$0")"

# Each unit with its maximum exposure score, in tenths. README.md explains the remaining exposure.
units='e2d:14 e2d-agent:17 e2d-renew:14 kube-apiserver:15 kube-controller-manager:12 kube-scheduler:12 aws-iam-authenticator:12
    kube-controller-dns:12 kube-etcd-metrics:12 kube-host-dns:12
    kube-admin-ca:16 kube-watchdog:16 kube-node-controller:12 kube-route-failover:12 kube-drain:16 control-plane-advertise:21'

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
cp -r ./*.service ./*.timer ./*.service.d ../schedule/*.service ../schedule/*.timer "$root"
# Substitute /bin/true, so that the binaries need not be installed.
sed -i 's|^ExecStart=/usr/bin/[a-z0-9-]*|ExecStart=/bin/true|; s|man:e2d(1)|https://example.invalid/|' "$root"/*.service

for file in "$root"/*.service "$root"/*.timer; do
    name=$(basename "$file")
    said=$(systemd-analyze verify --recursive-errors=yes --man=no "$file" 2>&1) || {
        printf '%s\n' "$said" >&2
        exit 1
    }
    # An unknown key is only a warning to systemd.
    if printf '%s' "$said" | grep -q "${name%.*}"; then
        printf '%s\n' "$said" >&2
        exit 1
    fi
done

for unit in $units; do
    file="$root/${unit%:*}.service"
    systemd-analyze security --offline=true --threshold="${unit#*:}" --no-pager "$file" >"$root/security" || {
        cat "$root/security" >&2
        exit 1
    }
    tail -n 1 "$root/security"
done

# Settings that e2d depends on.
for line in Type=notify KillMode=process 'RestartPreventExitStatus=2 78' TimeoutStartSec=infinity OOMPolicy=continue \
    StartLimitIntervalSec=0 LimitCORE=0 UMask=0077 EnvironmentFile=-/etc/e2d/e2d.env \
    'After=network.target nss-lookup.target' SystemCallFilter=setpriority; do
    grep -qx "$line" e2d.service || {
        echo "e2d.service lacks: $line" >&2
        exit 1
    }
done

# By default `systemctl kill` signals the whole unit, and SIGHUP terminates etcd.
documents='e2d.service README.md ../../docs/e2d/certificates.md ../../README.md ../../SECURITY.md ../../CHANGELOG.md'
if grep -nE 'kill .*(HUP|-s *1\b)' $documents | grep -v -e --kill-whom=main; then
    echo 'SIGHUP must go to e2d only; add --kill-whom=main' >&2
    exit 1
fi
for document in e2d.service README.md; do
    grep -q -e 'systemctl kill --kill-whom=main --signal=HUP e2d' "$document" || {
        echo "$document does not document how to send SIGHUP to e2d" >&2
        exit 1
    }
done
