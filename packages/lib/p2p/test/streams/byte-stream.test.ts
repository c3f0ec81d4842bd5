import { collect } from '@ipfs-cluster/testing/core/tracker/fakes'
import { libp2pHost } from '@ipfs-cluster/testing/p2p/libp2p-hosts'
import { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { byteStream, streamPair } from '@libp2p/utils'
import type { AbstractStream } from '@libp2p/utils'
import type { ByteStream } from '../../src/streams/byte-stream.ts'
import { libp2pByteStream } from '../../src/streams/libp2p-byte-stream.ts'
import { describeByteStream } from '../../test-suites/byte-stream.ts'

describeByteStream('a stream in memory', { open: async () => MemoryStream.pair() })

const PROTOCOL = '/test/1.0'

/** Two hosts, and streams between them. */
class TwoHosts {
  hosts: Libp2p[] = []
  #accept: (stream: ByteStream) => void = () => {}

  async start(): Promise<void> {
    this.hosts = await Promise.all([libp2pHost(), libp2pHost()])
    const [a, b] = this.hosts as [Libp2p, Libp2p]
    await b.handle(PROTOCOL, (stream) => this.#accept(libp2pByteStream(stream)), { maxInboundStreams: 100 })
    await a.dial(b.getMultiaddrs())
  }

  async open(): Promise<[ByteStream, ByteStream]> {
    const [a, b] = this.hosts as [Libp2p, Libp2p]
    const accepted = new Promise<ByteStream>((resolve) => (this.#accept = resolve))
    const stream = await a.dialProtocol(peerIdFromString(b.peerId.toString()), PROTOCOL)
    return [libp2pByteStream(stream), await accepted]
  }

  async stop(): Promise<void> {
    for (const host of this.hosts) await host.stop()
  }
}

const two = new TwoHosts()
describeByteStream('a libp2p stream', {
  start: () => two.start(),
  stop: () => two.stop(),
  open: () => two.open()
})

describe('a libp2p stream that the other side ended while it was negotiated', () => {
  it('yields the received data, and ends', async () => {
    const [here, there] = await streamPair()
    const early = byteStream(there)
    here.send(Uint8Array.of(1, 2, 3))
    await here.close()
    await until('the end has come', () => there.remoteWriteStatus === 'closed')
    const stream = libp2pByteStream(early.unwrap())
    expect(Buffer.concat(await collect(stream))).toEqual(Buffer.of(1, 2, 3))
  })
})

describe('a libp2p stream that loses its connection', () => {
  it('fails instead of looking like a complete response', async () => {
    const hosts = new TwoHosts()
    await hosts.start()
    try {
      const [here, there] = await hosts.open()
      await there.write(Uint8Array.of(1, 2, 3))
      const reading = (async () => {
        let size = 0
        for await (const chunk of here) {
          size += chunk.length
          if (size === 3) await hosts.hosts[1]!.stop()
        }
      })()
      await expect(reading).rejects.toThrow()
      expect(here.broken.aborted).toBe(true)
    } finally {
      await hosts.stop()
    }
  })
})

describe('a libp2p stream that the remote side has half-closed', () => {
  async function halfClosed(): Promise<{ stream: ByteStream; loseConnection: () => void }> {
    const [remote, local] = await streamPair()
    const stream = libp2pByteStream(local)
    await remote.close()
    await collect(stream)
    return { stream, loseConnection: () => (local as AbstractStream).onTransportClosed() }
  }

  it('breaks when the connection is lost, so that its handler is canceled', async () => {
    const { stream, loseConnection } = await halfClosed()
    loseConnection()
    expect(stream.broken.reason).toMatchObject({ code: 'ERR_STREAM' })
  })

  it('does not break when the local side closes too', async () => {
    const { stream } = await halfClosed()
    await stream.closeWrite()
    expect(stream.broken.aborted).toBe(false)
  })

  it.each([false, true])('rejects a blocked write when the connection is lost (closing: %s)', async (isClosing) => {
    const { stream, loseConnection } = await halfClosed()
    const writing = stream.write(new Uint8Array(64 * 1024 * 1024))
    if (isClosing) void stream.close()
    loseConnection()
    await expect(writing).rejects.toMatchObject({ code: 'ERR_STREAM' })
  })
})

describe('a libp2p stream that resumes', () => {
  it('passes its backlog on without copying it', async () => {
    const [, local] = await streamPair()
    const stream = libp2pByteStream(local)
    const pieces = Array.from({ length: 4 }, (_, i) => new Uint8Array(64 * 1024).fill(i))
    local.pause()
    for (const piece of pieces) (local as AbstractStream).onData(piece)
    local.resume()
    const chunks = stream[Symbol.asyncIterator]()
    for (const piece of pieces) expect((await chunks.next()).value?.buffer === piece.buffer).toBe(true)
  })
})
