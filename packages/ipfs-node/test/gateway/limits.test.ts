import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import { abortable } from '@ipfs-cluster/runtime'
import { joined, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { DagBuilder } from '../unixfs/support.ts'
import { ipfs, startGateway } from './support.ts'

const SIZE = 100_000
const dag = new DagBuilder()
const leaf = dag.raw('a'.repeat(SIZE))
const missing = new DagBuilder().raw('b'.repeat(SIZE))
const fileOf = (...parts: CID[]): CID => dag.file(parts.map((cid) => [cid, SIZE]))
const large = fileOf(...Array.from({ length: 2000 }, () => leaf))
const exponential = Array.from({ length: 40 }).reduce<CID>((below) => dag.directory({ a: below, b: below }), leaf)

/** Waits for missing blocks, like a node whose peers do not have them. */
const blocks: BlockReader = {
  get: (cid, options = {}) =>
    cid.equals(missing) && options.offline !== true
      ? abortable(new Promise<never>(() => {}), options)
      : dag.blocks.get(cid, options)
}

describe('the gateway', () => {
  it.each(['', '?format=car', '?format=tar'])(
    'aborts the response to "%s" at a missing or denied block',
    async (query) => {
      const { get, denied } = await startGateway(dag)
      const forbidden = dag.raw('c'.repeat(SIZE))
      denied.add(`${forbidden.toString()}/`)
      for (const part of [missing, forbidden]) {
        await expect(get(ipfs(fileOf(leaf, part), query))).rejects.toMatchObject({ code: 'ECONNRESET' })
      }
    }
  )

  it('stops waiting for a block', async () => {
    const { get } = await startGateway(dag, { stallTimeout: 200, admit: () => ({ blocks }) })
    expect((await get(ipfs(missing))).status).toBe(504)
    await expect(get(ipfs(fileOf(leaf, missing)))).rejects.toMatchObject({ code: 'ECONNRESET' })
  })

  it('does not wait with only-if-cached, or for a block outside of the range', async () => {
    const { get } = await startGateway(dag, { admit: () => ({ blocks }) })
    expect((await get(ipfs(missing), { 'Cache-Control': 'only-if-cached' })).status).toBe(412)
    expect((await get(ipfs(fileOf(missing, leaf)), { Range: 'bytes=-2' })).text).toBe('aa')
  })

  it('sends each block of an exponential DAG once', async () => {
    const { get } = await startGateway(dag)
    expect((await get(ipfs(exponential, '?format=car'))).bytes.length).toBeLessThan(2 * SIZE)
  })

  it('refuses a request that exceeds the memory of a client, and names the limit', async () => {
    const { get } = await startGateway(dag, { maxMemory: 256 << 10 })
    expect(await get(ipfs(leaf))).toMatchObject({
      status: 429,
      headers: { 'retry-after': '5' },
      text: expect.stringContaining('128 KiB of memory')
    })
  })

  it.each([
    ['a file', () => ipfs(large)],
    ['an archive', () => ipfs(dag.directory({ a: large, b: exponential }), '?format=tar')],
    ['a CAR', () => ipfs(exponential, '?format=car&car-dups=y')]
  ])('ends idle downloads of %s to serve a client that reads', async (_, path) => {
    let first: AbortSignal | undefined
    const { get, open } = await startGateway(dag, {
      maxMemory: 6 << 20,
      admit: (_, { signal }) => ((first ??= signal), {})
    })
    const idle = []
    // A download counts as idle only once it has filled the buffers of its socket.
    do idle.push((await open(path()).catch(() => undefined))?.on('error', () => {}))
    while (first?.aborted !== true)
    await until(async () => (await get(ipfs(fileOf(leaf, leaf)))).bytes.length === 2 * SIZE)
    await expect(joined(idle[0]!)).rejects.toMatchObject({ code: 'ECONNRESET' })
    for (const each of idle) each?.destroy()
  })

  it('handles pipelined requests in turn, so that one connection cannot take all memory', async () => {
    const { port } = await startGateway(dag, { maxMemory: 512 << 10 })
    const request = `HEAD ${ipfs(leaf)} HTTP/1.1\r\nHost: localhost\r\n`
    const socket = connect(port, '127.0.0.1')
    socket.write(`${`${request}\r\n`.repeat(4)}${request}Connection: close\r\n\r\n`)
    expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['200', '200', '200', '200', '200'])
  })

  it('disconnects a client that does not read', async () => {
    let signal: AbortSignal | undefined
    const { open } = await startGateway(dag, {
      stallTimeout: 300,
      admit: (_, options) => {
        signal = options.signal
        return {}
      }
    })
    const endless = await open(ipfs(exponential, '?format=car&car-dups=y'))
    await until(async () => signal?.aborted === true)
    await expect(joined(endless)).rejects.toMatchObject({ code: 'ECONNRESET' })
  })
})
