#!/bin/sh
# Clears what the last boot left in the machine's network namespace, as a power cycle would. Run it in that namespace.
set -eu
# The table `vpc` holds the security groups.
nft list tables | grep -vx 'table ip vpc' | sed 's/^/delete /' | nft --file -
ip rule flush
# systemd-networkd would delete a rule of any other protocol.
ip rule add priority 32766 table main protocol kernel
for link in $(ip -brief link show type veth | cut -d @ -f 1); do
    case $link in
    eth*) ip link set "$link" down && ip address flush dev "$link" ;;
    # Deleting one end of a pair also deletes the other.
    *) ip link delete "$link" 2>/dev/null || true ;;
    esac
done
