name: release
# Creates a draft release when `lerna version` pushes a tag. See docs/dev/releasing.md and scripts/release.ts.
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  system:
    uses: ./.github/workflows/system.yml
  make:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
      - run: npm ci --ignore-scripts
      - run: npm run release -- --dry-run
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/release
          compression-level: 0
  try:
    needs: make
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, ubuntu-24.04-arm, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: dist/tried
      - run: npm ci --ignore-scripts
      - run: npm run test:long -- release
        env:
          IPFS_CLUSTER_RELEASE: dist/tried
  publish:
    needs: [try, system]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    environment: release
    permissions:
      contents: write # create the draft release
      packages: write # push the image
      id-token: write # trusted publishing on npm, and signing of attestations
      attestations: write # provenance of the archives
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: dist/release
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: npm ci --ignore-scripts
      - run: npm run release
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/attest-build-provenance@v3
        with:
          subject-path: |
            dist/release/*.tar.gz
            dist/release/*.cdx.json
            dist/release/SHA256SUMS
