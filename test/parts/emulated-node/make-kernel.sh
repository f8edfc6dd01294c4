#!/usr/bin/env bash
# Writes Debian's kernel, its modules and an initial file system to a new folder: make-kernel.sh FOLDER
set -euo pipefail
folder=$1
rm -rf "$folder.new"
mkdir -p "$folder.new"
cd "$folder.new"

# The smaller cloud kernel lacks 9p, through which the machine reads the host's files.
apt-get download "$(apt-cache depends linux-image-amd64 | awk '/Depends:/ { print $2; exit }')" busybox-static
dpkg-deb -x linux-image-*.deb package
mkdir -p lib initrd
dpkg-deb -x busybox-static_*.deb initrd
mv package/boot/vmlinuz-* vmlinuz
mv "$(find package -path '*lib/modules')" lib/
version=$(ls lib/modules)
depmod -b . "$version"

# The numbers keep the order in which the modules depend on each other.
mkdir initrd/modules
modprobe -d . -S "$version" --show-depends -a virtio_pci 9pnet_virtio 9p overlay |
  awk '$1 == "insmod" && !seen[$2]++ { printf "%s initrd/modules/%02d.ko\n", $2, NR }' | xargs -n2 cp
cp "$(find initrd -path "*/bin/busybox")" busybox
cp busybox initrd/
(cd initrd && find busybox modules | ./busybox cpio -o -H newc) > initrd.cpio

rm -r ./*.deb package initrd
mv "$folder.new" "$folder"
