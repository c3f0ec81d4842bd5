import { needs } from '../../scripts/jest/needs.ts'
import { SITUATIONS, testSituations } from '../replication/situations.shared.ts'

needs('kubo', 'namespaces', 'go-release').describe('whether a pin is stored beside a Go peer, according to', () => {
  // The Go peer also has to list the faults of the other peers.
  testSituations(SITUATIONS.filter(({ holders, fault }) => holders.includes('go') || fault !== undefined))
})
