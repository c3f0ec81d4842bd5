import { defaultPinOptions } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { beforeAll, describe, expect, it } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import { CID } from 'multiformats/cid'
import { code as RAW } from 'multiformats/codecs/raw'
import { sha256 } from 'multiformats/hashes/sha2'
import { untilConfirmed } from '../../src/proxy/wait-for-pins.ts'

const peer = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } }, { waitForPins: true })

beforeAll(() => until(() => ['freespace', 'tag:group'].every((name) => peer.cluster.metrics.latest(name).length > 0)))

/** A block that the IPFS node lacks until `store` is called. */
async function missingBlock(): Promise<{ cid: CID; text: string; store: () => Promise<unknown> }> {
  const content = randomUUID()
  const cid = CID.createV1(RAW, await sha256.digest(Buffer.from(content)))
  return { cid, text: cid.toString(), store: () => peer.root.proxy('block/put', content) }
}

/** Whether each form of `pin/ls` lists the CID. */
function listings(session: Session, cid: string): Promise<boolean[]> {
  const queries = ['', 'stream=true', `arg=${cid}`, `stream=true&arg=${cid}&arg=${cid}`]
  return Promise.all(queries.map(async (query) => (await session.proxy(`pin/ls?${query}`)).text.includes(`"${cid}"`)))
}

describe.each(['admin', 'user'] as const)('wait_for_pins with the role %s', (role) => {
  it('streams progress, and lists the pin only when it has its replicas', async () => {
    const session = await peer.user({ role })
    const { text, store } = await missingBlock()
    const response = await session.open('proxy', `POST /api/v0/pin/add?arg=${text}&progress=true`)
    expect(await listings(session, text)).not.toContain(true)
    await store()
    const lines = (await response.text()).trim().split('\n')
    expect(lines[0]).toContain('waiting for replicas')
    expect(lines.at(-1)).toBe(`{"Pins":["${text}"]}`)
    expect(await listings(session, text)).not.toContain(false)
    expect(await listings(await peer.user({ role: 'user' }), text)).not.toContain(true)
  })

  it('waits in pin/add without progress, and in pin/update', async () => {
    const session = await peer.user({ role })
    const from = await missingBlock()
    const to = await missingBlock()
    await from.store()
    expect((await session.proxy(`pin/add?arg=${from.text}`)).lines).toEqual([{ Pins: [from.text] }])
    const update = `pin/update?arg=${from.text}&arg=${to.text}&unpin=false`
    const updated = session.proxy(update)
    await until(() => peer.cluster.state.has(to.cid))
    for (const command of [update, `pin/add?arg=${to.text}`, `pin/update?arg=${to.text}&arg=${to.text}`])
      expect((await session.proxy(`${command}&timeout=100ms`)).status).toBeGreaterThanOrEqual(500)
    await to.store()
    expect((await updated).lines).toEqual([{ Pins: [from.text, to.text] }])
  })

  it('resets the connection if an operator removes the pin', async () => {
    const { cid, text } = await missingBlock()
    const response = await (await peer.user({ role })).open('proxy', `POST /api/v0/pin/add?arg=${text}&progress=true`)
    await peer.cluster.unpin(cid, { force: true })
    await expect(response.text()).rejects.toThrow()
  })
})

describe('wait_for_pins', () => {
  it('keeps the options of an existing pin', async () => {
    const { cid, text, store } = await missingBlock()
    const options = { name: 'kept', replicationFactorMin: 1, replicationFactorMax: 2 }
    await store()
    await peer.cluster.pin(cid, { ...defaultPinOptions(), ...options })
    expect((await peer.root.proxy(`pin/add?arg=${text}`)).status).toBe(200)
    expect(await peer.cluster.pinGet(cid)).toMatchObject(options)
  })

  it('lists a sharded pin', async () => {
    const added = await peer.root.add(randomUUID(), 'shard=true&shard-size=1000000&replication-min=1&replication-max=1')
    const { cid } = added.lines.find(({ name }) => name === 'file')
    await until(async () => (await listings(peer.root, cid)).every(Boolean))
  })

  it('does not list a failed request for content that the cluster stores', async () => {
    const { cid, text, store } = await missingBlock()
    const user = await peer.user({ role: 'user' })
    await store()
    await user.proxy(`pin/add?arg=${text}`)
    await peer.cluster.unpin(cid, { force: true })
    await peer.root.proxy(`pin/add?arg=${text}`)
    expect(await listings(user, text)).not.toContain(true)
  })

  it('sums the progress of the peers, without counting retries', async () => {
    const pin = await peer.cluster.pin((await missingBlock()).cid, defaultPinOptions())
    const reports: [string, number][] = [
      ['a', 5],
      ['b', 2],
      ['a', 1],
      ['a', 6]
    ]
    const { state, confirmed } = peer.cluster
    const check: typeof confirmed.check = async (_, options) => {
      const report = reports.shift()
      if (report !== undefined) options?.onProgress?.(...report)
      return report && 'pinning'
    }
    const lines = untilConfirmed({ state, confirmed: { ...confirmed, check } }, [pin], new AbortController().signal)
    expect(await Array.fromAsync(lines, ({ Progress }) => Progress)).toEqual([5, 7, 7, 8])
  })
})
