#!/bin/sh
# boot.sh IMAGE DISK NAME: PID 1 of a lab machine. Mounts its file systems, and becomes systemd.
# As systemd's container interface asks, /sys and the kernel's global settings are read-only, and /dev has no hardware.
set -eu
image=$1 disk=$2 root=$2/root
read -r pid _ < /proc/self/stat
cgroups=$(grep -E '^\S+ /sys/fs/cgroup\S* cgroup2? ' /proc/self/mounts)
hostname "$3"

mount -t overlay overlay -o "lowerdir=$image,upperdir=$disk/upper,workdir=$disk/work" "$root"
cd "$root"
# Docker's own overlays cannot be stacked on this one.
mkdir -p var/lib/docker
mount --bind "$disk/docker" var/lib/docker

mount -t proc proc proc
mount --bind proc/sys/net proc/sys/net
mount --rbind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
[ ! -e proc/sysrq-trigger ] || mount --bind -o ro /dev/null proc/sysrq-trigger
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
echo "$cgroups" | while read -r _ path type options _; do
  mkdir -p ".$path"
  mount -t "$type" -o "$(echo "$options" | sed 's/,release_agent=[^,]*//')" "$type" ".$path"
done

mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty; do cp -a "/dev/$name" dev/; done
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx

pivot_root . mnt
# Only now, so that no command enters the machine while it still sees the root of the host.
echo "$pid" > "/mnt$disk/pid"
umount --lazy /mnt
exec setpriv --bounding-set=-sys_time,-sys_module,-sys_rawio,-syslog env -i container=tutti-lab /lib/systemd/systemd
