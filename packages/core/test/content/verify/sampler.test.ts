import { ClusterError, emptyPin } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { nullLogger } from '@ipfs-cluster/runtime'
import { FakeState, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { beforeEach, describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { Sampler } from '../../../src/content/verify/sampler.ts'
import { KuboError } from '../../../src/ipfs/index.ts'

const LEAF = rawBlock(Buffer.from('leaf'))
const ROOT = cborBlock({ leaf: LEAF.cid })
const MISSING = new KuboError('block/get', 500, 'block was not found locally (offline)')

const pinOf = (cid: CID): Pin => ({ ...emptyPin(cid), allocations: [PEER] })

let state: FakeState
let blocks: Map<string, Uint8Array | Error>
let damaged: Set<string>
let isCluster: boolean
let sampler: Sampler

beforeEach(() => {
  state = new FakeState()
  state.put(pinOf(ROOT.cid))
  blocks = new Map([ROOT, LEAF].map(({ cid, data }) => [String(cid), data]))
  damaged = new Set()
  isCluster = false
  sampler = new Sampler({
    log: nullLogger.forComponent(''),
    peerId: PEER,
    state,
    damaged: {
      isAccepted: () => false,
      has: (cid) => damaged.has(String(cid)),
      add: async (cid) => void damaged.add(String(cid))
    },
    ipfs: {
      isCluster: async () => isCluster,
      pinStatus: async ({ maxDepth }) => (maxDepth === 0 ? 'direct' : 'recursive'),
      async getBlock(cid, options) {
        const block = blocks.get(String(cid)) ?? MISSING
        if (options?.isLocal !== true || options.isUncached !== true)
          return cid.equals(ROOT.cid) ? ROOT.data : LEAF.data
        return block instanceof Error ? Promise.reject(block) : block
      }
    }
  })
})

describe('a sample', () => {
  it.each([
    ['intact', LEAF.data, false],
    ['missing', MISSING, true],
    ['corrupt', Buffer.from('loaf'), true],
    ['denied', new KuboError('block/get', 500, 'blocked and cannot be provided'), false]
  ])('of a replica whose leaf is %s', async (_, leaf, fails) => {
    blocks.set(String(LEAF.cid), leaf)
    await sampler.check(ROOT.cid)
    expect([damaged.size > 0, sampler.isInDoubt]).toEqual([fails, fails])
  })

  it('confirms nothing while the node is unreachable', async () => {
    blocks.set(String(LEAF.cid), new ClusterError('ERR_IPFS_UNAVAILABLE', 'connection refused'))
    await expect(sampler.check(ROOT.cid)).rejects.toThrow('connection refused')
    expect(damaged.size).toBe(0)
  })

  it.each([
    ['below a direct pin', () => state.put({ ...pinOf(ROOT.cid), maxDepth: 0 })],
    ['of a child cluster', () => (isCluster = true)]
  ])('ignores a missing block %s', async (_, arrange) => {
    arrange()
    blocks.delete(String(LEAF.cid))
    await sampler.check(ROOT.cid)
    expect(damaged.size).toBe(0)
  })
})

it('audits at once only after a restart of the node, and ends the doubt when samples pass again', async () => {
  await sampler.audit(false, {})
  blocks.delete(String(ROOT.cid))
  await sampler.audit(false, {})
  expect(sampler.isInDoubt).toBe(false)
  await sampler.audit(true, {})
  expect(sampler.isInDoubt).toBe(true)
  state.put(pinOf(LEAF.cid))
  await sampler.audit(true, {})
  expect([sampler.isInDoubt, [...damaged]]).toEqual([false, [String(ROOT.cid)]])
})
