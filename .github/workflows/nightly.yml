name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  full:
    runs-on: ${{ vars.FULL_TIER_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        # CI has run on this commit, or runs beside this workflow.
        command: ["test:full -- --tier release --after-ci", "test:install --"]
        shard: [1, 2, 3, 4]
    container:
      image: node:24-bookworm
      # The agents and checks keep their files in /dev/shm, which Docker limits to 64 MB by default.
      options: --privileged --init --shm-size=2g
      volumes:
        # containerd cannot keep its overlay mounts on the container's own overlay file system.
        - /tmp
        - /lib/modules:/lib/modules:ro
    steps:
      # The upgrade tests build earlier commits.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      # The tests take Kubernetes, etcd and Helm from conda-forge. Go builds only small workloads and the conformance suite.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false
      - name: Install system packages
        run: |
          apt-get update
          apt-get install -y --no-install-recommends chromium maven lua-check iproute2 wrk nghttp2-client containerd runc \
            containernetworking-plugins nftables iptables conntrack socat buildah podman skopeo debootstrap patchelf python3-venv python3-pip kmod \
            qemu-system-x86 qemu-user-static e2fsprogs
      - name: Let the real node filter the traffic on its pods' bridge
        run: test -e /proc/sys/net/bridge || modprobe br_netfilter
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm ci
      - run: npm run ${{ matrix.command }} --strict --shard ${{ matrix.shard }}/4
        env:
          HAPTIC_TIME_FACTOR: 2
      - name: Show the seeds to add to the repository
        if: failure()
        run: git diff test/failed-seeds.json
