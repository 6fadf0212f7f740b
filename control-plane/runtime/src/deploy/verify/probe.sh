#!/bin/sh
# Usage: probe.sh SECONDS FUNCTION [ARGUMENT...]
# Repeats a function until it succeeds, and makes its output the termination message. After SECONDS, fails with its
# last output.
# Runs without privileges in the agnhost image, which is Alpine with curl and dig.

fail() {
    echo "$*"
    exit 1
}

# The probes test network paths, so any certificate will do. Their only secret is a token without permissions.
request() {
    curl --silent --show-error --globoff --insecure --max-time 8 "$@" 2>&1
}

# Arguments: a URL. Any HTTP status counts.
connect() {
    error=$(request --output /dev/null "$1") || fail "cannot reach $1: $error"
}

# Arguments, for each server: its description, its URL and its Pod's name.
fetch() {
    while [ $# -gt 0 ]; do
        body=$(request --noproxy '*' --fail "$2") || fail "cannot reach $1 at $2: $body"
        [ "$body" = "$3" ] || fail "got a response from another server than $1 at $2"
        shift 3
    done
}

# Arguments: a URL that must answer, which shows that the Pod has a network, and one that must not.
blocked() {
    connect "$1"
    request --noproxy '*' --output /dev/null "$2" >/dev/null
    case $? in
        7 | 28) ;; # Refused, or timed out.
        *) fail "reaches $2, although a NetworkPolicy denies that" ;;
    esac
}

# Arguments: a name, and a pattern for its address.
lookup() {
    answer=$(dig +search +short +time=3 +tries=1 "$1" 2>&1)
    echo "$answer" | grep -Eqx "$2" || fail "cannot resolve $1: ${answer:-no address in the response}"
}

# Arguments: a Service, its cluster IP, and a name outside the cluster.
resolve() {
    lookup "$1" "$2"
    lookup "$3" '[0-9.]+'
}

# Arguments: a file on the volume.
store() {
    error=$(echo data | dd of="$1" conv=fsync 2>&1) || fail "cannot write to its volume: $error"
    [ "$(cat "$1")" = data ] || fail "cannot read what it wrote to its volume"
}

# Arguments: the role of the Pod's service account.
identity() {
    [ "${AWS_ROLE_ARN-}" = "$1" ] || fail "was not given the role of its service account"
    grep -q . "${AWS_WEB_IDENTITY_TOKEN_FILE-}" || fail "cannot read its web identity token"
}

respond() {
    request --noproxy '*' --write-out ' %{http_code}' "$@"
}

# Arguments, for each request: its kind and its URL. Prints a line for each, with the status and the start of the body.
report() {
    lines=
    while [ $# -gt 0 ]; do
        case $1 in
            get) response=$(respond "$2") ;;
            get-as-pod)
                token=$(cat "${TOKEN_FILE:-/var/run/secrets/kubernetes.io/serviceaccount/token}")
                response=$(echo "Authorization: Bearer $token" | respond --header @- "$2")
                ;;
            imds-token)
                lifetime='X-aws-ec2-metadata-token-ttl-seconds: 1'
                response=$(respond --request PUT --header "$lifetime" --output /dev/null "$2")
                ;;
        esac || fail "cannot reach $2: ${response% *}"

        body=$(printf %s "${response% *}" | tr '\r\n' '  ' | head -c 800)
        lines="$lines${response##* } $body
"
        shift 2
    done
    printf %s "$lines"
}

deadline=$(($(date +%s) + $1))
shift
until output=$("$@" 2>/dev/null); do
    [ "$(date +%s)" -lt "$deadline" ] || fail "$output"
    sleep 1
done
[ -z "$output" ] || printf %s "$output" >"${REPORT_FILE:-/dev/termination-log}"
