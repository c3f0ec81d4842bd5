import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { replicaHealthScenario } from './replica-health.shared.ts'

needs('root', 'kubo', 'prometheus').describe('the health of a cluster of five peers', () => {
  replicaHealthScenario({ lastBins: OUR_BINS, pins: 100, intervals: 'quick' })
})
