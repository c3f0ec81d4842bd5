import { ClusterFacts, PolicyUsage } from '@ipfs-cluster/api'
import type { PolicyReport } from '../../../packages/core/src/allocation/policies/index.ts'
import { createHealth } from '../../../packages/core/src/health/create.ts'
import type { HealthRegistry } from '../../../packages/core/src/health/index.ts'
import type { ClusterState } from '../../../packages/core/src/health/interface.ts'

/** The checks of a peer whose components are healthy, except for the given properties. */
export function testHealth(faults: object = {}): HealthRegistry {
  const no = (): boolean => false
  const part = {
    hasUnverifiedTables: no,
    isDamaged: no,
    hasLoss: no,
    whyNeverSynced: () => undefined,
    isTrusted: () => true,
    operationTotals: () => ({ failed: 0 }),
    queuedSince: () => undefined,
    damaged: () => [],
    local: [],
    ...faults
  }
  return createHealth(
    {
      disk: part,
      network: part,
      consensus: part,
      records: part,
      facts: part,
      tracker: part,
      swarm: part,
      nodeWatch: { collections: part }
    } as never,
    {
      access: { denials: part },
      content: { replicas: part, neverStoredFailures: () => 0 },
      members: { removalGate: part },
      controllers: { webhooks: part, scrub: part }
    } as never
  )
}

export const EMPTY_POLICY_REPORT: PolicyReport = { policies: [], unknown: PolicyUsage.zero() }

/** The part of a cluster state that is the same unless a test is about facts, settings or writes. */
export const NO_FACTS: Pick<
  ClusterState,
  | 'followers'
  | 'facts'
  | 'otherEpochs'
  | 'foreignMembers'
  | 'networks'
  | 'refusing'
  | 'refused'
  | 'settings'
  | 'writeFailures'
  | 'possiblyUnavailable'
  | 'inconclusive'
  | 'unreported'
  | 'undecided'
  | 'unscrubbed'
> = {
  followers: [],
  facts: ClusterFacts.zero(),
  otherEpochs: new Map(),
  foreignMembers: new Map(),
  networks: new Map(),
  refusing: new Set(),
  refused: new Map(),
  settings: new Map(),
  possiblyUnavailable: 0,
  inconclusive: [],
  unreported: [],
  undecided: new Map(),
  unscrubbed: [],
  writeFailures: []
}
