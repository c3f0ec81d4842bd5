import { clientOn, Slow, slowService, TwoPeers } from '@ipfs-cluster/testing/gorpc/support'
import { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { PEER } from '@ipfs-cluster/testing/peers'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { defineService, serve, streaming, unary } from '../src/index.ts'
import { text } from '../src/msgpack/index.ts'

const Store = defineService('Store', { Put: unary(text, text, 'trusted'), PutAll: streaming(text, text, 'trusted') })

describe.each([false, true])('a caller that is revoked, with persistent streams: %s', (isPersistent) => {
  let peers: TwoPeers
  afterEach(() => peers.stop())

  async function start(): Promise<string[]> {
    const stored: string[] = []
    const service = serve(Store, {
      Put: (value) => String(stored.push(value)),
      async *PutAll(values) {
        for await (const value of values) yield String(stored.push(value))
      }
    })
    peers = await new TwoPeers([service], { isPersistent }).start()
    return stored
  }

  it('is refused at its next call', async () => {
    const stored = await start()
    await peers.client.call(PEER, Store.Put, 'before')
    peers.isTrusted = false
    await expect(peers.client.call(PEER, Store.Put, 'after')).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
    expect(stored).toEqual(['before'])
  })

  it('is refused within a running call', async () => {
    const stored = await start()
    async function* values(): AsyncGenerator<string> {
      yield 'before'
      await until(() => stored.length > 0)
      peers.isTrusted = false
      yield 'after'
    }
    const replies = Array.fromAsync(peers.client.stream(PEER, Store.PutAll, values()))
    await expect(replies).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
    expect(stored).toEqual(['before'])
  })
})

it('refuses a response header of a megabyte as soon as its length is known', async () => {
  const [here, there] = MemoryStream.pair()
  await there.write(Uint8Array.of(0xdb, 0, 0x10, 0, 0))
  await expect(clientOn(here).call(PEER, Store.Put, '')).rejects.toMatchObject({ code: 'ERR_BAD_ENCODING' })
})

describe.each([false, true])('a caller that names its cluster, with persistent streams: %s', (isPersistent) => {
  let peers: TwoPeers
  afterEach(() => peers.stop())

  const start = async (server: string, client: string | undefined): Promise<void> => {
    const options = { isPersistent, server: { cluster: server }, client: { cluster: client } }
    peers = await new TwoPeers([slowService()], options).start()
  }

  it('is refused by another cluster, which logs both names once', async () => {
    await start('red', 'blue')
    const problem = 'the caller belongs to the cluster "blue", but this peer to "red"'
    await expect(peers.client.call(PEER, Slow.Do, '')).rejects.toThrow(problem)
    await expect(Array.fromAsync(peers.client.stream(PEER, Slow.St, ['a']))).rejects.toThrow(problem)
    expect(peers.lines.filter((line) => line.includes('refusing the calls'))).toEqual([
      expect.stringContaining(problem)
    ])
  })

  it.each([
    ['the names are equal', 'red', 'red'],
    ['the call has no name', 'red', undefined],
    ['the server has no name', '', 'blue']
  ])('is served if %s', async (_, server, client) => {
    await start(server, client)
    expect(await peers.client.call(PEER, Slow.Do, '')).toBe('done')
  })
})
