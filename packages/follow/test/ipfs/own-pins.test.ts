import { describe, expect, it } from '@jest/globals'
import { emptyPin } from '@ipfs-cluster/api'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { CID } from 'multiformats/cid'
import { withOwnPins } from '../../src/ipfs/own-pins.ts'
import { PinOrigins } from '../../src/ipfs/pin-origins.ts'
import { temporaryFollower } from '../temporary.ts'

const USERS = CID.parse('bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku')
const OTHER = CID.parse('bafkreifjjcie6lypi6ny7amxnfftagclbuxndqonfipmb64f2km2devei4')
const INIT = { name: 'follower', hasBudget: false, log: { info: () => {} } }

/** A Kubo with recursive pins, one of which is the user's. Its uploads and updates treat names as Kubo does. */
function fakeKubo(overrides: Partial<IpfsConnector> = {}): { ipfs: IpfsConnector; names: Map<string, string> } {
  const names = new Map([[USERS.toString(), 'mine']])
  const ipfs: Partial<IpfsConnector> = {
    findPins: async (type, cids) => new Set(cids.filter((cid) => type === 'recursive' && names.has(cid))),
    pinName: async (cid) => names.get(cid.toString()) ?? '',
    unpin: async (cid) => void names.delete(cid.toString()),
    async pin({ cid, pinUpdate }, { name = '' } = {}) {
      if (!names.has(cid.toString())) names.set(cid.toString(), names.get(String(pinUpdate)) ?? name)
    },
    async putBlocks(blocks) {
      for await (const { cid, pin } of blocks) if (pin === true) names.set(cid.toString(), '')
    },
    ...overrides
  }
  return { ipfs: ipfs as IpfsConnector, names }
}

describe('a follower in a shared Kubo', () => {
  it.each<[string, (ipfs: IpfsConnector, cid: CID) => Promise<void>]>([
    ['an upload', (ipfs, cid) => ipfs.putBlocks([{ cid, data: new Uint8Array(), pin: true }])],
    ["an update of the user's pin", (ipfs, cid) => ipfs.pin({ ...emptyPin(cid), pinUpdate: USERS })]
  ])('names only the new pin of %s', async (_, create) => {
    await using place = await temporaryFollower()
    await using origins = new PinOrigins(place.directory)
    const { ipfs, names } = fakeKubo()
    for (const cid of [USERS, OTHER]) await create(withOwnPins(ipfs, { ...INIT, origins }), cid)
    expect([...names.values()]).toEqual(['mine', 'follower'])
  })

  it('removes only its own pins after a restart, if Kubo reports no names', async () => {
    await using place = await temporaryFollower()
    const { ipfs, names } = fakeKubo({ pinName: async () => '' })
    {
      await using origins = new PinOrigins(place.directory)
      for (const cid of [USERS, OTHER]) await withOwnPins(ipfs, { ...INIT, origins }).pin(emptyPin(cid))
    }
    await using origins = new PinOrigins(place.directory)
    for (const cid of [USERS, OTHER]) await withOwnPins(ipfs, { ...INIT, origins }).unpin(cid)
    expect([...names.keys()]).toEqual([USERS.toString()])
  })

  it.each([
    ['restores the direct pin of the user', false, 'direct'],
    ['keeps a pin that the user has made recursive since', true, 'recursive']
  ])('with a budget %s', async (_, isPinnedAgain, expected) => {
    await using place = await temporaryFollower()
    await using origins = new PinOrigins(place.directory)
    let pin: { type: string; name: string } | undefined = { type: 'direct', name: '' }
    const { ipfs } = fakeKubo({
      findPins: async (type, cids) => new Set(pin?.type === type ? cids : []),
      pinName: async () => pin?.name ?? '',
      async unpin() {
        pin = undefined
      },
      async pin({ maxDepth }, { name = '' } = {}) {
        pin = { type: maxDepth === 0 ? 'direct' : 'recursive', name }
      }
    })
    const follower = withOwnPins(ipfs, { ...INIT, hasBudget: true, origins })
    await follower.pin(emptyPin(USERS))
    if (isPinnedAgain) await ipfs.pin(emptyPin(USERS))
    await follower.unpin(USERS)
    expect(pin).toEqual({ type: expected, name: '' })
  })

  it('fails to unpin if it cannot read the name', async () => {
    await using place = await temporaryFollower()
    await using origins = new PinOrigins(place.directory)
    await origins.put(USERS, { kind: 'go' })
    const { ipfs, names } = fakeKubo({ pinName: () => Promise.reject(new Error('timeout')) })
    await expect(withOwnPins(ipfs, { ...INIT, origins }).unpin(USERS)).rejects.toThrow('timeout')
    expect(names.size).toBe(1)
  })
})
