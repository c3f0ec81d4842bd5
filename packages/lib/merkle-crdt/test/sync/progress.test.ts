import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { chainOf } from '@ipfs-cluster/testing/merkle-crdt/support'
import { describe, expect, it } from '@jest/globals'
import { ProgressMeter } from '../../src/sync/progress.ts'
import { Heads } from '../../src/set/heads.ts'

const chain = chainOf(1000)

function setUp(): {
  meter: ProgressMeter
  lines: string[]
  replica: { missing: Set<string>; heads: Heads; size: number; mustRepair: boolean }
  unavailable: { count: number }
  pass: (ms: number) => void
} {
  const { logger, lines } = memoryLogger()
  const replica = { missing: new Set<string>(), heads: new Heads(), size: 7, mustRepair: false, isJoining: false }
  let now = 0
  const unavailable = { count: 0 }
  const log = logger.forComponent('crdt')
  const meter = new ProgressMeter({
    replica,
    unavailable: () => unavailable.count,
    texts: { entries: 'pins' },
    log,
    now: () => now
  })
  return { meter, unavailable, lines, replica, pass: (ms) => (now += ms) }
}

/** The head of the chain is present, and the block it links to is missing. */
function beginSync({ meter, replica }: ReturnType<typeof setUp>): void {
  const head = chain.at(-1)!
  meter.begin()
  replica.heads.set({ id: head.id, cid: head.cid, height: 1000 })
  replica.missing.add('next')
}

describe('ProgressMeter', () => {
  it('reports the progress of a sync', () => {
    const all = setUp()
    const { meter, replica, pass } = all
    expect(meter.progress).toEqual({
      ...{ state: 'complete', height: 0, reached: 0, highestHeight: 0, merged: 0, missing: 0, unavailable: 0, rate: 0 }
    })
    beginSync(all)
    pass(2000)
    meter.merged(chain.slice(600))
    expect(meter.progress).toEqual({
      ...{
        state: 'syncing',
        height: 0,
        reached: 601,
        highestHeight: 1000,
        merged: 400,
        missing: 1,
        unavailable: 0,
        rate: 200
      }
    })
    all.unavailable.count = 1
    expect(meter.progress).toMatchObject({ state: 'incomplete', missing: 1, unavailable: 1 })
    all.unavailable.count = 0
    replica.missing.clear()
    meter.merged(chain.slice(0, 600))
    meter.end()
    expect(meter.progress).toMatchObject({ state: 'complete', height: 1000, reached: 1000, missing: 0, rate: 0 })
  })

  it('logs it periodically, and at the end', () => {
    const all = setUp()
    const { meter, lines, replica, pass } = all
    beginSync(all)
    for (let i = 999; i >= 0; i--) {
      pass(12)
      meter.merged([chain[i]!])
    }
    replica.missing.clear()
    meter.end()
    expect(lines).toEqual([
      'merging changes from other peers: 417 so far, about 583 left (from height 1000 down to 584, 83/s)',
      'merging changes from other peers: 834 so far, about 166 left (from height 1000 down to 167, 83/s)',
      'merged 1000 changes from other peers (83/s), nothing is missing: 7 pins, at height 1000'
    ])
  })

  it('does not count the time or the changes of a join', async () => {
    const all = setUp()
    const { meter, lines, replica, pass } = all
    meter.announced()
    beginSync(all)
    pass(60_000)
    replica.missing.clear()
    meter.joined()
    await meter.caughtUp()
    replica.missing.add('newer')
    expect(meter.progress).toMatchObject({ state: 'syncing', height: 1000 })
    meter.merged(chain.slice(-1))
    meter.end()
    expect(lines).toEqual([])
  })

  it('does not log single changes', () => {
    const { meter, lines } = setUp()
    meter.begin()
    meter.merged(chain.slice(0, 1))
    meter.end()
    expect(lines).toEqual([])
  })

  it('reports a check of the store', async () => {
    const { meter } = setUp()
    await meter.whileRepairing(async () => expect(meter.progress.state).toBe('repairing'))
    expect(meter.progress.state).toBe('complete')
  })
})
