#!/usr/bin/env bash
# Runs a machine in software emulation, in the control plane's box: qemu.sh KERNEL_FOLDER CLUSTER_FOLDER NODE
# Its disk is a copy of the node's folder, and its only link is the node's port on the bridge.
# It sees the host's files, but keeps its changes in memory. Standard input and output are connected to init.sh.
set -euo pipefail
kernel=$1 cluster=$2 node=$3
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
mkdir -p "$cluster/emulator"
cd "$cluster/emulator"

mkfs.ext4 -q -O ^has_journal -d "$cluster/$node" disk 4G >&2
ip tuntap add "$node" mode tap
ip link set "$node" master lan up

cat > init <<Y
#!/busybox sh
set -e
for module in /modules/*; do /busybox insmod \$module; done
/busybox mkdir /host /changes /new
/busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
/busybox mount -t tmpfs tmpfs /changes
/busybox mkdir /changes/upper /changes/work
/busybox mount -t overlay -o lowerdir=/host,upperdir=/changes/upper,workdir=/changes/work overlay /new
export PATH="$PATH" HAPTIC_TIME_FACTOR="${HAPTIC_TIME_FACTOR:-1}"
exec /busybox switch_root /new /bin/bash "$here/init.sh" "$kernel" "$cluster" "$node"
Y
chmod +x init
{ cat "$kernel/initrd.cpio"; echo init | "$kernel/busybox" cpio -o -H newc; } > initrd

exec qemu-system-x86_64 -accel tcg -cpu Nehalem -smp 2 -m 4G -nodefaults -display none -no-reboot \
  -kernel "$kernel/vmlinuz" -initrd initrd -append "console=ttyS0 quiet panic=-1 mitigations=off" \
  -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap \
  -drive file=disk,format=raw,if=virtio,cache=unsafe \
  -netdev "tap,id=lan,ifname=$node,script=no,downscript=no" -device virtio-net-pci,netdev=lan,romfile= \
  -serial file:console.log -serial stdio
