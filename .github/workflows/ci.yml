name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

# A new push to a pull request cancels the run for the previous one.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 25
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3]
    # The tests unpack HAProxy from Debian packages, and need privileges for network namespaces.
    container:
      image: node:24-bookworm
      # The agents and checks keep their files in /dev/shm, which Docker limits to 64 MB by default.
      options: --privileged --init --shm-size=2g
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Each shard needs other parts. A new key each week brings their new versions.
      - id: week
        run: echo "number=$(date +%G-%V)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/haptic
            ~/.npm
          key: ci-${{ matrix.shard }}-${{ steps.week.outputs.number }}-${{ hashFiles('package-lock.json', 'test/parts/**') }}
      - run: .ci/run --shard ${{ matrix.shard }}/${{ strategy.job-total }}
        env:
          HAPTIC_TIME_FACTOR: 2
          DIAGRAMS_BASE: ${{ github.event.pull_request.base.sha }}

  # One name for a required check, whatever the number of shards.
  passed:
    if: always()
    needs: [ci, readme]
    runs-on: ubuntu-24.04
    steps:
      - run: test "${{ needs.ci.result }} ${{ needs.readme.result }}" = "success success"

  # A new user's machine: Ubuntu without HAProxy, no root, and the oldest Node.js that the README allows.
  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 20
      - run: npm ci
      - name: Request the demo Ingress
        shell: bash
        run: |
          set -m
          npm run dev </dev/null &
          dev=$!
          until curl -s -H 'Host: demo.localhost' http://127.77.0.11:8080/ | grep '"pod":"web-'; do
            kill -0 "$dev"
            sleep 1
          done
          kill -INT -- "-$dev"
          wait
      - run: npm test
