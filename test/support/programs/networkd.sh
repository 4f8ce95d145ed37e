#!/bin/sh
# Runs systemd-networkd in this network namespace until an interface that it manages appears, at which point
# it removes foreign routing rules. Needs its own mount namespace.
set -e
mount -t tmpfs tmpfs /run/systemd
mount -t tmpfs tmpfs /etc/systemd/network
mkdir -p /run/systemd/netif/links /run/systemd/netif/leases /run/systemd/netif/lldp
chown -R systemd-network:systemd-network /run/systemd/netif
# With a read-only /sys, networkd does not wait for udev.
mount --bind /sys /sys
mount -o remount,bind,ro /sys
printf '[Match]\nName=own*\n[Network]\nAddress=10.99.0.1/24\n' >/etc/systemd/network/own.network
timeout 2 /lib/systemd/systemd-networkd &
sleep 0.5
ip link add own0 type veth peer name own1
wait || true
ip link del own0
