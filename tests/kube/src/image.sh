#!/bin/sh
# Imports the binary on standard input into containerd, as the image localhost/$1:test.
set -eu
name=$1
binary=/usr/local/bin/$name
directory=$(mktemp --directory)
cd "$directory"
mkdir -p layer/usr/local/bin
cat >"layer$binary"
chmod 755 "layer$binary"

# What the upstream images have besides the binary.
case $name in
coredns) setcap cap_net_bind_service=+ep "layer$binary" ;;
kube-proxy) cp --parents --recursive --dereference /usr/sbin/ip*tables* /usr/lib/*/xtables /etc/protocols layer ;;
# Stands in for agnhost, as far as `control-plane verify` serves and fetches a Pod's name.
curl)
    install -D /bin/busybox layer/usr/sbin/sh
    printf '%s\n' '#!/usr/sbin/sh' 'hostname >/dev/shm/index.html' "exec httpd -f -h /dev/shm -p \$3" >layer/agnhost
    chmod 755 layer/agnhost
    for applet in date hostname httpd sleep; do ln -s sh "layer/usr/sbin/$applet"; done
    ;;
esac
ldd "layer$binary" /usr/sbin/iptables /usr/lib/*/xtables/libxt_statistic.so | grep -o '/[^ ]* (' | cut -d ' ' -f 1 |
    sort --unique | xargs cp --parents --target-directory layer

tar --create --xattrs --file layer.tar --directory layer .
digest=$(openssl dgst -sha256 -r layer.tar | cut -d ' ' -f 1)
cat >config.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux",
 "config": {"Entrypoint": ["$binary"], "Env": ["PATH=/usr/local/bin:/usr/sbin"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$digest"]}}
END
cat >manifest.json <<END
[{"Config": "config.json", "Layers": ["layer.tar"], "RepoTags": ["localhost/$name:test"]}]
END
tar --create manifest.json config.json layer.tar | ctr --namespace k8s.io images import -
rm -r "$directory"
