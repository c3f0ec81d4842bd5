import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { defaultAddParams } from '@ipfs-cluster/api'
import type { Usage } from '@ipfs-cluster/api'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { Block } from '@ipfs-cluster/dag'
import { carOf, falseRoot, randomBlock } from '@ipfs-cluster/testing/core/controllers/sizes/dags'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'

const served = new ServedPeer()

const text = (bytes: number): string => randomBytes(bytes / 2).toString('hex')
const usageOf = async ({ name }: { name: string }): Promise<Usage> => (await served.cluster.access.user(name)).usage
const statusOf = async (session: Session, cid: string): Promise<{ status: string; error: string }> =>
  (await session.rest(`GET /pins/${cid}`)).lines[0].peer_map[PEER]

/** Stores blocks in the IPFS node without a pin. @returns the first CID */
async function store(...blocks: Block[]): Promise<string> {
  const ipfs = ipfsHttp({ nodeMultiaddress: served.node.apiMultiaddr })({})
  await ipfs.putBlocks(blocks).finally(() => ipfs.stop?.())
  return blocks[0]!.cid.toString()
}

/** A DAG whose fetch stalls after 2,000 bytes until `complete` is called. */
async function stallingDag(): Promise<{ cid: string; complete: () => Promise<unknown> }> {
  const first = randomBlock(2000)
  const last = randomBlock(10)
  return { cid: await store(falseRoot([first, last]), first), complete: () => store(last) }
}

describe('adds', () => {
  it('cuts off an endless upload, and releases its reservation', async () => {
    const alice = await served.user({ maxBytes: 1_000_000 })
    async function* endless(): AsyncGenerator<Buffer> {
      for (;;) yield randomBytes(100_000)
    }
    const cluster = served.cluster.as({ api: 'library', role: 'user', user: alice.name })
    const outputs = cluster.add(Readable.from([{ path: '', kind: 'file', content: endless() }]), defaultAddParams())
    await expect(Array.fromAsync(outputs)).rejects.toMatchObject({ code: 'ERR_QUOTA' })
    expect(await usageOf(alice)).toMatchObject({ bytes: 0, pins: 0 })
    expect((await alice.add(text(900_000))).status).toBe(200)
  })

  it('lets one of many parallel uploads finish, and leaves it the whole quota', async () => {
    const { name } = await served.user({ maxBytes: 100 })
    const requests = served.cluster.as({ api: 'library', role: 'user', user: name }).requests!
    const uploads = new Set(await Promise.all(Array.from({ length: 20 }, () => requests.reserve())))
    for (let byte = 0; byte < 100; byte++) {
      for (const upload of uploads) {
        try {
          upload.grow(1)
        } catch {
          uploads.delete(upload)
          await upload[Symbol.asyncDispose]()
        }
      }
    }
    expect(uploads.size).toBe(1)
  })

  it('counts parallel uploads together, and fails only the one that exceeds the quota', async () => {
    const { name } = await served.user({ maxBytes: 100 })
    const requests = served.cluster.as({ api: 'library', role: 'user', user: name }).requests!
    await using first = await requests.reserve()
    await using second = await requests.reserve()
    first.grow(60)
    expect(() => second.grow(41)).toThrow('uploads in progress need at least 101')
    first.grow(40)
  })

  it.each([{ maxBytes: 100 }, { maxPins: 1 }])('refuses an upload in advance when %j is used up', async (quota) => {
    const alice = await served.user(quota)
    expect((await alice.add(text(100), 'raw-leaves=true')).status).toBe(200)
    const cluster = served.cluster.as({ api: 'library', role: 'user', user: alice.name })
    const stalled = new Readable({ read() {} })
    await expect(Array.fromAsync(cluster.add(stalled, defaultAddParams()))).rejects.toThrow('quota exceeded')
    expect((await alice.add(text(2))).status).toBe(403)
  })

  it('stops a loop of uploads and removals at twice the quota', async () => {
    const alice = await served.user({ maxBytes: 1000 })
    for (let i = 0; i < 2; i++) {
      const { cid } = (await alice.add(text(900), 'raw-leaves=true')).lines[0]
      expect((await alice.rest(`DELETE /pins/${String(cid)}`)).status).toBe(200)
    }
    expect((await alice.add(text(202), 'raw-leaves=true')).text).toContain('failed uploads use 800 bytes')
    expect((await alice.add(text(200), 'raw-leaves=true')).status).toBe(200)
    expect(await usageOf(alice)).toMatchObject({ bytes: 200, removedBytes: 1800 })
  })

  it('applies the limit of a token to each upload', async () => {
    const job = await served.user({}, { scope: 'add-only', maxBytes: 1000 })
    expect(await job.add(text(1002))).toMatchObject({
      status: 403,
      text: expect.stringContaining('1 kB per upload')
    })
    for (let i = 0; i < 2; i++) expect((await job.add(text(900))).status).toBe(200)
  })

  it('records the size with the request, so that adds are never in progress', async () => {
    const alice = await served.user()
    await Promise.all(Array.from({ length: 150 }, () => alice.add(text(20), 'raw-leaves=true')))
    expect(await usageOf(alice)).toEqual({ bytes: 3000, pins: 150, inProgress: 0, failed: 0 })
  })
})

describe('leftovers', () => {
  const form = (...files: Uint8Array<ArrayBuffer>[]): FormData => {
    const data = new FormData()
    for (const [i, file] of files.entries()) data.append('file', new Blob([file]), `file${i}`)
    return data
  }
  const storedBytes = async (): Promise<number> => (await served.root.proxy('repo/stat')).lines[0].RepoSize
  const kept = randomBlock(10)
  const junk = (): Block[] => [randomBlock(300_000), randomBlock(300_000)]

  it.each<[string, (user: Session) => Promise<unknown>]>([
    ['refused adds', (user) => user.add(text(1_500_000))],
    ['refused blocks', (user) => user.proxy('block/put?pin=true', ...[1, 2, 3].map(() => randomBytes(400_000)))],
    ['unrelated blocks in a CAR', (user) => user.rest('POST /add?format=car', form(carOf(kept, ...junk())))],
    ['unrelated blocks in an import', (user) => user.proxy('dag/import', carOf(kept, ...junk()))],
    ['imports without their root', (user) => user.proxy('dag/import', carOf(falseRoot([randomBlock(1)]), ...junk()))],
    [
      'files that replace each other',
      (user) => user.proxy('add?wrap-with-directory=true', randomBytes(600_000), 'same name')
    ]
  ])('of %s stop at twice the quota', async (_, upload) => {
    const alice = await served.user({ maxBytes: 1_000_000 })
    const before = await storedBytes()
    // The peer can close the connection of a refused upload.
    for (let i = 0; i < 10; i++) await upload(alice).catch(() => {})
    expect((await usageOf(alice)).removedBytes).toBeGreaterThan(1_000_000)
    expect((await storedBytes()) - before).toBeLessThan(2_100_000)
  })

  it('are not charged for successful uploads', async () => {
    const alice = await served.user({ maxBytes: 1_000_000 })
    const leaves = [randomBlock(1000), randomBlock(1000)]
    await alice.rest('POST /add', form(randomBytes(300_000), randomBytes(10)))
    await alice.rest('POST /add?format=car', form(carOf(falseRoot(leaves), ...leaves)))
    await alice.proxy('dag/import', carOf(falseRoot(leaves.slice(1)), leaves[1]!), carOf(randomBlock(5)))
    await alice.proxy('block/put?pin=true', randomBytes(10), randomBytes(10))
    await alice.proxy('dag/put?pin=true', '{"a":1}')
    expect(await usageOf(alice)).toEqual({ bytes: expect.any(Number), pins: 8, inProgress: 0, failed: 0 })
  })

  it('include a fetch whose request ends before its size is known', async () => {
    const alice = await served.user({ maxBytes: 1000 })
    const { cid } = await stallingDag()
    await alice.rest(`POST /pins/${cid}`)
    await until(async () => ((await usageOf(alice)).removedBytes ?? 0) >= 2000)
  })

  it('include the blocks along a path outside the pins of the user', async () => {
    const alice = await served.user({ maxBytes: 100 })
    const block = falseRoot(Array.from({ length: 9 }, () => kept))
    const pin = `POST /pins/ipfs/${await store(block)}/absent`
    expect((await alice.rest(pin)).status).toBe(500)
    expect([(await usageOf(alice)).removedBytes, (await alice.rest(pin)).status]).toEqual([block.data.length, 403])
  })

  it('stop a loop of pins and unpins at twice the quota on pins', async () => {
    const alice = await served.user({ maxPins: 3 })
    const statuses: number[] = []
    for (let i = 0; i < 7; i++) {
      const path = `/pins/${await store(randomBlock(10))}`
      statuses.push((await alice.rest(`POST ${path}`)).status)
      await alice.rest(`DELETE ${path}`)
    }
    expect(statuses).toEqual([200, 200, 200, 200, 200, 200, 403])
  })

  it.each(['add', 'block/put?pin=true'])('create no pin if %s has more roots than the quota', async (command) => {
    const alice = await served.user({ maxPins: 2 })
    const files = [1, 2, 3].map(() => randomBytes(10))
    await alice.send('proxy', `POST /api/v0/${command}`, form(...files))
    expect(await usageOf(alice)).toMatchObject({ pins: 0, removedPins: 2 })
  })
})

describe('pins by CID', () => {
  it('counts parallel fetches together', async () => {
    const alice = await served.user({ maxBytes: 3000 })
    for (const { cid } of [await stallingDag(), await stallingDag()]) await alice.rest(`POST /pins/${cid}`)
    await until(async () => (await usageOf(alice)).failed === 1)
    expect((await usageOf(alice)).inProgress).toBe(1)
  })

  it('stops a fetch above the quota, and resumes it only for a new request', async () => {
    const alice = await served.user({ maxBytes: 1000 })
    const bob = await served.user()
    const { cid, complete } = await stallingDag()
    await alice.rest(`POST /pins/${cid}`)
    await until(async () => (await statusOf(served.root, cid)).status === 'pin_error')
    expect((await statusOf(alice, cid)).error).toMatch(/^quota exceeded: 0 bytes of 1 kB/)
    await complete()
    await served.root.rest(`POST /pins/${cid}/recover`)
    await until(async () => (await statusOf(served.root, cid)).status === 'pin_error')
    expect((await statusOf(served.root, cid)).error).toContain('the fetch was stopped')
    await bob.rest(`POST /pins/${cid}`)
    await until(async () => (await usageOf(bob)).bytes > 2000)
    expect(await usageOf(alice)).toMatchObject({ bytes: 0, pins: 1, inProgress: 0, failed: 1 })
    expect((await alice.rest(`POST /pins/${cid}`)).status).toBe(403)
  })

  it('stops a fetch whose request was removed', async () => {
    const alice = await served.user()
    const { cid } = await stallingDag()
    await alice.rest(`POST /pins/${cid}`)
    await alice.rest(`DELETE /pins/${cid}`)
    await until(async () => (await statusOf(served.root, cid)).error.includes('the fetch was stopped'))
  })

  it.each(['user', 'operator'] as const)('continues a fetch for another %s', async (role) => {
    const alice = await served.user({ maxBytes: 1000 })
    const other = await served.user({ role })
    const { cid, complete } = await stallingDag()
    for (const session of [other, alice]) await session.rest(`POST /pins/${cid}`)
    if (role === 'user') await until(async () => (await usageOf(alice)).failed === 1)
    await complete()
    await until(async () => (await usageOf(alice)).failed === 1 && (await statusOf(other, cid)).status === 'pinned')
  })

  it('admits only as many quick fetches as fit together', async () => {
    const alice = await served.user({ maxBytes: 1000 })
    const blocks = Array.from({ length: 10 }, () => randomBlock(300))
    for (const { cid } of blocks) await alice.rest(`POST /pins/${cid.toString()}`)
    await store(...blocks)
    await until(async () => (await usageOf(alice)).inProgress === 0)
    expect(await usageOf(alice)).toMatchObject({ bytes: 900, failed: 7 })
  })
})

it('lists sizes only on request, and only those of the caller', async () => {
  const alice = await served.user()
  const bob = await served.user()
  const { cid } = (await alice.add(text(100), 'raw-leaves=true')).lines[0]
  for (const path of ['/allocations?', '/allocations?limit=5&', `/allocations/${String(cid)}?`]) {
    const [pin] = (await alice.rest(`GET ${path}`)).lines
    expect(pin).not.toHaveProperty('size')
    expect((await alice.rest(`GET ${path}size=true`)).lines).toEqual([{ ...pin, size: 100 }])
    expect((await bob.rest(`GET ${path}size=true`)).text).not.toContain('size')
  }
})
