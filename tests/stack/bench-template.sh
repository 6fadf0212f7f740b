#!/bin/bash
# Measures `template` on a file of 20 clusters. The baseline is `config show`, which only parses and prints it.
# Run it with `cargo xtask bench template`, which installs GNU time and passes the control-plane binary.
set -euo pipefail
binary=${1:?pass the path of the control-plane binary}
reference=$(dirname "$0")/../../docs/reference
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

{
  sed '/^clusters:/q' "$reference/clusters.yaml"
  for n in {1..20}; do
    echo "- {name: c$n, service_cidr: 10.100.$n.0/24, controller_count: 5, enable_clusterip_routes: true}"
  done
} >"$work/clusters.yaml"

measure() {
  command time --append --output "$work/$1" --format '%e %M' "$binary" "$@" >/dev/null
}

for n in {1..20}; do
  measure config show "$work/clusters.yaml"
  measure template --file "$work/clusters.yaml" --cluster "c$n" --facts "$reference/facts.json"
done
for name in config template; do
  sort -n "$work/$name" | awk -v name="$name" '
    { seconds[NR] = $1; if ($2 > peak) peak = $2 }
    END { printf "%s: median %.2f s, max %.2f s, peak %.0f MiB\n", name, seconds[NR / 2], seconds[NR], peak / 1024 }'
done
