name: system
# All of `npm run test:system`, in shards of about ten minutes. The workflow `test` calls it.
on:
  workflow_call:
permissions:
  contents: read
jobs:
  shard:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7]
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          # The upgrade test builds the previous main.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      # Some tests run the programs as another user, who must be able to reach the checkout.
      - run: chmod o+x "$HOME"
      - run: npm ci --ignore-scripts
      - run: sudo env "PATH=$PATH" npm run install-tools -- system
      - run: sudo env "PATH=$PATH" npm run test:system -- --shard=${{ matrix.shard }}/${{ strategy.job-total }}
