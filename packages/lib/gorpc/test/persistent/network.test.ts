import { Slow } from '@ipfs-cluster/testing/gorpc/support'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { MemoryNetwork } from '@ipfs-cluster/testing/p2p/memory-streams'
import type { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/peers'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { RpcClient, RpcServer } from '../../src/index.ts'
import { persistentNetwork, RPC_PROTOCOL, rpcClient, rpcServer, serve } from '../../src/index.ts'
import { MAX_POOLED, MAX_SERVED_PER_PEER, PERSISTENT_PREFIX } from '../../src/persistent/defaults.ts'

let network: MemoryNetwork
let server: RpcServer
let client: RpcClient
let isSupported: boolean
let connection: string
/** Answers the calls that hang. */
let release: (() => void)[]
/** Number of streaming calls that the server is running. */
let streaming: number

beforeEach(async () => {
  network = new MemoryNetwork()
  isSupported = true
  connection = 'first'
  release = []
  streaming = 0
  const persistent = (peer: string): ReturnType<typeof persistentNetwork> =>
    persistentNetwork({ network: network.of(peer), supports: () => isSupported, connectionId: () => connection })
  server = rpcServer()({
    logger: memoryLogger().logger,
    network: persistent(PEER),
    isTrusted: () => true,
    services: [
      serve(Slow, {
        Do: async (argument) => {
          if (argument === 'hang') await new Promise<void>((resolve) => release.push(resolve))
          return argument
        },
        async *St(args) {
          streaming++
          try {
            for await (const argument of args) yield argument
          } finally {
            streaming--
          }
        }
      })
    ]
  })
  await server.start()
  client = rpcClient()({ peerId: OTHER_PEER, network: persistent(OTHER_PEER) })
})

afterEach(async () => {
  for (const each of release) each()
  await server.stop()
})

const opened = (): number => network.streams.length

describe('calls between peers with persistent streams', () => {
  it('use one stream for one call after the other, whatever their kind', async () => {
    for (let i = 0; i < 10; i++) {
      expect(await client.call(PEER, Slow.Do, `call ${i}`)).toBe(`call ${i}`)
      expect(await Array.fromAsync(client.stream(PEER, Slow.St, ['a', 'b']))).toEqual(['a', 'b'])
    }
    expect(opened()).toBe(1)
  })

  it('do not reuse a stream of an older connection', async () => {
    await client.call(PEER, Slow.Do, 'before')
    await client.call(PEER, Slow.Do, 'before')
    connection = 'second'
    await client.call(PEER, Slow.Do, 'after')
    expect(opened()).toBe(2)
  })

  it('send the request in one message', async () => {
    await client.call(PEER, Slow.Do, 'first')
    const [here] = network.streams[0]!
    expect(here.written).toHaveLength(1)
    await client.call(PEER, Slow.Do, 'second')
    expect(here.written).toHaveLength(2)
  })

  it('are not held up by one that hangs', async () => {
    const hanging = client.call(PEER, Slow.Do, 'hang')
    await until('the call has arrived', () => release.length === 1)
    for (let i = 0; i < 3; i++) expect(await client.call(PEER, Slow.Do, 'quick')).toBe('quick')
    expect(opened()).toBe(2)
    release[0]?.()
    expect(await hanging).toBe('hang')
  })

  it('have a stream of their own beyond the limit, and with peers that do not support it', async () => {
    const calls = Array.from({ length: MAX_POOLED + 5 }, () => client.call(PEER, Slow.Do, 'hang'))
    await until('all calls have arrived', () => release.length === calls.length)
    for (const each of release) each()
    await Promise.all(calls)
    await Promise.all(Array.from({ length: MAX_POOLED }, () => client.call(PEER, Slow.Do, 'again')))
    expect(opened()).toBe(calls.length)
    isSupported = false
    await client.call(PEER, Slow.Do, 'alone')
    expect(opened()).toBe(calls.length + 1)
  })

  it('can be cancelled, after which the next one has a new stream', async () => {
    const controller = new AbortController()
    const aborted = client.call(PEER, Slow.Do, 'hang', controller)
    await until('the call has arrived', () => release.length === 1)
    controller.abort(new Error('changed my mind'))
    await expect(aborted).rejects.toThrow('changed my mind')
    expect(await client.call(PEER, Slow.Do, 'next')).toBe('next')
    expect(opened()).toBe(2)
  })

  it('do not stay open if the reset arrives together with the request', async () => {
    const request = '1582a44e616d65a4536c6f77a64d6574686f64a25374'
    for (let i = 0; i <= MAX_SERVED_PER_PEER; i++) {
      const stream = await network.of(OTHER_PEER).open(PEER, PERSISTENT_PREFIX + RPC_PROTOCOL)
      void stream.write(Buffer.from(request, 'hex'))
      stream.abort(new Error('changed my mind'))
    }
    expect(await client.call(PEER, Slow.Do, 'next')).toBe('next')
    expect(streaming).toBe(0)
  })

  it('can be repeated after the server has stopped and started', async () => {
    await client.call(PEER, Slow.Do, 'before')
    await server.stop()
    await expect(client.call(PEER, Slow.Do, 'meanwhile')).rejects.toMatchObject({ code: 'ERR_PEER_UNREACHABLE' })
    await server.start()
    expect(await client.call(PEER, Slow.Do, 'after')).toBe('after')
  })
})

describe('a hostile peer', () => {
  const open = (): Promise<MemoryStream> => network.of(OTHER_PEER).open(PEER, PERSISTENT_PREFIX + RPC_PROTOCOL)

  it('cannot open any number of persistent streams', async () => {
    const streams = await Promise.all(Array.from({ length: MAX_SERVED_PER_PEER + 1 }, open))
    expect(streams.filter(({ broken }) => broken.aborted)).toHaveLength(1)
  })

  it('loses its stream if it does not wait for the end of an exchange', async () => {
    const end = '00'
    const hangingCall = '1a82a44e616d65a4536c6f77a64d6574686f64a2446fa468616e67'
    for (const bytes of [end, `${hangingCall}${end}01c0`, 'ffffffffffff']) {
      const stream = await open()
      await stream.write(Buffer.from(bytes, 'hex'))
      await until('the stream is reset', () => stream.broken.aborted)
    }
    expect(await client.call(PEER, Slow.Do, 'next')).toBe('next')
  })
})
