import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { cidToText, evidenceOf, parseCid, replicasOf, shortfallOf, verdictOf } from '../src/index.ts'
import type { Evidence, Replica, ReplicaStatus, ReportedPin } from '../src/index.ts'

const CID = parseCid('bafkreiakgkiepncpc7upcd5yyxeheubn4iahbqcsiyqlh56ioccufs7ogq')

/** Reads replicas such as `held@x` (on the node x) and `held?` (untrusted). */
function replicas(...texts: string[]): Replica[] {
  return texts.map((text, i) => {
    const [evidence, node = ''] = text.replace('?', '').split('@')
    return {
      peer: `peer${i}`,
      node,
      evidence: evidence as Evidence,
      isTrusted: !text.includes('?'),
      reason: 'disk full'
    }
  })
}

describe('the verdict', () => {
  it.each([
    [2, ['held', 'held', 'missing'], 'stored'],
    [2, ['held', 'pending'], 'pending'],
    [2, ['held'], 'pending'],
    [2, ['held', 'unknown'], 'unknown'],
    [2, ['held', 'missing'], 'failed'],
    [2, ['held', 'presumed'], 'unknown'],
    [2, ['held@x', 'held@x'], 'failed'],
    [2, ['held@x', 'pending@x'], 'failed'],
    [2, ['held@x', 'held@x?'], 'failed'],
    [1, ['missing@x', 'held@x'], 'stored'],
    [1, ['held@x?', 'held@x'], 'stored'],
    [2, ['held', 'held?'], 'stored'],
    [1, ['held?', 'held?'], 'unknown'],
    [1, ['held?', 'pending'], 'pending'],
    [1, ['held?', 'missing'], 'unknown'],
    [-1, ['held', 'missing'], 'stored'],
    [0, ['unknown'], 'unknown']
  ])('with the minimum %d and %j is %s', (replicationFactorMin, texts, state) => {
    expect(verdictOf({ replicationFactorMin }, replicas(...texts)).state).toBe(state)
  })

  it('can require every IPFS node', () => {
    const all = { replicationFactorMin: -1, needsAll: true }
    expect(verdictOf(all, replicas('held', 'pending')).state).toBe('pending')
    expect(verdictOf(all, replicas('held@x', 'held@x')).state).toBe('stored')
  })

  it('names each obstacle', () => {
    const verdict = verdictOf({ replicationFactorMin: 3 }, replicas('held@x', 'held@x', 'missing'))
    expect(shortfallOf(verdict)).toBe(
      '1 of 3 replicas (peer1: shares its IPFS node with another peer; peer2: disk full)'
    )
  })

  it('is stored exactly if enough nodes hold the pin, in any order of the peers', async () => {
    const texts = fc.array(
      fc
        .tuple(
          fc.constantFrom('held', 'presumed', 'pending', 'unknown', 'missing'),
          fc.constantFrom('@x', '@y', '@z'),
          fc.constantFrom('', '?')
        )
        .map((parts) => parts.join('')),
      { maxLength: 5 }
    )
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 3 }), texts, (replicationFactorMin, given) => {
        const all = replicas(...given)
        const { state } = verdictOf({ replicationFactorMin }, all)
        expect(verdictOf({ replicationFactorMin }, all.toReversed()).state).toBe(state)
        if (all.some(({ evidence }) => evidence === 'presumed')) return
        const held = all.filter(({ evidence }) => evidence === 'held')
        const nodes = new Set(held.map(({ node }) => node))
        expect(state === 'stored').toBe(nodes.size >= replicationFactorMin && held.some(({ isTrusted }) => isTrusted))
      })
    )
  })
})

it.each<[ReplicaStatus, Evidence, Evidence]>([
  [{ status: 'pinned' }, 'held', 'held'],
  [{ status: 'pinned', error: 'the loss of 1 block is accepted' }, 'missing', 'missing'],
  [{ status: 'pinned', error: 'degraded: tolerates the loss of 1 peer' }, 'held', 'held'],
  [{ status: 'pin_error', acceptedLoss: 1 }, 'missing', 'held'],
  [{ status: 'pin_error' }, 'missing', 'missing'],
  [{ status: 'pinning', acceptedLoss: 1 }, 'pending', 'pending'],
  [{ status: 'remote' }, 'pending', 'pending'],
  [{ status: 'cluster_error' }, 'unknown', 'unknown'],
  [{ status: 'sharded' }, 'unknown', 'unknown']
])('the status %j is %s, and %s where a loss is tolerated', (status, strict, tolerant) => {
  expect([evidenceOf(status), evidenceOf(status, { toleratesLoss: true })]).toEqual([strict, tolerant])
})

describe('the replicas in a status', () => {
  const peerRoles = { volunteer: 'optional', follower: 'untrusted', invited: 'supplementary' } as const
  const peers = ['writer', ...Object.keys(peerRoles)]
  const peerMap = Object.fromEntries(peers.map((peer) => [peer, { status: 'pinned' }]))
  const counted = (pin: Partial<ReportedPin>): string[] =>
    replicasOf({ cid: CID, metadata: null, allocations: peers, peerMap, peerRoles, ...pin }).map(
      ({ peer, isTrusted, evidence }) => `${peer}${isTrusted ? '' : '?'} ${evidence}`
    )

  it('omit supplementary peers', () => {
    expect(counted({})).toEqual(['writer held', 'volunteer held', 'follower? held'])
  })

  it('are those of ordinary trusted peers, for a pin on every peer', () => {
    expect(counted({ allocations: [] })).toEqual(['writer held'])
  })

  it('include the untrusted peers that the user has chosen, and peers without a status', () => {
    const metadata = { 'ipfs-cluster.cid': cidToText(CID), 'ipfs-cluster.chosen': 'invited' }
    expect(counted({ allocations: ['invited', 'down'], metadata })).toEqual(['invited held', 'down unknown'])
  })
})
