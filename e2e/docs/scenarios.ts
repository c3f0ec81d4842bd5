/** The guide that `e2e/interop/guide.go.test.ts` runs, because it needs the Go release. */
export const MIGRATION_GUIDE = 'get-started/migrate-from-go'

/** The guide that most other guides build on. */
export const DEPLOYMENT_GUIDE = 'get-started/three-machines'

/**
 * Sequences of guides for `guide.system.test.ts`. Each sequence starts on new machines. `examples.test.ts` fails if a
 * page with steps is missing here.
 */
export const SCENARIOS: Readonly<Record<string, readonly string[]>> = {
  'first steps': ['get-started/one-machine', 'get-started/install'],
  content: [
    DEPLOYMENT_GUIDE,
    ...howTo('pin-content', 'check-replicas', 'troubleshoot-pins', 'release-retained-pins', 'cron', 'storage-limits'),
    ...howTo('add-a-peer', 'erasure-coding', 'repair-shards', 'verify-content', 'enable-repair', 'gateway', 'tracing')
  ],
  'command line': [
    DEPLOYMENT_GUIDE,
    ...howTo(
      'cli-output',
      'take-down-content',
      'webhooks',
      'home-directories',
      'encrypt-content',
      'team',
      'deploy-site'
    )
  ],
  peers: [
    DEPLOYMENT_GUIDE,
    ...howTo('upgrade', 'maintenance', 'add-a-peer', 'rebalance', 'remove-a-peer', 'replace-a-peer', 'troubleshoot')
  ],
  backups: [DEPLOYMENT_GUIDE, ...howTo('leave-a-pinning-service', 'mirror-a-node', 'backup')],
  security: [
    DEPLOYMENT_GUIDE,
    ...howTo('revoke-a-peer', 'rotate-the-secret', 'pinning-service', 'tls', 'reverse-proxy', 'private-network')
  ],
  followers: [DEPLOYMENT_GUIDE, ...howTo('collaborative-cluster', 'follow-a-cluster', 'pinning-ring')],
  topology: [DEPLOYMENT_GUIDE, ...howTo('placement-policies', 'multi-region', 'cluster-of-clusters', 'plugins', 'nat')],
  Raft: howTo('raft', 'troubleshoot-raft', 'replace-a-peer', 'quorum-loss')
}

function howTo(...names: readonly string[]): string[] {
  return names.map((name) => `how-to/${name}`)
}
