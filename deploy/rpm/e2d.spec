# `cargo xtask package` stages the files, and defines e2d_prefix and e2d_version.
# The scriptlets do the same as the scripts in deploy/debian/e2d.

# The binary is already stripped, and may be of another architecture.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _buildhost localhost
# SHA-256, which hosts in FIPS mode require.
%global _binary_filedigest_algorithm 8

Name: e2d
Version: %{e2d_version}
Release: 1
Summary: Runs etcd unattended
License: Apache-2.0
Requires: ca-certificates, systemd
Requires(post): coreutils, systemd
Requires(preun): systemd
Requires(postun): systemd

%description
Bootstraps an etcd cluster, replaces failed members, and backs up and restores
its data. Requires etcd and etcdutl in PATH or in /usr/lib/e2d/etcd.

%install
mkdir -p "%{buildroot}"
cp -a "%{e2d_prefix}" "%{buildroot}/usr"
cd "%{buildroot}/usr/share"
mv zsh/vendor-completions zsh/site-functions

%post
# The service is neither enabled nor started: without configuration it would bootstrap a single-node cluster.
set -e
systemd-sysusers e2d.conf
[ -d /etc/e2d ] || install -d -m 0750 -o root -g etcd /etc/e2d

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
# On upgrade, e2d executes the new binary and etcd keeps running. A restart on all nodes would lose quorum.
case $(systemctl show --property=SubState --value e2d.service) in
running) systemctl reload e2d.service ;;
# A node that is waiting for quorum is still starting, and a reload job would wait with it.
start) systemctl kill --kill-who=main --signal=USR2 e2d.service ;;
esac || echo 'e2d was not reloaded and still runs the old version; run: systemctl reload e2d' >&2

systemctl try-restart e2d-agent.service || echo 'the agent did not restart; run: systemctl status e2d-agent' >&2

%preun
# The argument is the number of versions that remain installed.
set -e
[ "$1" = 0 ] || exit 0

if [ -d /run/systemd/system ]; then
    systemctl stop e2d.service e2d-agent.service
fi
systemctl --no-reload disable e2d.service e2d-agent.service

%postun
# Data, configuration, keys and users are kept: they may be the only copy.
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
    systemctl daemon-reload
fi

%files
%defattr(-,root,root,-)
/usr/bin/e2d
/usr/lib/systemd/system/e2d.service
/usr/lib/systemd/system/e2d-agent.service
/usr/lib/sysusers.d/e2d.conf
/usr/share/bash-completion/completions/e2d
/usr/share/doc/e2d
/usr/share/fish/vendor_completions.d/e2d.fish
/usr/share/man/man1/e2d*.1.gz
/usr/share/zsh/site-functions/_e2d
