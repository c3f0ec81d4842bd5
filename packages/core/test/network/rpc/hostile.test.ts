import { serve } from '@ipfs-cluster/gorpc'
import type { RpcClient, RpcHandlers, RpcServerInit } from '@ipfs-cluster/gorpc'
import { collect, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { readVector } from '@ipfs-cluster/testing/core/vectors'
import { clientOn, fromHex, readAll, Slow, slowService, TwoPeers } from '@ipfs-cluster/testing/gorpc/support'
import { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { msgpack } from '../../../src/state/codec/index.ts'
import { SERVICES } from '../../../src/network/rpc/services.ts'
import type { FrameVector } from './helpers.ts'

const unhandled: unknown[] = []
const keep = (reason: unknown): void => void unhandled.push(reason)
let peers: TwoPeers

async function startPeers(init: RpcServerInit = {}): Promise<void> {
  peers = await new TwoPeers(
    [
      serve(SERVICES.Cluster, { Version: () => ({ version: '1' }) } as unknown as RpcHandlers<typeof SERVICES.Cluster>),
      slowService()
    ],
    { server: { requestTimeout: 500, ...init } }
  ).start()
}

beforeEach(() => {
  unhandled.length = 0
  process.on('unhandledRejection', keep)
})

afterEach(async () => {
  await peers.stop()
  await new Promise((resolve) => setImmediate(resolve))
  process.off('unhandledRejection', keep)
  expect(unhandled).toEqual([])
  expect(peers.lines).toEqual([])
})

/** The server must work normally after any input. */
async function expectAlive(): Promise<void> {
  expect(await peers.client.call(PEER, SERVICES.Cluster.Version, {})).toEqual({ version: '1' })
}

type Ending = 'closeWrite' | 'abort' | 'close'

async function send(bytes: Uint8Array, ending: Ending): Promise<void> {
  const stream = await peers.open()
  await stream.write(bytes).catch(() => {})
  if (ending === 'closeWrite') await stream.closeWrite()
  else if (ending === 'close') await stream.close()
  else stream.abort(new Error('gone'))
  await readAll(stream).catch(() => {})
}

const requests = (await readVector<FrameVector[]>('gorpc_frames.json')).map(({ extra }) => fromHex(extra.request_hex))
const endings = fc.constantFrom<Ending>('closeWrite', 'abort', 'close')

describe('a hostile caller', () => {
  it('may send any bytes and end in any way', async () => {
    await startPeers()
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), endings, send), { numRuns: 300 })
    await expectAlive()
  })

  it('may cut a request short anywhere, or change any byte of it', async () => {
    await startPeers()
    const request = fc.constantFrom(...requests)
    await fc.assert(
      fc.property(request, fc.nat(), fc.nat(255), endings, async (bytes, at, byte, ending) => {
        await send(bytes.subarray(0, at % bytes.length), ending)
        const changed = Uint8Array.from(bytes)
        changed[at % bytes.length] = byte
        await send(changed, ending)
      }),
      { numRuns: 150 }
    )
    await expectAlive()
  })

  const HEADER = '82a44e616d65a4536c6f77a64d6574686f64a2446f'
  it.each(['dbffffffff', 'c6ffffffff', 'ddffffffff', 'dfffffffff', 'c9ffffffff00', '91'.repeat(70_000)])(
    'gains nothing by a length it does not send: %.12s',
    async (lie) => {
      await startPeers()
      for (const hex of [lie, HEADER + lie]) {
        const stream = await peers.open()
        const before = process.memoryUsage().arrayBuffers
        await stream.write(fromHex(hex))
        // Rejected at once, before the caller has finished its request.
        expect(await readAll(stream)).not.toBe('')
        expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(8 * 1024 * 1024)
      }
      await expectAlive()
    }
  )

  it('that sends nothing is reset after a while', async () => {
    await startPeers({ requestTimeout: 20 })
    for (const hex of ['', '82a44e616d', HEADER, HEADER + 'da0100']) {
      const stream = await peers.open()
      await stream.write(fromHex(hex))
      await expect(readAll(stream)).rejects.toThrow('stream reset')
    }
  })

  it('cannot keep a call of an open method forever', async () => {
    await startPeers({ openCallTimeout: 20 })
    const stream = await peers.open()
    await stream.write(fromHex('82a44e616d65a4536c6f77a64d6574686f64a25374'))
    await expect(readAll(stream)).rejects.toThrow('stream reset')
  })

  it('that reads no replies is reset after a while', async () => {
    const big = serve(Slow, { Do: () => 'x'.repeat(1_000_000), St: async function* () {} })
    peers = await new TwoPeers([big], { server: { replyTimeout: 20 } }).start()
    const stream = await peers.open()
    await stream.write(fromHex(HEADER + 'a0'))
    await until('the other side has noticed', () => stream.broken.aborted)
  })

  it('has a small argument limit for open methods', async () => {
    await startPeers({ maxOpenArgumentBytes: 1000 })
    const asking = peers.client.call(PEER, Slow.Do, 'x'.repeat(2000))
    await expect(asking).rejects.toMatchObject({
      code: 'ERR_RPC_SERVER',
      message: expect.stringContaining('value of 2003 bytes or more') as unknown
    })
    await expectAlive()
  })

  it('has a limited number of concurrent calls, without effect on others', async () => {
    await startPeers({ maxCallsPerPeer: 3, maxCalls: 5 })
    const open: MemoryStream[] = []
    for (let i = 0; i < 4; i++) open.push(await peers.open('hostile'))
    expect(open.map(({ broken }) => broken.aborted)).toEqual([false, false, false, true])
    await expectAlive()
    for (let i = 0; i < 3; i++) open.push(await peers.open('accomplice'))
    expect(open.map(({ broken }) => broken.aborted)).toEqual([false, false, false, true, false, false, true])
    for (const stream of open) stream.abort(new Error('gone'))
    // Their slots are freed once the server has noticed.
    for (let left = 3; left > 0;) {
      const stream = await peers.open('hostile')
      if (!stream.broken.aborted) left--
      await new Promise((resolve) => setImmediate(resolve))
    }
    expect(peers.lines.splice(0)).toEqual(['too many concurrent calls: reset a call from hostile'])
  })

  it('has fewer concurrent calls if it is not trusted', async () => {
    await startPeers({ maxCallsPerPeer: 3, maxCallsPerUntrustedPeer: 1 })
    peers.isTrusted = false
    const streams = [await peers.open('stranger'), await peers.open('stranger')]
    expect(streams.map(({ broken }) => broken.aborted)).toEqual([false, true])
    await expectAlive()
    expect(peers.lines.splice(0)).toEqual([expect.stringContaining('too many concurrent calls: limiting stranger')])
  })

  it('cannot take the slots of trusted peers with many identities', async () => {
    await startPeers({ maxCalls: 12, maxUntrustedCalls: 8 })
    peers.isTrusted = false
    const streams: MemoryStream[] = []
    for (let i = 0; i < 100; i++) streams.push(await peers.open(`stranger ${i}`))
    expect(streams.filter(({ broken }) => !broken.aborted)).toHaveLength(8)
    peers.isTrusted = true
    await expectAlive()
    expect(peers.lines.splice(0)).toEqual([expect.stringContaining('the limit is 8 for all untrusted peers')])
  })
})

describe('a hostile server', () => {
  async function answering(bytes: Uint8Array, end: Ending): Promise<RpcClient> {
    const [here, there] = MemoryStream.pair()
    await there.write(bytes)
    if (end === 'abort') there.abort(new Error('gone'))
    else await there[end]()
    return clientOn(here)
  }

  async function ask(bytes: Uint8Array, end: Ending): Promise<void> {
    const unary = (await answering(bytes, end)).call(PEER, SERVICES.PinTracker.Status, ARGUMENT)
    const streaming = collect((await answering(bytes, end)).stream(PEER, SERVICES.PinTracker.StatusAll, [0]))
    for (const result of await Promise.allSettled([unary, streaming])) {
      if (result.status === 'rejected') expect(result.reason).toBeInstanceOf(Error)
    }
  }

  const ARGUMENT = msgpack.decodeMsgpack(msgpack.cid, requests[3]!.subarray(-39))

  it('may answer with any bytes: the call ends', async () => {
    await startPeers()
    const answers = fc.oneof(fc.uint8Array({ maxLength: 100 }), fc.constantFrom(...requests))
    await fc.assert(
      fc.property(answers, endings, async (bytes, end) => {
        await ask(bytes, end)
      }),
      { numRuns: 200 }
    )
  })

  it('cannot send more than the method allows', async () => {
    await startPeers()
    const method = { ...Slow.Do, maxReplyBytes: 1000 }
    const answer = Buffer.concat([msgpack.encodeMsgpack(msgpack.empty, {}), fromHex('db00001000')])
    await expect((await answering(answer, 'closeWrite')).call(PEER, method, '')).rejects.toMatchObject({
      code: 'ERR_BAD_ENCODING',
      message: expect.stringContaining('value of 4101 bytes') as unknown
    })
  })

  it('that ends within a response is not trusted', async () => {
    await startPeers()
    const header = msgpack.encodeMsgpack(msgpack.empty, {})
    const unary = (await answering(header, 'closeWrite')).call(PEER, SERVICES.Cluster.ID, {})
    await expect(unary).rejects.toMatchObject({ code: 'ERR_STREAM' })
    const one = Buffer.concat([header, header, header])
    const replies = collect((await answering(one, 'closeWrite')).stream(PEER, SERVICES.Cluster.IDStream, []))
    await expect(replies).rejects.toMatchObject({ code: 'ERR_STREAM' })
  })
})
