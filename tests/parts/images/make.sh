#!/bin/bash
# Usage: make.sh PARTS_DIRECTORY
# Builds the container images of the add-ons and of the conformance suite, from the binaries in PARTS_DIRECTORY and
# from Debian's packages. Each has the paths, entry point and user of the upstream image of the same name.
#
# The test cloud's registry serves the result: `blobs/DIGEST`, and `tags/NAME[:TAG]` with the digest of a manifest.
set -euo pipefail
modules=$(realpath "$(dirname "$0")/..")
parts=$(realpath "$1")
cd "$parts/images"
rm -rf blobs tags layer
mkdir blobs tags layer

# Every AWS client in a Pod talks to the test cloud.
aws=http://10.77.0.254:4566 imds=http://10.77.0.254:1338
environment="\"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\",
    \"AWS_ENDPOINT_URL=$aws\", \"AWS_ENDPOINT_URL_STS=$aws\", \"AWS_ENDPOINT=$aws\",
    \"AWS_EC2_METADATA_SERVICE_ENDPOINT=$imds\", \"INSTANCE_METADATA_URL=$imds\""

# Arguments: a directory of tests/parts, and a Go module that it requires.
source_of() {
    go -C "$modules/$1" list -m -f '{{.Dir}}' "$2"
}

# Stores standard input as a blob, and prints its digest.
store() {
    local file digest
    file=$(mktemp --tmpdir=blobs)
    cat >"$file"
    digest=sha256:$(sha256sum <"$file" | cut -c1-64)
    mv "$file" "blobs/$digest"
    echo "$digest"
}

# Adds the file $1 to the next layer, at the path $2.
add() {
    install -D "$1" "layer/$2"
}

# Stores the files added so far as a layer, and prints its digest.
layer() {
    tar --create --xattrs --numeric-owner --directory layer . | store
    rm -r layer
    mkdir layer
}

descriptor() {
    printf '{"mediaType": "application/vnd.oci.image.%s", "digest": "%s", "size": %s}' "$1" "$2" "$(stat --format=%s "blobs/$2")"
}

# Arguments: the name, fields of the image's configuration, and its layers.
image() {
    local name=$1 fields=$2 digest ids='' layers='' config
    shift 2
    for digest; do
        ids+=${ids:+,}\"$digest\"
        layers+=${layers:+,}$(descriptor layer.v1.tar "$digest")
    done
    config=$(store <<<"{\"architecture\": \"$(dpkg --print-architecture)\", \"os\": \"linux\",
        \"config\": {$fields, \"Env\": [$environment], \"Labels\": {\"name\": \"$name\"}},
        \"rootfs\": {\"type\": \"layers\", \"diff_ids\": [$ids]}}")
    store >"tags/$name" <<<"{\"schemaVersion\": 2, \"mediaType\": \"application/vnd.oci.image.manifest.v1+json\",
        \"config\": $(descriptor config.v1+json "$config"), \"layers\": [$layers]}"
}

# Builds an image of one binary. Arguments: the name, the binary in the parts directory, its path in the image, the user.
binary_image() {
    add "$parts/$2" "$3"
    image "$1" "\"Entrypoint\": [\"$3\"], \"User\": \"${4:-0}\"" "$debian" "$(layer)"
}

# BusyBox supplies the commands that Debian lacks, and the shell, as in the Alpine images of the conformance suite.
packages=bash-static,busybox,bind9-dnsutils,ca-certificates,conntrack,curl,e2fsprogs,iproute2,iptables,netbase,netcat-openbsd,nginx,socat
# shellcheck disable=SC2016
debian=$(mmdebstrap --quiet --variant=minbase --include="$packages" --format=tar --skip=output/mknod \
    --dpkgopt='path-exclude=/usr/share/'{doc,locale,man}'/*' --customize-hook='chroot "$1" sh -ec "
        for name in \$(busybox --list); do command -v \$name >/dev/null || ln -s busybox /usr/bin/\$name; done
        ln -sf busybox /usr/bin/sh
        useradd --uid 1000 user-defined-in-image; groupadd --gid 50000 --users user-defined-in-image group-defined-in-image"' \
    trixie - | store)

# The conformance suite's images.
kubernetes=$(source_of conformance k8s.io/kubernetes)
cc -Os -static -o layer/pause "$kubernetes/build/pause/linux/pause.c"
image pause '"Entrypoint": ["/pause"], "User": "65535:65535"' "$(layer)"

add "$parts/machine/stock/usr/bin/busybox" /bin/busybox
for name in $(layer/bin/busybox --list | grep -vx busybox); do ln -s busybox "layer/bin/$name"; done
# Unlike upstream's, Debian's BusyBox shell drops environment variables with names such as `data-1`.
rm layer/bin/sh
tar --extract --file "blobs/$debian" --to-stdout ./usr/bin/bash-static | install /dev/stdin layer/bin/sh
install -d -m 1777 layer/tmp
install -d layer/{etc,root,home,var}
cp "$parts"/machine/stock/etc/{passwd,group} layer/etc/
image busybox '"Cmd": ["sh"]' "$(layer)"

add "$parts/conformance-images/agnhost" /agnhost
ln -s agnhost layer/agnhost-2
mkdir layer/uploads
# The test cloud serves the token issuer under this CA, which stands for a public one.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 3650 -subj '/CN=Test cloud' \
    -keyout aws-ca.key -out aws-ca.pem
add aws-ca.pem /etc/ssl/certs/test-cloud.pem
cp "$kubernetes"/test/images/agnhost/porter/localhost.{crt,key} layer/
agnhost=$(layer)
# Rolling update specs need two different images.
for name in agnhost agnhost:2.55; do
    image $name '"Entrypoint": ["/agnhost"], "Cmd": ["pause"]' "$debian" "$agnhost"
done
for name in kitten nautilus; do
    cp "$kubernetes/test/images/$name"/html/* layer/
    image $name '"Entrypoint": ["/agnhost"], "Cmd": ["test-webserver"]' "$debian" "$agnhost" "$(layer)"
done
add "$parts/conformance-images/nnp" /usr/local/bin/nnp
chmod +s layer/usr/local/bin/nnp
image nonewprivs '"Cmd": ["nnp"]' "$debian" "$(layer)"
image glibc-dns-testing '"Cmd": ["bash"]' "$debian"
image nginx '"Cmd": ["nginx", "-g", "daemon off;"]' "$debian"
binary_image sample-apiserver conformance-images/sample-apiserver /sample-apiserver
binary_image etcd etcd-3.6/etcd /usr/local/bin/etcd

# The add-ons' images.
binary_image kube-proxy kube-proxy/kube-proxy /usr/local/bin/kube-proxy
binary_image kube-network-policies kube-network-policies/netpol /usr/bin/netpol
binary_image traefik traefik/traefik /usr/local/bin/traefik
binary_image prometheus prometheus/prometheus /usr/bin/prometheus 65534
binary_image metrics-server metrics-server/metrics-server /metrics-server 65534
binary_image amazon-eks-pod-identity-webhook pod-identity-webhook/pod-identity-webhook /webhook
binary_image aws-iam-authenticator aws-iam-authenticator/aws-iam-authenticator /aws-iam-authenticator
binary_image aws-node-termination-handler node-termination-handler/node-termination-handler /node-termination-handler 1000
binary_image aws-ebs-csi-driver ebs-csi/aws-ebs-csi-driver /usr/bin/aws-ebs-csi-driver
for name in csi-provisioner csi-attacher csi-resizer csi-node-driver-registrar livenessprobe; do
    binary_image $name $name/$name /$name
done
binary_image sealed-secrets-controller sealed-secrets/controller /usr/local/bin/controller 1001

add "$parts/coredns/coredns" /coredns
setcap cap_net_bind_service=+ep layer/coredns
image coredns '"Entrypoint": ["/coredns"], "User": "65532:65532"' "$debian" "$(layer)"

add "$parts/kube-state-metrics/kube-state-metrics" /kube-state-metrics
image kube-state-metrics '"Entrypoint": ["/kube-state-metrics", "--port=8080", "--telemetry-port=8081"], "User": "nobody"' \
    "$debian" "$(layer)"

for name in nfd-master nfd-worker nfd-gc; do add "$parts/node-feature-discovery/$name" /usr/bin/$name; done
image node-feature-discovery '"User": "65534:65534"' "$debian" "$(layer)"

for name in aws-vpc-cni aws-k8s-agent aws-cni egress-cni grpc-health-probe; do add "$parts/vpc-cni/$name" /app/$name; done
cp "$(source_of vpc-cni github.com/aws/amazon-vpc-cni-k8s)"/misc/{10-aws.conflist,eni-max-pods.txt} layer/app/
image amazon-k8s-cni '"Entrypoint": ["/app/aws-vpc-cni"], "WorkingDir": "/app"' "$debian" "$(layer)"

install -D --target-directory layer/init "$parts/vpc-cni/aws-vpc-cni-init" "$parts"/cni-plugins/*
image amazon-k8s-cni-init '"Cmd": ["/init/aws-vpc-cni-init"], "WorkingDir": "/init"' "$debian" "$(layer)"
rmdir layer
