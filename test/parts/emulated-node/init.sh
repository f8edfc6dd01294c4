#!/usr/bin/env bash
# The first process of the emulated machine: init.sh KERNEL_FOLDER CLUSTER_FOLDER NODE
# It runs each line from the second serial port as a command, and ends the command's output with "exit CODE".
set -euo pipefail
kernel=$1 cluster=$2 node=$3

mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
ln -s /proc/self/fd /dev/fd
mkdir -p /dev/pts /dev/shm /lib/modules
mount -t devpts devpts /dev/pts
mount -t tmpfs tmpfs /dev/shm
mount --bind "$kernel/lib/modules" /lib/modules
modprobe -a virtio_net virtio_blk crc32c_generic ext4 br_netfilter
mount /dev/vda "$cluster/$node"

# The cluster's scripts expect the control plane's box, with its bridge. This process plays that box, at an
# unused address of the cluster's network.
echo $$ > "$cluster/control-plane/box.pid"
ip link add lan type bridge
ip link set eth0 master lan up
ip address add 10.250.0.254/24 dev lan
ip link set lan up

# The workflows run in a container. Its root cgroup holds processes, and is not the root of the hierarchy.
cgroups=/sys/fs/cgroup
mount -t cgroup2 -o nsdelegate cgroup2 $cgroups
sed -E 's/\w+/+&/g' $cgroups/cgroup.controllers > $cgroups/cgroup.subtree_control
mkdir $cgroups/container
echo $$ > $cgroups/container/cgroup.procs

stty -F /dev/ttyS1 raw -echo
exec unshare --cgroup bash -c '
  umount "$0" && mount -t cgroup2 cgroup2 "$0" || exit
  echo "exit 0"
  while read -r command; do
    bash -c "$command" < /dev/null 2>&1
    printf "\nexit %d\n" $?
  done' $cgroups <> /dev/ttyS1 >&0
