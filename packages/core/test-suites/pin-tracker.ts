import { ClusterError, TrackerStatusBits } from '@ipfs-cluster/api'
import type { Pin, TrackerStatus } from '@ipfs-cluster/api'
import { crdt, memoryDatastore } from '@ipfs-cluster/core'
import type { Consensus, Datastore, PinTracker, PinTrackerComponents } from '@ipfs-cluster/core'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { eventually, numberedPin, testCid } from './support.ts'

const PEER = '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'
const OTHER_PEER = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
const ELSEWHERE: Partial<Pin> = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }

/** Conformance tests for implementations of PinTracker, with a real pinset and an IPFS node in memory. */
export function pinTrackerSuite(name: string, create: (components: PinTrackerComponents) => PinTracker): void {
  describe(`${name} as a PinTracker`, () => {
    const held = new Map<string, Pin>()
    let isFailing: boolean
    let isConfirmed: boolean
    let datastore: Datastore
    let consensus: Consensus
    let tracker: PinTracker

    const change = async (action: () => unknown): Promise<void> => {
      if (isFailing) throw new ClusterError('ERR_IPFS', 'the node is broken')
      action()
    }
    const ipfs: PinTrackerComponents['ipfs'] = {
      ready: async () => {},
      getBlock: () => Promise.reject(new Error('block was not found locally')),
      pin: (pin) => change(() => held.set(pin.cid.toString(), pin)),
      unpin: (cid) => change(() => held.delete(cid.toString())),
      pinStatus: async ({ cid }) => (held.has(cid.toString()) ? 'recursive' : 'unpinned'),
      findPins: async (type, cids) => new Set(cids.filter((cid) => type === 'recursive' && held.has(cid))),
      async *pins(types) {
        if (types.includes('recursive')) yield Array.from(held.keys(), (cid) => ({ cid, status: 'recursive' as const }))
      }
    }
    const heldNames = (): string[] => Array.from(held.values(), (pin) => pin.name).sort()
    const untilStatus = (n: number, status: TrackerStatus): Promise<void> =>
      eventually(async () => expect(await tracker.status(testCid(n))).toMatchObject({ peer: PEER, status }))

    async function startTracker(): Promise<void> {
      tracker = create({
        logger: nullLogger,
        peerId: PEER,
        peername: 'test',
        state: consensus.state,
        datastore,
        ipfs,
        ipfsIdentity: () => ({ id: '', addresses: [] }),
        checkRelease: async () => (isConfirmed ? undefined : 'no other peer has a replica')
      })
      await startAll([tracker])
    }

    beforeEach(async () => {
      held.clear()
      isFailing = false
      isConfirmed = true
      datastore = memoryDatastore()
      consensus = crdt({ trustedPeers: [PEER] })({
        peerId: PEER,
        datastore,
        logger: nullLogger,
        hooks: {
          onPut: (pin) => tracker.track(pin),
          onDelete: (cid) => tracker.untrack(cid),
          outbox: (changes) => tracker.outbox(changes)
        }
      })
      await startAll([datastore, consensus])
      await startTracker()
      await consensus.logPin(numberedPin(1))
      await untilStatus(1, 'pinned')
    })
    afterEach(() => stopAll([datastore, consensus, tracker]))

    it('pins only what is allocated to this peer, and lists by status', async () => {
      await consensus.logPin(numberedPin(2, ELSEWHERE))
      await consensus.logPin(numberedPin(3))
      await untilStatus(2, 'remote')
      await untilStatus(3, 'pinned')
      expect(heldNames()).toEqual(['pin 1', 'pin 3'])
      const pinned = await Array.fromAsync(tracker.statusAll(TrackerStatusBits.pinned), (info) => info.name)
      expect(pinned.sort()).toEqual(['pin 1', 'pin 3'])
      expect((await tracker.counts()).statuses).toEqual({ pinned: 2, remote: 1 })
    })

    it('unpins a removed pin', async () => {
      await consensus.logUnpin(numberedPin(1))
      await untilStatus(1, 'unpinned')
      expect(heldNames()).toEqual([])
    })

    it('reports a failed pin, and retries it on request', async () => {
      isFailing = true
      await consensus.logPin(numberedPin(2))
      await untilStatus(2, 'pin_error')
      isFailing = false
      await tracker.recover(testCid(2))
      await untilStatus(2, 'pinned')
      expect(heldNames()).toEqual(['pin 1', 'pin 2'])
    })

    it('detects a pin that the IPFS node has lost, and restores it', async () => {
      held.clear()
      expect((await tracker.status(testCid(1))).status).not.toBe('pinned')
      await Array.fromAsync(tracker.recoverAll())
      await eventually(() => expect(heldNames()).toEqual(['pin 1']))
    })

    it('releases a moved pin once other peers have confirmed it', async () => {
      await consensus.logPin(numberedPin(1, ELSEWHERE))
      await eventually(() => expect(heldNames()).toEqual([]))
    })

    it('retains a moved pin without a confirmation, until an operator releases it', async () => {
      isConfirmed = false
      await consensus.logPin(numberedPin(1, ELSEWHERE))
      await eventually(() => expect(tracker.operationTotals().retained).toBe(1))
      expect(heldNames()).toEqual(['pin 1'])
      expect(tracker.release(testCid(1))).toBe(1)
      await eventually(() => expect(heldNames()).toEqual([]))
    })

    it('completes a failed unpin after a restart', async () => {
      isFailing = true
      await consensus.logUnpin(numberedPin(1))
      await untilStatus(1, 'unpin_error')
      await stopAll([tracker])
      isFailing = false
      await startTracker()
      await Array.fromAsync(tracker.recoverAll())
      await eventually(() => expect(heldNames()).toEqual([]))
    })
  })
}
