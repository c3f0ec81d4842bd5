import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { until } from '@ipfs-cluster/testing/until'
import { beforeEach, describe, expect, it } from '@jest/globals'
import type { Id, PeerId, PinInfo } from '@ipfs-cluster/api'
import { ClusterError } from '@ipfs-cluster/api'
import { TrustWatch } from '../../../src/members/trust/trust-watch.ts'

const THIRD_PEER = '12D3KooWG5GFPyrHAH2MziL7Ud8sD6vLJkg2qyV8nbT4BSQuZsi9'
const SILENT_PEER = 'silent'
const REFUSED = new ClusterError('ERR_NOT_TRUSTED', 'client does not have permissions to call PinTracker.Status')

let members: PeerId[]
let trusted: Set<PeerId>
/** Errors of calls by member. */
let failures: Map<PeerId, Error>
let called: PeerId[]
let time: number
let lines: string[]
let watch: TrustWatch

beforeEach(() => {
  members = [PEER, OTHER_PEER, THIRD_PEER]
  trusted = new Set(members)
  failures = new Map()
  called = []
  time = 0
  watch = newWatch()
})

function newWatch(followerMode = false, raft: { quorum?: number } = {}): TrustWatch {
  const memory = memoryLogger()
  lines = memory.lines
  const status = async (peer: PeerId): Promise<PinInfo> => {
    called.push(peer)
    if (peer === SILENT_PEER) await new Promise(() => {})
    const failure = failures.get(peer)
    if (failure !== undefined) throw failure
    return {} as PinInfo
  }
  const consensus = { peers: async () => members, isTrusted: (peer: PeerId) => trusted.has(peer), ...raft }
  return new TrustWatch(
    {
      log: memory.logger.forComponent('cluster'),
      peerId: PEER,
      consensus,
      now: () => time,
      member: (peer) => ({ status: async () => status(peer) }),
      label: (peer) => `<${peer}>`
    },
    { interval: 1000, followerMode }
  )
}

describe('TrustWatch', () => {
  it('finds nothing if all members respond, and calls each only once in a while', async () => {
    await watch.check()
    await watch.check()
    expect(lines).toEqual([])
    expect(called).toEqual([OTHER_PEER, THIRD_PEER])
    expect(watch.distrusted(members)).toEqual([])
  })

  it('logs distrust in either direction once, with the command that fixes it', async () => {
    trusted.delete(OTHER_PEER)
    trusted.delete(THIRD_PEER)
    failures.set(THIRD_PEER, REFUSED)
    for (; time < 300_000; time += 60_000) await watch.check()
    expect(lines).toEqual([
      expect.stringMatching(`not trust <${OTHER_PEER}>, <${THIRD_PEER}>.*--trust ${OTHER_PEER} ${THIRD_PEER}"`),
      expect.stringMatching(`not trusted by <${THIRD_PEER}>.*--trust ${PEER}"`)
    ])
    expect(watch.distrusted(members)).toEqual([OTHER_PEER, THIRD_PEER])
    expect(watch.refusing).toEqual([THIRD_PEER])
  })

  it('reports a refusal while a follower never responds', async () => {
    members.push(SILENT_PEER)
    failures.set(THIRD_PEER, REFUSED)
    await startAll([watch])
    try {
      await until('it is logged', () => {
        time += 60_000
        return lines.some((line) => line.includes(`not trusted by <${THIRD_PEER}>`))
      })
      expect(called).toContain(SILENT_PEER)
    } finally {
      await stopAll([watch])
    }
  })

  it('does not suggest editing the trusted peers under Raft', async () => {
    watch = newWatch(false, { quorum: 2 })
    trusted.delete(OTHER_PEER)
    failures.set(THIRD_PEER, REFUSED)
    await watch.check()
    expect(lines).toEqual([
      expect.stringMatching(`not trust <${OTHER_PEER}>.* a diverged Raft log or a revoked peer`),
      expect.stringMatching(`not trusted by <${THIRD_PEER}>.* a diverged Raft log or a revoked peer`)
    ])
    expect(lines.join()).not.toMatch(/trusted_peers|ipfs-cluster-ctl peers set --trust/)
  })

  it('ignores other errors, and detects when a peer is trusted again', async () => {
    failures.set(OTHER_PEER, new ClusterError('ERR_PEER_UNREACHABLE', 'failed to dial'))
    failures.set(THIRD_PEER, REFUSED)
    await watch.check()
    failures.set(THIRD_PEER, new Error('failed to dial'))
    time += 60_000
    await watch.check()
    expect(watch.refusing).toEqual([THIRD_PEER])
    failures.clear()
    time += 60_000
    await watch.check()
    expect(watch.refusing).toEqual([])
  })

  it('forgets former members', async () => {
    failures.set(THIRD_PEER, REFUSED)
    await watch.check()
    members = [PEER]
    await watch.check()
    expect(watch.refusing).toEqual([])
  })

  it('completes the ID of a peer that does not report its distrust', async () => {
    failures.set(THIRD_PEER, REFUSED)
    await watch.check()
    const id = { id: THIRD_PEER, peername: 'third' } as Id
    expect(watch.complete(id).distrusts).toEqual([PEER])
    expect(watch.complete({ ...id, distrusts: [OTHER_PEER] }).distrusts).toEqual([OTHER_PEER])
    expect(watch.complete({ ...id, id: OTHER_PEER })).not.toHaveProperty('distrusts')
  })

  it('limits its log lines in a cluster with many followers', async () => {
    trusted.clear()
    for (let n = 0; n < 100; n++) {
      members = [PEER, ...Array.from({ length: 10 }, (_, i) => `follower ${n} ${i}`)]
      await watch.check()
    }
    expect(lines).toHaveLength(2)
  })

  it('does not report the distrust of a follower, which trusts few peers by design', () => {
    trusted.clear()
    expect(newWatch(true).distrusted(members)).toBeUndefined()
  })
})
