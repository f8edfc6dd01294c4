#!/usr/bin/env bash
# services.sh NAME:TAG OUT.tar DEBIAN_ROOT VALKEY_PREFIX: one image that stands in for the published ones of Valkey and Varnish.
set -euo pipefail
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
cp -a "$3/." "$root"
cp -a "$4/bin" "$4/lib" "$root/usr/local/"
chmod 755 "$root"
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
chmod +x "$root/usr/sbin/policy-rc.d"
chroot "$root" sh -c 'apt-get update -q && apt-get install -qy --no-install-recommends -o DPkg::Options::=--force-unsafe-io varnish && apt-get clean' >&2
rm -rf "$root"/var/lib/apt/lists/* "$root"/usr/share/{doc,man,locale}/*
"$(dirname "$0")/../node/make-image.sh" "$1" "$2.new" "$root" /bin/sh
mv "$2.new" "$2"
