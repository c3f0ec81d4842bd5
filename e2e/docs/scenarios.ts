import { readSteps } from '../harness/guide.ts'
import type { Example } from './examples.ts'

/** The guide that `e2e/interop/guide.go.test.ts` runs, because it needs the Go release. */
export const MIGRATION_GUIDE = 'get-started/migrate-from-go'

/** The guide that most other guides build on. */
export const DEPLOYMENT_GUIDE = 'get-started/three-machines'

/** The sections of the deployment guide that create the cluster. */
export const SETUP = ['Create the first peer', 'Invite the other peers', 'Add users and a default policy']

/**
 * Sequences of guides. Each starts on new machines, in the file `guides-NAME.system.test.ts`. `examples.test.ts` fails if a
 * page with steps is missing here.
 */
export const SCENARIOS = {
  'first-steps': ['get-started/one-machine', 'get-started/install'],
  content: [
    DEPLOYMENT_GUIDE,
    ...howTo('pin-content', 'deploy-site', 'snapshots', 'erasure-coding', 'gateway', 'users')
  ],
  placement: [DEPLOYMENT_GUIDE, ...howTo('collaborative-cluster', 'import-pins', 'placement-policies', 'embedding')],

  // A guide that leaves a machine broken comes last.
  operations: [DEPLOYMENT_GUIDE, ...howTo('archive', 'peers', 'capacity', 'monitoring', 'troubleshoot')],
  backups: [DEPLOYMENT_GUIDE, ...howTo('backup')],
  security: [DEPLOYMENT_GUIDE, ...howTo('secure', 'networks')],
  raft: howTo('raft'),
  /** These machines have IPv4 only on loopback. */
  ipv6: [DEPLOYMENT_GUIDE]
} satisfies Record<string, readonly string[]>

export type Scenario = keyof typeof SCENARIOS

/** @throws Error if the guide has no step in one of the sections */
export function stepsIn(guide: string, sections: readonly string[]): Example[] {
  const steps = readSteps(guide).filter(({ section }) => sections.includes(section))
  const absent = sections.find((wanted) => !steps.some(({ section }) => section === wanted))
  if (absent !== undefined) throw new Error(`${guide} has no step in the section "${absent}"`)
  return steps
}

function howTo(...names: readonly string[]): string[] {
  return names.map((name) => `how-to/${name}`)
}
