import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { parseMultipart } from '../src/index.ts'

const BOUNDARY = 'XXcapXX'

interface Read {
  headers: Record<string, string>
  body: string
}

async function* chunksOf(bytes: Uint8Array, sizes: readonly number[]): AsyncGenerator<Uint8Array> {
  let at = 0
  for (let i = 0; at < bytes.length; i++) {
    const size = sizes[i % sizes.length] ?? 1
    yield bytes.subarray(at, at + size)
    at += size
  }
}

/** Yields chunks in pairs. */
async function* batchesOf(bytes: Uint8Array, sizes: readonly number[]): AsyncGenerator<Uint8Array[]> {
  const chunks = await Array.fromAsync(chunksOf(bytes, sizes))
  for (let i = 0; i < chunks.length; i += 2) yield chunks.slice(i, i + 2)
}

async function readAll(source: AsyncIterable<Uint8Array | readonly Uint8Array[]>): Promise<Read[]> {
  const parts: Read[] = []
  for await (const { headers, body } of parseMultipart(source, BOUNDARY)) {
    const pieces = (await Array.fromAsync(body)).flat()
    parts.push({ headers: Object.fromEntries(headers), body: Buffer.concat(pieces).toString('latin1') })
  }
  return parts
}

function encode(bodies: readonly string[]): Buffer {
  const parts = bodies.map((body, i) => `--${BOUNDARY}\r\nX-Part: ${i}\r\n\r\n${body}\r\n`)
  return Buffer.from(`${parts.join('')}--${BOUNDARY}--\r\n`, 'latin1')
}

/** Bodies made of complete and partial boundaries. */
const trickyBody = fc
  .array(
    fc.constantFrom(
      '\r',
      '\n',
      '\r\n',
      '-',
      '--',
      '\r\n--',
      `--${BOUNDARY}`,
      `\r\n--XXcap`,
      '\r\r\n--X',
      'a',
      'XXcapXX',
      '\0',
      '\xff'
    ),
    { maxLength: 12 }
  )
  .map((pieces) => pieces.join(''))
  .filter((body) => !new RegExp(`\r\n--${BOUNDARY}(?:[ \t\r\n]|--|$)`).test(`\r\n${body}`))

const sizes = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 5 })

describe('parseMultipart', () => {
  it('yields the same parts for any chunking', async () => {
    await fc.assert(
      fc.property(fc.array(trickyBody, { maxLength: 5 }), sizes, async (bodies, cuts) => {
        const expected = bodies.map((body, i) => ({ headers: { 'x-part': String(i) }, body }))
        expect(await readAll(chunksOf(encode(bodies), cuts))).toEqual(expected)
        expect(await readAll(batchesOf(encode(bodies), cuts))).toEqual(expected)
      }),
      { numRuns: 500 }
    )
  })

  it('refuses a body that ends anywhere before its closing boundary', async () => {
    const bytes = encode(['one\r\n--XXcap', '', 'two'])
    const closing = bytes.lastIndexOf('--\r\n')
    for (let length = 0; length < closing + 2; length++) {
      await expect(readAll(chunksOf(bytes.subarray(0, length), [7]))).rejects.toThrow('multipart: NextPart: EOF')
    }
    expect(await readAll(chunksOf(bytes.subarray(0, closing + 2), [7]))).toHaveLength(3)
  })

  it('skips text before the first and after the last boundary', async () => {
    const bytes = Buffer.concat([Buffer.from('for old readers\r\n'), encode(['x']), Buffer.from('more')])
    expect(await readAll(chunksOf(bytes, [3]))).toEqual([{ headers: { 'x-part': '0' }, body: 'x' }])
  })

  it('accepts parts without headers or content, and spaces after a boundary', async () => {
    const bytes = Buffer.from(`--${BOUNDARY} \t\r\n\r\na\r\n--${BOUNDARY}\r\nA: 1\r\n b\r\n\r\n--${BOUNDARY}--`)
    expect(await readAll(chunksOf(bytes, [1]))).toEqual([
      { headers: {}, body: 'a' },
      { headers: { a: '1 b' }, body: '' }
    ])
  })

  it('accepts lines that end in LF alone, if the first boundary does', async () => {
    const bytes = Buffer.from(`--${BOUNDARY}\nA: 1\n\nx\r\ny\n--${BOUNDARY}\n\n--${BOUNDARY}--\n`)
    for (const size of [1, 5, 1000]) {
      expect(await readAll(chunksOf(bytes, [size]))).toEqual([
        { headers: { a: '1' }, body: 'x\r\ny' },
        { headers: {}, body: '' }
      ])
    }
  })

  it('keeps lines in the content that only begin with the boundary', async () => {
    const body = `x\r\n--${BOUNDARY}y\r\n--${BOUNDARY}-\r\n`
    for (const size of [1, 5, 1000]) {
      expect(await readAll(chunksOf(encode([body, `--${BOUNDARY}z`]), [size]))).toMatchObject([
        { body },
        { body: `--${BOUNDARY}z` }
      ])
    }
  })

  it('decodes quoted-printable content', async () => {
    const bytes = Buffer.from(
      `--${BOUNDARY}\r\nContent-Transfer-Encoding: Quoted-Printable\r\nA: 1\r\n\r\na=3Db=\r\nc \t\r\n=C3=A4=ZZ\r\n--${BOUNDARY}--`
    )
    const [part] = await readAll(chunksOf(bytes, [1]))
    expect(part).toEqual({ headers: { a: '1' }, body: Buffer.from('a=bc\r\nä=ZZ').toString('latin1') })
  })

  it.each([
    ['X: 1\r\nnonsense', 'malformed MIME header: missing colon: "nonsense"'],
    [' X: 1', 'malformed MIME header initial line: " X: 1"'],
    ['X(: 1', 'malformed MIME header line: "X(: 1"'],
    ['X: a\0', 'malformed MIME header line: "X: a\\u0000"']
  ])('refuses the headers %j', async (headers, message) => {
    const bytes = Buffer.from(`--${BOUNDARY}\r\n${headers}\r\n\r\nx\r\n--${BOUNDARY}--`)
    await expect(readAll(chunksOf(bytes, [9]))).rejects.toThrow(message)
  })

  it('refuses text between two parts', async () => {
    const bytes = Buffer.from(`--${BOUNDARY}\r\n\r\nx\r\n--${BOUNDARY} y\r\n\r\n--${BOUNDARY}--`)
    const message = `multipart: expecting a new Part; got line "--${BOUNDARY} y\\r\\n"`
    await expect(readAll(chunksOf(bytes, [9]))).rejects.toThrow(message)
  })

  it('throws the errors of the caller', async () => {
    const parts = parseMultipart(chunksOf(Buffer.from('x'), [1]), BOUNDARY, { failure: (text) => new RangeError(text) })
    await expect(parts.next()).rejects.toThrow(new RangeError('multipart: NextPart: EOF'))
  })

  it('yields together what has arrived together', async () => {
    const bytes = encode(['x'.repeat(1000), 'y'])
    const sizes: number[][] = []
    async function* once(): AsyncGenerator<Uint8Array[]> {
      yield await Array.fromAsync(chunksOf(bytes, [100]))
    }
    for await (const { body } of parseMultipart(once(), BOUNDARY)) {
      for await (const pieces of body) sizes.push(pieces.map(({ length }) => length))
    }
    expect(sizes).toHaveLength(2)
    expect(sizes[0]?.length).toBeGreaterThan(9)
  })

  it('skips unread bodies', async () => {
    const seen: string[] = []
    for await (const { headers } of parseMultipart(chunksOf(encode(['one', 'two']), [4]), BOUNDARY))
      seen.push(headers.get('x-part') ?? '')
    expect(seen).toEqual(['0', '1'])
  })

  it('refuses endless headers', async () => {
    async function* endless(): AsyncGenerator<Uint8Array> {
      yield Buffer.from(`--${BOUNDARY}\r\nA: `)
      for (;;) yield Buffer.alloc(1024, 'a')
    }
    await expect(readAll(endless())).rejects.toThrow('multipart: message too large')
  })

  it('applies backpressure', async () => {
    let read = 0
    async function* counted(): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunksOf(encode(['x'.repeat(100_000)]), [1000])) {
        read++
        yield chunk
      }
    }
    for await (const { body } of parseMultipart(counted(), BOUNDARY)) {
      const iterator = body[Symbol.asyncIterator]()
      await iterator.next()
      await iterator.next()
      expect(read).toBeLessThanOrEqual(3)
      break
    }
    expect(read).toBeLessThanOrEqual(3)
  })
})
