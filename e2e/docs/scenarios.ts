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
    ...howTo('pin-content', 'deploy-site', 'snapshots', 'erasure-coding', 'gateway', 'users')
  ],
  placement: [DEPLOYMENT_GUIDE, ...howTo('collaborative-cluster', 'import-pins', 'placement-policies', 'embedding')],

  // A guide that leaves a machine broken comes last.
  operations: [DEPLOYMENT_GUIDE, ...howTo('peers', 'capacity', 'monitoring', 'troubleshoot')],
  backups: [DEPLOYMENT_GUIDE, ...howTo('backup')],
  security: [DEPLOYMENT_GUIDE, ...howTo('secure', 'networks')],
  Raft: howTo('raft')
}

function howTo(...names: readonly string[]): string[] {
  return names.map((name) => `how-to/${name}`)
}
