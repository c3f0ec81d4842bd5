import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { open, send } from '@ipfs-cluster/testing/http/raw-client'
import { serve, until } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { emptyPin } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { StoredPin } from '@ipfs-cluster/core/internal-do-not-import/state'
import { CID } from 'multiformats/cid'

const HELLO = CID.parse('bafkqabtimvwgy3yk')
const REQUEST = 'GET /allocations HTTP/1.1\r\nHost: a\r\n\r\n'

/** An endless list that counts the batches that were read. */
function endless(): {
  source: (signal?: AbortSignal) => AsyncIterable<readonly StoredPin[]>
  taken: () => number
  ended: () => boolean
} {
  const pin = emptyPin(HELLO)
  const batch: StoredPin[] = new Array<StoredPin>(256).fill({ key: pinKey(HELLO), value: encodePin(pin) })
  let taken = 0
  let hasEnded = false
  return {
    taken: () => taken,
    ended: () => hasEnded,
    source: async function* () {
      try {
        for (;;) {
          taken++
          yield batch
        }
      } finally {
        hasEnded = true
      }
    }
  }
}

describe('pipelined requests', () => {
  it('are handled one after the other', async () => {
    await using served = await serve()
    const releases: (() => void)[] = []
    served.cluster.streams.set('listStored', async function* () {
      await new Promise<void>((resolve) => releases.push(resolve))
      yield []
    })
    const socket = open(served.target)
    let text = ''
    socket.on('data', (chunk: Buffer) => (text += chunk.toString()))
    socket.write(REQUEST.repeat(10))
    for (let n = 1; n <= 10; n++) {
      await until(() => releases.length >= n)
      // A later request of another client gets its response meanwhile.
      expect((await served.send({ path: '/version' })).status).toBe(200)
      expect(releases).toHaveLength(n)
      releases[n - 1]?.()
    }
    await until(() => text.match(/^HTTP\/1\.1 204/gm)?.length === 10)
    socket.destroy()
  })

  it('may have bodies', async () => {
    await using served = await serve()
    const body = `{"peer_id":"${PEER}"}`
    const post = `POST /peers HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`
    const response = await served.send({
      raw: `${REQUEST}${post}GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`
    })
    expect(response.status).toBe(204)
    expect(served.cluster.calls).toContain(`peerAdd ${PEER}`)
    expect(response.body).toContain('"version"')
  })
})

describe('a stream', () => {
  it('pauses if the client stops reading, and ends when it disconnects', async () => {
    await using served = await serve()
    const { source, taken, ended } = endless()
    served.cluster.streams.set('listStored', source)
    const socket = open(served.target)
    socket.write(REQUEST)
    await once(socket, 'data')
    socket.pause()
    let before = -1
    while (taken() !== before) {
      before = taken()
      await new Promise((resolve) => setTimeout(resolve, 200))
    }
    // The kernel buffers some megabytes, in lines of 340 bytes.
    expect(taken()).toBeLessThan(400)
    expect((await served.send({ path: '/version' })).status).toBe(200)
    socket.destroy()
    await until(ended)
  })

  it('flushes a line immediately if the next line is delayed', async () => {
    await using served = await serve()
    let release = (): void => {}
    const wait = new Promise<void>((resolve) => (release = resolve))
    served.cluster.streams.set('statusAll', async function* () {
      yield await served.cluster.status(HELLO)
      await wait
      yield await served.cluster.status(HELLO)
    })
    const socket = open(served.target)
    socket.write('GET /pins HTTP/1.1\r\nHost: a\r\n\r\n')
    let text = ''
    socket.on('data', (chunk: Buffer) => (text += chunk.toString()))
    await until(() => text.includes('"cid"'))
    expect(text).not.toContain('0\r\nX-Stream-Error')
    release()
    await until(() => text.endsWith('0\r\nX-Stream-Error: \r\n\r\n'))
    expect(text.match(/"cid"/g)).toHaveLength(2)
    socket.destroy()
  })

  it('ends when the client disconnects, even if the source ignores the signal', async () => {
    await using served = await serve()
    let hasEnded = false
    served.cluster.streams.set('statusAll', async function* () {
      try {
        for (;;) {
          yield await served.cluster.status(HELLO)
          await new Promise((resolve) => setImmediate(resolve))
        }
      } finally {
        hasEnded = true
      }
    })
    const socket = open(served.target)
    socket.write('GET /pins HTTP/1.1\r\nHost: a\r\n\r\n')
    await once(socket, 'data')
    socket.destroy()
    await until(() => hasEnded)
  })

  it('aborts the signal of its source when the client disconnects', async () => {
    await using served = await serve()
    let isAborted = false
    served.cluster.streams.set('statusAll', async function* (signal) {
      yield await served.cluster.status(HELLO)
      await new Promise<void>((resolve) => signal!.addEventListener('abort', () => resolve()))
      isAborted = true
    })
    const socket = open(served.target)
    socket.write('GET /pins HTTP/1.1\r\nHost: a\r\n\r\n')
    await once(socket, 'data')
    socket.destroy()
    await until(() => isAborted)
  })

  it('is aborted after the grace period when the server stops, with the reason', async () => {
    await using served = await serve({ stopGrace: 50 })
    served.cluster.streams.set('statusAll', async function* (signal) {
      yield await served.cluster.status(HELLO)
      await new Promise<void>((resolve) => signal!.addEventListener('abort', () => resolve()))
      signal!.throwIfAborted()
    })
    const response = send(served.target, { path: '/pins' })
    await until(() => served.cluster.calls.includes('statusAll 0'))
    await new Promise((resolve) => setImmediate(resolve))
    await served.api.stop()
    expect(await response).toMatchObject({
      status: 200,
      trailers: [
        ['X-Stream-Error', 'the peer is shutting down'],
        ['X-Error-Code', 'ERR_SHUTTING_DOWN']
      ]
    })
  })

  it('may end within the grace period when the server stops', async () => {
    await using served = await serve({ stopGrace: 10_000 })
    let release = (): void => {}
    const wait = new Promise<void>((resolve) => (release = resolve))
    served.cluster.streams.set('statusAll', async function* () {
      yield await served.cluster.status(HELLO)
      await wait
    })
    const response = send(served.target, { path: '/pins' })
    await until(() => served.cluster.calls.includes('statusAll 0'))
    const stopped = served.api.stop()
    release()
    expect(await response).toMatchObject({ status: 200, trailers: [['X-Stream-Error', '']] })
    await stopped
  })
})
