import { Time } from '@ipfs-cluster/api'
import { testHealth } from '@ipfs-cluster/testing/core/health/support'
import { describe, expect, it } from '@jest/globals'
import type { PeerFacts } from '../../src/health/index.ts'
import { disk } from '../../src/health/peer-checks.ts'
import { testCid } from '../../test-suites/support.ts'

const START = 1_766_000_000_000
const MINUTE = 60_000

describe('the checks of a peer', () => {
  it.each<[string[], PeerFacts & Record<string, unknown>]>([
    [[], {}],
    [[], { ipfsError: '', repoSize: 94n, storageMax: 100n, diskFree: 2e9, openApis: [] }],
    [[], { repoSize: 5n, storageMax: 0n }],
    [['ipfs'], { ipfsError: 'refused' }],
    [['ipfs'], { ipfsError: 'refused', pinning: 'failing' }],
    [['pinning'], { pinning: 'failing' }],
    [['slow_gc'], { pinning: 'collecting' }],
    [['capacity'], { repoSize: 96n, storageMax: 100n }],
    [['capacity'], { repoSize: 200n, storageMax: 100n }],
    [['capacity'], { isFull: true }],
    [['capacity'], { repoSize: 100n, storageMax: 100n, isFull: true }],
    [['disk', 'pins', 'api'], { diskFree: 1e9, operationTotals: () => ({ failed: 1 }), openApis: ['restapi'] }],
    [['discovery'], { isIsolated: () => true }],
    [['blocks'], { damaged: () => [testCid(1)] }],
    [['history'], { historyFaults: ['held'] }],
    [['loss', 'wildcard', 'records'], { hasUsers: true, isStalled: true, hasLoss: () => true }],
    [['queue'], { queuedSince: () => new Time(Time.now().seconds - 7 * 3600) }],
    [[], { queuedSince: () => new Time(Time.now().seconds - 5 * 3600) }]
  ])('find %j in %j', async (expected, state) => {
    const health = testHealth(state)
    await health.evaluate(state, START)
    expect(Object.keys(await health.evaluate(state, START + MINUTE))).toEqual(expected)
  })

  it('record when a problem started, and respect its hold time', async () => {
    const state = { failed: 0, missing: 0 }
    const health = testHealth({ progress: state, operationTotals: () => state })
    const at = (minutes: number): Time => Time.fromDate(new Date(START + minutes * MINUTE))
    const update = (minutes: number, changes: Partial<typeof state>): Promise<unknown> => {
      Object.assign(state, changes)
      return health.evaluate({}, START + minutes * MINUTE)
    }
    expect(await update(0, { failed: 1, missing: 1 })).toEqual({ pins: at(0) })
    expect(await update(14, {})).toEqual({ pins: at(0) })
    expect(await update(15, { failed: 0 })).toEqual({ sync: at(0) })
    expect(await update(16, { failed: 1, missing: 0 })).toEqual({ pins: at(16) })
  })

  it('fail if they throw, without hiding the others', async () => {
    const health = testHealth({ damaged: () => Promise.reject(new Error('unreadable')), isStalled: true })
    expect(Object.keys(await health.evaluate({}))).toEqual(['blocks', 'records'])
  })

  it('have unique names, and ignore those of other releases', () => {
    expect(() => testHealth().register(disk)).toThrow('two health checks have the name "disk"')
    expect(testHealth().known({ disk: Time.ZERO, future: Time.ZERO })).toEqual({ disk: Time.ZERO })
  })
})
