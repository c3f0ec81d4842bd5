name: Set up
description: Installs Node and micromamba. `npm run install-tools` uses micromamba to install Kubo and Helm.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version-file: .node-version
        cache: npm
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
