import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import { abortable } from '@ipfs-cluster/runtime'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { joined, until } from '../helpers.ts'
import { DagBuilder } from '../unixfs/support.ts'
import { ipfs, startGateway } from './support.ts'

const SIZE = 100_000
const dag = new DagBuilder()
const leaf = dag.raw('a'.repeat(SIZE))
const missing = new DagBuilder().raw('b'.repeat(SIZE))
const fileOf = (...parts: CID[]): CID => dag.file(parts.map((cid) => [cid, SIZE]))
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

  it('limits concurrent requests', async () => {
    const { get, open } = await startGateway(dag, { maxRequests: 1 })
    const endless = await open(ipfs(exponential, '?format=tar'))
    expect(await get(ipfs(leaf))).toMatchObject({ status: 429, headers: { 'retry-after': '5' } })
    endless.destroy()
    await until(async () => (await get(ipfs(leaf))).status === 200)
  })

  it('handles pipelined requests in turn, so that one connection cannot take all slots', async () => {
    const { port } = await startGateway(dag, { maxRequests: 2 })
    const request = `HEAD ${ipfs(leaf)} HTTP/1.1\r\nHost: localhost\r\n`
    const socket = connect(port, '127.0.0.1')
    socket.write(`${`${request}\r\n`.repeat(4)}${request}Connection: close\r\n\r\n`)
    expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['200', '200', '200', '200', '200'])
  })

  it('disconnects a client that does not read', async () => {
    const { get, open } = await startGateway(dag, { maxRequests: 1, stallTimeout: 300 })
    const endless = await open(ipfs(exponential, '?format=car&car-dups=y'))
    await until(async () => (await get(ipfs(leaf))).status === 200)
    await expect(joined(endless)).rejects.toMatchObject({ code: 'ECONNRESET' })
  })
})
