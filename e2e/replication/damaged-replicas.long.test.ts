import { needs } from '../../scripts/jest/needs.ts'
import { acceptLoss, DAMAGES, keepSnapshots, STORES, survive, testCell } from './damaged-replicas.shared.ts'
import type { Cell } from './damaged-replicas.shared.ts'

needs('kubo', 'garage').describe('a last replica with', () => {
  for (const store of STORES) {
    for (const damage of Object.keys(DAMAGES) as Cell['damage'][]) {
      testCell({ store, damage }, 'survives every operation, and heals with the next snapshot', survive)
      testCell({ store, damage }, 'moves to an embedded node once its loss is accepted', acceptLoss)
      testCell({ store, damage }, 'is not part of the next nightly snapshot', keepSnapshots)
    }
  }
})
