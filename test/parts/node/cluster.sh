#!/usr/bin/env bash
# A real Kubernetes cluster on one host. Each of its machines is a box: a network, mount, pid and UTS namespace.
# No packet can leave the boxes, so clients run in the control plane's. A single node shares that box.
#
#   cluster.sh start DIR [IMAGE.tar ...]   start everything, import the images, and wait until the nodes are Ready
#   cluster.sh exec DIR COMMAND...         run a command in the control plane's box, with KUBECONFIG set
#   cluster.sh stop DIR                    end all processes and remove the cgroups
#
# With several nodes, which are named node1, node2 and so on:
#
#   cluster.sh exec-on DIR NODE COMMAND... run a command in a node's box
#   cluster.sh partition DIR NODE          drop all packets to and from the node
#   cluster.sh reconnect DIR NODE          end the partition
#   cluster.sh power-off DIR NODE          end its processes, without a last packet to their peers
#   cluster.sh power-on DIR NODE           boot it from the files that it had
#
# `start` takes these settings from the environment, and stores them for the other commands:
#
#   NODES         the number of nodes (default 1)
#   DUAL_STACK    if set, nodes, pods and Services also get IPv6 addresses
#   KUBE_BIN      the folder with kube-apiserver, kubelet and the other programs (default: PATH)
#   CLUSTER_DNS   the address of the pods' name server (default: none)
#   PROXY_MODE    nftables (default) or iptables
#
# kind needs a container engine and node images from a registry, and the tests contact none.
# - Each node is a network, mount, pid and UTS namespace with its own containerd, kubelet and kube-proxy. A bridge joins
#   them, and static routes lead to their pods.
# - The control plane has namespaces of its own, like a managed one, so any node may fail. The tests' clients run there,
#   and reach Services through the first connected node.
# - A single node shares the control plane's namespaces. Its tests then use `ctr` and the node's loopback directly, and
#   reach Services without address translation of the client.
# - A failed node is silent, which is the slowest failure to detect. Neighbour entries are permanent, and a power loss
#   removes the link before it ends the processes.
# - Kubernetes keeps its default timers for node failures, so that the measured times apply to real clusters. Tests
#   delete a dead node's pods instead of waiting five minutes for their eviction.
#
# The nodes share a kernel, a clock and the CPUs. A power loss empties memory volumes, but loses no write to a disk.
# Each fault takes about a minute, so these tests run only in the full tier.
set -euo pipefail
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
[ $# -ge 2 ] || usage
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
command=$1
dir=$(realpath -m "$2")
shift 2

: "${NODES:=1}" "${DUAL_STACK:=}" "${KUBE_BIN:=}" "${CLUSTER_DNS:=}" "${PROXY_MODE:=nftables}"
[ ! -e "$dir/settings" ] || source "$dir/settings"
wait_seconds=$(awk "BEGIN { print int(180 * ${HAPTIC_TIME_FACTOR:-1}) }")
source "$here/network.sh"
source "$here/node.sh"

# Machine 0 is the control plane, and machine N is nodeN. A single node runs on machine 0.
node_machines() { if [ "$NODES" = 1 ]; then echo 0; else seq "$NODES"; fi; }
all_machines() { { echo 0; node_machines; } | uniq; }
name_of() {
  if [ "$NODES" = 1 ]; then echo node1; elif [ "$1" = 0 ]; then echo control-plane; else echo "node$1"; fi
}
folder_of() { echo "$dir/$(name_of "$1")"; }
cgroup_of() { echo "/box-$(basename "$dir")-$(name_of "$1")"; }
box_pid() { cat "$(folder_of "$1")/box.pid"; }

on() { # MACHINE COMMAND...
  nsenter -t "$(box_pid "$1")" -n -m -p -u -- env -C "$PWD" KUBECONFIG="$dir/cp/kubeconfig" \
    CONTAINERD_ADDRESS=/run/containerd/containerd.sock PATH="${KUBE_BIN:+$KUBE_BIN:}$PATH" "${@:2}"
}

wait_until() { # LOG COMMAND...: shows the end of the log if the command keeps failing
  local deadline=$((SECONDS + wait_seconds))
  until "${@:2}" > /dev/null 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      tail -n 15 "$1" >&2
      echo "timed out: ${*:2}" >&2
      exit 1
    fi
    sleep 0.1
  done
}

start_box() { # MACHINE
  local folder
  folder=$(folder_of "$1")
  [ ! -e "$folder/unshare.pid" ] || { echo "$(name_of "$1") is already running" >&2; exit 1; }
  mkdir -p "$folder/log"
  setsid unshare --net --mount --pid --uts --fork --kill-child --mount-proc --propagation private \
    bash "$here/box-init.sh" "$folder" > "$folder/log/box.log" 2>&1 < /dev/null &
  echo $! > "$folder/unshare.pid"
  wait_until "$folder/log/box.log" test -e "$folder/up"
  pgrep -P $! > "$folder/box.pid"
}

stop_box() { # MACHINE
  local folder
  folder=$(folder_of "$1")
  [ -e "$folder/unshare.pid" ] || return 0
  # With --kill-child, this kills the box's first process too.
  kill -9 "$(cat "$folder/unshare.pid")" 2> /dev/null || true
  for _ in $(seq 200); do
    kill -0 "$(box_pid "$1")" 2> /dev/null || break
    sleep 0.05
  done
  rm -f "$folder"/{unshare.pid,box.pid,up}
  "$here/cgroup.sh" remove "$(cgroup_of "$1")"
}

start_control_plane() {
  local script=$here/../kube/start.sh machine
  local flags=(
    --endpoint-reconciler-type=lease --kubelet-preferred-address-types=InternalIP
    --kubelet-client-certificate=pki/admin.crt --kubelet-client-key=pki/admin.key
  )
  on 0 env KUBE_SERVICE_CIDR="$(each_family service_range)" KUBE_PARTS="controller-manager scheduler" \
    KUBE_CONTROLLERS='*' KUBE_TRUST_BUNDLES=1 KUBE_APISERVER_ARGS="${flags[*]} ${KUBE_APISERVER_ARGS:-}" \
    bash "$script" start "$dir/cp" "$(address 4 0)"
  bash "$script" kubeconfig "$dir/cp" system:kube-proxy system:node-proxier > "$dir/cp/kube-proxy.kubeconfig"
  for machine in $(node_machines); do
    bash "$script" kubeconfig "$dir/cp" "system:node:$(name_of "$machine")" system:nodes \
      > "$dir/cp/$(name_of "$machine").kubeconfig"
  done
}

boot_node() { # MACHINE [IMAGE.tar ...]
  if [ "$1" != 0 ]; then
    start_box "$1"
    join_bridge "$1"
  fi
  enable_forwarding "$1"
  start_node "$@"
}

start() { # [IMAGE.tar ...]
  local machine job boots=()
  mkdir -p "$dir"
  declare -p NODES DUAL_STACK KUBE_BIN CLUSTER_DNS PROXY_MODE > "$dir/settings"
  start_box 0
  create_bridge
  start_control_plane
  for machine in $(node_machines); do
    boot_node "$machine" "$@" &
    boots+=($!)
  done
  for job in "${boots[@]}"; do wait "$job"; done
  route_services
}

run_node_command() { # NODE [ARGUMENT...]
  local node=${1:-}
  local machine=${node#node}
  if [ "$NODES" = 1 ] || [[ ! $node =~ ^node[1-9][0-9]*$ ]] || [ "$machine" -gt "$NODES" ]; then
    echo "$command needs the name of one of several nodes, but got \"$node\" in a cluster of $NODES" >&2
    exit 2
  fi
  case $command in
    exec-on) on "$machine" "${@:2}"; return ;;
    partition) on 0 ip link set "$node" down ;;
    reconnect) on 0 ip link set "$node" up ;;
    # The link goes first. Otherwise the kernel would close the sockets, and their peers would notice at once.
    power-off) on 0 ip link delete "$node"; stop_box "$machine" ;;
    power-on) boot_node "$machine" ;;
  esac
  route_services
}

case $command in
  start) start "$@" ;;
  exec) on 0 "$@" ;;
  stop) for machine in $(all_machines); do stop_box "$machine"; done ;;
  exec-on | partition | reconnect | power-off | power-on) run_node_command "$@" ;;
  *) usage ;;
esac
