import { open } from '@ipfs-cluster/testing/http/raw-client'
import { serve, until } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { pinWithOptions } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import { textLines } from '../../src/rest/text-lines.ts'

const HELLO = 'bafkqabtimvwgy3yk'
const OTHER = 'bafkqaalb'

interface Result {
  line: number
  pin?: { cid: string; name: string; replication_factor_min: number; mode: string }
  error?: { code: number; message: string }
}

function results(body: string): Result[] {
  const lines = body.split('\n').filter((line) => line !== '')
  return lines.map((line) => JSON.parse(line) as Result)
}

describe('a batch', () => {
  it('pins each line with its options, in order, and continues after a malformed one', async () => {
    await using served = await serve()
    const body = [
      `{"cid":"${HELLO}","name":"one","replication_factor_min":2,"replication_factor_max":3}`,
      'nonsense',
      '',
      `{"cid":"nonsense"}`,
      `{"name":"no cid"}`,
      `{"cid":"${HELLO}","type":"meta-pin"}`,
      `{"cid":"${OTHER}","mode":"direct","metadata":{"k":"${'v'.repeat(70_000)}"}}`,
      `{"cid":"${OTHER}","mode":"direct","allocations":["x"]}`,
      `{"cid":"${OTHER}","mode":"direct","metadata":{"k":"v"},"unknown":1}`
    ].join('\n')
    const response = await served.send({ method: 'POST', path: '/pins/batch', body })
    expect(response).toMatchObject({ status: 200, trailers: [['X-Stream-Error', '']] })
    const all = results(response.body)
    expect(all.map(({ line }) => line)).toEqual([1, 2, 4, 5, 6, 7, 8, 9])
    expect(all[0]).toMatchObject({ pin: { cid: HELLO, name: 'one', replication_factor_min: 2, mode: 'recursive' } })
    expect(all.slice(1, 7).map(({ error }) => error?.code)).toEqual([400, 400, 400, 400, 400, 400])
    expect(all[5]?.error?.message).toBe('the line is longer than 65536 bytes')
    expect(all[7]).toMatchObject({ pin: { cid: OTHER, mode: 'direct', metadata: { k: 'v' } } })
    expect([...served.cluster.stored.keys()].sort()).toEqual([OTHER, HELLO].sort())
  })

  it('changes and removes pins, with an error for each failure', async () => {
    await using served = await serve()
    const { cluster } = served
    const first = [`{"cid":"${HELLO}","name":"one","metadata":{"a":"1"}}`, `{"cid":"${OTHER}","name":"two"}`]
    await served.send({ method: 'POST', path: '/pins/batch', body: first.join('\n') })
    const apply = async (...lines: string[]): Promise<Result[]> =>
      results((await served.send({ method: 'POST', path: '/pins/batch', body: lines.join('\n') })).body)
    expect(
      await apply(
        `{"op":"set","cid":"${HELLO}","metadata":{"b":"2"}}`,
        `{"op":"rm","cid":"${OTHER}"}`,
        `{"op":"rm","cid":"bafkqaaa"}`,
        `{"op":"set","cid":"${HELLO}","allocations":[]}`,
        `{"op":"drop","cid":"${HELLO}"}`,
        `{"op":"rm"}`
      )
    ).toMatchObject([
      { pin: { cid: HELLO, name: 'one', metadata: { a: '1', b: '2' } } },
      { pin: { cid: OTHER, name: 'two' } },
      { line: 3, error: { code: 404, message: 'pin is not part of the pinset' } },
      { error: { code: 400, message: expect.stringContaining('"allocations" cannot be changed') } },
      { error: { code: 400, message: 'op must be "add", "create", "set" or "rm"' } },
      { error: { code: 400, message: 'the line has no cid' } }
    ])
    expect([...cluster.stored.keys()]).toEqual([HELLO])
    expect(await apply(`{"cid":"${HELLO}","keep":true,"name":"kept"}`, `{"cid":"${OTHER}","keep":true}`)).toMatchObject(
      [{ pin: { name: 'kept', metadata: { a: '1', b: '2' } } }, { pin: { name: '' } }]
    )
    const [again] = await apply(`{"cid":"${HELLO}","name":"again"}`)
    expect(again).toMatchObject({ pin: { name: 'again' }, replaced: { name: 'kept', metadata: { a: '1', b: '2' } } })
  })

  it('without lines is 204', async () => {
    await using served = await serve()
    expect((await served.send({ method: 'POST', path: '/pins/batch' })).status).toBe(204)
    expect((await served.send({ method: 'POST', path: '/pins/batch', body: '\n \n' })).status).toBe(204)
  })

  it('sends each result at once, while the body continues', async () => {
    await using served = await serve()
    const socket = open(served.target)
    let text = ''
    socket.on('data', (chunk: Buffer) => (text += chunk.toString()))
    const line = `{"cid":"${HELLO}"}\n`
    const chunk = `${line.length.toString(16)}\r\n${line}\r\n`
    socket.write(`POST /pins/batch HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n${chunk}`)
    await until(() => text.includes('{"line":1,"pin"'))
    socket.write(`${chunk}0\r\n\r\n`)
    await until(() => text.includes('{"line":2,"pin"') && text.endsWith('X-Stream-Error: \r\n\r\n'))
    socket.destroy()
  })

  it('applies changes in parallel, and keeps their order', async () => {
    await using served = await serve()
    const releases: (() => void)[] = []
    served.cluster.pin = async (cid, options) => {
      await new Promise<void>((resolve) => releases.push(resolve))
      return pinWithOptions(cid, options)
    }
    const body = Array.from({ length: 300 }, (_, i) => `{"cid":"${HELLO}","name":"${i}"}`).join('\n')
    const response = served.send({ method: 'POST', path: '/pins/batch', body })
    await until(() => releases.length === 300)
    for (const release of releases.reverse()) release()
    expect(results((await response).body).map(({ pin }) => Number(pin?.name))).toEqual([...new Array(300).keys()])
  })

  it('limits the number of parallel changes', async () => {
    await using served = await serve()
    const releases: (() => void)[] = []
    served.cluster.pin = async (cid, options) => {
      await new Promise<void>((resolve) => releases.push(resolve))
      return pinWithOptions(cid, options)
    }
    const body = `{"cid":"${HELLO}"}\n`.repeat(3000)
    const response = served.send({ method: 'POST', path: '/pins/batch', body })
    await until(() => releases.length >= 1024)
    await new Promise((resolve) => setTimeout(resolve, 50))
    expect(releases.length).toBe(1024)
    const pump = setInterval(() => releases.splice(0).forEach((release) => release()), 1)
    expect(results((await response).body)).toHaveLength(3000)
    clearInterval(pump)
  })

  it('ignores the incomplete last line of a truncated body', async () => {
    await using served = await serve()
    const socket = open(served.target)
    socket.write(
      `POST /pins/batch HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\n{"cid":"${HELLO}"}\n{"cid":"${OTHER}"}`
    )
    await once(socket, 'data')
    socket.destroy()
    await until(() => served.cluster.calls.includes('pin'))
    await served.api.stop()
    expect([...served.cluster.stored.keys()]).toEqual([HELLO])
  })
})

describe('lines of a text', () => {
  it('do not depend on the chunks', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom('a', 'é', ' ', '\n', '\r') }), fc.nat(9), async (text, size) => {
        const bytes = Buffer.from(text)
        async function* pieces(): AsyncGenerator<Uint8Array> {
          for (let at = 0; at < bytes.length; at += size + 1) yield bytes.subarray(at, at + size + 1)
        }
        const lines: unknown[] = []
        for await (const line of textLines(pieces(), 6)) lines.push(line)
        const expected = text.split('\n').flatMap((line, i) => {
          if (Buffer.byteLength(line) > 6) return [{ number: i + 1 }]
          return line.trim() === '' ? [] : [{ number: i + 1, text: line }]
        })
        expect(lines).toEqual(expected)
      })
    )
  })
})
