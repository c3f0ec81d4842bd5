name: test
on:
  push:
    branches: [main]
  pull_request:
  # For the workflow `release`.
  workflow_call:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  # The static checks, `npm test` and `npm run test:gate`. Namespaces and mounts need root.
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          # The upgrade test builds the previous main.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      # Some tests run the programs as another user, who must be able to reach the checkout.
      - run: chmod o+x "$HOME"
      - run: sudo env "PATH=$PATH" .ci/run
  system:
    uses: ./.github/workflows/system.yml
  # `npm test` as a new contributor runs it: without root, and with the oldest supported Node.
  unprivileged:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-latest, node: 26.0.0 }
          - { os: macos-latest, node-file: .node-version }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: ${{ matrix.node }}
          node-version-file: ${{ matrix.node-file }}
          cache: npm
      - run: npm test
  go:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      GO_RELEASE: v1.1.6
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/setup
      - name: Download the official binaries of the Go release
        working-directory: ${{ runner.temp }}
        run: |
          mkdir go-release
          for program in ipfs-cluster-service ipfs-cluster-ctl ipfs-cluster-follow; do
            archive="${program}_${GO_RELEASE}_linux-amd64.tar.gz"
            curl --fail --silent --show-error --location --retry 5 --remote-name-all \
              "https://dist.ipfs.tech/$program/$GO_RELEASE/$archive"{,.sha512}
            echo "$(cut -d ' ' -f 1 "$archive.sha512")  $archive" | sha512sum --check
            tar -xzf "$archive" -C go-release --strip-components=1 "$program/$program"
          done
          echo "IPFS_CLUSTER_GO_BINS=$PWD/go-release" >> "$GITHUB_ENV"
      - run: chmod o+x "$HOME"
      - run: npm ci --ignore-scripts
      - run: sudo --preserve-env=IPFS_CLUSTER_GO_BINS env "PATH=$PATH" npm run install-tools -- go
      - run: sudo --preserve-env=IPFS_CLUSTER_GO_BINS env "PATH=$PATH" npm run test:go -- --shard=${{ matrix.shard }}/${{ strategy.job-total }}
  coverage:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version-file: .node-version
          cache: npm
      - run: npm ci --ignore-scripts
      - run: npm run test:unit -- --coverage | tee coverage.log
        shell: bash # with pipefail
      - run: grep '^|' coverage.log >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: coverage
          path: coverage
  workflows:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/setup
      - run: micromamba create --yes --quiet --prefix ./.tools/actionlint --channel conda-forge actionlint=1.7.12
      - run: .tools/actionlint/bin/actionlint
      - run: shellcheck .ci/run .githooks/*
  docs:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version-file: .node-version
          cache: npm
      - run: npm ci --ignore-scripts
      - run: npm run docs-api
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: api-pages
          path: dist/api
