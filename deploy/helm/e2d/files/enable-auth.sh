#!/bin/sh
# Turns on etcd authentication with the mounted root password. If it is on, this only checks that password.
set -u
file=/etc/e2d/auth/password

# The kubelet updates the file when the Secret is corrected, so each attempt reads it.
read_password() {
    password=$(cat $file)

    # etcdctl would set only the first word.
    case $password in
    '' | *[[:space:]]*)
        echo "root's password is empty or contains whitespace; correct the Secret in auth.secret" >&2
        exit 1
        ;;
    esac
}

# A member that started without the password would be unready until its Pod is replaced.
members_have_password() {
    for endpoint in $(echo "$ETCDCTL_ENDPOINTS" | tr , ' '); do
        host=${endpoint#*://}
        if [ "$(wget -q -Y off -T 2 -O - "http://${host%:*}:7979/has-etcd-login" 2>/dev/null)" = false ]; then
            echo "waiting for ${host%%.*} to restart with the password"
            return 1
        fi
    done
}

enable_auth() {
    status=$(ETCDCTL_USER=root ETCDCTL_PASSWORD=$password etcdctl auth status --write-out=json) || return
    case $status in *'"enabled":true'*) return ;; esac

    etcdctl user add root --interactive=false <$file || etcdctl user passwd root --interactive=false <$file || return
    etcdctl user grant-role root root && etcdctl auth enable
}

# etcd is open until this succeeds, so the Job's own backoff would be too slow.
attempts=0
until read_password && members_have_password && enable_auth; do
    attempts=$((attempts + 1))
    sleep $((attempts < 300 ? 1 : 30))
done
echo "etcd authentication is on"
