#!/bin/bash
# Prints stored.txt: what a real API server writes to etcd, as lines of NAME BASE64.
# Pass the state directory of a new `control-plane local up`. The output includes its encryption key.
set -euo pipefail
state=$(realpath "$1")
export KUBECONFIG=$state/kubeconfig
pki=$(find "$state" -path '*/etc/kubernetes/etcd/pki' -print -quit)

kube() { kubectl "$@" >&2; }
capture() {
  local value
  value=$(etcdctl --endpoints=https://127.0.0.1:2379 --cacert="$pki/ca.crt" --cert="$pki/peer.crt" --key="$pki/peer.key" \
    get "/registry/$2" "${@:3}" --print-value-only | head -c -1 | base64 -w0)
  echo "$1 $value"
}
# Without managed fields, two states of an object differ only in what was changed.
untrack() { kube patch "$1" --type=merge -p '{"metadata": {"managedFields": [{}]}}'; }

echo "# kube-apiserver $(kubectl version | sed -n 's/Server Version: //p'), captured by capture.sh from a discarded cluster."
cat "$state/vault/pki/encryption.keys"
kube create secret generic login --from-literal=password=made-up
capture secret secrets/default/login

capture ports-none ranges/servicenodeports
for port in 30077 30000 32767; do
  kube create service nodeport "port-$port" --tcp=80 --node-port="$port"
  capture "ports-$port" ranges/servicenodeports
done
capture service services/specs/default/port-30077
capture address "ipaddresses/$(kubectl get service/port-30077 -o 'jsonpath={.spec.clusterIP}')"

kube create -f - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, annotations: {team: shop}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
untrack pvc/data
capture claim-pending persistentvolumeclaims/default/data

kube create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk, annotations: {pv.kubernetes.io/provisioned-by: example.com}}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  persistentVolumeReclaimPolicy: Retain
  csi: {driver: example.com, volumeHandle: vol-1}
END
kube wait pvc/data '--for=jsonpath={.status.phase}=Bound'
untrack pv/disk
capture claim-bound persistentvolumeclaims/default/data
capture volume-retain persistentvolumes/disk
kube patch pv/disk -p '{"spec": {"persistentVolumeReclaimPolicy": "Delete"}}'
capture volume-delete persistentvolumes/disk

# The claim terminates only briefly, so read it at the revision of the request.
revision=$(kubectl delete --raw '/api/v1/namespaces/default/persistentvolumeclaims/data?propagationPolicy=Foreground' |
  grep -oP '"resourceVersion":"\K\d+')
capture claim-terminating persistentvolumeclaims/default/data --rev="$revision"
kube wait pv/disk '--for=jsonpath={.status.phase}=Released'
capture volume-released persistentvolumes/disk

kube create -f - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 2
  ordinals: {start: 5}
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}
  volumeClaimTemplates: [{metadata: {name: logs}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
END
untrack statefulset/db
capture set statefulsets/default/db
echo "set-json $(kubectl get --raw /apis/apps/v1/namespaces/default/statefulsets/db | base64 -w0)"
