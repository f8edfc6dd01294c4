# Builds a tagged release and attaches its files to the workflow run. See docs/development/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  full:
    uses: ./.github/workflows/nightly.yml

  build:
    needs: [ci, full]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - uses: azure/setup-helm@v4
      - name: Install buildah and the emulator for arm64
        run: sudo apt-get update && sudo apt-get install -y buildah qemu-user-static
      - run: npm ci
      - name: Check that the tagged commit has the tag's version
        run: |
          npm run -s release -- "${GITHUB_REF_NAME#v}" --version-only
          git diff --exit-code
      - name: Check that the default images of Varnish and Valkey can be pulled
        run: |
          for value in .cache.varnish.image .rateLimit.shared.managedStore.image; do
            docker pull "$(yq "$value" charts/haptic/values.yaml)"
          done
      - run: npm run -s release -- "${GITHUB_REF_NAME#v}" --platform linux/amd64,linux/arm64
      - uses: actions/upload-artifact@v4
        with:
          name: haptic-${{ github.ref_name }}
          path: release/
          if-no-files-found: error
