import { describe, expect, it } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import type { SizedPin, SyncProgressInfo } from '@ipfs-cluster/api'
import type { Page } from '@ipfs-cluster/client'
import { nullLogger } from '@ipfs-cluster/runtime'
import { formatProgress, progressOf, ProgressLog } from '../../src/pinset/progress.ts'

function syncAt(state: SyncProgressInfo['state']): () => Promise<SyncProgressInfo> {
  return async () => ({ state, highestHeight: 100 }) as SyncProgressInfo
}

const allocationPage = async (): Promise<Page<SizedPin>> => ({ items: [] })

describe('the progress of a follower', () => {
  it.each([
    [{}, 'the cluster has nothing for this peer to pin yet'],
    [{ remote: 4, sharded: 1, unpin_queued: 2 }, 'the cluster has nothing for this peer to pin yet'],
    [{ pinned: 3, pinning: 10, pin_queued: 107, remote: 5 }, '3 of 120 CIDs are pinned'],
    [{ pinned: 3, pin_error: 1 }, '3 of 4 CIDs are pinned, 1 failed and will be retried'],
    [{ unexpectedly_unpinned: 2 }, '0 of 2 CIDs are pinned']
  ])('counts the pins allocated to this peer: %j', (statuses, text) => {
    expect(formatProgress(progressOf({ statuses }))).toBe(text)
  })

  it.each([
    { remote: 3, interval: 5000 },
    { remote: 1_000_000, interval: 100_000 }
  ])('is counted less often after a slow count only if the pinset is large: %o', async ({ remote, interval }) => {
    let now = 0
    const log = new ProgressLog({
      log: nullLogger.forComponent('x'),
      peerId: 'a',
      client: {
        allocationPage,
        sync: syncAt('complete'),
        pinCounts: async () => {
          now += 2000
          return { peer: 'a', statuses: { remote }, comparedAt: Time.ZERO }
        }
      },
      ipfs: { repoStat: async () => ({ repoSize: 0n, storageMax: 0n }) },
      now: () => now
    })
    await log.logProgress()
    expect(log.interval).toBe(interval)
  })

  it('is a line on a terminal until the first sync has ended, and is logged afterward', async () => {
    const output: string[] = []
    const rounds: Record<string, number>[] = [
      {},
      { pinned: 1, pinning: 3 },
      { pinned: 3, pin_error: 1 },
      { pinned: 3, pinning: 2 }
    ]
    const log = new ProgressLog({
      log: { ...nullLogger.forComponent('x'), info: (text) => void output.push(`log ${text}`) },
      line: { show: (text) => void output.push(String(text())), clear: () => {} },
      peerId: 'a',
      client: {
        allocationPage,
        sync: syncAt('complete'),
        pinCounts: async () => ({ peer: 'a', statuses: rounds.shift() ?? {}, comparedAt: Time.ZERO })
      },
      ipfs: { repoStat: async () => ({ repoSize: 0n, storageMax: 0n }) }
    })
    while (rounds.length > 0) await log.logProgress()
    const starts = ['Syncing: waiting', 'Syncing: 25%', 'log 3 of 4', 'log 3 of 5']
    expect(output).toEqual(starts.map((start) => expect.stringMatching(`^${start}`)))
  })

  it.each([
    { isTerminal: false, first: '4 of 4 CIDs are pinned; the IPFS node holds 0.0 MB; the pinset is not synced yet' },
    { isTerminal: true, first: 'Syncing: 4 of 4 CIDs are pinned, 0.0 MB; the pinset is not synced yet' }
  ])('reports an incomplete first sync, but no later one: %o', async ({ isTerminal, first }) => {
    const output: string[] = []
    const states: SyncProgressInfo['state'][] = ['syncing', 'complete', 'syncing']
    const log = new ProgressLog({
      log: { ...nullLogger.forComponent('x'), info: (text) => void output.push(text) },
      line: isTerminal ? { show: (text) => void output.push(String(text())), clear: () => {} } : undefined,
      peerId: 'a',
      client: {
        allocationPage,
        sync: () => syncAt(states[0] ?? 'complete')(),
        pinCounts: async () => ({ peer: 'a', statuses: { pinned: 4 }, comparedAt: Time.ZERO })
      },
      ipfs: { repoStat: async () => ({ repoSize: 0n, storageMax: 0n }) }
    })
    for (; states.length > 0; states.shift()) await log.logProgress()
    expect(output).toEqual([expect.stringContaining(first), '4 of 4 CIDs are pinned; the IPFS node holds 0.0 MB'])
  })

  it('keeps the line of a volunteer between the steps of its share', async () => {
    const lines = [] as string[]
    const state = { pinned: 0, now: 0 }
    const log = new ProgressLog({
      log: { ...nullLogger.forComponent('x'), info: () => void lines.push('log') },
      line: { show: () => void lines.push('line'), clear: () => {} },
      hasShare: true,
      peerId: 'a',
      client: {
        allocationPage,
        sync: syncAt('complete'),
        pinCounts: async () => ({ peer: 'a', statuses: { pinned: state.pinned }, comparedAt: Time.ZERO })
      },
      ipfs: { repoStat: async () => ({ repoSize: 0n, storageMax: 0n }) },
      now: () => state.now
    })
    for (const pinned of [1, 2, 4, 4, 4]) {
      Object.assign(state, { pinned, now: state.now + 3000 })
      await log.logProgress()
    }
    expect(lines).toEqual(['line', 'line', 'line', 'line', 'log'])
  })

  it.each([
    [{}, 0, 'the cluster has no pins'],
    [{ remote: 7 }, 0, 'none of the pins of the cluster (7) is for followers'],
    [{ remote: 7 }, 1, 'no pin for followers fits in the storage budget']
  ])('ends with one log line if there is nothing to store: %j, %d for followers', async (statuses, offered, reason) => {
    const output: string[] = []
    let now = 0
    const log = new ProgressLog({
      log: { ...nullLogger.forComponent('x'), info: (text) => void output.push(text) },
      line: { show: () => void output.push('line'), clear: () => {} },
      peerId: 'a',
      client: {
        allocationPage: async () => ({ items: Array<SizedPin>(offered) }),
        sync: syncAt('complete'),
        pinCounts: async () => ({ peer: 'a', statuses, comparedAt: Time.ZERO })
      },
      ipfs: { repoStat: async () => ({ repoSize: 0n, storageMax: 0n }) },
      now: () => now
    })
    for (; now < 15_000; now += 3000) await log.logProgress()
    expect(output).toEqual(['line', 'line', expect.stringContaining(`there is nothing to store: ${reason}`)])
  })

  it('is logged when it has changed, and from time to time for large pins', async () => {
    const lines: string[] = []
    const state = { pinned: 0, total: 0, repoSize: 0n, now: 0 }
    const log = new ProgressLog({
      log: { ...nullLogger.forComponent('x'), info: (line) => lines.push(line) },
      peerId: 'a',
      client: {
        allocationPage,
        sync: syncAt('complete'),
        pinCounts: async () => {
          const { pinned, total } = state
          return { peer: 'a', statuses: { pinned, pinning: total - pinned }, comparedAt: Time.ZERO }
        }
      },
      ipfs: { repoStat: async () => ({ repoSize: state.repoSize, storageMax: 0n }) },
      now: () => state.now
    })
    const after = async (seconds: number, change: Partial<typeof state>): Promise<string[]> => {
      Object.assign(state, { now: state.now + seconds * 1000 }, change)
      await log.logProgress()
      return lines.splice(0)
    }
    expect(await after(0, {})).toEqual([])
    expect(await after(5, { total: 2 })).toEqual(['0 of 2 CIDs are pinned; the IPFS node holds 0.0 MB'])
    expect(await after(5, { repoSize: 7_000_000n })).toEqual([])
    expect(await after(60, {})).toEqual(['0 of 2 CIDs are pinned; the IPFS node holds 7.0 MB'])
    expect(await after(60, {})).toEqual([])
    expect(await after(5, { pinned: 2, repoSize: 1_250_000_000n })).toEqual([
      '2 of 2 CIDs are pinned; the IPFS node holds 1.3 GB'
    ])
    expect(await after(60, { repoSize: 2_000_000_000n })).toEqual([])
  })
})
