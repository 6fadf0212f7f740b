#!/bin/bash
# Prints formats.txt: the objects of formats.yaml in each storage format, as lines of NAME BASE64.
# Run it as root, with etcd, etcdctl, kube-apiserver and kubectl on PATH: unshare --net ./capture-formats.sh
set -euo pipefail
manifest=$(realpath "$(dirname "$0")/formats.yaml")
state=$(mktemp -d)
trap 'jobs -p | xargs -r kill -KILL; wait; rm -r "$state"' EXIT
cd "$state"

kube() {
  kubectl --kubeconfig=/dev/null --cache-dir=cache --server=https://127.0.0.1:6443 \
    --certificate-authority=apiserver.crt --token=made-up "$@"
}
capture() { echo "$1 $(etcdctl get "$2" --print-value-only | head -c -1 | base64 -w0)"; }
# Starts an API server with the etcd prefix /$1, and creates the objects.
start() {
  kube-apiserver --etcd-servers=http://127.0.0.1:2379 --etcd-prefix="/$1" --cert-dir=. --token-auth-file=tokens \
    --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none \
    --service-cluster-ip-range=10.96.0.0/16 --service-account-issuer=https://kubernetes.default.svc \
    --service-account-key-file=sa.key --service-account-signing-key-file=sa.key "${@:2}" &>apiserver.log &
  server=$!
  until kube get --raw /readyz &>/dev/null; do
    kill -0 "$server"
    sleep 1
  done

  kube create --validate=false -f "$manifest" >&2
  kube wait crd/widgets.example.com --for=condition=Established >&2
  kube create --validate=false -f - >&2 <<END
apiVersion: example.com/v1
kind: Widget
metadata:
  name: web
  labels: {owner: helm, status: uninstalling}
  annotations: {kubernetes.io/service-account.uid: account}
  finalizers: [example.com/cleanup]
  ownerReferences:
    - {apiVersion: v1, kind: Node, name: a, uid: first, controller: true}
    - {apiVersion: v1, kind: Node, name: b, uid: second}
spec: {size: -3, ratio: 0.5, text: grüß, list: [true, null], empty: {}}
status: {phase: Ready}
END
}

ip link set lo up
openssl genrsa -out sa.key 2048
echo made-up,admin,admin,system:masters >tokens
etcd --unsafe-no-fsync &>etcd.log &

# Each line has a sample's name, its resource and its key.
samples="deployment deployment deployments/default
node node minions
role clusterrole clusterroles
job job jobs/default
lease lease leases/default
token secret secrets/default
balancer service services/specs/default
claim pvc persistentvolumeclaims/default
volume pv persistentvolumes
crd crd apiextensions.k8s.io/customresourcedefinitions widgets.example.com
widget widget example.com/widgets/default"

echo "# $(kube-apiserver --version), captured by capture-formats.sh from a discarded cluster."
start binary --feature-gates=CBORServingAndStorage=true
while read -r sample resource key name; do
  capture "$sample" "/binary/$key/${name:-web}"
  echo "$sample-served $(kube get "$resource/${name:-web}" --show-managed-fields -o 'jsonpath={@}' | base64 -w0)"
done <<<"$samples"

kube set image deployment/web web=web:2 >&2
capture deployment-edited /binary/deployments/default/web
for replicas in 3 4; do
  kube scale deployment/web --replicas="$replicas" >&2
  capture "deployment-$replicas" /binary/deployments/default/web
done
kube delete widget/web --cascade=foreground --wait=false >&2
capture widget-terminating /binary/example.com/widgets/default/web

kill -KILL "$server"
wait "$server" || true
start json --storage-media-type=application/json
while read -r sample _ key name; do
  capture "$sample-json" "/json/$key/${name:-web}"
done <<<"$samples"

capture ports-json /json/ranges/servicenodeports
kube delete service/web >&2
capture ports-none-json /json/ranges/servicenodeports
