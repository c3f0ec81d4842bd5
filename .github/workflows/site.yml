name: site
# Builds the documentation site. To publish it, enable GitHub Pages with the source "GitHub Actions", and set the
# repository variable PUBLISH_SITE to true.
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
          cache: npm
      - run: npm ci --ignore-scripts
      - run: >-
          npm run site -- --base "/${GITHUB_REPOSITORY#*/}/"
          --source-url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA"
      - uses: actions/upload-pages-artifact@v4
        with:
          path: dist/site
  publish:
    if: github.event_name == 'push' && vars.PUBLISH_SITE == 'true'
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: github-pages
    permissions:
      id-token: write
      pages: write
    steps:
      - uses: actions/deploy-pages@v4
