import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it, jest } from '@jest/globals'
import type { MultiaddrConnection } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import * as fc from 'fast-check'
import { Uint8ArrayList } from 'uint8arraylist'
import { CoalescingConnection } from '../../src/muxer/coalescing-connection.ts'

const LARGE = 64 * 1024

interface Pair {
  connection: CoalescingConnection
  /** The connection below it. */
  lower: MultiaddrConnection
  /** Sizes of the actual writes. */
  sent: () => number[]
  /** Data received by the other side. */
  read: () => Buffer
}

function setUp(): Pair {
  const [lower, there] = multiaddrConnectionPair()
  const send = jest.spyOn(lower, 'send')
  const chunks: Uint8Array[] = []
  there.addEventListener('message', ({ data }) => void chunks.push(data.subarray()))
  return {
    connection: new CoalescingConnection(lower),
    lower,
    sent: () => send.mock.calls.map(([{ byteLength }]) => byteLength),
    read: () => Buffer.concat(chunks)
  }
}

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

describe('CoalescingConnection', () => {
  it('sends everything that is written in one turn together', async () => {
    const { connection, sent, read } = setUp()
    connection.send(Buffer.from('one '))
    await Promise.resolve()
    connection.send(new Uint8ArrayList(Buffer.from('tw'), Buffer.from('o ')))
    expect(sent()).toEqual([])
    await nextTurn()
    connection.send(Buffer.from('three'))
    await until(() => read().toString() === 'one two three')
    expect(sent()).toEqual([8, 5])
  })

  it('sends large writes at once, with pending ones, and flushes on request', () => {
    const { connection, sent } = setUp()
    connection.send(new Uint8Array(LARGE))
    expect(sent()).toEqual([LARGE])
    connection.send(new Uint8Array(1))
    connection.send(new Uint8Array(LARGE))
    expect(sent()).toEqual([LARGE, LARGE + 1])
    connection.send(new Uint8Array(2))
    connection.flush()
    expect(sent()).toEqual([LARGE, LARGE + 1, 2])
  })

  it('reports back-pressure of the connection, and continues when it has drained', async () => {
    const { connection, read } = setUp()
    let size = 0
    while (connection.send(new Uint8Array(LARGE))) size += LARGE
    connection.send(new Uint8Array(1))
    await connection.onDrain()
    await until(() => read().length === size + LARGE + 1)
  })

  it('reports a connection that closes with pending writes by its events only', async () => {
    const { connection, lower, sent } = setUp()
    connection.send(new Uint8Array(1))
    lower.abort(new Error('over'))
    await nextTurn()
    expect([connection.status, sent()]).toEqual(['aborted', []])
    expect(connection.send(new Uint8Array(1))).toBe(false)
  })

  it('aborts a connection whose send fails', async () => {
    const { connection, lower } = setUp()
    jest.spyOn(lower, 'send').mockImplementation(() => {
      throw new Error('no more')
    })
    connection.send(new Uint8Array(1))
    await nextTurn()
    expect([connection.status, lower.status]).toEqual(['aborted', 'aborted'])
  })

  it('changes neither the bytes nor their order', async () => {
    const writes = fc.array(fc.record({ size: fc.integer({ min: 1, max: 40_000 }), waits: fc.boolean() }), {
      maxLength: 20
    })
    await fc.assert(
      fc.property(writes, async (each) => {
        const { connection, read } = setUp()
        const chunks = each.map(({ size }, i) => Buffer.alloc(size, i))
        for (const [i, chunk] of chunks.entries()) {
          connection.send(chunk)
          if (each[i]?.waits === true) await nextTurn()
        }
        const all = Buffer.concat(chunks)
        await until(() => read().length === all.length)
        expect(read().equals(all)).toBe(true)
      }),
      { numRuns: 30 }
    )
  })
})
