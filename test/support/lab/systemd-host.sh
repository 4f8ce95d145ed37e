# Turns a network namespace into a host with systemd as PID 1. The root file system is an overlay on this
# machine's, so changes disappear with the host. The first argument is copied to /root, the rest to /srv. The
# checkout is mounted at /srv/checkout, because services cannot see /tmp or /home.
set -e
mount --make-rprivate /
mount -t tmpfs tmpfs /mnt
mkdir /mnt/upper /mnt/work /mnt/root
mount -t overlay overlay -o lowerdir=/,upperdir=/mnt/upper,workdir=/mnt/work /mnt/root
mount -t tmpfs -o mode=700 tmpfs /mnt/root/root
if [ $# -gt 0 ]; then cp "$1" /mnt/root/root && shift; fi
if [ $# -gt 0 ]; then cp "$@" /mnt/root/srv; fi
mkdir /mnt/root/srv/checkout
mount --bind "${0%/test/support/lab/*}" /mnt/root/srv/checkout
cd /mnt/root
for folder in run tmp dev; do mount -t tmpfs -o mode=755 tmpfs $folder; done
chmod 1777 tmp
mkdir dev/shm dev/pts dev/mqueue dev/hugepages dev/net
for node in null zero full random urandom; do cp -a /dev/$node dev/$node; done
mknod dev/net/tun c 10 200
touch dev/console
mount -t devpts devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
# Only the network sysctls are writable: they belong to the namespace, and the rest to this machine.
mount --bind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
mount --bind proc/sys/net proc/sys/net
mount -o remount,bind,rw proc/sys/net

# Do not start the services that are enabled on this machine.
rm -rf usr/lib/systemd/system/*.wants etc/systemd/system/*.wants usr/sbin/policy-rc.d
printf '#!/bin/sh\nexec "$@"\n' > usr/local/bin/sudo
chmod 755 usr/local/bin/sudo
# Hide the containers of this machine.
for folder in etc/docker var/lib/docker var/lib/containerd; do
  if [ -d $folder ]; then mount -t tmpfs tmpfs $folder; fi
done

mkdir old
pivot_root . old
umount -l old
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
exec chroot . env -i container=carillon PATH=$PATH \
  setpriv --bounding-set=-sys_time,-sys_module,-sys_boot,-syslog,-sys_rawio \
  /usr/lib/systemd/systemd --unit=multi-user.target --log-target=null --show-status=no
