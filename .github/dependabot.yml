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
    groups:
      # These share interfaces, and only work together in matching versions.
      libp2p:
        patterns: ['libp2p', '@libp2p/*', '@multiformats/*', 'multiformats', '@ipld/*', 'interface-*']
      node:
        patterns: ['node-linux-*', '@types/node']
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
