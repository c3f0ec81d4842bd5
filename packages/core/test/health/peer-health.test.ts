import { describe, expect, it } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import { failedChecks, PeerHealth } from '../../src/health/index.ts'
import type { PeerState } from '../../src/health/index.ts'

const START = 1_766_000_000_000
const MINUTE = 60_000

describe('the checks of a peer', () => {
  it.each<[string[], PeerState]>([
    [[], {}],
    [[], { ipfsError: '', repoSize: 94n, storageMax: 100n, diskFree: 2e9, failed: 0, openApis: [] }],
    [[], { repoSize: 5n, storageMax: 0n }],
    [['ipfs'], { ipfsError: 'refused' }],
    [['storage'], { repoSize: 96n, storageMax: 100n }],
    [['storage'], { repoSize: 200n, storageMax: 100n }],
    [['capacity'], { isFull: true }],
    [['capacity'], { repoSize: 100n, storageMax: 100n, isFull: true }],
    [['disk', 'pins', 'api'], { diskFree: 1e9, failed: 1, openApis: ['restapi'] }],
    [['discovery'], { isIsolated: true }],
    [['blocks'], { damaged: 1 }],
    [['history'], { historyFaults: ['held'] }],
    [['wildcard', 'records', 'tokens'], { hasOpenRecords: true, hasStalledRecords: true, hasLostRecords: true }],
    [['queue'], { queuedSince: new Time(START / 1000 - 7 * 3600) }],
    [[], { queuedSince: new Time(START / 1000 - 5 * 3600) }]
  ])('find %j in %j', (expected, state) => {
    expect(failedChecks(state, START)).toEqual(expected)
  })

  it('record when a problem started, and respect its hold time', () => {
    const health = new PeerHealth()
    const at = (minutes: number): Time => Time.fromDate(new Date(START + minutes * MINUTE))
    const update = (minutes: number, state: PeerState): Record<string, Time> =>
      health.update(state, START + minutes * MINUTE)
    expect(update(0, { failed: 1, lacksChanges: true })).toEqual({ pins: at(0) })
    expect(update(14, { failed: 1, lacksChanges: true })).toEqual({ pins: at(0) })
    expect(update(15, { lacksChanges: true })).toEqual({ sync: at(0) })
    expect(update(16, { failed: 1 })).toEqual({ pins: at(16) })
  })
})
