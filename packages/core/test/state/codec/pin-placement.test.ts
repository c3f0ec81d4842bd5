import { storedPins } from '@ipfs-cluster/testing/core/state/codec/arbitraries'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { decodePin, encodePin, peerIdFromBytes, readPinPlacement } from '../../../src/state/codec/index.ts'

it('reads the same placement of a stored pin as the full decoder', async () => {
  await fc.assert(
    fc.property(storedPins, (pin) => {
      const value = encodePin(pin)
      const { type, timestamp, allocations, maxDepth, ...factors } = decodePin(value)
      const { replicationFactorMin, replicationFactorMax } = factors
      const placement = readPinPlacement(value)
      expect({ ...placement, allocations: placement.allocations.map(peerIdFromBytes) }).toMatchObject({
        type,
        timestamp,
        allocations,
        maxDepth,
        replicationFactorMin,
        replicationFactorMax
      })
    })
  )
})
