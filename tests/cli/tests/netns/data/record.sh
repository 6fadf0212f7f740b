#!/bin/bash
# Usage: record.sh E2D DIRECTORY
# Writes named.tar.zst, azure.tar.zst and gcs.tar.zst with a release's binary. Requires root, curl, jq, and
# `cargo xtask parts etcd-3.6 azurite fake-gcs-server`.
set -euo pipefail
if [[ -z "${IS_ISOLATED:-}" ]]; then
    IS_ISOLATED=1 exec unshare --net --mount --pid --fork --kill-child --mount-proc bash "$0" "$@"
fi

e2d=$(realpath "$1")
output=$(realpath "$2")
parts=${E2D_CACHE:-$HOME/.cache/e2d}/parts
export PATH="$parts/etcd-3.6:$PATH"

azure=http://127.0.0.1:10000/devstoreaccount1
sas='sv=2019-12-12&ss=b&srt=co&sp=rwdlc&se=2099-01-01T00:00:00Z&sig=noYVk6MQ8WrUZR%2FhGWCfhbd7WD%2FAzrhKO7QYwCImiGI%3D'
gcs=http://127.0.0.1:4443

request() {
    curl --silent --show-error --fail --noproxy '*' "$@"
}

wait_until() {
    for _ in {1..300}; do
        "$@" >/dev/null 2>&1 && return
        sleep 0.2
    done
    "$@"
}

is_backed_up() {
    "$e2d" status --data-dir data | grep 'lacks nothing'
}

# Writes keys before and after a snapshot, and deletes one.
run_epoch() {
    "$e2d" run --data-dir data --snapshot-passphrase-file passphrase "${@:2}" 2>>../e2d.log &
    wait_until is_backed_up
    eval "$("$e2d" env --data-dir data)"

    etcdctl put "k/$1/in-snapshot" "first of $1"
    etcdctl put "k/$1/deleted" gone
    "$e2d" snapshot save --data-dir data
    etcdctl put "k/$1/in-delta" "second of $1"
    etcdctl del "k/$1/deleted"
    etcdctl get --prefix k/ --write-out json | jq .kvs >expected.json

    kill $!
    wait $!
}

# Leaves a stopped node, which has restored once, in a new directory /srv/NAME.
run_node() {
    mkdir "/srv/$1"
    cd "/srv/$1"
    (umask 077 && echo 'only for this test fixture' >passphrase)

    run_epoch one "${@:2}"
    rm -r data
    run_epoch two "${@:2}"
}

pack() {
    rm data/e2d/etcd.log data/e2d/e2d.sock
    tar --create --zstd --sparse --file "$output/$(basename "$PWD").tar.zst" data store passphrase expected.json
}

ip link set lo up
ip link add eth0 type veth peer name other
ip address add 10.77.0.200/24 dev eth0
ip link set eth0 up
ip link set other up

mount -t tmpfs tmpfs /srv
mkdir /srv/etc /srv/store
echo 0123456789abcdef0123456789abcdef >/srv/etc/machine-id
printf '127.0.0.1 localhost\n10.77.0.200 etcd-0.etcd.example\n' >/srv/etc/hosts
mount -t overlay -o lowerdir=/srv/etc:/etc overlay /etc

run_node named --snapshot-url file:///srv/store/ --insecure --host 10.77.0.200 \
    --advertise-host etcd-0.etcd.example --gossip-pool shop/etcd
cp --archive /srv/store store
pack

"$parts/azurite/azurite" --inMemoryPersistence --disableTelemetry --skipApiVersionCheck --silent &
wait_until request --request PUT --data '' "$azure/store?restype=container&$sas"
AZURE_STORAGE_CONNECTION_STRING="BlobEndpoint=$azure;SharedAccessSignature=$sas" \
    run_node azure --snapshot-url az://store/prod/etcd/
for name in $(request "$azure/store?restype=container&comp=list&$sas" | grep -oP '(?<=<Name>)[^<]+'); do
    request --create-dirs --output "store/$name" "$azure/store/$name?$sas"
done
pack

"$parts/fake-gcs-server/fake-gcs-server" -host 127.0.0.1 -scheme http -backend memory -log-level error &
wait_until request --json '{"name": "store"}' "$gcs/storage/v1/b"
STORAGE_EMULATOR_HOST=$gcs run_node gcs --snapshot-url gs://store/prod/etcd/
for name in $(request "$gcs/storage/v1/b/store/o" | jq --raw-output '.items[].name'); do
    request --create-dirs --output "store/$name" "$gcs/storage/v1/b/store/o/${name//\//%2F}?alt=media"
done
pack
