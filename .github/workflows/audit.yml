name: audit
# Checks all lockfiles for known vulnerabilities. `.npmrc` disables the audit during installs.
on:
  schedule:
    - cron: '43 4 * * *'
  pull_request:
    paths: ['**/package-lock.json', .github/workflows/audit.yml]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
      - name: Audit each lockfile
        run: |
          status=0
          for lockfile in $(git ls-files package-lock.json '*/package-lock.json'); do
            echo "== $lockfile"
            npm audit --prefix "$(dirname "$lockfile")" --package-lock-only --audit-level=moderate || status=1
          done
          exit "$status"
