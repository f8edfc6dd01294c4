name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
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
      - run: .ci/run
        env:
          DIAGRAMS_BASE: ${{ github.event.pull_request.base.sha }}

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
