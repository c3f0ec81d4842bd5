version: 2
updates:
  - package-ecosystem: npm
    directories: [/, '/scripts/tools/*']
    schedule:
      interval: weekly
    # A compromised release is usually withdrawn within days.
    cooldown:
      default-days: 7
    versioning-strategy: increase
    commit-message:
      prefix: build
      include: scope
    # Other files name these versions too. `npm run runtimes -- --update` changes all of them.
    ignore:
      - dependency-name: node-linux-*
      - dependency-name: bun
    groups:
      # These share interfaces, and only work together in matching versions.
      libp2p:
        patterns: ['libp2p', '@libp2p/*', '@multiformats/*', 'multiformats', '@ipld/*', 'interface-*']
      tools:
        dependency-type: development
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule:
      interval: monthly
    commit-message:
      prefix: ci
    groups:
      actions:
        patterns: ['*']
