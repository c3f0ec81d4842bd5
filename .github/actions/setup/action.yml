name: Set up
description: Installs Node, and micromamba, with which `npm run install-tools` installs Kubo and Helm.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version: 24
        cache: npm
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
