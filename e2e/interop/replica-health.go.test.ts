import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { replicaHealthScenario } from '../replication/replica-health.shared.ts'

needs('root', 'kubo', 'prometheus', 'go-release').describe('the health of five peers, one of them a Go peer', () => {
  replicaHealthScenario({ lastBins: pathOf('go-release'), pins: 2000, intervals: 'default' })
})
