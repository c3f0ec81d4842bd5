import { EventBus } from '@ipfs-cluster/runtime'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import type { ReplicaReading } from '../../../src/content/verify/index.ts'
import { ReplicaProofs } from '../../../src/content/verify/index.ts'
import type { LocalReplicas } from '../../../src/content/verify/local-replicas.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'

const INTACT: ReplicaReading = { blocks: 1, size: 1, found: 0, repaired: 0, accepted: 0, damaged: [], error: '' }
const CID = testCid(1)
const HOUR = 3_600_000

function setUp() {
  useFakeClock()
  const verify = jest.fn<LocalReplicas['verify']>(async () => INTACT)
  const damage = new EventBus<{ damage: string }>()
  const events = new EventBus<{ 'pin:released': { cid: typeof CID } }>()
  return {
    verify,
    damage,
    events,
    proofs: new ReplicaProofs({ replicas: { verify }, ipfs: { getBlock: async () => Uint8Array.of() }, damage, events })
  }
}

afterEach(() => void jest.useRealTimers())

describe('ReplicaProofs', () => {
  it('continues a slow verification after the request, and runs it once', async () => {
    const { verify, proofs } = setUp()
    const slow = Promise.withResolvers<ReplicaReading>()
    verify.mockReturnValue(slow.promise)
    const replies = Promise.all([proofs.whyUnverified(CID), proofs.whyUnverified(CID)])
    await elapse(10_000)
    expect(await replies).toEqual(Array(2).fill('verifying the blocks of its replica'))
    slow.resolve(INTACT)
    await elapse(HOUR)
    expect([await proofs.whyUnverified(CID), verify.mock.calls.length]).toEqual([undefined, 1])
  })

  it('verifies again after damage of any pin, and when the result is old', async () => {
    const { verify, damage, proofs } = setUp()
    await proofs.whyUnverified(CID)
    damage.emit('damage', 'other')
    await proofs.whyUnverified(CID)
    await elapse(HOUR)
    await proofs.whyUnverified(CID)
    expect(verify).toHaveBeenCalledTimes(3)
  })

  it('forgets the result and the leaves of a replica that was released, also during its verification', async () => {
    const { verify, events, proofs } = setUp()
    const skipped: unknown[] = []
    verify.mockImplementation(async (cid, { verifiedBlocks } = {}) => {
      if (skipped.push(verifiedBlocks?.has(cid)) === 2)
        await Promise.resolve().then(() => events.emit('pin:released', { cid }))
      verifiedBlocks?.add(cid)
      return INTACT
    })
    await proofs.whyUnverified(CID)
    events.emit('pin:released', { cid: CID })
    expect(await proofs.whyUnverified(CID)).toBe('verifying the blocks of its replica')
    expect(await proofs.whyUnverified(CID)).toBeUndefined()
    expect(skipped).toEqual([false, false, false])
  })

  it('reports why a verification has failed, and tries again', async () => {
    const { verify, proofs } = setUp()
    verify.mockRejectedValueOnce(new Error('the node is down')).mockResolvedValueOnce({ ...INTACT, error: 'no copy' })
    const replies = [await proofs.whyUnverified(CID), await proofs.whyUnverified(CID), await proofs.whyUnverified(CID)]
    expect(replies).toEqual([
      'cannot verify its replica: the node is down',
      'cannot verify its replica: no copy',
      undefined
    ])
  })
})
