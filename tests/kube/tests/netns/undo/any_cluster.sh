# shellcheck shell=bash
# Functions that run e2d and kube-apiserver by hand. Cluster N keeps its files in the directory N.
# The caller provides a PID namespace, whose end stops the servers.

PREFIX=/other/prefix
export KUBECONFIG=$PWD/1/kubeconfig HOME=$PWD AWS_EC2_METADATA_DISABLED=true
unset "${!E2D_@}"

retry() {
    local deadline=$((SECONDS + 180))
    until "$@" > retry.txt 2>&1; do
        if ((SECONDS > deadline)); then
            cat retry.txt >&2
            return 1
        fi
        sleep 0.5
    done
}

# provider NAME KEY_BYTES
provider() {
    echo "{$1: {keys: [{name: one, secret: '$(head -c "$2" /dev/urandom | base64)'}]}}"
}

# Prints an EncryptionConfiguration, with a rule for each pair of resources and providers.
encryption_config() {
    printf 'apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n'
    printf -- '- resources: [%s]\n  providers: [%s]\n' "$@"
}

# start_e2d N
start_e2d() {
    mkdir -p "$1/backups"
    cat > "$1/e2d.toml" <<END
data-dir = "$PWD/$1/data"
snapshot-url = "file://$PWD/$1/backups/"
host = "127.0.0.1"
client-addr = "127.0.0.1:${1}2379"
peer-addr = "127.0.0.1:${1}2380"
gossip-addr = "127.0.0.1:${1}7980"
admin-addr = "127.0.0.1:${1}7981"
metrics-addr = "127.0.0.1:${1}7982"
insecure = true
END
    e2d run --config "$1/e2d.toml" > "$1/e2d.txt" 2>&1 &
    retry etcdctl --endpoints "127.0.0.1:${1}2379" get any
    retry e2d snapshot save --config "$1/e2d.toml"
}

# Starts cluster 2 from the backups of cluster 1, so that all its objects have the same UIDs.
start_clone() {
    mkdir 2
    retry e2d snapshot save --config 1/e2d.toml
    e2d restore --yes --config 1/e2d.toml --revision "$(e2d keys revision --config 1/e2d.toml)" --into "$PWD/2/data"
    start_e2d 2
}

# Starts the API server of cluster 1 with keys.yaml.
start_api_server() {
    openssl ecparam -name prime256v1 -genkey -noout -out 1/tokens.key
    echo 'made-up,admin,admin,system:masters' > 1/tokens.csv
    cat > 1/kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: one, cluster: {server: 'https://127.0.0.1:16443', certificate-authority: apiserver.crt}}]
users: [{name: one, user: {token: made-up}}]
contexts: [{name: one, context: {cluster: one, user: one}}]
current-context: one
END
    kube-apiserver --etcd-servers=http://127.0.0.1:12379 --etcd-prefix=$PREFIX --encryption-provider-config=keys.yaml \
        --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=16443 --endpoint-reconciler-type=none \
        --cert-dir=1 --token-auth-file=1/tokens.csv --service-cluster-ip-range=10.0.0.0/24 \
        --service-account-issuer=https://127.0.0.1 --service-account-key-file=1/tokens.key \
        --service-account-signing-key-file=1/tokens.key "$@" > 1/api-server.txt 2>&1 &
    retry kubectl get --raw /readyz
    retry kubectl get service kubernetes
}

start_garbage_collector() {
    kube-controller-manager --kubeconfig=1/kubeconfig --controllers=garbagecollector --leader-elect=false \
        --secure-port=0 --kube-api-qps=500 > 1/controller-manager.txt 2>&1 &
}

create_widget() {
    kubectl create -f - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
END
    echo '{"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "a"}, "spec": {"size": 3}}' > widget.json
    retry kubectl create -f widget.json
}

stored() {
    etcdctl --endpoints 127.0.0.1:12379 get --print-value-only "$PREFIX/$1"
}

# Prints a digest of all values in cluster N, except the Leases and the peer address, which the API server renews.
digest() {
    local etcdctl=(etcdctl --endpoints "127.0.0.1:${1}2379")
    {
        "${etcdctl[@]}" get / $PREFIX/leases/
        "${etcdctl[@]}" get $PREFIX/leases0 $PREFIX/peerserverleases/
        "${etcdctl[@]}" get --from-key $PREFIX/peerserverleases0
    } | sha256sum
}

# Runs a command of control-plane on cluster 1. The variables `config`, `keys` and `prefix` replace its settings.
on_cluster() {
    control-plane "$@" --e2d-config "${config:-1/e2d.toml}" --encryption-config "${keys:-keys.yaml}" \
        --etcd-prefix "${prefix:-$PREFIX}"
}

undo() {
    on_cluster undo --yes --kubeconfig 1/kubeconfig "$@"
}

# fails_with TEXT COMMAND...
fails_with() {
    if "${@:2}" > failure.txt 2>&1; then
        return 1
    fi
    cat failure.txt
    grep -qF -- "$1" failure.txt
}
