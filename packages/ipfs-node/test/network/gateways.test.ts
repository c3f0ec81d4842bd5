import { rawBlock } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { Neighbors } from '@ipfs-cluster/testing/ipfs-node/exchange/neighbors'
import { after } from '@ipfs-cluster/testing/ipfs-node/support'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import type { PeerInfo } from '@libp2p/interface'
import { defaultLogger } from '@libp2p/logger'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { MAX_UNPROVEN_REQUESTS } from '../../src/network/defaults.ts'
import { Gateways } from '../../src/network/gateways.ts'
import type { GatewaysInit } from '../../src/network/gateways.ts'

const { cid, bytes } = rawBlock('block')

/** All gateways claim the same peer ID. */
const gateway = (name: string): PeerInfo => ({
  id: peerIdFromString('12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'),
  multiaddrs: [multiaddr(`/dns4/${name}.example.org/tcp/443/https`)]
})

type Behavior = (body: ReadableStreamDefaultController<Uint8Array>) => unknown

const respondWith =
  (block: Uint8Array): Behavior =>
  (body) => {
    body.enqueue(block)
    body.close()
  }
const silent: Behavior = () => new Promise(() => {})
const trickling: Behavior = (body) => new Promise(setImmediate).then(() => body.enqueue(Uint8Array.of(0)))

/** Replaces `fetch`. Gateways without a behavior are silent. */
function setUp(behaviors: Record<string, Behavior>, init: GatewaysInit): { gateways: Gateways; signal: AbortSignal } {
  jest.spyOn(globalThis, 'fetch').mockImplementation(async (url, { signal } = {}) => {
    const [name = ''] = new URL(url instanceof Request ? url.url : url).hostname.split('.')
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => signal?.addEventListener('abort', () => controller.error(signal.reason)),
      pull: async (controller) => void (await (behaviors[name] ?? silent)(controller))
    })
    return new Response(body)
  })
  const end = new AbortController()
  after(async () => end.abort())
  const { reputation } = new Neighbors()
  return { gateways: new Gateways({ logger: defaultLogger(), reputation }, init), signal: end.signal }
}

afterEach(() => void jest.restoreAllMocks())

describe('HTTP gateways', () => {
  it.each([
    ['silent', silent, 50],
    ['trickling', trickling, 50],
    ['lying', respondWith(Buffer.from('other')), undefined]
  ])('are not asked again after they were %s', async (_how, hostile, timeout) => {
    const { gateways, signal } = setUp({ hostile }, { timeout })
    await expect(gateways.fetch(gateway('hostile'), cid, signal)).rejects.toThrow(Error)
    await expect(gateways.fetch(gateway('hostile'), cid, signal)).rejects.toThrow('skipped for now')
  })

  it('are asked at their next address if one fails', async () => {
    const dead: Behavior = (body) => body.error(new Error('network is unreachable'))
    const { gateways, signal } = setUp({ dead, alive: respondWith(bytes) }, {})
    const multiaddrs = [...gateway('dead').multiaddrs, multiaddr('/dns/alive.example.org/tcp/443/tls/http')]
    expect(Buffer.from(await gateways.fetch({ ...gateway('dead'), multiaddrs }, cid, signal))).toEqual(bytes)
  })

  it('are cut off after the maximum size of a block', async () => {
    let sent = 0
    const endless: Behavior = (body) => {
      sent += 1 << 16
      body.enqueue(new Uint8Array(1 << 16))
    }
    const { gateways, signal } = setUp({ endless }, {})
    await expect(gateways.fetch(gateway('endless'), cid, signal)).rejects.toThrow()
    expect(sent).toBeLessThan(3 << 20)
  })

  it('that are unresponsive do not delay a working gateway', async () => {
    const behaviors = { honest: respondWith(bytes), turncoat: respondWith(bytes) }
    const { gateways, signal } = setUp(behaviors, { timeout: 600_000, hedgeDelay: 10 })
    for (const name of Object.keys(behaviors)) await gateways.fetch(gateway(name), cid, signal)
    behaviors.turncoat = silent
    for (let i = 0; i < MAX_UNPROVEN_REQUESTS; i++) gateways.fetch(gateway(`silent${i}`), cid, signal).catch(() => {})
    const received = Promise.withResolvers<Uint8Array>()
    await gateways.askProven(cid, signal, received.resolve)
    expect(Buffer.from(await received.promise)).toEqual(bytes)
  })
})
