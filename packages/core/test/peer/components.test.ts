import { nullLogger } from '@ipfs-cluster/runtime'
import { expect, it } from '@jest/globals'
import type { PeerComponents } from '../../src/peer/index.ts'
import { cluster } from '../../src/peer/index.ts'

it('throws with the names of missing components', () => {
  const components = { logger: nullLogger, peerId: 'x' } as unknown as PeerComponents
  expect(() => cluster({ peername: 'x' })(components)).toThrow(
    'the peer cannot be built without: events, consensus, ipfs, tracker, allocator, adder, metrics, network'
  )
})
