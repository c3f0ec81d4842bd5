name: gateway-conformance
# Runs the official test suite of the IPFS gateway specifications against the embedded node.
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
jobs:
  conformance:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
          cache: npm
      - run: npm ci --ignore-scripts
      - run: npm run build
      - uses: ipfs/gateway-conformance/.github/actions/extract-fixtures@v0.13.2
        with:
          output: conformance-fixtures
      - name: Start the gateway
        run: |
          node --conditions=@ipfs-cluster/source e2e/harness/programs/conformance-gateway.ts conformance-fixtures 8080 > gateway.log 2>&1 &
          timeout 60 sh -c 'until grep -qx ready gateway.log; do sleep 1; done'
      - uses: ipfs/gateway-conformance/.github/actions/test@v0.13.2
        with:
          gateway-url: http://127.0.0.1:8080
          subdomain-url: http://example.com
          json: conformance.json
          xml: conformance.xml
          markdown: conformance.md
      - name: Report
        if: ${{ !cancelled() }}
        run: |
          cat gateway.log
          cat conformance.md >> "$GITHUB_STEP_SUMMARY"
