#!/usr/bin/env bash
# Creates or removes the cgroup that holds a test node's pods, on cgroup v1 or v2: cgroup.sh create|remove /NAME
set -euo pipefail
usage="usage: cgroup.sh create|remove /NAME"
root=/sys/fs/cgroup
name=${2:-}
[[ $name =~ ^/[[:alnum:]][[:alnum:]._-]*$ ]] || { echo "$usage" >&2; exit 2; }

is_v2() { [ -e "$root/cgroup.controllers" ]; }

# Makes every controller available to the children of the root cgroup. The kubelet rejects a cgroup that lacks one.
delegate_controllers() {
  local controller pid
  # Only a container's root cgroup has this file. Unlike the host's, it cannot delegate while it holds processes.
  if [ -e "$root/cgroup.type" ]; then
    mkdir -p "$root/init"
    for pid in $(<"$root/cgroup.procs"); do
      # The process may have exited.
      echo "$pid" 2>/dev/null >"$root/init/cgroup.procs" || true
    done
    [ -z "$(<"$root/cgroup.procs")" ] || return 1
  fi
  for controller in $(<"$root/cgroup.controllers"); do
    echo "+$controller" >"$root/cgroup.subtree_control" || return 1
  done
}

create() {
  local hierarchy
  if is_v2; then
    # A process may fork while the others are moved.
    delegate_controllers || delegate_controllers || delegate_controllers ||
      { echo "cannot enable the controllers in $root/cgroup.subtree_control" >&2; exit 1; }
    mkdir -p "$root$name"
    return
  fi
  for hierarchy in "$root"/*/; do mkdir -p "$hierarchy$name"; done
  # A new cpuset has no CPUs and no memory nodes.
  if [ -d "$root/cpuset" ]; then
    cat "$root/cpuset/cpuset.cpus" >"$root/cpuset$name/cpuset.cpus"
    cat "$root/cpuset/cpuset.mems" >"$root/cpuset$name/cpuset.mems"
  fi
}

# A cgroup can be removed only after its last process has been reaped, so this retries.
remove() {
  local folders
  for _ in $(seq 40); do
    if is_v2; then folders=("$root$name"); else folders=("$root"/*"$name"); fi
    [ -d "${folders[0]}" ] || return 0
    find "${folders[@]}" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.1
  done
}

case $1 in
  create | remove) "$1" ;;
  *) echo "$usage" >&2; exit 2 ;;
esac
