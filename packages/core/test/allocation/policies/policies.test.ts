import { controlOf, defaultPinOptions } from '@ipfs-cluster/api'
import type { Metric, PeerOverview, Pin, PinOptions, Policy } from '@ipfs-cluster/api'
import { HOLDERS } from '@ipfs-cluster/testing/core/peer/coded-peer'
import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import type { ClusterState } from '../../../src/health/index.ts'
import { policyCheck } from '../../../src/health/policy-check.ts'
import type { Cluster } from '../../../src/peer/index.ts'

/** In the order of their free space. */
const [US1 = '', US2 = '', PARIS1 = '', PARIS2 = '', BERLIN = ''] = HOLDERS
const TAGS = new Map([
  [US1, { region: 'us', site: 'ohio' }],
  [US2, { region: 'us', site: 'ohio' }],
  [PARIS1, { region: 'eu', site: 'paris' }],
  [PARIS2, { region: 'eu', site: 'paris' }],
  [BERLIN, { region: 'eu', site: 'berlin' }]
])
const US: Policy = { name: 'us', replicas: { min: 2, max: 2 }, require: { region: ['us'] } }
const EU: Policy = { ...US, name: 'eu', require: { region: ['eu'] }, spread: { tag: 'site', atLeast: 2 } }
const cidOf = (n: number): CID => CID.createV1(0x55, identity.digest(Uint8Array.of(n)))
const IN_EU = { metadata: { policy: 'eu' } }

let peer: TestPeer
let cluster: Cluster
let down: string | undefined

const pin = (options: Partial<PinOptions> = {}, n = 1): Promise<Pin> =>
  cluster.pin(cidOf(n), { ...defaultPinOptions(), ...options })

async function health(peers: Partial<PeerOverview>[] = []): Promise<unknown> {
  return policyCheck.find({ policies: await peer.useCases.policySurvey.report(), peers } as ClusterState)
}

beforeEach(async () => {
  down = undefined
  const latest = (name: string): Metric[] =>
    [...TAGS.keys()]
      .map((id, i) => ({
        name,
        peer: id,
        value: '1000000000000',
        weight: BigInt((9 - i) * 1e12),
        valid: true,
        expire: 0n,
        receivedAt: 0n,
        partitionable: false
      }))
      .filter((metric) => metric.peer !== down)
  peer = await new TestPeer({
    peerTable: { members: () => [], tags: () => TAGS, isForgotten: () => false },
    metrics: { latest, names: () => ['ping', 'freespace', 'tag:group'], alerts: () => [] }
  }).start()
  cluster = peer.cluster
})
afterEach(() => peer.stop())

it('treats "policy" as ordinary metadata until a policy exists, and then reports such pins', async () => {
  expect(await pin({ metadata: { policy: 'gdpr' } })).toMatchObject({ replicationFactorMin: -1 })
  expect(await health()).toBeUndefined()
  await cluster.policies.set(EU)
  await expect(pin({ metadata: { policy: 'gdpr' } }, 2)).rejects.toMatchObject({ code: 'ERR_UNKNOWN_POLICY' })
  expect(await health()).toMatchObject({ detail: expect.stringContaining('"gdpr" does not exist') })
  expect(await cluster.changePin(cidOf(1), { name: 'renamed' })).toMatchObject({ name: 'renamed' })
})

describe('with policies', () => {
  beforeEach(async () => {
    for (const policy of [EU, US]) await cluster.policies.set(policy)
  })

  it('allocates by tags and spread, and keeps the policy when the CID is pinned again', async () => {
    const expected = { ...IN_EU, allocations: [PARIS1, BERLIN], replicationFactorMin: 2, replicationFactorMax: 2 }
    expect(await pin(IN_EU)).toMatchObject(expected)
    await cluster.policies.setDefault('us')
    expect(await pin()).toMatchObject(expected)
    expect(await health()).toBeUndefined()
  })

  it('explains an allocation by the tag of the spread', async () => {
    await pin(IN_EU)
    const { allocation } = await cluster.explain(cidOf(1))
    expect(Object.keys(allocation?.peers[0]?.values ?? {})).toEqual([`tag:${EU.spread?.tag}`, 'freespace'])
  })

  it('keeps a full peer that has a replica and completes the spread', async () => {
    await pin({ replicationFactorMin: 5, replicationFactorMax: 5 })
    peer.useCases.holdings.fullPeers = () => [BERLIN]
    expect((await pin(IN_EU)).allocations?.slice(0, 2)).toEqual([PARIS1, BERLIN])
  })

  it('applies the default only to pins without replication options', async () => {
    await cluster.policies.setDefault('eu')
    expect(await pin()).toMatchObject(IN_EU)
    expect(await cluster.changePin(cidOf(2), {}, { create: true })).toMatchObject(IN_EU)
    expect(await pin({ replicationFactorMin: 1, replicationFactorMax: 1 }, 3)).toMatchObject({ allocations: [US1] })
  })

  it.each([{ replicationFactorMin: 1 }, { replicationFactorMax: -1 }, { userAllocations: [US1] }])(
    'refuses %j',
    async (options) => {
      const conflict = { code: 'ERR_POLICY_CONFLICT' }
      await expect(pin({ ...IN_EU, ...options })).rejects.toMatchObject(conflict)
      await pin(IN_EU)
      await expect(pin(options)).rejects.toMatchObject(conflict)
      await expect(cluster.changePin(cidOf(1), options)).rejects.toMatchObject(conflict)
    }
  )

  it('names the setting that refuses a pin', async () => {
    down = BERLIN
    await expect(pin(IN_EU)).rejects.toThrow('spread.at_least=2: the available peers have 1 of the 2 required values')
    await cluster.policies.set({ ...EU, require: { region: ['mars'] } })
    await expect(pin(IN_EU)).rejects.toThrow('require.region=mars excludes 5 of 5 peers')
    expect(await cluster.state.has(cidOf(1))).toBe(false)
  })

  it('keeps the former peers allocated when a pin changes its policy, even twice', async () => {
    await pin(IN_EU)
    expect(await cluster.changePin(cidOf(1), { metadata: { policy: 'us' } })).toMatchObject({
      allocations: [US1, US2, PARIS1, BERLIN],
      metadata: { 'ipfs-cluster.leaving': `${PARIS1} ${BERLIN}` }
    })
    expect(await cluster.changePin(cidOf(1), IN_EU)).toMatchObject({ allocations: [PARIS1, BERLIN, US1, US2] })
  })

  it('keeps the replacement of a pin through a transition', async () => {
    await pin(IN_EU)
    await cluster.pin(cidOf(2), defaultPinOptions(), { supersedes: cidOf(1) })
    const moved = await peer.useCases.pinning.change(cidOf(1), { metadata: { policy: 'us' } }, { transitionFrom: 'eu' })
    expect(controlOf(moved).leaving).toEqual([PARIS1, BERLIN])
    expect(controlOf(moved).replacedBy?.cid).toEqual(cidOf(2))
  })

  it('counts a move as a violation if it has not finished after an hour', async () => {
    await pin(IN_EU)
    await cluster.changePin(cidOf(1), { metadata: { policy: 'us' } })
    expect(await health()).toBeUndefined()
    const later = Date.now() + 61 * 60_000
    using _ = jest.spyOn(Date, 'now').mockReturnValue(later)
    expect(await health()).toMatchObject({
      text: '1 pin violates its placement policy',
      detail: expect.stringContaining('still moving away from')
    })
  })

  it('applies an edit to new allocations, and only reports existing pins', async () => {
    await pin(IN_EU)
    const { usage } = await cluster.policies.set({ ...US, name: 'eu' })
    expect(usage).toMatchObject({ pins: 1, violations: 1 })
    expect(await health()).toMatchObject({ text: '1 pin violates its placement policy' })
    expect(await health([{ peername: 'paris', state: 'down', allocated: 1 }])).toMatchObject({
      advice: 'return paris to service, or add a peer that the policy allows'
    })
    expect(await cluster.changePin(cidOf(1), { name: 'renamed' })).toMatchObject({ allocations: [PARIS1, BERLIN] })
    expect(await pin({ pinUpdate: cidOf(1) }, 2)).toMatchObject({ allocations: [US1, US2] })
  })

  it('rejects cycles, missing successors and outdated versions', async () => {
    const { policies } = cluster
    const { version } = await policies.get('eu')
    await policies.set({ ...EU, after: { age: 1e9, policy: 'us' } }, { ifVersion: version })
    await expect(policies.set({ ...US, after: { age: 1e9, policy: 'eu' } })).rejects.toThrow('cycle: us -> eu -> us')
    await expect(policies.set({ ...US, after: { age: 1e9, policy: 'x' } })).rejects.toThrow('"x" does not exist')
    for (const ifVersion of [version, null])
      await expect(policies.set(EU, { ifVersion })).rejects.toMatchObject({ code: 'ERR_POLICY_CHANGED' })
    await expect(policies.remove('us')).rejects.toThrow('"eu" transitions to it')
  })

  it('removes only an unused policy, which still applies to an add that was running', async () => {
    await pin(IN_EU)
    await expect(cluster.policies.remove('eu')).rejects.toThrow('1 pin uses it')
    await cluster.unpin(cidOf(1))
    await cluster.policies.remove('eu')
    await expect(pin(IN_EU)).rejects.toMatchObject({ code: 'ERR_UNKNOWN_POLICY' })
    expect(await cluster.policies.list()).toHaveLength(1)
    await peer.useCases.pinning.pinAdded([cidOf(1)], { ...defaultPinOptions(), ...IN_EU }, [PARIS1, BERLIN])
    expect((await cluster.policies.list())[0]).toMatchObject({ removed: true, usage: { pins: 1, violations: 0 } })
  })

  it('limits users to their policies, and keeps the first policy of a shared CID', async () => {
    await peer.useCases.users.add('ann', { policy: 'eu' })
    await peer.useCases.users.add('bob', { allowedPolicies: ['us'] })
    const inUs = { ...defaultPinOptions(), metadata: { policy: 'us' } }
    const as = (user: string): Cluster => cluster.as({ api: 'library', user, role: 'user' })
    await expect(as('ann').pin(cidOf(1), inUs)).rejects.toThrow('Use one of: eu')
    await as('ann').pin(cidOf(1), defaultPinOptions())
    await as('bob').pin(cidOf(1), inUs)
    expect(await cluster.pinGet(cidOf(1))).toMatchObject({ ...IN_EU, allocations: [PARIS1, BERLIN] })
    await expect(cluster.policies.remove('us')).rejects.toThrow('the user "bob" has it')
  })
})

describe('explicit factors for a pin with a policy', () => {
  const FACTORS = { replicationFactorMin: 2, replicationFactorMax: 3 }
  const REPLACED = { ...FACTORS, warning: expect.stringContaining('replaced the default policy "eu"') }

  beforeEach(async () => {
    for (const policy of [EU, US]) await cluster.policies.set(policy)
    await cluster.policies.setDefault('eu')
  })

  it.each<[string, () => Promise<Pin>]>([
    ['a new pin request', () => pin(FACTORS)],
    ['a change', () => cluster.changePin(cidOf(1), { replicationFactorMax: 3 })],
    ['a change that may create the pin', () => cluster.changePin(cidOf(1), FACTORS, { create: true })]
  ])('replace the default policy in %s, on the same peers', async (_, change) => {
    await pin()
    expect(await change()).toMatchObject({ ...REPLACED, allocations: [PARIS1, BERLIN] })
    expect((await cluster.pinGet(cidOf(1))).metadata?.policy).toBeUndefined()
    expect(await change()).not.toHaveProperty('warning')
  })

  it('keep the default policy if they are its own', async () => {
    await pin()
    const repinned = await pin({ replicationFactorMin: 2, replicationFactorMax: 2 })
    expect(repinned).toMatchObject(IN_EU)
    expect(repinned).not.toHaveProperty('warning')
  })

  it('leave the pin as it is if they cannot be applied', async () => {
    const before = await pin()
    await expect(pin({ replicationFactorMin: 9, replicationFactorMax: 9 })).rejects.toThrow('not enough peers')
    await expect(cluster.changePin(cidOf(1), { replicationFactorMin: 3 })).rejects.toThrow('larger than max')
    expect((await cluster.pinGet(cidOf(1))).metadata).toEqual(before.metadata)
  })

  it('do not replace a policy that the request names, or that is no longer the default', async () => {
    await pin()
    await expect(pin({ ...IN_EU, ...FACTORS })).rejects.toMatchObject({ code: 'ERR_POLICY_CONFLICT' })
    await cluster.policies.setDefault('us')
    await expect(pin({ replicationFactorMin: 3 })).rejects.toThrow(
      `"ipfs-cluster-ctl pin set --policy '' --rmin 3 --rmax 3 ${String(cidOf(1))}"`
    )
  })
})
